/**
 * Histories made on purpose, in which a peer sends contradictory changes, or disconnects halfway.
 */
import type { Store } from '../../index.js'
import { replicaOf } from '../../addons/sim/checks/check.js'
import { foes } from '../../addons/sim/adversaries/foes.js'
import { Network } from '../../addons/sim/network.js'
import type { Host } from './host.js'
import { fast, hello, World } from './world.js'

const greeting = [hello('foe'), { a: {}, u: 0 }]

/**
 * One author clears a set twice under one seq: at one host that removes an element, at the other it does not. How many cells do the two hold
 * otherwise, two minutes after they met?
 */
export function clearedTwice(): number {
  const world = new World({ hosts: { limits: { pingMs: 500 } } })
  const [left, right] = [world.host('left'), world.host('right')]
  const clear = (upto: number): object => ({
    s: [1, 'foe~x'],
    k: 'set',
    q: [1],
    n: ['tags'],
    p: [''],
    c: [[0, { 'gone~x': upto }, {}]]
  })
  world.visit(left, ...greeting, { s: [2, 'gone~x'], k: 'set', q: [5], n: ['tags'], p: ['=element'], c: [[5, {}]] }, clear(4))
  world.visit(right, ...greeting, clear(10))
  world.link(left, right, fast)
  world.run(120_000)
  const [here, there] = [left.cells(), right.cells()]
  return [...new Set([...here.keys(), ...there.keys()])].filter((key) => here.get(key)?.body !== there.get(key)?.body).length
}

/** A neighbour holds a change that was forged under a host's next seq, and shows it to that host. Does the neighbour hear what the host writes then? */
export function heardAfterForgery(): boolean {
  const world = new World({ hosts: { audit: false } })
  const [host, neighbour] = [world.host('host'), world.host('neighbour')]
  world.visit(neighbour, ...greeting, { s: [1, host.id], k: 'counter', q: [1], n: ['junk'], c: [[5, 0]] })
  world.link(host, neighbour, fast)
  world.run(1_000)
  host.increment('calls', 1)
  world.run(1_000)
  return neighbour.find('counter', 'calls') !== undefined
}

/**
 * In a chain of three, the last host believes that it holds the first one's changes up to a forged seq. The relay has refused another
 * forgery, so it does not share that belief. What does the last host read of the first one's next two writes, after four pings?
 */
export function heardBehindRelay(): number[] {
  const world = new World()
  const [author, relay, last] = [world.host('author'), world.host('relay', { limits: { nameBytesMax: 20 } }), world.host('last')]
  world.link(author, relay, fast)
  world.link(relay, last, fast)
  world.run(1_000)
  const forged = { s: [1, author.id], k: 'counter', q: [49, 1], n: ['a name that the relay refuses', 'junk'], c: [1, 1] }
  world.visit(last, ...greeting, forged, { a: { 1: 50 }, u: 2, y: true })
  world.run(1_000)
  const names = ['calls', 'visits']
  for (const name of names) author.increment(name)
  world.run(4 * author.replica.limits.pingMs)
  return names.map((name) => last.read(name))
}

/**
 * A host makes a name end while it serves a neighbour older cells of that name, and is lost at some moment. In how many of these cases does the
 * neighbour know the end, and another host, which held those cells before, not?
 */
export function endsLost(): number {
  let lost = 0
  for (let cutMs = 1; cutMs < 60; cutMs += 1) {
    const world = new World({ startAt: 0, hosts: { limits: { batchBytes: 1 } } })
    const [author, last, neighbour, other] = ['author', 'last', 'neighbour', 'other'].map((name) => world.host(name)) as [
      Host,
      Host,
      Host,
      Host
    ]
    for (let i = 0; i < 10; i += 1) author.increment(`lease${i}`, 1)
    const first = [world.link(author, last, fast), world.link(author, other, fast)]
    world.run(1_000)
    for (const link of first) link.cut([0, 0])
    const between = world.link(last, neighbour, { latencyMs: 1, bytesPerMs: 10 })
    world.run(20)
    for (let i = 0; i < 10; i += 1) last.increment(`lease${i}`, 1, 9_000_000)
    world.run(cutMs)
    between.cut([0, 0])
    world.link(neighbour, other, fast)
    world.run(1_000)
    const [here, there] = [neighbour, other].map(({ replica: { log } }) =>
      [...log.cells()].map(({ name }) => `${name.text} ${name.expiry?.expire ?? null}`)
    )
    if (here?.some((end) => there?.includes(end) !== true)) lost += 1
  }
  return lost
}

/**
 * A host counts 5. Somebody tells its neighbour, in the host's name and under a seq that the host never gave, that it was 900. What does each of the two
 * read a minute later, and once the host has counted one more?
 */
export function forgedUnder(seq: number): [before: number[], after: number[]] {
  const network = new Network({ seed: 1, hosts: { limits: { pingMs: 500, timeoutMs: 4_000 } } })
  const [host, neighbour] = [network.add('host'), network.add('neighbour')]
  network.link('host', 'neighbour')
  host.store.counter('calls').increment(5)
  network.run(1_000)
  const gang = foes(network, [])
  gang.hand('neighbour').say({ s: [1, replicaOf(host.store).own.id], k: 'counter', q: [seq], n: ['calls'], c: [[900, 0]] })
  network.run(100)
  gang.stop()
  const read = (): number[] => [host, neighbour].map(({ store }) => store.counter('calls').value)
  network.run(60_000)
  const before = read()
  host.store.counter('calls').increment()
  network.run(1_000)
  return [before, read()]
}

type Forgery = {
  /** The writes before the forgery. */
  prepare: (host: Store, neighbour: Store) => void
  /** The messages that the neighbour gets. `id` is the host's author. */
  forge: (id: string, seq: number, now: number) => object[]
  read: (store: Store) => unknown
}

/** Forgeries in a cell where an empty body would be dropped at once, as superseded. */
const forgeries = {
  'a clear of a cleared set': {
    prepare: (host, neighbour) => {
      neighbour.set('tags').add('old')
      neighbour.set('tags').clear()
      host.set('tags').add('new')
    },
    forge: (id, seq) => [{ s: [1, id], k: 'set', q: [seq], n: ['tags'], p: [''], c: [[0, { [id]: 1 }, {}]] }],
    read: (store) => store.set('tags').values()
  },
  'a value of a deleted register': {
    prepare: (_, neighbour) => {
      neighbour.register('motd').write('old')
      neighbour.delete({ kind: 'register', name: 'motd' })
    },
    forge: (id, seq, now) => [{ s: [1, id], k: 'register', q: [seq], n: ['motd'], c: [[now * 1_024, 'forged']] }],
    read: (store) => store.register('motd').value
  },
  'a removal beside a clear of future adds': {
    prepare: (_, neighbour) => neighbour.set('tags').add('new'),
    forge: (id, seq) => [
      { s: [1, 'hand~1'], k: 'set', q: [1], n: ['tags'], p: [''], c: [[0, { [id]: 1_000_000 }, {}]] },
      { s: [2, id], k: 'set', q: [seq], n: ['tags'], p: ['=other'], c: [[0, { 'gone~1': 1 }]] }
    ],
    read: (store) => store.set('tags').values()
  }
} satisfies Record<string, Forgery>

/**
 * Sends a forgery to the middle one of three hosts in a line, in the name of the first. That host
 * has used seq 2 for a counter. Returns the state a minute later.
 */
export function afterForged(
  what: keyof typeof forgeries,
  seq: number
): { values: unknown[]; doubts: number; hasNewLife: boolean } {
  const { prepare, forge, read }: Forgery = forgeries[what]
  const network = new Network({
    seed: 1,
    hosts: { limits: { pingMs: 500, timeoutMs: 4_000 } },
    links: { streams: [{ expected: true }, { expected: true }] }
  })
  const [host, neighbour] = [network.add('host'), network.add('neighbour'), network.add('far')]
  network.link('host', 'neighbour')
  network.link('neighbour', 'far')
  prepare(host.store, neighbour.store)
  for (const name of ['a', 'b']) host.store.counter(name).increment()
  network.run(1_000)
  const { id } = replicaOf(host.store).own
  const gang = foes(network, [])
  const hand = gang.hand('neighbour')
  for (const message of forge(id, seq, Math.floor(neighbour.now))) hand.say(message)
  network.run(100)
  gang.stop()
  network.run(60_000)
  return {
    values: network.hosts.map(({ store }) => read(store)),
    doubts: network.hosts.flatMap(({ store }) => store.doubts()).filter(({ why }) => why === 'differs').length,
    hasNewLife: replicaOf(host.store).own.id !== id
  }
}
