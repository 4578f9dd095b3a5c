/**
 * Plants each bug of mutations/mutations.ts, and checks that its story or history finds it.
 */
import test from 'tape'
import { plant } from '../../sim/plant.js'
import { slow } from '../../support/slow.js'
import { goesWrong, mutations } from './mutations/mutations.js'

for (const { name, foundBy, patches } of mutations) {
  test(`finds the planted bug: ${name}`, slow, async (t) => {
    // stories.test.ts plays each story without a bug.
    if (typeof foundBy === 'number') t.notOk(await goesWrong(foundBy), `seed ${foundBy} passes without the bug`)
    t.teardown(plant(patches))
    t.ok(await goesWrong(foundBy), typeof foundBy === 'number' ? `seed ${foundBy}` : foundBy)
  })
}
