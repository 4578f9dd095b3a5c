/**
 * Removes the indentation from JSON that arrives in pieces.
 *
 * pull-json-doubleline indents its frames, which can make them many times larger than their sender
 * reckons. A parser that drops the indentation holds no more than it would for a compact frame.
 */

const newline = 10
const space = 32
const quote = 34
const backslash = 92

/** The bytes `",:[]{}`. Any other byte outside a string is part of a number or a word. */
const marks = [quote, 44, 58, 91, 93, 123, 125]

/** Serves one frame. */
export class Unindenter {
  private isInString = false
  private isEscaped = false
  /** Whether the last kept byte is part of a number or a word, and whether white space followed. */
  private isInWord = false
  private hasGap = false

  /**
   * Returns the next piece without spaces and newlines between tokens. A newline at the end stays,
   * because it may be the first half of the delimiter. A space between two words stays, so that
   * `[1 2]` does not become `[12]`.
   */
  strip(piece: Uint8Array): Uint8Array {
    const kept = new Uint8Array(piece.length + 1)
    let length = 0
    for (let i = 0; i < piece.length; i += 1) {
      const byte = piece[i] as number
      if (!this.isInString && (byte === space || byte === newline)) {
        this.hasGap = true
        if (byte === newline && i === piece.length - 1) kept[length++] = byte
        continue
      }
      const isInWord = !this.isInString && !marks.includes(byte)
      if (isInWord && this.isInWord && this.hasGap) kept[length++] = space
      this.isInWord = isInWord
      this.hasGap = false
      kept[length++] = byte
      if (byte === quote && !this.isEscaped) this.isInString = !this.isInString
      this.isEscaped = byte === backslash && !this.isEscaped
    }
    return kept.subarray(0, length)
  }
}
