/**
 * Finds the items in which the lists of two hosts differ, in bytes that depend only on their number.
 *
 * Both ends send the same range of symbols (sketch-symbols.ts), and see the same XOR. So both decide
 * alike: they are done, send more symbols, or give up. Each end then takes its equal items as if the
 * peer had sent them, and sends the others. So a sketch lets a peer say nothing that a list could
 * not say.
 *
 * A collision would hide an item, and a third host can choose items of both lists. So the hashes are
 * salted with both hellos, which that host cannot know in advance.
 */
import { fromBase64, toBase64 } from '../../../base/base64.js'
import { must } from '../../wire/checks.js'
import type { Sketched } from '../../wire/message.js'
import type { Session } from '../session.js'
import { fewSymbols, hashesOf, isAmong, nextSize, peel, symbolDigits, symbolsOf, tallyBits, tallyOf } from './sketch-symbols.js'
import { digestOfLines } from './vector-digest.js'

export const sketchFeature = 'sketch'

/** With fewer authors, a signed store's lists cost less than waiting for a sketch. */
export const sketchAuthorsMin = 8

/** The same for an unsigned store, which has only its vector, with shorter entries. */
export const unsignedAuthorsMin = 64

/** 8 kB, or 2 s at 32 kbit/s. */
const messageSymbolsMax = 512

/** This host's items, by whether the peer has them. With `isEqual`, both lists are the same. */
export type Compared<Item> = { equal: Item[]; differing: Item[]; isEqual: boolean }

type OwnList<Item> = {
  readonly items: readonly Item[]
  readonly hashes: Int32Array
  readonly tally: number[]
  symbols: Uint8Array
}

export class Sketch<Item> {
  /** Null unless the comparison is under way. */
  private ours: OwnList<Item> | null = null
  /** The peer's symbols so far, in base64. The first may come before this host begins. */
  private theirSums = ''
  private theirTally: number[] | undefined = undefined
  private readonly unsent: Sketched[] = []

  constructor(
    private readonly session: Session,
    /** The number of symbols that both ends send before they next decide; 0 once they are done. */
    private size: number,
    private readonly done: (result: Compared<Item>) => void
  ) {}

  /** Whether symbols are still to be sent or received. */
  get isBusy(): boolean {
    return this.isWaiting || this.hasUnsent
  }

  get hasUnsent(): boolean {
    return this.unsent.length > 0
  }

  /** Whether this host has begun, and the peer has still to send symbols. */
  get isWaiting(): boolean {
    return this.ours !== null
  }

  /** Schedules the first symbols. No two items may have the same line, or they would cancel out. */
  begin(items: readonly Item[], lineOf: (item: Item) => string): void {
    const hashes = hashesOf(items.map(lineOf), this.salt())
    this.ours = { items, hashes, tally: tallyOf(hashes), symbols: new Uint8Array(0) }
    this.extend(this.ours)
    this.decide()
  }

  /** Returns the fields of the next message; undefined if there is none now. */
  takeUnsent(): Sketched | undefined {
    return this.unsent.shift()
  }

  /** @throws GossipError `ERR_FRAME` for symbols that are cut or not due, or a wrong or missing tally. */
  receive({ sums, tally }: Sketched): void {
    const dueDigits = this.size * symbolDigits - this.theirSums.length
    must(sums !== '' && sums.length % symbolDigits === 0 && sums.length <= dueDigits, 'sums')
    must(tally === undefined || tally.length === 1 + tallyBits, 'tally')
    this.theirSums += sums
    this.theirTally ??= tally
    must(this.size < fewSymbols || this.theirTally !== undefined, 'tally')
    this.decide()
  }

  private salt(): string {
    const { hello, handshake, peer } = this.session
    const hellos = [[hello.ours?.digest, handshake?.nonce], [peer?.greeting.digest, peer?.greeting.nonce]]
    return digestOfLines(hellos.map(([digest, nonce]) => `${digest} ${nonce ?? ''}\n`))
  }

  /** Computes `size` symbols, and schedules the new ones in messages that fit a frame. */
  private extend(ours: OwnList<Item>): void {
    const sentBytes = ours.symbols.length
    ours.symbols = symbolsOf(ours.hashes, this.size)
    const sums = toBase64(ours.symbols.subarray(sentBytes))
    const fitting = Math.floor(this.session.replica.limits.batchBytes / symbolDigits)
    const digits = symbolDigits * Math.max(fewSymbols, Math.min(messageSymbolsMax, fitting))
    if (this.size === fewSymbols) this.unsent.push({ sums, tally: ours.tally })
    else for (let at = 0; at < sums.length; at += digits) this.unsent.push({ sums: sums.slice(at, at + digits) })
  }

  /** Ends the round, if both ends' symbols are complete. */
  private decide(): void {
    const ours = this.ours
    if (ours === null || this.theirSums.length < this.size * symbolDigits) return
    const found = peel(ours.symbols, fromBase64(this.theirSums))
    this.size = found === null ? this.nextSize(ours.tally) : 0
    if (this.size > 0) this.extend(ours)
    else this.finish(ours, found)
  }

  private nextSize(tally: readonly number[]): number {
    return nextSize(this.size, tally, this.theirTally ?? [])
  }

  /** If both ends have given up, `found` is null, and all items count as differing. */
  private finish({ items, hashes }: OwnList<Item>, found: Float64Array | null): void {
    this.ours = null
    this.theirSums = ''
    const result: Compared<Item> = { equal: [], differing: [], isEqual: found?.length === 0 }
    items.forEach((item, i) => {
      if (found === null || isAmong(found, hashes, i)) result.differing.push(item)
      else result.equal.push(item)
    })
    this.done(result)
  }
}
