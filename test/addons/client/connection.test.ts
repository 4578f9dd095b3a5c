/**
 * Tests how a client dials, notices a dead connection, and what it sends, in virtual time.
 */
import test from 'tape'
import { thrown } from '../../support/thrown.js'
import { sceneOf } from './stories.js'
import { World, type Page } from './world.js'

function silence({ end }: Page): void {
  end.isHeld = end.other.isHeld = true
}

test('calls connect before each dial, and dials again when that call fails or hangs', async (t) => {
  const results: (() => string | Promise<string>)[] = [
    () => '/gossip?token=1',
    () => Promise.reject(new Error('no login at /login?token=secret')),
    () => 'site.test?token=secret',
    () => new Promise(() => {}),
    () => Promise.resolve('https://ann:secret@site.test/gossip?token=secret')
  ]
  const { world, server, page } = await sceneOf({}, () => ({ connect: () => results.shift()?.() ?? '/gossip?token=2' }))
  const told: string[] = []
  page.client.on('backoff', (address, { error }) => told.push(`${address} ${error?.stack} ${String(error?.cause)}`))
  page.client.counter('x').increment()
  for (let i = 0; i < 2; i += 1) {
    page.end.reset()
    await world.run(15_000)
  }
  t.deepEqual(page.urls, [
    'wss://site.test/gossip?token=1',
    'wss://ann:secret@site.test/gossip?token=secret',
    'wss://site.test/gossip?token=2'
  ])
  t.deepEqual(page.events, ['RESET', 'OPTION', 'OPTION', 'TIMEOUT', 'RESET'].map((code) => `backoff ERR_${code}`))
  t.deepEqual([server.counter('x'), told.filter((text) => /token|secret/.test(text))], [1, []])
})

test("stays connected when the server's ping waits behind values that keep arriving", async (t) => {
  const { world, server, page, page: { client, end } } = await sceneOf()
  client.counter('hot').subscribe(() => {})
  await world.run(1_000)
  const { onData } = end
  const queue: (Uint8Array | null)[] = []
  end.onData = (data) => queue.push(data)
  for (let i = 0; i < 160; i += 1) {
    server.node.store.counter('hot').increment()
    await world.run(500)
    if (i % 8 === 0) onData(queue.shift() ?? null)
  }
  client.counter('x').increment()
  await world.run(1_000)
  t.deepEqual([server.counter('x'), page.events], [1, []])
})

test('only asks for the time, and answers no heartbeats, when it is idle', async (t) => {
  const { world, page: { end } } = await sceneOf()
  const { bytes } = end
  await world.run(60_000)
  t.ok(end.bytes - bytes <= 4 * '{"time":1800000000000}\n\n'.length, `${end.bytes - bytes} bytes`)
})

test('opens no socket when it is closed while connect is awaited', async (t) => {
  const world = new World()
  const page = world.page({ connect: () => new Promise((resolve) => world.clock.after(100, () => resolve('/gossip'))) })
  await page.client.close()
  await world.run(1_000)
  t.deepEqual([page.urls, page.events, world.clock.pending], [[], [], 0])
})

test('dials at once, and counts a write once, when reconnect is called', async (t) => {
  const { world, server, page, page: { client } } = await sceneOf()
  page.end.isHeld = true
  client.counter('x').increment()
  await world.run(100)
  t.equal(thrown(() => client.reconnect('site.test')), 'ERR_OPTION')
  client.reconnect('/other')
  t.deepEqual([client.coherent, page.urls], [false, ['wss://site.test/gossip', 'wss://site.test/other']])
  await world.run(200)
  t.deepEqual([server.counter('x'), client.status.value, page.events], [1, { coherent: true, pending: 0 }, []])
  await client.close()
  t.equal(thrown(() => client.reconnect()), 'ERR_CLOSED')
})

test('replaces a dead connection within seconds after a sleep or a change of network', async (t) => {
  const wakes = [['visibilitychange', 600_000, 300], ['none', 600_000, 2_300], ['online', 0, 3_500]] as const
  for (const [event, sleptMs, withinMs] of wakes) {
    const { world, server, page } = await sceneOf()
    silence(page)
    world.skippedMs += sleptMs
    server.node.store.counter('x').increment()
    page.dispatch(event)
    await world.run(withinMs)
    t.deepEqual(page.client.counter('x').read(), { coherent: true, value: 1 }, `event: ${event}`)
  }
})

test('keeps a sound connection when the page is shown', async (t) => {
  const world = new World()
  const server = world.server('a', {}, false)
  await world.run(10)
  const page = world.page()
  for (let i = 0; i < 4; i += 1) {
    await world.run(4_000)
    page.dispatch('visibilitychange')
  }
  t.deepEqual([page.ends.length, page.events, server.warnings], [1, [], []])
})

test('sends each write only a few times when many are refused', async (t) => {
  for (const every of [1, 2, 10]) {
    const { world, server, page } = await sceneOf({ authorize: () => ({ write: ({ name }) => !name.startsWith('no') }) })
    for (let i = 0; i < 100; i += 1) page.client.register(`${i % every === 0 ? 'no' : 'yes'}/${i}`).write('x'.repeat(1_000))
    await world.run(5_000)
    t.deepEqual([page.told('refused').length, server.node.store.names().length], [100 / every, 100 - 100 / every])
    t.ok(page.end.bytes < 4 * 100_000, `${page.end.bytes} bytes`)
  }
})

test('shows the exact value again when huge amounts are refused', async (t) => {
  const { world, page } = await sceneOf()
  const x = page.client.counter('x')
  const seen: number[] = []
  page.client.on('refused', () => seen.push(x.value))
  for (const amount of [2 ** 53 - 1, 2 ** 53 - 1, 1]) x.increment(amount)
  await world.run(500)
  t.deepEqual([seen.at(-1), x.value], [1, 1])
})

test('shows its own writes in a list in order, before and after their answers', async (t) => {
  const { world, page, page: { client } } = await sceneOf()
  const list = page.watch(client.list('r', { last: 5 }))
  const model = new Map<string, number>()
  const [seen, expected] = [[] as string[], [] as string[]]
  for (let i = 0; i < 200; i += 1) {
    const name = `r${world.chance.whole(0, 4)}`
    if (world.chance.odds(0.3) && model.delete(name)) client.register(name).clear()
    else client.register(name).write(model.set(name, i).get(name) ?? 0)
    if (world.chance.odds(0.3)) client.counter(name).increment()
    if (world.chance.odds(0.2)) await world.run(8)
    seen.push(String(list.value))
    expected.push(String([...model].sort(([a], [b]) => (a < b ? -1 : 1))))
  }
  t.deepEqual(seen, expected)
})
