/**
 * Serves the static files of the page.
 *
 * The host reads them at its start, because a package upgrade may replace them while it runs.
 */
import { readFileSync } from 'node:fs'
import { wrongMethod, type Route } from '../answer.js'

const types = new Map([
  ['', 'text/html; charset=utf-8'],
  ['page.js', 'text/javascript; charset=utf-8'],
  ['page.css', 'text/css; charset=utf-8'],
  ['icon.svg', 'image/svg+xml']
])

/** Whether a path is a file of the page. These files have no data, so they are public. */
export function isAsset(path: readonly string[]): boolean {
  return path.length === 1 && types.has(path[0] as string)
}

export function assetRoute(folder = new URL('page/', import.meta.url)): Route {
  const fileOf = (name: string): Uint8Array => readFileSync(new URL(name === '' ? 'index.html' : name, folder))
  const read = new Map<string, Uint8Array>()
  for (const name of types.keys()) {
    try {
      read.set(name, fileOf(name))
    } catch {
      // A request for this file tries again, and reports the error.
    }
  }
  return ({ path, method }) => {
    const [name = ''] = path
    const type = types.get(name)
    if (path.length !== 1 || type === undefined) return null
    if (method !== 'GET' && method !== 'HEAD') throw wrongMethod(method, ['GET', 'HEAD'])
    return { type, text: read.get(name) ?? fileOf(name) }
  }
}
