/**
 * Keeps a store connected to one peer, over a connection and a pipeline that the user provides.
 */
import { noConnection } from '../../base/connection-failures.js'
import { GossipError, isGossipError, misuse, shown, type SessionError } from '../../base/errors.js'
import { warnOfDial, warnOfFailure } from '../../base/failure-warnings.js'
import { call, checkOptions, without, type Rules } from '../../base/option-rules.js'
import { ignore, type Duplex } from '../../base/pull.js'
import { withoutUserAndQuery } from '../../base/redact-address.js'
import type { Linkable } from '../../host/core/link-in-memory.js'
import { streamRules, type StreamOptions } from '../../host/core/options.js'
import { RedialledLink } from '../../node/links/redialled-link.js'
import type { Frame } from '../../protocol/wire/message.js'
import { pipeFrames } from '../../protocol/wire/pipe.js'
import { whyOf, type Connection } from '../../transport/connection.js'
import { connectionOf, type PacingConnection } from './connection.js'
import type { AnyStream } from './detect-stream-type.js'
import { coreOf } from './replicate-sessions.js'

/** The options of `stayConnected`. The first five are those of `createStream`. */
export type StayConnectedOptions = Pick<StreamOptions, 'id' | 'host' | 'send' | 'receive' | 'delayMs'> & {
  /** Pipes a new connection and its stream into each other, through your codec. Default: through `doubleline`. */
  pipe?: ((connection: PacingConnection, stream: Duplex<Frame, unknown>) => unknown) | undefined
  /** Called after a failed dial or a lost connection, before the next dial. It replaces the warnings. */
  onBackoff?: ((wait: { waitMs: number; failures: number; error: SessionError | null }) => void) | undefined
}

/**
 * Connects a store, flood or bus to one peer, and reconnects with backoff until the store closes.
 * Returns a function that disconnects and stops.
 *
 * `dial` opens a new connection each time: anything that `connectionOf` takes, or a promise of it.
 * The peer is expected from the start, so `ready()` and `settled()` wait across reconnects.
 *
 * @throws GossipError `ERR_OPTION`, or `ERR_CLOSED`.
 */
export function stayConnected(
  store: Linkable,
  dial: (signal: AbortSignal) => AnyStream | PromiseLike<AnyStream>,
  options: StayConnectedOptions = {}
): () => void {
  const core = coreOf(Object(store) as Linkable)
  if (core === null) throw misuse(`stayConnected takes a store, flood or bus, not ${shown(store)}. Rooms have connect()`)
  if (typeof dial !== 'function') throw misuse('stayConnected takes a function that dials, such as () => connect(port, host)')
  const rules: Rules<StayConnectedOptions> = { ...without(streamRules, 'expected', 'onEnd'), pipe: call, onBackoff: call }
  checkOptions(options, rules, 'stayConnected')
  core.checkOpen('nothing was dialled')
  const { id = options.host ?? 'the server', pipe, onBackoff, ...streamOptions } = options
  const warning = { host: core, subject: `${core.host} has no link to ${id}`, hint: 'pass onBackoff to stayConnected' }
  const connections = new WeakMap<object, Connection>()
  const link = new RedialledLink(core, String(id), {
    options: streamOptions,
    dial: (_, signal) => dialled(dial, signal),
    pipe: (stream, connection, limits) => {
      connections.set(stream, connection)
      if (pipe === undefined) return pipeFrames(stream, connection, limits)
      const { source } = connection
      const heard: Connection['source'] = (abort, cb) => source(abort, (end, bytes) => {
        if (!end) stream.hear?.()
        cb?.(end, bytes)
      })
      const given = Object.assign(connection as PacingConnection, { source: heard })
      new Promise((resolve) => resolve(pipe(given, stream as Duplex<Frame, unknown>)))
        .catch((error: unknown) => stream.source(error instanceof Error ? error : new Error(String(error)), ignore))
    },
    // A pipe that has thrown, or that passes no abort on, leaves its connection open, which keeps the process alive.
    onEnd: (stream) => core.time.after(2 * core.limits.closeMs, () => connections.get(stream)?.destroy(), true),
    wait: (wait) => {
      const { error, failures } = wait
      if (onBackoff !== undefined) core.call(() => onBackoff(wait))
      // The connection's errors are all this package's. So any other is from the user's code, and will not pass.
      else if (error !== null && !isGossipError(error)) warnOfFailure(error, warning)
      else warnOfDial(error, failures, warning)
    }
  })
  link.begin()
  return () => link.stop()
}

/** Calls the user's function, and gives up when `signal` does. A connection that opens later is closed. */
async function dialled(dial: Parameters<typeof stayConnected>[1], signal: AbortSignal): Promise<Connection> {
  // From here on, no event of the new socket can come before `connectionOf` has added its listeners.
  await Promise.resolve()
  if (signal.aborted) throw signal.reason
  let opening: Promise<AnyStream>
  try {
    opening = Promise.resolve(dial(signal))
  } catch (cause) {
    const why = withoutUserAndQuery(cause instanceof Error ? cause.message : shown(cause))
    throw new GossipError('ERR_OPTION', `the function that dials threw (${why}).`, { cause })
  }
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason))
    opening.then((carrier) => {
      const connection = connectionOf(carrier)
      if (signal.aborted) connection.destroy()
      resolve(connection)
    }, (error: unknown) => reject(isGossipError(error) ? error : withoutToken(error))).catch(reject)
  })
}

/** The message of a failed dial may quote its address. */
function withoutToken(cause: unknown): GossipError {
  return noConnection({ why: withoutUserAndQuery(whyOf(cause)), cause })
}
