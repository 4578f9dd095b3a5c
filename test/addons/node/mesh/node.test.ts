/**
 * Tests the calls, options and events of a node in a mesh, in virtual time.
 */
import test from 'tape'
import { createNode as createPageNode } from '../../../../addons/entries/browser.js'
import { createNode, type NodeOptions } from '../../../../addons/entries/node.js'
import { slow } from '../../../support/slow.js'
import { thrown } from '../../../support/thrown.js'
import { Fleet, uriOf, type HostOptions } from './fleet.js'
import { doubtsOf, line, membersOf } from './stories.js'
import { closeAtEnd } from '../../../support/nodes.js'

async function meshOf(size: number, options: HostOptions = {}): Promise<Fleet> {
  const fleet = new Fleet(1, { mesh: true })
  fleet.startAll(size, options)
  await fleet.run(2_000)
  return fleet
}

function linksOf(fleet: Fleet, name: string): string[] {
  return fleet.node(name).peers().filter(({ connected }) => connected).map(({ host }) => host).sort()
}

test('lists each member with its state, since when, and its addresses', async (t) => {
  const fleet = await meshOf(4)
  const events: string[] = []
  fleet.node('h1').on('member', ({ host, state }) => events.push(`${host} ${state}`))
  await fleet.run(4_000)
  fleet.crash('h2')
  await fleet.close('h3')
  await fleet.close('h4', true)
  await fleet.run(1_000)
  const members = fleet.node('h1').members().map((one) => ({
    ...one,
    since: Math.round((one.since - fleet.clock.epoch) / 1_000)
  }))
  t.deepEqual(members, [
    { host: 'h1', state: 'there', since: 0, uris: [uriOf(1)] },
    { host: 'h2', state: 'missing', since: 5, uris: [uriOf(2)] },
    { host: 'h3', state: 'closed', since: 6, uris: [uriOf(3)] }
  ])
  t.deepEqual(events.sort(), ['h2 missing', 'h3 closed', 'h4 left'])
  t.ok(fleet.node('h1').store.coherent, "without expect: 'all', a missing member is no doubt")
})

test('removes only a member that is not there', async (t) => {
  const fleet = await meshOf(3)
  const node = fleet.node('h2')
  t.deepEqual(['h1', 'h2', '', 7].map((host) => thrown(() => node.remove(host as string))), Array(4).fill('ERR_OPTION'))
  fleet.node('h3').store.counter('calls').increment()
  fleet.crash('h1')
  await fleet.run(1_000)
  t.deepEqual(doubtsOf(fleet, 'h3'), ['h1 disconnected'])
  t.deepEqual([node.remove('h1'), node.remove('h1'), node.remove('stranger')], [true, false, false])
  const settled = fleet.node('h3').store.settled()
  await fleet.run(1_000)
  t.deepEqual([membersOf(fleet, 'h3'), doubtsOf(fleet, 'h3'), await settled], [['h2 there', 'h3 there'], [], ['h2']])
  fleet.start('h1')
  await fleet.until(fleet.isWhole, 10_000)
  fleet.crash('h1')
  await fleet.run(1_000)
  t.deepEqual(
    [...doubtsOf(fleet, 'h2'), ...doubtsOf(fleet, 'h3')].length > 0,
    true,
    'a host in connect is dialled and expected again'
  )
  await fleet.close('h2')
  t.equal(thrown(() => node.remove('h1')), 'ERR_CLOSED')
})

test('refuses options and calls that make no sense', (t) => {
  const wrong: object[] = [
    { mesh: 'yes' },
    { mesh: 1 },
    { expect: 'some' },
    { advertise: 4000 },
    { advertise: 'no address' },
    { advertise: 'tcp://a:0' },
    { advertise: Array(9).fill('tcp://a:1') },
    { advertise: `ws://a/${'x'.repeat(250)}` },
    { advertise: 'ws://a/gossip?token=sesame' },
    { advertise: ['tcp://a:1', 'wss://ann:sesame@a/'] }
  ]
  for (const options of wrong) t.equal(thrown(() => createNode({ host: 'a', ...options })), 'ERR_OPTION', JSON.stringify(options))
  const most: NodeOptions = { host: 'a', mesh: true, advertise: [...'12345678'].map((i) => `ws://a/${i.repeat(249)}`) }
  for (const node of [createNode(most), createNode({ host: 'a' })]) {
    t.teardown(() => closeAtEnd(node))
    const sees = node.links.mesh === null ? ['ERR_OPTION', 'ERR_OPTION'] : [null, null]
    t.deepEqual([thrown(() => node.members()), thrown(() => node.remove('b'))], sees)
  }
  t.equal(thrown(() => createPageNode({ expect: 'all' })), 'ERR_OPTION', 'a page is no member')
  t.end()
})

test('sends what released versions send when it has no option mesh', async (t) => {
  const fleet = new Fleet(1, {})
  const texts: string[] = []
  fleet.onFrame = (_from, _to, text) => texts.push(text)
  fleet.startAll(3)
  await fleet.run(12_000)
  t.deepEqual([texts.filter((text) => text.includes('members')), linksOf(fleet, 'h3')], [[], ['h1']])
})

test('is ready when it knows all members, although some are missing', async (t) => {
  const fleet = await meshOf(3)
  fleet.crash('h3')
  const node = fleet.start('h4', { connect: uriOf(1), expect: 'all' })
  const ready = node.ready().then(() => [node.members().length, node.store.coherent])
  await fleet.run(1_000)
  await ready
  const late = fleet.start('h5', { connect: uriOf(1), expect: 'all' })
  const lateReady = late.ready({ timeoutMs: 500 }).then(() => doubtsOf(fleet, 'h5'))
  await fleet.run(1_000)
  t.deepEqual([(await ready)[0], await lateReady], [4, ['h3 missing']])
})

test('doubts a node that tells no list, and is ready nevertheless', async (t) => {
  const fleet = new Fleet(1)
  await line(fleet, 'a', { a: { mesh: false, expect: [] } })
  const ready = fleet.start('b', { connect: uriOf(1) }).ready({ timeoutMs: 500 })
  fleet.start('c', { connect: uriOf(2), mesh: false, expect: [] })
  await fleet.run(1_000)
  await ready
  t.deepEqual([doubtsOf(fleet, 'b'), membersOf(fleet, 'b')], [['a unlisted', 'c unlisted'], ['b there']])
})

test('neither dials nor is dialled when it is passive', async (t) => {
  const fleet = await meshOf(3)
  fleet.start('edge', { connect: uriOf(2), mesh: 'passive' })
  fleet.start('hidden', { connect: uriOf(2), listen: [] })
  await fleet.run(30_000)
  t.deepEqual([linksOf(fleet, 'edge'), linksOf(fleet, 'hidden'), fleet.isWhole()], [['h2'], ['h1', 'h2', 'h3'], true])
})

test('is dialled at the address that it advertises', async (t) => {
  const fleet = await meshOf(2)
  fleet.names.set('tcp://proxy:1', [uriOf(3)])
  fleet.start('h3', { connect: uriOf(1), advertise: 'proxy:1', limits: { outboundMax: 1 } })
  await fleet.run(1_000)
  t.deepEqual(fleet.node('h2').members().at(-1)?.uris, ['tcp://proxy:1'])
  t.deepEqual(['h1', 'h2'].map((name) => fleet.node(name).peers().at(-1)?.uri), ['tcp://proxy:1', 'tcp://proxy:1'])
  t.deepEqual(fleet.dials.filter(({ host }) => host === 'h3').length, 1, 'outboundMax counts for the mesh too')
})

test('says so when it has no address to tell', async (t) => {
  const fleet = await meshOf(1)
  const problems: string[] = []
  // The simulated address is on no interface of this machine.
  fleet.start('h2', { connect: uriOf(1), listen: 'tcp://0.0.0.0:4000', machine: 65_000 }).on(
    'meshProblem',
    (why) => problems.push(why)
  )
  await fleet.run(40_000)
  t.deepEqual([problems, fleet.node('h1').members().at(-1)?.uris], [['address'], []])
})

test('tells no address when advertise is empty, and says so when it is a wildcard', async (t) => {
  const fleet = await meshOf(1)
  const problems: string[] = []
  fleet.start('h2', { connect: uriOf(1), advertise: [] })
  fleet.start('h3', { connect: uriOf(1), advertise: 'tcp://0.0.0.0:5000', machine: 65_000 }).on(
    'meshProblem',
    (why) => problems.push(why)
  )
  await fleet.run(20_000)
  t.deepEqual([fleet.node('h1').members().map(({ uris }) => uris), problems], [[[uriOf(1)], [], []], ['address']])
})

/** Starts h2 and h3 behind h1, and returns what they report. */
async function problemsOf(optionsOf: (name: string) => HostOptions, play?: (fleet: Fleet) => void): Promise<string[]> {
  const fleet = await meshOf(1)
  const problems: string[] = []
  for (const name of ['h2', 'h3']) {
    fleet.start(name, { connect: uriOf(1), ...optionsOf(name) }).on('meshProblem', (why, text) => problems.push(`${why} ${text}`))
  }
  await fleet.run(2_000)
  play?.(fleet)
  await fleet.run(60_000)
  return problems.sort()
}

test('says once that a running member cannot be dialled, and why', slow, async (t) => {
  const causes = [[uriOf(9), /refused/], [uriOf(1), /h1 answers there/], ['tcp://127.0.0.1:4000', /dials only/]] as const
  for (const [advertise, why] of causes) {
    const problems = await problemsOf(() => ({ advertise }))
    t.equal(problems.length, 2, advertise)
    t.match(problems[0] ?? '', /^unreachable .*h3 .*advertise/)
    t.match(problems[0] ?? '', why)
  }
  t.equal((await problemsOf(() => ({}), (fleet) => fleet.cut((a, b) => a === 'h2' && b === 'h3'))).length, 2, 'a firewall')
})

test('reports no member that dials in by itself, or that has lost power', async (t) => {
  t.deepEqual(await problemsOf((name) => (name === 'h3' ? { advertise: uriOf(9) } : {})), [])
  t.deepEqual(await problemsOf(() => ({}), (fleet) => fleet.crash('h3', 'power')), [])
})

test('leaves a pair apart after disconnect, until one of the two restarts', async (t) => {
  const fleet = await meshOf(3)
  fleet.node('h2').disconnect('h3')
  await fleet.run(60_000)
  t.deepEqual([linksOf(fleet, 'h2'), fleet.isWhole()], [['h1'], true])
  await fleet.close('h3')
  fleet.start('h3', { connect: uriOf(1), limits: { outboundMax: 1 } })
  await fleet.run(6_000)
  t.deepEqual(linksOf(fleet, 'h2'), ['h1', 'h3'])
})

test('ends a link after the hellos when another host answers, and reports nothing', async (t) => {
  const fleet = await meshOf(2)
  const events: string[] = []
  fleet.crash('h2')
  await fleet.run(100)
  const other = fleet.start('other', { machine: 2 })
  other.store.counter('secret').increment()
  fleet.node('h1').store.counter('ours').increment()
  for (const event of ['connect', 'backoff', 'refused'] as const) fleet.node('h1').on(event, () => events.push(event))
  await fleet.run(60_000)
  const times = fleet.dials.filter(({ host }) => host === 'h1').map(({ at }) => at)
  t.ok(times.length > 3 && times.every((at, i) => at >= (times[i - 1] ?? -Infinity) + 5_000), 'an address rests for 5 s')
  t.deepEqual([events, fleet.node('h1').store.counter('secret').value, other.store.counter('ours').value], [[], 0, 0])
})

test('dials no more after close', async (t) => {
  const fleet = await meshOf(3)
  fleet.crash('h3', 'power')
  await fleet.run(20_000)
  await Promise.all([fleet.node('h1').close(), fleet.node('h2').close(), fleet.run(2_000)])
  const { length } = fleet.dials
  await fleet.run(60_000)
  t.deepEqual([fleet.dials.length, fleet.clock.pending], [length, 0])
})

test('makes room for a new member by forgetting one that has closed', async (t) => {
  const fleet = await meshOf(3, { limits: { membersMax: 3 }, expect: 'all' })
  const problems: string[] = []
  fleet.node('h1').on('meshProblem', (why) => problems.push(why))
  fleet.node('h2').on('meshProblem', () => {})
  await fleet.close('h3')
  fleet.start('h4', { connect: uriOf(1) })
  await fleet.run(1_000)
  t.deepEqual([membersOf(fleet, 'h1'), doubtsOf(fleet, 'h1'), problems], [['h1 there', 'h2 there', 'h4 there'], [], []])
  fleet.start('h5', { connect: uriOf(1) })
  await fleet.run(1_000)
  t.deepEqual([fleet.node('h1').members().length, fleet.node('h1').store.coherent, problems], [3, false, ['membersMax']])
})

test('lists a member as missing within 15 s when it closes together with its only neighbour', async (t) => {
  const fleet = new Fleet(1)
  fleet.startAll(2)
  fleet.cut((a, b) => a === 'h1' && b === 'h3')
  fleet.start('h3', { connect: uriOf(2) })
  await fleet.until(fleet.isWhole, 5_000)
  for (const name of ['h2', 'h3']) void fleet.node(name).close()
  await fleet.run(15_000)
  t.deepEqual(['there', 'closed', 'missing'].map((state) => fleet.named('h1', state)), [['h1'], ['h2'], ['h3']])
})
