/**
 * Dumps and restores what a site has stored in a browser: IndexedDB, Web Storage and caches.
 */
import type { Page } from 'playwright-core'

/** The parts are JSON, in which bytes and keys are objects with the field `$type`. */
export type Stored = { databases: unknown[]; local: unknown; session: unknown; caches: unknown[] }

const common = `
  const resultOf = (request) => new Promise((resolve, reject) => {
    request.onsuccess = request.oncomplete = () => resolve(request.result)
    request.onerror = request.onabort = () => reject(request.error)
  })
  const inside = async (value, convert) => {
    if (typeof value !== 'object' || value === null) return value
    if (Array.isArray(value)) return Promise.all(value.map(convert))
    if (value.constructor !== Object) throw new Error('cannot dump a ' + value.constructor.name)
    return Object.fromEntries(await Promise.all(Object.entries(value).map(async ([key, one]) => [key, await convert(one)])))
  }`

const dumping = `(async () => {
  ${common}
  const encode = async (value) => {
    if (value instanceof Uint8Array) return { $type: 'bytes', base64: value.toBase64() }
    return inside(value, encode)
  }
  // Spreading would miss an item that is named like a method, such as "key".
  const itemsOf = (storage) => Object.fromEntries(Array.from(storage, (_, i) => [storage.key(i), storage.getItem(storage.key(i))]))
  const dump = { databases: [], local: itemsOf(localStorage), session: itemsOf(sessionStorage), caches: [] }
  for (const { name, version } of await indexedDB.databases()) {
    const database = await resultOf(indexedDB.open(name))
    const stores = []
    for (const name of database.objectStoreNames) {
      const store = database.transaction(name).objectStore(name)
      if (store.keyPath !== null || store.autoIncrement || store.indexNames.length > 0) throw new Error('cannot dump ' + name)
      const [keys, values] = await Promise.all([store.getAllKeys(), store.getAll()].map(resultOf))
      stores.push({ name, records: keys.map((key, i) => [key, values[i]]) })
    }
    database.close()
    dump.databases.push({ name, version, stores })
  }
  for (const name of await caches.keys()) {
    const [cache, responses] = [await caches.open(name), []]
    for (const request of await cache.keys()) {
      const response = await cache.match(request)
      responses.push({ url: request.url.replace(origin, ''), headers: [...response.headers], body: await response.bytes() })
    }
    dump.caches.push({ name, responses })
  }
  return JSON.stringify(await encode(dump))
})()`

/**
 * Returns an expression that restores a dump. The page must run no app. Up to 0.8.0, example/friends stored
 * a private key that could not be exported, so it is restored that way.
 */
export function restoring(stored: Stored): string {
  return `(async () => {
    ${common}
    const decode = async (value) => {
      if (value?.$type === 'bytes') return Uint8Array.from(atob(value.base64), (char) => char.charCodeAt(0))
      if (value?.$type === 'key') return crypto.subtle.importKey('jwk', value.jwk, 'Ed25519', !value.jwk.d, value.jwk.key_ops)
      return inside(value, decode)
    }
    const dump = await decode(${JSON.stringify(stored)})
    for (const item of Object.entries(dump.local)) localStorage.setItem(...item)
    for (const item of Object.entries(dump.session)) sessionStorage.setItem(...item)
    for (const { name, version, stores } of dump.databases) {
      const request = indexedDB.open(name, version)
      request.onupgradeneeded = () => {
        for (const { name, records } of stores) {
          const store = request.result.createObjectStore(name)
          for (const [key, value] of records) store.put(value, key)
        }
      }
      ;(await resultOf(request)).close()
    }
    for (const { name, responses } of dump.caches) {
      const cache = await caches.open(name)
      for (const { url, headers, body } of responses) await cache.put(url, new Response(body, { headers }))
    }
  })()`
}

/** Runs an expression in an empty page of a site, which needs no server. */
async function inEmptyPage(page: Page, site: string, expression: string): Promise<unknown> {
  const url = new URL('/empty', site).href
  await page.route(url, (route) => route.fulfill({ contentType: 'text/html', body: '<link rel="icon" href="data:,">' }))
  await page.goto(url)
  await page.unroute(url)
  return page.evaluate(expression)
}

/** Leaves the page's app, and resolves with what it has stored. */
export async function dumpPage(page: Page): Promise<Stored> {
  return JSON.parse(await inEmptyPage(page, page.url(), dumping) as string) as Stored
}

export async function restorePage(page: Page, site: string, stored: Stored): Promise<void> {
  await inEmptyPage(page, site, restoring(stored))
}
