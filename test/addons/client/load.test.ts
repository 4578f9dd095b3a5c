/**
 * Tests that many clients, or a greedy one, neither stop the server nor delay the other clients.
 */
import test from 'tape'
import type { Authorize } from '../../../lib/host/core/authorize.js'
import { slow } from '../../support/slow.js'
import { FakeClient, fakeOf } from './fake-client.js'
import { warningsIn } from '../../support/warnings.js'
import { sceneOf } from './stories.js'
import { World, type Server } from './world.js'

/** Returns an `authorize` that takes `ms` for each name, and a function for the longest turn so far. */
function slowReads(serverOf: () => Server, ms: number, canRead: boolean): [Authorize, longestMs: () => number] {
  let [turnMs, longestMs] = [0, 0]
  const read = (): boolean => {
    if (turnMs === 0)
      queueMicrotask(() => {
        turnMs = 0
      })
    serverOf().busyMs += ms
    longestMs = Math.max(longestMs, turnMs += ms)
    return canRead
  }
  return [({ id }) => id === 'ann' || { read }, () => Math.round(longestMs)]
}

test('ends a new visit promptly while thousands of clients watch a counter that always changes', slow, async (t) => {
  const world = new World()
  const [authorize, longestMs] = slowReads(() => server, 0.02, true)
  const server: Server = world.server('a', { authorize, limits: { pendingMax: 3_000 } })
  await world.run(10)
  world.latencyMs = 0
  const watchers = Array.from({ length: 3_000 }, () => new FakeClient(server))
  for (const watcher of watchers) watcher.send({ want: ['counter', 'x', 0] })
  await world.run(1_000)
  const change = async (): Promise<void> => {
    server.node.store.counter('x').increment()
    await world.run(10)
  }
  await change()
  const page = world.page({ user: 'ann' })
  page.watch(page.client.counter('x')).increment()
  for (let i = 0; i < 8; i += 1) await change()
  t.deepEqual(page.client.status.value, { coherent: true, pending: 0 })
  await world.run(1_000)
  t.ok(watchers.every(({ text }) => text.includes('["x",0,10]')), 'every watcher gets the last value')
  t.ok(longestMs() <= 20, `the longest turn took ${longestMs()} ms`)
})

test('sends one change to thousands of clients without a rest between its rounds', slow, async (t) => {
  const world = new World()
  const [authorize] = slowReads(() => server, 0.02, true)
  const server: Server = world.server('a', { authorize, limits: { pendingMax: 3_000 } }, false)
  await world.run(10)
  world.latencyMs = 0
  const watchers = Array.from({ length: 3_000 }, () => new FakeClient(server))
  for (const watcher of watchers) watcher.send({ want: ['counter', 'x', 0] })
  await world.run(1_000)
  server.node.store.counter('x').increment()
  await world.run(10)
  t.equal(watchers.filter(({ text }) => text.includes('["x",0,1]')).length, 3_000)
})

test('searches in several turns when clients list many names that they may not read', slow, async (t) => {
  const world = new World()
  const [authorize, longestMs] = slowReads(() => server, 0.000_1, false)
  const server: Server = world.server('a', { authorize }, false)
  await world.run(10)
  for (let i = 0; i < 10_000; i += 1) server.node.store.register(`${i}`).write(i)
  const fakes = [await fakeOf(world, server), await fakeOf(world, server)]
  for (const fake of fakes) fake.send(...Array.from({ length: 100 }, (_, i) => ({ want: ['register', '', i + 1] })))
  await world.run(3_000)
  t.deepEqual(fakes.map(({ text }) => text.match(/true,\[\]/g)?.length), [100, 100])
  // Virtual time runs a round of each sort in one turn. All lists of one client take 100 ms.
  t.ok(longestMs() <= 40, `the longest turn took ${longestMs()} ms`)
})

test('reads a client no faster than changesPerSecondMax', async (t) => {
  const { world, server } = await sceneOf({ limits: { changesPerSecondMax: 100, changesBurstMax: 100 } })
  const fake = await fakeOf(world, server)
  const { visit, server: name } = fake.hello
  for (let i = 0; i < 300; i += 1) fake.send({ do: [visit, name, i, i + 1, [['counter', 'x', 1]]] })
  await world.run(1_000)
  t.ok(server.counter('x') <= 200, `${server.counter('x')} writes`)
  await world.run(5_000)
  t.equal(server.counter('x'), 300)
})

test('passes writes to one server while a client floods it with writes for a host that never answers', async (t) => {
  const world = new World()
  const [a, b, silent] = [world.server('a'), world.server('b'), world.server('c')]
  await world.run(1_000)
  silent.node.channel('pull-gossip/clients').emit = () => {}
  let route = a
  const page = world.page({ route: () => route })
  const fake = await fakeOf(world, b)
  for (let i = 0; i < 300; i += 1) fake.send({ do: [fake.hello.visit, 'c~0', 0, 1, [0]] })
  page.end.isHeld = true
  page.client.counter('x').increment()
  await world.run(200)
  route = b
  page.end.reset()
  await world.run(2_000)
  t.deepEqual([page.client.status.value, b.counter('x')], [{ coherent: true, pending: 0 }, 1])
})

test('refuses presence in a register that has no expiry', async (t) => {
  const { world, server, server: { node: { store } } } = await sceneOf()
  store.register('title').write('kept')
  const fake = await fakeOf(world, server)
  fake.send({ here: ['title', 1] }, { here: ['title'] }, { here: ['never written'] })
  await world.run(200)
  t.deepEqual([store.register('title').value, store.register('title').expire, store.names().length], ['kept', null, 1])
  t.deepEqual(fake.messages.slice(1), [{ no: [['title', 'ERR_RIGHT']] }])
})

test('refuses the write, and goes on, when authorize throws at the value of a client', async (t) => {
  const authorize: Authorize = () => ({ write: ({ value }) => (value as string).length < 9 })
  const { world, page } = await sceneOf({ authorize })
  const warnings = warningsIn(t)
  page.client.register('r').write(null)
  await world.run(200)
  t.deepEqual([page.events, warnings.map((one) => one.includes('TypeError'))], [['refused r ERR_RIGHT'], [true]])
})
