/**
 * Tests what a connection and its open rooms report, over links with a delay and a bandwidth.
 */
import test from 'tape'
import { replicate } from '../../lib/adapters/stream/index.js'
import { ignore, type Source } from '../../lib/base/pull.js'
import type { RoomsConnection } from '../../lib/rooms/index.js'
import { Pipe } from '../../lib/sim/pipe.js'
import { namesOf } from './hand.js'
import { hour, minute, second, World, type Host } from './world.js'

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
  test(`has an error for as long as the pub's disk is full, when the room is ${state}`, async (t) => {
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
