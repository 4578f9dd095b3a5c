/**
 * Tests what else a returning host sees while it is sent sliding values whole: other data, and no expired counts.
 */
import test from 'tape'
import { createStore, type Frame, type Source, type Store, type StoreOptions } from '../../index.js'
import { createSecret, openGroup } from '../../addons/entries/private.js'
import { Clock } from '../support/clock.js'

const [second, minute, hour] = [1_000, 60_000, 3_600_000]
const elements = 400

class Hosts {
  readonly clock = new Clock()

  create(host: string, options: Partial<StoreOptions> = {}): Store {
    const { clock } = this
    return createStore({ host, time: clock, now: clock.date, limits: { pingMs: 10 * minute, timeoutMs: hour }, ...options })
  }

  add(store: Store, element: string, ttlMs = hour): void {
    store.set('value').add(element, { expire: this.clock.date() + ttlMs })
  }

  /** Adds many elements, and a lasting write, so that no host forgets their writer. */
  fill(store: Store, ttlMs = hour): void {
    for (let i = 0; i < elements; i += 1) this.add(store, `element ${i}`, ttlMs)
    store.counter('lasting').increment()
  }

  /** Adds three elements in that time. */
  keepAlive(store: Store, ms: number, ttlMs = hour): void {
    for (let i = 0; i < 3; i += 1) {
      this.clock.run(ms / 3)
      this.add(store, `new ${i}`, ttlMs)
    }
  }

  /** Connects two hosts by a line that dies after `bytes` in each direction, and returns a function that cuts it. */
  link(a: Store, b: Store, bytes = Infinity, onFrame = (): void => {}): () => void {
    const [near, far] = [a.createStream({ onEnd() {} }), b.createStream({ onEnd() {} })]
    const carry = (source: Source<Frame>, left = bytes): Source<Frame> => (abort, cb) =>
      source(abort, (end, frame) => {
        if (end) return cb(end)
        left -= JSON.stringify(frame).length
        if (left < 0) return
        this.clock.after(5, () => {
          cb(null, frame)
          onFrame()
        })
      })
    far.sink(carry(near.source))
    near.sink(carry(far.source))
    this.clock.run(3 * second)
    return () => [near, far].forEach(({ source }) => source(true, () => {}))
  }
}

const sizeAt = (store: Store): number => store.set('value').values().length

for (const [ttlMs, awayMs] of [[minute, 9 * second], [hour, 69 * minute]] as const) {
  test(`syncs a large set with a TTL of ${ttlMs} ms over a line that keeps breaking, if the peer still has it`, (t) => {
    const hosts = new Hosts()
    const [hub, edge] = [hosts.create('hub'), hosts.create('edge', { expect: ['hub'] })]
    hosts.fill(hub, ttlMs)
    hosts.link(hub, edge)()
    hosts.keepAlive(hub, awayMs, ttlMs)
    hub.counter('other').increment()
    for (let i = 0; i < 3; i += 1) hosts.link(hub, edge, 10_000)()
    t.deepEqual([sizeAt(edge), edge.counter('other').value], [elements + 3, 1])
    t.end()
  })
}

test('delivers an offline element to the only writer of a large set without sending that set back', (t) => {
  const hosts = new Hosts()
  const [hub, page] = [hosts.create('hub'), hosts.create('page', { expect: ['hub'] })]
  const cut = hosts.link(hub, page)
  hosts.fill(hub)
  hosts.keepAlive(hub, 120 * minute)
  hosts.clock.run(second)
  cut()
  hosts.add(page, 'mine')
  hosts.link(hub, page, 2_000)()
  t.ok(hub.set('value').has('mine'))
  t.end()
})

for (const writesFirst of [false, true]) {
  test(`has all of a large dropped set after a cut catch-up${writesFirst ? ' and an offline write' : ''}`, (t) => {
    const hosts = new Hosts()
    const [hub, edge] = [hosts.create('hub', { audit: false }), hosts.create('edge', { expect: ['hub'], audit: false })]
    hosts.fill(hub)
    hosts.link(hub, edge)()
    hosts.keepAlive(hub, 150 * minute)
    if (writesFirst) hosts.add(edge, 'mine')
    hosts.link(hub, edge, 10_000)()
    t.ok(sizeAt(edge) < elements, 'the catch-up was cut')
    hosts.link(hub, edge)()
    t.equal(sizeAt(edge), elements + 3 + Number(writesFirst))
    t.end()
  })
}

test('has all of a dropped set after a cut catch-up when its writer has made no later write that lasts', (t) => {
  const hosts = new Hosts()
  const [hub, edge] = [hosts.create('hub', { audit: false }), hosts.create('edge', { expect: ['hub'], audit: false })]
  hub.counter('lasting').increment()
  for (let i = 0; i < elements; i += 1) hosts.add(hub, `element ${i}`)
  hosts.link(hub, edge)()
  hosts.keepAlive(hub, 150 * minute)
  hosts.link(hub, edge, 10_000)()
  t.ok(sizeAt(edge) < elements, 'the catch-up was cut')
  hosts.link(hub, edge)()
  t.equal(sizeAt(edge), elements + 3)
  t.end()
})

test('sends a dropped set to a member of a group, which ignores the expiry that a peer knows', async (t) => {
  const hosts = new Hosts()
  const group = await openGroup(await createSecret())
  const [ann, bob] = [hosts.create('ann', { group }), hosts.create('bob', { group })]
  hosts.fill(ann)
  hosts.link(ann, bob)()
  hosts.keepAlive(ann, 150 * minute)
  let obstacles = 0
  ann.on('obstacle', () => void (obstacles += 1))
  hosts.link(ann, bob)
  t.deepEqual([sizeAt(bob), obstacles], [elements + 3, 0])
})

for (const [writers, counters] of [[2, 60], [30, 2]] as const) {
  test(`shows no expired counts while it catches up on restarted counters of ${writers} writers`, (t) => {
    const hosts = new Hosts()
    const [hub, edge, leaf] = [hosts.create('hub'), hosts.create('edge'), hosts.create('leaf')]
    const names = Array.from({ length: counters }, (_, i) => `limit ${i}`)
    const count = (store: Store, by: number): void => {
      for (const name of names) store.counter(name).increment(by, { expire: hosts.clock.date() + 5 * minute })
    }
    let most = 0
    const read = (): void => {
      for (const store of [edge, leaf]) most = Math.max(most, ...names.map((name) => store.counter(name).value))
    }
    hosts.link(edge, leaf, Infinity, read)
    for (let i = 0; i < writers; i += 1) {
      const writer = hosts.create(`writer${i}`)
      count(writer, 100)
      hosts.link(hub, writer)()
    }
    hosts.link(hub, edge)()
    hosts.clock.run(10 * minute)
    count(hub, 1)
    most = 0
    edge.on('change', ({ name }) => void (most = Math.max(most, edge.counter(name).value)))
    hosts.link(hub, edge, Infinity, read)
    t.equal(most, 1)
    t.end()
  })
}
