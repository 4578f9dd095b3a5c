/**
 * Tests sets that expire and start from empty at one host, while a host that is cut off keeps them alive.
 */
import test from 'tape'
import { link, type Store, type Write } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'
import { fakePeer, kept, said, values } from './sets.js'

const [minute, hour] = [60_000, 3_600_000]

/** The hub adds `old` and `older`. Then it is cut off for some minutes, in which the edge keeps the set alive. */
function split(minutes: number, before = (_hub: Store): void => {}) {
  const clock = new Clock()
  const limits = { pingMs: 10 * minute, timeoutMs: hour }
  const [hub, edge, other] = ['hub', 'edge', 'other'].map((host) => storeAt(clock, host, { limits, audit: false })) as [
    Store,
    Store,
    Store
  ]
  const add = (store: Store, element: string): boolean => store.set('s').add(element, { expire: clock.date() + 5 * minute })
  const cut = link(hub, edge)
  // A host without any peer keeps its expired cells.
  link(hub, other)
  for (const element of ['older', 'old']) add(hub, element)
  clock.run(500)
  cut()
  before(hub)
  for (let left = minutes; left > 0; left -= 2) {
    clock.run(2 * minute)
    add(edge, 'edge')
  }
  const heal = (): string[][] => {
    link(hub, edge)
    clock.run(5_000)
    return [values(hub), values(edge)]
  }
  return { hub, add, heal }
}

const removals: Record<string, (hub: Store, add: (store: Store, element: string) => void) => void> = {
  'deletes its last element': (hub) => hub.set('s').delete('new'),
  'clears it': (hub) => hub.set('s').clear(),
  'deletes it': (hub) => hub.delete({ kind: 'set', name: 's' }),
  'compacts it': (hub, add) => {
    hub.set('s').delete('new')
    for (let i = 0; i < 100; i += 1) {
      add(hub, `${i}`)
      hub.set('s').delete(`${i}`)
    }
  }
}

for (const [what, remove] of Object.entries(removals)) {
  for (const [state, minutes] of [['still holds', 10], ['has dropped', 60]] as const) {
    test(`keeps the old elements when a host that ${state} them starts the set from empty and ${what}`, (t) => {
      const { hub, add, heal } = split(minutes)
      add(hub, 'new')
      t.equal(JSON.stringify(hub.explain('s')).includes('=older'), state === 'still holds')
      remove(hub, add)
      t.deepEqual(values(hub), [])
      t.deepEqual(heal(), [['edge', 'old', 'older'], ['edge', 'old', 'older']])
      t.end()
    })
  }
}

test('keeps elements cleared when their host clears the set again after it has expired', (t) => {
  const { hub, add, heal } = split(10, (store) => store.set('s').clear())
  for (const element of ['new', 'newer']) {
    add(hub, element)
    hub.set('s').clear()
  }
  t.deepEqual(heal(), [['edge'], ['edge']])
  t.end()
})

test('joins the uses of a peer by a span whose cell the hub has overwritten, also under a rule on elements', (t) => {
  for (const how of ['add', 'delete']) {
    const clock = new Clock()
    const rights = { sets: true, expire: true, delete: true, write: ({ element }: Write) => element === 'α' || how === 'delete' }
    const [a, away] = [storeAt(clock, 'α'), storeAt(clock, 'away', { authorize: () => rights })]
    const write = (store: Store, element: string, minutes: number): void => {
      store.set('s').add(element, { expire: clock.date() + minutes * minute })
      if (how === 'delete' && store === a) a.delete({ kind: 'set', name: 's' })
    }
    write(away, 'first', 2)
    write(a, 'α', 5)
    clock.run(4 * minute)
    write(away, 'second', 10)
    clock.run(2 * minute)
    const heard = kept(a)
    write(a, 'α', 5)
    link(a, away)
    clock.run(5_000)
    const expected = how === 'add' ? ['first', 'second', 'α'] : ['first', 'second']
    t.deepEqual([values(a), values(away), away.doubts()], [expected, expected, []], how)
    t.notOk(heard.some(({ part }) => part.startsWith('@')), 'no listener hears of the span')
  }
  t.end()
})

test('erases the cleared elements while it holds those of an ended use', (t) => {
  const { hub, add } = split(10)
  add(hub, 'secret')
  hub.set('s').clear()
  t.notOk(JSON.stringify(hub.explain('s')).includes('secret'))
  t.end()
})

test('fills a set again that was full when it expired, and no further', (t) => {
  const clock = new Clock()
  const set = storeAt(clock, 'α', { limits: { elementsMax: 2 } }).set('s')
  for (const round of [1, 2, 3]) {
    const codes = [1, 2, 3].map((i) => thrown(() => set.add(`${round} ${i}`, { expire: clock.date() + minute })))
    t.deepEqual(codes, [null, null, 'ERR_FULL'])
    clock.run(2 * minute)
  }
  t.end()
})

test('keeps a full set from growing when a peer dates each add after its expiry', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α', { limits: { elementsMax: 2 } })
  const [peer, now] = [fakePeer(store), clock.date()]
  for (const element of ['x', 'y']) store.set('s').add(element, { expire: now + minute })
  for (let seq = 1; seq <= 10; seq += 1)
    peer.say({ ...said('z~1', 1, [seq, `=${seq}`, [seq, {}, now + seq * minute]]), e: [now + (seq + 1) * minute] })
  clock.run(100)
  t.deepEqual(values(store), ['1', 'x', 'y'])
  t.end()
})
