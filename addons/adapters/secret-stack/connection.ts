/**
 * Keeps a session open on one connection of secret-stack, for as long as the connection lasts.
 *
 * Each session runs in one *call* of the remote method `replicate`. The end that dialled makes the
 * first call. Whenever a session ends, it calls again, with backoff.
 *
 * The peer declines a call by ending it before the first frame. If it ends the call normally, that
 * means "not now". If it ends the call with an error, it lacks the plugin or has closed its store,
 * and the caller does not try again.
 *
 * The end that was dialled calls in only one case: it has answered "not now", and its store has
 * since become ready. The session then begins without waiting for the dialler's backoff.
 */
import { GossipError, isGossipError, shown } from '../../../lib/base/errors.js'
import { ignore, type Abort, type Source } from '../../../lib/base/pull.js'
import type { Core } from '../../../lib/host/core/core.js'
import { Backoff } from '../../dial/backoff.js'
import type { Session } from '../../../lib/protocol/sync/session.js'
import type { Frames, Rpc } from './peer-types.js'

/** The byes after which no session on this connection can work. */
const finalByes: ReadonlySet<string | null> = /* @__PURE__ */ new Set(['net', 'self'])

export type Problem = { code?: string; message: string }

/** What the connections of one plugin share, once its store is open. */
export type Host = {
  core: Core
  /** The plugin's name. */
  name: string
  delayMs: number
  random: () => number
  /**
   * The identities whose changes a peer does not get. The result is a new object after each change.
   * It is null until the blocks are known, and no session begins until then.
   */
  hiddenFrom(identity: string): ReadonlySet<string> | null
  /** Call after `awaited` of a connection has changed. */
  review(): void
  /** Makes known an error that the store has emitted. */
  warn: (error: Problem) => void
}

type Call = { isOurs: boolean; syncedAt: number; isFinal: boolean }

export class Connection {
  /** The name by which the store expects the peer: from a broken session until another is in sync. */
  awaited: string | null = null
  /** Null while the store opens. */
  #open: { host: Host; backoff: Backoff } | null = null
  readonly #calls = new Map<Session, Call>()
  #isClosed = false
  /** Whether a session should be open. */
  #isWanted = this.isDialler
  /** The peer's host name, once it has told it. */
  #peerName = this.rpc.id
  /** Cancels the next call; null if none is scheduled. */
  #cancelCall: (() => void) | null = null

  constructor(readonly rpc: Rpc, private readonly isDialler: boolean) {}

  /** Call once the store is open. */
  open(host: Host): void {
    this.#open = { host, backoff: new Backoff(host.core.limits, host.random) }
    this.call()
  }

  /** Returns this end of the peer's call. */
  answer(): Frames {
    this.#isWanted = true
    if (this.#open === null) return ended(true)
    // If both ends have called, the call of the dialler stays.
    const rivals = this.isDialler ? [] : [...this.#calls].filter(([, { isOurs }]) => isOurs)
    const stream = this.#begin(this.#open.host, false)
    for (const [session] of stream === null ? [] : rivals) session.close('duplicate')
    return stream ?? ended(true)
  }

  /** Call when a session with this peer's identity is in sync. */
  noteSync(now: number): void {
    for (const [{ synced }, call] of this.#calls) {
      if (!synced || call.syncedAt < Infinity) continue
      call.syncedAt = now
      this.#await(null)
    }
  }

  /** Replaces the sessions that hide other identities than they should now. */
  rehide(): void {
    const hidden = this.#open?.host.hiddenFrom(this.rpc.id)
    for (const session of [...this.#calls.keys()]) if (session.options.hidden !== hidden) session.close('duplicate')
  }

  /** Makes no more calls. Open sessions end with their connection, or with the store. */
  close(): void {
    this.#isClosed = true
    this.#cancelCall?.()
    this.#await(null)
  }

  /** Calls the peer, unless a session is open, or none is wanted. */
  call(): void {
    const host = this.#open?.host
    if (host === undefined || host.core.isClosed || this.#isClosed || !this.#isWanted || this.#calls.size > 0) return
    const ours = this.#begin(host, true)
    if (ours === null) return
    const theirs = (this.rpc[host.name] as { replicate(onEnd: () => void): Frames }).replicate(ignore)
    theirs.sink(ours.source)
    ours.sink(theirs.source)
  }

  #callAgain({ isOurs }: Call, { peer }: Session, error: Error | null): void {
    const isUnanswered = isOurs && peer === null && isGossipError(error) && error.code === 'ERR_HELLO'
    if (isUnanswered) whenPeerAnswers(this.rpc, () => this.#callLater())
    else this.#callLater()
  }

  #callLater(): void {
    if (this.#open === null || this.#isClosed || !this.isDialler) return
    const { host: { core }, backoff } = this.#open
    this.#cancelCall?.()
    this.#cancelCall = core.time.after(backoff.next(1), () => this.call(), true)
  }

  /** Creates a session. Returns its stream; null while the blocks are unknown, or the store has no space. */
  #begin(host: Host, isOurs: boolean): Frames | null {
    const { core, delayMs } = host
    const { id } = this.rpc
    const hidden = host.hiddenFrom(id)
    if (hidden === null) {
      this.#await(this.#peerName)
      return null
    }
    // Peers come and go, so none is expected to return.
    const options = { id, host: null, expected: false, send: true, receive: true, delayMs, hidden }
    const call: Call = { isOurs, syncedAt: Infinity, isFinal: false }
    try {
      const { session, stream } = core.open(options, { onEnd: (error) => this.#end(host, session, call, error) })
      this.#calls.set(session, call)
      const refuse = (reason: unknown): Error => {
        call.isFinal = true
        return refusal(id, host.name, reason)
      }
      return { source: stream.source, sink: (read) => stream.sink(onRefusal(read, refuse)) }
    } catch (error) {
      if (!isGossipError(error)) throw error
      core.emitError(error)
      host.warn(error)
      this.#await(this.#peerName)
      this.#callLater()
      return null
    }
  }

  #end({ core, warn }: Host, session: Session, call: Call, error: Error | null): void {
    const { peer, byeCode } = session
    this.#calls.delete(session)
    this.#peerName = peer?.host ?? this.#peerName
    if (this.#calls.size > 0 || core.isClosed) return
    const isDenied = isGossipError(error) && error.code === 'ERR_RIGHT'
    if (peer === null && byeCode !== null && isGossipError(error) && !isDenied) {
      warn({ code: error.code, message: `on the connection to ${this.rpc.id}: ${error.message}` })
    }
    if (call.isFinal || finalByes.has(byeCode)) {
      this.#isWanted = false
      return this.#await(null)
    }
    const isReplaced = byeCode === 'duplicate'
    if (core.time.now() >= call.syncedAt + (isReplaced ? 0 : core.limits.stableMs)) this.#open?.backoff.reset()
    this.#callAgain(call, session, error)
    if (isDenied) return this.#await(null)
    // muxrpc ends the calls of a connection before it reports the connection's end.
    if (error !== null || isReplaced || call.syncedAt === Infinity) core.time.soon(() => this.#await(this.#peerName))
  }

  #await(name: string | null): void {
    const isInSync = [...this.#calls.keys()].some(({ synced }) => synced)
    const awaited = this.#isClosed || isInSync || !this.#isWanted ? null : name
    if (awaited === this.awaited) return
    this.awaited = awaited
    this.#open?.host.review()
  }
}

/**
 * Calls `done` once the peer has answered a question, or its connection has closed. Use it after an
 * unanswered call: every further call counts as activity, so secret-stack would keep a dead connection.
 */
export function whenPeerAnswers(rpc: Rpc, done: () => void): void {
  if (typeof rpc.manifest !== 'function') done()
  else rpc.manifest(() => done())
}

/** A stream that has ended in both directions. */
export function ended(end: Abort): Frames {
  return { source: (_, done) => done(end), sink: (read) => read(end, ignore) }
}

/** Replaces the error of a source that fails before its first item. */
function onRefusal(read: Source<unknown>, replace: (reason: unknown) => Error): Source<unknown> {
  let isFirst = true
  return (abort, done) => {
    if (abort || !isFirst) return read(abort, done)
    isFirst = false
    read(null, (end, frame) => done(end && end !== true ? replace(end) : end, frame))
  }
}

function refusal(identity: string, name: string, cause: unknown): GossipError {
  const problem = `${identity} lacks the plugin ${name}, or has no open store (${shown((cause as Partial<Error>).message)})`
  return new GossipError('ERR_HELLO', `${problem}; nothing is replicated on this connection.`, { cause })
}
