/**
 * Tests that `await using` closes every sort of object.
 */
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { MemoryLevel } from 'memory-level'
import test, { type Test } from 'tape'
import { createBus, createFlood, createGossip, createStore } from '../../index.js'
import { createNode as createPageNode, keepNode, openJournal as openPageJournal } from '../../addons/entries/browser.js'
import { startPub } from '../../addons/entries/club-server.js'
import { createGroups } from '../../addons/entries/groups.js'
import { openJournal, type Journal } from '../../addons/entries/journal.js'
import { openLevel } from '../../addons/entries/level.js'
import { createBus as createNodeBus, createNode } from '../../addons/entries/node.js'
import { createPub } from '../../addons/entries/pub.js'
import { createRooms } from '../../addons/entries/rooms.js'
import { promiseOf } from '../../lib/host/core/journal-closer.js'
import { createRooms as createPageRooms, takeover } from '../../addons/rooms/page/index.js'
import { World } from '../addons/client/world.js'
import { defineGlobals, PageStorage } from '../addons/journal/page-storage.js'
import { until } from '../support/deadline.js'
import { scratchFolder } from '../support/scratch.js'
import { slow } from '../support/slow.js'
import { codeOf } from '../support/thrown.js'

const host = 'alpha'

function inPage<Made>(t: Test, make: () => Made): Made {
  new PageStorage(t)
  defineGlobals(t, { addEventListener() {}, document: { hidden: false } })
  return make()
}

/** `use` must fail with `ERR_CLOSED` once the object is closed. */
function closes<Made extends AsyncDisposable>(
  name: string,
  make: (t: Test) => Made | Promise<Made>,
  use: (made: Made) => unknown
): void {
  test(`closes ${name} when its block ends`, async (t) => {
    const made = await make(t)
    {
      await using _ = made
    }
    t.equal(await Promise.resolve(made).then(use).catch(codeOf), 'ERR_CLOSED')
    await using _again = made
  })
}

const write = (journal: Journal): Promise<void> => promiseOf((done) => journal.write([['key', 'value']], done))

closes('a store', () => createStore({ host }), (store) => store.counter('calls').increment())
closes('a gossip', () => createGossip({ host }), (gossip) => gossip.createStream())
closes('a flood', () => createFlood({ host }), (flood) => flood.append('order'))
closes('a bus', () => createBus({ host }), (bus) => bus.emit('order'))
closes('a bus with its own node', () => createNodeBus({ host }), (bus) => bus.createStream())
closes('a node', () => createNode({ host }), (node) => node.store.counter('calls').increment())
closes("a page's node", () => createPageNode({ host }), (node) => node.store.counter('calls').increment())
closes('a client', () => new World().page().client, (client) => client.counter('calls').increment())
closes('rooms', () => createRooms({ host, journal: scratchFolder() }), (rooms) => rooms.open('lunch'))
closes(
  'rooms with takeover',
  (t) => inPage(t, () => createPageRooms({ journal: 'ann', takeover })),
  (rooms) => rooms.open('lunch')
)
closes('groups', () => createGroups({ folder: scratchFolder() }), (groups) => groups.create())
closes('a pub', () => createPub({ host, journal: scratchFolder() }), (pub) => pub.rooms.open('lunch'))
closes("a club's pub", () => startPub({ net: 'market', port: 0, folder: scratchFolder() }), (pub) => pub.store.createStream())
closes('a journal in a folder', () => openJournal(scratchFolder()), write)
closes('a journal in Level', () => openLevel(new MemoryLevel()), write)
closes("a page's journal", (t: Test) => inPage(t, () => openPageJournal('clicks')), write)

test('releases a room, and leaves its rooms open, when its block ends', async (t) => {
  await using rooms = await createRooms({ host, journal: scratchFolder() })
  {
    await using _ = await rooms.open('lunch')
    t.equal(rooms.statistics().held, 1)
  }
  t.equal(rooms.statistics().held, 0)
})

test('closes a kept node when its block ends', async (t) => {
  const tab = inPage(t, () => keepNode('lunch', () => ({})))
  {
    await using _ = tab
    await until('the node', () => tab.value)
  }
  t.equal(tab.value, null)
})

test('saves the writes, and frees the folder, when a block with a journal and its store throws', async (t) => {
  const folder = scratchFolder()
  const run = async (): Promise<void> => {
    await using journal = await openJournal(folder)
    await using store = createStore({ host, journal })
    store.counter('calls').increment()
    throw new Error('a bug')
  }
  t.equal(await run().catch(String), 'Error: a bug')
  await using store = createStore({ host, journal: await openJournal(folder, { waitMs: 0 }) })
  t.equal(store.counter('calls').value, 1)
})

test('throws at the end of the block when a write is lost', async (t) => {
  const run = async (): Promise<void> => {
    await using store = createStore({ host, expect: ['beta'], limits: { closeMs: 1 } })
    store.counter('calls').increment()
  }
  t.equal(await run().catch(codeOf), 'ERR_UNSENT')
})

test('closes a store in a bundle when the browser lacks Symbol.asyncDispose', slow, async (t) => {
  const { build } = await import('esbuild')
  const outfile = join(scratchFolder(), 'page.mjs')
  const contents = `
    import { createStore } from './addons/entries/browser.js'
    export const store = createStore({ host: 'alpha' })
    { await using same = store }`
  const js = 'const Symbol = Object.create(globalThis.Symbol, { asyncDispose: {}, dispose: {} })'
  const resolveDir = fileURLToPath(new URL('../..', import.meta.url))
  await build({ stdin: { contents, resolveDir }, banner: { js }, bundle: true, format: 'esm', target: 'es2022', outfile })
  const { store } = await import(pathToFileURL(outfile).href) as { store: ReturnType<typeof createStore> }
  t.throws(() => store.counter('calls').increment(), /ERR_CLOSED/)
})
