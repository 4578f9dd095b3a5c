/**
 * Plays each sort of random history with hosts that compare even short version vectors by sketches.
 */
import test from 'tape'
import { graphHistory } from '../addons/signed/graph/history.js'
import { keptFollowStories } from '../addons/signed/kept-follow-stories.js'
import { openingHistory } from '../addons/signed/opening-history.js'
import { slow } from '../support/slow.js'
import { checkedNetwork } from './checked-networks.js'
import { plant } from './plant.js'
import { runSchedule } from './schedule.js'
import { faultsIn, seedsOf, testOnce, toldOf } from './seeds.js'
import { sketchesEverywhere } from './sketches-everywhere.js'
import { sorts } from './sorts.js'
import { play } from './waits/history.js'
import { scriptOf } from './waits/script.js'

const allSorts: typeof sorts = {
  ...sorts,
  'follow graphs': graphHistory,
  'networks with every fault': checkedNetwork,
  'waiting stores': (seed) => play(scriptOf(seed, 'stores')),
  'waiting rooms': (seed) => play(scriptOf(seed, 'rooms'))
}

for (const [name, history] of Object.entries(allSorts)) {
  test(`passes the histories of ${name} when vectors are compared by sketches`, slow, async (t) => {
    t.teardown(plant([sketchesEverywhere]))
    const seeds = seedsOf(name === 'signed stores' ? 30 : 10)
    t.comment(toldOf(seeds))
    for (const seed of seeds) t.deepEqual(await history(seed), [], `seed ${seed}`)
  })
}

test('sends no change in an idle reconnect when vectors are compared by sketches', slow, (t) => {
  t.teardown(plant([sketchesEverywhere]))
  const seeds = seedsOf(200)
  const faults = faultsIn(seeds, (seed) => {
    const { faults: found, resent } = runSchedule(seed, { audit: false })
    return resent === 0 ? found : [...found, `${resent} changes were sent again`]
  })
  t.deepEqual(faults, [], toldOf(seeds))
  t.end()
})

const openings = { sketches: [sketchesEverywhere], 'what their sizes choose': [] }

for (const [how, patches] of Object.entries(openings)) {
  test(`loses no post under cuts, blocks and unfollows when sessions open with ${how}`, slow, (t) => {
    t.teardown(plant(patches))
    const seeds = seedsOf(how === 'sketches' ? 60 : 20)
    t.deepEqual(faultsIn(seeds, openingHistory), [], toldOf(seeds))
    t.end()
  })
}

for (const [name, story] of Object.entries(keptFollowStories)) {
  testOnce(name, slow, (t) => {
    t.doesNotThrow(() => story())
    t.end()
  })
}
