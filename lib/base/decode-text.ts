/**
 * Turns the bytes of a file into text. A byte order mark names the encoding, which is UTF-8 otherwise.
 */

/** The encoding that the byte order mark of these bytes names, or null if they have none. */
export function markedEncoding([first, second, third]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' | null {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  if (first === 0xfe && second === 0xff) return 'utf-16be'
  return first === 0xef && second === 0xbb && third === 0xbf ? 'utf-8' : null
}

/** Returns the text without its mark. Invalid bytes become U+FFFD, which the caller must refuse where it matters. */
export function decodeText(bytes: Uint8Array): string {
  return new TextDecoder(markedEncoding(bytes) ?? 'utf-8').decode(bytes)
}
