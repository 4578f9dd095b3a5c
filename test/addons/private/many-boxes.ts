/**
 * Opens boxes of many sizes at the same time, between bad ones. It runs in Node and in pages.
 */
import type { Cipher, CipherKeys } from '../../../addons/private/cipher.js'

/** Returns the cases that a cipher gets wrong. */
export async function wronglyOpened(cipherOf: (keys: CipherKeys) => Promise<Cipher>): Promise<string[]> {
  const key = new Uint8Array(32)
  const cipher = await cipherOf({ names: key, boxes: key, nonces: key })
  // A text of 740 bytes gives a box of 1,024 characters, and 341 euro signs take 1,023 bytes.
  const sizes = [740, 0, 741, 1, 997, 32].flatMap((bytes) => [341, 1, 342].map((signs) => ({ bytes, signs })))
  const cases = await Promise.all(sizes.map(async ({ bytes, signs }) => {
    const [name, clear, bound] = [`${bytes} bytes, ${signs} signs`, 'x'.repeat(bytes), '€'.repeat(signs)]
    const box = await cipher.seal(clear, bound, name)
    const bad = ['', box.slice(0, 8), box.slice(0, -4), `${box}AAAA`, `${box}€`]
    return [
      { name, box, bound, clear },
      { name: `${name}, moved`, box, bound: `${bound}€`, clear: null },
      ...bad.map((one, i) => ({ name: `${name}, bad box ${i}`, box: one, bound, clear: null }))
    ]
  }))
  const opened = await Promise.all(cases.flat().map(async ({ box, bound }) => cipher.open(box, bound)))
  return cases.flat().filter(({ clear }, i) => opened[i] !== clear).map(({ name }) => name)
}
