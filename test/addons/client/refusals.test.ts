/**
 * Tests that a refusal loses only the refused write, and that a client's waits and events are true.
 */
import test from 'tape'
import type { Json } from '../../../lib/base/json.js'
import type { Authorize } from '../../../lib/host/core/authorize.js'
import { visitKey } from '../../../lib/protocol/persistence/entries.js'
import { sceneOf } from './stories.js'
import { World, type Page } from './world.js'

const noMarkup: Authorize = () => ({
  expire: true,
  delete: true,
  write: ({ value }) => !JSON.stringify(value ?? '').includes('<')
})

/** Allows one write, at all servers together. */
function writeOnce(): Authorize {
  let writes = 0
  return () => ({ write: () => (writes += 1) === 1 })
}

function setOffline(page: Page, isOffline: boolean): void {
  page.isOffline = isOffline
  page.client.reconnect()
}

/** Writes these versions of a note while offline. Returns the server's value, and the number of refusals. */
async function outcomeOf(versions: Json[]): Promise<[unknown, number]> {
  const { world, server, page } = await sceneOf({ authorize: noMarkup })
  setOffline(page, true)
  for (const version of versions) page.client.register('note').write(version)
  setOffline(page, false)
  await world.run(3_000)
  return [server.node.store.register('note').value, page.told('refused').length]
}

const forbidden = (count: number): string[] => Array.from({ length: count }, (_, i) => `<${i}`)

test('sends the previous offline write to a register when the server refuses the last', async (t) => {
  t.deepEqual(await outcomeOf(['first', 'second', '<']), ['second', 1])
})

test('goes back through 15 refused writes, and to the first write after 16', async (t) => {
  t.deepEqual(await outcomeOf(['first', 'second', ...forbidden(15)]), ['second', 15])
  t.deepEqual(await outcomeOf(['first', 'second', ...forbidden(16)]), ['first', 16])
})

test('sends the last value that fits when many larger ones follow it', async (t) => {
  const [value] = await outcomeOf(['first', 'second', ...Array.from({ length: 20 }, (_, i) => 'x'.repeat(16_400 + i))])
  t.equal(value, 'second')
})

test('reports the replaced writes to a register as unsure too when the client closes', async (t) => {
  const { world, page, page: { client } } = await sceneOf()
  const values: unknown[] = []
  client.on('unsure', (writes) => values.push(...writes.map((write) => write.kind === 'register' && write.value)))
  setOffline(page, true)
  for (const version of [1, 2]) client.register('note').write(version)
  void client.close()
  await world.run(2_000)
  t.deepEqual(values, [1, 2])
})

test('does not show an unanswered write in a list again when a later value is deleted', async (t) => {
  const { world, server, page } = await sceneOf()
  const [list, shown] = [page.client.list('notes/'), [] as string[]]
  list.subscribe(() => shown.push(list.value.map(([, value]) => value).join()))
  await world.run(100)
  page.end.other.isHeld = true
  page.client.register('notes/1').write('older')
  await world.run(100)
  server.node.store.register('notes/1').write('newer')
  await world.run(500)
  server.node.store.register('notes/1').clear()
  await world.run(500)
  page.client.register('notes/1').write('newest')
  t.deepEqual(shown, ['older', 'newer', '', 'newest'])
})

test('sends no earlier write when the last one has expired on its way', async (t) => {
  const { world, server, page } = await sceneOf({ authorize: noMarkup })
  setOffline(page, true)
  page.client.register('status').write('at my desk')
  page.client.register('status').write('back soon', { expire: page.client.now() + 1_000 })
  await world.run(2_000)
  setOffline(page, false)
  await world.run(1_000)
  t.deepEqual([server.node.store.register('status').value, page.client.status.value.pending], [undefined, 0])
})

test('goes back to a replaced write when a closed page has left it to keep', async (t) => {
  const { world, server, page } = await sceneOf({ authorize: noMarkup }, (one) => ({ storage: one.storage() }))
  setOffline(page, true)
  for (const version of ['good', '<']) page.client.register('note').write(version)
  await page.hide('gone')
  const next = world.page(page.options)
  await world.run(3_000)
  t.deepEqual([server.node.store.register('note').value, next.events], ['good', ['refused note ERR_RIGHT']])
})

test('confirms a stored register write when its answer is lost, and the rule would refuse a second one', async (t) => {
  const { world, server, page } = await sceneOf({ authorize: writeOnce() })
  page.end.isHeld = true
  page.client.register('seat').write('ann')
  await world.run(300)
  page.client.reconnect()
  await world.run(1_000)
  t.deepEqual([server.node.store.register('seat').value, page.events, page.client.status.value.pending], ['ann', [], 0])
})

test('repeats a register write that a page has kept for a server of 0.17.0 when a crash has lost its value', async (t) => {
  const world = new World()
  const [server, storage] = [world.server('a'), world.storage()]
  const page = world.page({ storage })
  await world.run(500)
  const earlier = server.shelf?.copy() ?? []
  page.end.isHeld = true
  page.client.register('seat').write('ann')
  await world.run(300)
  page.crash()
  storage.downgrade((one) => ({ ...one, sent: { ...one.sent, canResend: undefined } }))
  // The journal of 0.17.0 can keep the number of the write without its value.
  const numbers = [...server.shelf?.copy() ?? []].filter(([key]) => key.startsWith(visitKey('')))
  server.kill().shelf?.putBack(new Map([...earlier, ...numbers]), true)
  t.equal(server.start().node.store.register('seat').value, undefined)
  await world.run(100)
  const next = world.page({ storage })
  await world.run(1_000)
  t.deepEqual([server.node.store.register('seat').value, next.events, next.client.status.value.pending], ['ann', [], 0])
})

test('reports a register write as unsure when another server refuses its repeat', async (t) => {
  const [world, authorize] = [new World(), writeOnce()]
  const forClients: Authorize = (peer) => peer.host === 'client' ? authorize(peer) : true
  const [a, b] = [world.server('a', { authorize: forClients }), world.server('b', { authorize: forClients })]
  await world.run(500)
  const routes = [a]
  const page = world.page({ route: () => routes.pop() ?? b })
  await world.run(500)
  page.end.isHeld = true
  page.client.register('seat').write('ann')
  await world.run(300)
  page.client.reconnect()
  await world.run(1_000)
  t.deepEqual([b.node.store.register('seat').value, page.events], ['ann', ['unsure seat']])
})

test('dates a write by the right clock when an earlier write to another register had a wrong one', async (t) => {
  const { world, server, page } = await sceneOf()
  page.options.skewMs = 20_000
  page.client.register('other').write(1)
  await world.run(4_000)
  setOffline(page, true)
  page.client.register('note').write('earlier')
  const other = world.page()
  await world.run(2_000)
  other.client.register('note').write('later')
  await world.run(100)
  setOffline(page, false)
  await world.run(1_000)
  t.equal(server.node.store.register('note').value, 'later')
})

test('stays unsettled until the tab that took its write has an answer when a page returns from the cache', async (t) => {
  const { world, server, page } = await sceneOf({}, (one) => ({ storage: one.storage() }))
  let isSettled = false
  setOffline(page, true)
  page.client.counter('x').increment()
  void page.client.settled().then(() => isSettled = true)
  await page.hide('frozen')
  const other = world.page(page.options)
  setOffline(other, true)
  await world.run(1_000)
  page.isOffline = false
  page.show()
  await world.run(2_000)
  t.deepEqual([isSettled, page.client.status.value.pending, server.counter('x')], [false, 1, 0])
  setOffline(other, false)
  await world.run(6_000)
  t.deepEqual([isSettled, page.client.status.value.pending, server.counter('x')], [true, 0, 1])
})

test('judges each field that differs when a client writes the register of a row', async (t) => {
  const { world, server, page } = await sceneOf({ authorize: () => ({ write: ({ name }) => !name.endsWith('.status') }) })
  const name = `expense/${'1'.repeat(30)}`
  server.node.store.register(name).write({ title: 'Taxi', status: 'pending' })
  for (const row of [{ title: 'Bus', status: 'pending' }, { title: 'Bus', status: 'approved' }]) {
    await world.run(1_000)
    page.client.register(name).write(row)
  }
  await world.run(1_000)
  t.deepEqual([server.node.store.register(name).value, page.told('refused').length], [{ title: 'Bus', status: 'pending' }, 1])
})
