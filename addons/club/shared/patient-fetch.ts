/**
 * Fetches over a line of any speed. A request fails when the line stands still, and not because it takes long.
 */
import { photoBytesMax } from './photo-rows.js'

type Controller = { enqueue(chunk: Uint8Array): void; close(): void; byobRequest?: { respond(bytes: number): void } | null }

/** A request fails after this time without a byte. */
export const idleMsMax = 120_000

/**
 * Returns the longest wait for the answer to a body. A sender cannot see its bytes flow, because
 * buffers and proxies take them all at once. So it allows for 8 kbit/s, and the pub, which sees
 * them arrive, ends an upload that stands still.
 */
export const answerMsMax = (bodyBytes: number): number => idleMsMax + bodyBytes

/** Like `fetch`. The request, or the reading of its answer, rejects with a `TimeoutError`. A `signal` replaces that timeout. */
export async function patientFetch(url: string, options: RequestInit): Promise<Response> {
  if (options.signal !== undefined) return fetch(url, options)
  const controller = new AbortController()
  async function within<Result>(ms: number, work: Promise<Result>): Promise<Result> {
    const timer = setTimeout(() => controller.abort(new DOMException('The club does not answer.', 'TimeoutError')), ms)
    return work.finally(() => clearTimeout(timer))
  }

  const response = await within(answerMsMax(sizeOf(options.body)), fetch(url, { ...options, signal: controller.signal }))
  // Browsers give these statuses an empty body, which `new Response` refuses.
  if (response.body === null || [204, 205, 304].includes(response.status)) return response
  const body = bodyOf(response, (read) => within(idleMsMax, read))
  return withFieldsOf(response, new Response(body, response))
}

/** Returns a stream of the bytes of `response`, which passes each read through `limit`. */
function bodyOf(response: Response, limit: <Result>(read: Promise<Result>) => Promise<Result>): ReadableStream {
  // The body is locked only at the first read. A locked one keeps its socket after it is dropped.
  let reader: ReadableStreamDefaultReader<Uint8Array> | undefined
  async function pull(stream: Controller): Promise<void> {
    reader ??= (response.body as ReadableStream<Uint8Array>).getReader()
    const { done, value } = await limit(reader.read())
    if (done) {
      stream.close()
      stream.byobRequest?.respond(0)
    } else if (value.length === 0) await pull(stream)
    // A byte stream takes a chunk's whole buffer away, which other chunks may share.
    else stream.enqueue(new Uint8Array(value))
  }
  const source = { pull, cancel: (reason: unknown) => (reader ?? response.body)?.cancel(reason) }
  // BYOB readers need a byte stream, which some browsers lack.
  if ('ReadableByteStreamController' in globalThis) Object.assign(source, { type: 'bytes' })
  return new ReadableStream(source, { highWaterMark: 0 })
}

/** Gives `copy` and its clones the fields of a fetched answer that `new Response` cannot set. */
function withFieldsOf(fetched: Response, copy: Response): Response {
  const clone = (): Response => withFieldsOf(fetched, Response.prototype.clone.call(copy))
  const { url, type, redirected } = fetched
  for (const [name, value] of Object.entries({ url, type, redirected, clone })) {
    Object.defineProperty(copy, name, { value, configurable: true, writable: name === 'clone' })
  }
  return copy
}

/** A form or a stream does not tell its size, and counts as the largest photo. */
function sizeOf(body: RequestInit['body']): number {
  if (body === undefined || body === null) return 0
  if (typeof body === 'string') return body.length
  return body instanceof Blob ? body.size : 'byteLength' in body ? body.byteLength : photoBytesMax
}
