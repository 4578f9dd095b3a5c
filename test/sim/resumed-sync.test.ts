/**
 * Tests that a resumed sync costs about what is left of it, although overwritten values have left gaps.
 */
import assert from 'node:assert/strict'
import test from 'tape'
import { slow } from '../support/slow.js'
import { group, node, rooms, signed } from './lines/setups.js'
import { packingEverywhere, resumeMutations } from './mutations/resumed-sync.js'
import { plant } from './plant.js'
import { resumesOften, resumeStories } from './resume-stories.js'
import { seedsOf, testOnce } from './seeds.js'
import { sorts } from './sorts.js'

for (const [name, story] of Object.entries(resumeStories)) {
  testOnce(name, name.startsWith('sends only') ? {} : slow, async (t) => {
    await story()
    t.pass()
  })
}

for (const setup of [node, signed, rooms, group]) {
  for (const way of ['downloads', 'uploads']) {
    testOnce(`${way} edited values when each connection carries a fifth of them, in ${setup.name}`, slow, async (t) => {
      await resumesOften(setup, way === 'uploads')
      t.pass()
    })
  }
}

for (const { name, story, patches } of resumeMutations) {
  testOnce(`finds the planted bug: ${name}`, slow, async (t) => {
    t.teardown(plant(patches))
    await assert.rejects(async () => story(), assert.AssertionError)
    t.pass()
  })
}

for (const [name, history] of Object.entries(sorts)) {
  test(`passes the histories of ${name} when even small stores pack their ranges`, slow, async (t) => {
    t.teardown(plant([packingEverywhere]))
    for (const seed of seedsOf(10)) t.deepEqual(await history(seed), [], `seed ${seed}`)
  })
}
