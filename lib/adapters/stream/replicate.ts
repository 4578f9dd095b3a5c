/**
 * Pipes a new stream of a store through the codec and any other stream.
 */
import { isGossipError, misuse, shown } from '../../base/errors.js'
import { isObject } from '../../base/json.js'
import { ignore } from '../../base/pull.js'
import { limitsOfStream } from '../../host/core/inspect.js'
import type { Linkable } from '../../host/core/link-in-memory.js'
import { call, check } from '../../base/option-rules.js'
import type { StreamOptions } from '../../host/core/options.js'
import { pipeFrames } from '../../protocol/wire/pipe.js'
import { prepare, type ConnectionOptions } from './connection.js'
import type { AnyStream } from './recognize.js'

/** The options of `createStream`, and those of `connectionOf`. */
export type ReplicateOptions = StreamOptions & ConnectionOptions

/**
 * Replicates a store, flood or bus with the host at the other end of `carrier`. Returns a function
 * that ends the session. The carrier is closed with the session, and the caller must not use it.
 *
 * If the store is closed or has `peersMax` streams, the carrier is closed and `onEnd` gets the
 * error. Throwing would let a visitor end a server's process.
 *
 * @throws GossipError `ERR_OPTION`. The carrier is untouched then.
 */
export function replicate(store: Linkable, carrier: AnyStream, options: ReplicateOptions | string = {}): () => void {
  if (typeof (store as Partial<Linkable> | undefined)?.createStream !== 'function') {
    throw misuse(`replicate takes a store, flood or bus first, not ${shown(store)}`)
  }
  const given: ReplicateOptions = typeof options === 'string' ? { id: options } : options
  if (!isObject(given)) throw misuse(`replicate takes an id or an object of options, not ${shown(given)}`)
  const { messageBytesMax, onEnd = ignore, ...streamOptions } = given
  check('onEnd', call, onEnd)
  const open = prepare(carrier, { messageBytesMax })
  let release = ignore
  let stream
  try {
    stream = store.createStream({
      ...streamOptions,
      onEnd(error) {
        release()
        onEnd(error)
      }
    })
  } catch (error) {
    if (!isGossipError(error) || error.code === 'ERR_OPTION') throw error
    open().destroy()
    queueMicrotask(() => onEnd(error))
    return ignore
  }
  const connection = open()
  const limits = limitsOfStream(stream)
  // A peer that has stopped reading would otherwise hold the carrier for good.
  release = () => {
    const timer: { unref?: () => unknown } = setTimeout(() => connection.destroy(), 2 * limits.closeMs)
    timer.unref?.()
  }
  pipeFrames(stream, connection, limits)
  return () => stream.source(true, ignore)
}
