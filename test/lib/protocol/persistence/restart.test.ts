/**
 * Tests stores with journals: the data and the life after a restart, refused uses, and the
 * behaviour with a full disk.
 */
import { existsSync, mkdtempSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { bigint, createStore, link, type Numbers, type Store, type StoreOptions } from '../../../../index.js'
import { expiringRegister } from '../../../../addons/entries/kinds.js'
import { openJournal, type JournalOptions } from '../../../../addons/entries/journal.js'
import { createNode } from '../../../../addons/entries/node.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { Network } from '../../../../addons/entries/sim.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { VirtualClock } from '../../../../addons/sim/clock.js'
import { rejected } from '../../../addons/journal/places.js'
import { eventually } from '../../../support/deadline.js'
import { until } from '../../../support/nodes.js'
import { plant, replace, type Patch } from '../../../sim/plant.js'
import { slow } from '../../../support/slow.js'
import { FakePeer, storeAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'
import { scratchFolder } from '../../../support/scratch.js'

const root = scratchFolder()

function folder(): string {
  return mkdtempSync(join(root, 'folder-'))
}

/** A store over the journal in a folder. */
async function started(path: string, options: Partial<StoreOptions> = {}, how: JournalOptions = {}): Promise<Store> {
  return createStore({ host: 'alpha', journal: await openJournal(path, how), ...options })
}

function lives(store: Store, host = 'alpha'): number {
  return [...replicaOf(store).log.everyAuthor()].filter((author) => author.host === host).length
}

test('a restart restores values, expiries, the life and the sequence numbers', async (t) => {
  for (const durable of ['batch', 'sync'] as const) {
    const path = folder()
    const end = Date.now() + 1_000_000
    const first = await started(path, {}, { durable })
    first.counter('calls').increment(3)
    first.counter('calls').decrement()
    first.counter('cents', bigint).increment(2n ** 70n)
    first.register('motd', { expire: end }).write({ of: ['any', 'é'] })
    first.set('tags').add('x')
    first.set('tags').add('y')
    first.set('tags').delete('x')
    t.deepEqual(await first.settled({ disk: true }), [])
    const { own } = replicaOf(first)
    await first.close()

    const second = await started(path, {}, { durable })
    t.deepEqual([second.counter('calls').value, second.counter('cents', bigint).value], [2, 2n ** 70n])
    t.deepEqual(
      [second.register('motd').value, second.register('motd').expire, second.set('tags').values()],
      [{ of: ['any', 'é'] }, end, ['y']]
    )
    t.deepEqual(
      [replicaOf(second).own.id, replicaOf(second).nextSeq, lives(second)],
      [own.id, 8, 1],
      `${durable}: one life, the next seq`
    )
    t.equal(second.counter('calls').increment(5).value, 7)
    await second.close()
    const third = await started(path)
    t.deepEqual([third.counter('calls').value, third.names().length, lives(third)], [7, 4, 1])
    await third.close()
  }
})

test('a restart restores the changes of peers, and a reconnect sends no change', async (t) => {
  const path = folder()
  const beta = createStore({ host: 'beta' })
  for (let i = 0; i < 50; i += 1) beta.counter(`n${i % 10}`).increment()
  const first = await started(path)
  const cut = link(first, beta)
  first.counter('mine').increment()
  await Promise.all([first.settled(), beta.settled()])
  await first.settled({ disk: true })
  cut()
  await first.close()
  const second = await started(path)
  t.deepEqual([second.counter('n3').value, second.counter('mine').value], [5, 1])
  const before = beta.statistics()
  link(second, beta)
  await new Promise<void>((resolve) => second.once('sync', () => resolve()))
  const after = beta.statistics()
  t.deepEqual([after.sentChanges - before.sentChanges, after.recvChanges - before.recvChanges], [0, 0])
  await Promise.all([second.close(), beta.close()])
})

test('refuses every misuse of a journal with an error code', async (t) => {
  const path = folder()
  t.equal(thrown(() => createStore({ host: 'alpha', journal: {} as never })), 'ERR_OPTION')
  const memory = createStore({ host: 'alpha' })
  t.equal(await rejected(memory.settled({ disk: true })), 'ERR_OPTION', 'a store without a journal waits for no disk')
  await memory.close()
  const store = await started(path)
  store.counter('x').increment()
  await store.close()
  const journal = await openJournal(path)
  t.equal(thrown(() => createStore({ host: 'beta', journal })), 'ERR_JOURNAL', 'another host')
  await new Promise((resolve) => journal.close(resolve))
  const again = await started(path)
  t.deepEqual([again.counter('x').value, lives(again)], [1, 1], 'and it is as it was')
  await again.close()
})

test('keeps counters whose number kind is no longer configured, and refuses to start when limits are too low', async (t) => {
  const path = folder()
  const money: Numbers<bigint> = { ...bigint, name: 'money' }
  const store = await started(path, { numbers: [money] })
  store.counter('x', money).increment(5n)
  store.register('y').write('a value')
  await store.close()
  const without = await started(path)
  t.deepEqual(without.names().map(({ kind }) => kind), ['counter:money', 'register'])
  await without.close()
  const journal = await openJournal(path)
  t.equal(thrown(() => createStore({ host: 'alpha', journal, limits: { bodyBytesMax: 3 } })), 'ERR_JOURNAL')
  await new Promise((resolve) => journal.close(resolve))
  const again = await started(path, { numbers: [money] })
  t.equal(again.counter('x', money).value, 5n)
  await again.close()
})

test('restores register values that look like the end of an entry, and checks their depth', async (t) => {
  const [path, kinds] = [folder(), [expiringRegister]]
  const values = [null, 0, '', '"],[', '\\', '\\"]', 'é😀\ud800\n', [], [[[']']]], { 'a,]': { '}': [1, 2] } }, 'x'.repeat(900)]
  const store = await started(path, { kinds })
  for (const [i, value] of [...values, 'cleared'].entries()) {
    store.register(`${i}`).write(value, i % 2 === 0 ? {} : { expire: Date.now() + 600_000 })
    store.use(expiringRegister, `${i}`).write(value, { ttlMs: 600_000 })
  }
  const handlesOf = (of: Store, i: number) => [of.register(`${i}`), of.use(expiringRegister, `${i}`)]
  for (const handle of handlesOf(store, values.length)) handle.clear()
  await store.close()
  const journal = await openJournal(path)
  t.equal(thrown(() => createStore({ host: 'alpha', journal, kinds, limits: { depthMax: 3 } })), 'ERR_JOURNAL')
  await new Promise((resolve) => journal.close(resolve))
  const again = await started(path, { kinds, limits: { depthMax: 4 } })
  for (const [i, value] of [...values, undefined].entries())
    t.deepEqual(handlesOf(again, i).map((one) => one.value), [value, value])
  await again.close()
})

test('a host with a full disk refuses writes, serves its saved data, and recovers by itself', (t) => {
  const network = new Network({ links: { latencyMs: 5, redialMs: 20 }, hosts: { limits: { diskRetryMs: 100 } } })
  const [a, b] = [network.add('a', { journal: { writeMs: 1 } }), network.add('b')]
  network.link('a', 'b')
  const told: string[] = []
  a.store.on('unwritable', (error) => told.push(String((error as { code?: string }).code))).on(
    'writable',
    () => told.push('writable')
  )
  a.store.counter('x').increment()
  network.run(1_000)
  if (a.shelf !== null) a.shelf.full = true
  a.store.counter('y').increment()
  network.run(1_000)
  t.deepEqual(told, ['ERR_DISK'], 'it is told once')
  t.equal(thrown(() => a.store.counter('x').increment()), 'ERR_DISK')
  t.deepEqual(
    [a.store.counter('x').value, a.store.counter('y').value, b.store.counter('y').value],
    [1, 1, 0],
    'reads go on; what is not kept is told to nobody'
  )
  const c = network.add('c')
  network.link('a', 'c')
  b.store.counter('z').increment()
  network.run(2_000)
  t.deepEqual(
    [c.store.counter('x').value, c.store.counter('y').value, a.store.counter('z').value],
    [1, 0, 0],
    'a newcomer is served, and nothing is taken in'
  )
  if (a.shelf !== null) a.shelf.full = false
  network.run(2_000)
  t.deepEqual(told, ['ERR_DISK', 'writable'])
  t.deepEqual(['x', 'y', 'z'].map((name) => [a, b, c].map(({ store }) => store.counter(name).value)), [
    [1, 1, 1],
    [1, 1, 1],
    [1, 1, 1]
  ])
  t.end()
})

test('close() rejects and emits an error when the journal cannot be closed', async (t) => {
  const unheard: unknown[] = []
  const hear = (error: unknown): void => {
    unheard.push(error)
  }
  process.on('unhandledRejection', hear)
  for (const listens of [true, false]) {
    const clock = new VirtualClock()
    const shelf = new Shelf(new Chance(1), { writeMs: 0.001 })
    const store = storeAt(clock, 'a', { journal: shelf.open(clock) })
    const told: string[] = []
    if (listens) store.on('error', (error) => told.push((error as { code: string }).code))
    store.counter('x').increment()
    shelf.full = true
    const closing = store.close()
    const code = listens ? null : rejected(closing)
    for (let i = 0; i < 20; i += 1) {
      clock.run(10)
      await new Promise((resolve) => setImmediate(resolve))
    }
    t.deepEqual([told, await code], listens ? [['ERR_DISK'], null] : [[], 'ERR_DISK'])
    t.equal(await rejected(closing), 'ERR_DISK', 'further calls reject as well')
  }
  process.off('unhandledRejection', hear)
  t.deepEqual(unheard, [], 'nothing is left unhandled where somebody was told')
})

test('saves the writes that a full disk rejected when space is freed just before close()', async (t) => {
  const clock = new VirtualClock()
  const shelf = new Shelf(new Chance(1), { writeMs: 0.001 })
  const store = storeAt(clock, 'a', { journal: shelf.open(clock) })
  store.counter('x').increment()
  clock.run(50)
  shelf.full = true
  for (let i = 0; i < 100; i += 1) store.counter(`x ${i}`).increment()
  clock.run(50)
  t.equal(thrown(() => store.counter('x').increment()), 'ERR_DISK')
  shelf.full = false
  const closing = store.close()
  for (let i = 0; i < 20; i += 1) {
    clock.run(10)
    await new Promise((resolve) => setImmediate(resolve))
  }
  await closing
  t.equal([...shelf.copy().keys()].filter((key) => key.includes('x 9')).length, 11)
})

test('a recreated name does not regain its old content, and a blocked name stays blocked after a restart', (t) => {
  const remade = (): number | string => {
    const clock = new VirtualClock()
    const shelf = new Shelf(new Chance(1), { writeMs: 0.001 })
    const limits = { graceMs: 1_000, skewMsMax: 100 }
    const begin = (): Store => storeAt(clock, 'a', { journal: shelf.open(clock), limits })
    const store = begin()
    store.counter('x').increment(5, { expire: clock.date() + 100 })
    new FakePeer(store.createStream()).hello('z').say({
      s: [1, 'z~1'],
      k: 'counter',
      q: [1],
      n: ['x'],
      c: [[4, 0]],
      e: [clock.date() + 100]
    })
    clock.run(2_250)
    shelf.crash()
    const resting = thrown(() => begin().counter('x').increment())
    if (resting !== 'ERR_EXPIRED') return `it could be made anew: ${resting}`
    const again = begin()
    clock.run(200)
    again.counter('x').increment(2)
    again.counter('x').extend(clock.date() + 1_000_000)
    clock.run(10)
    shelf.crash()
    return begin().counter('x').value
  }
  t.equal(remade(), 2)
  const found = (patches: Patch[]): boolean => {
    const undo = plant(patches)
    try {
      return remade() !== 2
    } finally {
      undo()
    }
  }
  t.ok(
    found([replace('how a dropped change leaves the journal', () => function() {})]),
    'detects dropped changes that stay in the journal'
  )
  t.end()
})

test('keeps an expiry that only the sender of a change knew', (t) => {
  const lifeAfterRestart = (): number => {
    const clock = new VirtualClock()
    const shelf = new Shelf(new Chance(1), { writeMs: 0.001 })
    const begin = (): Store => storeAt(clock, 'a', { journal: shelf.open(clock) })
    const now = clock.date()
    const change = { s: [1, 'z~1'], k: 'counter', q: [1], n: ['x'], c: [4], e: [[now + 100, now + 900]] }
    new FakePeer(begin().createStream()).hello('z').say(change)
    clock.run(10)
    shelf.crash()
    return (begin().counter('x').expire as number) - now
  }
  t.equal(lifeAfterRestart(), 900)
  const undo = plant([replace('how a new expiry enters the journal', () => function() {})])
  t.teardown(undo)
  t.equal(lifeAfterRestart(), 100, 'detects expiries that are not written')
  t.end()
})

test('reports no expiry again when a file replays the cells of a forgotten name, but that of its next use', async (t) => {
  const [path, clock] = [folder(), new VirtualClock()]
  let count = 0
  const finish = async (promise: Promise<unknown>): Promise<void> => {
    let isDone = false
    void promise.then(() => isDone = true)
    await eventually(() => {
      clock.run(1)
      return isDone
    })
  }
  /** Runs a host that writes with this expiry, and stops it. */
  const run = async (ms: number, expireMs?: number): Promise<number> => {
    const store = (await started(path, { time: clock, now: clock.date })).on('expire', () => void (count += 1))
    if (expireMs !== undefined) store.counter('trial').increment(1, { expire: clock.date() + expireMs })
    await finish(store.settled({ disk: true }))
    clock.run(ms)
    await finish(store.close())
    return count
  }
  t.deepEqual([await run(3_600_000, 60_000), await run(60_000), await run(0, 60_000)], [1, 1, 1])
  clock.run(120_000)
  t.equal(await run(60_000), 2)
})

test('reports an expiry once after a restart when the name expired while the host was down', (t) => {
  const shelf = new Shelf(new Chance(1), { writeMs: 0.001 })
  const told: string[] = []
  const begin = (clock: VirtualClock): Store => {
    shelf.crash()
    return storeAt(clock, 'a', { journal: shelf.open(clock) }).on('expire', ({ name }) => told.push(name))
  }
  const clock = new VirtualClock()
  const store = begin(clock)
  for (const [name, ms] of [['soon', 100], ['later', 1_000], ['extended', 1_000]] as const)
    store.counter(name).increment(1, { expire: clock.date() + ms })
  clock.run(500)
  // Time goes by while it is down.
  const next = new VirtualClock()
  next.run(2_000)
  begin(next).counter('extended').increment(1, { expire: next.date() + 10_000 })
  next.run(1_000)
  begin(next)
  next.run(1_000)
  t.deepEqual(told, ['soon', 'later'])
  t.end()
})

test('an acknowledged write is in the file before close(), and settled() rejects after close()', async (t) => {
  const path = folder()
  const store = await started(path)
  store.register('secret').write('x')
  await store.settled({ disk: true })
  const text = readFileSync(join(path, 'journal'), 'latin1')
  t.match(text, /c\["register","secret","","alpha~[0-9a-z]+"\]/)
  await store.close()
  t.equal(await rejected(store.settled({ disk: true })), 'ERR_CLOSED')
})

test('a node accepts a folder as its journal, and releases it when the node cannot be created', async (t) => {
  const path = folder()
  const first = createNode({ host: 'alpha', journal: path })
  first.store.counter('x').increment()
  t.equal(thrown(() => createNode({ host: 'alpha', journal: path })), 'ERR_LOCKED')
  await first.close()
  t.equal(thrown(() => createNode({ host: 'beta', journal: path })), 'ERR_JOURNAL')
  t.equal(thrown(() => createNode({ host: 'alpha', journal: '' })), 'ERR_OPTION')
  // What was opened for the node that could not be made is closed by now.
  await until('the folder is free', () => !existsSync(join(path, 'lock')))
  const second = createNode({ host: 'alpha', journal: path })
  t.deepEqual([second.store.counter('x').value, lives(second.store)], [1, 1])
  await second.close()
})

test('writes the confirmation of a life first in its batch, because a crash may keep only a prefix', (t) => {
  const clock = new VirtualClock()
  const shelf = new Shelf(new Chance(1), { writeMs: 0.01 })
  const batches: string[][] = []
  for (let start = 0; start < 2; start += 1) {
    const journal = shelf.open(clock)
    const write = journal.write.bind(journal)
    journal.write = (entries, done) => {
      batches.push(entries.map(([key]) => key))
      write(entries, done)
    }
    const store = storeAt(clock, 'alpha', { journal })
    store.counter('calls').increment()
    clock.run(100)
    link(store, storeAt(clock, 'beta'))
    clock.run(1_000)
    store.counter('calls').increment()
    clock.run(1_000)
    shelf.crash()
  }
  const places = batches.map((keys) => keys.indexOf('o')).filter((place) => place >= 0)
  t.ok(places.length > 2, `${places.length} batches say whose life it is`)
  t.ok(places.every((place) => place === 0))
  t.end()
})

test('a host has one life after a crash during the first batch of its journal', (t) => {
  const found = new Set<string>()
  for (let seed = 1; seed <= 40; seed += 1) {
    const clock = new VirtualClock()
    const shelf = new Shelf(new Chance(seed), { writeMs: 1_000 })
    const begin = (): Store => storeAt(clock, 'alpha', { journal: shelf.open(clock) })
    begin().counter('calls').increment()
    clock.run(10)
    // Any first part of that batch may be kept.
    shelf.crash()
    const left = [...shelf.copy().keys()].map((key) => key[0]).join('')
    found.add(`${left}: ${lives(begin())}`)
  }
  t.deepEqual([...found].filter((one) => !one.endsWith(': 1')), [], [...found].join(', '))
  t.end()
})

test('the checksum in a ping covers only changes that are in the journal', (t) => {
  const clock = new VirtualClock()
  const journal = new Shelf(new Chance(1), { writeMs: 400 }).open(clock)
  const store = createStore({ host: 'a', journal, time: clock, now: () => clock.date(), pingMs: 100 })
  const hand = new FakePeer(store.createStream()).hello('hand', { f: ['h'] })
  clock.run(5_000)
  hand.say({ a: {}, y: true })
  clock.run(3_000)
  const pings = (): ('sum' | 'none')[] =>
    hand.heard.flat().flatMap((message) => ('t' in message ? [message.g === undefined ? 'none' : 'sum'] : []))
  t.ok(pings().includes('sum'), 'what is kept is summed')
  const before = pings().length
  store.counter('calls').increment()
  for (let ms = 0; ms < 20_000 && !hand.heard.flat().some((message) => 'c' in message); ms += 1) {
    clock.run(1)
    hand.say({ t: [ms + 1, 0, 0] })
  }
  const meanwhile = pings().slice(before)
  t.ok(meanwhile.length > 0 && !meanwhile.slice(0, -1).includes('sum'), `${meanwhile.length} pings while it was not kept`)
  t.end()
})

test('a host still sends claims, questions and audits when it writes again right after every flush', slow, (t) => {
  const network = new Network({ links: { latencyMs: 5, redialMs: 20, streams: [{ expected: true }, { expected: true }] } })
  const [a, b] = [network.add('a', { journal: { writeMs: 1 } }), network.add('b')]
  const write = (): void => {
    a.store.counter('calls').increment()
    replicaOf(a.store).writer?.flush(write)
  }
  write()
  network.link('a', 'b')
  network.run(2_000)
  t.deepEqual([a, b].map(({ store }) => store.coherent), [true, true])
  const confirmed: string[][] = []
  void a.store.settled().then((hosts) => confirmed.push(hosts))
  void b.store.counter('other').read({ peers: 1 }).then((reading) => confirmed.push(reading.confirmed))
  network.run(1_000)
  setImmediate(() => {
    t.deepEqual(confirmed, [['b'], ['a']])
    t.end()
  })
})

test('a host sends nothing that a crash would lose when its disk fills during a long burst', (t) => {
  const network = new Network({ links: { latencyMs: 5, redialMs: 20 }, hosts: { limits: { diskRetryMs: 100 } } })
  const [a] = [network.add('a', { journal: { writeMs: 1 } }), network.add('b')]
  network.link('a', 'b')
  a.store.counter('before').increment()
  network.run(1_000)
  const { id } = replicaOf(a.store).own
  for (let i = 0; i < 5_000; i += 1) a.store.counter(`user ${i}`).increment()
  const shelf = a.shelf as Shelf
  t.ok(network.until(() => shelf.copy().size > 2_500, 100, 0.1) && shelf.copy().size < 5_000, 'the journal has a part of them')
  shelf.full = true
  network.run(2_000)
  network.crash('a')
  shelf.full = false
  network.restart('a')
  network.run(2_000)
  t.equal(replicaOf(a.store).own.id, id, 'so it goes on as the same author')
  t.end()
})

test('a closing host sends its last write even when a ping overtakes it while the journal writes', (t) => {
  const missed: number[] = []
  // The ping comes every 5 s, and the journal takes 100 ms.
  for (let offsetMs = 4_800; offsetMs < 5_000; offsetMs += 25) {
    const network = new Network({ links: { latencyMs: 5, streams: [{ expected: true }, { expected: true }] } })
    const [a, b] = [network.add('a', { journal: { writeMs: 100 } }), network.add('b', { limits: { nameBytesMax: 5 } })]
    network.link('a', 'b')
    // To a peer that refused something a host says bye as soon as that has answered.
    a.store.counter('refused').increment()
    network.run(10_000 + offsetMs)
    a.store.counter('last').increment()
    void a.stop()
    for (let i = 0; i < 50; i += 1) {
      b.store.counter('b').increment()
      network.run(20)
    }
    if (b.store.counter('last').value !== 1) missed.push(offsetMs)
  }
  t.deepEqual(missed, [])
  t.end()
})

test('the round-trip time to a peer excludes the time that a ping waits for the journal', (t) => {
  const network = new Network({ links: { latencyMs: 5, streams: [{ expected: true }, { expected: true }] } })
  const a = network.add('a', { journal: { writeMs: 200 } })
  network.add('b')
  network.link('a', 'b')
  network.run(2_000)
  a.store.counter('calls').increment()
  void a.store.settled()
  network.run(1_000)
  const rttMs = a.store.peers()[0]?.rttMs ?? Infinity
  t.ok(rttMs < 15, `${rttMs.toFixed()} ms`)
  t.end()
})
