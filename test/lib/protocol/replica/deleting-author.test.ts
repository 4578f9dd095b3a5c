/**
 * Tests that a deletion gets through to a host that has all the authors that it may have.
 */
import test from 'tape'
import { link } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { storeAt, storesAt } from '../../../support/stores.js'

test('takes a deletion beyond authorsMax when its message also deletes a name that this host never had', (t) => {
  const clock = new Clock()
  const full = storeAt(clock, 'full', { limits: { authorsMax: 2 } })
  const [writer, cleaner] = storesAt(clock, 'writer', 'cleaner')
  full.on('filling', () => {}).register('own').write('text')
  writer.register('held').write('text')
  const unlink = link(full, writer)
  clock.run(1_000)
  unlink()
  writer.register('unknown').write('text')
  link(writer, cleaner)
  clock.run(1_000)
  for (const name of ['unknown', 'held']) cleaner.delete({ kind: 'register', name })
  clock.run(1_000)
  t.equal(full.register('held').value, 'text')
  link(full, cleaner)
  clock.run(1_000)
  t.equal(full.register('held').value, undefined)
  t.end()
})
