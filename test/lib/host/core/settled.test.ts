/**
 * Tests how quickly `settled()` resolves.
 */
import { setTimeout } from 'node:timers/promises'
import test from 'tape'
import { createStore, link, type Store, type StoreOptions, type StreamOptions } from '../../../../index.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { ann, bob, hostOf } from '../../../addons/signed/hosts.js'
import { Clock, runPromises } from '../../../support/clock.js'
import { codeOf, FakePeer, join, storeAt, storesAt } from '../../../support/stores.js'

/** How much of virtual time passes until a promise is kept; the most that is waited, if it is not. */
async function msUntil(clock: Clock, promise: Promise<unknown>, mostMs = 1_000): Promise<number> {
  let done = false
  void promise.then(() => {
    done = true
  })
  for (let ms = 0; ms < mostMs; ms += 1) {
    await runPromises()
    if (done) return ms
    clock.run(1)
  }
  return mostMs
}

test('resolves quickly after each single write', async (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  link(a, b)
  clock.run(1_000)
  const waited: number[] = []
  for (let i = 0; i < 10; i += 1) {
    a.counter('calls').increment()
    waited.push(await msUntil(clock, a.settled()))
  }
  t.ok(Math.max(...waited) <= 2, `${waited.join(', ')} ms`)
  t.equal(b.counter('calls').value, 10)
})

test('resolves as quickly after many writes to the same names', async (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  link(a, b)
  clock.run(1_000)
  for (let turn = 0; turn < 10; turn += 1) {
    for (let i = 0; i < 1_000; i += 1) a.counter(`name ${i % 300}`).increment()
    clock.run(1)
  }
  t.ok(await msUntil(clock, a.settled()) <= 2)
  t.equal(b.counter('name 0').value, 40)
})

test('resolves as quickly while local or remote writes continue', async (t) => {
  const waited: number[] = []
  for (const writer of [0, 1]) {
    // Acknowledgements are collected for 50 ms: it matters when in that time somebody begins to wait.
    for (let ms = 100; ms < 150; ms += 3) {
      const clock = new Clock()
      const stores = storesAt(clock, 'a', 'b', 'c')
      const [a, b, c] = stores
      link(b, a)
      link(a, c)
      for (let i = 0; i < ms; i += 1) {
        stores[writer]?.counter('calls').increment()
        clock.run(1)
      }
      waited.push(await msUntil(clock, a.settled()))
      waited.push(await msUntil(clock, a.close()))
    }
  }
  t.ok(Math.max(...waited) <= 2, `${Math.max(...waited)} ms`)
})

test('does not acknowledge each change of a receive-only stream after waiting for other peers', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  join(a.createStream({ host: 'b', send: false }), b.createStream({ host: 'a' }))
  clock.run(100)
  a.counter('here').increment()
  void a.settled({ peers: 1, timeoutMs: 5 }).catch(() => {})
  const before = a.statistics().sent
  for (let i = 0; i < 200; i += 1) {
    b.counter('calls').increment()
    clock.run(1)
  }
  t.ok(a.statistics().sent - before < 10, `${a.statistics().sent - before} frames`)
  t.end()
})

test('does not keep asking a peer that refuses the write', async (t) => {
  const clock = new Clock()
  const [a, full] = [storeAt(clock, 'a'), storeAt(clock, 'full', { limits: { cellsMax: 1 } })]
  link(a, full)
  a.counter('one').increment()
  clock.run(1_000)
  a.counter('two').increment()
  const before = a.statistics().sent
  t.equal(await msUntil(clock, a.settled(), 2_000), 2_000)
  t.ok(a.statistics().sent - before < 10)
})

test('names the missing peers in the timeout error', async (t) => {
  const clock = new Clock()
  const [a, b] = [storeAt(clock, 'a', { expect: ['b', 'c'] }), storeAt(clock, 'b')]
  link(a, b)
  a.counter('calls').increment()
  const settled = a.settled({ timeoutMs: 500 }).then(() => 'settled', (error: Error) => error.message)
  clock.run(1_000)
  t.match(await settled, /1 of 2 peers .* 500 ms\. Peer "c" is not connected\. The write is kept/)
})

test("receives a peer's reply immediately when it is written in the turn of the acknowledgement", async (t) => {
  for (const first of ['nobody', 'asked', 'answering']) {
    const [asked, answering] = ['asked', 'answering'].map((host) =>
      createStore({ host, limits: { pingMs: 60_000, timeoutMs: 600_000 } })
    ) as [Store, Store]
    for (const store of [asked, answering]) if (store.host === first) store.counter('calls').increment()
    link(asked, answering)
    asked.register('question').write('?')
    await asked.settled()
    const heard = new Promise((resolve) => {
      asked.on('change', ({ name }) => {
        if (name === 'answer') resolve('heard')
      })
    })
    answering.register('answer').write('!')
    // The next ping would bring it, after a minute.
    t.equal(await Promise.race([heard, setTimeout(30_000, 'late', { ref: false })]), 'heard', `${first} wrote before`)
    await Promise.all([asked.close(), answering.close()])
  }
})

test("waits only for the peers that are and stay connected when peers is 'connected'", async (t) => {
  const clock = new Clock()
  const [a, b] = [storeAt(clock, 'a', { expect: ['away'] }), storeAt(clock, 'b')]
  a.counter('calls').increment()
  t.deepEqual(await a.settled({ peers: 'connected' }), [], 'without a peer')
  link(a, b)
  const mute = new FakePeer(a.createStream()).hello('mute')
  clock.run(100)
  a.counter('calls').increment()
  const late = a.settled({ peers: 'connected', timeoutMs: 50 }).catch((error: Error) => error.message)
  const settled = a.settled({ peers: 'connected' })
  new FakePeer(a.createStream()).hello('later')
  t.equal(await msUntil(clock, settled, 100), 100)
  t.match(String(await late), /ms\. Peer "mute" has not confirmed it yet\. The write/)
  mute.stop()
  t.ok(await msUntil(clock, settled, 100) < 100)
  t.deepEqual(await settled, ['b'])
})

/** Writes 500 notes as `a`, and starts it again as a new author. No peer has them. */
async function restoredWriter(clock: Clock, options: Partial<StoreOptions> = {}): Promise<Store> {
  const shelf = new Shelf(new Chance(1), { durable: 'sync' })
  const first = storeAt(clock, 'a', { journal: shelf.open(clock) })
  for (let i = 0; i < 500; i += 1) first.register(`note/${i}`).write(i)
  await msUntil(clock, first.close())
  return storeAt(clock, 'a', { journal: shelf.open(clock), restored: true, ...options })
}

test('waits for the writes of an earlier life when the host has become a new author', async (t) => {
  const clock = new Clock()
  const a = await restoredWriter(clock)
  const b = storeAt(clock, 'b')
  const outcome = a.settled().then((hosts) => [hosts, b.names().length])
  t.equal(await msUntil(clock, outcome, 100), 100, 'it waits for a peer')
  link(a, b)
  await msUntil(clock, outcome)
  t.deepEqual(await outcome, [['b'], 500])
})

test('is not settled, and names the peer at close, when that refuses only an earlier life', async (t) => {
  const clock = new Clock()
  const a = await restoredWriter(clock)
  const b = storeAt(clock, 'b', { authorize: () => ({ read: true, write: ({ name }) => name === 'title' }) })
  const missed: string[] = []
  a.on('undelivered', (hosts) => missed.push(...hosts))
  link(a, b)
  a.register('title').write('new')
  const outcome = a.settled({ timeoutMs: 500 }).catch(codeOf)
  await msUntil(clock, outcome)
  t.equal(b.register('title').value, 'new')
  t.equal(await outcome, 'ERR_TIMEOUT')
  await msUntil(clock, a.close(), 5_000)
  t.deepEqual(missed, ['b'])
})

test('delivers an earlier life when the host closes in the turn in which it connects', async (t) => {
  const clock = new Clock()
  const a = await restoredWriter(clock, { expect: ['b', 'away'] })
  const b = storeAt(clock, 'b')
  const missed: string[] = []
  a.on('undelivered', (hosts) => missed.push(...hosts))
  link(a, b)
  await msUntil(clock, a.close(), 5_000)
  t.equal(b.names().length, 500)
  t.deepEqual(missed, ['away'])
})

test('keeps waiting for a write when a fork moves it to a new author during the wait', async (t) => {
  const clock = new Clock()
  const shelf = new Shelf(new Chance(1), { durable: 'sync' })
  const b = storeAt(clock, 'b', { authorize: () => ({ read: true, write: ({ name }) => name !== 'late' }) })
  const startAndWrite = (name: string): Store => {
    const store = storeAt(clock, 'a', { journal: shelf.open(clock) })
    store.register(name).write(1)
    link(store, b)
    return store
  }
  await msUntil(clock, startAndWrite('first').close())
  const backup = shelf.copy()
  await msUntil(clock, startAndWrite('forgotten').close())
  shelf.putBack(backup, true)
  const a = startAndWrite('late')
  const outcome = a.settled({ timeoutMs: 500 }).catch(codeOf)
  await msUntil(clock, outcome)
  t.equal(a.register('forgotten').value, 1, "another write has taken the late one's seq")
  t.equal(await outcome, 'ERR_TIMEOUT')
})

test('waits again when more of an earlier life arrives after a peer has confirmed it', async (t) => {
  const clock = new Clock()
  const first = storeAt(clock, 'a')
  const b = storeAt(clock, 'b', { authorize: () => ({ write: ({ name }) => name === 'early' }) })
  const c = storeAt(clock, 'c')
  link(first, b)
  link(first, c)
  first.register('early').write(1)
  first.register('late').write(1)
  await msUntil(clock, first.close(), 5_000)
  const a = storeAt(clock, 'a')
  link(a, b)
  clock.run(100)
  t.equal(await msUntil(clock, a.settled()), 0)
  link(a, c)
  clock.run(100)
  t.equal(await msUntil(clock, a.settled({ peers: 2 }), 100), 100)
})

test('waits again when a peer that has confirmed an earlier life stops following', async (t) => {
  const clock = new Clock()
  const first = hostOf(clock, ann, { device: 'phone' })
  const b = hostOf(clock, bob, { follow: [ann] })
  link(first, b)
  first.register('title').write(1)
  await msUntil(clock, first.close(), 5_000)
  const a = hostOf(clock, ann, { device: 'phone' })
  link(a, b)
  clock.run(1_000)
  t.equal(await msUntil(clock, a.settled({ peers: 1 })), 0)
  b.me.block(ann.id)
  clock.run(1_000)
  t.equal(await msUntil(clock, a.settled({ peers: 1 }), 100), 100)
})

/** A hub whose visitor may read the names that `isPublic` accepts. */
function hubWithVisitor(
  clock: Clock,
  isPublic = (name: string): boolean => name.startsWith('public/'),
  visitorOptions: StreamOptions = {}
): { hub: Store; visitor: Store } {
  const hub = storeAt(clock, 'hub', {
    authorize: ({ host }) => host !== 'visitor' || { read: ({ name }) => isPublic(name), write: false }
  })
  const visitor = storeAt(clock, 'visitor')
  join(hub.createStream(), visitor.createStream(visitorOptions))
  clock.run(1_000)
  return { hub, visitor }
}

/** Resolves with the hosts that have confirmed within this time, the code of the rejection, or 'waits'. */
async function outcomeOf(clock: Clock, call: Promise<string[]>, ms = 1_000): Promise<string | null> {
  const outcome = call.then(String, codeOf)
  clock.run(ms)
  await runPromises()
  return Promise.race([outcome, Promise.resolve('waits')])
}

for (const send of [true, false]) {
  test(`resolves when a filtered peer has the overwritten values, and its stream has send: ${send}`, async (t) => {
    const clock = new Clock()
    const { hub, visitor } = hubWithVisitor(clock, undefined, { send })
    const calls = [1, 2, 3].map((n) => {
      hub.register('public/news').write('draft')
      hub.register('public/news').write(n)
      return hub.settled().then((hosts) => [...hosts, `${visitor.register('public/news').value}`])
    })
    t.equal(
      await outcomeOf(clock, Promise.all(calls).then((all) => all.flat()), send ? 10 : 20_000),
      'visitor,3,visitor,3,visitor,3'
    )
  })
}

test('rejects every call when a write is hidden from the only peer, until that peer may read it', async (t) => {
  const clock = new Clock()
  let isOpen = false
  const { hub, visitor } = hubWithVisitor(clock, (name) => isOpen || name.startsWith('public/'))
  for (const name of ['private/note', 'public/news', 'public/news']) hub.register(name).write('hello')
  t.deepEqual(await Promise.all([hub.settled(), hub.settled({ peers: 1 })].map((one) => outcomeOf(clock, one))), [
    'ERR_RIGHT',
    'ERR_RIGHT'
  ])
  hub.reauthorize()
  t.equal(await outcomeOf(clock, hub.settled()), 'ERR_RIGHT', 'the same rights confirm nothing')
  isOpen = true
  hub.reauthorize()
  t.deepEqual([await outcomeOf(clock, hub.settled()), visitor.register('private/note').value], ['visitor', 'hello'])
})

test('waits for an expected peer when a write is hidden from the connected one', async (t) => {
  const clock = new Clock()
  const { hub } = hubWithVisitor(clock)
  hub.expect('backup')
  hub.register('private/note').write('hello')
  const call = hub.settled({ peers: 1 })
  t.equal(await outcomeOf(clock, call), 'waits')
  link(hub, storeAt(clock, 'backup'))
  t.equal(await outcomeOf(clock, call), 'backup')
})

test('waits for a stream with an id that has not answered yet, when a write is hidden from the connected peer', async (t) => {
  const clock = new Clock()
  const { hub } = hubWithVisitor(clock)
  const [stream] = ['backup', 'spare'].map((id) => hub.createStream(id)) as [ReturnType<Store['createStream']>]
  hub.register('private/note').write('hello')
  const [one, two] = [hub.settled({ peers: 1 }), hub.settled({ peers: 2 })]
  t.equal(await outcomeOf(clock, one), 'waits')
  join(stream, storeAt(clock, 'backup').createStream())
  t.deepEqual([await outcomeOf(clock, one), await outcomeOf(clock, two)], ['backup', 'waits'])
  hub.forget('spare')
  t.equal(await outcomeOf(clock, two), 'ERR_RIGHT')
})

test('counts a filtered peer again when the hidden write has expired', async (t) => {
  const clock = new Clock()
  const { hub } = hubWithVisitor(clock)
  hub.counter('private/hits').increment(1, { expire: hub.now() + 5_000 })
  t.equal(await outcomeOf(clock, hub.settled(), 6_000), 'ERR_RIGHT')
  hub.register('public/news').write('hello')
  t.equal(await outcomeOf(clock, hub.settled()), 'visitor')
})

test('does not count a filtered peer that refuses the write', async (t) => {
  const clock = new Clock()
  const hub = storeAt(clock, 'hub', { authorize: () => ({ read: () => true }) }).on('refused', () => {}).on('obstacle', () => {})
  const full = storeAt(clock, 'full', { limits: { cellsMax: 1 } }).on('refused', () => {})
  join(hub.createStream(), full.createStream())
  for (const name of ['a', 'a', 'b']) hub.counter(name).increment()
  t.equal(await outcomeOf(clock, hub.settled({ timeoutMs: 20_000 }), 21_000), 'ERR_TIMEOUT')
})

test('rejects at the close when an expected host has acknowledged and left before the call', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { expect: ['east'] })
  const [east, west] = storesAt(clock, 'east', 'west')
  for (const peer of [east, west]) link(store, peer)
  store.counter('calls').increment()
  await msUntil(clock, store.settled())
  await msUntil(clock, east.close())
  const outcome = store.settled().catch(codeOf)
  t.equal(await msUntil(clock, outcome), 1_000, 'it waits for the host to return')
  await msUntil(clock, store.close())
  t.equal(await outcome, 'ERR_CLOSED')
})
