/**
 * Samples of a store's journal: in a file and in LevelDB, closed, killed and torn, and with an image.
 */
import assert from 'node:assert/strict'
import { appendFileSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { format } from 'node:util'
import { ClassicLevel } from 'classic-level'
import type { Test } from 'tape'
import * as main from '../../../index.js'
import * as files from '../../../addons/entries/journal.js'
import * as level from '../../../addons/entries/level.js'
import { eventually } from '../../support/deadline.js'
import type { Project } from '../../support/released.js'
import type { Opening, Sample } from './sample.js'

export type Package = typeof main & typeof files & typeof level

/** Each journal's folder says how it was written, and how its writer ended. */
const cases = ['batch-closed', 'batch-torn', 'sync-closed', 'sync-killed', 'level-closed', 'level-killed']

/** The kind of a journal's expiring values. 0.19.0 cannot read today's expiring counters. */
type Expiring = 'counter' | 'register'

/** Gives a program the clock of this process. */
const clock = (): string => `Date.now = () => ${Date.now()} + Math.floor(performance.now())`

/** Starts a host four times. Its writes depend on the number of the start. The last start may be killed. */
const writer = `
import { bigint, createBus, createGossip, createStore } from 'pull-gossip'
const [folder, durable, end, expiring] = process.argv.slice(2)
for (const n of [1, 2, 3, 4]) {
  const db = durable === 'level' ? new (await import('classic-level')).ClassicLevel(folder) : null
  const journal = db === null
    ? await (await import('pull-gossip/journal')).openJournal(folder, { durable })
    : await (await import('pull-gossip/level')).openLevel(db, { durable: 'sync' })
  const gossip = createGossip({ host: 'alpha', journal })
  const [store, bus] = [createStore({ gossip }), createBus({ gossip })]
  store.counter('calls').increment(n * 10)
  store.counter('calls').decrement(1)
  store.counter('minutes', bigint).increment(2n ** 80n + BigInt(n))
  store.register('level').write({ start: n, text: 'ä €\\n' })
  store.register('other').write(n)
  if (n === 3) store.register('other').clear()
  for (const element of ['a', 'b', 'c' + n]) store.set('tags').add(element)
  store.set('tags').delete('b')
  for (const [name, expire, amount] of [['ended', Date.now() + 400, 1], ['ends', Date.parse('2100-01-01'), n]]) {
    const handle = store[expiring](name, { expire })
    if (expiring === 'counter') handle.increment(amount)
    else handle.write((handle.value ?? 0) + amount)
  }
  bus.emit('started', n)
  await gossip.settled({ disk: true })
  if (n === 4 && end !== 'closed') process.kill(process.pid, 'SIGKILL')
  await gossip.close()
  await db?.close()
}
`

export async function writeJournal(
  project: Project,
  folder: string,
  name: string,
  expiring: Expiring = 'counter'
): Promise<void> {
  const [durable = '', end = ''] = name.split('-')
  const { code, err } = await project.run([clock(), writer], { args: [join(folder, name), durable, end, expiring] })
  assert.deepEqual([code === 0, err], [end === 'closed', ''], name)
  if (end === 'torn') appendFileSync(join(folder, name, 'journal'), Buffer.from([40, 0, 0, 0, 1, 2, 3]))
}

export async function writeJournals(project: Project, folder: string, expiring?: Expiring): Promise<null> {
  for (const name of cases) await writeJournal(project, folder, name, expiring)
  return null
}

/** Reads each journal of `writeJournals`, writes to it, and replays its events to another host. */
export async function checkJournals(
  t: Test,
  from: Package,
  folder: string,
  { isInPlace, isYearsLater }: Omit<Opening, 'version'>,
  expiring: Expiring = 'counter'
) {
  const events = isYearsLater ? ['again'] : [1, 2, 3, 4, 'again']
  for (const name of cases) {
    const db = name.startsWith('level') ? new ClassicLevel(join(folder, name)) : null
    const journal = db === null
      ? await from.openJournal(join(folder, name), { durable: name.startsWith('sync') ? 'sync' : 'batch' })
      : await from.openLevel(db, { durable: 'sync' })
    const gossip = from.createGossip({ host: 'alpha', journal })
    const [store, bus] = [from.createStore({ gossip }), from.createBus({ gossip })]
    await eventually(() => store[expiring]('ended').value === (expiring === 'counter' ? 0 : undefined))
    t.deepEqual(
      [
        [store.counter('calls').value, store[expiring]('ends').value],
        store.counter('minutes', from.bigint).value,
        ['level', 'other'].map((one) => store.register(one).value),
        store.set('tags').values().sort(),
        store.names().map((one) => one.name).join()
      ],
      [
        [96, 10],
        4n * 2n ** 80n + 10n,
        [{ start: 4, text: 'ä €\n' }, 4],
        ['a', 'c1', 'c2', 'c3', 'c4'],
        'calls,ends,level,minutes,other,tags'
      ],
      name
    )

    const heard: unknown[] = []
    const ear = from.createBus({ host: 'ear', replay: true })
    ear.on('started', (n) => void heard.push(n))
    ear.stream.on('gap', ({ from: first, to }) => isYearsLater || heard.push([first, to]))
    store.counter('calls').increment()
    bus.emit('started', 'again')
    from.link(gossip, ear)
    await eventually(() => heard.includes('again') && heard.length >= events.length)
    // The events of two lives have no order among them.
    const isResumed = isInPlace && name !== 'batch-torn'
    t.deepEqual([store.counter('calls').value, isResumed ? heard : heard.toSorted()], [97, events], name)
    // After a reboot, a journal that was neither synced nor closed may lack writes, so its host begins a new life.
    if (isResumed) t.equal(store.explain('calls')[0]?.cells.length, 1, `${name}: the host goes on in its old cell`)
    await Promise.all([gossip.close(), ear.end()])
    await db?.close()
  }
}

export const journals: Sample = {
  name: 'journals',
  write: (project, folder) => writeJournals(project, folder),
  check: (t, folder, _, opening) => checkJournals(t, { ...main, ...files, ...level }, folder, opening)
}

/** A smaller store gets no image. */
const imageNames = Array.from({ length: 510 }, (_, i) => String(i))

export const image: Sample = {
  name: 'image',
  since: '0.9.0',
  async write(project, folder) {
    const program = `import { createStore } from 'pull-gossip'
      import { openJournal } from 'pull-gossip/journal'
      const store = createStore({ host: 'a', journal: await openJournal(process.argv[2]) })
      for (const name of ${JSON.stringify(imageNames)}) store.counter(name).increment()
      await store.settled({ disk: true })
      await store.close()`
    assert.equal((await project.run([clock(), program], { args: [folder] })).err, '')
    assert.ok(existsSync(join(folder, 'journal.image')))
    return null
  },
  async check(t, folder) {
    // Unbundled code gets images only with a hash of its sources, which it reads from this global.
    Object.assign(globalThis, { PULL_GOSSIP_SOURCES: 'these sources' })
    const lines: string[] = []
    const debug = (...args: unknown[]): number => lines.push(format(...args))
    const store = main.createStore({ host: 'a', journal: await files.openJournal(folder), debug })
    t.match(lines.join('\n'), /without an image.*version/)
    t.deepEqual(imageNames.filter((name) => store.counter(name).value !== 1), [])
    await store.close()
  }
}
