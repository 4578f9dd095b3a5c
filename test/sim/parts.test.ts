/**
 * Plays each sort of random history with hosts that compare even short version vectors in parts.
 */
import test from 'tape'
import { signedHistory } from '../signed/history.js'
import { summaryStories } from '../signed/summary-stories.js'
import { slow } from '../support/slow.js'
import { partsEverywhere } from './mutations/parts.js'
import { plant } from './plant.js'
import { runSchedule } from './schedule.js'
import { faultsIn, seedsOf, testOnce, toldOf } from './seeds.js'
import { sorts } from './sorts.js'

for (const [name, history] of Object.entries(sorts)) {
  test(`passes the histories of ${name} when vectors are compared in parts`, slow, async (t) => {
    t.teardown(plant([partsEverywhere]))
    const seeds = seedsOf(10)
    t.comment(toldOf(seeds))
    for (const seed of seeds) t.deepEqual(await history(seed), [], `seed ${seed}`)
  })
}

test('sends no change in an idle reconnect when vectors are compared in parts', slow, (t) => {
  t.teardown(plant([partsEverywhere]))
  const seeds = seedsOf(200)
  const faults = faultsIn(seeds, (seed) => {
    const { faults: found, resent } = runSchedule(seed, { audit: false })
    return resent === 0 ? found : [...found, `${resent} changes were sent again`]
  })
  t.deepEqual(faults, [], toldOf(seeds))
  t.end()
})

test('passes the histories of signed stores when parts follow a summary that differs', slow, (t) => {
  t.teardown(plant([partsEverywhere]))
  const seeds = seedsOf(20)
  t.deepEqual(faultsIn(seeds, signedHistory), [], toldOf(seeds))
  t.end()
})

testOnce('passes the stories of summaries when vectors are compared in parts', slow, (t) => {
  t.teardown(plant([partsEverywhere]))
  for (const [name, story] of Object.entries(summaryStories)) t.doesNotThrow(() => story(), name)
  t.end()
})
