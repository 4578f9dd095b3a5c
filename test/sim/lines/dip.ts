/**
 * Plays a writer that fills most of its line, while the line falls to a third of its speed for some seconds.
 */
import { Chance } from '../../../addons/sim/chance.js'
import { BufferedLine } from './buffered-line.js'

export type Dip = {
  /** New registers, events, or overwrites of a table of 400 registers, in its order or at random. */
  writes: 'rows' | 'events' | 'table' | 'random'
  /** The share of the line that the writes fill. */
  load: number
  roundTripMs: number
  dipMs: number
}

export type Recovery = {
  /** From the end of the dip until no write is late any more; `Infinity` if that never happens. */
  ms: number
  /** The backlog, divided by the line's spare capacity. */
  idealMs: number
  /** How often a sent change was sent, on average. */
  copies: number
}

const tickMs = 100
const perTick = 4
const text = 'x'.repeat(1_000)

/** The writes go on for so long before the dip. Their bytes decide the line's speed. */
const warmUpMs = 15_000

/** A write is late if it takes this much longer than on an empty line. */
const lateMs = 300

/** A line has recovered if no write was late for so long. */
const calmMs = 15_000

export function playDip({ writes, load, roundTripMs, dipMs }: Dip): Recovery {
  const line = new BufferedLine({ kbit: 1_000, latencyMs: roundTripMs / 2 })
  const { clock, writer, reader, down } = line
  const chance = new Chance(1)
  /** By name, when the oldest write was made that the reader has not seen. */
  const unseen = new Map<string, number[]>()
  const see = (name: string, at: number): void => {
    const left = unseen.get(name)?.filter((one) => one > at) ?? []
    if (left.length > 0) unseen.set(name, left)
    else unseen.delete(name)
  }
  const write = (name: string, padding: string): void => {
    unseen.set(name, [...unseen.get(name) ?? [], clock.now()])
    if (name.startsWith('events')) writer.bus.emit('note', clock.now(), `${name}:${padding}`)
    else writer.store.register(name).write([clock.now(), padding])
  }
  reader.bus.on('note', (at, note) => see(note.slice(0, note.indexOf(':')), at))
  reader.store.on('change', ({ kind, name }) => {
    if (kind === 'register') see(name, (reader.store.register(name).value as [number])[0])
  })

  down.bufferBytes = 65_536
  clock.run(3 * roundTripMs)
  let [count, bytes] = [0, 0]
  down.filter = (frame) => {
    bytes += frame.length
    return frame
  }
  line.every(tickMs, () => {
    write('status', '')
    for (let i = 0; i < perTick; i += 1) {
      count += 1
      write(`${writes} ${writes === 'table' ? count % 400 : writes === 'random' ? chance.whole(1, 400) : count}`, text)
    }
  })
  clock.run(warmUpMs)
  const kbit = 8 * bytes / warmUpMs / load
  down.kbit = kbit / 3
  clock.run(dipMs)
  down.kbit = kbit
  const { queuedMs } = down
  clock.run(queuedMs)

  const idealMs = (dipMs + queuedMs) * (load - 1 / 3) / (1 - load)
  const from = clock.now()
  let lateAt = from
  while (clock.now() < lateAt + calmMs && lateAt < from + 2 * idealMs + 45_000) {
    clock.run(tickMs)
    const oldest = Math.min(...[...unseen.values()].map(([at]) => at as number))
    if (clock.now() - oldest > roundTripMs / 2 + tickMs + lateMs) lateAt = clock.now()
  }
  const { changesIn = 0 } = reader.store.peers()[0] ?? {}
  const copies = changesIn / (changesIn - reader.store.statistics().duplicates)
  return { ms: clock.now() < lateAt + calmMs ? Infinity : lateAt - from, idealMs, copies }
}
