/**
 * Tests sets that expire and start from empty at one host, while a host that is cut off keeps them alive.
 */
import test from 'tape'
import { link, type Store, type Write } from '../../../../index.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { placeCellsMax } from '../../../../lib/protocol/kinds/set.js'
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

/** A laptop adds `offline`, which only `keeper` receives. It drops the set, and gets the other elements back from the hub. */
function partialReturn(restarts: boolean) {
  const [clock, shelf] = [new Clock(), new Shelf(new Chance(1))]
  const options = { limits: { pingMs: 10 * minute, timeoutMs: hour, elementsMax: 400 }, audit: false }
  const start = (): Store => storeAt(clock, 'laptop', { ...options, journal: shelf.open(clock) })
  const [hub, keeper] = [storeAt(clock, 'hub', options), storeAt(clock, 'keeper', options)]
  const add = (store: Store, element: string): boolean => store.set('s').add(element, { expire: clock.date() + 20 * minute })
  const meet = (a: Store, b: Store): void => {
    const cut = link(a, b)
    clock.run(5_000)
    cut()
  }
  const churn = (store: Store, count: number): void => {
    for (let i = 0; i < count; i += 1) {
      add(store, `${i}`)
      store.set('s').delete(`${i}`)
    }
  }
  let laptop = start()
  add(hub, 'hub')
  meet(laptop, hub)
  add(laptop, 'offline')
  meet(laptop, keeper)
  // A host without any peer keeps its expired cells.
  const cut = link(laptop, storeAt(clock, 'other', options))
  for (let i = 0; i < 4; i += 1) {
    clock.run(15 * minute)
    for (const store of [hub, keeper]) add(store, store.host)
  }
  cut()
  meet(laptop, hub)
  if (restarts) {
    void laptop.close()
    clock.run(5_000)
    laptop = start()
  }
  return { clock, hub, keeper, laptop, meet, churn }
}

for (const restarts of [false, true]) {
  test(`keeps an element when a host that has dropped it gets the others back, ${restarts ? 'restarts, ' : ''}and deletes many`, (t) => {
    const { keeper, laptop, meet, churn } = partialReturn(restarts)
    t.deepEqual(values(laptop), ['hub'])
    churn(laptop, 199)
    meet(laptop, keeper)
    t.deepEqual(values(keeper), ['hub', 'keeper', 'offline'])
    t.end()
  })
}

test('keeps the cells of a set bounded at a host that has dropped it and got it back', (t) => {
  const { laptop, churn } = partialReturn(false)
  churn(laptop, 2_000)
  t.ok(laptop.statistics().cells < 400, `${laptop.statistics().cells} cells`)
  t.end()
})

test('compacts a set that is older than a new host, also after that host has dropped other names', (t) => {
  const { clock, hub, churn } = partialReturn(false)
  const fresh = storeAt(clock, 'fresh', { limits: { pingMs: 10 * minute, timeoutMs: hour } })
  link(fresh, hub)
  clock.run(5_000)
  fresh.set('s').extend(clock.date() + 2 * hour)
  fresh.counter('n').increment(1, { expire: clock.date() + minute })
  clock.run(hour)
  churn(fresh, 100)
  t.ok(fresh.statistics().cells < 40, `${fresh.statistics().cells} cells`)
  t.end()
})

test('compacts a set after a restart when it has dropped only other names', (t) => {
  const [clock, shelf] = [new Clock(), new Shelf(new Chance(1))]
  const first = storeAt(clock, 'α', { journal: shelf.open(clock) })
  first.set('s').add('stays', { expire: clock.date() + 24 * hour })
  first.counter('n').increment(1, { expire: clock.date() + minute })
  clock.run(hour)
  void first.close()
  clock.run(5_000)
  const store = storeAt(clock, 'α', { journal: shelf.open(clock) })
  for (let i = 0; i < 100; i += 1) {
    store.set('s').add(`${i}`)
    store.set('s').delete(`${i}`)
  }
  t.ok(store.statistics().cells < 40, `${store.statistics().cells} cells`)
  t.end()
})

test('keeps elements cleared when their host clears the set again after it has expired', (t) => {
  const { hub, add, heal } = split(10, (store) => store.set('s').clear())
  for (const element of ['new', 'newer']) {
    add(hub, element)
    hub.set('s').clear()
  }
  t.deepEqual(heal(), [['edge'], ['edge']])
  t.end()
})

type Edit = (store: Store, add: (store: Store, element: string) => void) => void

const firstRemovals: Record<string, Edit> = {
  'removed it': (store) => store.set('s').delete('x'),
  'cleared the set': (store) => store.set('s').clear()
}

const rewrites: Record<string, Edit> = {
  ...removals,
  'adds and removes the same element': (store, add) => {
    add(store, 'x')
    store.set('s').delete('x')
  }
}

for (const [first, remove] of Object.entries(firstRemovals)) {
  test(`keeps an element removed when the host that ${first} forgets the set, and a third host has missed that`, (t) => {
    for (const [what, rewrite] of Object.entries(rewrites)) {
      for (const adder of ['hub', 'ann']) {
        const clock = new Clock()
        const options = { limits: { pingMs: 10 * minute, timeoutMs: hour }, audit: false }
        const [hub, ann, away] = [storeAt(clock, 'hub', options), storeAt(clock, 'ann', options), storeAt(clock, 'away', options)]
        const add = (store: Store, element: string): boolean =>
          store.set('s').add(element, { expire: clock.date() + 20 * minute })
        const meet = (...guests: Store[]): void => {
          const cuts = guests.map((guest) => link(hub, guest))
          clock.run(5_000)
          for (const cut of cuts) cut()
        }
        add(adder === 'hub' ? hub : ann, 'x')
        meet(ann, away)
        remove(ann, add)
        meet(ann)
        // A host without any peer keeps its expired cells.
        link(ann, storeAt(clock, 'other', options))
        for (let i = 0; i < 4; i += 1) {
          clock.run(15 * minute)
          for (const store of [hub, away]) add(store, store.host)
        }
        add(ann, 'new')
        rewrite(ann, add)
        ann.set('s').delete('new')
        meet(ann)
        meet(ann, away)
        t.deepEqual([hub, ann, away].map((store) => values(store)), Array(3).fill(['away', 'hub']), `${adder} adds, ann ${what}`)
      }
    }
    t.end()
  })
}

test('removes an element that its host has added in two uses which were joined later', (t) => {
  const { hub, add, heal } = split(10)
  add(hub, 'old')
  heal()
  t.ok(hub.set('s').delete('old'))
  t.deepEqual(heal(), [['edge', 'older'], ['edge', 'older']])
  t.end()
})

test('repeats an add in silence, and in the same cell, after a peer has shown that the set began earlier', (t) => {
  const clock = new Clock()
  const [hub, page] = [storeAt(clock, 'hub'), storeAt(clock, 'page')]
  const add = (store: Store): void => {
    store.set('s').add(store.host, { expire: clock.date() + hour })
    clock.run(1_000)
  }
  for (const store of [hub, page]) add(store)
  link(hub, page)
  clock.run(1_000)
  const heard = [kept(hub), kept(page)]
  add(page)
  t.deepEqual([heard, hub.statistics().cells, hub.set('s').expire], [[[], []], 2, page.set('s').expire])
  t.end()
})

test('drops the ended uses of a set that gets over a thousand cells a second', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α', { limits: { skewMsMax: 2_000 }, audit: false })
  for (let window = 0; window < 16; window += 1) {
    const expire = clock.date() + 1_000
    for (let i = 0; i < 1_200; i += 1) store.set('s').add(`${i}`, { expire })
    clock.run(1_000)
  }
  t.ok(store.statistics().cells <= 5 * 1_200, `${store.statistics().cells} cells`)
  t.end()
})

test('takes the longest element in an expiring set, and shows listeners its part without a tag', (t) => {
  const clock = new Clock()
  const [a, b] = [storeAt(clock, 'α'), storeAt(clock, 'β')]
  const [heard, element] = [kept(b), `@1.2=${'x'.repeat(250)}`]
  link(a, b)
  a.set('s').add(element, { expire: clock.date() + minute })
  clock.run(500)
  t.deepEqual([values(b), heard.map(({ part }) => part)], [[element], [`=${element}`]])
  t.end()
})

test('refuses the cells of one element by one writer beyond their bound, but not those of another writer', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  const [peer, now] = [fakePeer(store), clock.date()]
  const add = (author: string, number: number, seq: number): unknown =>
    peer.say({ ...said(author, number, [seq, `@${now}.${seq}=x`, [seq, {}]]), e: [now + minute] })
  for (let seq = 1; seq <= placeCellsMax + 1; seq += 1) add('z~1', 1, seq)
  add('y~1', 2, 1)
  clock.run(100)
  t.deepEqual([store.statistics().cells, store.explain('s')[0]?.refused.map(({ code }) => code)], [placeCellsMax + 1, ['share']])
  t.end()
})

test('joins the uses of a peer by the span of an element that was written again later, also under a rule on elements', (t) => {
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
    t.notOk(heard.some(({ part }) => part.startsWith('@')), 'no listener hears of a tag')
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
    peer.say({ ...said('z~1', 1, [seq, `@${now + seq * minute}.${seq}=${seq}`, [seq, {}]]), e: [now + (seq + 1) * minute] })
  clock.run(100)
  t.deepEqual(values(store), ['1', 'x', 'y'])
  t.end()
})
