/**
 * Defines `Refusal`, the error that a club shows to its members.
 */

/** The statuses of refusals that a program acts on. */
export const statuses = { loginEnded: 401, notMember: 403, gone: 410 }

/**
 * Says why the pub or the page has refused something. `message` is an English sentence for the user,
 * and `code` lets an app show its own sentence. A route throws it, and `club.fetch` rejects with it.
 */
export class Refusal extends Error {
  /** An HTTP status. It is 400 if the page itself has refused. */
  readonly status: number
  /** One of the codes in docs/addons/clubs.md, or your own: letters, digits and hyphens. */
  readonly code: string

  constructor(status: number, message: string, code = 'other') {
    super(message)
    this.status = status
    this.code = code
  }
}

/** Whether a text can be a code, which travels in a header. */
export const isCode = (text: string): boolean => /^[a-z][\w-]{0,63}$/i.test(text)
