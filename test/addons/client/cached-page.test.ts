/**
 * Tests the order of a page's writes when another tab has taken some of them, while the page was in
 * the back/forward cache.
 */
import test from 'tape'
import { mayEdit } from './edit-stories.js'
import type { Storage } from './storage.js'
import type { End } from './wire.js'
import { World, type Page, type Server } from './world.js'

type Scene = { world: World; a: Server; b: Server; storage: Storage; page: Page; other: Page }

/**
 * Starts two servers that are not linked. A page makes writes offline, and enters the cache. Another
 * tab, which reaches no server, takes those writes. The page dials `host` when it is back.
 */
async function sceneOf(host: 'a' | 'b', write: (page: Page) => unknown): Promise<Scene> {
  const world = new World()
  const [a, b, storage] = [world.server('a', mayEdit), world.server('b', { ...mayEdit, connect: [] }), world.storage()]
  const page = world.page({ route: () => ({ a, b })[host], storage })
  await world.run(500)
  page.isOffline = true
  page.dispatch('offline')
  write(page)
  await page.hide('frozen')
  page.isOffline = false
  await world.run(100)
  const other = world.page({ route: () => undefined, storage })
  await world.run(500)
  return { world, a, b, storage, page, other }
}

/** Lets the other tab reach `a`. */
async function sendLent({ world, a, other }: Scene): Promise<void> {
  other.options.route = () => a
  other.client.reconnect()
  await world.run(500)
}

function add({ client }: Page): void {
  client.set('cart').add('tea')
  client.counter('x').increment()
}

function remove({ client }: Page): void {
  client.set('cart').delete('tea')
  client.delete({ kind: 'counter', name: 'x' })
}

function valuesAt(server: Server): number[] {
  return [server.node.store.set('cart').size, server.counter('x')]
}

for (const [what, first, second, values] of [['removals', add, remove, [0, 0]], ['additions', remove, add, [1, 1]]] as const) {
  for (const end of ['stays', 'crashes'] as const) {
    test(`sends ${what} after the earlier writes that another tab has, when the page ${end}`, async (t) => {
      const scene = await sceneOf('a', first)
      const { world, a, storage, page } = scene
      page.show()
      second(page)
      await world.run(500)
      if (end === 'crashes') page.crash()
      const last = end === 'crashes' ? world.page(page.options) : page
      await world.run(500)
      await sendLent(scene)
      await world.run(8_000)
      t.deepEqual([valuesAt(a), last.client.status.value.pending, last.told('unsure'), storage.hasWrites], [values, 0, [], false])
    })
  }
}

test('sends the writes whose order does not matter while another tab has earlier ones', async (t) => {
  const { world, a, page, page: { client } } = await sceneOf('a', (page) => {
    add(page)
    page.client.register('title').write('first')
  })
  page.show()
  client.counter('x').increment(10)
  client.register('title').write('second')
  client.set('cart').add('milk')
  client.set('other').delete('tea')
  await world.run(500)
  t.deepEqual([valuesAt(a), a.node.store.register('title').value, client.status.value.pending], [[1, 10], 'second', 3])
})

test("lets a cached page's write to a register win against an earlier one when the next page's hello is late", async (t) => {
  const world = new World()
  const [server, storage] = [world.server('a'), world.storage()]
  const page = world.page({ route: () => undefined, storage })
  await world.run(500)
  server.node.store.register('title').write('old')
  await world.run(200)
  page.client.register('title').write('new')
  await page.hide('frozen')
  await world.run(5_000)
  const next = world.page({ storage })
  await world.run(1)
  next.end.isHeld = true
  await world.run(2_000)
  next.end.release()
  await world.run(1_000)
  t.equal(server.node.store.register('title').value, 'new')
})

test("lets a page's second write to a register win when another tab sends its first after a slow dial", async (t) => {
  const world = new World()
  const [server, storage] = [world.server('a'), world.storage()]
  const page = world.page({ route: () => undefined, storage })
  await world.run(500)
  page.client.register('title').write('first')
  await page.hide('frozen')
  const [near, far] = world.wire()
  world.page({ route: () => ({ dial: () => near }), storage })
  await world.run(1_000)
  page.options.route = () => server
  page.show()
  page.client.register('title').write('second')
  await world.run(4_000)
  const late = server.dial({ client: 'default' }) as End
  late.onData = (data) => data && far.send(Buffer.from(data).toString())
  far.onData = (data) => data && late.send(Buffer.from(data).toString())
  await world.run(10_000)
  t.deepEqual([server.node.store.register('title').value, page.client.status.value.pending], ['second', 0])
})

test('sends the last writes of a page that is left during a search, except those that must wait', async (t) => {
  const scene = await sceneOf('a', add)
  const { world, a, page, page: { client } } = scene
  page.show()
  await world.run(900)
  while (!scene.storage.isBusy) await world.run(1)
  await page.hide('gone', () => {
    client.counter('x').increment(10)
    client.set('cart').delete('tea')
  })
  await world.run(500)
  t.equal(a.counter('x'), 10)
  await sendLent(scene)
  await world.run(2_000)
  t.deepEqual(valuesAt(a), [0, 11])
})

test('stores nothing for the answered writes of a page that is back, while another tab has its earlier ones', async (t) => {
  const { world, storage, page } = await sceneOf('a', add)
  page.show()
  for (let i = 0; i < 20; i += 1) {
    page.client.counter('x').increment()
    await world.run(200)
  }
  t.equal(storage.size, 1)
})

test("does not hold a third tab's writes for those of a cached page", async (t) => {
  const { world, a, page } = await sceneOf('a', add)
  const third = world.page(page.options)
  third.client.set('cart').add('milk')
  await world.run(500)
  t.deepEqual(a.node.store.set('cart').values(), ['milk'])
})

test('reports writes as unsure, and sends them, when the other tab has kept the earlier ones for a minute', async (t) => {
  const { world, a, page, other } = await sceneOf('a', remove)
  other.state = 'frozen'
  page.show()
  page.client.set('cart').add('tea')
  await world.run(59_000)
  t.deepEqual([valuesAt(a), page.told('unsure')], [[0, 0], []])
  await world.run(3_000)
  t.deepEqual([valuesAt(a), page.told('unsure')], [[1, 0], ['unsure cart']])
})

for (const [what, end] of [['connection'], ['page that is cached', 'frozen'], ['page that is closed', 'gone']] as const) {
  test(`stops waiting for a frozen tab when no ${what} lasts for a minute`, async (t) => {
    const { world, a, page, other } = await sceneOf('a', remove)
    other.state = 'frozen'
    page.show()
    page.client.set('cart').add('tea')
    const pages = [page]
    for (let i = 0; i < 6; i += 1) {
      await world.run(20_000)
      if (end === undefined) page.client.reconnect()
      else await pages.at(-1)?.hide(end).then(() => pages.push(world.page(page.options)))
    }
    t.deepEqual([valuesAt(a), pages.flatMap((one) => one.told('unsure'))], [[1, 0], ['unsure cart']])
  })
}

test('waits for the other tab when a tab that has long been connected takes the later writes', async (t) => {
  const scene = await sceneOf('a', add)
  const { world, a, page } = scene
  const third = world.page(page.options)
  await world.run(85_000)
  page.show()
  remove(page)
  await world.run(500)
  await page.hide('gone')
  await world.run(10_000)
  await sendLent(scene)
  await world.run(30_000)
  t.deepEqual([valuesAt(a), third.told('unsure'), third.client.status.value.pending], [[0, 0], [], 0])
})

test('counts only the time that has passed when a tab that has long been connected takes a waiting write', async (t) => {
  const scene = await sceneOf('a', add)
  const { world, a, page } = scene
  const third = world.page(page.options)
  await world.run(59_000)
  page.show()
  remove(page)
  await world.run(31_500)
  await page.hide('gone')
  await world.run(8_000)
  await sendLent(scene)
  await world.run(60_000)
  t.deepEqual([valuesAt(a), third.told('unsure')], [[0, 0], []])
})

test('gives a removal a whole minute for its server when it has waited for another tab before', async (t) => {
  const scene = await sceneOf('b', add)
  const { world, a, b, page } = scene
  page.show()
  await world.run(1_500)
  remove(page)
  await world.run(61_000)
  await sendLent(scene)
  page.client.reconnect()
  await world.run(5_000)
  void b.node.connect('sim://a')
  await world.run(30_000)
  t.deepEqual([valuesAt(a), page.told('unsure')], [[0, 0], []])
})

test('reports a removal that waits for another tab when the page stops waiting for a server', async (t) => {
  const scene = await sceneOf('a', (page) => page.client.set('cart').add('tea'))
  const { world, b, page, page: { client } } = scene
  page.show()
  client.set('cart').add('milk')
  await world.run(500)
  page.options.route = () => b
  client.reconnect()
  client.set('other').delete('tea')
  await world.run(40_000)
  client.set('cart').delete('milk')
  await world.run(25_000)
  t.deepEqual(page.told('unsure'), ['unsure other,cart'])
})

test('sends an addition after a removal that another tab has given up holding for its server', async (t) => {
  const { world, b, page, other } = await sceneOf('a', () => {})
  b.node.store.set('cart').add('tea')
  other.crash()
  page.show()
  page.client.set('other').add('tea')
  await world.run(500)
  page.isOffline = true
  page.dispatch('offline')
  page.client.set('cart').delete('tea')
  await page.hide('frozen')
  page.isOffline = false
  await world.run(100)
  page.options.route = () => b
  const next = world.page(page.options)
  await world.run(60_500)
  next.end.other.isHeld = true
  await world.run(1_500)
  page.show()
  await world.run(300)
  page.client.set('cart').add('tea')
  await world.run(2_000)
  next.client.reconnect()
  await world.run(40_000)
  t.deepEqual([b.node.store.set('cart').values(), next.told('unsure')], [['tea'], ['unsure cart']])
})

test('goes on holding writes for another tab when one search fails', async (t) => {
  const scene = await sceneOf('a', add)
  const { world, a, storage, page, other } = scene
  other.state = 'frozen'
  page.show()
  remove(page)
  await world.run(500)
  storage.isNextReadLost = true
  await world.run(2_000)
  other.wake()
  await sendLent(scene)
  await world.run(10_000)
  t.deepEqual([valuesAt(a), page.told('error')], [[0, 0], ['error ERR_DISK']])
})

test('holds a write for another tab when it is made after a search has failed', async (t) => {
  const scene = await sceneOf('a', add)
  const { world, a, storage, page, other } = scene
  other.state = 'frozen'
  page.show()
  await world.run(500)
  storage.isNextReadLost = true
  await world.run(10_000)
  remove(page)
  await world.run(1_000)
  other.wake()
  await sendLent(scene)
  await world.run(20_000)
  t.deepEqual(valuesAt(a), [0, 0])
})

test('does not wait for another tab when the page could not store its writes', async (t) => {
  const world = new World()
  const [server, storage] = [world.server('a', mayEdit), Object.assign(world.storage(), { isForbidden: true })]
  const page = world.page({ storage })
  page.isOffline = true
  add(page)
  remove(page)
  await page.hide('frozen')
  page.isOffline = false
  await world.run(1_000)
  page.show()
  await world.run(1_000)
  t.deepEqual([valuesAt(server), page.client.status.value.pending], [[0, 0], 0])
})

test("sends a closed page's writes when the first attempt to read them has failed", async (t) => {
  const { world, a, storage, page, other } = await sceneOf('a', add)
  other.crash()
  storage.isNextReadLost = true
  const next = world.page(page.options)
  await world.run(5_000)
  t.deepEqual([valuesAt(a), next.events, storage.hasWrites], [[1, 1], ['error ERR_DISK'], false])
})

test('reports nothing when the other tab finishes just before that minute is over', async (t) => {
  const scene = await sceneOf('a', add)
  const { world, a, page } = scene
  page.show()
  remove(page)
  await world.run(52_000)
  await sendLent(scene)
  await world.run(10_000)
  t.deepEqual([valuesAt(a), page.told('unsure')], [[0, 0], []])
})

test('holds removals until their server has the additions that another server has confirmed to another tab', async (t) => {
  const scene = await sceneOf('b', add)
  const { world, a, b, storage, page } = scene
  await sendLent(scene)
  page.show()
  remove(page)
  await world.run(2_000)
  t.deepEqual([valuesAt(a), page.client.status.value.pending], [[1, 1], 2])
  void b.node.connect('sim://a')
  await world.run(6_000)
  t.deepEqual([valuesAt(a), page.client.status.value.pending, page.told('unsure'), storage.records.size], [[0, 0], 0, [], 0])
})

test('goes on holding those removals when the page has crashed before the additions were confirmed', async (t) => {
  const scene = await sceneOf('b', add)
  const { world, a, b, page } = scene
  page.show()
  remove(page)
  await world.run(500)
  page.crash()
  const next = world.page(page.options)
  await world.run(500)
  await sendLent(scene)
  await world.run(5_000)
  void b.node.connect('sim://a')
  await world.run(25_000)
  t.deepEqual([valuesAt(a), next.client.status.value.pending, next.told('unsure')], [[0, 0], 0, []])
})

test('goes on holding those removals when the page has crashed after it heard of the confirmation', async (t) => {
  const scene = await sceneOf('b', add)
  const { world, a, b, page } = scene
  page.show()
  remove(page)
  await world.run(500)
  await sendLent(scene)
  await world.run(5_000)
  page.crash()
  const next = world.page(page.options)
  await world.run(2_000)
  void b.node.connect('sim://a')
  await world.run(25_000)
  t.deepEqual([valuesAt(a), next.client.status.value.pending, next.told('unsure')], [[0, 0], 0, []])
})

test("does not hold a new page's removals for what a server that is gone has confirmed for a cached page", async (t) => {
  const scene = await sceneOf('b', add)
  const { world, b, page } = scene
  page.isOffline = true
  page.show()
  await world.run(500)
  page.client.register('title').write('last')
  await page.hide('frozen')
  const closed = world.page({ ...page.options, route: () => undefined })
  await world.run(500)
  await sendLent(scene)
  closed.crash()
  scene.other.crash()
  b.node.store.set('other').add('tea')
  const next = world.page(page.options)
  next.client.set('other').delete('tea')
  await world.run(500)
  t.deepEqual([b.node.store.register('title').value, b.node.store.set('other').size], ['last', 0])
})

test('deletes what it has stored for a cached page when that page stays away for a day', async (t) => {
  const scene = await sceneOf('a', add)
  const { world, storage } = scene
  await sendLent(scene)
  const counts = []
  for (const hours of [23, 2]) {
    world.skippedMs += hours * 3_600_000
    await world.run(31_000)
    counts.push(storage.records.size)
  }
  t.deepEqual(counts, [1, 0])
})
