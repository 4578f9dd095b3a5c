/**
 * The CLI with a million names in its journal: its start, its first list of them, and a page that is open while ten new names a second come.
 *
 * The image is off, because the first one would be written while the page is measured. The row `restart` has the start from an image.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate, setTimeout } from 'node:timers/promises'
import type * as Nodes from '../../lib/entries/node.js'
import type { Bench } from '../bench.js'
import { built } from '../built.js'
import { atMost, plain, type Outcome } from '../figures.js'
import { freePort } from '../loopback.js'
import { Server } from '../server.js'

const { createNode } = await built<typeof Nodes>('node')
const openSeconds = 10

export async function names(bench: Bench): Promise<Outcome> {
  const count = bench.size(1_000_000, 100_000)
  const folder = mkdtempSync(join(tmpdir(), 'pull-gossip-bench-'))
  const journal = join(folder, 'journal')
  await write(journal, count)
  const { figures, notes } = await bench.interleaved(['ours'], '', async () => {
    const http = await freePort()
    const server = await Server.start('ours', ['--journal', journal, '--no-image', '--http', String(http), '--http-write'])
    const ask = async (path: string, init: RequestInit = {}): Promise<unknown> =>
      (await fetch(`http://127.0.0.1:${http}${path}`, init)).json()
    try {
      const startCpuMs = server.cpuMs()
      // Peers are answered some 20 ms before HTTP is. The first answer takes who asks as long as the server.
      while (!await ask('/alive').then(() => true, () => false)) await setTimeout(5)
      // Who asks has to be warm as well.
      for (let i = 0; i < 100; i += 1) await read(`http://127.0.0.1:${http}/alive`)
      const list = await watched(() => read(`http://127.0.0.1:${http}/names`), () => ask('/alive'))
      const before = server.cpuMs()
      await open(http, ask)
      return {
        'start, CPU-s': startCpuMs / 1_000,
        'first list, s': list.ms / 1_000,
        'longest answer meanwhile, ms': list.longestMs,
        'open page, % of a core': (server.cpuMs() - before) / openSeconds / 10
      }
    } finally {
      await server.end()
    }
  })
  rmSync(folder, { recursive: true })
  const must = (part: string, at: number) => plain(part, figures.get(`ours: ${part}`), atMost(at))
  return {
    row: 'names',
    title: `the CLI with ${count.toLocaleString('en')} names, without an image`,
    figures: [...figures.values()],
    notes,
    verdicts: [must('start, CPU-s', 2.5), must('longest answer meanwhile, ms', 20), must('open page, % of a core', 5)].flat()
  }
}

async function write(journal: string, count: number): Promise<void> {
  const node = createNode({ host: 'bench', journal })
  for (let i = 0; i < count; i += 1) {
    node.store.counter(`customer/${i}`).increment()
    if (i % 1_000 === 0) await setImmediate()
  }
  await node.close()
}

/** Reads an answer and throws it away: to parse a million names would hold up who asks. */
async function read(url: string): Promise<void> {
  for await (const _ of (await fetch(url)).body ?? []) void _
}

/** How long something takes, and the longest that a small request waits meanwhile. */
async function watched(deed: () => Promise<unknown>, small: () => Promise<unknown>): Promise<{ ms: number; longestMs: number }> {
  const startedAt = performance.now()
  let ms: number | null = null
  void deed().then(() => {
    ms = performance.now() - startedAt
  })
  for (let longestMs = 0;; await setTimeout(5)) {
    const askedAt = performance.now()
    await small()
    longestMs = Math.max(longestMs, performance.now() - askedAt)
    if (ms !== null) return { ms, longestMs }
  }
}

/** What an open page asks for while names come. */
async function open(http: number, ask: (path: string, init?: RequestInit) => Promise<unknown>): Promise<void> {
  const closing = new AbortController()
  const view = await fetch(`http://127.0.0.1:${http}/view`, { signal: closing.signal })
  const reading = (async () => {
    for await (const _ of view.body ?? []) void _
  })().catch(() => {})
  for (let i = 0; i < 10 * openSeconds; i += 1) {
    await ask(`/counters/new%20${i}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: '{"increment":1}'
    })
    if (i % 5 === 0) await ask('/names?limit=51')
    await setTimeout(100)
  }
  closing.abort()
  await reading
}
