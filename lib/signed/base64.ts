/**
 * Converts keys and signatures between bytes and base64, in Node and in browsers.
 */
export function toBase64(bytes: Uint8Array | ArrayBuffer): string {
  return btoa(String.fromCharCode(...new Uint8Array(bytes)))
}

/** The text must be valid base64. */
export function fromBase64(text: string): Uint8Array<ArrayBuffer> {
  const chars = atob(text)
  return new Uint8Array(chars.length).map((_, i) => chars.charCodeAt(i))
}
