/**
 * What a page loads: bundles for browsers, minified and gzipped, beside what rivals need for the same.
 */
import { gzipSync } from 'node:zlib'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import type { Bench } from '../bench.js'
import { atMost, plain, ratio, type Outcome } from '../figures.js'

const folder = fileURLToPath(new URL('..', import.meta.url))

/** The code of each page. It keeps what it imports, so that nothing of that is left out. */
const pages = {
  'ours, a client': "import { createClient } from '../dist/esm/addons/entries/client.js'; globalThis.kept = [createClient]",
  'ours, a store of counters':
    "import { createStore } from '../dist/esm/addons/entries/browser.js'; globalThis.kept = [createStore]",
  'ours, a node': "import { createNode } from '../dist/esm/addons/entries/browser.js'; globalThis.kept = [createNode]",
  'ours, a store with everything': "import { createStore } from '../dist/esm/index.js'; globalThis.kept = [createStore]",
  'ours, rooms': "import { createRooms } from '../dist/esm/addons/rooms/page/index.js'; globalThis.kept = [createRooms]",
  'ours, groups': "import { createGroups } from '../dist/esm/addons/groups/page/index.js'; globalThis.kept = [createGroups]",
  'yjs with y-websocket':
    "import { Doc } from 'yjs'; import { WebsocketProvider } from 'y-websocket'; globalThis.kept = [Doc, WebsocketProvider]",
  'socket.io-client': "import { io } from 'socket.io-client'; globalThis.kept = [io]"
}

async function gzippedBytes(contents: string): Promise<number> {
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: folder },
    bundle: true,
    minify: true,
    write: false,
    platform: 'browser',
    format: 'esm',
    target: 'es2022',
    logLevel: 'silent'
  })
  return gzipSync(outputFiles[0]?.contents ?? new Uint8Array(), { level: 9 }).length
}

export async function size(bench: Bench): Promise<Outcome> {
  const { figures, notes } = await bench.interleaved(
    Object.keys(pages) as (keyof typeof pages)[],
    'bytes gzipped',
    (name) => gzippedBytes(pages[name])
  )
  const client = figures.get('ours, a client')
  return {
    row: 'size',
    title: 'what a page loads',
    figures: [...figures.values()],
    notes,
    verdicts: [
      ...plain('a client, bytes gzipped', client, atMost(6_000)),
      ...plain('createGroups, bytes gzipped', figures.get('ours, groups'), atMost(60_000)),
      ...['socket.io-client', 'yjs with y-websocket'].flatMap((name) =>
        ratio(`a client / ${name}`, client, figures.get(name), atMost(1))
      )
    ]
  }
}
