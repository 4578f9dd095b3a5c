/**
 * The machine's own Chromium, for tests: PULL_GOSSIP_CHROMIUM names another, or, if empty, none; without one tests with it are skipped. And what a
 * page of theirs needs: code in one piece, a server, a look at what it complains of.
 */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { fileURLToPath } from 'node:url'
import { build, type StdinOptions } from 'esbuild'
import type { BrowserContext, Page } from 'playwright-core'
import type { Test } from 'tape'
import { WebSocketServer, type WebSocket } from 'ws'
import { deadlineMs } from './deadline.js'
import { lack } from './lack.js'

export const root = fileURLToPath(new URL('../..', import.meta.url))

/** The only address that pages are to reach. */
export const host = '127.0.0.1'

const browsers = ['/usr/bin/chromium', '/usr/bin/chromium-browser', '/usr/bin/google-chrome']

function firstOf(paths: readonly string[]): string {
  return process.env['PULL_GOSSIP_CHROMIUM'] ?? paths.find((path) => existsSync(path)) ?? ''
}

/** The headless shell comes first, because it draws no windows, and so takes half the CPU. */
export const executablePath = firstOf(['/usr/bin/chromium-headless-shell', ...browsers])

/** The whole browser, for tests of the back/forward cache, which the headless shell lacks. */
export const browserPath = firstOf(browsers)

export const skip = lack(executablePath === '' ? 'there is no Chromium; PULL_GOSSIP_CHROMIUM may name one' : null)

export const skipBrowser = lack(browserPath === '' ? 'there is no whole Chromium; PULL_GOSSIP_CHROMIUM may name one' : null)

/**
 * Chromium reads only the last `--disable-features`, so these lists replace Playwright's. They begin with its entries that matter here.
 */
const featuresOff = [
  'AvoidUnnecessaryBeforeUnloadCheckSync',
  'DestroyProfileOnBrowserClose',
  'HttpsUpgrades',
  'MediaRouter',
  'OptimizationHints',
  'PaintHolding',
  // Processes that are started ahead, for the next page and for the address bar.
  'SpareRendererForSitePerProcess',
  'InitialWebUI',
  'PreloadTopChromeWebUI',
  'WebUIOmniboxAimPopup',
  'WebUIOmniboxPopup',
  // Hardening of the browser's own memory.
  'PartitionAllocBackupRefPtr',
  'PartitionAllocSchedulerLoopQuarantine'
]
const featuresOn = ['CDPScreenshotNewSurface', 'NetworkServiceInProcess2']

export const args = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-software-rasterizer',
  `--disable-features=${featuresOff.join()}`,
  `--enable-features=${featuresOn.join()}`,
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  // The browser's own errands find nobody: what is tested is here.
  `--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE ${host}`
]

/** A module and all that it draws in, as a browser would load it, and which files that were. */
export async function bundle(
  from: string | StdinOptions
): Promise<{ code: string; files: string[]; complaints: string[]; imports: string[] }> {
  const { outputFiles, metafile, errors, warnings } = await build({
    ...(typeof from === 'string' ? { entryPoints: [from] } : { stdin: from }),
    absWorkingDir: root,
    platform: 'browser',
    format: 'esm',
    target: 'es2022',
    bundle: true,
    minify: true,
    metafile: true,
    write: false,
    logLevel: 'silent'
  })
  return {
    code: outputFiles.map(({ text }) => text).join(''),
    files: Object.keys(metafile.inputs),
    complaints: [...errors, ...warnings].map(({ text }) => text),
    imports: Object.values(metafile.outputs).flatMap(({ imports }) => imports.map(({ path }) => path))
  }
}

/** What a promise comes to, unless it takes too long. */
export function inTime<T>(what: string, promise: Promise<T>): Promise<T> {
  const result = new Promise<T>((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`the deadline passed before ${what}`)), deadlineMs)
    promise.then(resolve, reject).finally(() => clearTimeout(timer))
  })
  // A test that failed before it came to look at this has said so.
  result.catch(() => {})
  return result
}

/** What a line of code comes to in the page. */
export function inPage(page: Page, code: string): Promise<unknown> {
  return inTime(`the page had done ${code}`, page.evaluate(code))
}

/**
 * Waits until an expression, or its promise, is true in the page. Rejects if the page is left meanwhile.
 *
 * Playwright's `waitForFunction` takes any promise for true. It also loads a large script, and makes the browser draw 60 frames a second.
 */
export async function holds(page: Page, expression: string): Promise<void> {
  const poll = `(async () => { while (!await (${expression})) await new Promise((go) => setTimeout(go, 20)) })()`
  await inTime(`the page had ${expression.slice(0, 500)}`, page.evaluate(poll))
}

/** Prepares `writesEnd` for the documents that the page loads from now on. */
export async function countWrites(page: Page): Promise<void> {
  await page.addInitScript(`{
    const { transaction } = IDBDatabase.prototype
    globalThis.runningWrites = 0
    IDBDatabase.prototype.transaction = function (...args) {
      const begun = transaction.apply(this, args)
      if (begun.mode !== 'readwrite') return begun
      runningWrites += 1
      for (const end of ['complete', 'abort']) begun.addEventListener(end, () => runningWrites -= 1)
      return begun
    }
  }`)
}

/** Waits until IndexedDB has all that the page has written. A journal begins each batch in the task that ends the one before. */
export function writesEnd(page: Page): Promise<void> {
  return holds(page, 'runningWrites === 0')
}

export type Pages = Record<string, { type: string; text: string }>

/** A page that runs a module. */
export async function pageOfCode(path: string): Promise<Pages> {
  const { code } = await bundle(path)
  return {
    '/': { type: 'text/html', text: '<!doctype html><title>page</title><script type="module" src="/page.js"></script>' },
    '/page.js': { type: 'text/javascript', text: code }
  }
}

/** A server of pages and WebSockets; closed with the test, whoever is still connected. */
export async function served(t: Test, pages: Pages, onSocket: (socket: WebSocket) => void = () => {}): Promise<number> {
  const server = createServer(({ url = '' }, response) => {
    const page = pages[url]
    if (page === undefined) response.writeHead(204).end()
    else response.writeHead(200, { 'content-type': page.type }).end(page.text)
  })
  const sockets = new WebSocketServer({ server })
  sockets.on('connection', onSocket)
  t.teardown(() => {
    for (const socket of sockets.clients) socket.terminate()
    sockets.close()
    server.close()
    server.closeAllConnections()
  })
  server.listen(0, host)
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

/** A page that must not complain. */
export async function pageOf(t: Test, context: BrowserContext): Promise<Page> {
  const page = await inTime('a page was there', context.newPage())
  page.on('pageerror', (error) => t.fail(`the page threw ${error.stack ?? error.message}`))
  page.on('console', (message) => {
    if (message.type() === 'error') t.fail(`the page complained: ${message.text()}`)
  })
  return page
}
