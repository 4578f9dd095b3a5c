/**
 * Tests that an edit of one field does not cost as much as its row is wide.
 */
import test from 'tape'
import { records } from '../../../addons/entries/records.js'
import { meet } from '../signed/hosts.js'
import { Clock } from '../../support/clock.js'
import { storesAt } from '../../support/stores.js'

/** Counts how often both hosts look up a name while a field is edited and sent, and while the row is deleted. */
function lookupsAt(width: number): { update: number; removal: number } {
  const clock = new Clock()
  const [ann, bob] = storesAt(clock, 'ann', 'bob')
  const [polls, theirs] = [records(ann, 'poll/'), records(bob, 'poll/')]
  const id = polls.insert({ title: 'Lunch?' })
  polls.update(id, Object.fromEntries(Array.from({ length: width }, (_, i) => [`user${i}`, 1])))
  meet(clock, ann, bob)
  let count = 0
  for (const { replica: { nameRules } } of [ann, bob]) {
    const find = nameRules.find.bind(nameRules)
    nameRules.find = (...args) => {
      count += 1
      return find(...args)
    }
  }
  polls.update(id, { user0: 2 })
  meet(clock, ann, bob)
  const update = count
  theirs.delete(id)
  meet(clock, ann, bob)
  return { update, removal: count - update }
}

test('updates a field of a wide row as cheaply as of a narrow one, and deletes the row at linear cost', async (t) => {
  const [narrow, wide] = [lookupsAt(10), lookupsAt(100)]
  t.ok(narrow.update > 0 && wide.update === narrow.update, `${narrow.update} and ${wide.update} lookups for an update`)
  t.ok(wide.removal <= 10 * narrow.removal, `${narrow.removal} and ${wide.removal} lookups for a deletion`)
})
