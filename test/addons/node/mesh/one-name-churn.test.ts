/**
 * Tests a mesh behind one DNS name while its hosts come, go and move, and while DNS lags.
 */
import test from 'tape'
import { slow } from '../../../support/slow.js'
import { uriOf } from './fleet.js'
import { Pods } from './pods.js'

const size = 24
const namesOf = ({ running }: Pods): string[] => running.map(({ name }) => name)

/** Starts three hosts without `connect`, which are no members yet. DNS lists them first. */
function listNewcomers(pods: Pods): void {
  for (const name of ['new1', 'new2', 'new3']) pods.list(pods.add(name, { connect: [] }))
}

for (const isNamed of [false, true]) {
  const telling = `members tell ${isNamed ? 'names' : 'IP addresses'}`

  test(`delivers a packet to a member without a link when new hosts answer first, and ${telling}`, slow, async (t) => {
    const pods = await Pods.of(size, { isNamed })
    const receivers = pods.unlinked('h1').slice(0, 1)
    listNewcomers(pods)
    t.deepEqual([receivers.length, await pods.undelivered(['h1'], receivers)], [1, []])
  })

  test(`doubts a crashed host as long as DNS lists it when new hosts answer first, and ${telling}`, slow, async (t) => {
    const pods = await Pods.of(size, { isNamed, limits: { linkedAddressesMax: 16, backoffMsMax: 2_000 } })
    const others = namesOf(pods).filter((name) => name !== 'h2')
    listNewcomers(pods)
    pods.crash('h2')
    await pods.run(5_000)
    t.deepEqual(others.filter((name) => !pods.doubting().includes(name)), [])
    pods.unlist(2)
    t.ok(await pods.until(() => pods.doubting().length === 0, 5_000, 500) < Infinity)
  })
}

test('reaches a member at its own address when DNS does not list it yet', slow, async (t) => {
  const pods = await Pods.of(size, { expect: 'all' })
  const late = ['new1', 'new2', 'new3']
  for (const name of late) pods.add(name)
  await pods.run(2_000)
  const [sender = '', writer = ''] = pods.unlinked('new1')
  t.deepEqual(await pods.undelivered([sender], late), [])
  t.equal(await pods.settledAt(writer), size + late.length - 1)
})

test('stays coherent when settled is called, and a member neither listens nor is in DNS', slow, async (t) => {
  const pods = await Pods.of(size)
  pods.add('worker', { listen: [] })
  await pods.run(2_000)
  const [writer = ''] = pods.unlinked('worker')
  t.deepEqual([await pods.settledAt(writer), pods.doubting()], [size - 1, []])
})

for (const leave of [true, false]) {
  test(`reaches a host again that is back on a new machine after a ${leave ? 'leave' : 'close'}`, slow, async (t) => {
    const pods = await Pods.of(size, { expect: 'all' })
    const users = namesOf(pods).slice(0, 10)
    await pods.undelivered(users, ['h20'])
    await pods.settledAt('h1')
    await pods.close('h20', leave)
    await pods.run(20_000)
    pods.add('h20')
    await pods.run(1_000)
    t.deepEqual(await pods.undelivered(users, ['h20']), [])
    t.equal(await pods.settledAt('h1'), size - 1)
  })
}

test('is soon coherent again when a crashed host is back on a machine that DNS does not list yet', slow, async (t) => {
  const pods = await Pods.of(size)
  pods.crash('h5')
  await pods.run(20_000)
  pods.add('h5')
  pods.unlist(5)
  await pods.run(2_000)
  t.deepEqual(pods.doubting(), [])
})

test('waits for members beyond a partition when settled is first called during it', slow, async (t) => {
  const pods = await Pods.of(size, { expect: 'all' })
  const far = pods.unlinked('h1')
  pods.cut((a, b) => far.includes(a) !== far.includes(b))
  await pods.run(20_000)
  t.equal(await pods.settledAt('h1'), 'ERR_TIMEOUT')
})

test('reaches all members at once when a small fleet has grown', slow, async (t) => {
  const pods = await Pods.of(10)
  for (let i = 1; i <= 16; i += 1) pods.list(pods.add(`new${i}`))
  await pods.run(3_000)
  t.ok(pods.unlinked('h1').length > 0)
  t.deepEqual(await pods.undelivered(['h1'], namesOf(pods)), [])
  t.equal(await pods.settledAt('h2'), 25)
})

test('reaches all members at once when a large fleet has shrunk', slow, async (t) => {
  const pods = await Pods.of(size, { expect: 'all' })
  const staying = namesOf(pods).slice(0, 16)
  await pods.undelivered(staying, [`h${size}`])
  for (let i = 17; i <= size; i += 1) {
    pods.unlist(i)
    await pods.close(`h${i}`, true)
  }
  t.deepEqual(await pods.undelivered(staying, staying), [])
})

test('doubts a crashed host at an IP address that another member has had before', slow, async (t) => {
  const pods = await Pods.of(size, { isNamed: true })
  await pods.undelivered(namesOf(pods), ['h20'])
  await pods.close('h20')
  pods.list(pods.add('h20'))
  await pods.run(3_000)
  pods.add('new', { machine: 20 })
  await pods.run(3_000)
  pods.crash('new')
  await pods.run(5_000)
  t.deepEqual(pods.doubting(), namesOf(pods))
})

test('is soon coherent when a crashed host is not in DNS, and members tell names', slow, async (t) => {
  const pods = await Pods.of(size, { isNamed: true })
  pods.unlist(2)
  pods.crash('h2')
  await pods.run(2_000)
  t.deepEqual(pods.doubting(), [])
})

test('dials only the receiver when DNS lists the address that it tells', slow, async (t) => {
  const pods = await Pods.of(size)
  const [receiver = ''] = pods.unlinked('h1')
  listNewcomers(pods)
  pods.dials.length = 0
  pods.node('h1').send(receiver, 'packet')
  await pods.run(200)
  t.deepEqual(pods.dials.filter(({ host }) => host === 'h1').map(({ uri }) => uri), [uriOf(pods.host(receiver).machine)])
})

test('doubts no other member when a name of three seeds lists a dead address', slow, async (t) => {
  const pods = await Pods.of(3)
  for (let i = 1; i <= 18; i += 1) pods.add(`worker${i}`)
  await pods.run(5_000)
  await pods.close('h3', true)
  pods.crash('worker5')
  await pods.run(5_000)
  t.deepEqual(pods.doubting(), [])
})

test('stops waiting for a member that is not in DNS when its own address is wrong', slow, async (t) => {
  const pods = await Pods.of(size)
  pods.add('hidden', { advertise: uriOf(200) })
  await pods.run(2_000)
  const [writer = ''] = pods.unlinked('hidden')
  t.deepEqual([await pods.settledAt(writer), pods.doubting()], [size - 1, []])
})

test('dials a member without a link when keep is called', slow, async (t) => {
  const pods = await Pods.of(size)
  const [member = ''] = pods.unlinked('h1')
  pods.node('h1').keep(member)
  t.deepEqual([await pods.undelivered(['h1'], [member]), pods.doubting()], [[], []])
})
