/**
 * Scripted histories of held-back changes on busy lines, and of routes behind a failed relay.
 */
import { createBus, type BusOptions } from '../../index.js'
import { VirtualClock } from '../../addons/sim/clock.js'
import { measure, mesh, warmUp, type Load } from './copy-counts.js'
import { namesIn, relay, ring } from './copy-stories.js'
import type { Message } from './link.js'
import { hello, made, World } from './world.js'

const stepMs = 50

/**
 * The reader acknowledges `lateMs` late, or never. With `hasGap`, it also states a range. It answers
 * pings after `echoMs`, and with `isBusy` it reports another author meanwhile.
 */
type Phase = { ms: number; lateMs?: number; changes?: number; hasGap?: boolean; echoMs?: number; isBusy?: boolean }

/** When the relay first sent a held-back change or a full claim, in ms since the phase began. */
type Sent = { copyMs: number; claimMs: number }

/**
 * A relay holds back a constant stream of 60 kB a second, in which each change is small. The reader
 * begins each phase by asking for that. Returns what the relay sent in the last phase.
 */
export function streamPast(...phases: Phase[]): Sent {
  const { world, reader, feed } = relay()
  const due: { at: number; frame: object }[] = []
  let sent: Sent = { copyMs: Infinity, claimMs: Infinity }
  let seq = 1
  reader.session.heartbeat.ask(world.now)
  for (const { ms, lateMs = Infinity, changes = 20, hasGap = false, echoMs = 0, isBusy = false } of phases) {
    sent = { copyMs: Infinity, claimMs: Infinity }
    reader.say({ a: { 'held~1': seq }, j: { 'held~1': 5_000 } })
    for (let at = 0; at < ms; at += stepMs) {
      const seqs = Array.from({ length: changes }, () => (seq += 1))
      feed(made(1, seqs, seqs.map((one) => String(one).padEnd(100, '.'))))
      due.push({
        at: world.now + lateMs,
        frame: { a: { 'held~1': seq, 'sent~1': 1 }, ...hasGap && { d: { 'sent~1': [[3, 3]] } } }
      })
      for (const { c, y, t } of reader.hear()) {
        if (c !== undefined) sent.copyMs = Math.min(sent.copyMs, at)
        if (y === true) sent.claimMs = Math.min(sent.claimMs, at)
        if (Array.isArray(t)) due.push({ at: world.now + echoMs, frame: { t: [Math.round(world.now), t[0], 0] } })
      }
      if (isBusy) reader.say({ a: { 'sent~1': 1 } })
      for (const one of due.splice(0)) {
        if (one.at <= world.now) reader.say(one.frame)
        else due.push(one)
      }
      world.run(stepMs)
    }
  }
  return sent
}

const healthy: Phase = { ms: 1_000, lateMs: 100 }
const queued: Phase = { ms: 1_000, lateMs: 300 }
const frozen: Phase = { ms: 3_000 }
const paused: Phase = { ms: 2_000, echoMs: 1_000 }
const overloaded: Phase = { ...paused, isBusy: true }

/** How long the relay waits for a source that has frozen, after different histories. */
export const takeoverMs = {
  healthy: (): number => streamPast(healthy, frozen).copyMs,
  talking: (): number => streamPast(healthy, { ...frozen, isBusy: true }).copyMs,
  queued: (): number => streamPast(healthy, queued, frozen).copyMs,
  queuedLong: (): number => streamPast(healthy, queued, { ms: 2_000, lateMs: 800 }, frozen).copyMs,
  queuedLightly: (): number => streamPast(healthy, queued, { ...frozen, changes: 1 }).copyMs,
  copied: (): number => streamPast(healthy, { ms: 2_000 }, frozen).copyMs,
  paused: (): number => streamPast(healthy, paused, frozen).copyMs,
  overloaded: (): number => streamPast(healthy, overloaded, frozen).copyMs,
  recovered: (): number => streamPast(healthy, overloaded, { ...healthy, ms: 6_000 }, frozen).copyMs
}

/** Returns when the first full claim comes under the stream, within `ms`. */
export function claimMsUnderStream(hasGap: boolean, ms = 6_000): number {
  return streamPast({ ...healthy, ms, hasGap }).claimMs
}

/** Returns whether a relay still holds back a single value of 16 kB after a second. */
export function holdsLargeValue(): boolean {
  const { world, reader, feed } = relay()
  feed(made(1, [2], ['large'], ['x'.repeat(16_000)], 'other'))
  reader.hear()
  world.run(1_000)
  return !namesIn(reader.hear()).includes('large')
}

/** Nine changes are overdue. After the first frame, the reader asks for a wait. Returns what still comes. */
export function sentAfterSecondRequest(): string[] {
  const { world, reader, feed } = relay()
  for (let seq = 2; seq < 11; seq += 1) feed(made(1, [seq], [`name ${seq}`]))
  reader.hear()
  reader.session.pull(world.run(1_000).now)
  return namesIn(reader.say({ a: { 'held~1': 1 }, j: { 'held~1': 5_000 } }).hear())
}

/**
 * The relay makes a full pass over the seq 2 of the held author, and the seqs up to 9 of the other.
 * The reader takes `frames` frames of it, and may then ask for the held change. Returns what comes, in
 * order: the word `held`, and the claimed seqs.
 */
export function passWhileHolding(frames = 0, asks = false): unknown[] {
  const { world, reader, feed } = relay()
  const pull = (): Message[] => [reader.session.pull(world.now) ?? []].flat() as Message[]
  for (let seq = 2; seq < 10; seq += 1) {
    feed(made(2, [seq], [`name ${seq}`]))
    if (seq === 5) feed(made(1, [2], ['held']))
  }
  pull()
  world.run(150)
  const heard = Array.from({ length: frames }, pull).flat()
  if (asks) reader.say({ a: { 'held~1': 1 }, j: { 'held~1': 0 } })
  return [...heard, ...reader.hear()].flatMap((message): unknown[] => {
    if (message['y'] === true) return [9, 2]
    return message['y'] === 'these' ? Object.values(message['a'] as object) : namesIn([message]).filter((name) => name === 'held')
  })
}

/** Whether the held change precedes its claim, whenever during a full pass the reader asks for it. */
export function sendsAskedBeforeClaim(): boolean {
  const orders = Array.from({ length: 14 }, (_, frames) => passWhileHolding(frames, true))
  return orders.every((order) => order.includes('held') && order.indexOf('held') < order.indexOf(2))
}

/**
 * Forty cells are rewritten faster than the reader takes them. A held-back change is overdue again
 * and again, and the reader keeps asking for a wait. Returns whether the last cell ever arrives.
 */
export function sendsLastCellDespiteReleases(): boolean {
  const { world, reader, feed } = relay()
  const names = Array.from({ length: 40 }, (_, i) => `hot ${i}`)
  let seq = 1
  for (let step = 0; step < 300; step += 1) {
    for (const name of names) feed(name === 'hot 10' ? made(1, [step + 2], [name]) : made(2, [seq += 1], [name]))
    reader.say({ a: { 'held~1': 1 }, j: { 'held~1': 5_000 } })
    const frame = reader.session.pull(world.run(100).now)
    if (namesIn([frame ?? []].flat() as Message[]).includes('hot 39')) return true
  }
  return false
}

const oneWriter: Load = { rate: 20, turns: 20, writers: 1, what: 'changes' }

/** Each host of a ring of twelve has a leaf. The route to five of them falls silent. Returns the longest delay. */
export function delayAlongSilentChain(): number {
  const network = ring(12)
  for (let i = 0; i < 12; i += 1) network.link(network.add(`leaf${i}`).name, `h${i}`)
  for (let i = 0; i < 8; i += 1) warmUp(network, oneWriter)
  network.between('h0', 'h1')[0]?.silence(true, true)
  const { maxMs, missed } = measure(network, { ...oneWriter, turns: 1 })
  return missed > 0 ? Infinity : maxMs
}

/** Among five fully linked hosts, one link of the writer falls silent. Returns the copies after the takeover. */
export function copiesBehindSilence(): number {
  const network = mesh({ hosts: 5, latencyMs: (_, link) => 10 + link })
  measure(network, oneWriter)
  network.between('h0', 'h1')[0]?.silence(true, true)
  measure(network, oneWriter)
  return measure(network, oneWriter).copies
}

/** A writer's own link to a reader is slower than the route over a relay. Then that relay's link ends. */
export function besideSlowOwnLink(): { copies: number; cutMs: number } {
  const network = mesh({ hosts: 0 })
  for (const name of ['writer', 'relay', 'reader']) network.add(name)
  network.link('writer', 'reader', { latencyMs: 20 })
  network.link('writer', 'relay', { latencyMs: 1 })
  const link = network.link('relay', 'reader', { latencyMs: 1 })
  network.run(6_000)
  measure(network, oneWriter)
  const { copies } = measure(network, oneWriter)
  link.cut()
  return { copies, cutMs: measure(network, oneWriter).maxMs }
}

/**
 * Buses in a ring, or two in a line, emit ten events a second. Returns the copies of each event, and the
 * acknowledgements a second in each direction of a link.
 */
export function trafficOfBuses(hosts: number, options: BusOptions = {}): { copies: number; acks: number } {
  const clock = new VirtualClock()
  const buses = Array.from({ length: hosts }, (_, i) => createBus({ ...options, host: `h${i}`, time: clock, now: clock.date }))
  const links = hosts > 2 ? hosts : 1
  let messages: Message[] = []
  for (let i = 0; i < links; i += 1) {
    const ends = [i, (i + 1) % hosts].flatMap((host) => buses[host]?.createStream() ?? [])
    ends.forEach(({ source }, side) => {
      ends[1 - side]?.sink((abort, cb) => {
        source(abort, (end, frame) => {
          messages.push(...[frame ?? []].flat() as Message[])
          clock.after(5, () => cb(end, frame))
        })
      })
    })
  }
  for (let i = 0; i < 150; i += 1) {
    if (i === 100) messages = []
    buses[0]?.emit('tick', i)
    clock.run(100)
  }
  return {
    copies: namesIn(messages).length / 50 / (hosts - 1),
    acks: messages.filter((one) => 'a' in one).length / 5 / 2 / links
  }
}

/** A reader's shortest route stalls, and stays slow. Returns the copies then, and the delay a minute after it has healed. */
export function besideLateSource(): { copies: number; healedMs: number } {
  const network = ring(5)
  const setDelay = (ms: number): void => {
    for (const link of network.between('h1', 'h2')) link['pipeOptions'].latencyMs = () => ms
  }
  setDelay(1_000)
  measure(network, { ...oneWriter, turns: 10 })
  setDelay(50)
  measure(network, { ...oneWriter, turns: 140 })
  const { copies } = measure(network, oneWriter)
  setDelay(1)
  network.run(60_000)
  measure(network, oneWriter)
  return { copies, healedMs: measure(network, oneWriter).maxMs }
}

/**
 * A host holds back a value of `bytes`, and its reader sends an audit message: a caller's question, or
 * a part of a comparison. Returns how soon the answer comes.
 */
export function auditAnswerMs(bytes: number, isQuestion: boolean): number {
  const world = new World()
  const host = world.host('relay')
  const [feeder, reader] = [world.probe(host), world.probe(host)]
  feeder.say(hello('feeder'), { a: {}, y: true }, made([1, 'held~1'], [1], ['first'])).hear()
  reader.say(hello('reader', 'other', { f: reader.hear()[0]?.['f'] }), { a: { 'held~1': 1 }, j: { 'held~1': 5_000 }, y: true })
    .hear()
  feeder.say(made(1, [2], ['large'], ['x'.repeat(bytes)], 'other'))
  reader.hear()
  reader.say(isQuestion ? { g: [0, 1], r: ['first', ['counter']] } : { g: [0, 1], p: [['', '']] })
  for (let ms = 0; ms < 3_000; ms += stepMs) {
    if (reader.hear().some((message) => 'g' in message && !('t' in message))) return ms
    world.run(stepMs)
  }
  return Infinity
}
