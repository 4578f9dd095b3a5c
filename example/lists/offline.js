/**
 * Keeps the files of the page, so that it can be loaded offline.
 */
const files = ['/', '/page.js', '/worker.js']

self.oninstall = (event) =>
  event.waitUntil(caches.open('files').then((cache) => cache.addAll(files)).then(() => self.skipWaiting()))
self.onactivate = (event) => event.waitUntil(self.clients.claim())
self.onfetch = (event) => {
  const { pathname } = new URL(event.request.url)
  // Only the answer to GET is a file. OPTIONS reads the server's time.
  if (event.request.method === 'GET' && files.includes(pathname)) event.respondWith(load(event.request, pathname))
}

/** Fetches a file. Offline, returns the cached copy. */
async function load(request, pathname) {
  const cache = await caches.open('files')
  try {
    const response = await fetch(request)
    if (response.ok && !response.redirected) await cache.put(pathname, response.clone())
    return response
  } catch {
    return cache.match(pathname)
  }
}
