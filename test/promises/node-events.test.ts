/**
 * Tests `once` and `on` of `node:events` with our emitters. `npm run types` checks the types here.
 */
import { on, once } from 'node:events'
import test from 'tape'
import { createBus, createStore, link } from '../../index.js'
import { createNode } from '../../addons/entries/node.js'

test("resolves with the arguments when a store's event is awaited", async (t) => {
  await using alpha = createStore({ host: 'alpha' })
  await using beta = createStore({ host: 'beta' })
  const connected = once(alpha, 'connect')
  link(alpha, beta)
  const [peer] = await connected
  t.equal(peer.host, 'beta')
  // @ts-expect-error A store only looks like an EventTarget to Node's types.
  t.throws(() => alpha.addEventListener('connect', () => {}))
})

test("rejects when the signal of a wait for a node's event is aborted", async (t) => {
  await using node = createNode({ host: 'alpha' })
  const abort = new AbortController()
  const connected = once(node, 'connect', { signal: abort.signal })
  abort.abort()
  t.match(await connected.then(String, String), /^AbortError/)
})

test('gives the events of a bus when a loop reads them', async (t) => {
  await using shop = createBus<{ order: [id: number] }>({ host: 'shop' })
  await using mail = createBus<{ order: [id: number] }>({ host: 'mail' })
  const [first, all] = [once(mail, 'order'), on(mail, 'order')]
  link(shop, mail)
  for (const id of [1, 2]) shop.emit('order', id)
  const ids = [...await first]
  for await (const [id] of all) if (ids.push(id) === 3) break
  t.deepEqual(ids, [1, 1, 2])
})
