/**
 * Splits a capture of one direction of a connection into frames.
 *
 * A frame is JSON followed by an empty line. Capture tools add a line end after each packet, even
 * inside a frame or a character. JSON strings have no raw line ends, so single ones are removed
 * before the bytes are decoded. Windows editors also add carriage returns and a byte-order mark.
 */
import { decode } from '../count/decode.js'
import { exits, Failure } from '../common/exit-codes.js'

/**
 * A frame. `isWhole`: its end is in the capture. `isForeign`: it is not UTF-8, as frames must be.
 */
export type Captured = { text: string; isWhole: boolean; isForeign: boolean }

/**
 * Yields the frames of a capture.
 *
 * @throws Failure if no frame ends within twice `frameBytesMax`.
 */
export async function* framesOf(capture: AsyncIterable<Buffer>, frameBytesMax: number): AsyncGenerator<Captured> {
  // Latin-1: one character for each byte.
  let rest = ''
  for await (const chunk of capture) {
    const blocks = (rest + chunk.toString('latin1').replaceAll('\r', '')).split(/\n{2,}/)
    rest = blocks.pop() ?? ''
    for (const block of blocks) yield* frame(block, true)
    if (rest.length > 2 * frameBytesMax) {
      throw new Failure(
        `this is not a capture of a connection between hosts: no frame ended within ${rest.length} bytes.`,
        exits.usage
      )
    }
  }
  yield* frame(rest, false)
}

function* frame(block: string, isWhole: boolean): Generator<Captured> {
  const { text, isForeign } = decode(Buffer.from(block.replaceAll('\n', ''), 'latin1'))
  const bare = text.replace(/^\ufeff/, '')
  if (bare !== '') yield { text: bare, isWhole, isForeign }
}
