/**
 * Sends odd messages (test/support/odd-values.ts) to servers and to a client, in virtual time. An
 * exception in a timer ends the test, as it would end a process. So does an error that a host
 * reports, because nothing listens to `error`.
 */
import { readdirSync, readFileSync } from 'node:fs'
import test, { type Test } from 'tape'
import { budget, distinct, slidingWindow } from '../../../addons/entries/kinds.js'
import { createPub } from '../../../addons/entries/pub.js'
import { createRooms, type RoomsStream } from '../../../addons/entries/rooms.js'
import { signed } from '../../../addons/entries/signed.js'
import { doubleline } from '../../../addons/entries/codec.js'
import { Shelf } from '../../../addons/sim/journal.js'
import { admissionsInMemory } from '../admission/memory.js'
import { newKeys } from '../admission/town.js'
import { ann, net } from '../signed/hosts.js'
import { replay, variantsOf } from '../../support/odd-values.js'
import {
  clientVisits,
  groupsOf,
  memberVisits,
  peerMessages,
  peerVisits,
  Visitor,
  type Visit
} from '../../support/odd-visitors.js'
import { slow } from '../../support/slow.js'
import { warningsIn } from '../../support/warnings.js'
import { connectionOf, type End } from './wire.js'
import { World, type Page, type Server } from './world.js'

const kinds = [budget, distinct, slidingWindow]
const authorize = () => ({ write: true, sets: true, expire: true, delete: true })
const limits = { faultsMax: 1_000_000 }

function worldOf(): World {
  return Object.assign(new World(), { latencyMs: 0 })
}

/** Plays the visits, and lets the host's timers run. Asserts that none has met a fault of the host. */
async function play(t: Test, world: World, visits: Visit[], dial: () => End): Promise<void> {
  warningsIn(t)
  const visitors: Visitor[] = []
  for (const group of groupsOf(visits)) {
    const ends = group.map((visit) => {
      const end = dial()
      const visitor = new Visitor(visit, (text) => end.send(text))
      end.onData = (data) => data && visitor.hear(Buffer.from(data).toString())
      visitors.push(visitor)
      return end
    })
    await world.run(500)
    for (const end of ends) end.close()
  }
  await world.run(120_000)
  t.deepEqual(visitors.filter(({ hasMetFault }) => hasMetFault).map(({ visit }) => visit.odd), [], 'no visit meets a fault')
  const served = visitors.filter(({ isServed }) => isServed).length
  t.ok(served > visits.length / 10, `${served} of ${visits.length} visits are served to their end`)
}

/** Plays visits at a node. Afterwards, and after a restart, the node must serve an honest visitor. */
async function playAtNode(t: Test, optionsOf: () => Promise<object>, visitsAt: (now: number) => Visit[], isClient = false) {
  const world = worldOf()
  const server = world.server('target', { authorize, limits, ...await optionsOf() })
  const dial = (): End => server.dial(isClient ? { client: 'default' } : {}) as End
  server.node.store.on('change', () => {})
  await world.run(100)
  const visits = visitsAt(world.date())
  await play(t, world, visits, dial)
  t.ok(await isServing(world, server, visits[0] as Visit, dial), 'the node serves on')
  Object.assign(server['options'], await optionsOf())
  server.kill().start()
  await world.run(100)
  t.ok(await isServing(world, server, visits[0] as Visit, dial), 'the node starts from its journal')
}

async function isServing(world: World, { node: { store } }: Server, visit: Visit, dial: () => End): Promise<boolean> {
  const end = dial()
  const visitor = new Visitor(visit, (text) => end.send(text))
  end.onData = (data) => data && visitor.hear(Buffer.from(data).toString())
  const { value } = store.counter('honest')
  store.counter('honest').increment()
  await world.run(1_000)
  end.close()
  return visitor.isServed && store.counter('honest').value === value + 1
}

test('has a sample of each field that the golden frames of peers have', (t) => {
  const folder = new URL('../../golden/', import.meta.url)
  const lines = readdirSync(folder).filter((file) => file.endsWith('.ndjson') && file !== 'client.ndjson')
    .flatMap((file) => readFileSync(new URL(file, folder), 'utf8').trimEnd().split('\n'))
  const messages = lines.flatMap((line) => JSON.parse((JSON.parse(line) as { text?: string }).text ?? '[]') as object)
  // Visitors add these to the samples.
  const known = ['net', 'nonce', 'sig', ...Object.values(peerMessages(0)).flat().flatMap(Object.keys)]
  t.deepEqual([...new Set(messages.flatMap(Object.keys))].filter((key) => !known.includes(key)), [])
  t.end()
})

test(
  `a node serves on when clients send odd values ${replay}`,
  slow,
  (t) => playAtNode(t, async () => ({ kinds }), clientVisits, true)
)

test(`a node serves on when peers send odd values ${replay}`, slow, (t) => {
  return playAtNode(t, async () => ({ kinds }), (now) => peerVisits('node', now))
})

test(`a signed node serves on when peers send odd values ${replay}`, slow, (t) => {
  const optionsOf = async () => ({ host: undefined, net, signed: await signed({ keys: ann.keys, follow: 'all' }) })
  return playAtNode(t, optionsOf, (now) => peerVisits('signed', now))
})

/** The options that rooms and pubs need in a world. */
function basicsIn(world: World) {
  const shelves = new Map<string, Shelf>()
  const open = async (room: string) => {
    const shelf = shelves.get(room) ?? new Shelf(world.chance)
    shelves.set(room, shelf)
    return shelf.open(world.clock)
  }
  const journal = { open, remove: async (room: string) => void shelves.delete(room) }
  return { host: 'target', time: world.clock, now: world.date, journal }
}

function dialStream(world: World, stream: RoomsStream): End {
  const [near, far] = world.wire()
  const connection = connectionOf(far)
  stream.sink(doubleline.parse()(connection.source))
  connection.sink(doubleline.stringify()(stream.source))
  return near
}

test(`rooms serve on when peers send odd values ${replay}`, slow, async (t) => {
  const world = worldOf()
  const starting = createRooms({
    ...basicsIn(world),
    options: () => ({ kinds: [distinct, slidingWindow], authorize, limits })
  })
  await world.run(100)
  const rooms = (await starting).on('refused', () => {})
  const dial = (): End => dialStream(world, rooms.createStream({ allow: () => true, onEnd: () => {} }))
  await play(t, world, peerVisits('rooms', world.date()), dial)
})

test(`a pub of groups serves on when members send odd values ${replay}`, slow, async (t) => {
  const [world, [listed, a, b, c, d]] = [worldOf(), await newKeys()]
  const tickets = (room: string) => (room === listed.room ? listed.ticket : undefined)
  const starting = createPub({ ...basicsIn(world), admissions: admissionsInMemory(), tickets, storeLimits: limits })
  await world.run(100)
  const pub = await starting
  pub.rooms.on('refused', () => {})
  const token = await pub.issueToken('ann')
  const requests = [
    ['admit', a.ticket],
    ['check', a.room, a.room],
    ['move', a.room, b.ticket],
    ['release', a.room],
    ['renew', b.room, c.ticket],
    ['replay', [c.ticket, d.ticket]],
    ['end', c.room]
  ].map((request) => ['ask', 1, token, ...request])
  const dial = (): End => dialStream(world, pub.createStream({ onEnd: () => {} }))
  await play(t, world, memberVisits(listed, world.date(), requests), dial)
})

const topics = {
  counter: ['counter', 'calls', 0],
  register: ['register', 'motd', 0],
  set: ['set', 'tags', 0],
  budget: ['budget', 'quota', 0],
  list: ['counter', 'c', 2, { order: 'name', descending: true }],
  query: ['counter', '', 2, { order: 'value', descending: true, after: null }]
}

const hello = { visit: 'v', server: 's~1', now: 1_700_000_000_000, pingMs: 5_000, f: ['edit', 'query', 'has'], user: 'u' }

/** A page that uses each sort of handle, and whose server says only what the test tells it to. */
async function pageOf(world: World): Promise<{ page: Page; say: (message: unknown) => void; use: () => unknown }> {
  let far: End | undefined
  const dial = (): End => {
    const ends = world.wire()
    far = ends[1]
    return ends[0]
  }
  const page = world.page({ route: () => ({ dial }) })
  const { client } = page
  const handles = [
    client.counter('calls'),
    client.register('motd'),
    client.set('tags'),
    client.budget('quota'),
    client.list('c', { kind: 'counter', last: 1 }),
    client.query({ kind: 'counter', order: 'value', descending: true, limit: 1 })
  ].map((handle) => page.watch(handle))
  const use = (): unknown => {
    client.counter('calls').increment()
    client.register('motd').write(client.now())
    client.set('tags').add(String(client.set('tags').has('a')))
    return JSON.stringify(handles)
  }
  client.here('here/', 1)
  use()
  await world.run(0)
  return { page, use, say: (message) => far?.send(`${typeof message === 'string' ? message : JSON.stringify(message)}\n\n`) }
}

test(`a client stays usable when its server sends odd values ${replay}`, slow, async (t) => {
  const rows = (topic: unknown, ...some: unknown[][]) => ({ is: [[topic, true, some]] })
  const answers: object[] = [
    hello,
    rows(topics.counter, ['calls', 0, 5]),
    rows(topics.register, ['motd', hello.now * 1_024, { a: 1 }]),
    rows(topics.set, ['tags', 0, ['a']]),
    rows(topics.set, ['tags', 0, ['a'], ['b']], ['tags', 0, ['c'], []]),
    rows(topics.budget, ['quota', 0, { available: 1, left: 2 }]),
    rows(topics.list, ['c1', 0, 5], ['c2', 0, 4]),
    rows(topics.query, ['c1', 0, 5], ['c2', 0, 4]),
    { did: [['v', 1, 'ERR_RIGHT']], no: [['here/', 'ERR_RIGHT']] },
    { cannot: [[topics.query, 'ERR_FULL']], time: [hello.now, hello.now], ping: true },
    { did: [['v', 3]], made: ['t~1', 2], has: ['t~1'] },
    { b: 'close', last: 1 }
  ]
  const failures: unknown[] = []
  for (const odd of variantsOf(answers)) {
    const world = worldOf()
    const { page, say, use } = await pageOf(world)
    try {
      for (const message of 'pingMs' in odd ? [odd] : [hello, odd]) say(message)
      await world.run(1)
      use()
      await world.run(1_500)
      if (!Number.isFinite(page.client.now()) || /error \w*Error/.test(page.events.join())) failures.push([odd, page.events])
    } catch (error) {
      failures.push([odd, String(error)])
    }
  }
  t.deepEqual(failures, [])
})

test('a client applies no part of an invalid message, and ends the connection with ERR_FRAME', async (t) => {
  const outcomeOf = async (more: string): Promise<unknown> => {
    const world = worldOf()
    const { page, say } = await pageOf(world)
    say(hello)
    say(`{"is":[[["counter","calls",0],true,[["calls",0,5]]]],${more}}`)
    await world.run(1)
    return [page.client.counter('calls').value, ...page.events]
  }
  const nested = (levels: number): string => `"later":${'['.repeat(levels - 1)}${']'.repeat(levels - 1)}`
  t.deepEqual(await outcomeOf(nested(1_000)), [6])
  const wrongFields = ['"did":null', '"time":[1,"2"]', '"has":[{"toString":0}]']
  for (const more of [nested(1_001), ...wrongFields, JSON.stringify({ ...hello, pingMs: 0 }).slice(1, -1)])
    t.deepEqual(await outcomeOf(more), [1, 'backoff ERR_FRAME'], more.slice(0, 20))
})

test('a client refuses a server that does not begin with a hello, and keeps its writes for the next', async (t) => {
  const world = worldOf()
  const { page, say } = await pageOf(world)
  say({ did: [['v', 3]] })
  await world.run(1)
  t.deepEqual([page.events, page.client.status.value], [['backoff ERR_FRAME'], { coherent: false, pending: 3 }])
  page.client.reconnect()
  say(hello)
  say({ did: [['v', 3]] })
  await world.run(1)
  t.deepEqual([page.events.length, page.client.status.value.pending], [1, 0])
})

test("a client keeps its connection, and emits the error, when the app's listeners throw at a message", async (t) => {
  const world = worldOf()
  const { page, page: { client }, say } = await pageOf(world)
  const fail = (): never => {
    throw new Error('of the app')
  }
  client.on('refused', fail).counter('calls').subscribe(fail)
  say(hello)
  say({ is: [[topics.counter, true, [['calls', 0, 5]]]], did: [['v', 1, 'ERR_RIGHT']] })
  await world.run(1)
  t.deepEqual(page.events, ['refused calls ERR_RIGHT', 'error Error: of the app', 'error Error: of the app'])
})
