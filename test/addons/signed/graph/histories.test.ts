/**
 * Plays the random histories of the follow graph, also with planted bugs.
 */
import test from 'tape'
import { find } from '../../../sim/mutations.js'
import { faultsIn, seedsOf, testOnce, toldOf } from '../../../sim/seeds.js'
import { slow } from '../../../support/slow.js'
import { graphHistory, postsAfterLateClaim } from './history.js'
import { graphMutations } from './mutations.js'

test('loses no post and ends with the right feeds when lists change under cuts and crashes', slow, (t) => {
  const seeds = seedsOf(100)
  t.deepEqual(faultsIn(seeds, graphHistory), [], toldOf(seeds))
  t.end()
})

test('believes no claim about a stray whose changes it has stopped fetching', (t) => {
  t.equal(postsAfterLateClaim(), 3)
  t.end()
})

for (const mutation of graphMutations) {
  testOnce(`finds the planted bug: ${mutation.name}`, slow, (t) => {
    t.notEqual(find(mutation, 100, graphHistory), null)
    t.end()
  })
}
