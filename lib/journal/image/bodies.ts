/**
 * Encodes and decodes the bodies of an image's cells.
 *
 * Each body is one item:
 *
 *     a number               a counter of integers that has only gone up
 *     a string, or null      the text of a register; its stamp is the next one in `stamps`
 *     [kind, part, JSON]     any other body, which its kind validates as if it came from the journal
 *
 * Every value becomes a string of its own, so it frees its memory when it is overwritten.
 */
import { registers, Written } from '../../protocol/kinds/register.js'
import type { Kind } from '../../protocol/kinds/kind.js'
import type { Replica } from '../../protocol/replica/replica.js'
import type { BodiesPiece } from './pieces.js'

type OtherBody = [kind: string, part: string, json: string]

export function noBodies(): BodiesPiece {
  return { type: 'bodies', items: [], stamps: [] }
}

/** Adds a body to a piece. Returns the number of characters that it takes. */
export function addBody({ items, stamps }: BodiesPiece, kind: Kind, part: string, body: unknown): number {
  if (typeof body === 'number' && kind.kind === 'counter') {
    items.push(body)
    return 0
  }
  if (body instanceof Written && kind.kind === registers.kind) {
    items.push(body.text)
    stamps.push(body.stamp)
    return body.text?.length ?? 0
  }
  const json = kind.encodeText?.(body) ?? JSON.stringify(kind.encode(body, part))
  items.push([kind.kind, part, json] satisfies OtherBody)
  return json.length
}

/**
 * Replaces the items of a piece by their bodies.
 *
 * @throws Error if a kind refuses a body, as the option `numbers` may after the app has changed.
 */
export function decodeBodies(replica: Pick<Replica, 'kind'>, { items, stamps }: BodiesPiece): void {
  let nextStamp = 0
  for (let i = 0; i < items.length; i += 1) {
    const item = items[i] as number | string | null | OtherBody
    if (typeof item === 'number') continue
    if (typeof item === 'string' || item === null) {
      items[i] = new Written(stamps[nextStamp] as number, item)
      nextStamp += 1
    } else items[i] = decodeOther(replica.kind(item[0]), item)
  }
}

function decodeOther(kind: Kind, [, part, json]: OtherBody): unknown {
  const body = kind.decodeText === undefined ? kind.decode(JSON.parse(json), part) : kind.decodeText(json, part)
  if (body === undefined) throw new Error(`it holds a ${kind.kind} that this store does not allow`)
  return body
}
