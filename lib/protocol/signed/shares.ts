/**
 * Counts the bytes and lives of each identity, and decides whether a change fits its share.
 *
 * A share counts no seals, because a relay chooses which seals a host gets. A full share refuses
 * changes, and never drops any. A share also bounds the work of its changes (comparisons.ts).
 */
import { spareFor } from '../../base/limits.js'
import type { Kind } from '../kinds/kind.js'
import type { Author } from '../log/author.js'
import type { Cell } from '../log/cells.js'
import { noRow, type Change } from '../log/change.js'
import { isMarkerKind } from '../log/marker-names.js'
import type { Name } from '../log/names.js'
import type { Incoming } from '../replica/incoming.js'
import { growth, weightOf, type Ahead, type QuotaBound } from '../replica/quota.js'
import type { Replica } from '../replica/replica.js'
import { Comparisons, type Debt } from './comparisons.js'
import { identityIn, type Identity } from './identity.js'
import { cellsOfLives, viewOf } from './identity-view.js'

/** This host's writes stop at this part of a share. The rest is for devices that are offline. */
const writtenPart = 3 / 4

/** Comparing a set's body of this weight costs about as much as visiting a cell. */
const comparedBytes = 256

type Share = Debt & {
  bytes: number
  /** The bytes of each author that the log remembers. */
  readonly lives: Map<Author, number>
  /** The last `Name.summary` of the identity's cells; null once a cell at an empty part has changed. */
  summary: { id: number; value: unknown } | null
}

const emptyShare = (): Share => ({ bytes: 0, lives: new Map(), summary: null, owed: 0, owedAt: 0 })

export class Shares {
  /** Begins the message of a write that does not fit, before the limit. */
  readonly holder = 'this identity may write up to three quarters, and remove up to the whole, of'
  /** The received change that is being accepted; null during a write. */
  #arriving: Incoming | null = null
  readonly #shares = new Map<Identity, Share>()
  readonly #comparisons = new Comparisons(this.replica)
  /** The last lookup. Consecutive changes mostly have the same author. */
  #last: { author: Author; share: Share } | null = null

  constructor(private readonly replica: Replica, private readonly identity: Identity) {}

  /** The authors of an identity. */
  livesOf(identity: Identity): Author[] {
    return [...this.#shareOf(identity).lives.keys()]
  }

  identities(): Identity[] {
    return [...this.#shares.keys()]
  }

  usage(): Map<Identity, number> {
    return new Map([...this.#shares].filter(([, { bytes }]) => bytes > 0).map(([identity, { bytes }]) => [identity, bytes]))
  }

  /** Shows a name with the cells of one identity. */
  viewOf(name: Name, identity: Identity): Name {
    const share = this.#shareOf(identity)
    const { log } = this.replica
    // One deletion asks for all cells of a set many times.
    let listed = { at: -1, cells: [] as Cell[] }
    const cellsOf = (one: Name, part?: string): Cell[] => {
      if (one !== name || part !== undefined) return this.#cellsOf(share, one, part)
      if (listed.at !== log.end + log.drops) listed = { at: log.end + log.drops, cells: this.#cellsOf(share, one, part) }
      return listed.cells.slice()
    }
    return viewOf(name, cellsOf, (one, make) => {
      if (share.summary?.id !== one.id) share.summary = { id: one.id, value: make(this.#cellsOf(share, one, '')) }
      return share.summary.value as ReturnType<typeof make>
    })
  }

  /** Call after a cell was stored or dropped. */
  count({ author, part }: Change): void {
    if (this.#last?.author !== author) {
      const identity = identityIn(author.id)
      this.#last = { author, share: this.#shares.get(identity) ?? emptyShare() }
      this.#shares.set(identity, this.#last.share)
    }
    const { share } = this.#last
    share.bytes += author.bytes - (share.lives.get(author) ?? 0)
    share.lives.set(author, author.bytes)
    if (part === '') share.summary = null
  }

  forget(author: Author): void {
    const identity = identityIn(author.id)
    const { lives } = this.#shareOf(identity)
    this.#last = null
    if (lives.delete(author) && lives.size === 0) this.#shares.delete(identity)
  }

  /**
   * Runs `accept`, during which `exceeded` may be asked about that change. Refuses the change
   * instead while its identity has caused too many comparisons.
   */
  judge<Result>(change: Incoming, accept: () => Result): Result | 'share' {
    const { author, from } = change
    const [comparisons, share] = [this.#comparisons, this.#shareOfAuthor(author)]
    const { made } = comparisons
    // Nobody asks again for the lines of an import.
    const isBounded = from !== 0 && !author.id.startsWith(this.identity)
    if (isBounded && comparisons.isExceeded(share)) return 'share'
    this.#arriving = change
    const result = accept()
    this.#arriving = null
    if (isBounded) comparisons.charge(share, made)
    return result
  }

  /** Takes the place of `Quota.exceeded`. Removals may use the last quarter, and a spare at peers. */
  exceeded(
    kind: Kind,
    author: Author,
    text: string,
    part: string,
    body: unknown,
    old: Change | undefined,
    ahead: Ahead
  ): QuotaBound | null {
    const more = growth(kind, text, part, old?.body, body)
    if (more <= 0) return null
    const { log, limits, own, quota } = this.replica
    const { bytes, lives } = this.#shareOfAuthor(author)
    const removes = kind.removes?.(body) === true || body === kind.empty || isMarkerKind(kind.kind)
    const maxOf = (
      max: number
    ): number => (author === own ? max * (removes ? 1 : writtenPart) : max + (removes ? spareFor(max) : 0))
    if (!lives.has(author) && lives.size >= maxOf(limits.livesMax)) return 'livesMax'
    const passed = (added: number): QuotaBound | null => {
      if (bytes + added > maxOf(limits.authorBytesMax)) return 'authorBytesMax'
      if (author.id.startsWith(this.identity)) return null
      if (old === undefined && log.size >= maxOf(limits.cellsMax)) return 'cellsMax'
      return quota.bytes + added > maxOf(limits.bytesMax) ? 'bytesMax' : null
    }
    if (passed(ahead.bytes + more) === null) return null
    const net = more - this.freedBy(kind, author, text, part, body, old)
    return net <= 0 ? null : passed(ahead.bytes + net)
  }

  /** The bytes of the cells that a change would supersede, perhaps including its own. */
  private freedBy(kind: Kind, author: Author, text: string, part: string, body: unknown, old: Change | undefined): number {
    const found = this.replica.log.names.find(kind.kind, text)
    if (found === undefined || kind.superseded === undefined) return 0
    const { seq, expire } = this.#arriving?.author === author ? this.#arriving : { seq: author.held.have + 1, expire: 0 }
    const name = this.viewOf(found, identityIn(author.id))
    const gone = kind.superseded({ author, seq, name, part, expire, body, arrival: 0, from: 0, row: old?.row ?? noRow })
    return gone.reduce((bytes, cell) => bytes + weightOf(this.replica.kind(cell.name.kind), cell), 0)
  }

  #shareOf(identity: Identity): Share {
    return this.#shares.get(identity) ?? emptyShare()
  }

  #shareOfAuthor(author: Author): Share {
    return this.#last?.author === author ? this.#last.share : this.#shareOf(identityIn(author.id))
  }

  #cellsOf({ lives }: Share, name: Name, part: string | undefined): Cell[] {
    const { cells, visited } = cellsOfLives(lives, name, part)
    const kind = this.replica.kind(name.kind)
    const weight = name.kind === 'set' ? cells.reduce((sum, { body }) => sum + kind.weight(body), 0) : 0
    this.#comparisons.add(visited + Math.floor(weight / comparedBytes))
    return cells
  }
}
