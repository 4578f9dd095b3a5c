/**
 * Plays the stories and the random histories of signed stores.
 */
import test from 'tape'
import { find } from '../../sim/mutations.js'
import { signedMutations } from '../../sim/mutations/signed.js'
import { faultsIn, knownSeeds, seedsOf, testOnce, toldOf } from '../../sim/seeds.js'
import { slow, slowAmong } from '../../support/slow.js'
import { signedHistory } from './history.js'
import { stories } from './stories.js'

const optionsOf = slowAmong(stories, [
  'asks seldom when an author equivocates all the time',
  'hands on one signature for 32 changes when their author started for each'
])

for (const [name, story] of Object.entries(stories)) {
  test(name, optionsOf(name), (t) => {
    t.doesNotThrow(() => story())
    t.end()
  })
}

test('keeps every promise when relays lie, authors equivocate and backups are restored', slow, (t) => {
  const seeds = [...knownSeeds(29, 170, 195), ...seedsOf(100)]
  t.deepEqual(faultsIn(seeds, signedHistory), [], toldOf(seeds))
  t.end()
})

for (const mutation of signedMutations) {
  testOnce(`finds the planted bug: ${mutation.name}`, slow, (t) => {
    t.notEqual(find(mutation, 100, signedHistory), null)
    t.end()
  })
}
