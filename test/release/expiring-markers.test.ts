/**
 * Deletes names that expire beside hosts of 0.4.0, which read markers but do not extend them.
 */
import test from 'tape'
import type * as Main from '../../index.js'
import { link } from '../../index.js'
import { deletionHistory } from '../sim/deletions.js'
import { faultsIn, seedsOf, testOnce, toldOf } from '../sim/seeds.js'
import { Clock } from '../support/clock.js'
import { forEachRelease } from '../support/released.js'
import { storeAt } from '../support/stores.js'

const minute = 60_000

forEachRelease('expiring markers beside hosts', (project, version) => {
  if (version !== '0.4.0') return

  test(`deletes exactly when names expire and are extended, and some hosts run ${version}`, async (t) => {
    const { createStore: createOld } = await project.load<typeof Main>('.')
    const seeds = seedsOf(60, 2)
    t.deepEqual(
      faultsIn(seeds, (seed) => deletionHistory(seed, { createOld, canOldDelete: true, expires: true })),
      [],
      toldOf(seeds)
    )
  })

  testOnce(`keeps counts deleted without audits when a host of ${version} extends or revives the counter`, async (t) => {
    const { createStore } = await project.load<typeof Main>('.')
    for (const extendsAfter of [0, 10 * minute]) {
      const clock = new Clock()
      const today = storeAt(clock, 'today', { audit: false })
      const old = createStore({ host: 'old', time: clock, now: clock.date, audit: false })
      link(today, old)
      old.counter('votes').increment(10, { expire: clock.date() + minute })
      clock.run(1_000)
      today.delete({ kind: 'counter', name: 'votes' })
      clock.run(1_000 + extendsAfter)
      old.counter('votes').increment(1, { expire: clock.date() + 60 * minute })
      clock.run(50 * minute)
      t.deepEqual([today, old].map((store) => store.counter('votes').value), [1, 1])
      clock.run(50 * minute)
      t.deepEqual([today, old].map((store) => store.statistics().cells), [0, 0])
    }
  })
})
