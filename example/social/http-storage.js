/**
 * A storage for files.js on any server that answers PUT, HEAD and GET.
 */

export function httpStorage(base, headers = {}) {
  async function request(hash, options) {
    const response = await fetch(`${base}/${hash}`, {
      ...options,
      headers,
      redirect: 'error',
      signal: AbortSignal.timeout(300_000)
    })
    if (!response.ok) throw new Error(`The storage has answered ${response.status}.`)
    return response
  }
  return {
    async put(hash, body) {
      await request(hash, { method: 'PUT', body })
      // Some servers answer every path with 200 and the app's page.
      const stored = await request(hash, { method: 'HEAD' })
      if (Number(stored.headers.get('content-length')) !== body.length) throw new Error('The storage has not kept the file.')
    },
    async get(hash, size) {
      const bytes = new Uint8Array(size)
      let length = 0
      const write = (chunk) => {
        if (length + chunk.length > size) throw new Error('The stored file is too long.')
        bytes.set(chunk, length)
        length += chunk.length
      }
      await (await request(hash)).body.pipeTo(new WritableStream({ write }))
      return bytes
    }
  }
}
