/**
 * Lets tests read and alter the messages of the sessions in a stream of rooms.
 */
import pull from 'pull-stream'
import type { Through } from '../../../../lib/base/pull.js'
import { jsonOf } from '../../../../lib/protocol/wire/ascii-escape.js'

/** A message of a session, as JSON. */
export type Wired = Record<string, unknown>

/** Returns the messages that take a message's place. A tap serves one direction of one session. */
export type Tap = (message: Wired) => Wired[]

/** One change on the wire, with the id of its author. */
export type Box = { id: string; seq: number; k: string; n: string; p: string; e: unknown; c: unknown; i: unknown }

type Columns = { s: number | [number, string]; k: string; q: number[]; n: string[]; p?: string[]; e?: unknown[]; c: unknown[] }

/** Gives each session of a stream a new tap. */
export function tapped(createTap: () => Tap): Through<unknown, unknown> {
  const taps = new Map<unknown, Tap>()
  let channel: unknown = 0
  return pull.map<unknown, unknown>((frame) => {
    const { $: ofLayer } = frame as Wired
    if (typeof ofLayer === 'number') channel = ofLayer
    if (ofLayer !== undefined) return frame
    const messages = [JSON.parse(jsonOf(frame) ?? '') as Wired | Wired[]].flat()
    if (messages.some((message) => 'v' in message)) taps.set(channel, createTap())
    const altered = messages.flatMap((message) => taps.get(channel)?.(message) ?? message)
    return altered.length === 1 && !Array.isArray(frame) ? altered[0] : altered
  })
}

/**
 * Returns a tap that puts any boxes in the place of each box. It keeps the count of sent changes
 * right, so that the session goes on.
 */
export function forBoxes(replace: (box: Box) => Box[]): Tap {
  const ids = new Map<number, string>()
  const numbers = new Map<string, number>()
  let added = 0
  const introduce = (number: number, id: string): void => void [ids.set(number, id), numbers.set(id, number)]
  const messageOf = ({ id, seq, k, n, p, e, c, i }: Box): Wired => {
    if (!numbers.has(id)) introduce(5_000 + ids.size, id)
    return { s: [numbers.get(id), id], k, q: [seq], n: [n], p: [p], e: [e], c: [c], i }
  }
  return (message) => {
    for (const key of Object.keys(message['a'] ?? message['w'] ?? {})) {
      if (/^\d+~.*~/.test(key)) introduce(parseInt(key), key.slice(key.indexOf('~') + 1))
    }
    if ('a' in message) return [{ ...message, u: Number(message['u'] ?? 0) + added }]
    if (!('c' in message)) return [message]
    const { s, k, q, n, p, e, c } = message as Columns
    if (Array.isArray(s)) introduce(...s)
    const id = ids.get([s].flat()[0] as number) as string
    let seq = 0
    const boxes = q.flatMap((step, at) => {
      return replace({ id, seq: seq += step, k, n: n[at] ?? '', p: p?.[at] ?? '', e: e?.[at] ?? null, c: c[at], i: message['i'] })
    })
    added += boxes.length - q.length
    // Later messages may use the author's number, so it is introduced even if no box is left.
    const isLeftOut = Array.isArray(s) && !boxes.some((box) => box.id === id)
    return [...isLeftOut ? [{ w: { [s.join('~')]: Number.MAX_SAFE_INTEGER } }] : [], ...boxes.map(messageOf)]
  }
}

/** Returns taps that leave out changes of a host, although vectors and claims cover them. */
export function withholding(host: string, ...seqs: number[]): () => Tap {
  return () => forBoxes((box) => (box.id.startsWith(`${host}~`) && seqs.includes(box.seq) ? [] : [box]))
}

/** Returns taps that add all boxes to a list. */
export function recording(boxes: Box[]): () => Tap {
  return () => forBoxes((box) => (boxes.push(box) > 0 ? [box] : []))
}
