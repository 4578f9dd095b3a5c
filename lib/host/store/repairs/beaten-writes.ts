/**
 * Remembers which writes of other hosts have lost against a write of this host, and were dropped.
 *
 * If this host's stamp turns out to come from a wrong clock, a write that arrived afterwards should have
 * won, and this host repeats it (skewed-registers.ts). But peers that refuse the stamp also send what it
 * has overwritten, and that must lose again. So only a stamp above all that have lost is news.
 *
 * The journal keeps one such stamp for all registers. In doubt, this host's write stands.
 */
import { stampsPerMs, type Stamp } from '../../../protocol/kinds/hybrid-clock.js'
import { followingMax, highestStamp, winnerOf, type RegisterWrite } from '../../../protocol/kinds/register.js'
import type { Change } from '../../../protocol/log/change.js'
import type { Name } from '../../../protocol/log/names.js'
import type { Incoming } from '../../../protocol/replica/incoming.js'
import type { Replica } from '../../../protocol/replica/replica.js'

/** So many registers are remembered one by one. */
const namesMax = 1_000

/** `upto` is the highest stamp that has lost. `write` has that stamp, if it arrived after this host's write `by`. */
type Beaten = { readonly upto: Stamp; readonly by?: Stamp; readonly write?: RegisterWrite }

export class BeatenWrites {
  /** Oldest first. */
  readonly #byName = new Map<string, Beaten>()
  /** `upto` of all other registers. */
  #othersUpto: Stamp

  constructor(private readonly replica: Replica) {
    this.#othersUpto = replica.clockSetback.beatenUpto
  }

  /** Call when a write of this host drops the cells that it has overwritten. */
  noteOverwritten({ name: { text } }: Change, dropped: readonly Change[]): void {
    const upto = highestStamp(dropped.filter(({ author }) => author.host !== this.replica.own.host))
    if (upto > this.#uptoOf(text)) this.#note(text, { upto })
  }

  /** Call before a received write is stored. */
  noteArrival({ kind, author, seq, text }: Incoming, write: RegisterWrite, name: Name): void {
    const { own, nameRules } = this.replica
    const winner = winnerOf(name)
    if (!nameRules.mergesAuthors || winner?.author.host !== own.host || author.host === own.host) return
    const [by, upto] = [(winner.body as RegisterWrite).stamp, write.stamp]
    // A stamp just above is that of a repetition.
    if (upto > by || upto <= this.#uptoOf(text) + followingMax) return
    const mayWin = !author.held.covers(seq) && kind.aheadMs?.(winner.body, upto / stampsPerMs, text) !== 0
    this.#note(text, mayWin ? { upto, by, write } : { upto })
  }

  /** The write that should have won against the stamp `by`. */
  take(text: string, by: Stamp): RegisterWrite | undefined {
    const beaten = this.#byName.get(text)
    if (beaten?.by !== by) return undefined
    this.#byName.set(text, { upto: beaten.upto })
    return beaten.write
  }

  #uptoOf(text: string): Stamp {
    return this.#byName.get(text)?.upto ?? this.#othersUpto
  }

  #note(text: string, beaten: Beaten): void {
    const { replica } = this
    this.#byName.delete(text)
    this.#byName.set(text, beaten)
    if (this.#byName.size > namesMax) {
      const [oldest, { upto }] = this.#byName.entries().next().value as [string, Beaten]
      this.#byName.delete(oldest)
      this.#othersUpto = Math.max(this.#othersUpto, upto)
    }
    if (beaten.upto <= replica.clockSetback.beatenUpto) return
    replica.clockSetback.beatenUpto = beaten.upto
    replica.writer?.keepBeaten()
  }
}
