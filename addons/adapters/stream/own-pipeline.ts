/**
 * Runs the `dial` and the `pipe` that a user has passed to `stayConnected`, and finds the cause if they fail.
 */
import {
  brokenConnection,
  failedFunction,
  failedTls,
  noConnection,
  noHello,
  rejectedDial,
  reusedCarrier,
  rowOf,
  silentServer,
  undecodedBytes
} from '../../../lib/base/connection-failures.js'
import { isGossipError, reportable, shown, type SessionError } from '../../../lib/base/errors.js'
import type { Limits } from '../../../lib/base/limits.js'
import { ignore, type Abort, type Duplex, type Source } from '../../../lib/base/pull.js'
import { withoutUserAndQuery } from '../../../lib/base/redact-address.js'
import type { Frame } from '../../../lib/protocol/wire/message.js'
import { pipeFrames, type FrameStream } from '../../common/pipe.js'
import { broken, whyOf, type Connection } from '../../../lib/transport/connection.js'
import { connectionOf, type PacingConnection } from './connection.js'
import type { AnyStream } from './detect-stream-type.js'

export type OwnDial = (signal: AbortSignal) => AnyStream | PromiseLike<AnyStream>
export type OwnPipe = (connection: PacingConnection, stream: Duplex<Frame, unknown>) => unknown

/** The codes of Node and OpenSSL for a failed handshake. */
const tlsCode = /^ERR_(SSL|TLS)_|CERT|^UNABLE_TO_/

const usedCarriers = /* @__PURE__ */ new WeakSet<object>()

/**
 * Calls `dial`, and gives up when `signal` does. A connection that opens later is closed.
 *
 * The signal that `dial` gets is also aborted when its connection is destroyed, because a handshake's
 * stream may not pass that on to its socket.
 */
export async function dialled(dial: OwnDial, signal: AbortSignal): Promise<Connection> {
  // From here on, no event of the new socket can come before `connectionOf` has added its listeners.
  await Promise.resolve()
  if (signal.aborted) throw signal.reason
  const own = new AbortController()
  signal.addEventListener('abort', () => own.abort(signal.reason))
  let opening: Promise<AnyStream>
  try {
    opening = Promise.resolve(dial(own.signal))
  } catch (cause) {
    throw failedFunction({ name: 'dial', why: textOf(cause), cause })
  }
  return new Promise((resolve, reject) => {
    const open = (carrier: AnyStream): void => {
      if (usedCarriers.has(carrier)) throw reusedCarrier()
      const connection = connectionOf(carrier)
      const destroy = connection.destroy.bind(connection)
      connection.destroy = (error) => {
        destroy(error)
        own.abort(error)
      }
      usedCarriers.add(carrier)
      if (signal.aborted) connection.destroy()
      resolve(connection)
    }
    const fail = (cause: unknown): void => reject(isGossipError(cause) ? cause : rejectionOf(cause))
    signal.addEventListener('abort', () => reject(signal.reason))
    opening.then(open, fail).catch(reject)
  })
}

/**
 * Explains why the promise of `dial` has rejected. The language's own errors come from the user's
 * code, and not from a socket. They may still pass, as the TypeError of a `fetch` does.
 */
function rejectionOf(cause: unknown): Error {
  const isFromCode = [ReferenceError, TypeError, SyntaxError, RangeError].some((sort) => reportable(cause) instanceof sort)
  return (isFromCode ? rejectedDial : noConnection)({ why: textOf(cause), cause })
}

/** One connection and its stream. It watches the bytes that arrive, because the user's codec hides them. */
export class OwnPipeline {
  #isRead = false
  #bytesIn = 0
  /** How the pipeline has aborted the connection's source. */
  #ownAbort: Abort = null

  constructor(readonly connection: Connection, private readonly stream: FrameStream, private readonly limits: Limits) {}

  /** Pipes the connection and the stream into each other. If `pipe` fails, the stream ends with that error. */
  start(pipe: OwnPipe | undefined): void {
    const { stream, connection, connection: { source, sink } } = this
    const watched = Object.assign(connection as PacingConnection, {
      source: this.#watch(source),
      sink: (read: Source<Uint8Array | string>) => sink((abort, cb) => read(abort && this.#withCode(abort), cb))
    })
    if (pipe === undefined) return pipeFrames(stream, watched, this.limits)
    new Promise((resolve) => resolve(pipe(watched, stream as Duplex<Frame, unknown>))).catch((cause: unknown) => {
      stream.source(isGossipError(cause) ? cause : failedFunction({ name: 'pipe', why: textOf(cause), cause }), ignore)
    })
  }

  /**
   * Returns the cause for a stream that has ended before its first frame; null if `error` tells it.
   * With another codec at the far end, chance decides whether a decoder fails, the peer closes, or
   * the time for the hello ends. All three get one cause, so that they bring one warning.
   */
  causeOfNoFrame(error: Error | null): Error | null {
    const row = rowOf(error)
    const cause = reportable(error?.cause) as SessionError
    if (typeof cause.code === 'string' && tlsCode.test(cause.code)) return failedTls({ why: textOf(cause), cause })
    if (this.#bytesIn === 0) return row === noHello && this.#isRead ? silentServer({ ms: this.limits.helloMs }) : null
    if (isGossipError(error) && row !== noHello && row !== brokenConnection) return null
    const why = row === noHello ? 'the decoder waited for more' : error === null || row ? 'the connection ended' : textOf(error)
    return undecodedBytes({ bytes: this.#bytesIn, why, cause: error })
  }

  /** A carrier may abort its output with an error of its own, which would be taken for one of the codec. */
  #withCode(abort: Abort): Abort {
    return abort === true || abort === this.#ownAbort || isGossipError(abort) ? abort : broken(abort)
  }

  #watch(read: Source<Uint8Array>): Source<Uint8Array> {
    return (abort, cb) => {
      this.#isRead ||= !abort
      this.#ownAbort ||= abort
      read(abort, (end, bytes) => {
        if (!end) {
          this.#bytesIn += bytes?.length ?? 0
          this.stream.hear?.()
        }
        // Some modules abort without a callback.
        cb?.(end, bytes)
      })
    }
  }
}

/** An error of the user's code may quote an address with its token, or an invalid one whose password has a slash. */
function textOf(cause: unknown): string {
  const text = Object(cause) === cause ? whyOf(cause) : shown(cause)
  return withoutUserAndQuery(text.replace(/\/\/\S*@/g, '//')).replace(/\.?\s*$/, '')
}
