/**
 * Runs the service workers of two examples against a stand-in for the browser's cache and the network.
 */
import { readFileSync } from 'node:fs'
import { runInNewContext } from 'node:vm'
import test from 'tape'

const origin = 'https://club.example.org'

type Network = (path: string) => Promise<Response>
type Worker = { oninstall(event: object): void; onfetch(event: object): void }

/** A server with one version of the page. */
const serving = (version: number): Network => async (path) => {
  const body = { '/': `<script src="/page-${version}.js"></script>`, [`/page-${version}.js`]: `script ${version}` }[path]
  return new Response(body, { status: body === undefined ? 404 : 200 })
}

function browserWith(file: string) {
  const stored = new Map<string, string>()
  const state = { network: serving(1) }
  const match = async (path: string) => (stored.has(path) ? new Response(stored.get(path)) : undefined)
  const cache = {
    match,
    put: async (path: string, response: Response) => stored.set(path, await response.text()),
    keys: async () => [...stored.keys()].map((path) => ({ url: origin + path })),
    delete: async ({ url }: { url: string }) => stored.delete(new URL(url).pathname),
    async addAll(paths: string[]) {
      const responses = await Promise.all(paths.map(state.network))
      if (!responses.every(({ ok }) => ok)) throw new TypeError('a request has failed')
      await Promise.all(responses.map((response, i) => cache.put(paths[i] ?? '', response)))
    }
  }
  const self = { skipWaiting() {}, clients: { matchAll: async () => [] } } as unknown as Worker
  const fetch = (asked: string | { url: string }) =>
    state.network(typeof asked === 'string' ? asked : new URL(asked.url).pathname)
  const globals = { self, fetch, URL, AbortSignal, location: { origin }, caches: { match, open: async () => cache } }
  runInNewContext(readFileSync(new URL(`../../../example/${file}`, import.meta.url), 'utf8'), globals)

  let background: Promise<unknown> = Promise.resolve()
  const waitUntil = (work: Promise<unknown>): unknown => background = work
  const get = async (path: string): Promise<string> => {
    const request = { method: 'GET', url: origin + path }
    return (await new Promise<Response>((respondWith) => self.onfetch({ request, respondWith, waitUntil }))).text()
  }
  self.oninstall({ waitUntil })
  /** Resolves with the script that a visit runs, once the work of the visit before has ended. */
  async function visit(network: Network): Promise<string> {
    await background
    state.network = network
    return get(/"(.*)"/.exec(await get('/?as=ann'))?.[1] ?? '')
  }
  return { visit, stored }
}

for (const file of ['friends/club/page/offline.js', 'groups/offline.js']) {
  test(`${file} opens the stored page without waiting, and replaces its files only together`, async (t) => {
    const { visit, stored } = browserWith(file)
    const withoutScript: Network = (path) => (path === '/' ? serving(2)(path) : Promise.reject(new TypeError('cut')))
    const proxyError: Network = async () => new Response('Bad gateway', { status: 502 })
    for (const network of [withoutScript, proxyError, serving(2)]) t.equal(await visit(network), 'script 1')
    t.equal(await visit(serving(3)), 'script 2')
    t.equal(await visit(() => new Promise(() => {})), 'script 3', 'a network that passes nothing')
    t.deepEqual([...stored.keys()].sort(), ['/', '/page-2.js', '/page-3.js'])
  })
}
