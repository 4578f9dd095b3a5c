/**
 * Tests that a server serves clients only when it has its peers' data, and that a dead address is no outage.
 */
import test from 'tape'
import { hopsMax } from '../../../addons/common/first-sync.js'
import type { NodeOptions } from '../../../addons/entries/node.js'
import { AckSender } from '../../../lib/protocol/sync/vectors/ack-sender.js'
import { Peer } from '../../../lib/protocol/sync/peer.js'
import { Shelf } from '../../../addons/sim/journal.js'
import { plant, replacerOf } from '../../sim/plant.js'
import { method } from '../../sim/spot.js'
import { fakeOf } from './fake-client.js'
import { World, type Page, type Server } from './world.js'

/** Starts a server that has counted 7, and has banned Eve, and then stops it. */
async function stoppedServer(world: World): Promise<Server> {
  const old = world.server('old')
  old.node.store.counter('x').increment(7)
  old.node.store.register('banned').write('eve')
  await world.run(100)
  return old.kill()
}

/** Starts a server that dials the earlier ones, and refuses the banned user. */
function guardedServer(world: World, options: Partial<NodeOptions> = {}): Server {
  const server: Server = world.server('new', {
    authorize: ({ host, id }) => host !== 'client' || id !== server.node.store.register('banned').value,
    ...options
  })
  return quiet(server)
}

function quiet(server: Server): Server {
  server.node.on('backoff', () => {}).on('refused', () => {})
  return server
}

/** Gives a server 3 MB. Each frame that it sends to a later peer then arrives a second after the one before. */
function slowDown(world: World, server: Server): void {
  const dial = server.dial.bind(server)
  server.dial = () => {
    const end = dial()
    const send = end?.other.send.bind(end.other)
    let count = 0
    if (end !== null) end.other.send = (data) => void world.clock.after(1_000 * count++, () => send?.(data))
    return end
  }
  for (let i = 0; i < 300; i += 1) server.node.store.register(`notes/${i}`).write('x'.repeat(10_000))
}

function pageAt(world: World, server: Server, user = 'ann'): Page {
  const page = world.page({ route: () => server, user })
  page.watch(page.client.counter('x'))
  return page
}

function seenBy({ client }: Page): unknown[] {
  const { value, coherent } = client.counter('x').read()
  return [value, coherent, client.coherent]
}

/** Returns the reason of the bye that a new client gets, or else whether it is told that data may be missing. */
async function greetingOf(world: World, server: Server): Promise<string> {
  const fake = await fakeOf(world, server)
  fake.end.close()
  const { b, partial } = fake.hello as { b?: string; partial?: boolean }
  return b ?? (partial === true ? 'partial' : 'whole')
}

test('shows a page no empty value, and lets no banned user write, when its peer comes late', async (t) => {
  const world = new World()
  const old = await stoppedServer(world)
  const server = guardedServer(world)
  const [ann, eve] = [pageAt(world, server), pageAt(world, server, 'eve')]
  eve.client.counter('x').increment(100)
  await world.run(5_000)
  t.deepEqual(seenBy(ann), [0, false, false])
  old.start()
  await world.run(60_000)
  t.deepEqual([seenBy(ann), server.counter('x'), server.warnings], [[7, true, true], 7, []])
})

test('waits half a minute for a dead address when it has no data, and then warns once', async (t) => {
  const world = new World()
  const server = guardedServer(world, { connect: 'sim://gone' })
  // What a program writes at its start is no reason to serve.
  server.node.store.register('motto').write('hello')
  await world.run(29_999)
  t.deepEqual([await greetingOf(world, server), server.warnings], ['sync', []])
  t.deepEqual([await greetingOf(world, server), await greetingOf(world, server)], ['partial', 'partial'])
  t.deepEqual(server.warnings.map((text) => text.includes('sim://gone')), [true])
})

test('serves a page without being coherent when it has skipped its peer, and checks the rights again later', async (t) => {
  const world = new World()
  const old = await stoppedServer(world)
  const server = guardedServer(world)
  await world.run(30_000)
  const [ann, eve] = [pageAt(world, server), pageAt(world, server, 'eve')]
  const turns: number[] = []
  ann.client.on('coherent', () => turns.push(ann.client.counter('x').value))
  ann.client.counter('x').increment()
  const waits = Promise.all([ann.client.ready(), ann.client.settled(), eve.client.ready()])
  await world.run(1_000)
  await waits
  t.deepEqual([seenBy(ann), turns], [[1, false, false], []])
  old.start()
  await world.run(60_000)
  t.deepEqual([seenBy(ann), turns, ann.ends.length], [[8, true, true], [8], 1])
  t.equal(eve.told('backoff')[0], 'backoff ERR_RIGHT')
})

test('serves immediately, without being coherent, when it restarts with its journal and reaches no peer', async (t) => {
  const world = new World()
  const old = await stoppedServer(world)
  old.start()
  const server = guardedServer(world)
  await world.run(1_000)
  old.kill()
  t.equal(await greetingOf(world, server), 'whole', 'a peer that is lost after the first sync changes nothing')
  quiet(server.kill().start())
  await world.run(100)
  t.equal(await greetingOf(world, server), 'partial')
  server.node.disconnect('sim://old')
  t.equal(await greetingOf(world, server), 'whole')
})

test('waits for a slow peer beyond half a minute when it has no data', async (t) => {
  const world = new World()
  slowDown(world, world.server('old'))
  const server = guardedServer(world)
  await world.run(35_000)
  t.equal(await greetingOf(world, server), 'sync')
  await world.run(180_000)
  t.equal(await greetingOf(world, server), 'whole')
})

test('waits for a slow peer for half a minute, and then is not coherent, when its journal has data', async (t) => {
  const world = new World()
  const old = world.server('old')
  const server = guardedServer(world)
  old.node.store.counter('x').increment()
  await world.run(500)
  server.kill()
  slowDown(world, old)
  quiet(server.start())
  await world.run(29_999)
  t.deepEqual([await greetingOf(world, server), await greetingOf(world, server)], ['sync', 'partial'])
  await world.run(180_000)
  t.equal(await greetingOf(world, server), 'whole')
})

test('stays unready for half a minute when it loses its peer amid the catch-up', async (t) => {
  const world = new World()
  const old = world.server('old')
  slowDown(world, old)
  const server = guardedServer(world)
  const state = async (): Promise<unknown[]> => [server.node.listening.clients?.isUnready(), await greetingOf(world, server)]
  await world.run(10_000)
  t.deepEqual(await state(), [true, 'sync'])
  old.kill()
  await world.run(29_000)
  t.deepEqual(await state(), [true, 'sync'])
  await world.run(2_000)
  t.deepEqual(await state(), [false, 'partial'])
})

test('skips a peer that answers, but brings nothing for half a minute', async (t) => {
  const world = new World()
  const old = world.server('old')
  const dial = old.dial.bind(old)
  // The hello and the heartbeats get through, but no change and no claim.
  old.dial = () => {
    const end = dial()
    const send = end?.other.send.bind(end.other)
    if (end !== null) end.other.send = (data) => /^\{"[vlt]"/.test(Buffer.from(data).toString()) && send?.(data)
    return end
  }
  old.node.store.counter('x').increment(7)
  const server = guardedServer(world)
  await world.run(29_000)
  t.equal(await greetingOf(world, server), 'sync')
  await world.run(1_000)
  t.deepEqual([await greetingOf(world, server), server.node.store.doubts()[0]?.why], ['partial', 'unclaimed'])
  t.deepEqual(server.warnings.map((text) => text.includes('"old"')), [true])
})

test('serves within seconds when all hosts of a new fleet have one list of addresses, with their own', async (t) => {
  const world = new World()
  const hosts = ['a', 'b', 'c']
  const servers = hosts.map((host) => quiet(world.server(host, { connect: hosts.map((one) => `sim://${one}`) })))
  await world.run(2_000)
  for (const server of servers) t.equal(await greetingOf(world, server), 'whole')
})

test('does not wait for a dead address when another peer has brought data', async (t) => {
  const world = new World()
  ;(await stoppedServer(world)).start()
  const server = guardedServer(world, { connect: ['sim://gone', 'sim://old'] })
  await world.run(500)
  t.equal(await greetingOf(world, server), 'whole')
})

test('takes no empty peer for the host that is out of reach', async (t) => {
  const world = new World()
  await stoppedServer(world)
  const [one, other] = [quiet(world.server('one')), guardedServer(world)]
  await world.run(1_000)
  t.equal(await greetingOf(world, other), 'sync')
  await world.run(30_000)
  one.node.store.counter('x').increment()
  await world.run(1_000)
  t.equal(await greetingOf(world, other), 'partial')
})

test('serves immediately when all its peers answer and are empty', async (t) => {
  const world = new World()
  const [, server] = [world.server('one'), world.server('other')]
  await world.run(200)
  t.equal(await greetingOf(world, server), 'whole')
})

/** Starts servers that dial the given hosts, and write at their start. */
function newServers(world: World, dials: Record<string, string[]>): Server[] {
  return Object.entries(dials).map(([host, peers]) => {
    const server = quiet(world.server(host, { connect: peers.map((one) => `sim://${one}`) }))
    server.node.store.register(`started/${host}`).write(true)
    return server
  })
}

/** Returns a row of hosts, in which the first dials `first`, and each other one the host before it. */
function rowOf(length: number, first: string): Record<string, string[]> {
  return Object.fromEntries(Array.from({ length }, (_, i) => [`n${i}`, [i === 0 ? first : `n${i - 1}`]]))
}

for (
  const [what, dials] of Object.entries({
    'it dials only a new server': rowOf(2, 'old'),
    'it is the last of eight new servers in a row': rowOf(hopsMax, 'old'),
    'two new servers dial each other and the old one': { a: ['old', 'b'], b: ['old', 'a'] },
    'it is in a circle of new servers, of which one dials the old one': { a: ['old', 'b'], b: ['c'], c: ['a', 'b'] }
  })
) {
  test(`shows a page nothing but the old server's data when ${what}`, async (t) => {
    const world = new World()
    const old = await stoppedServer(world)
    const server = newServers(world, dials).at(-1) as Server
    const page = pageAt(world, server)
    const turns: number[] = []
    page.client.on('coherent', () => turns.push(page.client.counter('x').value))
    await world.run(5_000)
    t.equal(await greetingOf(world, server), 'sync')
    old.start()
    await world.run(40_000)
    t.deepEqual([seenBy(page), turns], [[7, true, true], [7]])
  })
}

const replace = replacerOf({
  'how a claim is noted': method(Peer, (it) => it.markClaimed),
  'how a host claims again': method(AckSender, (it) => it.reconsider)
})

test("finds the planted bug: a waiting peer's claim is trusted", async (t) => {
  t.teardown(plant([replace('how a claim is noted', (real) =>
    function() {
      real.call(this, undefined)
    })]))
  const world = new World()
  const [, server] = newServers(world, rowOf(2, 'gone')) as [Server, Server]
  await world.run(2_000)
  t.equal(await greetingOf(world, server), 'whole')
})

test('finds the planted bug: a server does not claim again when its wait changes', async (t) => {
  t.teardown(plant([replace('how a host claims again', () => () => {})]))
  const world = new World()
  const [server] = newServers(world, { a: ['b'], b: ['a'] }) as [Server]
  await world.run(2_000)
  t.equal(await greetingOf(world, server), 'sync')
})

test('takes a row of nine new servers for a circle', async (t) => {
  const world = new World()
  const servers = newServers(world, rowOf(hopsMax + 1, 'gone'))
  await world.run(5_000)
  t.equal(await greetingOf(world, servers.at(-1) as Server), 'whole')
})

test('serves within seconds when new servers wait only for each other, and write at their start', async (t) => {
  const world = new World()
  const servers = newServers(world, { a: ['c'], b: ['a'], c: ['b', 'a'] })
  await world.run(2_000)
  for (const server of servers) t.equal(await greetingOf(world, server), 'whole')
})

test("skips a peer's dead address after half a minute, although that peer keeps writing", async (t) => {
  const world = new World()
  const old = await stoppedServer(world)
  const [first, second] = newServers(world, rowOf(2, 'old')) as [Server, Server]
  for (let i = 0; i < 31; i += 1) {
    first.node.store.counter('beats').increment()
    await world.run(1_000)
  }
  t.deepEqual([await greetingOf(world, first), await greetingOf(world, second)], ['partial', 'partial'])
  t.deepEqual(second.warnings.map((text) => text.includes('"n0"')), [true])
  const [late] = newServers(world, { late: ['n0', 'old'] }) as [Server]
  await world.run(500)
  t.equal(await greetingOf(world, late), 'partial', 'a later server does not wait again')
  old.start()
  await world.run(60_000)
  for (const server of [first, second, late]) t.equal(await greetingOf(world, server), 'whole')
})

test('waits for a peer that has restarted with its journal, and is still catching up', async (t) => {
  const world = new World()
  const [old, restarted] = [world.server('old'), guardedServer(world)]
  old.node.store.counter('x').increment()
  await world.run(500)
  restarted.kill()
  slowDown(world, old)
  quiet(restarted.start())
  const [server] = newServers(world, { last: ['new'] }) as [Server]
  await world.run(10_000)
  t.equal(await greetingOf(world, server), 'sync')
  await world.run(25_000)
  t.equal(await greetingOf(world, server), 'partial')
  await world.run(180_000)
  t.equal(await greetingOf(world, server), 'whole')
})

test('is coherent within seconds when two servers restart with their journals, and a third is gone', async (t) => {
  const world = new World()
  const servers = newServers(world, { a: ['b', 'gone'], b: ['a', 'gone'] })
  await world.run(500)
  for (const server of servers) quiet(server.kill().start())
  await world.run(2_000)
  for (const server of servers) t.equal(await greetingOf(world, server), 'whole')
})

test('is coherent within seconds when a busy peer comes back, and closes the second link as a duplicate', async (t) => {
  const world = new World()
  const [back] = newServers(world, { a: ['b'] }) as [Server]
  const server = quiet(world.server('b', { connect: 'sim://a' }))
  await world.run(500)
  back.kill()
  quiet(server.kill().start())
  await world.run(60_000)
  // Its journal is so slow that each later hello waits for it.
  quiet(back.start({ journal: new Shelf(world.chance, { writeMs: 500 }).open(world.clock) }))
  for (let i = 0; i < 400; i += 1) {
    back.node.store.counter('beats').increment()
    await world.run(10)
  }
  t.equal(await greetingOf(world, server), 'whole')
})

test('is ready while it waits for a peer that it has never reached, until it turns a client away', async (t) => {
  const world = new World()
  const server = guardedServer(world, { connect: 'sim://later' })
  const isUnready = (): unknown => server.node.listening.clients?.isUnready()
  await world.run(1_000)
  t.deepEqual([isUnready(), await greetingOf(world, server), isUnready()], [false, 'sync', true])
  await world.run(29_000)
  t.deepEqual([isUnready(), await greetingOf(world, server)], [false, 'partial'])
})

test('skips a peer that answers only to refuse it', async (t) => {
  const world = new World()
  quiet(world.server('old', { authorize: () => false }))
  const server = guardedServer(world)
  await world.run(31_000)
  t.equal(await greetingOf(world, server), 'partial')
})
