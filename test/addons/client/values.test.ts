/**
 * Tests the handles, presence and calls of a client, in virtual time.
 */
import { readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import test from 'tape'
import { createClient, type Client } from '../../../addons/entries/client.js'
import { budget } from '../../../addons/entries/kinds.js'
import { thrown } from '../../support/thrown.js'
import { slow } from '../../support/slow.js'
import { sceneOf } from './stories.js'
import { World } from './world.js'

const codeOf = (promise: Promise<unknown>): Promise<unknown> => promise.catch((error: { code: string }) => error.code)

test('shows a write at once, calls only the listeners of its name, and never jumps back', async (t) => {
  const { world, server, page: { client } } = await sceneOf()
  const seen: unknown[] = []
  const { subscribe } = client.counter('x')
  subscribe(() => seen.push(client.counter('x').value))
  client.counter('other').subscribe(() => seen.push('other'))
  client.status.subscribe(() => seen.push(`pending ${client.status.value.pending}`))
  t.deepEqual([client.counter('x').increment(3), seen], [{ coherent: true, value: 3 }, [3, 'pending 1']])
  await world.run(200)
  server.node.store.counter('x').decrement()
  await world.run(200)
  t.deepEqual(seen, [3, 'pending 1', 'pending 0', 2])
})

test('compares a handle and its results as the value when that is a number', async (t) => {
  const { page, page: { client } } = await sceneOf()
  const [counter, register] = [page.watch(client.counter('x')), page.watch(client.register('x'))]
  t.deepEqual([counter.increment(3), counter.decrement(), counter, register.write(7), register].map(Number), [3, 2, 2, 7, 7])
})

test('calls a listener again after it has returned when it writes', async (t) => {
  const { page: { client } } = await sceneOf()
  const counter = client.counter('x')
  const steps: string[] = []
  counter.subscribe(() => {
    steps.push(`in ${counter.value}`)
    if (counter.value < 2) counter.increment()
    steps.push('out')
  })
  counter.increment()
  t.deepEqual(steps, ['in 1', 'out', 'in 2', 'out'])
})

test('returns one handle for a name, and one value until it changes', async (t) => {
  const { world, page, page: { client } } = await sceneOf()
  const register = page.watch(client.register('r'))
  register.write({ a: 1 })
  const { value } = register
  await world.run(200)
  page.end.reset()
  await world.run(2_000)
  t.ok(register === client.register('r') && register.value === value && client.list('a') === client.list('a', { last: 1_000 }))
  t.deepEqual(
    [register.initial, client.counter('x').initial, client.status.initial],
    [undefined, 0, { coherent: false, pending: 0 }]
  )
})

test('sends nothing when a subscription ends and begins in one turn, and stops a value after the last one', async (t) => {
  const { world, server, page, page: { client } } = await sceneOf()
  const counter = client.counter('y')
  const first = counter.subscribe(() => {})
  await world.run(200)
  const { bytes } = page.end
  first()
  const second = counter.subscribe(() => {})
  await world.run(200)
  t.deepEqual([page.end.bytes, counter.read().coherent], [bytes, true])
  second()
  await world.run(200)
  server.node.store.counter('y').increment()
  await world.run(200)
  t.deepEqual(counter.read(), { coherent: false, value: 0 })
})

test('reads sets and budgets, and empties a name when it expires', async (t) => {
  const { world, server: { node: { store } }, page, page: { client } } = await sceneOf({ kinds: [budget] })
  const handles = [client.set('s'), client.budget('b'), client.counter('c'), client.list('', { kind: 'counter' })].map((one) =>
    page.watch(one)
  )
  store.set('s').add('a')
  store.use(budget, 'b').grant(5)
  store.counter('c').increment(2, { expire: world.date() + 1_000 })
  await world.run(200)
  t.deepEqual(handles.map(({ value }) => value), [['a'], { available: 5, left: 5 }, 2, [['c', 2]]])
  await world.run(3_000)
  t.deepEqual(handles.slice(2).map(({ value }) => value), [0, []])
})

test('sends only the new entry when a long list grows', async (t) => {
  const { world, server: { node: { store } }, page } = await sceneOf()
  for (let i = 1_000; i < 3_000; i += 1) store.register(`chat/${i}`).write('a message')
  const list = page.watch(page.client.list('chat/'))
  await world.run(500)
  const { bytes } = page.end.other
  store.register('chat/3000').write('the last')
  await world.run(500)
  t.deepEqual([list.value.length, list.value[0]?.[0], list.value.at(-1)], [1_000, 'chat/2001', ['chat/3000', 'the last']])
  t.ok(page.end.other.bytes - bytes < 150)
})

test('lets its write win over the value that it shows, when that has a later stamp', async (t) => {
  const { world, server, page } = await sceneOf()
  const register = page.watch(page.client.register('r'))
  world.skippedMs = 30_000
  server.node.store.register('r').write('ahead')
  world.skippedMs = 0
  await world.run(200)
  register.write('mine')
  await world.run(200)
  t.deepEqual([register.value, server.node.store.register('r').value], ['mine', 'mine'])
})

test('lists a page once while it is connected, and removes it when it leaves, or its network or server dies', async (t) => {
  const world = new World()
  const [a, b] = [world.server('a'), world.server('b')]
  await world.run(10)
  const watcher = world.page()
  const room = watcher.watch(watcher.client.list<string>('room/'))
  const here = async (ms: number): Promise<string> => world.run(ms).then(() => room.value.map(([, who]) => who).sort().join())
  const [ann, bob, cy] = [world.page(), world.page(), world.page({ route: () => b })]
  const stale = ann.client.here('room/', 'anne')
  const leave = ann.client.here('room/', 'ann')
  stale()
  bob.client.here('room/', 'bob')
  cy.client.here('room/', 'cy')
  t.equal(await here(1_000), 'ann,bob,cy')
  const { bytes } = watcher.end.other
  t.deepEqual([await here(200_000), watcher.end.other.bytes - bytes < 800], ['ann,bob,cy', true], 'renewals are not sent')
  bob.end.isHeld = bob.end.other.isHeld = true
  t.equal(await here(20_000), 'ann,bob,cy', 'the new connection replaces the old one')
  leave()
  t.equal(await here(200), 'bob,cy')
  bob.end.isHeld = bob.end.other.isHeld = bob.isOffline = true
  b.kill()
  t.deepEqual([await here(66_000), a.node.listening.clients?.size], ['', 2])
})

test("stays listed, and takes the server's time again, when the clock of either end jumps", async (t) => {
  // Only a presence that has expired permanently costs a second connection.
  const jumps = [[60, 60, 2], [20, 0, 2], [5, 0, 1], [-20, 0, 1], [0, -60, 1], [0, -1, 1]] as const
  for (const [serverMinutes, pageMinutes, dials] of jumps) {
    const { world, server, page, page: { client } } = await sceneOf()
    const room = page.watch(client.list('room/'))
    client.here('room/', 'ann')
    await world.run(60_000)
    server.skewMs = 60_000 * serverMinutes
    page.options.skewMs = 60_000 * pageMinutes
    await world.run(25_000)
    const isInTime = Math.abs(client.now() - server.node.store.now()) < 1_000
    t.deepEqual([room.value.length, isInTime, page.urls.length], [1, true, dials])
  }
})

test("takes the server's time within three seconds when its own clock is set, so that a later write wins", async (t) => {
  for (const jumpMs of [-3_600_000, -4_000, 4_000, 3_600_000]) {
    const { world, server: { node: { store } }, page, page: { client } } = await sceneOf()
    page.options.skewMs = jumpMs
    await world.run(2_500)
    store.register('topic').write('earlier')
    await world.run(100)
    client.register('topic').write('later')
    await world.run(200)
    t.deepEqual([Math.abs(client.now() - store.now()) < 100, store.register('topic').value], [true, 'later'], `${jumpMs} ms`)
  }
})

test("keeps its connection when it is present, and the server's clock runs sixty times as fast", async (t) => {
  const { world, server, page, page: { client } } = await sceneOf()
  client.here('room/', 'ann')
  for (let i = 0; i < 60; i += 1) {
    server.skewMs += 59_000
    await world.run(1_000)
  }
  t.equal(page.urls.length, 1)
})

test("keeps the server's time when an answer about it is delayed", async (t) => {
  const { world, server, page: { client, end } } = await sceneOf()
  const { onData } = end
  end.onData = (data) => void world.clock.after(9_000, () => onData(data))
  await world.run(120_000)
  t.ok(client.coherent && Math.abs(client.now() - server.node.store.now()) < 100)
})

test('tells when it is coherent, and ends its link at once when the browser is offline', async (t) => {
  const { world, page, page: { client } } = await sceneOf()
  const events: string[] = []
  client.on('coherent', () => events.push('coherent')).on('incoherent', () => events.push('incoherent'))
  await world.run(120_000)
  t.deepEqual([events, page.ends.length], [[], 1], 'an idle connection stays')
  page.isOffline = true
  page.dispatch('offline')
  client.counter('x').increment()
  t.deepEqual([events, client.status.value], [['incoherent'], { coherent: false, pending: 1 }])
  const waits = Promise.all([codeOf(client.ready({ timeoutMs: 100 })), codeOf(client.settled())])
  await world.run(200)
  page.isOffline = false
  await world.run(12_000)
  t.deepEqual([events, await waits], [['incoherent', 'coherent'], ['ERR_TIMEOUT', undefined]])
})

test('sends its writes when it closes, tells the rest as unsure, and leaves no timer', async (t) => {
  const { world, server, page } = await sceneOf()
  page.client.counter('x').increment()
  void page.client.close()
  const offline = world.page({ route: () => undefined })
  offline.client.counter('y').increment()
  const settled = codeOf(offline.client.settled())
  void offline.client.close()
  await world.run(2_000)
  t.deepEqual([server.counter('x'), page.events, offline.told('unsure'), await settled], [1, [], ['unsure y'], 'ERR_CLOSED'])
  t.deepEqual([page.client.counter('x').value, thrown(() => page.client.counter('x').increment())], [1, 'ERR_CLOSED'])
  void server.node.close()
  await world.run(2_000)
  t.equal(world.clock.pending, 0)
})

test('goes on without its record, and says so, when the disk of the browser is full', async (t) => {
  const { world, server, page } = await sceneOf({}, (one) => ({
    storage: Object.assign(one.storage(), { fails: 'put' as const })
  }))
  page.client.counter('x').increment()
  await world.run(500)
  t.deepEqual([server.counter('x'), page.events], [1, ['error ERR_DISK']])
  const insecure = world.page({ keep: 'ann' })
  await world.run(500)
  t.deepEqual([insecure.client.coherent, insecure.events], [true, ['error ERR_DISK']], 'or when it has no IndexedDB')
})

test('sends its writes, and says that keep fails, when the browser forbids storage', async (t) => {
  const { world, server, page } = await sceneOf({}, (one) => ({ storage: Object.assign(one.storage(), { isForbidden: true }) }))
  page.client.counter('x').increment()
  await world.run(500)
  t.deepEqual([server.counter('x'), page.client.status.value.pending, page.events[0]], [1, 0, 'error ERR_DISK'])
})

test('resolves settled when the earlier writes are answered, although the page goes on writing', async (t) => {
  const { world, server, page: { client } } = await sceneOf()
  const seen: unknown[] = []
  client.register('r').write(0)
  void client.settled().then(() => seen.push(server.node.store.register('r').value !== undefined))
  for (let i = 1; i <= 100; i += 1) {
    client.register('r').write(i)
    await world.run(1)
  }
  t.deepEqual(seen, [true])
})

test('dials nothing while a server renders', async (t) => {
  let dials = 0
  const Socket = function() {
    dials += 1
  } as never
  const [byPath, byUrl] = [
    createClient({ keep: 'ann', WebSocket: Socket }),
    createClient({ connect: 'wss://site.test', WebSocket: Socket })
  ]
  byPath.counter('x').subscribe(() => {})
  t.deepEqual(
    [byUrl.counter('x').valueSoFar, byUrl.list('a').valueSoFar, byUrl.status.value],
    [0, [], { coherent: false, pending: 0 }]
  )
  t.deepEqual([await codeOf(byPath.ready()), dials], ['ERR_OPTION', 0])
})

test('refuses a write with keep outside of a page, unless the client dials nothing', async (t) => {
  const options = { keep: 'ann', WebSocket: function() {} as never }
  const [rendering, app] = [createClient(options), createClient({ ...options, connect: 'wss://site.test' })]
  t.equal(rendering.counter('views').increment().value, 1)
  t.throws(() => app.counter('sales').increment(), { code: 'ERR_OPTION' })
  t.deepEqual([app.counter('sales').valueSoFar, app.status.value.pending], [0, 0], 'nothing was changed')
  await Promise.all([rendering.on('unsure', () => {}).close(), app.close()])
})

test('throws a coded error when it is misused', async (t) => {
  const wrong: ((client: Client) => unknown)[] = [
    () => createClient({ conect: '/' } as never),
    () => createClient({ connect: 'example.org' }),
    () => createClient({ keep: '' }),
    () => createClient({ WebSocket: 5 as never }),
    () => createClient('/gossip' as never),
    (client) => client.counter(''),
    (client) => client.set('ü'.repeat(129)),
    (client) => client.register('\ud800'),
    (client) => client.counter('x').increment(0.5),
    (client) => client.counter('x').decrement('1' as never),
    (client) => client.register('r').write(undefined as never),
    (client) => client.register('r').write({ at: new Date() } as never),
    (client) => client.list('a', { last: 1_001 }),
    (client) => client.list('a', { kind: 'set' as never }),
    (client) => client.counter('x').subscribe(5 as never),
    (client) => client.here('', 1),
    (client) => client.on('error', 5 as never)
  ]
  const client = createClient()
  t.deepEqual(wrong.map((call) => thrown(() => call(client))), wrong.map(() => 'ERR_OPTION'))
  t.deepEqual([client.status.value.pending, await codeOf(client.settled({ timeoutMs: -1 }))], [0, 'ERR_OPTION'])
})

test('names the part of a value that is not JSON', (t) => {
  const client = createClient()
  const cycle: Record<string, unknown> = {}
  cycle['self'] = cycle
  const write = (value: unknown) => () => client.register('task').write(value as never)
  t.throws(write({ title: 'Water', due: new Date() }), /ERR_OPTION.*value\.due is a Date/)
  t.throws(write({ sizes: [1, NaN] }), /value\.sizes\[1\] is NaN/)
  t.throws(write(cycle), /nested deeper/)
  t.throws(write('x'.repeat(300_000)), /over \d+ bytes/)
  t.throws(() => client.here('online/', { since: new Date() } as never), /value\.since is a Date/)
  t.equal(client.status.value.pending, 0)
  t.end()
})

test('works at its fixed limits, and throws ERR_FULL beyond them', slow, async (t) => {
  const world = new World()
  const server = world.server('a')
  const page = world.page()
  const { client } = page
  const fill = (count: number, add: (i: number) => unknown): unknown => {
    for (let i = 0; i < count; i += 1) add(i)
    return thrown(() => add(count))
  }
  const lists = fill(100, (i) => page.watch(client.list(`l${i}`)))
  const counters = Array.from({ length: 100 }, (_, i) => client.counter(`${i}`))
  const codes = [
    fill(10_000, (i) => counters[i % 100]?.increment()),
    fill(1_900, (i) => page.watch(client.set(`s${i}`))),
    fill(100, (i) => client.here(`${i}/`, i))
  ]
  await world.run(5_000)
  t.deepEqual([lists, ...codes], Array(4).fill('ERR_FULL'))
  t.deepEqual([server.counter('99'), server.node.store.names().length, client.coherent, page.ends.length], [100, 200, true, 1])
})

test('shows who is here without the fields that are undefined, and writes an array with hidden state', async (t) => {
  const { world, page: { client } } = await sceneOf()
  const room = client.list('room/')
  room.subscribe(() => {})
  const tags = Object.defineProperties(['a'], { [Symbol('state')]: { value: {} }, toJSON: { value: () => ['a'] } })
  client.here('room/', { user: { name: 'Ann', avatar: undefined } } as never)
  client.register('room/~').write({ tags })
  await world.run(1_000)
  t.deepEqual(room.value.map(([, who]) => JSON.stringify(who)).sort(), ['{"tags":["a"]}', '{"user":{"name":"Ann"}}'])
})

test('loads no more than the manual says, and nothing of the store', async (t) => {
  const { outputFiles: [bundle], metafile } = await build({
    entryPoints: ['addons/entries/client.ts'],
    absWorkingDir: fileURLToPath(new URL('../../..', import.meta.url)),
    format: 'esm',
    target: 'es2022',
    bundle: true,
    minify: true,
    write: false,
    metafile: true
  })
  const bytes = gzipSync(bundle?.contents ?? '', { level: 9 }).length
  const manual = readFileSync(new URL('../../../docs/guide/choosing.md', import.meta.url), 'utf8')
  t.ok(Math.round(bytes / 1_000) <= Number(/^\| `createClient` \| (\d+)/m.exec(manual)?.[1]), `${bytes} bytes`)
  t.deepEqual(
    Object.keys(metafile.inputs).filter((path) =>
      !/^(lib\/base|addons\/(client|common))\/|^addons\/dial\/(dial-pause|extra-dials)\.ts$|\/entries\/client\.ts$/
        .test(path)
    ),
    []
  )
})

test('works when the user wraps a client and its handles in proxies', async (t) => {
  const behind = <T extends object>(target: T): T => new Proxy(target, {})
  const { world, server, page } = await sceneOf()
  const client = behind(page.client)
  const [counter, register] = [behind(client.counter('n')), behind(client.register('r'))]
  t.deepEqual([counter.increment(2).value, register.write('x').value, behind(client.status).value.pending], [2, 'x', 2])
  await world.run(500)
  t.deepEqual([server.counter('n'), client.coherent], [2, true])
})
