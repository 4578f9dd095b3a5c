/**
 * Tests `timeOf`.
 */
import test from 'tape'
import { records, timeOf } from '../../../addons/entries/records.js'
import { Clock } from '../../support/clock.js'
import { refuses } from '../../support/thrown.js'
import { ann, hostOf } from '../signed/hosts.js'

test("returns the writer's time of a row, or the given time of a keyed row, and refuses other text", async (t) => {
  const clock = new Clock()
  const posts = records(hostOf(clock, ann), 'post/')
  t.deepEqual([posts.insert({}), posts.insert({}, { key: 'old', time: 1_234 })].map(timeOf), [clock.date(), 1_234])
  for (const text of ['', 'f'.repeat(40), ann.id]) refuses(t, () => timeOf(text), 'ERR_OPTION', text)
})
