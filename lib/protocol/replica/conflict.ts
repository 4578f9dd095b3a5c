/**
 * Resolves conflicts: two different changes with the same author and seq. Also handles forged
 * changes, which name this host as their author although it did not write them.
 *
 * A conflict comes from a restored copy of a journal, from faulty memory, or from a forging peer.
 * If the changes are in different cells, both stay. In the same cell, the first one stays until an
 * audit (a comparison of checksums with a peer) finds the difference. Then every host keeps the one
 * that sorts higher by `compared` in lib/protocol/kinds/content-hash.ts. Only the author knows which one is real,
 * and writes that one again with a new seq.
 */
import { BoundedMap } from '../../base/bounded-map.js'
import { compared } from '../kinds/content-hash.js'
import type { Kind } from '../kinds/kind.js'
import type { Change } from '../log/change.js'
import type { Incoming } from './incoming.js'
import type { Replica } from './replica.js'

/**
 * No real author reaches this seq. Continuing above a forged seq this high would leave too few
 * seqs, so a new life begins instead.
 */
const seqsMax = Number.MAX_SAFE_INTEGER / 2

/** If a peer has changed a value this many times in a row, it will do so again. */
const rewritesMax = 3

/**
 * By the seq of a rewritten change: how often its value was rewritten. The counts outlive the audit
 * and its session, because after each rewrite all seems equal for a moment.
 */
const rewritesByAuthor = /* @__PURE__ */ new WeakMap<object, Map<number, number>>()

/** Few values are ever rewritten, but a peer could cause many. */
const countedMax = 1_000

export class Conflicts {
  constructor(private readonly replica: Replica) {}

  /** Whether a change that an audit brought replaces the one that its cell holds. */
  wins(kind: Kind, held: Change | undefined, { seq, expire, body }: Incoming): boolean {
    const { replica } = this
    if (held?.seq !== seq || !this.compares(kind)) return false
    const { part, name, author } = held
    const kept = kind.decode(body, part)
    const order = kept === undefined ? 0 : compared(kind, part, { expire, body: kept }, held)
    // After a memory fault, the cell may hold a change that all other hosts dropped as superseded.
    if (order < 0) replica.soon(() => replica.dropSuperseded(kind, held))
    if (author !== replica.own) return order > 0
    if (order === 0 || !replica.isWritable) return false
    const counts = rewritesByAuthor.get(author) ?? new BoundedMap<number, number>(countedMax)
    const rewrites = (counts.get(seq) ?? 0) + 1
    counts.delete(seq)
    rewritesByAuthor.set(author, counts.set(replica.nextSeq, rewrites))
    if (rewrites === rewritesMax) replica.listener.unrepaired?.(name.text)
    replica.write(kind, name.text, part, null, held.body)
    return false
  }

  /**
   * Handles a forged change that an audit brought: it names this host as its author.
   *
   * Other hosts hold the forged change. So this host writes the real content of that cell again,
   * with a higher seq, which supersedes the forgery everywhere.
   *
   * A new life begins instead if the change may be real and lost from the journal, or if few seqs
   * are left. It also begins if the forgery can be neither overwritten nor accepted. Returns whether
   * a new life began. The change then belongs to the previous life, which is another author, and
   * can be accepted.
   */
  answerForged(change: Incoming): boolean {
    const { kind, seq } = change
    const { replica, replica: { own } } = this
    if (!replica.isWritable || !this.compares(kind)) return false
    const canOverwrite = !this.mayBeReal(change) && seq < seqsMax
    // A forgery that stays is accepted when it next arrives, as if this host had dropped it. But if
    // another cell has its seq, this life would refuse the forgery for ever.
    if (!canOverwrite || (!this.overwrite(change) && own.liveAt(seq)?.from === 0)) replica.beginNewLife()
    return replica.own !== own
  }

  /**
   * Writes the real content of a cell above a forged seq. Returns false if another cell supersedes
   * that write, which then reaches no peer.
   */
  private overwrite({ kind, seq, text, part }: Incoming): boolean {
    const { replica, replica: { own, log } } = this
    own.held.raise(seq)
    const name = log.names.find(kind.kind, text)
    const body = name && (name.find(own, part)?.body ?? kind.blank?.(name, part, own.id, replica.nextSeq))
    return replica.write(kind, text, part, null, body ?? kind.empty).find(own, part) !== undefined
  }

  /**
   * Whether this host may have written a change before its restart. The journal may have lost it.
   * Or this host dropped its cell, and a peer has brought back an older content.
   */
  private mayBeReal(change: Incoming): boolean {
    const { kind, seq, text, part } = change
    const { own, resumed, timelines, dropped } = this.replica
    if (own !== resumed) return false
    if (timelines?.isOfOwnStart(change) !== true) return true
    return own.liveAt(seq) === undefined && dropped.mayHave(seq, kind.kind, text, part)
  }

  /** Whether audits cover a kind. For other kinds, no audit can have found a difference. */
  private compares({ kind }: Kind): boolean {
    return this.replica.log.checksums?.of(kind) !== undefined
  }
}
