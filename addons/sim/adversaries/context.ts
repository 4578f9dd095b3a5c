/**
 * Holds the state of one adversary, and builds its frames.
 *
 * The state is its name, its random numbers and its knowledge of the network.
 */
import type { Json } from '../../../lib/base/json.js'
import type { Message } from '../../../lib/protocol/wire/message.js'
import type { Chance } from '../chance.js'
import type { Network } from '../network.js'
import type { TrafficRecord } from './traffic-record.js'
import type { AdversaryLink } from './adversary-link.js'

/** The behaviour of one kind of adversary. */
export type Behaviour = {
  /** Called on each new connection. Default: sends a valid hello and an empty version vector. */
  open?(link: AdversaryLink): void
  /** Called for each message from the host. */
  hear?(link: AdversaryLink, message: Message): void
  /** Called at random intervals. */
  act(link: AdversaryLink): void
  /** Whether the adversary keeps reading the host's frames. Default true. */
  reads?: boolean
}

/** One change in a `changes` message. */
export type Row = { seq: number; name: unknown; body: unknown; part?: unknown; expire?: unknown }

const kinds = ['counter', 'register', 'set']

export class AdversaryContext {
  readonly life: string
  /** The last sequence number that the adversary used for its own author. */
  private seq = 0
  private readonly numbers = new Map<string, number>()

  constructor(
    readonly name: string,
    readonly network: Network,
    readonly chance: Chance,
    readonly traffic: TrafficRecord
  ) {
    this.life = `x${chance.whole(0, 1e9).toString(36)}`
  }

  /** The adversary's own author. */
  get author(): string {
    return `${this.name}~${this.life}`
  }

  get nextSeq(): number {
    this.seq += 1
    return this.seq
  }

  hello(link: AdversaryLink, host = this.name, life = this.life): void {
    link.say({ v: 1, h: host, i: life, x: 'nothing' })
    link.say({ a: {}, u: 0 })
  }

  /** Builds a `changes` message of any author. Sorts the rows by sequence number. */
  changes(author: string, kind: string, rows: readonly Row[]): object {
    const sorted = [...rows].sort((a, b) => a.seq - b.seq)
    const number = this.numbers.get(author) ?? this.numbers.size + 1
    this.numbers.set(author, number)
    return {
      s: [number, author],
      k: kind,
      q: sorted.map(({ seq }, i) => seq - (sorted[i - 1]?.seq ?? 0)),
      n: sorted.map(({ name }) => name),
      p: sorted.map(({ part }) => part ?? ''),
      e: sorted.map(({ expire }) => expire ?? null),
      c: sorted.map(({ body }) => body)
    }
  }

  /** Returns a random author: one that hosts mentioned, or the adversary's own. */
  anyAuthor(): string {
    return this.chance.pick([...this.traffic.authors.keys(), this.author])
  }

  /** Returns a random cell's kind, name and part: one that hosts sent, or an invented one. */
  anyName(): { kind: string; name: string; part: string } {
    const { cells } = this.traffic
    if (cells.length > 0 && this.chance.odds(0.9)) return this.chance.pick(cells)
    return { kind: this.chance.pick(kinds), name: `${this.name}${this.chance.whole(0, 9)}`, part: '' }
  }

  /** Returns a valid body for a kind. */
  bodyOf(kind: string, part: string, seq: number): Json {
    const { chance } = this
    const largest = Number.MAX_SAFE_INTEGER
    if (kind === 'counter') return [chance.pick([0, 1, 1_000, largest]), chance.pick([0, 1, largest])]
    if (kind === 'register') return [this.stamp(chance.whole(-60_000, 60_000)), `of ${this.name}`]
    if (kind === 'set') return part === '' ? [0, { [this.anyAuthor()]: chance.whole(1, 99) }, {}] : [chance.pick([0, seq]), {}]
    return { of: this.name }
  }

  /** Returns a register timestamp that is `aheadMs` ahead of the true time. */
  stamp(aheadMs: number): number {
    return Math.floor(this.network.clock.date() + aheadMs) * 1_024
  }
}
