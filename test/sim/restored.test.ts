/**
 * Plays random histories of backups, copies and imports, and checks that they find the planted bugs.
 */
import test from 'tape'
import { slow } from '../support/slow.js'
import { importersHistory } from './importers.js'
import { find } from './mutations.js'
import { restoreMutations } from './mutations/restore.js'
import { restoredHistory } from './restored.js'
import { faultsIn, seedsOf, testOnce, toldOf } from './seeds.js'

const sorts = {
  'journals are put back, copied and exported': {},
  'exports and changes pass through hosts without timelines': { older: true },
  'a host that is told of its restore first meets a peer that knows nothing': { told: true },
  'journals move to other disks, and restart there before they meet a peer': { moves: true }
}

for (const [when, options] of Object.entries(sorts)) {
  test(`counts each write once when ${when}`, slow, (t) => {
    const seeds = seedsOf(200)
    t.deepEqual(faultsIn(seeds, (seed) => restoredHistory(seed, options)), [], toldOf(seeds))
    t.end()
  })
}

test('syncs restarted hosts when they have imported unconfirmed writes of each other', (t) => {
  const seeds = seedsOf(300)
  t.deepEqual(faultsIn(seeds, importersHistory), [], toldOf(seeds))
  t.end()
})

for (const mutation of restoreMutations) {
  testOnce(`finds the planted bug: ${mutation.name}`, (t) => {
    const play = (
      seed: number
    ): string[] => (mutation.imports ? importersHistory(seed) : restoredHistory(seed, mutation.restored))
    const found = find(mutation, 600, play)
    t.ok(typeof found === 'number' && play(found).length === 0, `seed ${found} fails only with the bug`)
    t.end()
  })
}
