/**
 * Tests that the released client works at `rooms.accept`, and that only `accept` loads the clients' server.
 */
import { build } from 'esbuild'
import test from 'tape'
import type { createClient } from '../../addons/entries/client.js'
import { root } from '../docs/pages.js'
import { Site } from '../addons/rooms/tenants.js'
import { until } from '../support/nodes.js'
import { forEachRelease } from '../support/released.js'

forEachRelease('rooms with a client', (project, version) => {
  test(`counts the write of a client of ${version} once when the rooms restart before its answer`, async (t) => {
    const old = await project.load<{ createClient: typeof createClient }>('./client')
    const site = await Site.open(t)
    const client = site.client('a', old.createClient)
    client.on('unsure', () => t.fail('a write became unsure'))
    await client.ready()
    site.isMute = true
    client.counter('n').increment()
    await new Promise((resolve) => site.rooms.on('change', resolve))
    await site.rooms.close()
    await site.start()
    site.isMute = false
    client.counter('n').subscribe(() => {})
    client.counter('n').increment(10)
    await client.settled()
    await until('the client had the count', () => client.counter('n').read().value === 11)
    t.equal(await site.count('a'), 11)
  })
})

/** Returns the files that importing an entry loads at once. */
async function loadedBy(entry: string): Promise<string[]> {
  const options = { absWorkingDir: root, bundle: true, write: false, metafile: true, packages: 'external' } as const
  const { inputs } = (await build({ ...options, entryPoints: [entry], platform: 'node', format: 'esm' })).metafile
  const loaded = new Set([entry])
  for (const file of loaded) {
    for (const { path, kind } of inputs[file]?.imports ?? []) if (kind !== 'dynamic-import') loaded.add(path)
  }
  return [...loaded]
}

test("loads no clients' server with the rooms, and no rooms with the plugin", async (t) => {
  const unused = {
    'addons/entries/rooms.ts': /client\/server/,
    'addons/rooms/page/index.ts': /client\/server|rooms\/clients/,
    'addons/entries/secret-stack.ts': /addons\/rooms/
  }
  for (const [entry, pattern] of Object.entries(unused)) {
    const files = await loadedBy(entry)
    t.ok(files.includes('lib/host/core/core.ts'))
    t.deepEqual(files.filter((file) => pattern.test(file)), [], entry)
  }
})
