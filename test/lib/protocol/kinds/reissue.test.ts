/**
 * Tests that each kind keeps both lines of writes, once each, when a host starts from an old backup.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import { budget, expiringCounter, slidingWindow } from '../../../../addons/entries/kinds.js'
import { storeAt } from '../../../support/stores.js'
import { Pair } from '../lives/pair.js'

type Write = (store: Store) => unknown
/** Writes that the backup has, that only the peer has, and that the restored host makes alone. */
type Story = { writes: [saved: Write, lost: Write, alone: Write]; read: (store: Store) => unknown; expected: unknown }

const kinds = [budget, expiringCounter, slidingWindow]
const [ttl, span] = [{ ttlMs: 3_600_000 }, { spanMs: 3_600_000 }]

function amounts(add: (store: Store, amount: number) => unknown): Story['writes'] {
  return [(store) => add(store, 1), (store) => add(store, 10), (store) => add(store, 100)]
}

const stories: Record<string, Story> = {
  'a counter': {
    writes: amounts((store, amount) => [store.counter('x').increment(3 * amount), store.counter('x').decrement(amount)]),
    read: (store) => store.counter('x').value,
    expected: 222
  },
  'a counter that it then deletes': {
    writes: [
      (store) => store.counter('x').increment(1),
      (store) => store.counter('x').increment(10),
      (store) => {
        store.counter('x').increment(100)
        store.delete({ kind: 'counter', name: 'x' })
      }
    ],
    read: (store) => store.counter('x').value,
    expected: 10
  },
  'a budget': {
    writes: amounts((store, amount) => [store.use(budget, 'x').grant(3 * amount), store.use(budget, 'x').spend(amount)]),
    read: (store) => [store.use(budget, 'x').granted, store.use(budget, 'x').value.left],
    expected: [333, 222]
  },
  'a window': {
    writes: amounts((store, amount) => store.use(slidingWindow, 'x', span).add(amount)),
    read: (store) => store.use(slidingWindow, 'x', span).value,
    expected: 111
  },
  'an expiring counter': {
    writes: amounts((store, amount) => store.use(expiringCounter, 'x', ttl).increment(amount)),
    read: (store) => store.use(expiringCounter, 'x', ttl).value,
    expected: 111
  },
  'a set': {
    writes: [
      (store) => ['kept', 'removed'].map((element) => store.set('x').add(element)),
      (store) => store.set('x').add('lost'),
      (store) => [store.set('x').add('new'), store.set('x').delete('removed')]
    ],
    read: (store) => store.set('x').values().sort(),
    expected: ['kept', 'lost', 'new']
  },
  'a set that it then clears': {
    writes: [
      (store) => store.set('x').add('saved'),
      (store) => store.set('x').add('lost'),
      (store) => [store.set('x').add('cleared'), store.set('x').clear(), store.set('x').add('new')]
    ],
    read: (store) => store.set('x').values().sort(),
    expected: ['lost', 'new']
  }
}

for (const [title, { writes: [saved, lost, alone], read, expected }] of Object.entries(stories)) {
  test(`keeps each write once when a restored host writes ${title}`, (t) => {
    const pair = new Pair()
    const { clock, shelf } = pair
    const peer = storeAt(clock, 'other', { kinds })
    const first = pair.start({ kinds })
    const unlink = link(first, peer)
    saved(first)
    clock.run(300)
    const backup = shelf.copy()
    lost(first)
    clock.run(300)
    unlink()
    shelf.putBack(backup, true)
    const host = pair.start({ kinds })
    alone(host)
    link(host, peer)
    clock.run(1_000)
    t.deepEqual([read(host), read(peer)], [expected, expected])
    t.end()
  })
}
