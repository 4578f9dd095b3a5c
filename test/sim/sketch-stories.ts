/**
 * Stories about long version vectors, which hosts compare by sketches. Each throws if a promise is broken.
 */
import { deepEqual, equal, notEqual, ok } from 'node:assert'
import type { Store } from '../../index.js'
import { Chance } from '../../addons/sim/chance.js'
import { Shelf } from '../../addons/sim/journal.js'
import { Clock } from '../support/clock.js'
import { FakePeer, storeAt } from '../support/stores.js'
import type { Host } from './host.js'
import type { Message } from './link.js'
import { hello, made, World, type Probe } from './world.js'

/** The frames of a visitor that brings one count in `x` from each of `count` writers. */
export function crowdFrames(count: number): object[] {
  const changes = Array.from({ length: count }, (_, i) => made([i, `writer-${i}~1`], [1], ['x']))
  return [hello('visitor'), { a: {} }, ...changes]
}

/** Two hosts without audits, which would repair a mistake. Both hold the same writers. */
export function crowdedPair(count = 300): { world: World; a: Host; b: Host } {
  const world = new World({ hosts: { audit: false } })
  const [a, b] = [world.host('a'), world.host('b')]
  for (const host of [a, b]) world.visit(host, ...crowdFrames(count))
  return { world, a, b }
}

/** The hosts of test/golden/sketch.ndjson. Eight symbols are too few for the eight changes that `b` lacks. */
export function pairWithNews(): ReturnType<typeof crowdedPair> {
  const pair = crowdedPair(100)
  pair.world.visit(pair.a, hello('visitor'), ...Array.from({ length: 8 }, (_, i) => made([i, `writer-${i}~1`], [2], ['y'])))
  return pair
}

/** Offers sketches to a host, and returns the message with its first symbols. */
function offerSketch(world: World, host: Host): { probe: Probe; first: Message } {
  const probe = world.probe(host).say(hello('c', 'other', { f: ['sketch'] }))
  return { probe, first: probe.hear()[1] ?? {} }
}

/** Gives a store the changes of `crowdFrames`. */
export function crowd<Crowded extends Pick<Store, 'createStream'>>(clock: Clock, store: Crowded, count = 300): Crowded {
  const visitor = new FakePeer(store.createStream({ expected: false }))
  for (const frame of crowdFrames(count)) visitor.say(frame)
  clock.run(100)
  visitor.stop()
  clock.run(10)
  return store
}

/** The keys of all vectors in some messages. */
export function keysIn(messages: readonly Message[]): string[] {
  return messages.flatMap(({ a = {} }) => Object.keys(a as object))
}

export const sketchStories = {
  'sends only the new changes and their entries when a few writers have written'(): void {
    const { world, a, b } = crowdedPair()
    world.visit(a, hello('visitor'), made([1, 'writer-7~1'], [2], ['y']))
    b.increment('y')
    const link = world.link(a, b, { latencyMs: 10 })
    world.run(500)
    deepEqual([a.read('y'), b.read('y'), link.changes()], [2, 2, 2])
    for (const { synced, peer } of [link.left, link.right]) deepEqual([synced, peer?.lag], [true, 0])
    ok(keysIn(link.messages()).length < 30)
  },
  'fills a gap when two entries differ only in their ranges'(): void {
    const { world, a, b } = crowdedPair()
    world.visit(a, hello('visitor'), made([1, 'writer-7~1'], [3], ['y']))
    world.visit(b, hello('visitor'), made([1, 'writer-7~1'], [5], ['z']))
    world.link(a, b)
    world.run(500)
    deepEqual([a.read('z'), b.read('y')], [1, 1])
  },
  'exchanges a write, and confirms it no sooner, when it is made at any moment of the opening'(): void {
    const { world, a, b } = crowdedPair()
    for (let step = 1; step <= 5; step += 1) {
      world.visit(a, hello('visitor'), made([1, 'writer-7~1'], [1 + step], ['other']))
      const link = world.link(a, b, { latencyMs: 10 })
      world.run(10 * step - 5)
      for (const host of [a, b]) host.increment('y')
      for (let ms = 0; ms < 200; ms += 5, world.run(5)) ok(b.read('y') === 2 * step || link.left.peer?.lag !== 0)
      deepEqual([a.read('y'), b.read('y'), link.left.peer?.lag, link.right.peer?.lag], [2 * step, 2 * step, 0, 0])
      link.cut()
    }
  },
  'sends no sums while the journal lacks a change that they would acknowledge'(): void {
    const clock = new Clock()
    const store = crowd(clock, storeAt(clock, 'a', { journal: new Shelf(new Chance(1), { writeMs: 20 }).open(clock) }))
    const [writer, peer] = [new FakePeer(store.createStream()).hello('writer'), new FakePeer(store.createStream())]
    clock.run(500)
    const hasSums = (): boolean => peer.heard.some((frame) => 'sums' in frame)
    writer.say(made([1, 'writer~1'], [1], ['y']))
    peer.hello('peer', { f: ['sketch'] })
    clock.settle()
    deepEqual([store.counter('y').value, hasSums()], [1, false])
    clock.run(500)
    equal(hasSums(), true)
  },
  'sends other sums of the same vector when the hello of the peer is another'(): void {
    const { world, a } = crowdedPair()
    const [first, second] = ['one', 'other'].map((digest) => {
      return world.probe(a).say(hello('c', digest, { f: ['sketch'] })).hear().find(({ sums }) => sums !== undefined)?.['sums']
    })
    notEqual(first, second)
  },
  'loses no change, and confirms none early, when the link is cut after any frame of the opening'(): void {
    for (let frames = 1; frames <= 12; frames += 1) {
      const { world, a, b } = pairWithNews()
      const link = world.link(a, b)
      link.free = false
      for (let i = 0; i < frames; i += 1) link.pass(i % 2 === 0 ? link.left : link.right)
      ok(b.read('y') === 8 || (link.left.peer?.lag !== 0 && !link.right.synced), `after ${frames} frames`)
      link.cut()
      const next = world.link(a, b)
      world.run(200)
      deepEqual([b.read('y'), link.changes() + next.changes(), next.left.peer?.lag], [8, 8, 0])
    }
  },
  'is in sync only after a claim when the symbols are equal'(): void {
    const { world, a } = crowdedPair()
    const { probe, first } = offerSketch(world, a)
    probe.say(first).hear()
    equal(probe.session.synced, false)
    probe.say({ a: {}, y: true }).hear()
    equal(probe.session.synced, true)
  },
  'doubles its symbols up to the length of its vector, and confirms nothing, when a peer makes its own up'(): void {
    const { world, a } = crowdedPair()
    const { probe, first } = offerSketch(world, a)
    const sizes: number[] = []
    for (let sent = first; typeof sent['sums'] === 'string' && sizes.length < 7;) {
      sizes.push((sizes.at(-1) ?? 0) + sent['sums'].length / 16)
      sent = probe.say({ ...sent, sums: 'A'.repeat(sent['sums'].length) }).hear()[0] ?? {}
    }
    deepEqual([sizes, probe.session.peer?.lag], [[8, 16, 32, 64, 128, 256], 300])
  },
  'ends no other session when symbols are cut, missing or not due'(): void {
    const { world, a, b } = crowdedPair()
    const link = world.link(a, b)
    const { first } = offerSketch(world, a)
    for (const frames of [[{ ...first, sums: 'AAAA' }], [{ a: {} }], [first, first]]) {
      deepEqual(offerSketch(world, a).probe.say(...frames).hear(), [{ b: 'frame' }])
    }
    equal(link.left.state, 'open')
  }
}
