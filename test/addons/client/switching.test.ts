/**
 * Tests a client's removals and counters after it has switched to another server.
 */
import test from 'tape'
import { mayEdit } from './edit-stories.js'
import { Storage } from './storage.js'
import { World, type Page, type Server } from './world.js'

type Scene = { world: World; a: Server; b: Server; page: Page; routes: Server[] }

/** Starts two servers that are not linked, and a page at `a`. It dials the last of `routes`. */
async function sceneOf({ hasJournalAtB = true, hasKeep = false } = {}): Promise<Scene> {
  const world = new World()
  const [a, b] = [world.server('a', mayEdit), world.server('b', { ...mayEdit, connect: [] }, hasJournalAtB)]
  await world.run(500)
  const routes = [a]
  const page = world.page({ route: () => routes.at(-1), ...hasKeep && { storage: world.storage() } })
  await world.run(500)
  return { world, a, b, page, routes }
}

async function switchTo({ world, page, routes }: Scene, server: Server): Promise<void> {
  routes.push(server)
  page.client.reconnect()
  await world.run(500)
}

/** Adds to a set and a counter at `a`, and removes both at `b`. */
async function removeElsewhere(scene: Scene): Promise<void> {
  const { world, b, page: { client } } = scene
  client.set('cart').add('tea')
  client.counter('x').increment()
  await world.run(500)
  await switchTo(scene, b)
  client.set('cart').delete('tea')
  client.delete({ kind: 'counter', name: 'x' })
  client.counter('y').increment()
}

test("holds only the removals until the new server has the page's additions", async (t) => {
  const scene = await sceneOf()
  const { world, a, b, page } = scene
  await removeElsewhere(scene)
  await world.run(2_000)
  t.deepEqual([page.client.status.value.pending, b.counter('y')], [2, 1])
  void b.node.connect('sim://a')
  await world.run(6_000)
  t.deepEqual([a.node.store.set('cart').size, a.counter('x'), page.client.status.value.pending, page.events], [0, 0, 0, []])
})

test('holds removals also at a new server that has no journal', async (t) => {
  const scene = await sceneOf({ hasJournalAtB: false })
  await removeElsewhere(scene)
  void scene.b.node.connect('sim://a')
  await scene.world.run(8_000)
  t.deepEqual([scene.a.node.store.set('cart').size, scene.a.counter('x'), scene.page.events], [0, 0, []])
})

test('goes on holding removals in keep when the page has crashed', async (t) => {
  const scene = await sceneOf({ hasKeep: true })
  const { world, a, b, page } = scene
  await removeElsewhere(scene)
  await world.run(100)
  page.crash()
  const next = world.page(page.options)
  await world.run(2_000)
  void b.node.connect('sim://a')
  await world.run(6_000)
  t.deepEqual([a.node.store.set('cart').size, a.counter('x'), next.client.status.value.pending, next.events], [0, 0, 0, []])
})

test('holds removals for the additions at a server without a journal, unless that has no peers either', async (t) => {
  for (const [connect, pending] of [[['sim://b'], 2], [[], 0]] as const) {
    const scene = await sceneOf()
    const { world, page } = scene
    const c = world.server('c', { ...mayEdit, connect: [...connect] }, false)
    await world.run(500)
    await switchTo(scene, c)
    await removeElsewhere({ ...scene, b: scene.a })
    await world.run(500)
    t.deepEqual([page.client.status.value.pending, page.events], [pending, []])
  }
})

test('reports removals as unsure, and sends them, when the additions do not arrive within a minute', async (t) => {
  const scene = await sceneOf()
  const { world, page } = scene
  await removeElsewhere(scene)
  await world.run(59_000)
  t.deepEqual([page.client.status.value.pending, page.events], [2, []])
  await world.run(3_000)
  t.deepEqual([page.client.status.value.pending, page.events], [0, ['unsure cart,x']])
})

for (const what of ['connection', 'page'] as const) {
  test(`stops holding removals for a server that is gone when no ${what} lasts for a minute`, async (t) => {
    const scene = await sceneOf({ hasKeep: true })
    const { world, page } = scene
    await removeElsewhere(scene)
    const pages = [page]
    for (let i = 0; i < 6; i += 1) {
      await world.run(20_000)
      if (what === 'connection') page.client.reconnect()
      else await pages.at(-1)?.hide('gone').then(() => pages.push(world.page(page.options)))
    }
    await world.run(500)
    t.deepEqual([pages.at(-1)?.client.status.value.pending, pages.flatMap((one) => one.told('unsure'))], [0, ['unsure cart,x']])
  })
}

test("goes on holding a removal for a live server when a closed page's wait for a dead server ends", async (t) => {
  const scene = await sceneOf({ hasKeep: true })
  const { world, a, b, page, routes } = scene
  await removeElsewhere(scene)
  a.kill()
  await world.run(32_000)
  await switchTo(scene, b)
  await world.run(16_000)
  await switchTo(scene, b)
  await world.run(8_000)
  await switchTo(scene, b)
  await world.run(3_000)
  const c = world.server('c', { ...mayEdit, connect: [] })
  routes.push(c)
  const next = world.page(page.options)
  next.client.set('other').add('tea')
  await world.run(500)
  await page.hide('gone')
  await switchTo({ ...scene, page: next }, b)
  next.client.set('other').delete('tea')
  await world.run(10_000)
  void b.node.connect('sim://c')
  await world.run(30_000)
  t.deepEqual([c.node.store.set('other').size, next.client.status.value.pending], [0, 0])
})

test('stops holding a removal when the page alternates between unlinked servers, and counts at each', async (t) => {
  const scene = await sceneOf()
  const { world, a, b, page } = scene
  await removeElsewhere(scene)
  for (const server of [a, b, a, b, a]) {
    page.client.counter('y').increment()
    await world.run(45_000)
    await switchTo(scene, server)
  }
  t.deepEqual([page.client.status.value.pending, page.told('unsure')], [0, ['unsure cart,x']])
})

test('gives a removal a whole minute when an earlier one has waited for the same addition', async (t) => {
  const scene = await sceneOf()
  const { world, a, b, page } = scene
  await removeElsewhere(scene)
  page.client.reconnect()
  await world.run(32_000)
  await switchTo(scene, a)
  await world.run(120_000)
  const told = page.told('unsure').length
  await switchTo(scene, b)
  page.client.set('cart').delete('milk')
  await world.run(55_000)
  t.deepEqual([page.client.status.value.pending, page.told('unsure').length], [1, told])
})

test('removes immediately at each server of a rolling update', async (t) => {
  const scene = await sceneOf()
  const { world, page, page: { client } } = scene
  for (const element of ['milk', 'tea']) client.set('cart').add(element)
  await world.run(500)
  let server = scene.a
  for (const [host, element] of [['c', 'tea'], ['d', 'milk']] as const) {
    const old = server
    server = world.server(host, { ...mayEdit, connect: `sim://${old.host}` })
    await world.run(1_000)
    void old.node.close()
    await switchTo(scene, server)
    client.set('cart').delete(element)
    await world.run(200)
    t.deepEqual([server.node.store.set('cart').has(element), client.status.value.pending, page.told('unsure')], [false, 0, []])
  }
})

/** Returns the list of the values that the page shows for the counter `x`. */
function shownBy({ client }: Page): number[] {
  const shown: number[] = []
  client.counter('x').subscribe(() => shown.push(client.counter('x').value))
  return shown
}

test('shows increments once when the first server has passed them on, and stopped without an answer', async (t) => {
  const scene = await sceneOf()
  const { world, a, b, page } = scene
  void b.node.connect('sim://a')
  const shown = shownBy(page)
  page.watch(page.client.list('', { kind: 'counter' }))
  a.node.store.counter('x').increment(100)
  await world.run(500)
  page.end.isHeld = true
  page.client.counter('x').decrement(60)
  await world.run(500)
  a.kill()
  page.client.counter('x').decrement(5)
  await switchTo(scene, b)
  t.deepEqual([shown, b.counter('x')], [[100, 40, 35], 35])
})

test('goes on showing a lost increment when the page and others count at the new server', async (t) => {
  const scene = await sceneOf()
  const { world, b, page } = scene
  const shown = shownBy(page)
  await world.run(500)
  page.end.other.isHeld = true
  page.client.counter('x').increment()
  await world.run(100)
  await switchTo(scene, b)
  page.client.counter('x').increment()
  await world.run(500)
  b.node.store.counter('x').increment(5)
  await world.run(500)
  t.deepEqual(shown, [1, 2, 7])
})

test('reports an unanswered increment as unsure, and counts it once, when its server is restored', async (t) => {
  const world = new World()
  const [a, b] = [world.server('a'), world.server('b')]
  const page = world.page()
  await world.run(500)
  const backup = a.shelf?.copy() ?? new Map<string, string>()
  page.end.isHeld = true
  page.client.counter('x').increment()
  await world.run(500)
  a.kill().shelf?.putBack(backup, true)
  a.start({ restored: true })
  page.client.reconnect()
  await world.run(5_000)
  t.deepEqual([a.counter('x'), b.counter('x'), page.told('unsure')], [1, 1, ['unsure x']])
})

test('goes on showing an increment that its first server lacks when the page returns from the cache to another server', async (t) => {
  const world = new World()
  const [a, b] = [world.server('a'), world.server('b', { connect: [] })]
  const page = world.page({ route: () => a, storage: new Storage(world.clock, () => 100) })
  const counter = page.watch(page.client.counter('x'))
  await world.run(2_000)
  b.node.store.counter('x').increment(10)
  page.end.other.isHeld = true
  counter.increment()
  await world.run(500)
  await page.hide('frozen')
  await world.run(1_000)
  page.options.route = () => b
  page.show()
  await world.run(2_000)
  t.deepEqual(counter.read(), { coherent: true, value: 11 })
})

test('shows an increment that has arrived at another server once when the page returns from the cache', async (t) => {
  const world = new World()
  const [a, b] = [world.server('a'), world.server('b')]
  const page = world.page({ route: () => (a.isUp ? a : b), storage: world.storage() })
  const counter = page.watch(page.client.counter('x'))
  await world.run(2_000)
  page.end.isHeld = true
  counter.increment()
  await world.run(1_000)
  page.end.other.isHeld = true
  counter.increment(10)
  await world.run(200)
  a.kill()
  page.client.reconnect()
  await world.run(3_000)
  await page.hide('frozen')
  await world.run(1_000)
  page.show()
  await world.run(2_000)
  t.deepEqual([b.counter('x'), counter.read()], [1, { coherent: true, value: 11 }])
})
