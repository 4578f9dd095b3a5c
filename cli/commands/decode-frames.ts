/**
 * Splits a capture of one direction of a connection into frames.
 *
 * A frame is JSON followed by an empty line. Capture tools add a line end after each packet, even
 * inside a frame or a character. JSON strings have no raw line ends, so single ones are removed
 * before the bytes are decoded. Windows editors also add carriage returns and a byte-order mark.
 */
import { decodeLine, decoderOf } from '../count/line-splitter.js'
import { exits, Failure } from '../common/exit-codes.js'

/** A frame. Its text is null unless it is UTF-8, as frames must be. `isWhole`: its end is in the capture. */
export type Captured = { text: string | null; isWhole: boolean }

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
  const text = decodeLine({ text: Buffer.from(block.replaceAll('\n', ''), 'latin1'), isCut: false }, decoderOf())
  if (text !== '') yield { text, isWhole }
}
