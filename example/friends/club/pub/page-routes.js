/**
 * Serves an app's page from the current folder: index.html, style.css, and page.js with its imports.
 *
 * The HTML gets paths with the hash of each file. Browsers can keep those for ever, and the service
 * worker can tell the versions apart.
 */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'

const hashOf = (body) => createHash('sha256').update(body).digest('hex').slice(0, 16)

/**
 * Resolves with routes for these files, and for the service worker. `define` is the option of esbuild.
 *
 * @param {Record<string, string>} define
 */
export async function pageRoutes(define = {}) {
  const options = { entryPoints: ['page.js'], bundle: true, minify: true, define }
  const { outputFiles: [script] } = await build({ ...options, format: 'esm', write: false })
  const files = [
    { name: 'page.js', type: 'text/javascript', body: script.contents },
    { name: 'style.css', type: 'text/css', body: existsSync('style.css') ? readFileSync('style.css') : '' }
  ]
  /** @type {import('pull-gossip/club-server').PublicRoutes} */
  const routes = { 'GET /offline.js': file('text/javascript', readFileSync(new URL('../page/offline.js', import.meta.url))) }
  let html = readFileSync('index.html', 'utf8')
  for (const { name, type, body } of files) {
    const path = `/${name.replace('.', `-${hashOf(body)}.`)}`
    html = html.replace(new RegExp(`(?<=["'=])(\\.?/)?${name}(?=["'\\s>])`, 'g'), path)
    routes[`GET ${path}`] = file(type, body, 'max-age=31536000, immutable')
    routes[`GET /${name}`] = file(type, body)
  }
  return { ...routes, 'GET /': file('text/html', html) }
}

function file(type, body, caching = 'no-cache') {
  const [etag, zipped] = [`W/"${hashOf(body)}"`, gzipSync(body)]
  const headers = { 'content-type': `${type}; charset=utf-8`, 'cache-control': caching, etag, vary: 'accept-encoding' }
  return ({ request }) => {
    if (request.headers['if-none-match'] === etag) return new Response(null, { status: 304, headers })
    if (!/\bgzip\b/.test(request.headers['accept-encoding'] ?? '')) return new Response(body, { headers })
    return new Response(zipped, { headers: { ...headers, 'content-encoding': 'gzip' } })
  }
}
