/**
 * Decodes the UTF-8 that a server sends, also where `TextDecoder` is missing, as in React Native.
 */

/** Returns a function that decodes the next chunk. It may hold back the end of an unfinished line. */
export function createDecoder(): (chunk: ArrayBuffer) => string {
  if (typeof TextDecoder === 'function') {
    const decoder = new TextDecoder()
    return (chunk) => decoder.decode(chunk, { stream: true })
  }
  let line = ''
  return (chunk) => {
    let text = ''
    for (const byte of new Uint8Array(chunk)) {
      line += `%${byte.toString(16).padStart(2, '0')}`
      if (byte !== 10) continue
      text += decodeURIComponent(line)
      line = ''
    }
    return text
  }
}
