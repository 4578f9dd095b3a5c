/**
 * Keeps this host's stay at one place: writes the heartbeats, and leaves. Nothing here throws.
 *
 * 1. All stores of a host share the stay. The latest call of `here` that has not ended counts.
 * 2. Heartbeats need a connected peer that does not refuse them. Leaving needs none.
 * 3. A hidden tab begins no stay: it may have borrowed a spare journal, which has another host.
 * 4. A page with a journal writes nothing at `pagehide`. The browser grants it one more transaction
 *    at most, which the application may need, and peers would not receive the write in time.
 * 5. Readers with another clock need two heartbeats (heard-stays.ts), so a new stay's second comes soon.
 * 6. A peer does not forward what has expired by its clock. While all peers say so of the heartbeats,
 *    these get ever later expiries. A new peer may have another clock, so it gets a new stay.
 */
import { GossipError, isGossipError, shown } from '../../../lib/base/errors.js'
import type { Json } from '../../../lib/base/json.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { ignore } from '../../../lib/base/pull.js'
import { warn } from '../../../lib/base/warn.js'
import type { BasicStore, Port } from '../port.js'
import { lifeMs, stayName } from './names.js'
import type { LatestStays } from './latest-stays.js'

declare const globalThis: Partial<EventTarget> & { document?: { hidden: boolean } }

/** Browsers run the timers of a long-hidden tab once a minute. */
const beatMs = 60_000

/** The pause before a stay's second heartbeat, and after each one that has got a later expiry. */
const repeatMs = 1_000

/** The time that is added to expiries doubles from the first to the last, which is over a day. */
const [leadMsMin, leadMsMax] = [480_000, 256 * 480_000]

/** A peer does not say which change it refused. By this time it has acknowledged the others. */
const answerMs = 5_000

const pageEvents = ['pagehide', 'pageshow', 'visibilitychange']

/**
 * One call of `here`. `text` is `who` as JSON. The calls that have not left form a linked list, so
 * that one leaves without a search.
 */
type Call = { store: BasicStore; text: string; older: Call | undefined; newer: Call | undefined }

export class OwnStay {
  /** The stay's register; empty before the first call. */
  name = ''
  #latest: Call | undefined
  /** Whether `name` was never written. */
  #isNameNew = false
  /** Whether the last heartbeat was left out. */
  #isOwed = false
  #isRefused = false
  #isPageGone = false
  /** How much later than usual the heartbeats expire. */
  #leadMs = 0
  readonly #reportedCodes = new Set<string>()
  #cancelTimer: () => void = ignore
  #stopListening: () => void = ignore

  constructor(
    private readonly port: Port,
    private readonly place: string,
    readonly visitor: string,
    private readonly stays: LatestStays,
    private readonly onChange: () => void
  ) {}

  /** This host's `who` as JSON; null while it is not here. */
  get text(): string | null {
    return this.#latest?.text ?? null
  }

  /** Adds a call, and returns a function that ends it. Closing the store ends it too. */
  add(store: BasicStore, text: string): () => void {
    const call: Call = { store, text, older: this.#latest, newer: undefined }
    const end = (): void => {
      store.lastWrites.delete(end)
      this.#remove(call)
    }
    store.lastWrites.add(end)
    if (call.older === undefined) this.#listen()
    else call.older.newer = call
    this.#latest = call
    this.#beat()
    return end
  }

  #remove(call: Call): void {
    const { older, newer } = call
    if (older !== undefined) older.newer = newer
    if (newer !== undefined) newer.older = older
    call.older = undefined
    call.newer = undefined
    if (call !== this.#latest) return
    this.#latest = older
    if (older !== undefined) return this.#beat()
    this.#cancelTimer()
    this.#stopListening()
    this.#leave(call.store)
    this.onChange()
  }

  #beat(): void {
    const call = this.#latest
    if (call === undefined) return
    this.#reviewIn(beatMs)
    this.#chooseName()
    this.onChange()
    this.#isOwed = !this.#canBeat
    if (this.#isOwed) return
    if (this.#isNameNew) this.#repeatSoon()
    this.#isNameNew = false
    const expire = this.port.clock() + lifeMs + this.#leadMs
    this.#tryWrite(call.store, () => call.store.register(this.name).write(parseJson(call.text) as Json, { expire }))
  }

  get #canBeat(): boolean {
    if (this.#isPageGone || this.#isRefused) return false
    if (this.#isNameNew && globalThis.document?.hidden === true) return false
    return this.port.hasConnectedPeer
  }

  /** Continues this host's live stay, also one from before a reload. */
  #chooseName(): void {
    if (this.#leadMs > 0 && this.port.expiryOf(this.name) !== null) return
    const live = this.stays.latestDated(this.visitor)
    if (live === undefined && this.#isNameNew) return
    this.name = live ?? stayName(this.visitor, this.port.clock())
    this.#isNameNew = live === undefined
  }

  #leave(store: BasicStore): void {
    const register = store.register(this.name)
    if (register.value !== undefined) this.#tryWrite(store, () => register.clear({ expire: register.expire ?? undefined }))
  }

  #reviewIn(ms: number): void {
    this.#cancelTimer()
    this.#cancelTimer = this.port.time.after(ms, () => this.#review(), true)
  }

  /** Repeats the heartbeat soon. If peers have refused it, waits for the usual review, because they may still accept it. */
  #repeatSoon(): void {
    this.#cancelTimer()
    this.#cancelTimer = this.port.time.after(repeatMs, () => {
      if (this.port.deliveryOf(this.name) === 'refused') this.#reviewIn(beatMs - repeatMs)
      else this.#review()
    }, true)
  }

  #review(): void {
    const delivery = this.port.deliveryOf(this.name)
    const isTooEarly = delivery === 'expired' && this.#leadMs < leadMsMax
    if (isTooEarly) this.#leadMs = 2 * this.#leadMs || leadMsMin
    if (delivery !== 'unknown') this.#isRefused = delivery === 'refused'
    if (this.#isRefused) {
      const remedy = 'The event refused has the reason: allow writes at that place, free space, or correct the clock.'
      this.#report(this.#latest?.store, 'ERR_RIGHT', `its peers refuse the heartbeats, which have stopped. ${remedy}`)
    }
    this.#beat()
    if (isTooEarly && this.#latest !== undefined) this.#repeatSoon()
  }

  #hearConnect(): void {
    this.#isRefused = false
    if (this.#leadMs === 0 || this.#latest === undefined) return
    this.#leadMs = 0
    this.#leave(this.#latest.store)
    this.#beat()
  }

  #hearObstacle(): void {
    if (this.#leadMs < leadMsMax && this.port.deliveryOf(this.name) === 'expired') this.#repeatSoon()
    // A heartbeat from a fast clock may be accepted before the next one is due.
    else if (!this.port.isOnlySkewed) this.#reviewIn(answerMs)
  }

  #listen(): void {
    const detach = this.port.watchPeers((event) => {
      if (event === 'connect') this.#hearConnect()
      if (event === 'obstacle') this.#hearObstacle()
      // A sync may bring a stay from before a restart, which would hide the present one.
      if (event === 'sync' && (this.#isOwed || this.stays.latestDated(this.visitor) !== this.name)) this.#beat()
    })
    for (const type of pageEvents) globalThis.addEventListener?.(type, this.#hearPage)
    this.#stopListening = () => {
      detach()
      for (const type of pageEvents) globalThis.removeEventListener?.(type, this.#hearPage)
      this.#isPageGone = false
      this.#leadMs = 0
    }
  }

  readonly #hearPage = ({ type }: Event): void => {
    if (type !== 'visibilitychange') this.#isPageGone = type === 'pagehide'
    const call = this.#latest
    if (this.#isPageGone && call !== undefined && !this.port.hasJournal) this.#leave(call.store)
    // The timer may have stood still, as in a frozen tab.
    if (!this.#isPageGone && globalThis.document?.hidden !== true) this.#beat()
  }

  #tryWrite(store: BasicStore, write: () => unknown): void {
    try {
      write()
    } catch (error) {
      if (!isGossipError(error)) return store.reportError(error)
      // These only say that the store, the group or the stay is ending.
      if (['ERR_CLOSED', 'ERR_LOCKED', 'ERR_EXPIRED'].includes(error.code)) return
      this.#report(store, error.code, error.message)
    }
  }

  /** Reports each code once. */
  #report(store: BasicStore | undefined, code: GossipError['code'], reason: string): void {
    if (this.#reportedCodes.has(code)) return
    this.#reportedCodes.add(code)
    const error = new GossipError(code, `others do not see this host at ${shown(this.place)}: ${reason}`)
    if (store?.emitError(error) !== true) warn(error.message)
  }
}
