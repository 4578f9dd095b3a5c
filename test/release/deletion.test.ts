/**
 * Plays random histories with deletions, in which some hosts run the released version.
 */
import test from 'tape'
import type * as Main from '../../index.js'
import { deletionHistory } from '../sim/deletions.js'
import { faultsIn, seedsOf, toldOf } from '../sim/seeds.js'
import { forEachRelease } from '../support/released.js'

forEachRelease('deletion beside hosts', (project, version) => {
  test(`deletes exactly, and all hosts go on replicating, when some run ${version}`, async (t) => {
    const { createStore: createOld } = await project.load<typeof Main>('.')
    const seeds = seedsOf(60, 2)
    t.deepEqual(faultsIn(seeds, (seed) => deletionHistory(seed, { createOld, expires: seed % 2 === 0 })), [], toldOf(seeds))
  })
})
