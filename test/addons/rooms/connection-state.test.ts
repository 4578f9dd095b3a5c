/**
 * Tests what a connection and its open rooms report, over links with a delay and a bandwidth.
 */
import test from 'tape'
import { replicate } from '../../../addons/entries/stream.js'
import { ignore, type Source } from '../../../lib/base/pull.js'
import type { RoomsConnection } from '../../../addons/entries/rooms.js'
import { Pipe } from '../../../addons/sim/pipe.js'
import { slow } from '../../support/slow.js'
import { namesOf, rejection } from './hand.js'
import { hour, minute, second, World, type Host } from './world.js'
import { Wire } from './world/wire.js'

/** Each way takes 50 ms, and carries 100 kB a second. A dial fails while the server is down. */
function dial(world: World, client: Host, server: Host): RoomsConnection {
  const wayOf = () => {
    let open: (pipe: Pipe) => void = ignore
    const opened = new Promise<Pipe>((resolve) => void (open = resolve))
    const source: Source<Uint8Array> = (abort, cb) => void opened.then((pipe) => pipe.source(abort, cb))
    const link = { latencyMs: () => 50, bytesPerMs: 100, windowBytes: 1 << 16 }
    return { source, sink: (read: Source<unknown>) => open(new Pipe(world.clock, link, read as Source<Uint8Array>, ignore)) }
  }
  const connect = async () => {
    const [up, down] = [wayOf(), wayOf()]
    replicate(server.rooms, { source: up.source, sink: down.sink }, { allow: true, onEnd: ignore })
    return { source: down.source, sink: up.sink }
  }
  const listen = () => Promise.reject(new Error('this transport only dials'))
  const connection = client.rooms.connect(`net://${server.name}`, { transports: { net: { connect, listen } } })
  connection.status.subscribe(ignore)
  return connection
}

async function connected() {
  const world = new World()
  const [ann, pub] = [await world.start('ann'), await world.start('pub')]
  const connection = dial(world, ann, pub)
  await world.wait(connection.ready())
  return { world, ann, pub, connection, status: connection.status }
}

test('is neither coherent nor synced when a room was just opened, and has not arrived', async (t) => {
  const { world, ann, pub, status } = await connected()
  await pub.add(5)
  const store = await ann.open()
  t.deepEqual([store.coherent, status.value.synced], [false, false])
  await world.until(() => store.coherent || status.value.synced, minute)
  t.equal(store.counter('n').value, 5)
})

test('expects the pub before the first dial succeeds, and until the connection is closed', async (t) => {
  const world = new World()
  const [ann, pub] = [await world.start('ann'), world.host('pub')]
  const store = await ann.open()
  const doubts = (): string => store.doubts().map(({ host, why }) => `${host} ${why}`).join()
  const connection = dial(world, ann, pub)
  t.equal(doubts(), 'net://pub disconnected')
  await world.run(minute)
  t.deepEqual(store.counter('n').increment(), { coherent: false, value: 1 })
  await pub.start()
  await world.run(minute)
  t.equal(doubts(), '')
  await world.wait(pub.close())
  await world.run(minute)
  t.equal(doubts(), 'pub disconnected')
  connection.close()
  t.equal(doubts(), '')
})

test('settles with one pub when a second one is down', async (t) => {
  const { world, ann } = await connected()
  dial(world, ann, world.host('spare'))
  const store = await ann.open()
  store.counter('n').increment()
  t.deepEqual(await world.wait(store.settled()), ['pub'])
})

test('is ready once the earlier writes have arrived, although later ones never pause', async (t) => {
  const { world, ann, pub, connection } = await connected()
  const [here, there] = [(await ann.open()).counter('n'), (await pub.open()).counter('n')]
  const write = (): void => {
    here.increment()
    ann.process.after(40, write)
  }
  write()
  await world.run(second)
  await ann.add(1, 'closed')
  const { value } = here
  await world.wait(connection.ready({ timeoutMs: 2 * second }))
  t.deepEqual([there.value >= value, await pub.storedCount('closed')], [true, 1])
})

for (const state of ['open', 'closed']) {
  test(`has an error for as long as the pub's disk is full, when the room is ${state}`, slow, async (t) => {
    const { world, ann, pub, status } = await connected()
    if (state === 'open') await ann.open()
    await ann.add(1)
    await world.run(2 * minute)
    pub.disk.fails = () => true
    await ann.add(1)
    await world.run(minute)
    t.notOk(await world.until(() => status.value.error === null, hour / 2))
    pub.disk.fails = () => false
    t.ok(await world.until(() => status.value.synced && status.value.error === null, 15 * minute))
  })
}

test('tells how much has arrived while a long join runs', async (t) => {
  const { world, ann, pub, status } = await connected()
  await pub.use((store) => namesOf(500).forEach((name) => store.register(name).write('x'.repeat(1_000))))
  const store = await ann.open()
  const steps: number[] = []
  status.subscribe(() => {
    const { progress } = status.value
    if (progress === undefined) return
    t.deepEqual(progress, { arrived: store.names().length, total: 500 })
    steps.push(progress.arrived)
  })
  await world.run(minute)
  t.ok(steps.length >= 4, steps.join())
  t.deepEqual(status.value, { connected: true, synced: true, error: null })
})

test('tells how much has arrived, and is not synced, while a join with newestFirst runs', slow, async (t) => {
  const world = new World()
  const ann = await world.start({ host: 'ann', options: () => ({ newestFirst: true }) })
  const pub = await world.start('pub')
  await pub.use((store) => {
    for (const name of namesOf(2_000)) {
      store.register(name).write('a draft')
      store.register(name).write('x'.repeat(300))
    }
  })
  const { status } = dial(world, ann, pub)
  const store = await ann.open()
  const errors: number[] = []
  status.subscribe(() => {
    const { progress, synced } = status.value
    const share = store.names().length / 2_000
    if (progress !== undefined) errors.push(Math.abs(progress.arrived / progress.total - share))
    if (share < 1) t.notOk(synced || store.coherent)
  })
  await world.run(minute)
  t.ok(errors.length >= 4 && errors.every((error) => error < 0.01), errors.join())
  t.ok(status.value.synced)
})

test('gives authorize the address, and withdraws its right at a review', async (t) => {
  const world = new World()
  const barred = new Set<string | null>()
  const ann = await world.start({ host: 'ann', options: () => ({ authorize: ({ id }) => ({ write: !barred.has(id) }) }) })
  const pub = await world.start('pub')
  dial(world, ann, pub)
  const count = (await ann.open()).counter('n')
  await pub.add(1)
  await world.run(second)
  barred.add('net://pub')
  ann.rooms.review()
  await pub.add(4)
  await world.run(second)
  t.equal(count.value, 1)
})

for (const state of ['down', 'far away', 'failing']) {
  test(`is not coherent while a room is empty, when one peer is empty too and the other is ${state}`, async (t) => {
    const { world, ann } = await connected()
    let isFailing = false
    const full = await world.start({ host: 'full', options: () => (isFailing ? Promise.reject(new Error('no database')) : {}) })
    await full.add(5)
    await world.run(minute)
    isFailing = state === 'failing'
    if (state === 'down') {
      await world.wait(full.close())
      dial(world, ann, full)
    } else world.connect(ann, full, { latencyMs: isFailing ? 10 : second })
    const store = await ann.open()
    t.notOk(await world.until(() => store.coherent, 2 * second))
    isFailing = false
    if (state === 'down') await full.start()
    t.ok(await world.until(() => store.coherent, minute))
    t.equal(store.counter('n').value, 5)
  })
}

test('settles the first write of an empty room when a second pub is down', async (t) => {
  const { world, ann } = await connected()
  dial(world, ann, world.host('spare'))
  const store = await ann.open()
  await world.run(minute)
  store.counter('n').increment()
  t.deepEqual([await world.wait(store.settled({ timeoutMs: 300 })), store.coherent], [['pub'], true])
})

test('settles with one pub when a second one has no place for the room', async (t) => {
  const { world, ann } = await connected()
  const spare = await world.start({ host: 'spare', limits: { openMax: 1 } })
  await spare.open('other')
  dial(world, ann, spare)
  const store = await ann.open()
  store.counter('n').increment()
  t.deepEqual(await world.wait(store.settled({ timeoutMs: 20 * second }).catch(String)), ['pub'])
})

test('is neither coherent nor settled through a peer on the same device when the pub is lost', async (t) => {
  const world = new World()
  const [ann, tab, pub] = [await world.start('ann'), await world.start('tab'), await world.start('pub')]
  const endOf = ({ name, process, rooms }: Host) => ({
    name,
    process,
    stream: rooms.streams.create({ want: true, allow: true, isLocal: true })
  })
  const local = new Wire(world.clock, endOf(ann), endOf(tab), {})
  const wire = world.connect(ann, pub, { client: { want: true, id: 'pub' } })
  const store = await ann.open()
  await world.run(second)
  wire.cut()
  store.counter('n').increment()
  t.equal(await world.wait(rejection(store.settled({ peers: 1, timeoutMs: second }))), 'ERR_TIMEOUT')
  t.deepEqual([local.isUp, await tab.storedCount(), store.coherent], [true, 1, false])
})

for (const state of ['idle', 'used by another host']) {
  test(`delivers more rooms at close than the pub's openMax when the pub is ${state}`, async (t) => {
    const world = new World()
    const [ann, pub] = [await world.start('ann'), await world.start({ host: 'pub', limits: { openMax: 3 } })]
    const stores = await world.wait(Promise.all(namesOf(12).map((name) => ann.rooms.open(name))))
    if (state !== 'idle') {
      const bob = await world.start('bob')
      world.connect(bob, pub)
      for (const name of namesOf(3, 'b')) await bob.open(name)
      await world.run(100)
    }
    let undelivered = 0
    for (const store of stores) store.on('undelivered', () => (undelivered += 1)).counter('n').increment()
    world.connect(ann, pub)
    await world.wait(ann.close())
    let sum = 0
    for (const name of namesOf(12)) sum += await pub.use((store) => store.counter('n').value, name)
    t.deepEqual([sum, undelivered], [12, 0])
  })
}
