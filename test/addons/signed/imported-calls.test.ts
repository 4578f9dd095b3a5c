/**
 * Tests that an import neither undoes a host's decision about a person, nor deletes data.
 */
import test from 'tape'
import { Machine as ImagedMachine } from '../journal/image/machine.js'
import { Clock } from '../../support/clock.js'
import { chunksOf } from '../../support/exports.js'
import { ann, eve, hostOf, Machine, meet, type Host, type Person } from './hosts.js'

/** Returns an export of Ann's that has this call for Eve. */
function exportWith(call: 'follow' | 'block'): Promise<string[]> {
  const host = hostOf(new Clock(), ann, { follow: [] })
  host.me[call](eve.id)
  return chunksOf(host)
}

/** Lets Eve count 1 beside a host. Returns that host's count. */
function countAfterEve(clock: Clock, host: Host): number {
  const hers = hostOf(clock, eve)
  hers.counter('n').increment()
  meet(clock, host, hers)
  return host.counter('n').value
}

function restart(machine: Machine, follow: Person[]): Host {
  machine.backup()
  machine.options = { follow }
  return machine.restart()
}

test('does not block a person again when a list has taken over the later follow', async (t) => {
  const clock = new Clock()
  const machine = new Machine(clock, ann, { follow: [] })
  machine.host.me.follow(eve.id)
  restart(machine, [eve])
  const host = restart(machine, [eve])
  await host.importFrom(await exportWith('block'))
  t.equal(countAfterEve(clock, host), 1)
})

test('does not follow a person again who has since been removed from the list', async (t) => {
  const clock = new Clock()
  const machine = new Machine(clock, ann, { follow: [] })
  machine.host.me.follow(eve.id)
  restart(machine, [eve])
  const host = restart(machine, [])
  await host.importFrom(await exportWith('follow'))
  t.equal(countAfterEve(clock, host), 0)
})

test('remembers a follow that a list has taken over when the host starts from an image', async (t) => {
  const machine = new ImagedMachine()
  const start = (): Host => hostOf(machine.clock, ann, { ...machine.open(), follow: [eve] })
  start().me.follow(eve.id)
  await machine.run(1_000, 20)
  machine.kill()
  start().register('name').write('Ann')
  await machine.run(1_000, 20)
  await machine.writeImage()
  machine.kill()
  const host = start()
  await host.importFrom(await exportWith('block'))
  t.deepEqual([(await chunksOf(host)).join('').includes(eve.id), machine.isImaged], [false, true])
})

test('keeps what a follow file or secret-stack has decided when an export says otherwise', async (t) => {
  const clock = new Clock()
  const [blocking, following] = [hostOf(clock, ann, { follow: [] }), hostOf(clock, ann, { follow: [] })]
  blocking.me.setOption(eve.id, 'blocked')
  await blocking.importFrom(await exportWith('follow'))
  following.me.block(eve.id)
  following.me.setOption(eve.id, 'followed')
  await following.importFrom(await exportWith('block'))
  t.deepEqual([countAfterEve(clock, blocking), countAfterEve(clock, following)], [0, 1])
})

for (const [how, options] of Object.entries({ listed: { follow: [eve] }, 'followed with all': {}, hidden: { follow: [] } })) {
  test(`deletes no data when an export blocks a person who is ${how}`, async (t) => {
    const clock = new Clock()
    const machine = new Machine(clock, ann)
    countAfterEve(clock, machine.host)
    machine.backup()
    machine.options = options
    await machine.restart().importFrom(await exportWith('block'))
    t.equal(restart(machine, [eve]).counter('n').value, 1)
  })
}

test('restores the later call, and the data, when an export is appended to an older one', async (t) => {
  const clock = new Clock()
  const [first, restored] = [hostOf(clock, ann, { follow: [] }), hostOf(clock, ann, { follow: [] })]
  first.me.block(eve.id)
  const older = await chunksOf(first)
  first.me.follow(eve.id)
  countAfterEve(clock, first)
  await restored.importFrom([...older, ...await chunksOf(first)])
  t.equal(restored.counter('n').value, 1)
})

for (const how of ['a call', 'all']) {
  test(`restores a block when it is appended to an export with the data of a person who was followed by ${how}`, async (t) => {
    const clock = new Clock()
    const options = how === 'all' ? {} : { follow: [] }
    const [first, restored] = [hostOf(clock, ann, options), hostOf(clock, ann, options)]
    if (how === 'a call') first.me.follow(eve.id)
    countAfterEve(clock, first)
    const older = await chunksOf(first)
    first.me.block(eve.id)
    await restored.importFrom([...older, ...await chunksOf(first)])
    t.equal(countAfterEve(clock, restored), 0)
  })
}

test('keeps a call that the application makes between two appended exports', async (t) => {
  const clock = new Clock()
  const [host, blocking] = [hostOf(clock, ann, { follow: [] }), await exportWith('block')]
  function* chunks(): Generator<string> {
    yield* blocking
    host.me.follow(eve.id)
    yield* blocking
  }
  await host.importFrom(chunks())
  t.equal(countAfterEve(clock, host), 1)
})
