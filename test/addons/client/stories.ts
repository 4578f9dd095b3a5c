/**
 * Short histories in which a write could count twice, or be lost. Each returns what it saw, and what
 * it should have seen.
 */
import type { NodeOptions } from '../../../addons/entries/node.js'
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
    // The jump is a sleep, after which the client dials again, and retries for a minute.
    await world.run(65_000)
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

  'counts a write once when the server comes back with its clock set back': async () => {
    const outcomes = []
    for (const backMs of [5_000, 3_600_000]) {
      const scene = await sceneOf()
      const { world, server, page } = scene
      await world.run(30_000)
      page.end.reset()
      await world.run(1_000)
      page.end.other.isHeld = true
      page.client.counter('x').increment()
      await world.run(100)
      server.kill().skewMs = -backMs
      server.start()
      await world.run(3_000)
      outcomes.push(outcomeOf(scene))
    }
    return [outcomes, [once, once]]
  },

  'counts the writes of its last listeners once when a page is left and never comes back': async () => {
    const [seen, expected] = [[] as unknown[], [] as unknown[]]
    for (const [state, canFreeze] of [['gone', true], ['frozen', true], ['gone', false], ['frozen', false]] as const) {
      for (const hasKeep of [false, true]) {
        const { world, server, page } = await sceneOf({}, (one) => ({ canFreeze, ...hasKeep && { storage: one.storage() } }))
        const x = page.client.counter('x')
        x.increment()
        await page.hide(state, () => x.increment(10), () => x.increment(100))
        await world.run(500)
        const before = server.counter('x')
        world.page(page.options)
        await world.run(2_000)
        seen.push([before, server.counter('x')])
        // Without `freeze`, the client leaves the last writes to the next page.
        expected.push([hasKeep && state === 'frozen' && !canFreeze ? 1 : 111, 111])
      }
    }
    return [seen, expected]
  },

  'counts the writes of all its last listeners when Chromium sends only the first message of a page that is left': async () => {
    const seen = []
    for (const [state, hasKeep] of [['gone', false], ['gone', true], ['frozen', false], ['frozen', true]] as const) {
      const { world, server, page } = await sceneOf({}, (one) => ({ hidden: false, ...hasKeep && { storage: one.storage() } }))
      const x = page.client.counter('x')
      page.sendsLeft = 1
      await page.hide(state, () => x.increment(1), () => x.increment(10))
      await world.run(500)
      const before = server.counter('x')
      page.sendsLeft = Infinity
      if (state === 'frozen') page.show()
      else world.page(page.options)
      await world.run(2_000)
      seen.push([before, server.counter('x')])
    }
    return [seen, Array(4).fill([11, 11])]
  },

  'counts a write of pagehide when the tab is closed, and Chromium ends it in a slow listener': async () => {
    const { world, server, page } = await sceneOf({}, () => ({ hidden: false }))
    page.dispatch('pagehide')
    page.client.counter('x').increment()
    await new Promise(setImmediate)
    page.crash()
    await world.run(500)
    return [server.counter('x'), 1]
  },

  'counts the write of a last listener when the next one reconnects': async () => {
    const { world, server, page } = await sceneOf({}, () => ({ hidden: false }))
    await page.hide('gone', () => page.client.counter('x').increment(), () => page.client.reconnect())
    await world.run(500)
    return [server.counter('x'), 1]
  },

  'goes on sending when a script dispatches pagehide, and the page stays': async () => {
    const scene = await sceneOf({}, () => ({ hidden: false }))
    scene.page.dispatch('pagehide')
    scene.page.client.counter('x').increment()
    await scene.world.run(500)
    return [outcomeOf(scene), once]
  },

  'counts the writes of a page once when keep cannot store them, and the page returns from the cache': async () => {
    const outcomes = []
    for (const trouble of [{ isForbidden: true }, { fails: 'put' }, { fails: 'always' }]) {
      const scene = await sceneOf({}, (world) => ({ storage: Object.assign(world.storage(), trouble), canFreeze: false }))
      const { world, page } = scene
      page.isOffline = true
      page.dispatch('offline')
      page.client.counter('x').increment()
      await world.run(100)
      await page.hide('frozen', () => page.client.counter('x').increment(10))
      await world.run(1_000)
      page.isOffline = false
      page.show()
      await world.run(60_000)
      outcomes.push([outcomeOf(scene), page.told('error')])
    }
    return [outcomes, Array(3).fill([[11, 11, 0, []], ['error ERR_DISK']])]
  },

  'counts a write once when its record cannot be updated, and the page returns from the cache': async () => {
    const scene = await sceneOf({}, (world) => ({ storage: world.storage() }))
    const { world, page } = scene
    const storage = page.options.storage as ReturnType<World['storage']>
    page.isOffline = true
    page.dispatch('offline')
    page.client.counter('x').increment()
    await world.run(100)
    storage.fails = 'always'
    page.client.counter('x').increment(10)
    await page.hide('frozen')
    await world.run(100)
    ;[storage.fails, page.isOffline] = ['never', false]
    page.show()
    await world.run(3_000)
    return [outcomeOf(scene), [11, 11, 0, []]]
  },

  'counts a write that waited behind one whose number keep could not store': async () => {
    const scene = await sceneOf({}, (world) => ({ storage: world.storage() }))
    const { world, page } = scene
    const storage = page.options.storage as ReturnType<World['storage']>
    page.isOffline = true
    page.dispatch('offline')
    page.client.counter('x').increment()
    await world.run(100)
    ;[storage.fails, page.isOffline] = ['always', false]
    page.client.reconnect()
    await world.run(200)
    page.client.counter('x').increment(10)
    await page.hide('frozen')
    await world.run(100)
    storage.fails = 'never'
    page.show()
    await world.run(3_000)
    return [outcomeOf(scene), [11, 11, 0, []]]
  },

  'lets the newer draft win when tabs wrote before they had heard a server': async () => {
    const winners = new Set<unknown>()
    for (const order of ['older newer', 'newer older', 'older', 'newer', '']) {
      const { world, server } = await sceneOf()
      const storage = world.storage()
      const online = new Set<string>()
      const tabs = new Map<string, Page>()
      for (const draft of ['older', 'newer']) {
        const tab = world.page({ storage, skewMs: 3_600_000, route: () => (online.has(draft) ? server : undefined) })
        tabs.set(draft, tab)
        tab.client.register('draft').write(draft)
        await world.run(2_000)
      }
      // The tabs in `order` reach the server. The others are closed, and a later page sends for them.
      for (const draft of order.split(' ')) {
        online.add(draft)
        tabs.get(draft)?.dispatch('online')
        await world.run(500)
      }
      for (const tab of tabs.values()) await tab.hide('gone')
      const later = world.page({ storage, skewMs: 3_600_000 })
      const draft = later.watch(later.client.register('draft'))
      await world.run(2_000)
      winners.add(server.node.store.register('draft').value).add(draft.value)
    }
    return [[...winners], ['newer']]
  },

  'lets its first write win over an earlier value when the hello is slow': async () => {
    const { world, server } = await sceneOf()
    server.node.store.register('title').write('earlier')
    await world.run(2)
    const page = world.page()
    page.end.isHeld = true
    page.client.register('title').write('later')
    await world.run(2_000)
    page.end.release()
    await world.run(500)
    return [server.node.store.register('title').value, 'later']
  },

  'shows a write once when it takes over the write from a closed tab': async () => {
    const scene = await sceneOf({}, (world) => ({ storage: world.storage() }))
    const { world, page } = scene
    const other = world.page(page.options)
    const x = other.client.counter('x')
    const seen: number[] = []
    x.subscribe(() => seen.push(x.value))
    await writeInDoubt(scene)
    await page.hide('gone')
    await world.run(5_000)
    return [[seen, page.options.storage?.records.size], [[1], 0]]
  },

  'tells of a refusal when its answer was lost with the connection': async () => {
    const scene = await sceneOf({ authorize: () => ({ write: ({ name }) => name === 'x' }) })
    scene.page.client.counter('y').increment()
    await writeInDoubt(scene)
    await scene.world.run(20_000)
    return [[outcomeOf(scene), scene.page.told('refused')], [once, ['refused y ERR_RIGHT']]]
  }
} satisfies Record<string, Story>
