/**
 * Tests that a signed store keeps its identity's expiring cells through a start with a wrong clock, and
 * that a relay whose clock jumps hides none.
 */
import test from 'tape'
import { Clock } from '../../support/clock.js'
import { ann, bob, carl, eve, hostOf, link, Machine, meet, refusalsOf, type Host } from './hosts.js'

const dayMs = 86_400_000

/** A machine that has written values for one day. Its clock is ahead by `wrong.byMs`. */
function written(): { clock: Clock; machine: Machine; wrong: { byMs: number } } {
  const [clock, wrong] = [new Clock(), { byMs: 0 }]
  const machine = new Machine(clock, ann, { now: () => clock.date() + wrong.byMs })
  const { host } = machine
  const expire = clock.date() + dayMs
  host.counter('calls').increment(5, { expire })
  host.register('note').write('secret', { expire })
  host.set('tags').add('red', { expire })
  clock.run(100)
  return { clock, machine, wrong }
}

function valuesOf(host: Host): unknown[] {
  return [host.counter('calls').value, host.register('note').value, [...host.set('tags').value]]
}

for (const how of ['while it runs', 'before the next start']) {
  test(`brings expiring cells back when the clock of a start is set back ${how}`, (t) => {
    const { clock, machine, wrong } = written()
    wrong.byMs = 10 * dayMs
    machine.restart()
    clock.run(20_000)
    t.deepEqual(valuesOf(machine.host), [0, undefined, []])
    wrong.byMs = 0
    if (how === 'before the next start') machine.restart()
    clock.run(61_000)
    t.deepEqual(valuesOf(machine.host), [5, 'secret', ['red']])
    const peer = hostOf(clock, bob)
    const refusals = refusalsOf(peer)
    meet(clock, machine.restart(), peer)
    t.deepEqual([valuesOf(peer), refusals], [[5, 'secret', ['red']], {}], 'they are in the journal, and can be signed')
    t.end()
  })
}

test('adds the old count to the new one when a counter was written under the wrong clock', (t) => {
  const { clock, machine, wrong } = written()
  const peer = hostOf(clock, bob)
  meet(clock, machine.host, peer)
  wrong.byMs = 10 * dayMs
  machine.restart().counter('calls').increment(1)
  clock.run(1_000)
  wrong.byMs = 0
  clock.run(61_000)
  meet(clock, machine.host, peer, 60_000)
  t.deepEqual([machine.host.counter('calls').value, peer.counter('calls').value], [6, 6])
  t.end()
})

test('removes expired values from the journal and stays the same author when the clock was right', (t) => {
  const { clock, machine } = written()
  const before = machine.host.explain('calls')[0]?.cells[0]?.author
  machine.restart(() => clock.run(2 * dayMs))
  clock.run(121_000)
  t.notOk([...machine.backup().values()].join().includes('secret'))
  machine.restart().counter('calls').increment()
  t.equal(machine.host.explain('calls')[0]?.cells[0]?.author, before)
  t.ok(before)
  t.end()
})

test('delivers an expiring cell by another route when a relay held it while its clock jumped', (t) => {
  const [clock, wrong] = [new Clock(), { byMs: 0 }]
  const relay = hostOf(clock, bob, { now: () => clock.date() + wrong.byMs })
  const [writer, other, reader] = [hostOf(clock, ann), hostOf(clock, carl), hostOf(clock, eve)]
  link(writer, relay)
  writer.register('lock').write('mine', { expire: clock.date() + dayMs })
  writer.counter('calls').increment()
  meet(clock, writer, other)
  wrong.byMs = 10 * dayMs
  t.equal(relay.register('lock').value, undefined)
  // A host believes its only peer immediately.
  link(reader, hostOf(clock, eve, { device: 'phone' }))
  link(reader, relay)
  clock.run(500)
  t.equal(reader.counter('calls').value, 1)
  link(reader, other)
  clock.run(500)
  t.equal(reader.register('lock').value, 'mine')
  t.end()
})
