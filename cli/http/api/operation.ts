/**
 * Defines how the tables describe a route, and the fields that many routes share.
 */
import { answerOf, instant, text, truth, whole, type Fields, type Schema } from './schemas.js'

export type Operation = {
  id: string
  summary: string
  query?: Fields
  body?: Fields
  /** The fields that the body must have. */
  required?: string[]
  /** The schema of a JSON answer, or the media type of any other. */
  answer: Schema | string
  /** The data of each event of a stream, by the event's name. */
  events?: Fields
  /** Means that a check failed if the status is 503 and the answer has its usual form. */
  unless?: string
  /** Whether it needs no token. */
  isPublic?: true
}

export type Operations = Partial<Record<'get' | 'post' | 'delete', Operation>>

export const once = {
  once: text('The name of a register that records this write, so that a repeat changes nothing.'),
  onceMs: whole('How long the record lasts.')
}
export const repeated = { repeated: truth('The write was made before, by a request with the same once.') }
export const kept = {
  kept: whole('Of a signed host: how many stay, because other identities wrote them.'),
  warning: text('Explains kept.')
}
const expire = instant('When it ends')

/** The answer about one name. */
export function valued(value: Schema, required: Fields = {}, optional: Fields = {}): Schema {
  return answerOf({ name: text(), value, ...required }, { expire, ...optional })
}
