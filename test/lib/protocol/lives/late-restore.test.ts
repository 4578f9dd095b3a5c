/**
 * Tests the warning about a journal that was rolled back without `restored`, when no repair is possible.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import { storeAt } from '../../../support/stores.js'
import { warningsIn } from '../../../support/warnings.js'
import { Pair } from './pair.js'

const cases = [
  ['warns when a rolled-back host meets its lost write after another peer has confirmed it', 1, ['other', 'peer'], false, true],
  [
    'warns when a rolled-back host overwrites its lost write after another peer has confirmed it',
    3,
    ['other', 'peer'],
    false,
    true
  ],
  ['does not warn when a rolled-back host meets its lost write first', 3, ['peer', 'other', 'peer'], false, false],
  ['does not warn when a rolled-back host starts with restored', 3, ['other', 'peer'], true, false]
] as const

for (const [title, writes, order, restored, isWarned] of cases) {
  test(title, async (t) => {
    const warnings = warningsIn(t)
    const pair = new Pair()
    const { clock, shelf, peer } = pair
    const stores = { peer, other: storeAt(clock, 'other') }
    const meet = (host: Store, name: keyof typeof stores): void => {
      const unlink = link(host, stores[name])
      clock.run(120_000)
      unlink()
    }
    pair.run(1, true)
    const backup = shelf.copy()
    pair.run(10, true)
    shelf.putBack(backup, true)
    const host = pair.start({ restored })
    for (let i = 0; i < writes; i += 1) host.counter('n').increment(100)
    for (const name of order) meet(host, name)
    t.equal(warnings.some((text) => /^"host".*old copy.*restored/.test(text)), isWarned)
    t.equal(peer.counter('n').value < 11 + 100 * writes, isWarned, 'a count is lost')
  })
}
