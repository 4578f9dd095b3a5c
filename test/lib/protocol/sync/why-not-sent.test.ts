/**
 * Tests that `explain` gives the right reason for each peer that has not acknowledged a change.
 */
import test, { type Test } from 'tape'
import { readFileSync } from 'node:fs'
import { GossipError, link, type Frame, type Store, type StoreOptions } from '../../../../index.js'
import type { Done, Entry, Journal } from '../../../../lib/protocol/persistence/journal.js'
import { notSentSentences } from '../../../../cli/common/not-sent-sentences.js'
import { notSentReasons, type NotSentReason } from '../../../../lib/protocol/sync/why-not-sent.js'
import { ann, bob, hostOf, link as linkSigned } from '../../../addons/signed/hosts.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer, join, storeAt } from '../../../support/stores.js'

type StreamOptions = Parameters<Store['createStream']>[0]

const tested = new Set<NotSentReason>()

/** Adds the test of one reason. `body` gets a clock of its own. */
function reason(why: NotSentReason, when: string, body: (t: Test, clock: Clock) => void): void {
  tested.add(why)
  test(`explain says ${why} when ${when}`, (t) => {
    body(t, new Clock())
    t.end()
  })
}

/** The pending hosts of all cells of a name, each as `host why`. */
function pending(store: Store, name = 'x'): string[] {
  return store.explain(name).flatMap(({ cells }) =>
    cells.flatMap((cell) => cell.pending.map(({ host, why }) => `${host} ${why}`))
  )
}

function authorOf(store: Store, name = 'x'): string {
  return store.explain(name)[0]?.cells[0]?.author ?? ''
}

function wasSent(frames: Frame[], name = 'x'): boolean {
  return frames.flat().some((message) => 's' in message && 'c' in message && message.n.includes(name))
}

/** Connects a fake peer β that holds nothing. */
function meet(clock: Clock, store: Store, options: StreamOptions = {}): FakePeer {
  const peer = new FakePeer(store.createStream(options)).hello('β').say({ a: {}, u: 0 })
  clock.run(10)
  return peer
}

/** Connects a fake peer β that reads one frame for each call of the returned function. */
function meetSlow(clock: Clock, store: Store): () => void {
  const stream = store.createStream()
  new FakePeer(stream, { deaf: true }).hello('β').say({ a: {}, u: 0 })
  return () => {
    stream.source(null, () => {})
    clock.run(1)
  }
}

function write(store: Store, count: number): void {
  for (let i = 0; i < count; i += 1) store.counter(`n${i}`).increment()
}

/** A journal in memory, whose writes take `writeMs` and fail while `isFull` is set. */
class Disk {
  writeMs = 1
  isFull = false
  readonly #entries = new Map<string, string | null>()

  constructor(private readonly clock: Clock) {}

  store(options: Partial<StoreOptions> = {}): Store {
    const put = (entries: Iterable<Entry>, done: Done): void =>
      void this.clock.after(this.writeMs, () => {
        if (this.isFull) return done(new GossipError('ERR_DISK', 'the disk is full.'))
        for (const [key, value] of entries) this.#entries.set(key, value)
        done(null)
      })
    const journal: Journal = {
      durable: 'sync',
      doubt: null,
      damaged: false,
      source: null,
      onFault: null,
      write: put,
      load: (each) => this.#entries.forEach((value, key) => each(key, value)),
      rewrite: (done) => put(journal.source?.entries() ?? [], done),
      close: (done) => put([], done)
    }
    const store = storeAt(this.clock, 'α', { journal, ...options })
    store.on('error', () => {})
    return store
  }
}

reason('disconnected', 'an expected host is away, unless it acknowledged the change before it left', (t, clock) => {
  const store = storeAt(clock, 'α', { expect: ['β'] })
  store.counter('x').increment()
  t.deepEqual(pending(store), ['β disconnected'])
  meet(clock, store).say({ a: { [authorOf(store)]: 1 }, u: 0 }).stop()
  clock.run(100)
  t.deepEqual(pending(store), [])
  store.createStream({ host: 'β' })
  t.deepEqual(pending(store), [], 'also while it connects again')
  store.counter('x').increment()
  t.deepEqual(pending(store), ['β handshake'])
})

reason('sendOff', 'the stream has send: false', (t, clock) => {
  const store = storeAt(clock, 'α')
  store.counter('x').increment()
  const peer = meet(clock, store, { send: false })
  t.deepEqual([pending(store), wasSent(peer.heard)], [['β sendOff'], false])
})

reason('receiveOff', 'the stream of the peer has receive: false', (t, clock) => {
  const [a, b] = [storeAt(clock, 'α'), storeAt(clock, 'β')]
  a.counter('x').increment()
  join(a.createStream(), b.createStream({ receive: false }))
  clock.run(500)
  t.deepEqual([pending(a), b.counter('x').value], [['β receiveOff'], 0])
})

reason('handshake', 'the stream for a host has brought no hello', (t, clock) => {
  const store = storeAt(clock, 'α')
  store.counter('x').increment()
  const peers = [new FakePeer(store.createStream({ host: 'β' })), new FakePeer(store.createStream())]
  clock.run(100)
  t.deepEqual(pending(store), ['β handshake'], 'a stream for no particular host is not listed')
  t.notOk(peers.some(({ heard }) => wasSent(heard)))
})

reason('vector', 'the peer has sent its hello, but no version vector', (t, clock) => {
  const store = storeAt(clock, 'α')
  store.counter('x').increment()
  const peer = new FakePeer(store.createStream()).hello('β')
  clock.run(100)
  t.deepEqual([pending(store), wasSent(peer.heard)], [['β vector'], false])
})

reason('unfollowed', 'the peer of a signed store does not follow the author', (t, clock) => {
  const [author, peer] = [hostOf(clock, ann, { follow: [] }), hostOf(clock, bob, { follow: [] })]
  author.counter('x').increment()
  linkSigned(author, peer)
  clock.run(500)
  t.deepEqual([pending(author), peer.counter('x').value], [[`${peer.host} unfollowed`], 0])
})

reason('origin', 'the peer sent a second change under one seq', (t, clock) => {
  const store = storeAt(clock, 'α')
  const peer = meet(clock, store)
  peer.say({ s: [1, 'γ~1'], k: 'counter', q: [2], n: ['y'], c: [[1, 0]] }).say({ a: { 1: 2 }, u: 1, y: true })
  peer.say({ s: 1, k: 'counter', q: [2], n: ['x'], c: [[1, 0]] })
  clock.run(100)
  t.deepEqual([pending(store), wasSent(peer.heard)], [['β origin'], false])
})

reason('disk', 'the journal lacks the change and cannot be written', (t, clock) => {
  const disk = new Disk(clock)
  const store = disk.store()
  store.counter('y').increment()
  clock.run(100)
  disk.isFull = true
  store.counter('x').increment()
  clock.run(100)
  const peer = meet(clock, store)
  t.deepEqual([pending(store), wasSent(peer.heard)], [['β disk'], false])
  t.deepEqual([pending(store, 'y'), wasSent(peer.heard, 'y')], [['β unacknowledged'], true])
})

reason('ahead', 'after a restart the peer reports more own changes than the journal has', (t, clock) => {
  const disk = new Disk(clock)
  const first = disk.store()
  first.counter('y').increment()
  void first.close()
  clock.run(100)
  const store = disk.store()
  store.counter('x').increment()
  const peer = new FakePeer(store.createStream()).hello('β').say({ a: { [authorOf(store)]: 9 }, u: 0 })
  clock.run(100)
  t.deepEqual([pending(store), wasSent(peer.heard)], [['β ahead'], false])
})

reason('forbidden', 'the peer may not read the name', (t, clock) => {
  const store = storeAt(clock, 'α', { authorize: () => ({ read: ({ name }) => name !== 'x' }) })
  store.counter('x').increment()
  store.counter('y').increment()
  const peer = meet(clock, store)
  t.deepEqual([pending(store), wasSent(peer.heard), pending(store, 'y')], [['β forbidden'], false, ['β unacknowledged']])
})

reason('silent', 'the peer has stopped answering', (t, clock) => {
  const store = storeAt(clock, 'α', { limits: { pingMs: 100 } })
  store.counter('x').increment()
  meet(clock, store)
  clock.run(300)
  t.deepEqual(pending(store), ['β silent'])
})

reason('journal', 'the frame of the change waits for a slow journal', (t, clock) => {
  const disk = new Disk(clock)
  const store = disk.store()
  store.counter('y').increment()
  const peer = meet(clock, store)
  clock.run(100)
  disk.writeMs = 1_000
  store.counter('x').increment()
  clock.run(100)
  store.counter('z').increment()
  t.deepEqual([pending(store), pending(store, 'z'), wasSent(peer.heard)], [['β journal'], ['β journal'], false])
  t.deepEqual(pending(store, 'y'), ['β unacknowledged'], 'a change that left earlier does not wait')
  clock.run(1_000)
  t.deepEqual([pending(store), wasSent(peer.heard)], [['β unacknowledged'], true])
})

reason('delay', 'the stream has delayMs', (t, clock) => {
  const store = storeAt(clock, 'α')
  const peer = meet(clock, store, { delayMs: 200 })
  store.counter('x').increment()
  t.deepEqual(pending(store), ['β delay'])
  clock.run(199)
  t.deepEqual([pending(store), wasSent(peer.heard)], [['β delay'], false])
  clock.run(2)
  t.deepEqual([pending(store), wasSent(peer.heard)], [['β unacknowledged'], true])
})

reason('pause', 'a large frame of own writes has just left', (t, clock) => {
  const store = storeAt(clock, 'α', { limits: { restMs: 100 } })
  const peer = meet(clock, store)
  write(store, 300)
  clock.run(1)
  store.counter('x').increment()
  clock.run(50)
  t.deepEqual([pending(store), wasSent(peer.heard)], [['β pause'], false])
  clock.run(60)
  t.deepEqual([pending(store), wasSent(peer.heard)], [['β unacknowledged'], true])
})

reason('catchUp', 'older changes are still being sent', (t, clock) => {
  const store = storeAt(clock, 'α', { limits: { batchBytes: 1_024 } })
  write(store, 1_000)
  const read = meetSlow(clock, store)
  for (let i = 0; i < 4; i += 1) read()
  store.counter('x').increment()
  t.deepEqual(['n0', 'n999', 'x'].flatMap((name) => pending(store, name)), ['β unacknowledged', 'β catchUp', 'β catchUp'])
})

reason('catchUp', 'a peer that had stalled reads again', (t, clock) => {
  const store = storeAt(clock, 'α', { limits: { batchBytes: 1_024, pingMs: 1_000 } })
  write(store, 1_000)
  const stream = store.createStream()
  const peer = new FakePeer(stream, { deaf: true }).hello('β').say({ a: {}, u: 0 })
  const read = (): void => {
    stream.source(null, () => {})
    clock.run(1)
  }
  for (let i = 0; i < 4; i += 1) read()
  for (let i = 1; i <= 5; i += 1) {
    peer.say({ t: [i, 0, 0] })
    clock.run(1_000)
  }
  t.deepEqual(pending(store, 'n999'), ['β backpressure'])
  read()
  t.deepEqual(pending(store, 'n999'), ['β catchUp'])
})

reason('fullPass', 'the peer has been behind for roundMs', (t, clock) => {
  const store = storeAt(clock, 'α', { limits: { batchBytes: 1_024, roundMs: 100 } })
  const read = meetSlow(clock, store)
  for (let i = 0; i < 2; i += 1) read()
  write(store, 1_000)
  for (let i = 0; i < 6; i += 1) {
    read()
    clock.run(60)
  }
  t.deepEqual(pending(store, 'n999'), ['β fullPass'])
})

reason('backpressure', 'the connection does not read', (t, clock) => {
  const store = storeAt(clock, 'α')
  const read = meetSlow(clock, store)
  for (let i = 0; i < 2; i += 1) read()
  store.counter('x').increment()
  clock.run(100)
  t.deepEqual(pending(store), ['β backpressure'])
  read()
  t.deepEqual(pending(store), ['β unacknowledged'])
})

reason('queued', 'the change was written in this turn', (t, clock) => {
  const store = storeAt(clock, 'α')
  meet(clock, store)
  store.counter('x').increment()
  t.deepEqual(pending(store), ['β queued'])
})

reason('otherRoute', 'the peer asked to hold back the changes of the author', (t, clock) => {
  const store = storeAt(clock, 'α', { limits: { pingMs: 1_000 } })
  store.counter('y').increment()
  const peer = meet(clock, store)
  const [ping] = peer.heard.flat().flatMap((message) => ('t' in message ? [message.t[0]] : []))
  const author = authorOf(store, 'y')
  peer.say({ t: [1, ping, 0] }).say({ a: { [author]: 1 }, j: { [author]: 1 }, asks: true, u: 0 })
  clock.run(10)
  store.counter('x').increment()
  clock.run(100)
  t.deepEqual([pending(store), wasSent(peer.heard)], [['β otherRoute'], false])
  clock.run(500)
  t.deepEqual([pending(store), wasSent(peer.heard)], [['β unacknowledged'], true])
})

reason('expired', 'the clock of the peer is ahead', (t, clock) => {
  const [a, b] = [storeAt(clock, 'α'), storeAt(clock, 'β', { now: () => clock.date() + 86_400_000 })]
  a.counter('x').increment(1, { expire: clock.date() + 60_000 })
  link(a, b)
  clock.run(500)
  t.deepEqual([pending(a), b.statistics().cells], [['β expired'], 0])
})

reason('refused', 'the peer has no room for the change', (t, clock) => {
  const [a, b] = [storeAt(clock, 'α'), storeAt(clock, 'β', { limits: { cellsMax: 1 } })]
  b.counter('y').increment()
  a.counter('x').increment()
  link(a, b)
  clock.run(500)
  t.deepEqual([pending(a), b.counter('x').value], [['β refused'], 0])
})

reason('unacknowledged', 'the change was sent, and lists no peer after the acknowledgement', (t, clock) => {
  const store = storeAt(clock, 'α')
  store.counter('x').increment()
  const peer = meet(clock, store)
  t.deepEqual([pending(store), wasSent(peer.heard)], [['β unacknowledged'], true])
  peer.say({ a: { [authorOf(store)]: 1 }, u: 0 })
  t.deepEqual(pending(store), [])
})

test('explain gives the reason that is nearest to delivery when a host has several streams', (t) => {
  for (const sends of [[true, false], [false, true]]) {
    const clock = new Clock()
    const store = storeAt(clock, 'α')
    store.counter('x').increment()
    for (const send of sends) meet(clock, store, { send })
    t.deepEqual(pending(store), ['β unacknowledged'])
  }
  t.end()
})

test('each reason has a test, and a row with its sentence in the docs', (t) => {
  const page = readFileSync(new URL('../../../../docs/operations/troubleshooting.md', import.meta.url), 'utf8')
  const [section = ''] = page.slice(page.indexOf('# Reasons')).split('\n#')
  const rows = [...section.matchAll(/^\| `(\w+)` \| (.*?) \| .+ \|$/gm)].map((
    [, why, sentence]
  ) => [why, sentence])
  t.deepEqual(rows, notSentReasons.map((why) => [why, notSentSentences[why]]))
  t.deepEqual([...tested], notSentReasons)
  t.end()
})
