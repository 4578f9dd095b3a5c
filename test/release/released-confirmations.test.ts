/**
 * Plays histories of confirmations in two frames, in which about half of the hosts run a released version.
 */
import test from 'tape'
import type * as Main from '../../index.js'
import { seedsOf, toldOf } from '../sim/seeds.js'
import { shortConfirmationsHistory } from '../sim/short-confirmations.js'
import { forEachRelease } from '../support/released.js'

forEachRelease('confirmations with hosts', (project, version) => {
  test(`confirms each write in time, and none too early, when peers run ${version}`, async (t) => {
    const { createStore } = await project.load<typeof Main>('.')
    const seeds = seedsOf(100)
    const faults: string[] = []
    for (const seed of seeds)
      for (const fault of await shortConfirmationsHistory(seed, createStore)) faults.push(`seed ${seed}: ${fault}`)
    t.deepEqual(faults, [], toldOf(seeds))
  })
})
