/**
 * Serves an app's page from the current folder: index.html, style.css, and page.js with its imports.
 */
import { existsSync, readFileSync } from 'node:fs'
import { build } from 'esbuild'

/** Resolves with routes for these files, and for the service worker. `define` is the option of esbuild. */
export async function pageRoutes(define = {}) {
  const { outputFiles: [script] } = await build({
    entryPoints: ['page.js'],
    bundle: true,
    minify: true,
    format: 'esm',
    write: false,
    define
  })
  const file = (type, body) => () => new Response(body, { headers: { 'content-type': `${type}; charset=utf-8` } })
  return {
    'GET /': file('text/html', readFileSync('index.html')),
    'GET /style.css': file('text/css', existsSync('style.css') ? readFileSync('style.css') : ''),
    'GET /page.js': file('text/javascript', script.contents),
    'GET /offline.js': file('text/javascript', readFileSync(new URL('../page/offline.js', import.meta.url)))
  }
}
