/**
 * Pipes a session's stream and a connection into each other, through the codec.
 */
import type { Limits } from '../../lib/base/limits.js'
import type { Duplex, Source } from '../../lib/base/pull.js'
import { doubleline } from '../../lib/protocol/wire/codec.js'

/** On a slow line, a frame can take longer than a timeout. So `hear` is called whenever bytes arrive. */
export type FrameStream = Duplex<unknown, unknown> & { hear?(): void }

/** `limits` are those of the host. They bound the frames that the connection may bring. */
export function pipeFrames(stream: FrameStream, bytes: Duplex<Uint8Array, Uint8Array>, limits: Limits): void {
  const { frameBytesMax, frameDepthMax } = limits
  const heard: Source<Uint8Array> = (abort, cb) =>
    bytes.source(abort, (end, chunk) => {
      if (!end) stream.hear?.()
      cb(end, chunk)
    })
  stream.sink(doubleline.parse({ frameBytesMax, frameDepthMax })(heard))
  bytes.sink(doubleline.stringify()(stream.source))
}
