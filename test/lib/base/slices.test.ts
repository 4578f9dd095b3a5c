import test from 'tape'
import { atOnce, sliceSteps, type Work } from '../../../lib/base/slices.js'
import { inSlices, slicerIn } from '../../../lib/base/turns.js'
import type { Time } from '../../../lib/base/time.js'

/** A time whose turns the test runs one by one. */
function turns(): Time & { turn(): boolean } {
  const due: (() => void)[] = []
  return {
    now: () => 0,
    soon: (run) => void due.push(run),
    after: () => () => {},
    turn: () => due.splice(0).map((run) => run()).length > 0
  }
}

function* count(steps: number, done: { steps: number }): Work<number> {
  for (let i = 0; i < steps; i += 1) {
    done.steps += 1
    yield 1
  }
  return steps
}

test('finishes short work during the call', async (t) => {
  const done = { steps: 0 }
  const result = inSlices(turns(), count(10, done))
  t.equal(done.steps, 10)
  t.equal(await result, 10)
  t.equal(atOnce(count(3 * sliceSteps, done)), 3 * sliceSteps)
})

test('does one slice in each turn when several jobs share a slicer', async (t) => {
  const [time, long, short] = [turns(), { steps: 0 }, { steps: 0 }]
  const slicer = slicerIn(time)
  const results = Promise.all([slicer.run(count(4 * sliceSteps, long)), slicer.run(count(100, short))])
  t.deepEqual([long.steps, short.steps], [sliceSteps, 0])
  time.turn()
  t.equal(short.steps, 100, 'a short job does not wait for a long one')
  t.ok(long.steps + short.steps <= 2 * sliceSteps)
  while (time.turn());
  t.deepEqual(await results, [4 * sliceSteps, 100])
})

test('rejects one job, and goes on with the others, when its work throws', async (t) => {
  const time = turns()
  const slicer = slicerIn(time)
  function* broken(): Work {
    yield sliceSteps
    throw new Error('broken')
  }
  const results = Promise.allSettled([slicer.run(broken()), slicer.run(count(5, { steps: 0 }))])
  while (time.turn());
  t.deepEqual((await results).map(({ status }) => status), ['rejected', 'fulfilled'])
})

test('lets callbacks go on in turn when their work has used up the slice', (t) => {
  const [time, log] = [turns(), [] as string[]]
  const slicer = slicerIn(time)
  const work = (name: string, left: number): void => {
    log.push(name)
    if (left > 1) slicer.spend(sliceSteps / 2, () => work(name, left - 1))
  }
  work('a', 4)
  work('b', 3)
  while (log.push('|') && time.turn());
  t.equal(log.join('').replace(/\|+$/, ''), 'aab|ab|ab')
  t.end()
})

test('leaves a turn to other tasks when one piece of work took two slices', (t) => {
  const [time, log] = [turns(), [] as string[]]
  slicerIn(time).spend(10 * sliceSteps, () => log.push('next'))
  while (log.push('|') && time.turn());
  t.equal(log.join('').replace(/\|+$/, ''), '||next')
  t.end()
})
