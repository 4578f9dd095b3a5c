/**
 * Tests each limit of writing to a journal at its value and one above.
 */
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'
import { edge } from '../../../support/limits.js'

edge('diskRetryMs', 'a journal that could not be written is tried again after so long, and no sooner', (t) => {
  const clock = new Clock()
  const shelf = new Shelf(new Chance(1), { writeMs: 0.001 })
  const store = storeAt(clock, 'b', { journal: shelf.open(clock), limits: { diskRetryMs: 300 } })
  const turns: string[] = []
  store.on('unwritable', () => turns.push('unwritable')).on('writable', () => turns.push('writable'))
  shelf.full = true
  store.counter('x').increment()
  clock.run(1)
  shelf.full = false
  t.deepEqual([turns, thrown(() => store.counter('x').increment())], [['unwritable'], 'ERR_DISK'])
  clock.run(298)
  t.deepEqual([turns, store.counter('x').value], [['unwritable'], 1])
  clock.run(2)
  t.deepEqual([turns, store.counter('x').increment().value], [['unwritable', 'writable'], 2])
})

edge('scrubMs', 'a journal is scrubbed in the last tenth of 24 times that time after a value was overwritten', (t) => {
  const clock = new Clock()
  let scrubs = 0
  const journal = Object.assign(new Shelf(new Chance(1)).open(clock), { scrub: () => void (scrubs += 1) })
  const register = storeAt(clock, 'a', { journal, limits: { scrubMs: 1_000 } }).register('x')
  register.write(1)
  register.write(2)
  clock.run(24 * 899)
  t.equal(scrubs, 0)
  clock.run(24 * 101)
  t.equal(scrubs, 1)
})

edge('scrubMs', 'a journal is scrubbed in the last tenth of that time after a value was cleared', (t) => {
  const clock = new Clock()
  let scrubs = 0
  const journal = Object.assign(new Shelf(new Chance(1)).open(clock), { scrub: () => void (scrubs += 1) })
  const register = storeAt(clock, 'a', { journal, limits: { scrubMs: 1_000 } }).register('x')
  register.write(1)
  register.clear()
  clock.run(899)
  t.equal(scrubs, 0)
  clock.run(101)
  t.equal(scrubs, 1)
})
