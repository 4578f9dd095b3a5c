/**
 * Tests what a store does just after a large set was cleared.
 */
import pull from 'pull-stream'
import test from 'tape'
import { createBus, link, type Store } from '../../../../index.js'
import { together } from '../../../../lib/host/store/dry-run.js'
import { budget } from '../../../../addons/kinds/budget/budget.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'
import { slow } from '../../../support/slow.js'

const size = 3_000

function fill(store: Store, prefix: string, count = size): void {
  for (let i = 0; i < count; i += 1) store.set('s').add(`${prefix}${i}`)
}

/** Returns two stores just after `a` has cleared a set that had filled its share. */
function clearedAtShare(clock: Clock): [Store, Store] {
  const a = storeAt(clock, 'a', { kinds: [budget], limits: { authorBytesMax: 1_000_000 } })
  const b = storeAt(clock, 'b', { kinds: [budget] })
  a.counter('calls').increment()
  a.use(budget, 'credit').grant(100)
  if (thrown(() => fill(a, 'a')) !== 'ERR_FULL') throw new Error('the set has not filled the share')
  link(a, b)
  clock.run(100)
  fill(b, 'b', 2_000)
  clock.run(100)
  a.set('s').clear()
  return [a, b]
}

test('takes a write after a clear when the set had filled the share of its author', slow, (t) => {
  const clock = new Clock()
  const [a, b] = clearedAtShare(clock)
  a.set('s').add('new')
  clock.run(100)
  t.deepEqual([a.set('s').values(), b.set('s').values(), a.statistics().cells], [['new'], ['new'], 4])
  t.end()
})

test('takes an event after a clear when the set had filled the share of its author', slow, (t) => {
  const [a] = clearedAtShare(new Clock())
  t.equal(thrown(() => createBus({ gossip: a.core }).emit('cleared', 'x'.repeat(2_000))), null)
  t.end()
})

test('hands over a budget after a clear when the set had filled the share of its author', slow, (t) => {
  const clock = new Clock()
  const [a, b] = clearedAtShare(clock)
  void a.close({ leave: true })
  clock.run(2_000)
  t.equal(b.use(budget, 'credit').available, 100)
  t.end()
})

test('takes a batch after a clear when the set was full', (t) => {
  const store = storeAt(new Clock(), 'a', { limits: { elementsMax: size } })
  fill(store, 'old')
  store.set('s').clear()
  together(store, () => fill(store, 'new', 2_000))
  t.equal(store.set('s').size, 2_000)
  t.equal(thrown(() => together(store, () => fill(store, 'more', 1_001))), 'ERR_FULL')
  t.equal(store.set('s').size, 2_000)
  t.end()
})

test('sends no cleared element to a peer', (t) => {
  const clock = new Clock()
  const frames: unknown[] = []
  const [a, b] = [storeAt(clock, 'a', { debug: (...parts: unknown[]) => void frames.push(parts) }), storeAt(clock, 'b')]
  link(a, b)
  clock.run(100)
  fill(a, 'secret', 10_000)
  a.set('s').clear()
  a.set('s').add('kept')
  clock.run(100)
  t.deepEqual(['secret', 'kept'].map((text) => JSON.stringify(frames).includes(text)), [false, true])
  t.deepEqual([b.set('s').values(), b.coherent], [['kept'], true])
  t.end()
})

test('exports no element of a deleted set', async (t) => {
  const store = storeAt(new Clock(), 'a')
  fill(store, 'secret')
  store.delete({ kind: 'set', name: 's' })
  let text = ''
  await store.exportTo(pull.drain((chunk: string) => void (text += chunk)))
  t.deepEqual([text.includes('secret'), text.includes('"name":"s"')], [false, true])
})
