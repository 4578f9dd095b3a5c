/**
 * Keeps a store connected to one peer, over a connection and a pipeline that the user provides.
 */
import { abortSignal, onAbort, type Ending } from '../../../lib/base/abort.js'
import { isGossipError, misuse, shown, type SessionError } from '../../../lib/base/errors.js'
import { quietDialsMax, warnOfDial, warnOfFailure, type Warning } from '../../../lib/base/failure-warnings.js'
import { call, checkOptions, without, type Rules } from '../../../lib/base/option-rules.js'
import { ignore, type Duplex } from '../../../lib/base/pull.js'
import { withoutUserAndQuery } from '../../../lib/base/redact-address.js'
import { watchWakes } from '../../../lib/base/wake-from-sleep.js'
import type { Linkable } from '../../../lib/host/core/link-in-memory.js'
import { streamRules, type StreamOptions } from '../../../lib/host/core/options.js'
import { RedialledLink } from '../../node/links/redialled-link.js'
import type { Frame } from '../../../lib/protocol/wire/message.js'
import type { PacingConnection } from './connection.js'
import type { AnyStream } from './detect-stream-type.js'
import { dialled, OwnPipeline } from './own-pipeline.js'
import { coreOf } from './replicate-sessions.js'

type Wait = Parameters<NonNullable<StayConnectedOptions['onBackoff']>>[0]

/** Dials that time out are slow, so fewer of them make up half a minute. */
const quietTimeoutsMax = 3

/**
 * The options of `stayConnected`. The first six are those of `createStream`. The default `id` is
 * `host`, or else `the server`.
 */
export type StayConnectedOptions = Pick<StreamOptions, 'id' | 'host' | 'expected' | 'send' | 'receive' | 'delayMs'> & Ending & {
  /** Pipes a new connection and its stream into each other, through your codec. Default: through `doubleline`. */
  pipe?: ((connection: PacingConnection, stream: Duplex<Frame, unknown>) => unknown) | undefined
  /**
   * Called after a failed dial or a lost connection, before the next dial. It replaces the
   * warnings. `error` is null if the connection ended normally.
   */
  onBackoff?: ((wait: { waitMs: number; failures: number; error: SessionError | null }) => void) | undefined
}

/**
 * Connects a store, flood or bus to one peer, and reconnects with backoff until the store closes.
 * Returns a function that disconnects immediately, and stops. An abort of `signal` does the same.
 *
 * `dial` opens a new connection each time: anything that `connectionOf` takes, or a promise of it.
 * Its signal is aborted if it takes longer than `dialMs`, if the store closes, and at most
 * 2 × `closeMs` after the connection has ended.
 *
 * The peer is expected from the start, so `ready()` and `settled()` wait across reconnects. For a peer that is
 * usually away, pass `expected: false`.
 *
 * If two peers call `stayConnected` for each other, both connections stay open, and missed changes
 * may be sent twice.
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
  const rules: Rules<StayConnectedOptions> = {
    ...without(streamRules, 'onEnd'),
    pipe: call,
    onBackoff: call,
    signal: abortSignal
  }
  checkOptions(options, rules, 'stayConnected')
  const { id, pipe, onBackoff, signal, ...streamOptions } = options
  if (signal?.aborted === true) return ignore
  core.checkOpen('nothing was dialled')
  // The id appears in warnings, and users may pass an address with its token.
  const label = withoutUserAndQuery(id ?? options.host ?? 'the server')
  const warning = { host: core, subject: `${core.host} has no link to ${label}`, hint: 'pass onBackoff to stayConnected' }
  const pipelines = new WeakMap<object, OwnPipeline>()
  const link = new RedialledLink(core, label, {
    options: streamOptions,
    canBeOpening: true,
    dial: (_, signal) => dialled(dial, signal),
    pipe: (stream, connection, limits) => {
      const pipeline = new OwnPipeline(connection, stream, limits)
      pipelines.set(stream, pipeline)
      pipeline.start(pipe)
    },
    causeOfNoFrame: (stream, error) => pipelines.get(stream)?.causeOfNoFrame(error) ?? null,
    // A pipe that has thrown, or that passes no abort on, leaves its connection open, which keeps the process alive.
    onEnd: (stream) => core.time.after(2 * core.limits.closeMs, () => pipelines.get(stream)?.connection.destroy(), true),
    wait: (wait) => (onBackoff === undefined ? warnOfWait(wait, warning) : core.call(() => onBackoff(wait)))
  })
  // In a browser, dial without a pause when the network is back or the page is shown, as a page's node does.
  const stopWaking = 'addEventListener' in globalThis ? watchWakes(globalThis, core.time, () => link.redial.hurry()) : ignore
  let isStopped = false
  const stop = (): void => {
    if (isStopped) return
    if (options.send !== false) core.lostWrites.disconnecting(link.whom)
    isStopped = true
    stopWatching()
    detach()
    link.stop()
  }
  const cancelAbort = onAbort(signal, stop)
  const stopWatching = (): void => {
    stopWaking()
    cancelAbort()
  }
  const detach = core.attach({ close: stopWatching, isRedialling: (host) => host === link.whom })
  link.begin()
  return stop
}

/** Warns of a failed dial or a lost connection, if that is due. */
function warnOfWait({ error, failures }: Wait, warning: Warning): void {
  // The connection's errors are all this package's. So any other is from the user's code, and will not pass.
  if (error !== null && !isGossipError(error)) return warnOfFailure(error, warning)
  // The cause may change during an outage, so later failures are looked at too.
  if (error !== null && failures > quietDialsMax) return warnOfFailure(error, warning)
  const isOverdue = error?.code === 'ERR_TIMEOUT' && failures >= quietTimeoutsMax
  warnOfDial(error, isOverdue ? quietDialsMax : failures, warning)
}
