/**
 * Fetches over a line of any speed. A request fails when the line stands still, and not because it takes long.
 */
import { photoBytesMax } from './photo-rows.js'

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
  const reader = (response.body as ReadableStream<Uint8Array>).getReader()
  const body = new ReadableStream(
    {
      async pull(stream) {
        const { done, value } = await within(idleMsMax, reader.read())
        if (done) stream.close()
        else stream.enqueue(value)
      },
      cancel: (reason) => reader.cancel(reason)
    },
    { highWaterMark: 0 }
  )
  return Object.defineProperties(new Response(body, response), { url: { value: response.url }, type: { value: response.type } })
}

/** A form or a stream does not tell its size, and counts as the largest photo. */
function sizeOf(body: RequestInit['body']): number {
  if (body === undefined || body === null) return 0
  if (typeof body === 'string') return body.length
  return body instanceof Blob ? body.size : 'byteLength' in body ? body.byteLength : photoBytesMax
}
