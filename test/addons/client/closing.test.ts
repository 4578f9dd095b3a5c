/**
 * Tests that a client moves the writes that a closing server has not taken, and no others.
 */
import test from 'tape'
import type { ClientServer } from '../../../addons/client/server/server.js'
import { mayEdit } from './edit-stories.js'
import { fakeOf } from './fake-client.js'
import { connectionOf } from './wire.js'
import { World, type Page, type PageOptions, type Server } from './world.js'

type Scene = { world: World; old: Server; next: Server; page: Page }

/** Starts two servers, and a page that is connected to `old`. Its later dials reach `next`. */
async function sceneOf(pageOf: (world: World) => PageOptions = () => ({}), hasJournal = true): Promise<Scene> {
  const world = new World()
  const [old, next] = [world.server('old', mayEdit, hasJournal), world.server('next', mayEdit)]
  await world.run(500)
  const routes = [old]
  const page = world.page({ route: () => routes.pop() ?? next, ...pageOf(world) })
  page.watch(page.client.counter('x'))
  await world.run(500)
  return { world, old, next, page }
}

/** Adds 1 to `x`, and closes the old server while that write is on its way. */
async function closeAmidWrite({ world, old, page }: Scene, beforeClose = (): void => {}): Promise<void> {
  page.end.other.isHeld = true
  page.client.counter('x').increment()
  await world.run(100)
  beforeClose()
  void old.node.close()
  await world.run(100)
}

test('names the last write of the visit in the bye when it closes', async (t) => {
  const { world, old } = await sceneOf()
  const [idle, busy] = [await fakeOf(world, old), await fakeOf(world, old)]
  busy.send({ do: [busy.hello.visit, busy.hello.server, 0, 1, [['counter', 'x', 1], ['counter', '', 1], ['counter', 'x', 1]]] })
  busy.send({ do: [idle.hello.visit, idle.hello.server, 0, 1, []] })
  await world.run(100)
  void old.node.close()
  await world.run(100)
  t.deepEqual([idle.messages.at(-1), busy.messages.at(-1)], [{ b: 'close', last: 0 }, { b: 'close', last: 2 }])
})

test('sends writes to the next server, in their order, when theirs has closed without them', async (t) => {
  const scene = await sceneOf()
  const { world, next, page: { client } } = scene
  await closeAmidWrite(scene, () => {
    // More than the window, so that some are still unsent at the bye.
    for (let i = 0; i < 300; i += 1) client.set('s').add(`e${i}`)
    for (let i = 1; i < 300; i += 1) client.set('s').delete(`e${i}`)
  })
  await world.run(5_000)
  t.deepEqual([next.counter('x'), [...next.node.store.set('s').values()], client.status.value.pending], [1, ['e0'], 0])
})

test('leaves a write with its server when the bye comes without its answer', async (t) => {
  const { world, old, next, page } = await sceneOf()
  const [connection] = old.connections
  for (const amount of [1, 10]) {
    Object.assign(connection ?? {}, { isFull: true })
    page.client.counter('x').increment(amount)
    await world.run(100)
  }
  page.client.counter('x').increment(100)
  connection?.drain()
  // Rooms end their clients like this, without a last round.
  ;(old.node['listening'].clients as ClientServer).endAll('close')
  await world.run(5_000)
  t.deepEqual([next.counter('x'), page.client.status.value.pending], [111, 0])
})

for (const hasJournal of [true, false]) {
  test(`confirms a write, and moves the next, when its listener closes a server ${hasJournal ? 'with' : 'without'} a journal`, async (t) => {
    const { world, old, next, page } = await sceneOf(() => ({}), hasJournal)
    const [counter, shown] = [page.client.counter('x'), new Set<number>()]
    old.node.store.counter('x').subscribe(() => void old.node.close())
    for (const amount of [1, 10]) counter.increment(amount)
    counter.subscribe(() => shown.add(counter.value))
    await world.run(5_000)
    t.deepEqual([next.counter('x'), [...shown], page.client.status.value.pending, page.told('unsure')], [11, [], 0, []])
  })
}

for (const wasSent of [false, true]) {
  /** Adds 1 to `x` without an answer, and returns the later values of `x`. The page then redials `old`. */
  const incrementAndRedial = async ({ world, old, page }: Scene, before = (): void => {}): Promise<number[]> => {
    const [counter, shown] = [page.client.counter('x'), [] as number[]]
    page.options.route = () => old
    page.end.other.isHeld = true
    if (!wasSent) page.client.reconnect()
    counter.increment()
    before()
    counter.subscribe(() => shown.push(counter.value))
    if (wasSent) await world.run(100)
    page.end.other.isClosed ||= wasSent
    if (wasSent) page.client.reconnect()
    await world.run(5_000)
    return shown
  }
  const write = wasSent ? 'a resent write' : 'a write from before the connection'

  test(`goes on showing ${write} when its listener closes the server`, async (t) => {
    const scene = await sceneOf()
    const { old, next, page } = scene
    old.node.store.counter('x').subscribe(() => void old.node.close())
    t.deepEqual([await incrementAndRedial(scene), next.counter('x'), page.client.status.value.pending], [[], 1, 0])
  })

  test(`goes on showing ${write} when the server pauses amid large writes behind it`, async (t) => {
    const scene = await sceneOf()
    const { next, page: { client } } = scene
    const writeNotes = (): void => {
      for (let i = 0; i < 150; i += 1) client.register(`note/${i}`).write('x'.repeat(10_000))
    }
    t.deepEqual([await incrementAndRedial(scene, writeNotes), next.counter('x'), client.status.value.pending], [[], 1, 0])
  })
}

test('sends the last write of a page in its first message when the page also changes many subscriptions', async (t) => {
  const { world, old, page } = await sceneOf()
  const stops = Array.from({ length: 1_000 }, (_, i) => page.client.counter(`likes/${i}`).subscribe(() => {}))
  await world.run(1_000)
  page.sendsLeft = 1
  await page.hide('gone', () => {
    for (const name of ['x', 'y']) page.watch(page.client.counter(name)).increment()
    for (const stop of stops) stop()
  })
  await world.run(1_000)
  t.equal(old.counter('x'), 1)
})

test("ends the connection of a client that writes when only the server's store has closed", async (t) => {
  const { world, old, page } = await sceneOf()
  void old.node.store.close()
  page.client.counter('x').increment()
  await world.run(100)
  t.deepEqual(page.events, ['backoff ERR_BYE'])
})

test('leaves a moved write to the next page when the page is closed after the bye', async (t) => {
  const scene = await sceneOf((world) => ({ storage: world.storage() }))
  const { world, next, page } = scene
  await closeAmidWrite(scene, () => void (page.isOffline = true))
  page.crash()
  const { client } = world.page({ ...page.options, route: () => next })
  void client.ready()
  await world.run(5_000)
  t.deepEqual([next.counter('x'), client.status.value.pending], [1, 0])
})

test('counts a write once when its record keeps the old number, and the page crashes', async (t) => {
  const scene = await sceneOf((world) => ({ storage: world.storage() }))
  const { world, old, next, page } = scene
  const fail = (fails: string) => (): void => void Object.assign(page.options.storage ?? {}, { fails })
  await closeAmidWrite(scene, fail('always'))
  await world.run(5_000)
  page.crash()
  fail('never')()
  old.start()
  void world.page({ ...page.options, route: () => old }).client.ready()
  await world.run(10_000)
  t.deepEqual([old.counter('x'), next.counter('x')], [1, 1])
})

test('sends the last answers and the bye when the connection is full at the close', async (t) => {
  const { world, old, next, page } = await sceneOf()
  const [connection] = old.connections
  Object.assign(connection ?? {}, { isFull: true })
  for (const amount of [1, 10]) {
    page.client.counter('x').increment(amount)
    await world.run(100)
  }
  page.end.other.isHeld = true
  page.client.counter('x').increment(100)
  void old.node.close()
  await world.run(500)
  connection?.drain()
  await world.run(5_000)
  t.deepEqual([next.counter('x'), page.client.status.value.pending], [111, 0])
})

test('finishes its close only when a client has closed its end too, or after closeMs', async (t) => {
  for (const isPrompt of [true, false]) {
    const { world, old } = await sceneOf()
    old.sendMs = 0.01
    const fake = await fakeOf(world, old)
    // A WebSocket stays open until the other end has answered the close.
    fake.end.other.close = () => {}
    let isClosed = false
    void old.node.close().then(() => isClosed = true)
    await world.run(500)
    t.deepEqual([fake.messages.at(-1), isClosed], [{ b: 'close', last: 0 }, false])
    if (isPrompt) fake.end.close()
    await world.run(100)
    t.equal(isClosed, isPrompt)
    await world.run(500)
    t.ok(isClosed)
  }
})

test('reads on, and takes no write, while its last answers wait for the journal', async (t) => {
  const { world, old } = await sceneOf()
  const [near, far] = world.wire()
  const connection = connectionOf(far, { client: 'default' })
  // A WebSocket closes a second after its reader is aborted, also before the bye.
  old.node.listening.accepted({ ...connection, source: (abort, cb) => (abort ? far.close() : connection.source(null, cb)) }, null)
  const fake = await fakeOf(world, { dial: () => near })
  old.node.store.counter('x').increment()
  void old.node.close()
  fake.send({ do: [fake.hello.visit, fake.hello.server, 0, 1, [['counter', 'x', 10]]] })
  await world.run(2_000)
  t.deepEqual([fake.messages.at(-1), old.counter('x')], [{ b: 'close', last: 0 }, 1])
})

test('drops forwarded writes without an error when their listener closes the server', async (t) => {
  const { world, old, next, page } = await sceneOf()
  const errors: unknown[] = []
  old.node.on('error', (error) => errors.push(error)).store.counter('x').subscribe(() => void old.node.close())
  page.end.other.isHeld = true
  for (const amount of [1, 10]) page.client.counter('x').increment(amount)
  await world.run(100)
  page.end.other.isClosed = true
  page.client.reconnect()
  await world.run(5_000)
  t.deepEqual([errors, old.counter('x'), next.counter('x')], [[], 1, 1])
})
