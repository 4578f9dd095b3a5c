/**
 * Lists all that records and presence take from the core, beyond a store's calls. No other file of
 * this folder imports from `host` or `protocol`, or names the core; a test holds that.
 */
import type { Limits } from '../../lib/base/limits.js'
import type { HashKey } from '../../lib/base/siphash.js'
import type { Time } from '../../lib/base/time.js'
import type { Core } from '../../lib/host/core/core.js'
import type { PeerEvents } from '../../lib/host/core/events.js'
import { hiddenIdentitiesOf, type HiddenIdentities } from '../../lib/host/core/hidden-identities.js'
import { deletersOf, deliveryOf, registerExpiry, registerStamp, registerText } from '../../lib/host/core/inspect-registers.js'
import {
  acceptsStamp,
  cellReaderOf,
  scanRegisters,
  searchCostOf,
  searchRegisters,
  wakeLateSweep,
  writersOf,
  writesByIdentity
} from '../../lib/host/core/inspect-registers.js'
import type { ScannedRegister, SignedWrite, Sorter } from '../../lib/host/core/inspect-registers.js'
import { hasJournal, isSigned } from '../../lib/host/core/inspect.js'
import { unforeseenKey } from '../../lib/host/core/random-ids.js'
import { watchExpiringWrites, type ExpiringWrite } from '../../lib/host/core/watch-expiring-writes.js'
import { watchNames } from '../../lib/host/core/watch-names.js'
import type { BasicStore } from '../../lib/host/store/basic-store.js'
import { identityIn, type Identity } from '../../lib/protocol/signed/identity.js'

export { hexOf } from '../../lib/host/core/random-ids.js'
export { deleteName } from '../../lib/host/store/deletion.js'
export { together } from '../../lib/host/store/dry-run.js'
export type { Until } from '../../lib/host/store/handles/handle.js'
export { rewriteRegister, writeRegisters } from '../../lib/host/store/register-rewrite.js'
export { StampClock, stampsPerMs, type Stamp } from '../../lib/protocol/kinds/hybrid-clock.js'
export { copyOf, scanSteps } from '../../lib/protocol/log/name-scan.js'
export { isServerName } from '../../lib/protocol/log/server-names.js'
export { transientSuffix } from '../../lib/protocol/log/transient.js'
export { identityIn, ownerOf } from '../../lib/protocol/signed/identity.js'
export type { BasicStore, ExpiringWrite, Identity, ScannedRegister, SignedWrite, Sorter }

/** Two independent keys, because one hash has only 32 bits. */
export type HashSecret = readonly [HashKey, HashKey]

/** One host, as records see it. The calls on registers are those of inspect-registers.ts. */
export class Port {
  readonly host: string
  /** Null unless the store is signed. */
  readonly identity: Identity | null
  readonly hidden: HiddenIdentities
  readonly limits: Limits
  readonly time: Time
  readonly clock: () => number
  readonly random: (() => number) | undefined
  /** Keys the hashes of indexes. It is never stored or sent, and does not come from the option `random`. */
  readonly hashSecret: HashSecret = [unforeseenKey(), unforeseenKey()]
  readonly #core: Core

  constructor(core: Core) {
    this.#core = core
    this.host = core.host
    this.identity = isSigned(core) ? identityIn(core.host) : null
    this.hidden = hiddenIdentitiesOf(core)
    this.limits = core.limits
    this.time = core.time
    this.clock = core.clock
    this.random = core.random
  }

  /** Whether registers have `extend`. */
  get canExtend(): boolean {
    return this.identity === null
  }

  /** Whether a peer refuses stamps of this host as too far ahead, and nothing else. */
  get isOnlySkewed(): boolean {
    const codes = this.#core.streams.peers().flatMap(({ refusedByPeer }) => Object.keys(refusedByPeer))
    return codes.length > 0 && codes.every((code) => code === 'skew')
  }

  get hasJournal(): boolean {
    return hasJournal(this.#core)
  }

  get hasConnectedPeer(): boolean {
    const { streams, coherence: { joining, expected } } = this.#core
    return streams.peers().length > 0 || [...joining.keys()].some((host) => expected.has(host))
  }

  get searchCost(): ReturnType<typeof searchCostOf> {
    return searchCostOf(this.#core)
  }

  /**
   * Makes the core report expired registers in a moment, if its timer is late. It calls no
   * listener. So after a machine has slept, the first read of a list or view can still show expired
   * rows.
   */
  checkExpiry(): void {
    wakeLateSweep(this.#core)
  }

  search(text: string): Iterable<string[]> {
    return searchRegisters(this.#core, text)
  }

  scan(prefix: string, offset: number, sorter?: Sorter): Iterable<ScannedRegister[]> {
    return scanRegisters(this.#core, prefix, offset, sorter)
  }

  cellReader(): ReturnType<typeof cellReaderOf> {
    return cellReaderOf(this.#core)
  }

  textOf(name: string): string | null {
    return registerText(this.#core, name)
  }

  stampOf(name: string): number {
    return registerStamp(this.#core, name)
  }

  acceptsStamp(name: string, stamp: number): boolean {
    return acceptsStamp(this.#core, name, stamp)
  }

  expiryOf(name: string): number | null {
    return registerExpiry(this.#core, name)
  }

  deletersOf(name: string): string[] {
    return deletersOf(this.#core, name)
  }

  writersOf(name: string): string[] {
    return writersOf(this.#core, name)
  }

  deliveryOf(name: string): ReturnType<typeof deliveryOf> {
    return deliveryOf(this.#core, name)
  }

  /** Calls `listener` in the middle of each write, deletion and expiry of a register. It must not throw. */
  watchRegisters(listener: (name: string) => void): void {
    watchNames(this.#core, (kind, name) => {
      if (kind === 'register') listener(name)
    })
  }

  watchExpiringWrites(listener: Parameters<typeof watchExpiringWrites>[1]): void {
    watchExpiringWrites(this.#core, listener)
  }

  /** Calls `listener` at each event about peers, and returns a function that stops this. It must not throw. */
  watchPeers(listener: (event: keyof PeerEvents) => void): () => void {
    return this.#core.attach({ notify: (event, ..._) => listener(event) })
  }

  reportError(error: unknown): void {
    this.#core.reportError(error)
  }
}

const ports = /* @__PURE__ */ new WeakMap<Core, Port>()

/** The stores of one host share their port. */
export function portOf(store: BasicStore): Port {
  const { core } = store
  const port = ports.get(core) ?? new Port(core)
  ports.set(core, port)
  return port
}

/** Only lists with editors call this. It is no method of `Port`, so that bundles without editors lack it. */
export function writesOf(store: BasicStore, name: string, counts: (identity: Identity) => boolean): SignedWrite[] {
  return writesByIdentity(store.core, name, counts)
}
