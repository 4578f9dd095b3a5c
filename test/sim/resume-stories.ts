/**
 * Plays first syncs of edited data that are cut and resumed. Each story throws if a promise is broken.
 */
import assert from 'node:assert/strict'
import { createStore, type Frame, type Store, type StoreOptions } from '../../index.js'
import { minute, second, World as RoomsWorld } from '../addons/rooms/world.js'
import { Line, type LineOptions } from '../addons/signed/line.js'
import { Clock } from '../support/clock.js'
import { play } from './lines/scene.js'
import type { Setup } from './lines/setups.js'
import { hello, World } from './world.js'

const rows = 3_000

/** Each overwritten count leaves a gap between two rows. */
function fill(store: Pick<Store, 'register' | 'counter'>, count = rows): void {
  for (let i = 0; i < count; i += 1) {
    store.register(`order/${i}`).write('soup')
    store.counter('orders').increment()
  }
}

/** Cuts a first sync after a quarter, and checks that the second line, which it returns, brings exactly the rest. */
export function resume(clock: Clock, shop: Store, phone: Store, options: LineOptions = {}): Line {
  fill(shop, 2 * rows)
  const first = new Line(clock, shop, phone, { bytesPerMs: 10 })
  for (let i = 0; i < 1_000 && phone.statistics().cells < rows / 2; i += 1) clock.run(50)
  first.last(0)
  const { cells, sentChanges } = shop.statistics()
  const left = cells - phone.statistics().cells
  assert.ok(left > 0 && left < cells, 'the cut comes during the sync')
  const line = new Line(clock, shop, phone, options)
  clock.run(5 * second)
  const lag = shop.peers().find(({ connected }) => connected)?.lag
  assert.deepEqual([phone.statistics().cells, lag, line.errors], [cells, 0, []])
  assert.equal(shop.statistics().sentChanges - sentChanges, left)
  return line
}

function pair(limits: StoreOptions['limits'] = {}): [Clock, Store, Store] {
  const clock = new Clock()
  const options = { time: clock, now: clock.date, limits }
  return [clock, createStore({ host: 'shop', ...options }), createStore({ host: 'phone', ...options })]
}

/** Makes each end look like a host that knows neither the feature `ranges` nor its field. */
function withoutPacking(frame: Frame): unknown[] {
  if ('v' in frame) return [{ ...frame, f: frame.f?.filter((feature) => feature !== 'ranges') ?? [] }]
  return ['a' in frame ? { ...frame, ranges: undefined } : frame]
}

function cpuOf(run: () => void): number {
  const before = process.cpuUsage()
  run()
  const { user, system } = process.cpuUsage(before)
  return user + system
}

/** Checks that a sync finishes if each connection lasts for a fifth of the time that it takes without cuts. */
export async function resumesOften(setup: Setup, isUpload = false): Promise<void> {
  const scene = { kbit: 16, notes: rows, size: 10, isEdited: true, isUpload }
  const uncutMs = await play(setup, scene, async (played) => {
    assert.ok(await played.until(() => played.isDone, 10 * minute))
    return played.elapsedMs
  })
  await play(setup, { ...scene, cutMs: uncutMs / 5 }, async (played) => {
    await played.until(() => played.isDone, 2.5 * uncutMs)
    assert.equal(played.arrived, rows)
  })
}

export const resumeStories = {
  'sends only the rest, for under two bytes a gap, when a sync is resumed'() {
    const { frames } = resume(...pair())
    assert.ok(JSON.stringify(frames.filter((frame) => 'a' in frame)).length < rows)
  },

  'sends only the rest when the peer reads no packed ranges'() {
    resume(...pair(), { edit: withoutPacking })
  },

  "keeps a vector's frames within batchBytes when they are indented lists"() {
    const batchBytes = 4_096
    const { frames } = resume(...pair({ batchBytes }), { edit: withoutPacking })
    for (const frame of frames) assert.ok(!('a' in frame) || JSON.stringify(frame, null, 2).length <= batchBytes)
  },

  'ends only that connection, with ERR_FRAME, when packed ranges are invalid'() {
    const [clock, shop, phone] = pair()
    const good = resume(clock, shop, phone)
    const edit = (frame: Frame, from: Store): unknown[] => [
      from !== shop && 'a' in frame ? { a: { '1~x~1': 0 }, ranges: { '1~x~1': 'E!' } } : frame
    ]
    const bad = new Line(clock, shop, createStore({ host: 'other', time: clock, now: clock.date }), { edit }).last(second)
    shop.counter('later').increment()
    clock.run(second)
    assert.deepEqual([new Set(bad.errors), good.errors, phone.counter('later').value], [new Set(['ERR_FRAME', 'ERR_BYE']), [], 1])
  },

  'spends less on claims, and on closing the gaps, than on the writes when a peer has 100,000 ranges'() {
    const [world, count] = [new World({ hosts: { audit: false } }), 100_000]
    const shop = world.host('shop')
    const writing = cpuOf(() => {
      for (let i = 0; i < 2 * count; i += 1) shop.increment(`order/${i >> 1}`)
    })
    const probe = world.probe(shop).say(hello('phone'))
    probe.hear()
    const d = { [shop.id]: Array.from({ length: count }, (_, i) => [2 * i + 2, 2 * i + 2]) }
    probe.say({ a: { [shop.id]: 0 }, d }).hear()
    const claiming = cpuOf(() => {
      for (let i = 0; i < 100; i += 1) probe.say({ a: { [shop.id]: 0 }, y: true })
    })
    const closing = cpuOf(() => probe.say({ a: { [shop.id]: 2 * count }, y: true }))
    assert.equal(probe.session.peer?.lag, 0)
    assert.ok(claiming + closing < writing, `${claiming} and ${closing} µs, against ${writing}`)
  },

  async 'finishes the sync of a closed room when its vector takes longer than idleMs'() {
    const world = new RoomsWorld()
    const start = (host: string) =>
      world.start({ host, limits: { idleMs: 5 * second }, options: () => ({ limits: { batchBytes: 2_048 } }) })
    const [phone, pub] = [await start('phone'), await start('pub')]
    await pub.use((store) => fill(store))
    const store = await phone.open()
    world.connect(phone, pub, { bytesPerMs: 10, windowBytes: 2_048 })
    assert.ok(await world.until(() => store.statistics().cells > 0.8 * rows, minute))
    world.cut()
    await world.wait(store.close())
    world.connect(phone, pub, { bytesPerMs: 0.25, windowBytes: 256 })
    await world.run(3 * minute)
    world.cut()
    assert.equal((await phone.open()).counter('orders').value, rows)
  }
} satisfies Record<string, () => void | Promise<void>>
