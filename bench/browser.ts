/**
 * Serves a page to Chromium, and measures the CPU of its visits.
 */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import type { Browser, Page } from 'puppeteer-core'
import { WebSocketServer, type WebSocket } from 'ws'
import { args, executablePath, host } from '../test/support/chromium.js'
import type { Bench } from './bench.js'

/** A page's script, and the server behind its WebSockets. */
export type Site = { script: string; accept(socket: WebSocket, request: IncomingMessage): void; close(): unknown }

export type Visited = {
  result: unknown
  /** The CPU of all the browser's processes. */
  cpuMs: number
  /** Each call of `alert`, which stops the page: its text, and the renderers' CPU until then. */
  marks: { text: string; pageCpuMs: number }[]
}

/** Loads the page again, with its stored data, and awaits an expression in it. */
export type Visit = (expression: string) => Promise<Visited>

/** Returns the subjects, or none if there is no Chromium. */
export function inChromium(bench: Bench, subjects: string[]): string[] {
  if (executablePath !== '') return subjects
  bench.remarks.push('all are left out: there is no Chromium. Name one in PULL_GOSSIP_CHROMIUM')
  return []
}

/** Runs `use` with a new browser. The site gets a temporary folder. `weigh` gives the bytes of the page's heap. */
export async function browse<Result>(
  bench: Bench,
  siteIn: (folder: string) => Promise<Site>,
  use: (visit: Visit, weigh: () => Promise<number>) => Promise<Result>
): Promise<Result> {
  const folder = mkdtempSync(`${tmpdir()}/pull-gossip-page-`)
  const server = createServer()
  let site: Site | undefined
  let browser: Browser | undefined
  try {
    site = await siteIn(folder)
    const resolveDir = fileURLToPath(new URL('.', import.meta.url))
    const { outputFiles } = await build({
      stdin: { contents: site.script, resolveDir },
      bundle: true,
      minify: true,
      write: false
    })
    server.on('request', ({ url }, response) => {
      response.setHeader('content-type', url === '/' ? 'text/html' : 'text/javascript')
      response.end(url === '/' ? '<link rel="icon" href="data:,"><script src="/page.js"></script>' : outputFiles[0]?.text)
    })
    new WebSocketServer({ server }).on('connection', (socket, request) => site?.accept(socket, request))
    await once(server.listen(0, host), 'listening')
    const { launch } = await import('puppeteer-core')
    // A visit may take minutes. The row has a deadline of its own.
    browser = await launch({ executablePath, args, userDataDir: `${folder}/profile`, protocolTimeout: 0 })
    const page = await browser.newPage()
    const visit = await visitsOf(page, `http://${host}:${(server.address() as AddressInfo).port}/`)
    return await use(visit, () => heapBytesOf(page))
  } finally {
    // A browser that closes leaves processes without a parent, whose CPU would count as that of other programs.
    await bench.own({
      end: async () => {
        await browser?.close()
        server.close()
        await site?.close()
        rmSync(folder, { recursive: true, force: true })
      }
    })
  }
}

/** The heap with its buffers, after a garbage collection. */
async function heapBytesOf(page: Page): Promise<number> {
  const tools = await page.createCDPSession()
  await tools.send('HeapProfiler.collectGarbage')
  const { usedSize, backingStorageSize } = await tools.send('Runtime.getHeapUsage')
  return usedSize + backingStorageSize
}

async function visitsOf(page: Page, url: string): Promise<Visit> {
  const tools = await page.browser().target().createCDPSession()
  const processes = async () => (await tools.send('SystemInfo.getProcessInfo')).processInfo
  return async (expression) => {
    await page.goto(url)
    const before = new Map((await processes()).map(({ id, cpuTime }) => [id, cpuTime]))
    const cpuMsOf = async (type?: string): Promise<number> => {
      const counted = (await processes()).filter((one) => type === undefined || one.type === type)
      return counted.reduce((sum, { id, cpuTime }) => sum + 1_000 * (cpuTime - (before.get(id) ?? 0)), 0)
    }
    const marks: Visited['marks'] = []
    page.removeAllListeners('dialog').on('dialog', (dialog) => {
      void cpuMsOf('renderer').then((pageCpuMs) => {
        marks.push({ text: dialog.message(), pageCpuMs })
        return dialog.dismiss()
      })
    })
    const result = await page.evaluate(expression)
    return { result, cpuMs: await cpuMsOf(), marks }
  }
}
