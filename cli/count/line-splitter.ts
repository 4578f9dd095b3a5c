/**
 * Splits bytes into lines, and decodes them. Keeps only the beginning of a long line.
 *
 * A line ends with LF, as in `wc -l`. The CRs before that are dropped, and any other CR is text.
 */
export type Line = {
  /** Without the line end. */
  text: Buffer
  /** The size in the input, including the line end and any dropped bytes. */
  bytes: number
  isCut: boolean
}

const newline = 0x0a
const carriageReturn = 0x0d
const byteOrderMark = Buffer.from('\ufeff')

export type Decoder = InstanceType<typeof TextDecoder>

export function decoderOf(encoding = 'utf-8'): Decoder {
  return new TextDecoder(encoding, { fatal: true })
}

/**
 * Returns the text without a byte order mark, or null if it is invalid or has a zero byte, as binary
 * data and UTF-16 do. A cut line may end within a character.
 */
export function decodeLine({ text, isCut }: Pick<Line, 'text' | 'isCut'>, decoder: Decoder): string | null {
  try {
    return text.includes(0) ? null : (isCut ? decoderOf(decoder.encoding) : decoder).decode(text, { stream: isCut })
  } catch {
    return null
  }
}

export class LineSplitter {
  private kept: Buffer[] = []
  private keptBytes = 0
  private length = 0
  private isCut = false

  constructor(private readonly bytesMax: number) {}

  /** Yields the lines that end in this chunk. */
  *take(chunk: Buffer): Generator<Line> {
    let from = 0
    for (let at = chunk.indexOf(newline); at >= 0; at = chunk.indexOf(newline, from)) {
      this.keep(chunk.subarray(from, at))
      from = at + 1
      yield this.line(1)
    }
    this.keep(chunk.subarray(from))
  }

  /** Yields the last line unless LF has ended it. Zeros, CRs or a byte-order mark are not a line. */
  *end(): Generator<Line> {
    const line = this.line(0)
    if (line.text.length > 0 && !line.text.equals(byteOrderMark)) yield line
  }

  private keep(piece: Buffer): void {
    this.length += piece.length
    // If a program keeps its file offset after a truncation, the log starts with a hole of zeros.
    const text = this.keptBytes === 0 ? withoutZeros(piece) : piece
    const space = this.bytesMax - this.keptBytes
    if (text.length > space) this.isCut = true
    if (space <= 0 || text.length === 0) return
    this.kept.push(text.subarray(0, space))
    this.keptBytes += Math.min(text.length, space)
  }

  private line(endBytes: number): Line {
    let text = this.kept.length === 1 ? this.kept[0] as Buffer : Buffer.concat(this.kept)
    if (text.at(-1) === carriageReturn) text = text.subarray(0, text.findLastIndex((byte) => byte !== carriageReturn) + 1)
    const line = { text, bytes: this.length + endBytes, isCut: this.isCut }
    this.kept = []
    this.keptBytes = 0
    this.length = 0
    this.isCut = false
    return line
  }
}

function withoutZeros(text: Buffer): Buffer {
  if (text[0] !== 0) return text
  const from = text.findIndex((byte) => byte !== 0)
  return from < 0 ? text.subarray(text.length) : text.subarray(from)
}
