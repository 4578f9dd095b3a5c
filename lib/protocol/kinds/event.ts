/**
 * Implements events: changes that are never superseded. Every host delivers each event once, in the
 * order in which its author emitted it.
 *
 * An author numbers the events of each topic 1, 2, 3… Seqs would have gaps, because the author's
 * other changes use seqs too. The event's number is stored as the `part` of its change, so each
 * event has its own cell.
 *
 * The name is `topic:until`, where `until` is the event's expiry in base 36. Events that expire
 * together share a name. So a host that does not know events still drops them, by the normal expiry
 * rules.
 */
import type { Json } from '../../base/json.js'
import { parseJson } from '../../base/parse-json.js'
import { TextKind } from './json-body.js'

/** The kind of all events on the wire. */
export const eventKind = 'event'

const numberPattern = /^[1-9][0-9]{0,15}$/

export class EventKind extends TextKind {
  readonly isEvent = true

  constructor(limits: { bodyBytesMax: number; depthMax: number }) {
    super(eventKind, limits)
  }

  override decode(body: unknown, part: string): unknown {
    return Array.isArray(body) && numberOf(part) !== null ? super.decode(body, part) : undefined
  }
}

/** The arguments of an event; each call returns a new copy. */
export function argsOf(kept: unknown): Json[] {
  return parseJson(kept as string) as Json[]
}

/** The event number in a part; null if the part is not a valid number. */
export function numberOf(part: string): number | null {
  const number = numberPattern.test(part) ? Number(part) : 0
  return number > 0 && Number.isSafeInteger(number) ? number : null
}

/** The name for the events of a topic that expire at `until`. */
export function eventName(topic: string, until: number): string {
  return `${topic}:${until.toString(36)}`
}

/** The topic of an event's name. */
export function topicOf(text: string): string {
  const mark = text.lastIndexOf(':')
  return mark < 0 ? text : text.slice(0, mark)
}
