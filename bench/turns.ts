/**
 * Two builds in one process, by turns of some milliseconds: what a change takes the hosts that write, relay and read it. `bench/compare.ts` starts
 * this, with the folders of the builds.
 */
import { setImmediate } from 'node:timers/promises'
import type * as Main from '../index.js'
import type { Source } from '../lib/base/pull.js'
import { realTime, type Time } from '../lib/base/time.js'
import type * as Codec from '../lib/protocol/wire/codec.js'
import { entriesIn } from '../scripts/entries.mjs'
import { median } from './figures.js'

const ends = ['writes', 'relays', 'reads'] as const

export type End = typeof ends[number]

/** Microseconds a change that each end of each build takes, of new names and of hot ones. */
export type Times = Record<'new names' | 'hot names', Record<End, number>>

const size = 5_000
const hot = 1_000
/** The first turns only warm up. */
const [warm, turns] = [15, 40]

/** A writer, a relay and a reader of one build, joined in memory by its codec. */
class Line {
  private ms = byEnd(() => 0)
  private made = 0
  private readonly writer = this.storeOf('writes', 'alpha')
  private readonly relay = this.storeOf('relays', 'beta')
  private readonly reader = this.storeOf('reads', 'gamma')

  constructor(private readonly build: typeof Main & typeof Codec) {
    const { doubleline } = build
    for (const [end, store] of [['writes', this.writer], ['reads', this.reader]] as const) {
      const [outer, inner] = [store.createStream(), this.relay.createStream()]
      inner.sink(doubleline.parse()(this.carried(end, 'relays', doubleline.stringify()(outer.source))))
      outer.sink(doubleline.parse()(this.carried('relays', end, doubleline.stringify()(inner.source))))
    }
  }

  /** How many microseconds each end took for each of so many changes. */
  async turn(names: keyof Times): Promise<Record<End, number>> {
    this.ms = byEnd(() => 0)
    this.timed('writes', () => {
      for (let i = 0; i < size; i += 1) {
        const number = names === 'new names' ? this.made++ : i % hot
        this.writer.counter(`${names}${String(number).padStart(8, '0')}`).increment(1)
      }
    })
    await this.writer.settled()
    while (this.reader.statistics().recvChanges < this.relay.statistics().recvChanges) await setImmediate()
    return byEnd((end) => (this.ms[end] * 1_000) / size)
  }

  /** Creates the store of an end. What it defers to a later turn or to a timer is timed too. */
  private storeOf(end: End, host: string): Main.Store {
    const time: Time = {
      now: () => realTime.now(),
      soon: (run) => realTime.soon(() => this.timed(end, run)),
      after: (ms, run) => realTime.after(ms, () => this.timed(end, run))
    }
    return this.build.createStore({ host, audit: false, time })
  }

  /** Carries chunks from one end to the other in turns of their own, as a socket does, so that each end can be timed. */
  private carried<Data>(from: End, to: End, read: Source<Data>): Source<Data> {
    return (abort, cb) => {
      this.timed(from, () => {
        read(abort, (end, data) => {
          void setImmediate().then(() => {
            this.timed(to, () => {
              cb(end, data)
            })
          })
        })
      })
    }
  }

  private timed(end: End, run: () => void): void {
    const { ms } = this
    const [other, at] = [ms.writes + ms.relays + ms.reads, performance.now()]
    run()
    // What the other ends did meanwhile is their own.
    ms[end] += performance.now() - at - (ms.writes + ms.relays + ms.reads - other)
  }
}

function byEnd<Value>(valueOf: (end: End) => Value): Record<End, Value> {
  return { writes: valueOf('writes'), relays: valueOf('relays'), reads: valueOf('reads') }
}

/** The file of an entry that Node imports. It differs between versions. */
function fileOf(folder: string, entry: string): string {
  const files = entriesIn(folder)[entry]?.import
  return `${folder}/${files?.node ?? files?.default}`
}

const lines: Line[] = []
for (const folder of process.argv.slice(2)) {
  const [main, codec] = await Promise.all(['.', './codec'].map((entry) => import(fileOf(folder, entry)))) as [
    typeof Main,
    typeof Codec
  ]
  lines.push(new Line({ ...main, ...codec }))
}
const times = lines.map(() => ({ 'new names': byEnd((): number[] => []), 'hot names': byEnd((): number[] => []) }))
for (const names of ['new names', 'hot names'] as const) {
  for (let turn = -warm; turn < turns; turn += 1) {
    for (const [i, line] of lines.entries()) {
      const took = await line.turn(names)
      if (turn >= 0) {
        for (const end of ends) times[i]?.[names][end].push(took[end])
      }
    }
  }
}
process.send?.(times.map((of): Times => ({
  'new names': byEnd((end) => median(of['new names'][end])),
  'hot names': byEnd((end) => median(of['hot names'][end]))
})))
process.exit()
