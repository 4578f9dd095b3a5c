/**
 * Reads the names of a host page by page. After a host restart, it resumes without duplicates.
 *
 * Resuming needs a host with a journal. A host without one may have lost names, so the list ends
 * with an error.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { restartMs, rowsMax, startAgainMs } from '../common/limits.js'
import type { HostClient } from '../common/host-client.js'
import { Failure, isAway } from '../common/exit-codes.js'
import type { Row } from '../http/routes/status.js'
import { figure } from '../common/text.js'
import type { Coherent } from './shared.js'

/** One page of names, sorted. */
export type Part = Coherent & { rows: Row[]; next: string | null }

type Asked = Pick<HostClient, 'get'>

/**
 * Yields the pages of a query. Calls `onWait(true)` when it starts to wait for the host, and
 * `onWait(false)` afterwards.
 *
 * @throws Failure if the host does not answer within `patienceMs`. The message has the number of
 * names so far.
 */
export async function* partsOf(
  client: Asked,
  query: URLSearchParams,
  onWait: (isWaiting: boolean) => void,
  patienceMs = restartMs
): AsyncGenerator<Part> {
  let isCoherent = true
  for (let count = 0, cursor: string | null = ''; cursor !== null;) {
    const path: string = `/names?${query}&limit=${rowsMax}&cursor=${encodeURIComponent(cursor)}`
    const part = await partAt(client, path).catch((error: unknown) => {
      if (count === 0 || !isAway(error)) throw error
      return askAgain(client, path, { error, isCoherent, onWait, patienceMs }).finally(() => onWait(false))
    }).catch((error: unknown) => {
      if (!(error instanceof Failure) || count === 0) throw error
      throw new Failure(
        `${error.message} The list is not whole: it ends after ${figure(count)} names.`,
        error.exitCode,
        error.code
      )
    })
    isCoherent = part.coherent
    count += part.rows.length
    cursor = part.next
    yield part
  }
}

/** Yields the pages of the `count` highest counters. */
export async function* topOf(client: Asked, query: URLSearchParams, count: number): AsyncGenerator<Part> {
  for (let left = count, cursor: string | null = ''; left > 0 && cursor !== null;) {
    const path: string = `/names?${query}&order=value&descending=1&limit=${Math.min(left, rowsMax)}&cursor=${
      encodeURIComponent(cursor)
    }`
    const part = await partAt(client, path)
    left -= part.rows.length
    cursor = part.next
    yield part
  }
}

/** Yields all names of one kind that contain `text`, across pages. */
export async function* namesOf(client: Asked, kind: string, text = ''): AsyncGenerator<string> {
  for await (const { rows } of partsOf(client, new URLSearchParams({ kind, search: text }), () => {}, 0)) {
    for (const { name } of rows) yield name
  }
}

function partAt(client: Asked, path: string): Promise<Part> {
  return client.get(path) as Promise<Part>
}

type Waiting = { error: unknown; isCoherent: boolean; onWait: (isWaiting: boolean) => void; patienceMs: number }

/**
 * Retries until the host runs again and is as coherent as before. Rejects with the first error if
 * the host has no journal, and otherwise with the last error.
 */
async function askAgain(
  client: Asked,
  path: string,
  { error: first, isCoherent, onWait, patienceMs }: Waiting
): Promise<Part> {
  onWait(true)
  for (const end = Date.now() + patienceMs;; await wait(startAgainMs)) {
    try {
      const { journal = false } = await client.get('/stats') as { journal?: boolean }
      if (!journal) break
      const part = await partAt(client, path)
      if (part.coherent || !isCoherent || Date.now() >= end) return part
    } catch (error) {
      if (!isAway(error) || Date.now() >= end) throw error
    }
  }
  throw first
}
