/**
 * Tests which harmed journals a store opens, and which it refuses: no crash keeps a host from
 * starting, and no other damage lets it serve a part of its data.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { createStore, link, type Store } from '../../../index.js'
import { check, openJournal, type Journal } from '../../../addons/entries/journal.js'
import { createNode } from '../../../addons/entries/node.js'
import { folder, namesIn } from './journal-files.js'
import { Place, rejected } from './places.js'
import { slow } from '../../support/slow.js'
import { codeOf } from '../../support/thrown.js'

function count(store: Store, from: number, to: number): Store {
  for (let i = from; i < to; i += 1) store.counter(`n${i}`).increment()
  return store
}

/** Returns the number of counters with which a store starts, or the code of its error. */
function namesAtStart(journal: Journal): number | string {
  try {
    return createStore({ host: 'a', journal }).names().length
  } catch (error) {
    return codeOf(error)
  }
}

for (const boot of ['first boot', 'second boot']) {
  test(`has all data or refuses to start, whichever byte of a closed journal is wrong, in the ${boot}`, slow, async (t) => {
    const original = new Place()
    await count(createStore({ host: 'a', journal: original.open() }), 0, 10).close()
    const bytes = original.disk.read('journal') as Uint8Array
    const outcomes = new Set([...bytes.keys()].map((at) => {
      const place = new Place({ boot })
      place.disk.plant('journal', bytes.map((byte, i) => (i === at ? byte ^ (1 << at % 8) : byte)))
      return namesAtStart(place.open())
    }))
    t.deepEqual([...outcomes], ['ERR_JOURNAL', 10])
  })
}

for (const durable of ['batch', 'sync'] as const) {
  test(`starts with all synced writes when the power fails at any step of close, with durable ${durable}`, async (t) => {
    const wrong: string[] = []
    for (let seed = 0; seed < 120; seed += 1) {
      const place = new Place({ durable, seed })
      const store = count(createStore({ host: 'a', journal: place.open() }), 0, 5)
      await store.settled({ disk: true })
      // The power fails during the first or the second sync of the close.
      const syncFile = place.disk.syncFile.bind(place.disk)
      await new Promise<void>((resolve) => {
        let syncs = 0
        place.disk.syncFile = (...given) => (syncs++ < seed % 2 ? syncFile(...given) : new Promise(() => resolve()))
        void count(store, 5, 30).close().then(resolve)
      })
      place.disk.blackout()
      place.boot = 'second boot'
      const names = namesAtStart(place.open())
      if (!(Number(names) >= 5)) wrong.push(`seed ${seed}: ${names}`)
    }
    t.deepEqual(wrong, [])
  })
}

test('starts after a power loss when the unwritten part of a sector is shorter than the head of a record', async (t) => {
  const place = new Place()
  const store = createStore({ host: 'a', journal: place.open() })
  for (let i = 0; place.disk.size % 512 < 509; i += 1) {
    store.register('r').write('x'.repeat(i % 97))
    await store.settled({ disk: true })
  }
  const { size } = place.disk
  await count(store, 0, 20).settled({ disk: true })
  place.disk.plant('journal', (place.disk.read('journal') as Uint8Array).fill(0, size, size + 512 - size % 512))
  place.boot = 'second boot'
  t.equal(namesAtStart(place.open()), 1)
})

const harms: Record<string, (bytes: Buffer) => Uint8Array> = {
  'has a wrong bit': (bytes) => bytes.map((byte, at) => (at === 1_000 ? byte ^ 1 : byte)),
  'has a page of zeros': (bytes) => bytes.fill(0, 4_096, 8_192),
  'has only zeros from a record on': (bytes) => bytes.fill(0, bytes.indexOf('pc[', 1_000) - 12),
  'has only noise after its first part': (bytes) => bytes.fill(0x55, 1_000),
  'is cut within an early record': (bytes) => bytes.subarray(0, bytes.indexOf('pc[', 1_000)),
  'is empty': (bytes) => bytes.subarray(0, 0)
}

for (const [how, harm] of Object.entries(harms)) {
  test(`refuses a journal that ${how}, and gets its data from a peer after one start with restored`, async (t) => {
    const [path, peer] = [folder(), createStore({ host: 'peer' })]
    const file = join(path, 'journal')
    const first = count(createStore({ host: 'a', journal: await openJournal(path) }), 0, 200)
    link(first, peer)
    await first.settled()
    await first.close()
    const harmed = Buffer.from(harm(readFileSync(file)))
    writeFileSync(file, harmed)
    const before = namesIn(path)
    t.throws(() => createNode({ host: 'a', journal: path }), /ERR_JOURNAL.*journal is damaged at byte \d+.*restored: true/)
    await new Promise(setImmediate)
    t.deepEqual([(await check(path)).state, readFileSync(file).equals(harmed), namesIn(path)], ['damaged', true, before])

    const healing = createStore({ host: 'a', journal: await openJournal(path), restored: true })
    link(healing, peer)
    await healing.ready()
    await healing.close()
    t.ok(readFileSync(`${file}.damaged`).equals(harmed))
    const last = createStore({ host: 'a', journal: await openJournal(path) })
    t.equal(last.names().length, 200)
    await Promise.all([last.close(), peer.close()])
  })
}

test('starts as a new author when only the last page of a closed journal is torn', async (t) => {
  const path = folder()
  await count(createStore({ host: 'a', journal: await openJournal(path) }), 0, 200).close()
  const bytes = readFileSync(join(path, 'journal'))
  writeFileSync(join(path, 'journal'), bytes.fill(0x55, bytes.length - 512))
  const journal = await openJournal(path)
  const store = createStore({ host: 'a', journal })
  t.deepEqual([store.names().length > 185, journal.doubt !== null, await rejected(store.close())], [true, true, null])
})
