/**
 * Reads server-sent events with `fetch`, and reconnects after any failure.
 *
 * `EventSource` cannot send a token, and does not reconnect after an error status.
 */
import { parseJson } from '../../lib/base/parse-json.js'
import { eventParser } from '../common/sse-parser.js'
import { ask } from './api.js'

const waitMs = 1_000

/** After this time without an event, the connection counts as lost. */
const staleMs = 5_000

/** The id of the last event read, or empty before the first. */
type Position = { id: string }

/** Resolves once the page is visible. */
function whenVisible(): Promise<void> {
  return new Promise((resolve) => {
    const look = (): void => {
      if (document.hidden) return
      document.removeEventListener('visibilitychange', look)
      resolve()
    }
    document.addEventListener('visibilitychange', look)
    look()
  })
}

/**
 * Reads events until the signal aborts, and resumes after a broken connection. Calls the listener
 * with null while there is no connection.
 *
 * A hidden page closes its stream, because all tabs of a host share six connections.
 */
export async function follow<T>(path: string, signal: AbortSignal, onValue: (value: T | null) => void): Promise<void> {
  const position: Position = { id: '' }
  for (;;) {
    await whenVisible()
    if (signal.aborted) return
    const reading = new AbortController()
    const check = (): void => {
      if (signal.aborted || document.hidden) reading.abort()
    }
    signal.addEventListener('abort', check)
    document.addEventListener('visibilitychange', check)
    try {
      await read(path, reading.signal, position, onValue)
    } catch {
      // The code below reports the lost connection, and retries.
    } finally {
      signal.removeEventListener('abort', check)
      document.removeEventListener('visibilitychange', check)
    }
    if (signal.aborted) return
    if (reading.signal.aborted) continue
    onValue(null)
    await new Promise((resolve) => setTimeout(resolve, waitMs))
  }
}

async function read<T>(path: string, signal: AbortSignal, position: Position, onValue: (value: T) => void): Promise<void> {
  const response = await ask(path, { signal, headers: position.id === '' ? {} : { 'last-event-id': position.id } })
  if (!response.ok || response.body === null) throw new Error(`status ${response.status}`)
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader()
  const parse = eventParser()
  for (;;) {
    const { done, value = '' } = await inTime(reader)
    if (done) return
    for (const { data, id } of parse(value)) {
      position.id = id ?? position.id
      if (data !== undefined) onValue(parseJson(data) as T)
    }
  }
}

async function inTime(reader: ReadableStreamDefaultReader<string>): Promise<ReadableStreamReadResult<string>> {
  let timer
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error('nothing came')), staleMs)
  })
  try {
    return await Promise.race([reader.read(), late])
  } catch (error) {
    void reader.cancel().catch(() => {})
    throw error
  } finally {
    clearTimeout(timer)
  }
}
