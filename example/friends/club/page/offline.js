/**
 * Keeps the files of the page, so that it loads while the server is down.
 */
const files = ['/', '/page.js', '/style.css']

self.oninstall = (event) => event.waitUntil(caches.open('files').then((cache) => cache.addAll(files)))
self.onfetch = (event) => {
  const { pathname } = new URL(event.request.url)
  if (files.includes(pathname)) event.respondWith(load(pathname))
}

/** Fetches a file by its path alone. Without an answer, returns the last copy. */
async function load(path) {
  const cache = await caches.open('files')
  const response = await fetch(path, { signal: AbortSignal.timeout(5000) }).catch(() => null)
  if (response?.ok) await cache.put(path, response).catch(() => {})
  return cache.match(path)
}
