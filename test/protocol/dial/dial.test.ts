/**
 * Tests `Dial` without IO: one link per pair in thousands of random rounds, the actions for each
 * input, and how many dials it takes to heal a network.
 *
 * ROUNDS=100000 plays more rounds; SEED sets the first one.
 */
import test from 'tape'
import { Backoff } from '../../../lib/protocol/dial/backoff.js'
import { VirtualClock } from '../../../lib/sim/clock.js'
import { Chance } from '../../../lib/sim/chance.js'
import type { Link } from '../../../lib/protocol/dial/link.js'
import { GossipError } from '../../../lib/base/errors.js'
import { limits } from '../../../lib/base/limits.js'
import { dialMutations } from './mutations.js'
import { runLeaveRound } from './leave-round.js'
import { Party, World } from './party.js'
import { Record } from './record.js'
import { runRound } from './round.js'
import { plant } from '../../sim/plant.js'
import { slow } from '../../support/slow.js'

const rounds = Number(process.env.ROUNDS ?? 10_000)
const leaveRounds = Math.ceil(rounds / 25)
const from = Number(process.env.SEED ?? 1)

function wrongOf(seed: number): string[] {
  try {
    return runRound(seed).wrong
  } catch (error) {
    // A TypeError means that a planted bug no longer fits the code.
    if (error instanceof TypeError) throw error
    return [String(error)]
  }
}

test(`keeps the same single link at both ends, and loses none needlessly, in ${rounds} rounds from seed ${from}`, slow, (t) => {
  const failed: string[] = []
  for (let seed = from; seed < from + rounds && failed.length < 5; seed += 1) {
    const wrong = wrongOf(seed)
    if (wrong.length > 0) failed.push(`seed ${seed}: ${wrong.join('; ')}`)
  }
  t.deepEqual(failed, [])
  t.end()
})

test(`keeps and expects a host again when it is back after leaving, in ${leaveRounds} rounds from seed ${from}`, (t) => {
  const failed: string[] = []
  for (let seed = from; seed < from + leaveRounds && failed.length < 5; seed += 1) {
    const faults = runLeaveRound(seed)
    if (faults.length > 0) failed.push(`seed ${seed}: ${faults.join('; ')}`)
  }
  t.deepEqual(failed, [])
  t.end()
})

for (const mutation of dialMutations) {
  test(`detects the planted bug: ${mutation.name}`, (t) => {
    const undo = plant(mutation.patches)
    const found = mutation.story === undefined ? wrongOf(mutation.seed ?? 1).length > 0 : mutation.story()
    undo()
    t.ok(found)
    t.notOk(
      mutation.story === undefined ? wrongOf(mutation.seed ?? 1).length > 0 : mutation.story(),
      'and finds nothing without the bug'
    )
    t.end()
  })
}

test('lets the smaller host choose the first link, and the other host follow', (t) => {
  const [a, b] = [new Record('a'), new Record('b')]
  const [theirs, ours] = [a.accept(), a.accept()]
  a.meet(theirs, 'b', 0)
  a.meet(ours, 'b', 1)
  t.deepEqual(a.done(), ['say 1: 1', 'probe 1'], 'the first link is probed before the second is closed')
  a.dial.answered(theirs, 2)
  t.deepEqual(a.done(), ['close 2: duplicate'])

  const [one, two] = [b.accept(), b.accept()]
  b.meet(one, 'a', 0)
  b.meet(two, 'a', 0)
  t.deepEqual([b.done(), b.dial.link('a')], [['say 1: 0', 'say 2: 0'], null])
  b.dial.hear(two, { choice: 1, keeps: true, uris: [] }, 1)
  t.deepEqual([b.done(), b.dial.link('a')], [['connect a by 2, new'], two], 'and closes nothing by itself')
  t.end()
})

test('compares host names as UTF-8 bytes', (t) => {
  const record = new Record('\u{1f600}')
  record.meet(record.accept(), '\uffee', 0)
  t.deepEqual(record.done(), ['say 1: 0'], 'the one beyond the basic plane is the greater, though not in UTF-16')
  t.end()
})

test('replaces a link that fails its probe, with the same life or a new one', (t) => {
  for (const life of ['life1', 'life2']) {
    const a = new Record('a', { probeMs: 1_000 })
    const [old, young] = [a.accept(), a.accept()]
    a.meet(old, 'b', 0)
    a.dial.hear(old, { choice: 0, keeps: true, uris: [] }, 0)
    a.meet(young, 'b', 500, life)
    a.dial.hear(young, { choice: 0, keeps: true, uris: [] }, 500)
    a.done()
    a.dial.tick(1_499)
    t.deepEqual([a.done(), a.dial.deadlineAt], [[], 1_500])
    a.dial.tick(1_500)
    t.deepEqual(a.done(), ['close 1: timeout', 'say 2: 2', 'connect b by 2, moved'], life)
  }
  t.end()
})

test('also probes at the non-deciding end when the deciding host has a new life', (t) => {
  const b = new Record('b')
  const [old, young] = [b.accept(), b.accept()]
  b.meet(old, 'a', 0)
  b.dial.hear(old, { choice: 7, keeps: true, uris: [] }, 0)
  b.meet(young, 'a', 1, 'life2')
  b.done()
  b.dial.hear(young, { choice: 1, keeps: true, uris: [] }, 1)
  t.deepEqual(b.done(), ['probe 1'])
  b.end(old, 2)
  t.equal(b.dial.link('a'), young, 'or takes the other at once when the old is gone')
  t.end()
})

test('closes a link when both ends have said that they do not keep it', (t) => {
  const a = new Record('a')
  const link = a.accept()
  a.meet(link, 'b', 0)
  a.dial.hear(link, { choice: 0, keeps: true, uris: ['m:b'] }, 1)
  t.deepEqual(a.done(), ['say 1: 1', 'connect b by 1, new'])
  a.dial.hear(link, { choice: 0, keeps: false, uris: ['m:b'] }, 2)
  t.deepEqual(a.done(), ['close 1: unkept', 'disconnect b'])
  t.end()
})

test('dials a kept host at its advertised address when its inbound link ends', (t) => {
  const a = new Record('a')
  const link = a.accept()
  a.meet(link, 'b', 0)
  a.dial.hear(link, { choice: 0, keeps: true, uris: ['m:b'] }, 0)
  a.dial.keep('b', true, 1)
  a.done()
  a.end(link, 2)
  t.deepEqual(a.done(), ['back off from b: 200 ms, 1'])
  a.dial.tick(202)
  t.deepEqual(a.done(), ['dial m:b'])
  t.end()
})

test('dials only advertised addresses with a scheme that the user gave, so that TLS stays TLS', (t) => {
  const a = new Record('a')
  a.dial.connect(['tls:b'], 0)
  const link = a.dialled()
  a.meet(link, 'b', 0)
  a.dial.hear(link, { choice: 0, keeps: false, uris: ['tcp:b', 'tls:elsewhere'] }, 0)
  t.deepEqual(a.dial.addresses('b'), ['tls:b', 'tls:elsewhere'])
  a.dial.keep('b', true, 1)
  t.deepEqual(a.dial.addresses('b'), ['tls:b', 'tls:elsewhere'], 'also if it is kept by its name as well')
  t.end()
})

test('stops expecting a host that leaves, and still dials its address', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:b'], 0)
  const link = a.dialled()
  a.meet(link, 'b', 0)
  a.dial.hear(link, { choice: 0, keeps: false, uris: [] }, 0)
  a.done()
  a.end(link, 1, { left: true })
  t.deepEqual([a.done(), a.dial.hosts()], [['forget b', 'disconnect b'], []])
  a.dial.tick(a.dial.deadlineAt)
  t.deepEqual(a.done(), ['dial m:b'])
  a.meet(a.dialled(), 'b', 1_000)
  t.deepEqual([a.done()[0], a.dial.keeps('b')], ['expect b', true])
  t.end()
})

/** Returns a node `a` that dialled `b` at `m:b`, after `b` has left. */
function afterLeave(bounds = {}): Record {
  const a = new Record('a', bounds)
  a.dial.connect(['m:b'], 0)
  const link = a.dialled()
  a.meet(link, 'b', 0)
  a.end(link, 1, { left: true })
  a.done()
  return a
}

test('keeps a host that left again when that host dials first', (t) => {
  const a = afterLeave()
  a.meet(a.accept(), 'b', 2)
  t.deepEqual([a.done()[0], a.dial.addresses('b')], ['expect b', ['m:b']])
  t.end()
})

test('stops dialling a host that left when the user disconnects it', (t) => {
  for (const end of [
    (a: Record) => a.dial.disconnect('b', 2),
    (a: Record) => a.dial.disconnect('m:b', 2),
    (a: Record) => a.dial.keep('b', false, 2)
  ]) {
    const a = afterLeave()
    end(a)
    t.equal(a.dial.deadlineAt, Infinity)
  }
  t.end()
})

test('gives the room of a host that left to a new address at outboundMax', (t) => {
  const a = afterLeave({ outboundMax: 1 })
  t.equal(a.dial.isFull, false)
  a.dial.connect(['m:c'], 2)
  a.dial.tick(1_000)
  t.deepEqual([a.done().filter((act) => act.startsWith('dial')), a.dial.isFull], [['dial m:c'], true])
  t.end()
})

test('still dials the other address of a host that left when a successor takes its first one', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:1', 'm:2'], 0)
  const link = a.dialled()
  a.meet(link, 'b', 0)
  a.end(link, 1, { left: true })
  a.dial.tick(1_000)
  a.dial.failed(a.calls.at(-1) as never, null, 1_000)
  a.dial.tick(2_000)
  a.meet(a.dialled(), 'c', 2_000)
  a.done()
  a.dial.tick(3_000)
  t.deepEqual([a.dial.addresses('c'), a.done()], [['m:1'], ['dial m:2']])
  t.end()
})

test('keeps a named host again when it is back, although a successor has taken its address', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:1'], 0)
  const link = a.dialled()
  a.meet(link, 'b', 0)
  a.dial.keep('b', true, 0)
  a.end(link, 1, { left: true })
  a.dial.tick(1_000)
  a.meet(a.dialled(), 'c', 1_000)
  a.meet(a.accept(null, 2_000), 'b', 2_000)
  t.deepEqual([a.dial.keeps('b'), a.dial.keeps('c')], [true, true])
  t.end()
})

test('goes on keeping a host when the hello of its new life overtakes the leave of its old one', (t) => {
  const a = new Record('a')
  const old = a.accept()
  a.meet(old, 'b', 0)
  a.dial.keep('b', true, 0)
  a.meet(a.accept(), 'b', 1, 'life2')
  a.done()
  a.end(old, 2, { left: true })
  t.deepEqual([a.dial.keeps('b'), a.done().includes('forget b')], [true, false])
  t.end()
})

test('dials an address of a service name again when its host is back in another life', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:service'], 0)
  const old = a.dialled('m:1')
  a.meet(old, 'b', 0)
  a.end(old, 1)
  a.dial.tick(500)
  a.meet(a.dialled('m:2'), 'b', 500, 'life2')
  a.dial.tick(2_000)
  t.deepEqual(a.resolvedToTry(['m:1', 'm:2']), ['m:1'], 'another host may have the old address')
  t.end()
})

test('goes on keeping a host that is back behind a service name when a late dial for it reaches another host', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:service'], 0)
  const old = a.dialled('m:1')
  a.meet(old, 'b', 0)
  a.end(old, 1)
  a.dial.tick(500)
  const late = a.dialled('m:1')
  a.dial.tick(2_000)
  a.meet(a.dialled('m:2'), 'b', 2_000, 'life2')
  a.meet(late, 'c', 2_001)
  t.deepEqual([a.dial.keeps('b'), a.dial.keeps('c')], [true, true])
  t.end()
})

test('reserves no room under peersMax for a host that left', (t) => {
  t.doesNotThrow(() => afterLeave({ peersMax: 1 }).accept())
  t.end()
})

/** Lets the last dial reach the node itself. */
function mirror(record: Record, now: number, resolved: string | null = null): void {
  record.end(record.dialled(resolved), now, { mirrored: true, error: new Error('self') })
}

test('dials an address again that leads to the node itself, and stops expecting it after four times', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:service'], 0)
  for (let now = 1_000; now <= 4_000; now += 1_000) {
    mirror(a, now)
    a.dial.tick(now + 500)
  }
  t.deepEqual(a.done(), [
    'expect m:service',
    'dial m:service',
    'back off from m:service: 200 ms, 1',
    'dial m:service',
    'back off from m:service: 200 ms, 2',
    'dial m:service',
    'back off from m:service: 200 ms, 3',
    'dial m:service',
    'forget m:service',
    'back off from m:service: 200 ms, 4',
    'dial m:service'
  ])
  a.meet(a.dialled(), 'b', 5_000)
  t.deepEqual(a.done(), ['expect b', 'forget m:service', 'say 5: 1 kept'], 'until a host answers there')
  t.end()
})

test('skips the addresses of a known host that lead to the node itself', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:a', 'm:b'], 0)
  mirror(a, 1)
  a.dial.tick(300)
  a.meet(a.dialled(), 'b', 301)
  a.done()
  for (const link of [2, 3]) {
    a.end(a.links.at(-1) as never, link * 10_000)
    a.dial.tick(link * 10_000 + 1_000)
    a.meet(a.dialled(), 'b', link * 10_000 + 1_001)
  }
  t.deepEqual(a.done().filter((act) => act.startsWith('dial')), ['dial m:b', 'dial m:b'])
  t.end()
})

test('dials a known host at its service name and its advertised address, although the name first led to the node itself', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:service'], 0)
  mirror(a, 1)
  a.dial.tick(300)
  const link = a.dialled()
  a.meet(link, 'b', 301)
  a.dial.hear(link, { choice: 0, keeps: true, uris: ['m:b'] }, 301)
  a.done()
  a.end(link, 1_000)
  for (let now = 2_000; now < 4_000; now += 1_000) {
    a.dial.tick(now)
    a.dial.failed(a.calls.at(-1) as never, null, now)
  }
  t.deepEqual(a.done().filter((act) => act.startsWith('dial')).sort(), ['dial m:b', 'dial m:service'])
  t.end()
})

test('finds each host behind a service name once, and skips the node itself', (t) => {
  const a = new Record('a')
  const resolvedUris = ['m:1', 'm:2', 'm:3', 'm:4']
  a.dial.connect(['m:service'], 0)
  t.deepEqual(a.resolvedToTry(resolvedUris), resolvedUris)
  mirror(a, 1, 'm:1')
  a.dial.tick(300)
  t.deepEqual(a.resolvedToTry(resolvedUris), ['m:2', 'm:3', 'm:4'])
  const first = a.dialled('m:3')
  a.meet(first, 'c', 301)
  a.dial.tick(1_301)
  t.deepEqual(a.resolvedToTry(resolvedUris), ['m:2', 'm:4'])
  a.meet(a.dialled('m:2'), 'b', 1_302)
  t.deepEqual(a.resolvedToTry(resolvedUris), ['m:4'], 'the next at once')
  a.meet(a.dialled('m:4'), 'c', 1_303)
  t.deepEqual([a.resolvedToTry(resolvedUris), a.dial.hosts()], [[], ['c', 'b']], 'a host may have two addresses')
  a.dial.answered(first, 1_304)
  a.done()
  a.skip(1_304)
  t.deepEqual([a.done(), a.dial.deadlineAt], [[], 1_304 + limits.backoffMsMax], 'and again later, as more may come')
  t.end()
})

test('stops keeping a host when its service name leads only to others, and finds it when it is back', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:service'], 0)
  const first = a.dialled('m:1')
  a.meet(first, 'b', 0)
  a.dial.hear(first, { choice: 0, keeps: true, uris: [] }, 0)
  a.dial.tick(1_000)
  a.meet(a.dialled('m:2'), 'c', 1_000)
  t.deepEqual(a.resolvedToTry(['m:1', 'm:2']), [])
  a.skip(1_000)
  a.end(first, 20_000)
  a.dial.tick(20_300)
  t.deepEqual(a.resolvedToTry(['m:2']), [])
  a.done()
  a.skip(20_301)
  t.deepEqual(a.done(), ['forget b', 'disconnect b'])
  a.dial.tick(60_000)
  t.deepEqual(a.resolvedToTry(['m:1', 'm:2']), ['m:1'])
  a.meet(a.dialled('m:1'), 'b', 60_001)
  t.deepEqual([a.dial.keeps('b'), a.dial.keeps('c')], [true, true])
  a.dial.disconnect('b', 70_000)
  a.dial.tick(200_000)
  t.deepEqual([a.dial.keeps('b'), a.dial.deadlineAt], [false, Infinity], 'a disconnected host is not looked for')
  t.end()
})

test('looks for more hosts at an address where several have answered', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:balancer'], 0)
  mirror(a, 1, 'm:balancer')
  a.dial.tick(300)
  t.deepEqual(a.resolvedToTry(['m:balancer']), ['m:balancer'])
  a.meet(a.dialled('m:balancer'), 'b', 301)
  a.dial.tick(1_301)
  t.deepEqual(a.resolvedToTry(['m:balancer']), ['m:balancer'])
  a.meet(a.dialled('m:balancer'), 'c', 1_302)
  t.deepEqual(a.dial.hosts(), ['b', 'c'])
  let dials = 0
  for (let now = 1_303; now < 300_000 && dials < 100; now = a.dial.deadlineAt) {
    a.dial.tick(now)
    const again = a.dialled('m:balancer')
    a.meet(again, 'b', now)
    a.end(again, now)
    dials += 1
  }
  t.ok(dials > 5 && dials < 25, `without new hosts, the dials slow down: ${dials} dials in five minutes`)
  a.dial.tick(400_000)
  a.meet(a.dialled('m:balancer'), 'd', 400_000)
  t.deepEqual(a.dial.hosts(), ['b', 'c', 'd'])
  t.end()
})

test('looks for hosts at a shared address soon when a link falls silent', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:balancer'], 0)
  mirror(a, 1, 'm:balancer')
  a.dial.tick(300)
  const first = a.dialled('m:balancer')
  a.meet(first, 'b', 301)
  a.dial.hear(first, { choice: 0, keeps: true, uris: ['m:b'] }, 301)
  a.dial.tick(1_301)
  a.meet(a.dialled('m:balancer'), 'c', 1_302)
  const seeker = a.dial['dialler'].targets.seeker('m:balancer')
  if (seeker === undefined) return t.fail('others are looked for')
  const now = 60_000
  seeker.dialAt = now + 20_000
  a.dial.silence(first, true, now)
  t.equal(seeker.dialAt, now + 1_000)
  t.end()
})

test('looks for more hosts when another host answers at its own port', (t) => {
  const a = new Record('a')
  a.dial.input({ type: 'listening', uris: ['m:port'] })
  a.dial.connect(['m:port'], 0)
  a.resolvedToTry(['m:port'])
  a.meet(a.dialled('m:port'), 'b', 0)
  a.dial.tick(1_000)
  t.deepEqual(a.resolvedToTry(['m:port']), ['m:port'])
  a.meet(a.dialled('m:port'), 'c', 1_000)
  t.deepEqual(a.dial.hosts(), ['b', 'c'])
  t.end()
})

test('dials the only address of a name three more times, to detect a load balancer', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:service'], 0)
  a.resolvedToTry(['m:1'])
  a.meet(a.dialled('m:1'), 'b', 0)
  let looks = 0
  let now = a.dial.deadlineAt
  for (a.dial.tick(now); a.resolvedToTry(['m:1']).length > 0; a.dial.tick(now)) {
    const again = a.dialled('m:1')
    a.meet(again, 'b', now)
    a.end(again, now)
    looks += 1
    now = a.dial.deadlineAt
  }
  a.skip(now)
  t.deepEqual([looks, a.dial.hosts(), a.dial.deadlineAt], [3, ['b'], now + limits.backoffMsMax], 'and then only looked up')
  t.end()
})

test('dials missing hosts soon when a listening host dials in', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:late'], 0)
  for (let now = 0; now < 60_000; now = a.dial.deadlineAt) {
    a.dial.tick(now)
    const call = a.calls.at(-1)
    if (call !== undefined) a.dial.failed(call, null, now)
  }
  const now = 60_000
  t.ok(a.dial.deadlineAt > now + 5_000, 'it would wait long')
  const link = a.accept(null, now)
  a.meet(link, 'late', now)
  a.dial.hear(link, { choice: 0, keeps: true, uris: [] }, now)
  t.ok(a.dial.deadlineAt > now + 5_000, 'a host that does not listen cannot be the missing one')
  const other = a.accept(null, now)
  a.meet(other, 'other', now)
  a.dial.hear(other, { choice: 0, keeps: true, uris: ['m:elsewhere'] }, now)
  t.ok(a.dial.deadlineAt <= now + limits.backoffMsMin, 'an advertised address proves nothing, so all are dialled')
  t.end()
})

test('dials a silent kept host again, and replaces the old link', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:b'], 0)
  const old = a.dialled()
  a.meet(old, 'b', 0)
  a.dial.hear(old, { choice: 0, keeps: true, uris: [] }, 0)
  a.done()
  a.dial.silence(old, true, 12_000)
  t.deepEqual(a.done(), ['dial m:b'])
  const young = a.dialled()
  a.dial.silence(old, false, 12_100)
  a.dial.silence(old, true, 12_200)
  t.deepEqual(a.done(), [], 'one dial is enough')
  a.meet(young, 'b', 13_000)
  t.deepEqual(a.done(), ['probe 1'])
  a.dial.tick(13_000 + limits.probeMs)
  a.dial.hear(young, { choice: 0, keeps: true, uris: [] }, 16_001)
  t.deepEqual([a.done(), a.dial.link('b')], [['close 1: timeout', 'say 2: 2 kept', 'connect b by 2, moved'], young])
  t.end()
})

test('dials every address in turn, however many do not answer', (t) => {
  const a = new Record('a', {}, () => 0)
  const dead = 100
  for (let i = 0; i < dead; i += 1) a.dial.connect([`m:dead ${i}`], 0)
  a.dial.connect(['m:last'], 0)
  let now = 0
  for (; now < 100_000 && !a.calls.some(({ uri }) => uri === 'm:last'); now = a.dial.deadlineAt) a.dial.tick(now)
  t.ok(now <= Math.ceil((dead + 1) / limits.dialsMax) * limits.dialMs, `after ${now} ms`)
  t.end()
})

test('refuses the second of two hosts with one name when both answer', (t) => {
  const a = new Record('a')
  const [one, two] = [a.accept(), a.accept()]
  a.meet(one, 'b', 0)
  a.meet(two, 'b', 1, 'life2')
  a.done()
  a.dial.answered(one, 2)
  t.deepEqual(a.done(), ['close 2: name'])
  t.end()
})

test('moves an address to the host that now answers there', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:x'], 0)
  const first = a.dialled()
  a.meet(first, 'b', 0)
  a.dial.hear(first, { choice: 0, keeps: false, uris: [] }, 0)
  a.end(first, 1)
  a.dial.tick(1_000)
  a.done()
  a.meet(a.dialled(), 'c', 1_001)
  t.deepEqual(a.done(), ['expect c', 'forget b', 'disconnect b', 'say 2: 2 kept'])
  t.deepEqual([a.dial.keeps('b'), a.dial.keeps('c')], [false, true])
  t.end()
})

test('merges two addresses that lead to one host', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:1'], 0)
  const first = a.dialled()
  a.dial.connect(['m:2'], 0)
  const second = a.dialled()
  a.meet(first, 'b', 1)
  a.meet(second, 'b', 1)
  t.deepEqual([a.dial.addresses('b'), a.dial.hosts()], [['m:1', 'm:2'], ['b']])
  t.end()
})

test('tries the addresses of a host in turn, and doubles the backoff after each round', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:1', 'm:2'], 0)
  for (let i = 0; i < 4; i += 1) {
    const call = a.calls.at(-1)
    if (call !== undefined) a.dial.failed(call, null, i * 1_000)
    a.dial.tick((i + 1) * 1_000)
  }
  t.deepEqual(a.done().slice(1), [
    'dial m:1',
    'back off from m:1: 200 ms, 1',
    'dial m:2',
    'back off from m:1: 200 ms, 2',
    'dial m:1',
    'back off from m:1: 400 ms, 3',
    'dial m:2',
    'back off from m:1: 400 ms, 4',
    'dial m:1'
  ])
  t.end()
})

/** Returns the wait of the last backoff. */
function lastWait(record: Record): number {
  return Number(/: (\d+) ms/.exec(record.done().findLast((act) => act.startsWith('back off')) ?? '')?.[1])
}

/** Fails all dials of host b for `ms`, and then lets b answer. */
function meetAfter(a: Record, ms: number, now: number): { link: Link; now: number } {
  for (let at = now;;) {
    const call = a.calls.at(-1)
    if (call === undefined || call.target.attempt !== call) {
      at = Math.max(at, a.dial.deadlineAt)
      a.dial.tick(at)
    } else if (at < now + ms) {
      a.dial.failed(call, null, at)
    } else {
      const link = a.dialled()
      a.meet(link, 'b', at)
      a.dial.hear(link, { choice: 0, keeps: false, uris: [] }, at)
      return { link, now: at }
    }
  }
}

test('dials soon each time when a host restarts repeatedly', (t) => {
  for (
    const [how, error, livedMs] of [
      ['in good order', null, 20],
      ['by a crash', new GossipError('ERR_CUT', 'cut'), 1_000]
    ] as const
  ) {
    const a = new Record('a', {}, () => 1)
    a.dial.connect(['m:b'], 0)
    let now = 0
    for (let i = 0; i < 20; i += 1) {
      const met = meetAfter(a, 500, now)
      t.ok(met.now - now <= 8 * limits.backoffMsMin, `${met.now - now} ms, ended ${how}`)
      now = met.now + livedMs
      a.end(met.link, now, { error })
    }
  }
  t.end()
})

test('backs off further when links break immediately, and resets the backoff after a stable link', (t) => {
  const a = new Record('a', {}, () => 1)
  a.dial.connect(['m:b'], 0)
  let now = 0
  for (let i = 0; i < 12; i += 1) {
    const met = meetAfter(a, 0, now)
    now = met.now + 20
    a.end(met.link, now, { error: new GossipError('ERR_CUT', 'cut') })
  }
  t.equal(lastWait(a), limits.backoffMsMax)
  const met = meetAfter(a, 0, now)
  a.end(met.link, met.now + limits.stableMs, { error: new GossipError('ERR_CUT', 'cut') })
  t.equal(lastWait(a), limits.backoffMsMin)
  t.end()
})

test('retries every few seconds when its name is taken, because the other process may end soon', (t) => {
  const a = new Record('a', {}, () => 1)
  a.dial.connect(['m:b'], 0)
  const waits: number[] = []
  for (let i = 0, now = 0; i < 12; i += 1) {
    const met = meetAfter(a, 0, now)
    now = met.now + 5
    a.end(met.link, now, { error: new GossipError('ERR_NAME', 'taken') })
    waits.push(lastWait(a))
  }
  t.deepEqual(waits, [200, 400, 800, 1_600, ...Array.from({ length: 8 }, () => 3_200)])
  t.end()
})

test('waits a random time below a bound that doubles up to backoffMsMax', (t) => {
  const highest = new Backoff({ backoffMsMin: 100, backoffMsMax: 1_000 }, () => 1)
  t.deepEqual(Array.from({ length: 6 }, () => highest.next(1)), [100, 200, 400, 800, 1_000, 1_000])
  highest.reset()
  t.equal(highest.next(1), 100)
  const lowest = new Backoff({ backoffMsMin: 100, backoffMsMax: 1_000 }, () => 0)
  t.deepEqual(Array.from({ length: 3 }, () => lowest.next(1)), [0, 0, 0])
  const odd = new Backoff({ backoffMsMin: 100, backoffMsMax: 1_000 }, () => 0.123_456)
  t.deepEqual(Array.from({ length: 4 }, () => odd.next(1)), [13, 25, 50, 99], 'in whole milliseconds')
  const tired = new Backoff(limits, () => 1)
  for (let i = 0; i < 5_000; i += 1) tired.next(1)
  t.equal(tired.next(1), limits.backoffMsMax, 'and after thousands of failures as well')
  t.end()
})

/** Creates a ring with chords, in which each host keeps three others. */
function network(size: number): { world: World; parties: Party[]; start: (i: number, life: string) => void } {
  const chance = new Chance(7)
  const clock = new VirtualClock()
  const world = new World(clock, () => chance.next(), 20)
  const parties: Party[] = []
  const start = (i: number, life: string): void => {
    const party = new Party(world, `host ${i}`, life, `m:${i}`)
    parties[i] = party
    for (const step of [1, 2, 5]) party.handle({ type: 'connect', uris: [`m:${(i + step) % size}`] })
  }
  for (let i = 0; i < size; i += 1) start(i, 'life1')
  clock.run(30_000)
  return { world, parties, start }
}

function links(parties: readonly Party[]): number {
  return parties.reduce((sum, { ends }) => sum + ends.size, 0) / 2
}

/** Returns the highest number of dials in any 100 ms. */
function peak(dialledAt: readonly number[]): number {
  const sorted = [...dialledAt].sort((a, b) => a - b)
  return Math.max(0, ...sorted.map((at, i) => sorted.findIndex((other, j) => j >= i && other > at + 100) - i))
}

test('heals after a partition of two minutes, without a burst of dials', (t) => {
  const size = 40
  const { world, parties } = network(size)
  t.equal(links(parties), 3 * size, 'all are linked')
  const half = parties.slice(0, size / 2)
  const cut = [...world.wires].filter(({ left, right }) => half.includes(left.party) !== half.includes(right.party))
  for (const party of half) world.cut.add(party)
  for (const wire of cut) wire.die(1, 1)
  world.dialledAt.length = 0
  world.clock.run(120_000)
  const during = world.dialledAt.length
  world.cut.clear()
  world.dialledAt.length = 0
  const healedAt = world.clock.now()
  while (links(parties) < 3 * size && world.clock.now() < healedAt + 120_000) world.clock.run(100)
  const ms = world.clock.now() - healedAt
  t.equal(links(parties), 3 * size, `all are linked again after ${ms} ms`)
  t.ok(ms <= limits.backoffMsMax + limits.dialMs + 1_000, 'no later than the longest wait and a dial')
  t.ok(during <= cut.length * 20, `${during} dials in the two minutes, for ${cut.length} links`)
  t.ok(world.dialledAt.length <= 3 * cut.length, `${world.dialledAt.length} to heal`)
  t.ok(peak(world.dialledAt) <= cut.length / 3, `at most ${peak(world.dialledAt)} in a tenth of a second`)
  t.end()
})

test('dials each link little more than once when all hosts restart together', (t) => {
  const size = 40
  const { world, parties, start } = network(size)
  for (const party of [...parties]) party.crash(1)
  world.clock.run(10)
  world.dialledAt.length = 0
  parties.forEach((_, i) => start(i, 'life2'))
  world.clock.run(5_000)
  t.equal(links(parties), 3 * size)
  t.ok(world.dialledAt.length <= 3 * size * 1.5, `${world.dialledAt.length} dials for ${3 * size} links`)
  t.end()
})

test('spreads the dials over time when a host that all others keep restarts', (t) => {
  const chance = new Chance(3)
  const clock = new VirtualClock()
  const world = new World(clock, () => chance.next(), 5)
  let hub = new Party(world, 'hub', 'life1', 'm:hub')
  const spokes = Array.from({ length: 150 }, (_, i) => new Party(world, `spoke ${i}`, 'life1', null))
  for (const spoke of spokes) spoke.handle({ type: 'connect', uris: ['m:hub'] })
  clock.run(20_000)
  t.equal(hub.ends.size, 150)
  hub.crash(1)
  world.dialledAt.length = 0
  clock.run(2_000)
  hub = new Party(world, 'hub', 'life2', 'm:hub')
  const dials = world.dialledAt.length
  world.dialledAt.length = 0
  clock.run(10_000)
  t.equal(hub.ends.size, 150, 'all are back')
  t.ok(dials < 150 * 8, `${dials} dials while it was down for two seconds`)
  t.ok(peak(world.dialledAt) < 30, `at most ${peak(world.dialledAt)} in a tenth of a second`)
  t.end()
})
