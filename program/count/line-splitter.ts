/**
 * Splits bytes into lines, and reports the size of each. Keeps only the beginning of a long line.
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
      this.length += 1
      yield this.line()
      from = at + 1
    }
    this.keep(chunk.subarray(from))
  }

  /** Yields the last line if it has no line end. Zeros or a byte-order mark are not a line. */
  *end(): Generator<Line> {
    if (this.keptBytes > 0 && !Buffer.concat(this.kept).equals(byteOrderMark)) yield this.line()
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

  private line(): Line {
    const text = this.kept.length === 1 ? this.kept[0] as Buffer : Buffer.concat(this.kept)
    let end = text.length
    // Text mode on Windows can turn "\r\n" into "\r\r\n".
    while (text[end - 1] === carriageReturn) end -= 1
    const line = { text: text.subarray(0, end), bytes: this.length, isCut: this.isCut }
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
