/**
 * Tests what a peer gains by using another host's name, when nodes keep one link per pair of hosts.
 */
import test, { type Test } from 'tape'
import { memory, type Connection, type GossipNode, type NodeOptions, type Transport } from '../../../../addons/entries/node.js'
import type { Link } from '../../../../addons/dial/link.js'
import { limits } from '../../../../lib/base/limits.js'
import { Clock } from '../../../support/clock.js'
import { Record } from '../../../addons/dial/record.js'
import { next, nodeOf, until } from '../../../support/nodes.js'
import type { Mutation } from '../../../sim/mutations.js'
import { plant, replace } from '../../../sim/plant.js'
import { FakePeer, storeAt } from '../../../support/stores.js'

/** Accepts a link whose peer claims the name `host`, with or without proof. */
function met(node: Record, host: string, proven: boolean, life = 'life1'): Link {
  const link = node.accept()
  link.proven = proven
  node.meet(link, host, 0, life)
  return link
}

const word = { keeps: true, uris: [] }

/**
 * Checks that an impostor cannot evict a proven host, at the deciding end (a) and the other end
 * (z).
 */
function evictionFaults(): string[] {
  const faults: string[] = []
  for (const [self, other] of [['a', 'm'], ['z', 'm']] as const) {
    for (const life of ['life1', 'life2']) {
      const node = new Record(self)
      const proven = met(node, other, true)
      node.dial.hear(proven, { ...word, choice: 1 }, 0)
      const spoof = met(node, other, false, life)
      node.dial.hear(spoof, { ...word, choice: Number.MAX_SAFE_INTEGER }, 1)
      for (let now = 0; now < 100_000; now += 1_000) node.dial.tick(now)
      if (node.dial.link(other) !== proven) faults.push(`${self} gave ${other} up for a newcomer of ${life}`)
      if (node.done().some((act) => act.startsWith('close 1'))) faults.push(`${self} closed the link of ${other}`)
    }
  }
  return faults
}

test('keeps a proven link when an impostor claims the same name, with any life and choice', (t) => {
  t.deepEqual(evictionFaults(), [])
  t.end()
})

test('replaces an impostor immediately when the proven host connects, even if the impostor answers', (t) => {
  for (const [self, other] of [['a', 'm'], ['z', 'm']] as const) {
    const node = new Record(self)
    const spoof = met(node, other, false)
    node.dial.hear(spoof, { ...word, choice: 7 }, 0)
    node.done()
    const proven = met(node, other, true, 'life2')
    node.dial.hear(proven, { ...word, choice: 1 }, 1)
    node.dial.answered(spoof, 2)
    t.equal(node.dial.link(other), proven, `at ${self}`)
    t.ok(node.done().includes('close 1: duplicate'), 'and the other is closed')
  }
  t.end()
})

test('closes a newcomer with the same name while the first host answers, when neither is proven', (t) => {
  const node = new Record('a')
  const honest = met(node, 'm', false)
  node.dial.hear(honest, { ...word, choice: 0 }, 0)
  for (let i = 0; i < 20; i += 1) {
    met(node, 'm', false, `life${i}`)
    node.dial.answered(honest, 1)
  }
  t.equal(node.dial.link('m'), honest)
  t.equal(node.done().filter((act) => /^close \d+: (duplicate|name)$/.test(act)).length, 20)
  t.end()
})

test('ignores the later choice of an impostor at the non-deciding end, until the first link stops answering', (t) => {
  const node = new Record('z')
  const honest = met(node, 'm', false)
  node.dial.hear(honest, { ...word, choice: 3 }, 0)
  node.done()
  for (let i = 0; i < 20; i += 1) {
    const spoof = met(node, 'm', false)
    node.dial.hear(spoof, { keeps: false, uris: ['m:elsewhere'], choice: Number.MAX_SAFE_INTEGER }, 1)
    t.ok(node.done().includes('probe 1'), 'the honest link is asked')
    node.dial.answered(honest, 1)
    t.deepEqual(node.done(), [`close ${spoof.number}: duplicate`])
  }
  node.dial.keep('m', true, 1)
  t.deepEqual([node.dial.link('m'), node.dial.addresses('m')], [honest, []], 'nobody else says where it is dialled')
  const leaving = met(node, 'm', false)
  node.end(leaving, 2, { left: true })
  t.ok(node.dial.keeps('m'), 'nor that it leaves')
  const later = met(node, 'm', false)
  node.dial.hear(later, { ...word, choice: 4 }, 10)
  node.dial.tick(10 + limits.probeMs)
  t.equal(node.dial.link('m'), later, 'one that does not answer gives way')
  t.end()
})

test('keeps expecting a connected host when an impostor announces that it leaves', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'z', { expect: ['m'] })
  const honest = new FakePeer(store.createStream({ host: 'm' })).hello('m')
  new FakePeer(store.createStream()).hello('m').say({ b: 'close', leave: true })
  clock.run(100)
  honest.stop()
  clock.run(100)
  t.deepEqual(store.doubts().map(({ host, why }) => [host, why]), [['m', 'disconnected']])
  new FakePeer(store.createStream({ host: 'm' })).hello('m').say({ b: 'close', leave: true })
  clock.run(100)
  t.deepEqual(store.doubts(), [], 'until it says so itself')
  t.end()
})

const mutations: Mutation[] = [
  {
    name: 'an authenticated link is not preferred',
    patches: [replace('whether an authenticated link replaces others', () => () => undefined)]
  },
  {
    name: 'links are chosen without regard to authentication',
    patches: [replace('which link of a pair stays', (real) =>
      function(now) {
        const proven = [...this.links].filter((link) => link.proven)
        for (const link of proven) link.proven = false
        real.call(this, now)
        for (const link of proven) link.proven = true
      })]
  }
]

/** Runs `evictionFaults`, and checks that a proven host replaces an impostor. */
function faults(): string[] {
  const node = new Record('a')
  met(node, 'm', false)
  const proven = met(node, 'm', true)
  return [...evictionFaults(), ...(node.dial.link('m') === proven ? [] : ['a proven host has no place'])]
}

for (const mutation of mutations) {
  test(`detects the planted bug: ${mutation.name}`, (t) => {
    t.deepEqual(faults(), [])
    const undo = plant(mutation.patches)
    t.notDeepEqual(faults(), [])
    undo()
    t.end()
  })
}

/** Wraps a memory transport, so that connections carry a proven host name, as with certificates. */
function certified(inner: Transport, self: string | null, others: Map<string, string | null>): Transport {
  const shown = (
    connection: Connection,
    host: string | null
  ): Connection => (host === null ? connection : Object.assign(connection, { host }))
  return {
    listen: (uri, accept) => inner.listen(uri, (connection, from) => accept(shown(connection, others.get('last') ?? null), from)),
    connect: (uri, signal) => {
      others.set('last', self)
      return inner.connect(uri, signal)
    }
  }
}

test('ends a session when its hello contradicts the transport, and keeps the existing link', async (t: Test) => {
  const [inner, others] = [memory(), new Map<string, string | null>()]
  const node = (host: string, certificate: string | null, options: Partial<NodeOptions> = {}): GossipNode => {
    return nodeOf(t, host, { transports: { memory: certified(inner, certificate, others) }, ...options })
  }
  const α = node('α', 'α', { listen: 'memory://α' })
  const errors: string[] = []
  α.store.on('error', (error) => errors.push(String(error)))
  await α.ready()
  const β = node('β', 'β', { connect: 'memory://α' })
  await β.ready()
  const liar = node('β', 'γ', { connect: 'memory://α' })
  liar.store.on('error', () => {})
  await until('the liar is found out', () => errors.some((error) => /ERR_HELLO.*"γ"/.test(error)))
  await liar.close()

  const unproven = node('β', null, { connect: 'memory://α' })
  await next(unproven, 'backoff')
  t.deepEqual(
    α.peers().map(({ host, connected }) => [host, connected]),
    [['β', true]],
    'a node that has proven nothing is turned away'
  )
  β.store.counter('calls').increment()
  await β.store.settled({ peers: 1, timeoutMs: 5_000 })
  t.equal(α.store.counter('calls').value, 1, 'and the true one goes on')
})
