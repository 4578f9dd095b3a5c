/**
 * Splits bytes into lines, and decodes them. Keeps only the beginning of a long line.
 *
 * A line ends with LF, CR LF or CR. Text mode on Windows can also turn CR LF into CR CR LF.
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
  /** The carriage returns at the end of the last chunk. Only the next byte shows how many lines they end. */
  private held: Buffer = Buffer.alloc(0)
  private kept: Buffer[] = []
  private keptBytes = 0
  private length = 0
  private isCut = false

  constructor(private readonly bytesMax: number) {}

  /** Yields the lines that end in this chunk. */
  *take(given: Buffer): Generator<Line> {
    const chunk = this.held.length === 0 ? given : Buffer.concat([this.held, given])
    const next = (byte: number, from: number): number => {
      const at = chunk.indexOf(byte, from)
      return at < 0 ? chunk.length : at
    }
    for (let [from, lf, cr] = [0, -1, -1];;) {
      if (lf < from) lf = next(newline, from)
      if (cr < from) cr = next(carriageReturn, from)
      const at = Math.min(lf, cr)
      const endsAtLf = lf - at <= 1 || (lf - at === 2 && chunk[at + 1] === carriageReturn)
      this.keep(chunk.subarray(from, at))
      if (endsAtLf && lf === chunk.length) return void (this.held = chunk.subarray(at))
      from = (endsAtLf ? lf : at) + 1
      yield this.line(from - at)
    }
  }

  /** Yields the last line unless LF has ended it. Zeros or a byte-order mark are not a line. */
  *end(): Generator<Line> {
    if (this.keptBytes > 0 && !Buffer.concat(this.kept).equals(byteOrderMark)) yield this.line(this.held.length)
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
    const text = this.kept.length === 1 ? this.kept[0] as Buffer : Buffer.concat(this.kept)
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
