/**
 * Plays the stories and the random histories of signed stores.
 */
import test from 'tape'
import { faultsIn, seedsOf, toldOf } from '../sim/seeds.js'
import { slow } from '../support/slow.js'
import { signedHistory } from './history.js'
import { stories } from './stories.js'

for (const [name, story] of Object.entries(stories)) {
  test(name, (t) => {
    t.doesNotThrow(() => story())
    t.end()
  })
}

test('keeps every promise when relays lie, authors equivocate and backups are restored', slow, (t) => {
  const seeds = seedsOf(200)
  t.deepEqual(faultsIn(seeds, signedHistory), [], toldOf(seeds))
  t.end()
})
