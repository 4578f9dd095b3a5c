/**
 * Reads the answers of a user's functions that grant something, such as a right or a room.
 */
import { misuse } from './errors.js'
import { ignore } from './pull.js'

/**
 * Returns an answer that the function `what` had to give immediately.
 *
 * @throws GossipError `ERR_OPTION` for a promise. Its rejection is handled, because a stranger may
 * have caused it, and must not end the process.
 */
export function notPromised<Answer>(what: string, answer: Answer): Answer {
  if (typeof (answer as { then?: unknown } | null | undefined)?.then !== 'function') return answer
  Promise.resolve(answer).catch(ignore)
  throw misuse(`${what} gave a promise, but must answer immediately: look up what it needs beforehand`)
}

/**
 * Whether the function `what` has said yes. Only `true` is a yes, and each falsy answer is a no.
 *
 * @throws GossipError `ERR_OPTION` for any other answer, such as the -1 of `indexOf`, or `[]`.
 */
export function isGranted(what: string, answer: unknown): boolean {
  if (answer === true || !notPromised(what, answer)) return answer === true
  throw misuse(`${what} must return true or false, not a value of the type ${typeof answer}`)
}
