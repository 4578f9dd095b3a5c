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

/** Serves one frame. */
export class Unindenter {
  #isInString = false
  #isEscaped = false

  /**
   * Returns the next piece without spaces and newlines between tokens. A newline at the end stays,
   * because it may be the first half of the delimiter.
   */
  strip(piece: Uint8Array): Uint8Array {
    const kept = new Uint8Array(piece.length)
    let length = 0
    for (let i = 0; i < piece.length; i += 1) {
      const byte = piece[i] as number
      if (this.#isInString || (byte !== space && (byte !== newline || i === piece.length - 1))) kept[length++] = byte
      if (byte === quote && !this.#isEscaped) this.#isInString = !this.#isInString
      this.#isEscaped = byte === backslash && !this.#isEscaped
    }
    return kept.subarray(0, length)
  }
}
