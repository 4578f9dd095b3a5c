/**
 * Finds the items in which the lists of two hosts differ, at a cost that depends only on their number.
 *
 * Each item has a hash of 64 bits. A *symbol* is the XOR of some of these hashes, each with a check
 * word. Symbol `i` has about 2 / (i + 2) of the items. Both ends send the same range of symbols. In
 * the XOR of both, equal items cancel out. A symbol with one item left shows that item's hash. Taking
 * it out of its other symbols frees more. This is the rateless IBLT of Yang, Gilad and Alizadeh.
 *
 * Both ends see the same XOR, so both decide alike: they are done, send more symbols, or give up.
 * Each then takes its equal items as if the peer had sent them, and sends the others. So a sketch
 * lets a peer say nothing that a list could not say.
 *
 * A collision would hide an item, and a third host can choose items of both lists. So the hashes are
 * salted with both hellos, which that host cannot know in advance.
 */
import { fromBase64, toBase64 } from '../../base/base64.js'
import { hashOf } from '../../base/siphash.js'
import { scrambled } from '../log/hash-lanes.js'
import { countUpTo } from '../log/seq-set.js'
import { must } from '../wire/checks.js'
import type { Sketched } from '../wire/message.js'
import type { Session } from './session.js'
import { digestOfLines } from './vector-digest.js'

export const sketchFeature = 'sketch'

/** With fewer authors, the lists cost less than waiting for a sketch. An unsigned store has only one, with shorter items. */
export const sketchAuthorsMin = 8
export const unsignedAuthorsMin = 64

/** These numbers are part of the protocol. */
const [symbolBytes, symbolDigits] = [12, 16]
const tallyBits = 8

/** So many symbols find one changed item in 49 of 50 sessions. The tally comes with the last of them. */
export const fewSymbols = 8

const messageDigitsMax = 512 * symbolDigits

/** The result. With `isEqual`, the peer has no other items either. */
export type Compared<Item> = { equal: Item[]; differing: Item[]; isEqual: boolean }

export class Sketch<Item> {
  /** This host's items, two words of each one's hash, and its symbols; null unless the comparison is under way. */
  #ours: { items: readonly Item[]; hashes: Int32Array; tally: number[]; symbols: Uint8Array } | null = null
  #theirs: Sketched = { sums: '' }
  readonly #unsent: Sketched[] = []

  constructor(
    private readonly session: Session,
    /** The number of symbols that both ends send before they next decide; 0 once they are done. */
    private size: number,
    private readonly done: (result: Compared<Item>) => void
  ) {}

  /** Whether symbols are still to be sent or received. */
  get isBusy(): boolean {
    return this.#ours !== null || this.hasUnsent
  }

  get hasUnsent(): boolean {
    return this.#unsent.length > 0
  }

  /** Whether the peer has still to send symbols, once this host has begun. */
  get isWaiting(): boolean {
    return this.#ours !== null
  }

  begin(items: readonly Item[], lineOf: (item: Item) => string): void {
    const salt = new DataView(fromBase64(this.salt()).buffer)
    const [first, second] = [[salt.getInt32(0), salt.getInt32(4)], [salt.getInt32(8), salt.getInt32(12)]] as const
    const [hashes, ones] = [new Int32Array(2 * items.length), new Int32Array(tallyBits)]
    items.forEach((item, i) => {
      const line = lineOf(item)
      const a = hashes[2 * i] = hashOf(line, first)
      hashes[2 * i + 1] = hashOf(line, second)
      for (let bit = 0; bit < tallyBits; bit += 1) ones[bit] = (ones[bit] as number) + ((a >> bit) & 1)
    })
    const tally = [items.length, ...Array.from(ones, (count) => 2 * count - items.length)]
    this.#ours = { items, hashes, tally, symbols: new Uint8Array(0) }
    this.#extend()
    this.#decide()
  }

  /** Returns the fields of the next message; undefined if there is none now. */
  takeUnsent(): Sketched | undefined {
    return this.#unsent.shift()
  }

  /** @throws GossipError `ERR_FRAME` for symbols that are not due, or a missing tally. */
  take({ sums, tally }: Sketched): void {
    const theirs = this.#theirs = { sums: this.#theirs.sums + sums, tally: this.#theirs.tally ?? tally }
    must(sums !== '' && theirs.sums.length <= this.size * symbolDigits, 'sums')
    must(this.size < fewSymbols || theirs.tally?.length === 1 + tallyBits, 'tally')
    this.#decide()
  }

  private salt(): string {
    const { hello, handshake, peer } = this.session
    const hellos = [[hello.ours?.digest, handshake?.nonce], [peer?.greeting.digest, peer?.greeting.nonce]]
    return digestOfLines(hellos.map(([digest, nonce]) => `${digest} ${nonce ?? ''}\n`))
  }

  /** Computes `size` symbols, and schedules the new ones. */
  #extend(): void {
    if (this.#ours === null) return
    const { hashes, tally, symbols: { length: sent } } = this.#ours
    const symbols = this.#ours.symbols = new Uint8Array(this.size * symbolBytes)
    const view = new DataView(symbols.buffer)
    for (let i = 0; i < hashes.length; i += 2) toggle(view, hashes[i] as number, hashes[i + 1] as number)
    const text = toBase64(symbols.subarray(sent))
    for (let at = 0; at < text.length; at += messageDigitsMax)
      this.#unsent.push({ sums: text.slice(at, at + messageDigitsMax), ...this.size === fewSymbols && { tally } })
  }

  #decide(): void {
    const { sums, tally: theirTally = [] } = this.#theirs
    if (this.#ours === null || sums.length < this.size * symbolDigits) return
    const { items, hashes, tally, symbols } = this.#ours
    const found = peel(fromBase64(sums).map((byte, i) => byte ^ (symbols[i] as number)))
    this.size = found === null ? nextSize(this.size, tally, theirTally) : 0
    if (this.size > 0) return this.#extend()
    this.#ours = null
    this.#theirs = { sums: '' }
    const result: Compared<Item> = { equal: [], differing: [], isEqual: found?.length === 0 }
    items.forEach((item, i) => {
      const isEqual = found !== null && !includes(found, idOf(hashes[2 * i] as number, hashes[2 * i + 1] as number))
      result[isEqual ? 'equal' : 'differing'].push(item)
    })
    this.done(result)
  }
}

/**
 * Returns how many symbols to have next; 0 if the lists cost less. That also bounds the rounds. Equal items add the
 * same to both tallies, and each other item adds 1 or -1. So the mean square of the gaps estimates their number.
 */
function nextSize(size: number, ours: readonly number[], theirs: readonly number[]): number {
  if (size < fewSymbols) return fewSymbols
  const [surplus = 0, ...gaps] = ours.map((count, i) => count - (theirs[i] as number))
  const estimate = Math.max(Math.abs(surplus), gaps.reduce((sum, gap) => sum + gap * gap, 0) / tallyBits)
  const next = Math.max(2 * size, Math.ceil(2 * estimate) + 8)
  return next > Math.min(ours[0] as number, theirs[0] as number) ? 0 : next
}

/** Puts a hash into its symbols, or takes it out. Adds their indexes to `touched`. */
function toggle(symbols: DataView, a: number, b: number, touched?: number[]): void {
  const check = checkOf(a, b)
  for (let i = 0, step = 1; i * symbolBytes < symbols.byteLength; step += 1) {
    const at = i * symbolBytes
    symbols.setInt32(at, symbols.getInt32(at) ^ a)
    symbols.setInt32(at + 4, symbols.getInt32(at + 4) ^ b)
    symbols.setInt32(at + 8, symbols.getInt32(at + 8) ^ check)
    touched?.push(i)
    const chance = (((scrambled(a + Math.imul(step, 0x9e3779b1)) ^ b) >>> 0) + 1) / 2 ** 32
    i = Math.max(i + 1, Math.ceil((i + 1.5) / Math.sqrt(chance) - 1.5))
  }
}

/** Returns the sorted ids of all hashes in some symbols; null if these are too few. Made-up symbols could yield hashes forever. */
function peel(bytes: Uint8Array): Float64Array | null {
  const [symbols, size] = [new DataView(bytes.buffer), bytes.length / symbolBytes]
  const [due, found] = [Array.from({ length: size }, (_, i) => i), [] as number[]]
  for (let i = due.pop(); i !== undefined && found.length < size; i = due.pop()) {
    const [a, b] = [symbols.getInt32(i * symbolBytes), symbols.getInt32(i * symbolBytes + 4)]
    if (symbols.getInt32(i * symbolBytes + 8) !== checkOf(a, b)) continue
    found.push(idOf(a, b))
    toggle(symbols, a, b, due)
  }
  return bytes.some((byte) => byte !== 0) ? null : Float64Array.from(found).sort()
}

/** The constant keeps an empty symbol from passing the check. */
const checkOf = (a: number, b: number): number => scrambled(a + scrambled(b ^ 0x70756c6c))

const idOf = (a: number, b: number): number => a * 2 ** 21 + (b >>> 11)

const includes = (ids: Float64Array, id: number): boolean => ids[countUpTo(id, ids.length, (i) => ids[i] as number) - 1] === id
