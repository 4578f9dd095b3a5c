/**
 * Opens the page from this device, whatever the network does, and fetches a new version for the next visit.
 *
 * The HTML must name its scripts and styles by paths that change with their content, such as
 * `/page-1a2b3c.js`. It is stored only after all of them, so a visit never mixes two versions.
 */
const worker = /** @type {any} */ (self)

/** @type {Promise<void> | null} The update that is running. */
let updating = null

worker.oninstall = (event) => event.waitUntil(update().then(() => worker.skipWaiting()))
worker.onfetch = (event) => {
  const { origin, pathname } = new URL(event.request.url)
  if (event.request.method !== 'GET' || origin !== location.origin || !/^\/$|\.(js|css)$/.test(pathname)) return
  event.respondWith(caches.match(pathname, { cacheName: 'files' }).then((stored) => stored ?? fetch(event.request)))
  if (pathname === '/') event.waitUntil(updating ??= update().catch(() => {}).finally(() => updating = null))
}

const pathsIn = (html) => ['/', ...html.match(/(?<=["'=])\/(?!\/)[\w./-]+\.(js|css)(?=["'\s>])/g) ?? []]

/** Rejects if any file is missing, and the stored version stays. It fetches by path alone, so that no query is stored. */
async function update() {
  const cache = await caches.open('files')
  const response = await fetch('/', { cache: 'no-cache', redirect: 'error', signal: AbortSignal.timeout(60_000) })
  if (!response.ok) throw new Error(`The server has answered ${response.status}.`)
  const [html, before] = [await response.clone().text(), await (await cache.match('/'))?.text()]
  await cache.addAll([...new Set(pathsIn(html).slice(1))]) // The browser's HTTP cache has those that are unchanged.
  if (html === before) return
  await cache.put('/', response)
  // A tab may be loading the version before.
  const needed = [html, before ?? ''].flatMap(pathsIn)
  for (const request of await cache.keys()) if (!needed.includes(new URL(request.url).pathname)) await cache.delete(request)
  for (const client of await worker.clients.matchAll()) client.postMessage('updated')
}
