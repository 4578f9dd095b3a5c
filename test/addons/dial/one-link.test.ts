/**
 * Tests that `Dial` keeps one link per pair of hosts, step by step and in thousands of random
 * rounds.
 */
import test from 'tape'
import { limits } from '../../../lib/base/limits.js'
import { dialMutations } from './mutations.js'
import { runLeaveRound } from './leave-round.js'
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

test(`keeps and expects a host again when it is back after leaving, in ${leaveRounds} rounds from seed ${from}`, slow, (t) => {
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
