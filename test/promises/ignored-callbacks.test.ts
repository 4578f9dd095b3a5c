/**
 * Tests that a call which never calls a callback says so, and still does its work.
 */
import test, { type Test } from 'tape'
import { WebSocket } from 'ws'
import { createBus, createGossip, createStore } from '../../index.js'
import { shareWarnings, warnOfCallback } from '../../lib/base/warn.js'
import { createNode as createPageNode, keepNode } from '../../addons/entries/browser.js'
import { createClient } from '../../addons/entries/client.js'
import { startPub } from '../../addons/entries/club-server.js'
import { createGroups } from '../../addons/entries/groups.js'
import { createBus as createNodeBus, createNode } from '../../addons/entries/node.js'
import { createPub } from '../../addons/entries/pub.js'
import { createRooms } from '../../addons/entries/rooms.js'
import { createRooms as createPageRooms, takeover } from '../../addons/rooms/page/index.js'
import { World } from '../addons/adapters/secret-stack/stand-ins.js'
import { defineGlobals, PageStorage } from '../addons/journal/page-storage.js'
import { ann } from '../addons/signed/hosts.js'
import { scratchFolder } from '../support/scratch.js'
import { warningsIn } from '../support/warnings.js'

const host = 'alpha'

async function roomsOf(t: Test) {
  const rooms = await createRooms({ host, journal: scratchFolder() })
  t.teardown(() => rooms.close())
  return rooms
}

function inPage(t: Test, create: () => object): object {
  new PageStorage(t)
  defineGlobals(t, { addEventListener() {}, document: { hidden: false } })
  return create()
}

/** Collects warnings as in a new process, which has not shown this one yet. */
function firstWarningsIn(t: Test): string[] {
  shareWarnings(warnOfCallback, {})
  return warningsIn(t)
}

const calls: [method: string, owner: string, create: (t: Test) => object | Promise<object>][] = [
  ['close', 'a store', () => createStore({ host })],
  ['close', 'a gossip', () => createGossip({ host })],
  ['end', 'a bus', () => createBus({ host })],
  ['end', 'a bus with its own node', () => createNodeBus({ host })],
  ['close', 'rooms', roomsOf],
  ['close', 'a room', async (t) => (await roomsOf(t)).open('lunch')],
  ['close', 'a connection of rooms', async (t) => (await roomsOf(t)).connect(() => new Promise(() => {}))],
  ['close', 'groups', () => createGroups({ folder: scratchFolder() })],
  ['close', 'a pub', () => createPub({ host, journal: scratchFolder() })],
  ['close', "a club's pub", () => startPub({ net: 'market', port: 0, folder: scratchFolder() })],
  ['close', 'a client', () => createClient({ connect: () => new Promise(() => {}), WebSocket })],
  ['close', "a page's node", () => createPageNode({ host })],
  ['close', 'a kept node', (t) => inPage(t, () => keepNode('lunch', () => ({})))],
  ['close', 'rooms with takeover', (t) => inPage(t, () => createPageRooms({ journal: 'ann', takeover }))],
  ['open', 'the plugin', () => new World().open(ann)]
]

for (const [method, owner, create] of calls) {
  test(`warns once when ${method} of ${owner} gets a callback, in any position`, async (t) => {
    const object = await create(t)
    const callback = (): void => t.fail('the callback was called')
    for (const args of [[callback], [{}, callback], [undefined, true, callback], [], ['SIGINT', 2]]) {
      const warnings = firstWarningsIn(t)
      for (let i = 0; i < 2; i += 1) await Reflect.apply(Reflect.get(object, method), object, args)
      t.deepEqual(warnings.map((text) => /callback/.test(text)), args.at(-1) === callback ? [true] : [])
    }
  })
}

test('calls back without a warning when a node closes', async (t) => {
  const warnings = firstWarningsIn(t)
  await new Promise<void>((done) => void createNode({ host }).close(done))
  await new Promise<void>((done) => void createNode({ host }).close({ leave: true }, done))
  t.deepEqual(warnings, [])
})
