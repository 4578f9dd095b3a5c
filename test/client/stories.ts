/**
 * Short histories in which a write could count twice, or be lost. Each returns what it saw, and what
 * it should have seen.
 */
import type { NodeOptions } from '../../lib/node/index.js'
import { World, type Page, type PageOptions, type Server } from './world.js'

export type Story = () => Promise<[seen: unknown, expected: unknown]>

type Scene = { world: World; server: Server; page: Page }

/** Starts a server, and a connected page that watches the counter `x`. */
export async function sceneOf(
  options: Partial<NodeOptions> = {},
  pageOf: (world: World) => PageOptions = () => ({}),
  seed = 1
): Promise<Scene> {
  const world = new World(seed)
  const server = world.server('a', options)
  await world.run(10)
  const page = world.page(pageOf(world))
  page.watch(page.client.counter('x'))
  await world.run(500)
  return { world, server, page }
}

/** Adds 1 to `x`. The server gets the write, and the page does not get the answer. */
async function writeInDoubt({ world, page }: Scene): Promise<void> {
  page.end.isHeld = true
  page.client.counter('x').increment()
  await world.run(300)
}

async function visit(world: World, times: number): Promise<void> {
  for (let i = 0; i < times; i += 1) {
    const { client } = world.page()
    client.counter('y').increment()
    void client.close()
    await world.run(300)
  }
}

function outcomeOf({ server, page }: Scene): unknown {
  return [server.counter('x'), page.client.counter('x').value, page.client.status.value.pending, page.told('unsure')]
}

const once = [1, 1, 0, []]

export const stories = {
  'counts a write once when a tunnel swallows its answer': async () => {
    const scene = await sceneOf()
    await writeInDoubt(scene)
    await scene.world.run(20_000)
    return [outcomeOf(scene), once]
  },

  'tells that a write is unsure when the server has forgotten its visit': async () => {
    const scene = await sceneOf({ limits: { visitsMax: 1 } })
    await writeInDoubt(scene)
    scene.page.isOffline = true
    scene.page.end.close()
    await visit(scene.world, 3)
    scene.page.isOffline = false
    await scene.world.run(30_000)
    return [outcomeOf(scene), [1, 1, 0, ['unsure x']]]
  },

  'remembers the visit of an open connection when the table is full': async () => {
    const scene = await sceneOf({ limits: { visitsMax: 1 } })
    for (let i = 0; i < 2; i += 1) {
      scene.page.client.counter('x').increment()
      await visit(scene.world, 4)
    }
    return [outcomeOf(scene), [2, 2, 0, []]]
  },

  'counts a write once when the server is killed while its journal is written': async () => {
    const outcomes = new Set<string>()
    for (let seed = 1; seed <= 25; seed += 1) {
      const scene = await sceneOf({}, () => ({}), seed)
      scene.page.client.counter('x').increment()
      for (let i = 0; i < 100 && scene.server.counter('x') === 0; i += 1) await scene.world.run(0.1)
      await scene.world.run(0.1)
      scene.server.kill().start()
      await scene.world.run(1_000)
      // A second restart shows whether the first has repaired the journal.
      scene.server.kill().start()
      await scene.world.run(3_000)
      outcomes.add(JSON.stringify(outcomeOf(scene)))
    }
    return [[...outcomes], [JSON.stringify(once)]]
  },

  'counts a write once when the server is killed after a rewrite of its journal that met the write': async () => {
    const outcomes = new Set<string>()
    for (let before = 1; before < 8; before += 1) {
      const scene = await sceneOf()
      const { world, server, page } = scene
      page.client.counter('x').increment()
      await world.run(300)
      const entries = server.node.core.replica.writer?.entries() as Generator<readonly [string, string], void>
      const early = Array.from({ length: before }, () => entries.next().value).filter((entry) => entry !== undefined)
      page.end.isHeld = true
      page.client.counter('x').increment()
      while (server.counter('x') < 2) await world.run(0.1)
      server.kill().shelf?.putBack(new Map([...early, ...entries]), true)
      server.start()
      await world.run(20_000)
      outcomes.add(JSON.stringify(outcomeOf(scene)))
    }
    return [[...outcomes], [JSON.stringify([2, 2, 0, []])]]
  },

  "counts a write once when a listener of the write flushes the server's journal": async () => {
    const scene = await sceneOf()
    const { store } = scene.server.node
    store.once('change', () => void store.settled({ disk: true }).then(() => scene.server.kill().start()))
    await writeInDoubt(scene)
    await scene.world.run(20_000)
    return [outcomeOf(scene), once]
  },

  'keeps a write that it has confirmed when the server is killed at that moment': async () => {
    const values = new Set<number>()
    for (let seed = 1; seed <= 8; seed += 1) {
      const { world, server, page: { client } } = await sceneOf({}, () => ({}), seed)
      world.latencyMs = 0
      client.counter('x').increment()
      void client.settled().then(() => values.add(server.kill().start().counter('x')))
      await world.run(300)
    }
    return [[...values], [1]]
  },

  'counts a write once when a load balancer leads the page to another server': async () => {
    let index = 0
    const scene = await sceneOf({}, (world) => ({ route: () => world.servers[index] }))
    const { world, page } = scene
    world.server('b')
    await writeInDoubt(scene)
    page.end.other.isHeld = true
    page.client.counter('x').increment()
    index = 1
    let lowest = 2
    page.client.counter('x').subscribe(() => {
      lowest = Math.min(lowest, page.client.counter('x').value)
    })
    await world.run(20_000)
    const passed = outcomeOf(scene)
    page.ends[0]?.other.release()
    await world.run(1_000)
    return [[passed, outcomeOf(scene), lowest], [[2, 2, 0, []], [2, 2, 0, []], 2]]
  },

  'counts a write once when the page crashes just after it was sent': async () => {
    const { world, server, page } = await sceneOf({}, (one) => ({ storage: one.storage() }))
    page.isOffline = true
    page.dispatch('offline')
    page.client.counter('x').increment()
    await world.run(100)
    page.isOffline = false
    world.latencyMs = 0
    for (let i = 0; i < 10_000 && server.counter('x') === 0; i += 1)
      await world.run(page.client.coherent ? 0.1 : Math.min(world.clock.nextAt - world.clock.now(), 50))
    page.crash()
    world.page(page.options)
    await world.run(3_000)
    return [server.counter('x'), 1]
  },

  'sends no number that keep could not store, also after a new connection': async () => {
    const { world, server, page } = await sceneOf({}, (one) => ({ storage: one.storage() }))
    const storage = page.options.storage as ReturnType<World['storage']>
    page.isOffline = true
    page.dispatch('offline')
    page.client.counter('x').increment()
    await world.run(100)
    ;[storage.fails, page.isOffline] = ['always', false]
    await world.run(12_000)
    page.end.reset()
    await world.run(3_000)
    page.crash()
    storage.fails = 'never'
    world.page(page.options)
    await world.run(3_000)
    return [server.counter('x'), 1]
  },

  'counts the writes of a page once when it returns from the cache after another page has sent them': async () => {
    const scene = await sceneOf({}, (world) => ({ storage: world.storage() }))
    const { world, page } = scene
    page.client.counter('x').increment()
    await page.hide('frozen')
    const locks = page.options.storage?.locksOf(page)
    world.page(page.options)
    await world.run(1_000)
    page.show()
    await world.run(1_000)
    return [[locks, outcomeOf(scene)], [0, once]]
  },

  'counts the writes of a closed page once when two tabs open a day later': async () => {
    const scene = await sceneOf({}, (world) => ({ storage: world.storage() }))
    const { world, server, page } = scene
    await writeInDoubt(scene)
    page.isOffline = true
    page.dispatch('offline')
    page.client.counter('x').increment(10)
    await page.hide('gone')
    world.skippedMs += 90_000_000
    const tabs = [world.page(page.options), world.page(page.options)]
    await world.run(60_000)
    return [[server.counter('x'), tabs.flatMap((tab) => tab.told('unsure')), page.options.storage?.records.size], [11, [], 0]]
  },

  'counts the writes of a closed page when the tab that takes them over has writes under way': async () => {
    const scene = await sceneOf({}, (world) => ({ storage: world.storage() }))
    const other = scene.world.page({ ...scene.page.options, route: () => undefined })
    other.client.counter('x').increment(10)
    scene.page.end.other.isHeld = true
    scene.page.client.counter('x').increment()
    await scene.world.run(100)
    await other.hide('gone')
    await scene.world.run(3_000)
    scene.page.end.other.release()
    await scene.world.run(1_000)
    return [outcomeOf(scene), [11, 11, 0, []]]
  },

  'waits for the server of a write, and tells after a day that the write is unsure': async () => {
    let index = 0
    const scene = await sceneOf({}, (world) => ({ route: () => world.servers[index] }))
    const { world, server, page } = scene
    world.server('b')
    await writeInDoubt(scene)
    index = 1
    server.kill()
    await world.run(100_000)
    const { pending } = page.client.status.value
    world.skippedMs += 86_400_000
    await world.run(31_000)
    return [[pending, page.client.status.value.pending, page.told('unsure')], [1, 0, ['unsure x']]]
  },

  'tells that a write is unsure when the journal has lost the table, as after a downgrade': async () => {
    const scene = await sceneOf()
    await writeInDoubt(scene)
    scene.server.kill().shelf?.lose((key) => key.startsWith('v'))
    scene.server.start()
    await scene.world.run(20_000)
    return [outcomeOf(scene), [1, 1, 0, ['unsure x']]]
  },

  'lets a later value win when a register write of an offline page arrives after it': async () => {
    const { world, server, page } = await sceneOf({}, () => ({ skewMs: 3_600_000 }))
    page.isOffline = true
    page.dispatch('offline')
    page.client.register('title').write('early')
    await world.run(1_000)
    server.node.store.register('title').write('late')
    page.isOffline = false
    await world.run(15_000)
    return [[server.node.store.register('title').value, page.client.status.value.pending], ['late', 0]]
  },

  'tells of a refusal when its answer was lost with the connection': async () => {
    const scene = await sceneOf({ authorize: () => ({ write: ({ name }) => name === 'x' }) })
    scene.page.client.counter('y').increment()
    await writeInDoubt(scene)
    await scene.world.run(20_000)
    return [[outcomeOf(scene), scene.page.told('refused')], [once, ['refused y ERR_RIGHT']]]
  }
} satisfies Record<string, Story>
