/**
 * Tests a mesh whose hosts all dial one DNS name, in virtual time.
 */
import test from 'tape'
import { slow } from '../../../support/slow.js'
import { FakePeer } from '../../../support/stores.js'
import { Fleet, service, uriOf, type HostOptions } from './fleet.js'
import { doubtsOf } from './stories.js'

const size = 30
const sparse: HostOptions = { mesh: true, expect: 'all', limits: { linkedAddressesMax: 16 } }

async function behindName(count: number, optionsOf: (i: number, fleet: Fleet) => HostOptions = () => ({})): Promise<Fleet> {
  const fleet = new Fleet(1, sparse)
  for (let i = 1; i <= count; i += 1) fleet.start(`h${i}`, { connect: service, ...optionsOf(i, fleet) })
  await fleet.run(10_000)
  return fleet
}

/** Returns the share of all pairs that have a link. */
function linkedShare({ running }: Fleet): number {
  const ends = running.flatMap(({ node }) => node.peers().filter(({ connected }) => connected))
  return ends.length / (running.length * (running.length - 1))
}

/** Returns the most hosts that one node keeps. */
function keptMax({ running }: Fleet): number {
  return Math.max(...running.map(({ node }) => node.peers().filter(({ kept }) => kept).length))
}

test('leaves many pairs without a link, and heals a partition, when a name has many addresses', slow, async (t) => {
  const fleet = await behindName(size)
  t.ok(fleet.isWhole() && linkedShare(fleet) < 0.8, `linked: ${linkedShare(fleet)}`)
  const isOdd = (name: string): boolean => Number(name.slice(1)) % 2 === 1
  fleet.cut((a, b) => isOdd(a) !== isOdd(b))
  await fleet.run(25_000)
  t.equal(fleet.named('h1').length, size / 2)
  fleet.cut()
  const isHealed = (): boolean => fleet.isWhole() && fleet.running.every(({ node }) => node.store.coherent)
  t.ok(await fleet.until(isHealed, 15_000, 500) < Infinity)
  await fleet.run(5_000)
  t.ok(keptMax(fleet) <= 6, `kept afterwards: ${keptMax(fleet)}`)
})

test('finds a host at a name with many addresses, although no member knows it', slow, async (t) => {
  const fleet = await behindName(20)
  fleet.start('quiet')
  t.ok(await fleet.until(fleet.isWhole, 35_000, 500) < Infinity)
})

test('keeps few hosts when members tell other addresses than the name has', slow, async (t) => {
  const fleet = await behindName(20, (i, { names }) => {
    names.set(`tcp://h${i}:4000`, [uriOf(i)])
    return { advertise: `tcp://h${i}:4000` }
  })
  await fleet.run(30_000)
  t.ok(fleet.isWhole() && keptMax(fleet) <= 3, `kept: ${keptMax(fleet)}`)
})

for (const isNamed of [false, true]) {
  test(`sends and asks without a link when members tell ${isNamed ? 'other' : 'the'} addresses of a name`, slow, async (t) => {
    const fleet = await behindName(size, (i, { names }) => {
      names.set(`tcp://h${i}:4000`, [uriOf(i)])
      return isNamed ? { advertise: `tcp://h${i}:4000` } : {}
    })
    const [h1, [first = '', second = '']] = [fleet.node('h1'), fleet.unlinked('h1')]
    const heard: unknown[] = []
    fleet.node(first).on('message', (_, packet) => heard.push(packet))
    fleet.node(second).answer(() => 'answer')
    t.deepEqual([h1.send(first, 'packet'), h1.send('stranger', 'packet')], [true, false])
    void h1.ask(second, 'question').then((answer) => heard.push(answer), (error) => heard.push(error))
    await fleet.until(() => heard.length === 2, 3_000)
    t.deepEqual(heard.sort(), ['answer', 'packet'])
    t.ok(fleet.unlinked('h1').length > 0)
  })
}

test('doubts a crashed host without a link while a name with many addresses lists it', slow, async (t) => {
  const fleet = new Fleet(1, { limits: sparse.limits, mesh: true, connect: 'tcp://all:4000' })
  const uris = Array.from({ length: size }, (_, i) => uriOf(i + 1))
  fleet.names.set('tcp://all:4000', [...uris].reverse())
  for (let i = 1; i <= size; i += 1) fleet.start(`h${i}`)
  await fleet.run(10_000)
  const [crashed = ''] = fleet.unlinked('h1')
  fleet.crash(crashed)
  await fleet.run(2_000)
  t.deepEqual(fleet.node('h1').store.doubts().map(({ host }) => host), [crashed])
  fleet.names.set('tcp://all:4000', uris.filter((uri) => uri !== uriOf(fleet.host(crashed).machine)))
  t.ok(await fleet.until(() => fleet.node('h1').store.coherent, 10_000, 500) < Infinity)
})

test('waits for every host of a name with many addresses when settled is called', slow, async (t) => {
  const fleet = await behindName(size)
  const { store } = fleet.node('h1')
  const counts: number[] = []
  store.counter('calls').increment()
  void store.settled({ peers: 2 }).then(() => counts.push(2))
  await fleet.run(1_000)
  t.ok(fleet.unlinked('h1').length > 0, 'a few acknowledgements need no further link')
  void store.settled().then((hosts) => counts.push(hosts.length))
  await fleet.until(() => counts.length === 2, 3_000)
  t.deepEqual(counts, [2, size - 1])
  for (const name of ['new1', 'new2', 'new3']) fleet.start(name, { connect: service })
  await fleet.until(fleet.isWhole, 10_000, 250)
  await fleet.run(500)
  t.deepEqual(fleet.unlinked('h1'), [], 'later members get a link, too')
})

test("tries the next address of a name after 250 ms of the node's own time", async (t) => {
  const fleet = new Fleet(1)
  for (const name of ['h1', 'h2']) fleet.start(name)
  await fleet.run(100)
  fleet.crash('h1', 'power')
  fleet.names.set('tcp://all:4000', [uriOf(1), uriOf(2)])
  fleet.start('h3', { connect: 'tcp://all:4000' })
  await fleet.run(500)
  const [first, second] = fleet.dials
  t.deepEqual([first?.uri, second?.uri, (second?.at ?? 0) - (first?.at ?? 0)], [uriOf(1), uriOf(2), 250])
})

test('keeps every host when a name has at most 16 addresses', slow, async (t) => {
  const fleet = await behindName(16)
  t.equal(fleet.node('h1').peers().filter(({ kept }) => kept).length, 15)
})

test('doubts no closed host that DNS still lists, unless the user has named it', async (t) => {
  const fleet = new Fleet(1, sparse)
  const [all, own] = ['tcp://all:4000', 'tcp://h3.all:4000']
  fleet.names.set(all, [1, 2, 3].map((i) => uriOf(i))).set(own, [uriOf(3)])
  for (const name of ['h1', 'h2', 'h3']) fleet.start(name, { connect: all })
  fleet.node('h2').keep('h3')
  fleet.start('h4', { connect: own })
  await fleet.run(5_000)
  await fleet.close('h3')
  await fleet.run(1_000)
  t.deepEqual(['h1', 'h2', 'h4'].map((name) => doubtsOf(fleet, name).length), [0, 1, 1])
  fleet.crash('h2')
  await fleet.run(1_000)
  t.equal(doubtsOf(fleet, 'h1').length, 1, 'a crashed host is a doubt')
})

test('links every pair behind a name when linkedAddressesMax is not set', slow, async (t) => {
  const fleet = new Fleet(1)
  for (let i = 1; i <= 20; i += 1) fleet.start(`h${i}`, { connect: service })
  await fleet.run(10_000)
  t.deepEqual([linkedShare(fleet), keptMax(fleet)], [1, 19])
})

test('keeps no further member when only membersMax is raised', slow, async (t) => {
  const fleet = new Fleet(1, { mesh: true, limits: { membersMax: 2_000 } })
  fleet.names.set('tcp://hub:4000', [uriOf(1)])
  fleet.start('hub')
  const node = fleet.start('h1', { connect: 'tcp://hub:4000' })
  await fleet.run(500)
  const peer = new FakePeer(node.store.createStream())
  peer.say({ v: 1, h: 'peer', i: '1', x: 'nothing', f: ['members'] })
  peer.say({ a: {}, y: true })
  for (let i = 0; i < 1_100; i += 100) {
    peer.say({ members: Array.from({ length: 100 }, (_, j) => [`m${i + j}`, 1, 0, 'there', []]) })
  }
  await fleet.run(100)
  t.deepEqual([fleet.named('h1').length, node.send('m7', 'packet')], [1_102, false])
})
