/**
 * Looks for frames that would block a host: those whose work grows faster than their size, and small
 * messages whose work follows the size of the store.
 *
 * Work is counted (test/support/work.ts), so small sizes show its growth exactly. `SEED` replays the
 * shuffled order.
 */
import test from 'tape'
import { createBus, type Limits, type Store } from '../../../../index.js'
import { budget, distinct } from '../../../../addons/entries/kinds.js'
import { fakeOf } from '../../../addons/client/fake-client.js'
import { World } from '../../../addons/client/world.js'
import { ann, eve, Hand, hostOf, seal, type Row } from '../../../addons/signed/hosts.js'
import { Clock } from '../../../support/clock.js'
import { Dice } from '../../../support/mutate.js'
import { seed } from '../../../support/seed.js'
import { slow } from '../../../support/slow.js'
import { FakePeer, storeAt } from '../../../support/stores.js'
import { warningsIn } from '../../../support/warnings.js'
import { visitsOf } from '../../../support/work.js'

type Sort = 'open' | 'signed'

function times<Item>(count: number, each: (i: number) => Item): Item[] {
  return Array.from({ length: count }, (_, i) => each(i))
}

/** A host, and a peer that is played by hand. */
class Scene {
  readonly clock = new Clock()
  readonly soon = this.clock.date() + 800_000
  readonly store: Store
  peer: FakePeer
  #sent = 0
  readonly #numbers = new Map<string, number>()

  constructor(readonly sort: Sort, limits: Partial<Limits> = {}) {
    const { clock } = this
    this.store = sort === 'signed'
      ? hostOf(clock, ann, { limits })
      : storeAt(clock, 'target', { limits, kinds: [budget, distinct] })
    this.store.on('refused', () => {}).on('disconnect', () => {})
    this.peer = this.#dial()
  }

  /** The code of the host's bye; undefined while the session is open. */
  get bye(): unknown {
    return this.peer.heard.find((frame) => 'b' in frame)?.b
  }

  author(i: number): string {
    return `${this.sort === 'signed' ? `${eve.id}/` : ''}w${i}~1`
  }

  vector(count: number, seq: number): Record<string, number> {
    return Object.fromEntries(times(count, (i) => [this.author(i), seq]))
  }

  /** Returns a message with changes of author `i`. */
  changes(i: number, kind: string, rows: Row[]): object {
    const id = this.author(i)
    const number = this.#numbers.get(id) ?? this.#numbers.size + 1
    this.#numbers.set(id, number)
    return {
      s: [number, id],
      k: kind,
      q: rows.map(({ seq }, at) => seq - (rows[at - 1]?.seq ?? 0)),
      n: rows.map(({ name }) => name),
      p: rows.map(({ part = '' }) => part),
      e: rows.map(({ expire = null }) => expire),
      c: rows.map(({ body }) => body),
      ...this.sort === 'signed' && { z: seal(eve, id, kind, rows).z }
    }
  }

  /** Sends one frame, and lets the host do what follows. */
  send(messages: object[]): void {
    this.say(messages)
    this.clock.run(1)
  }

  /** Sends one frame. An unsigned store handles it during this call. */
  say(messages: object[]): void {
    this.peer.say(messages.map((message) => {
      if ('c' in message) this.#sent += (message.c as unknown[]).length
      return 'a' in message ? { ...message, u: this.#sent } : message
    }))
  }

  /** Gives the host `count` writers whose first change is missing, and a set of that size. The peer is then a new one. */
  fill(count: number): this {
    this.send(times(count, (i) => this.changes(i, 'counter', [{ seq: 2, name: 'crowd', body: 1 }])))
    this.send(times(count, (i) => this.changes(-1, 'set', [{ seq: i + 1, name: 'large', part: `=${i}`, body: [i + 1, {}] }])))
    this.peer.stop()
    this.clock.run(1)
    this.#sent = 0
    this.peer = this.#dial()
    return this
  }

  #dial(): FakePeer {
    const features = ['h', 'ranges']
    if (this.sort === 'signed') return new Hand(this.clock, this.store, eve, { features, vector: null })
    return new FakePeer(this.store.createStream()).hello('hand', { f: features })
  }
}

/** Returns the titles of the probes whose work grows by more than `factorMax` between two sizes. */
function growing<Probe>(
  probes: Record<string, Probe>,
  [small, large]: [number, number],
  factorMax: number,
  workOf: (probe: Probe, size: number) => number
): string[] {
  return Object.keys(probes).filter((title) => {
    const [few, many] = [small, large].map((size) => workOf(probes[title] as Probe, size)) as [number, number]
    return many > factorMax * few
  })
}

/** Numbers from 1 on, in the orders that are hard for sorted lists. */
const orders: Record<string, (count: number) => number[]> = {
  falling: (count) => times(count, (i) => count - i),
  equal: (count) => times(count, () => 1),
  shuffled: (count) => {
    const dice = new Dice(seed)
    return times(count, () => 1 + dice.below(4 * count))
  }
}

const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'

/** For each kind, a change of one name. Those of different numbers are concurrent. */
const cells: Record<string, (number: number, seq: number, scene: Scene) => Omit<Row, 'seq' | 'name'>> = {
  'counter': (number, seq, { soon }) => ({ body: seq, expire: soon + number }),
  '-counter': (number, seq) => ({ body: [seq, 0], part: `q${number}~1` }),
  'register': (number, _, { clock }) => ({ body: [clock.date() * 1_024 + number, 1] }),
  '-register': (number, _, { clock, soon }) => ({ body: [clock.date() * 1_024 + number], expire: soon - number }),
  'set': (number, seq) => ({ body: [seq, {}], part: `=${number}` }),
  'event': (number, _, { soon }) => ({ body: ['e'], part: `${number}`, expire: soon }),
  'budget': (number, seq) => ({ body: seq, part: `>q${number}~1` }),
  'distinct': (number) => ({ body: `${letters[number % 26]}${letters[Math.floor(number / 26) % 26]}1` }),
  'later': (number) => ({ body: 'A', part: `${number}` }),
  'counter:invalid': () => ({ body: null })
}

type Large = (numbers: number[], scene: Scene) => object[]

const large: Record<string, Large> = {
  'seqs': (numbers, scene) => numbers.map((seq, i) => scene.changes(0, 'counter', [{ seq, name: `c${i}`, body: 1 }])),
  'removers of an element that was read': (numbers, scene) => {
    scene.store.set('one').add('other')
    scene.store.set('one').values()
    const bodyOf = (n: number, i: number): unknown => [i % 2, { [scene.author(n)]: 1 }]
    return numbers.map((n, i) => scene.changes(i, 'set', [{ seq: 1, name: 'one', part: '=e', body: bodyOf(n, i) }]))
  },
  'kinds': (numbers, scene) => numbers.map((n, i) => scene.changes(0, `k${n}`, [{ seq: i + 1, name: 'n', body: 1 }])),
  'vectors': (numbers, scene) =>
    numbers.map((n) => ({ a: { [scene.author(n)]: n }, j: { [scene.author(n)]: n % 3 }, y: 'these' })),
  'gaps': (numbers, scene) => numbers.map((n) => ({ a: { [scene.author(0)]: 0 }, d: { [scene.author(0)]: [[2 * n, 2 * n]] } })),
  'asks': (numbers, scene) => numbers.map((n) => ({ w: { [scene.author(n)]: 0 }, n: [['counter', `c${n}`]] }))
}
for (const [title, cellOf] of Object.entries(cells)) {
  const kind = title.replace(':invalid', '')
  large[`${title} parts`] = (numbers, scene) =>
    numbers.map((n, i) => scene.changes(0, kind, [{ seq: i + 1, name: 'one', ...cellOf(n, i + 1, scene) }]))
  large[`${title} writers`] = (numbers, scene) =>
    numbers.map((n, i) => scene.changes(i, kind, [{ seq: 1, name: 'one', ...cellOf(n, 1, scene) }]))
}

/** What still grows too fast in an unsigned store. docs/reference/threat-model.md says so. */
const knownLarge: Record<string, string[]> = {
  falling: ['-register writers'],
  equal: [],
  shuffled: ['-register writers']
}

for (const [order, numbersOf] of Object.entries(orders)) {
  test(`does work in proportion to a frame's size when its numbers are ${order} (SEED=${seed})`, slow, (t) => {
    const found = growing(large, [70, 280], 6, (probe, size) => {
      // The search in a full list of refusals is long, but does not grow.
      const scene = new Scene('open', { refusalsMax: 8 })
      scene.send([{ a: {}, y: true }])
      const messages = probe(numbersOf(size), scene)
      return visitsOf(() => scene.send(messages))
    })
    t.deepEqual(found, knownLarge[order])
    t.end()
  })
}

function refuse(scene: Scene, count: number): void {
  scene.send(times(count, (i) => scene.changes(1_000_000 + i, 'counter', [{ seq: 1, name: 'invalid', body: null }])))
}

/** Makes `count` writers whose second event is missing. */
function delayEvents(scene: Scene, count: number): void {
  createBus({ gossip: scene.store.core }).on('e', () => {})
  const { soon } = scene
  const rows = [1, 3].map((seq) => ({ seq, name: `bus:${soon.toString(36)}`, part: `${seq}`, expire: soon, body: ['e'] }))
  for (let from = 0; from < count; from += 1_000)
    scene.send(times(Math.min(1_000, count - from), (i) => scene.changes(2_000_000 + from + i, 'event', rows)))
}

/** What a peer has done before its small messages, at a host with `size` writers. */
const preludes: Record<string, (scene: Scene, size: number) => void> = {
  'has synced': (scene, size) => scene.send([{ a: scene.vector(size, 2), y: true }]),
  'has many refused changes': (scene, size) => {
    scene.send([{ a: {} }])
    refuse(scene, size)
  },
  'has a fast clock': (scene, size) => scene.send([{ a: scene.vector(size, 2), expired: scene.soon + 86_400_000 }]),
  'has asked to hold changes back': (scene, size) => {
    const vector = scene.vector(size, 2)
    scene.send([{ a: vector, y: true }])
    scene.clock.run(100)
    scene.send([{ a: {}, j: scene.vector(size, 2_000_000), asks: true }])
    const changes = times(size, (i) => scene.changes(i, 'counter', [{ seq: 3, name: 'crowd', body: 2 }]))
    new FakePeer(scene.store.createStream()).hello('writer').say({ a: vector }).say(changes)
    scene.clock.run(1)
  },
  'has left gaps in events': (scene, size) => {
    scene.send([{ a: {}, y: true }])
    delayEvents(scene, size)
  }
}

/** The messages that make a session review its state. */
const reviewing: Record<string, (i: number, scene: Scene) => object> = {
  claim: () => ({ a: {}, y: true }),
  ask: () => ({ w: {} }),
  ping: (i) => ({ t: [i + 1, 1, 0] })
}

const small: typeof reviewing = {
  ...reviewing,
  refusals: (i) => ({ a: {}, r: i % 2 === 0 ? { room: i } : {} }),
  forget: (i, scene) => ({ forget: [[scene.author(i), 2, 'crowd', '']], kept: [i, 0] }),
  'ask by name': () => ({ w: {}, n: [['set', 'large']] }),
  audit: (i) => ({ g: [0, i], r: ['crowd', ['counter']] }),
  change: (i, scene) => scene.changes(-2, 'counter', [{ seq: i + 1, name: 'crowd', body: i + 1 }]),
  clear: (i, scene) => scene.changes(-2, 'set', [{ seq: i + 1, name: 'large', body: [0, {}, {}] }]),
  'clear of a few elements': (i, scene) =>
    scene.changes(-2, 'set', [{ seq: i + 1, name: 'large', body: [0, { [scene.author(-1)]: 1 + (i >> 4) }, {}] }])
}

for (const [title, prelude] of Object.entries(preludes)) {
  test(`does no more work for small messages in a larger store when the peer ${title}`, slow, (t) => {
    warningsIn(t)
    const probes = title === 'has synced' ? small : reviewing
    const found = growing(probes, title === 'has synced' ? [300, 1_200] : [100, 400], 2, (probe, size) => {
      const scene = new Scene('open').fill(size)
      prelude(scene, size)
      const messages = times(600, (i) => probe(i, scene))
      return visitsOf(() => scene.say(messages))
    })
    t.deepEqual(found, [])
    t.end()
  })
}

test("does no more work for a client's requests in a larger store", slow, async (t) => {
  const requests: Record<string, (i: number, visit: string[]) => object> = {
    set: () => ({ want: ['set', 'large', 0], changes: true }),
    list: (i) => ({ want: ['counter', `c${i}`, 5], drop: ['counter', `c${i - 1}`, 5] }),
    query: () => ({ want: ['counter', 'c', 5, { order: 'value', descending: true }] }),
    presence: (i) => ({ here: ['here/a', i] }),
    write: (i, visit) => ({ do: [...visit, i, i + 1, [['set', 'large', `${i}`, i % 2 === 0]]] })
  }
  const sceneOf = async (size: number) => {
    const world = new World()
    const server = world.server('target', { authorize: () => ({ write: true, sets: true }) })
    for (let i = 0; i < size; i += 1) {
      server.node.store.set('large').add(`${i}`)
      server.node.store.counter(`c${i}`).increment()
    }
    await world.run(100)
    return { world, fake: await fakeOf(world, server) }
  }
  const scenes = new Map([[100, await sceneOf(100)], [400, await sceneOf(400)]])
  const found = growing(requests, [100, 400], 2, (request, size) => {
    const { world, fake } = scenes.get(size) as Awaited<ReturnType<typeof sceneOf>>
    fake.send(...times(200, (i) => request(i, [fake.hello.visit, fake.hello.server])))
    return visitsOf(() => world.clock.run(200))
  })
  t.deepEqual([found, [...scenes.values()].map(({ fake }) => fake.end.isClosed)], [[], [false, false]])
})

for (const sort of ['open', 'signed'] as const) {
  test(`stores 64 cells of an author under one seq, and refuses the next, when the store is ${sort}`, (t) => {
    const scene = new Scene(sort)
    const codes: string[] = []
    scene.store.on('refused', ({ code }) => codes.push(code))
    scene.send([{ a: {} }])
    scene.send(times(65, (i) => scene.changes(0, 'counter', [{ seq: 5, name: `c${i}`, body: 1 }])))
    t.deepEqual([scene.store.names().length, codes, scene.bye], [64, ['share'], undefined])
    t.end()
  })

  test(`ends a session when one frame makes it review over 50,000 entries, and the store is ${sort}`, slow, (t) => {
    const scene = new Scene(sort)
    warningsIn(t)
    const pings = (count: number): object[] => times(count, (i) => ({ t: [i + 1, 0, 0] }))
    scene.send([{ a: {} }])
    refuse(scene, 100)
    for (const _ of [1, 2]) scene.send(pings(500))
    t.equal(scene.bye, undefined, 'each frame has its own count')
    scene.send(pings(501))
    t.equal(scene.bye, 'size')
    t.end()
  })
}

test('takes four claims in a frame however much they review, but not five', slow, (t) => {
  const scene = new Scene('open', { bufferMax: 30_000 })
  warningsIn(t)
  const claims = (count: number): object[] => times(count, () => ({ a: {}, y: true }))
  scene.send(claims(1))
  delayEvents(scene, 12_600)
  scene.send(claims(4))
  t.equal(scene.bye, undefined)
  scene.send(claims(5))
  t.equal(scene.bye, 'size')
  t.end()
})
