/**
 * Tests the message `members` frame by frame: what a host sends, and what it does with wrong or
 * hostile messages. No socket is opened; dials are only recorded.
 */
import test, { type Test } from 'tape'
import { createStore, link, type Frame, type Source } from '../../../../index.js'
import { createNode, type Connection, type NodeOptions, type Transport } from '../../../../addons/entries/node.js'
import { VirtualClock } from '../../../../addons/sim/clock.js'
import { joined } from '../../../../addons/transports/memory-pipe.js'
import { doubleline } from '../../../../lib/protocol/wire/codec.js'
import { codeOf, FakePeer } from '../../../support/stores.js'

const hello = { v: 1, h: 'b', i: '1', x: 'nothing', f: ['members'] }
const claim = { a: {}, y: true }

function listsIn(frames: readonly Frame[]): unknown[] {
  return frames.flat().filter((message) => 'members' in message)
}

/** Starts a store `a`, and connects a peer `b` that is played by hand. */
function meet(
  options: Partial<NodeOptions> = {}
): { clock: VirtualClock; doubts: () => string[]; peer: FakePeer; ends: string[]; close: () => unknown } {
  const clock = new VirtualClock()
  const store = createStore({
    host: 'a',
    expect: 'all',
    time: clock,
    now: () => 1_000 + clock.now(),
    ...options.key !== undefined && { key: options.key },
    limits: options.limits
  })
  const ends: string[] = []
  store.on('error', () => {})
  const peer = new FakePeer(store.createStream({ onEnd: (error) => ends.push(codeOf(error)) }))
  const doubts = (): string[] => {
    clock.settle()
    return store.doubts().map(({ host, why }) => `${host} ${why}`)
  }
  return { clock, doubts, peer, ends, close: () => store.close({ leave: true }) }
}

/** Starts a node `a` that listens at `listen`, and lets a peer `b` at `from` tell it of members. */
async function tell(
  t: Test,
  { listen = 'tcp://10.0.0.1:1', from = '10.0.0.2', uris }: { listen?: string; from?: string; uris: string[] }
) {
  const clock = new VirtualClock()
  const dials: string[] = []
  const problems: string[] = []
  let accept = (_connection: Connection, _from: string): void => {}
  const transport: Transport = {
    listen: async (uri, onConnection) => {
      accept = onConnection
      return { uri, close() {} }
    },
    places: async (uri) => [uri.replace('//inside.test', '//127.0.0.1')],
    connect: async (uri) => {
      dials.push(uri)
      throw new Error('nothing is dialled in this test')
    }
  }
  const node = createNode({
    host: 'a',
    mesh: true,
    listen,
    time: clock,
    now: clock.date,
    transports: { tcp: transport, ws: transport, unix: transport }
  })
  node.on('meshProblem', (problem) => problems.push(problem))
  await node.ready()
  const [near, far] = joined()
  accept(near, from)
  const source = doubleline.parse()(far.source) as Source<Frame>
  const peer = new FakePeer({ source, sink: (read) => far.sink(doubleline.stringify()(read)) })
  peer.say(hello).say(claim).say({
    members: [...uris.map((uri, i) => [`m${i}`, 1, 0, 'there', [uri]]), ['b', 1, 0, 'there', []]]
  })
  const run = async (ms: number): Promise<number> => {
    for (let left = ms; left > 0; left -= 100) {
      clock.run(100)
      await new Promise(setImmediate)
    }
    return dials.length
  }
  t.teardown(async () => {
    await Promise.all([node.close(), run(1_100)])
  })
  return { node, peer, dials, problems, run }
}

test('sends its whole list, then only counts, and its last count before the bye', (t) => {
  const { clock, peer, close } = meet()
  peer.say(hello).say(claim)
  clock.settle()
  peer.say({ members: [['c', 7, 40, 'there', ['tcp://c:1']], ['b', 5, 0, 'there', []]] })
  clock.run(5_250)
  close()
  clock.run(10)
  t.ok(JSON.stringify(peer.heard[0]).includes('"members"'), 'the hello names the feature')
  t.deepEqual(listsIn(peer.heard).map((message) => JSON.stringify(message)), [
    '{"members":[["a",1000,0,"there",[]]]}',
    '{"members":[["a",1001,250]]}',
    '{"members":[["a",1003,0,"left",[]]]}'
  ])
  t.deepEqual(peer.heard.at(-1), { b: 'close', leave: true, ends: true })
  t.end()
})

test('sends no list to a peer that does not name the feature, and takes none from it', (t) => {
  const { clock, peer, doubts } = meet()
  peer.say({ ...hello, f: [] }).say(claim).say({ members: [['c', 1, 0, 'missing', []]] })
  clock.run(6_000)
  t.deepEqual([listsIn(peer.heard), doubts()], [[], []])
  t.end()
})

test('ends only the session of a peer whose list is malformed', (t) => {
  const rows: unknown[] = [
    null,
    'c',
    [],
    ['c'],
    ['c', 1],
    ['c~', 1, 0],
    ['', 1, 0],
    ['c', -1, 0],
    ['c', 2 ** 53, 0],
    ['c', 1, 0.5],
    ['c', 1, 0, 'there'],
    ['c', 1, 0, 7, []],
    ['c', 1, 0, 'there', [7]],
    ['c', 1, 0, 'there', Array(9).fill('a')],
    ['c', 1, 0, 'there', ['a'.repeat(257)]]
  ]
  for (const message of [{ members: {} }, { members: [], seen: 7 }, ...rows.map((row) => ({ members: [row] }))]) {
    const { peer, ends, doubts } = meet()
    peer.say(hello).say(claim).say(message)
    t.deepEqual([doubts(), ends], [[], ['ERR_FRAME']], JSON.stringify(message).slice(0, 60))
  }
  t.end()
})

test('takes the longest row, and skips states and items of later versions', (t) => {
  const { peer, ends, doubts } = meet()
  const longest = ['c'.repeat(64), 2 ** 53 - 1, 0, 'missing', Array(8).fill('a'.repeat(256)), 'later']
  peer.say(hello).say(claim).say({
    members: [longest, ['d', 1, 0, 'asleep', []], ['e', 1, 0], ['__proto__', 1, 0, 'missing', []]]
  })
  t.deepEqual([doubts(), ends], [[`${'c'.repeat(64)} missing`, '__proto__ missing'], []])
  t.end()
})

test('takes no list before the hello, the proof of the key, or the first claim', (t) => {
  const list = { members: [['c', 1, 0, 'missing', []], ['b', 1, 0, 'there', []]] }
  const [early, keyed, unclaimed] = [meet(), meet({ key: 'a key of sixteen bytes' }), meet()]
  early.peer.say(list)
  keyed.peer.say({ ...hello, nonce: '0'.repeat(32) }).say(list)
  unclaimed.peer.say(hello).say(list)
  t.deepEqual([early.doubts(), keyed.doubts(), unclaimed.doubts()], [[], [], ['b unlisted']])
  t.deepEqual([early.ends, keyed.ends, listsIn(keyed.peer.heard)], [['ERR_HELLO'], ['ERR_KEY'], []])
  unclaimed.peer.say(claim)
  t.deepEqual(unclaimed.doubts(), ['c missing'], 'the list has waited')
  t.end()
})

test('keeps sending valid counts when a peer tells it the highest count for itself', (t) => {
  const { clock, peer } = meet()
  peer.say(hello).say(claim).say({ members: [['a', 2 ** 53 - 1, 0, 'left', []]] })
  clock.run(6_000)
  t.deepEqual(listsIn(peer.heard).at(-1), { members: [['a', 2 ** 53 - 1, 0]] })
  t.end()
})

test('keeps at most membersMax of the members that a peer invents', (t) => {
  const { peer, doubts } = meet({ limits: { membersMax: 10 } })
  peer.say(hello).say(claim).say({ members: [['b', 1, 0, 'there', []]] })
  peer.say({ members: Array.from({ length: 10_000 }, (_, i) => [`m${i}`, 1, 0, 'missing', []]) })
  t.deepEqual([doubts().length, doubts().at(-1)], [9, 'b unlisted'])
  t.end()
})

test('splits a long list, and names itself last', (t) => {
  const clock = new VirtualClock()
  const store = createStore({ host: 'a', expect: 'all', time: clock, now: clock.date })
  const rows = Array.from({ length: 900 }, (_, i) => [`m${i}`, 1, 0, 'there', Array(4).fill('\u0001'.repeat(256))])
  new FakePeer(store.createStream()).say(hello).say(claim).say({ members: rows })
  const { heard } = new FakePeer(store.createStream()).say({ ...hello, h: 'c' }).say(claim)
  clock.settle()
  const told = (listsIn(heard) as { members: string[][] }[]).flatMap(({ members }) => members.map(([host]) => host))
  t.deepEqual([told.length, told.at(-1)], [901, 'a'])
  t.ok(heard.every((frame) => JSON.stringify(frame).length < 80_000))
  t.end()
})

test('says in a line of stores that the far one is cut off', (t) => {
  const clock = new VirtualClock()
  const storeOf = (host: string) => createStore({ host, expect: 'all', time: clock, now: clock.date })
  const [alpha, beta, gamma] = [storeOf('alpha'), storeOf('beta'), storeOf('gamma')]
  link(alpha, beta)
  const cut = link(beta, gamma)
  gamma.counter('calls').increment(5)
  clock.run(100)
  t.deepEqual(alpha.counter('calls').read(), { value: 5, coherent: true })
  cut()
  gamma.counter('calls').increment(100)
  clock.run(500)
  t.deepEqual(
    [alpha.counter('calls').read().coherent, alpha.doubts()],
    [false, [{ host: 'gamma', why: 'missing', since: clock.epoch }]]
  )
  link(gamma, beta)
  clock.run(100)
  t.deepEqual(alpha.counter('calls').read(), { value: 105, coherent: true })
  t.end()
})

test('dials no address of a sort that its user did not give', async (t) => {
  const hosts = [
    '127.0.0.1',
    '127.1',
    '2130706433',
    '0.0.0.0',
    '[::]',
    '[::1]',
    '[::ffff:127.0.0.1]',
    'LocalHost',
    'inside.test',
    '169.254.0.9',
    '[fe80::1%eth0]'
  ]
  const uris = [
    ...hosts.map((host) => `tcp://${host}:1`),
    'ws://10.0.0.3:1',
    'unix:///none',
    'other://x',
    'nonsense',
    'tcp://10.0.0.3:1'
  ]
  const { dials, run } = await tell(t, { uris })
  await run(4_000)
  t.deepEqual(dials, ['tcp://10.0.0.3:1'])
  const local = await tell(t, { listen: 'tcp://127.0.0.1:1', uris: ['tcp://127.0.0.1:2', 'tcp://169.254.0.9:1'] })
  await local.run(4_000)
  t.deepEqual(local.dials, ['tcp://127.0.0.1:2'])
})

test('dials eight members at once, and then one a second', async (t) => {
  const { run } = await tell(t, { uris: Array.from({ length: 100 }, (_, i) => `tcp://10.0.1.${i}:1`) })
  t.deepEqual([await run(900), await run(5_000)], [8, 13])
})

test('exchanges no list with a public address in a network without a key', async (t) => {
  const { node, peer, problems, run } = await tell(t, { from: '203.0.113.7', uris: ['tcp://10.0.0.3:1'] })
  t.deepEqual([await run(1_000), node.members().length, listsIn(peer.heard), problems], [0, 1, [{ members: [] }], ['untrusted']])
})
