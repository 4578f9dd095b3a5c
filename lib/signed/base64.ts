/**
 * Converts keys and signatures between bytes and base64, in Node and in browsers.
 */

/** Bytes in memory that is not shared, as WebCrypto takes them. Compilers before 5.7 cannot spell that out. */
export type OwnBytes = ReturnType<typeof Uint8Array.of>

export function toBase64(bytes: Uint8Array | ArrayBuffer): string {
  return btoa(String.fromCharCode(...new Uint8Array(bytes)))
}

/** The text must be valid base64. */
export function fromBase64(text: string): OwnBytes {
  const chars = atob(text)
  return new Uint8Array(chars.length).map((_, i) => chars.charCodeAt(i))
}
