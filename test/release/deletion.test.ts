/**
 * Plays random histories with deletions, in which some hosts run the released version. No value expires, because
 * that version cannot read today's expiring counters and sets (released-expiry.test.ts).
 */
import test from 'tape'
import type * as Main from '../../index.js'
import { deletionHistory } from '../sim/deletions.js'
import { faultsIn, knownSeeds, seedsOf, toldOf } from '../sim/seeds.js'
import { forEachRelease } from '../support/released.js'

forEachRelease('deletion beside hosts', (project, version) => {
  test(`deletes exactly, and all hosts go on replicating, when some run ${version}`, async (t) => {
    const { createStore: createOld } = await project.load<typeof Main>('.')
    const seeds = [...knownSeeds(7), ...seedsOf(60, 2)]
    t.deepEqual(faultsIn(seeds, (seed) => deletionHistory(seed, { createOld })), [], toldOf(seeds))
  })
})
