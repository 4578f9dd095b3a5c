/**
 * Computes the test vectors of spec/private-groups.md from their inputs. It runs in Node and in pages.
 */
import { Boxes, type Content } from '../../../addons/private/boxes.js'
import type { Cipher, CipherKeys } from '../../../addons/private/cipher.js'
import { openGroup } from '../../../addons/entries/private.js'
import { Secret } from '../../../addons/private/secret.js'

/** Returns the block of vectors in the text of spec/private-groups.md. */
export function vectorsIn(page: string): string {
  return /^secret1-[^`]+(?=\n```)/m.exec(page)?.[0] ?? ''
}

/** Returns the block as this cipher makes it. Each content comes out of the given box. */
export async function recomputed(vectors: string, cipherOf: (keys: CipherKeys) => Promise<Cipher>): Promise<string> {
  const [[secret = ''] = [], ...changes] = vectors.split('\n\n').map((part) => part.split('\n'))
  const { ticket, room } = await openGroup(secret)
  const boxes = new Boxes(await cipherOf(await (await Secret.read(secret)).cipherKeys()))
  const parts = [[secret, ticket, room]]
  for (const lines of changes) {
    const [[author, seq, said], content, , , box] = JSON.parse(`[${lines.join()}]`) as Vector
    const [[kind, name, part], place] = [content, { author, seq, said }]
    const [opened] = await boxes.open([{ ...place, box }])
    const made = [opened, boxes.nameOf(kind, name), boxes.partOf(kind, name, part), boxes.seal(content, place)]
    const results = await Promise.all(made.map(async (one) => one))
    parts.push([[author, seq, said], ...results].map((one) => JSON.stringify(one)))
  }
  return parts.map((lines) => lines.join('\n')).join('\n\n')
}

type Vector = [[string, number, number | null], Content, string, string, string]
