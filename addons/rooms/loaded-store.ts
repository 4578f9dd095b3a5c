/**
 * Loads a room's store from its journal, and closes it again. A load is not a start: the store goes
 * on as if it had stayed open.
 *
 * Of the rooms' code, only this file, room-session.ts and the folder `loads` see the inside of a replica.
 */
import { misuse } from '../../lib/base/errors.js'
import type { Slicer } from '../../lib/base/slices.js'
import { realTime } from '../../lib/base/time.js'
import { authorityOf, type Authorize } from '../../lib/host/core/authorize.js'
import type { Core } from '../../lib/host/core/core.js'
import { promiseOf } from '../../lib/host/core/journal-closer.js'
import { handshakesOf, type Key } from '../../lib/host/core/key.js'
import type { LoadOptions } from '../../lib/host/core/loader.js'
import { chosenStamps, sessionOptions, type CoreOptions } from '../../lib/host/core/options.js'
import { quoteAnswers } from '../../lib/host/store/deletion.js'
import { skewedRegisters } from '../../lib/host/store/repairs/skewed-registers.js'
import { ownWrites } from '../../lib/protocol/sync/own-writes.js'
import { digestOf } from './loads/digest.js'
import type { HostClock } from './loads/host-clock.js'
import { SlicedLoader } from '../journal/sliced-loader.js'
import { StartState } from './loads/start-state.js'
import { RoomSession, type RoomSessionOptions } from './room-session.js'
import { rekey } from '../../lib/protocol/sync/access/rekey.js'

export { emptyDigest } from './loads/digest.js'
export { HostClock } from './loads/host-clock.js'
export type { StartState }

/**
 * What a load takes over from the host. `startState` is from the last close of the same room.
 * `checkRead` may refuse the journal by throwing, after it was read and before it is written.
 */
export type BeforeLoad = { startState: StartState | undefined; clock: HostClock; checkRead?: () => void }

/** What a closed store leaves. After a `failure` of its journal, it has no start state, and the digest is ''. */
export type AfterClose = { digest: string; startState: StartState | undefined; failure: Error | null }

/**
 * Creates a core, and loads `options.journal` in slices. If that fails, it closes the journal.
 *
 * Rejects like `createStore`, and with `ERR_OPTION` for an option that a room cannot have.
 */
export async function loadStore(
  create: (options: CoreOptions) => Core,
  options: CoreOptions,
  before: BeforeLoad
): Promise<LoadedStore> {
  try {
    checkFitForRooms(options)
    const loader = new SlicedLoader(options.time ?? realTime, before.checkRead)
    const sliced: LoadOptions = { ...options, loader }
    const core = create(sliced)
    before.startState?.continueAlarms(core)
    // The room learns only after its load whom it expects, so the sweep decides on its unsent writes.
    core.replica.unsent.isWaiting = () => true
    return await before.clock.slicer.run(loader.load(() => new LoadedStore(core, before, options)))
  } catch (error) {
    // The first error says more than a failure to close.
    await promiseOf((done) => options.journal?.close(done)).catch(() => {})
    throw error
  }
}

/** Whether a room's journal lacks a write of this host. Peers resend all other changes. */
export function hasUnstoredWrites(core: Core): boolean {
  return core.replica.writer?.hasUnstoredWrites === true
}

/** Refuses the features that need a host to run all the time. */
function checkFitForRooms({ kinds, expect }: CoreOptions): void {
  if (Array.isArray(kinds) && kinds.some((one: { kind?: unknown } | null) => one?.kind === 'budget')) {
    throw misuse(
      'a room cannot have budgets, because other hosts could not get a share while the room is closed: keep them in a store of their own'
    )
  }
  if (expect === 'all') throw misuse("a room has no list of members, so it cannot expect 'all': name the hosts")
}

/** A room's store while it is in memory. Create it with `loadStore`. */
export class LoadedStore {
  /** Whether the journal had no data. */
  readonly wasEmpty: boolean
  /** The last digest, and the `version` of the log that it describes. */
  #known: { digest: string; version: number } | null = null
  #closing: Promise<AfterClose> | null = null
  /** The host's, so that many rooms block the event loop no longer than one. */
  readonly #slicer: Slicer

  /** Call it in the turn in which the journal's load ends, before the first sweep. */
  constructor(
    readonly core: Core,
    before: BeforeLoad,
    private readonly options: Pick<CoreOptions, 'roomDigest' | 'stamps' | 'limits'>
  ) {
    const { startState, clock } = before
    this.wasEmpty = this.isEmpty
    this.#slicer = clock.slicer
    this.trustClock(clock)
    if (startState?.fits(core) === true) startState.continueStart(core)
    // A store does these repairs, but a room mostly replicates without one.
    core.attach(skewedRegisters(core))
    core.attach(quoteAnswers(core))
    core.journalCloser.finishWith(() => this.scrub())
  }

  /** The bytes that count toward `bytesMax`. */
  get bytes(): number {
    return this.core.replica.quota.bytes
  }

  get isEmpty(): boolean {
    return this.core.replica.log.size === 0
  }

  /** Whether the room waits for its peers' data, for clients here or at a peer. */
  get isAwaiting(): boolean {
    return this.core.replica.sessions.awaiting !== null
  }

  /** Returns the core's open sessions with a host, for use as keys. */
  sessionsWith(host: string): readonly object[] {
    return this.core.replica.sessions.with(host)
  }

  /** Whether a peer whose name passes `test` has caught up. Peers on this device do not count. */
  hasSyncedPeer(test: (name: string) => boolean): boolean {
    for (const { state, isHidden, synced, options, name } of this.core.replica.sessions) {
      if (state === 'open' && !isHidden && synced && options.isLocal !== true && test(name)) return true
    }
    return false
  }

  /** Whether this host has ever written to the room. */
  get hasOwnWrites(): boolean {
    return !ownWrites(this.core.replica).isEmpty
  }

  /** Whether the room keeps writes of this host that are over, until it has been in sync with a peer. */
  get hasKeptWrites(): boolean {
    const { lifetimes, own, unsent } = this.core.replica
    return lifetimes.size > 0 && own.series.last(({ name }) => lifetimes.isOver(name) && unsent.keeps(name)) !== undefined
  }

  /** Whether the journal has deleted values, which a close removes. */
  get hasDeleted(): boolean {
    return this.core.replica.writer?.scrubber.hasDeleted === true
  }

  get isUnwritable(): boolean {
    return !this.core.replica.isWritable
  }

  /**
   * Resolves with the digest of the live cells, which it computes in slices. The digest '' equals
   * nothing. It results if the cells change meanwhile, or some writes are unconfirmed.
   */
  async digest(): Promise<string> {
    const { replica } = this.core
    if (this.hasUnconfirmedWrites) return ''
    // A group's encryption hides the cells from peers, so their checksum must not leave either.
    if (this.options.roomDigest === 'vector' || this.core.encryption !== undefined) return this.vectorDigest()
    const version = this.#version
    if (this.#known?.version !== version) this.#known = { digest: await this.#slicer.run(digestOf(replica)), version }
    return this.#version === version ? this.#known.digest : ''
  }

  /** The digest if it needs no work, as at a pub. It is '' elsewhere, and while the journal lacks a change. */
  get presentDigest(): string {
    const { encryption, replica, replica: { log, writer } } = this.core
    const isKnown = this.options.roomDigest === 'vector' && encryption === undefined && !this.hasUnconfirmedWrites
    return isKnown && writer?.keeps(log) ? replica.digest ?? '' : ''
  }

  /** Replaces the option `authorize`, and applies it to all peers and clients. */
  setAuthorize(authorize: Authorize = () => true): void {
    this.core.replica.accessControl.setAuthorize(authorityOf(authorize, this.core))
    this.core.reauthorize()
  }

  /** Like `rekey`, but can also add or remove the key. */
  setKey(key: Key | readonly Key[] | undefined): void {
    rekey(this.core.replica, key === undefined ? null : handshakesOf(key, this.core.random))
  }

  /** Calls `tell` for each change that is stored, in the middle of the write. `tell` must not throw. */
  onNews(tell: () => void): void {
    this.core.attach({ change: () => tell() })
  }

  /**
   * With `isWhole`, the session is not caught up while rights or follows keep a change from the peer.
   *
   * @throws GossipError like `createStream` of a store.
   */
  createSession({ id, isLocal, isToServer, onEnd }: RoomSessionOptions, isWhole: boolean): RoomSession {
    // A group's encryption hides the stamps from the server.
    const hasCheckedStamps = isToServer && this.core.encryption === undefined && chosenStamps(this.options) === undefined
    // A room's visitors may be web pages, whatever carries them.
    const isPublic = !isToServer && !isLocal
    const options = { ...sessionOptions({}), id, isLocal, hasCheckedStamps, isPublic }
    const { session, stream } = this.core.open(options, { onEnd, isInRoom: true })
    return new RoomSession(this.core, session, stream, isWhole)
  }

  /** Closes the core, which first sends its peers what they lack. Never rejects. */
  close(): Promise<AfterClose> {
    this.#closing ??= this.core.close().then(
      async () => ({ startState: new StartState(this.core), digest: await this.digest(), failure: null })
    ).catch((failure: Error) => ({ digest: '', startState: undefined, failure }))
    return this.#closing
  }

  /** A restored host can repeat a lost change exactly, so such writes must meet a peer in any case. */
  private get hasUnconfirmedWrites(): boolean {
    return this.core.replica.unconfirmed?.hasWrites === true
  }

  /** Rises whenever a cell is written or dropped. */
  get #version(): number {
    const { end, drops } = this.core.replica.log
    return end + drops
  }

  /** The digest of a hello, for hosts whose cells differ although their vectors are equal. */
  private async vectorDigest(): Promise<string> {
    const { encryption, replica } = this.core
    const version = this.#version
    const isSettled = await encryption?.isSettled() ?? true
    return isSettled && this.#version === version ? replica.digest ?? '' : ''
  }

  private trustClock(clock: HostClock): void {
    const { clockSetback, writer } = this.core.replica
    clockSetback.watchedSince(clock.steadySince())
    writer?.aside.removeEnded()
  }

  /**
   * Removes deleted values from the disk. A store does that within `scrubMs`, which a load seldom
   * lasts. If it fails, the next load finds the values, and tries again.
   */
  private async scrub(): Promise<void> {
    const { writer } = this.core.replica
    if (writer?.isScrubDue !== true) return
    await promiseOf((done) => writer.scrubber.scrubNow(done)).catch((error: unknown) => void this.core.emitError(error))
  }
}
