/**
 * Sends the page's requests to its host. The bearer token is kept in memory only.
 */
import { parseJson } from '../../lib/base/parse-json.js'
let token: string | null = null

/** Called when the host demands a token. `wrong` is true if it refused the given one. */
let onLocked: (wrong: boolean) => void = () => {}

/**
 * Sets the token. Removes characters that a header cannot carry, which come from copy and paste.
 */
export function unlock(given: string): void {
  token = given.replace(/[^\t\u0020-\u007e\u0080-\u00ff]/g, '')
}

export function whenLocked(listener: (wrong: boolean) => void): void {
  onLocked = listener
}

/** @throws Error with a message for users, also if no answer arrives. */
export async function ask(path: string, init: RequestInit = {}): Promise<Response> {
  const given = token
  const headers = new Headers(init.headers)
  if (token !== null) headers.set('authorization', `Bearer ${token}`)
  // The path is relative, because a proxy may serve the page below a path.
  const response = await fetch(`.${path}`, { ...init, headers, cache: 'no-store', credentials: 'omit' }).catch(() => {
    throw new Error(
      init.method === undefined
        ? 'No answer from the host.'
        : 'No answer from the host: this may have been done, or not. Check before you repeat it.'
    )
  })
  // Ignore a 401 for a token that was replaced meanwhile.
  if (response.status === 401 && given === token) onLocked(token !== null)
  return response
}

export function get<T>(path: string, signal?: AbortSignal): Promise<T> {
  return answerOf(path, signal === undefined ? {} : { signal })
}

/** A string is sent as it is, and must be JSON. */
export function post<T>(path: string, body: object | string): Promise<T> {
  const text = typeof body === 'string' ? body : JSON.stringify(body)
  return answerOf(path, { method: 'POST', headers: { 'content-type': 'application/json' }, body: text })
}

/** The answer to a removal. `kept` counts what other identities keep there, as `warning` explains. */
export type Removed = { deleted?: boolean | number; changed?: number; kept?: number; warning?: string }

export function remove(path: string): Promise<Removed> {
  return answerOf(path, { method: 'DELETE' })
}

async function answerOf<T>(path: string, init: RequestInit): Promise<T> {
  const response = await ask(path, init)
  if (!response.ok) throw new Error(await reason(response))
  return parseJson(await response.text()) as T
}

async function reason(response: Response): Promise<string> {
  const answer = await response.text().then(parseJson).catch(() => null) as { message?: unknown } | null
  return typeof answer?.message === 'string' ? answer.message : `status ${response.status}`
}
