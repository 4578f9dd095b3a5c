/**
 * Tests that a visitor's rights judge what it does to a set's elements, and not how its store keeps the set small.
 */
import test from 'tape'
import { link, type Rights, type Store } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'
import { fakePeer, refusals, said, values } from '../kinds/sets.js'

/** Each user may add and remove the elements that begin with their name. */
const ownElements = (user: string): Rights => ({
  sets: true,
  relay: false,
  write: ({ element }) => element?.startsWith(user) === true
})

function hubWith(rightsOf: (user: string) => Rights) {
  const clock = new Clock()
  const hub = storeAt(clock, 'hub', { authorize: ({ host }) => rightsOf(host) })
  const visit = (store: Store): () => void => {
    const cut = link(hub, store)
    clock.run(500)
    return cut
  }
  return { clock, hub, visit, refused: refusals(hub) }
}

function churn(store: Store, count: number, pause = (): void => {}): void {
  for (let i = 0; i < count; i += 1) store.set('s').add(`${store.host} ${i}`)
  pause()
  for (let i = 0; i < count; i += 1) {
    store.set('s').delete(`${store.host} ${i}`)
    pause()
  }
}

test('lets a user take back the only element', (t) => {
  const { clock, hub, visit, refused } = hubWith(ownElements)
  const ann = storeAt(clock, 'ann')
  visit(ann)
  churn(ann, 1, () => clock.run(100))
  t.deepEqual([values(hub), refused, ann.doubts()], [[], [], []])
  t.end()
})

test('accepts the add of a visitor that wrote before its first sync, and whose removal was refused', (t) => {
  const { clock, hub, visit } = hubWith(() => ({ sets: true, expire: true, write: ({ action }) => action !== 'remove' }))
  const ann = storeAt(clock, 'ann').on('refused', () => {})
  const add = (store: Store): void => {
    store.set('s').add(store.host, { expire: clock.date() + 3_600_000 })
    clock.run(5_000)
  }
  for (const store of [hub, ann]) add(store)
  visit(ann)
  ann.set('s').delete('ann')
  clock.run(500)
  add(ann)
  t.deepEqual([values(hub), hub.set('s').expire, ann.doubts()], [['ann', 'hub'], ann.set('s').expire, []])
  t.end()
})

test('accepts any number of removals, and stays small, when only visitors write', (t) => {
  const { clock, hub, visit, refused } = hubWith(ownElements)
  hub.set('s').add('stays')
  for (let i = 0; i < 100; i += 1) {
    const user = storeAt(clock, `user${i}`)
    const cut = visit(user)
    churn(user, 2, () => clock.run(100))
    cut()
  }
  t.deepEqual([values(hub), refused], [['stays'], []])
  t.ok(hub.statistics().cells < 70, `${hub.statistics().cells} cells`)
  t.end()
})

for (const read of [true, false]) {
  for (const history of ['a new set', 'elements that the hub has']) {
    test(`accepts offline removals of ${history} from a visitor that may ${read ? '' : 'not '}read`, (t) => {
      const { clock, hub, visit, refused } = hubWith((user) => ({ ...ownElements(user), read }))
      const ann = storeAt(clock, 'ann')
      if (history !== 'a new set') {
        for (let i = 0; i < 100; i += 1) ann.set('s').add(`ann ${i}`)
        visit(ann)()
      }
      churn(ann, 100)
      visit(ann)
      t.deepEqual([values(hub), refused], [[], []])
      t.end()
    })
  }
}

test('accepts an element from any number of visitors that may only add', (t) => {
  const { clock, hub, visit, refused } = hubWith(() => ({ sets: true, relay: false, write: ({ action }) => action === 'add' }))
  for (let i = 0; i < 30; i += 1) {
    const user = storeAt(clock, `user${i}`)
    const cut = visit(user)
    user.set('s').add('tag')
    clock.run(100)
    cut()
  }
  t.deepEqual([values(hub), refused], [['tag'], []])
  t.ok(hub.statistics().cells < 12, `${hub.statistics().cells} cells`)
  t.end()
})

test('accepts a clear only if the visitor may remove each element', (t) => {
  const { clock, hub, visit, refused } = hubWith(ownElements)
  const ann = storeAt(clock, 'ann')
  visit(ann)
  for (const others of [[], ['bob']]) {
    for (const element of others) hub.set('s').add(element)
    ann.set('s').add('ann')
    clock.run(100)
    ann.set('s').clear()
    clock.run(100)
  }
  t.deepEqual([values(hub), refused], [['ann', 'bob'], ['right by us']])
  t.end()
})

test('accepts the later removals of a visitor after one was refused', (t) => {
  const { clock, hub, visit } = hubWith(ownElements)
  const ann = storeAt(clock, 'ann')
  hub.set('s').add('bob')
  for (let i = 0; i < 50; i += 1) ann.set('s').add(`ann ${i}`)
  visit(ann)
  ann.set('s').delete('bob')
  clock.run(500)
  for (let i = 0; i < 50; i += 1) ann.set('s').delete(`ann ${i}`)
  clock.run(500)
  t.deepEqual(values(hub), ['bob'])
  t.end()
})

type Change = [seq: number, part: string, body: unknown]

/** The hub has added `bob` with the seq 1, and adds `later` after the visitor's changes. */
const lies: Record<string, (hub: string) => Change[]> = {
  'a compaction that does not spare the element': (hub) => [[1, '', [0, { [hub]: 1 }, {}]]],
  'a compaction that reaches a later add': (hub) => [[1, '', [0, { [hub]: 9 }, {}, 0, { [hub]: 'B' }]]],
  'a clear that names a later add': (hub) => [[1, '', [0, {}, { [hub]: [2] }]]],
  'an add that removes a later one': (hub) => [[1, '=later', [1, { [hub]: 9 }]]],
  'an add that its own clear has removed': (hub) => [[1, '', [0, { 'eve~1': 9 }, {}]], [2, '=bob', [2, { [hub]: 1 }]]],
  'an add that removes itself': (hub) => [[1, '=bob', [1, { [hub]: 1, 'eve~1': 1 }]]],
  'a clear of the add that has replaced another': (hub) => [[1, '=bob', [1, { [hub]: 1 }]], [2, '', [0, { 'eve~1': 1 }, {}]]]
}

for (const [lie, changesOf] of Object.entries(lies)) {
  test(`refuses ${lie} from a visitor that may only add`, (t) => {
    const { clock, hub, refused } = hubWith(() => ({ sets: true, relay: false, write: ({ action }) => action === 'add' }))
    hub.set('s').add('bob')
    fakePeer(hub, 'eve').say(said('eve~1', 1, ...changesOf(hub.replica.own.id)))
    clock.run(100)
    hub.set('s').add('later')
    t.deepEqual([values(hub), refused], [['bob', 'later'], ['right by us']])
    t.end()
  })
}

test('refuses an add that takes back the earlier one from a visitor that may only add', (t) => {
  const { clock, hub, refused } = hubWith(() => ({ sets: true, relay: false, write: ({ action }) => action === 'add' }))
  const spareFirst = [0, { 'eve~1': 9 }, {}, 0, { 'eve~1': 'B' }]
  fakePeer(hub, 'eve').say(said('eve~1', 1, [1, '=eve', [1, {}]], [2, '', spareFirst], [3, '=eve', [3, {}]]))
  clock.run(100)
  t.deepEqual([values(hub), refused], [['eve'], ['right by us']])
  t.end()
})

test("refuses a clear of the hub's later adds under another writer ID of the hub", (t) => {
  const { clock, hub, refused } = hubWith(() => ({ sets: true, write: () => false }))
  const { id } = hub.replica.own
  hub.set('s').add('bob')
  fakePeer(hub, 'eve').say(said('hub~x', 1, [1, '', [0, { [id]: 9 }, {}, 0, { [id]: 'B' }]]))
  clock.run(100)
  hub.set('s').add('later')
  t.deepEqual([values(hub), refused], [['bob', 'later'], ['right by us']])
  t.end()
})

test('keeps a removal for a peer that is away when a visitor compacts it, and then takes that back', (t) => {
  const { clock, hub, visit } = hubWith((user) => ({ sets: true, write: () => user === 'away' }))
  const away = storeAt(clock, 'away')
  hub.set('s').add('removed')
  visit(away)()
  hub.set('s').delete('removed')
  const eve = fakePeer(hub, 'eve').say(said('eve~1', 1, [1, '', [0, { [hub.replica.own.id]: 2 }, {}]]))
  clock.run(100)
  eve.say({ ...said('eve~1', 1, [2, '', [0, {}, {}]]), s: 1 })
  clock.run(100)
  visit(away)
  t.deepEqual([values(hub), values(away)], [[], []])
  t.end()
})

test('keeps a removal for a peer that is away when a visitor exempts the removed add from its compaction', (t) => {
  const { clock, hub, visit } = hubWith((user) => ({ sets: true, expire: true, write: () => user === 'away' }))
  const [away, start] = [storeAt(clock, 'away'), clock.date()]
  const [expire, removed] = [start + 600_000, { [hub.replica.own.id]: 2 }]
  hub.set('s').add('removed', { expire })
  visit(away)()
  hub.set('s').delete('removed')
  const eve = fakePeer(hub, 'eve').say({ ...said('eve~1', 1, [1, `@${start}.1`, [0, removed, {}, start]]), e: [expire] })
  clock.run(100)
  t.notOk(JSON.stringify(hub.explain('s')).includes('=removed'))
  eve.say({ ...said('eve~1', 1, [2, `@${start}.1`, [0, removed, {}, expire]]), e: [expire], s: 1 })
  eve.say({ ...said('eve~1', 1, [3, `@${start}.1`, [0, { 'eve~1': 1 }, {}, start]]), e: [expire], s: 1 })
  clock.run(100)
  visit(away)
  t.deepEqual([values(hub), values(away)], [[], []])
  t.end()
})

test('keeps a removal for a peer that is away when the compaction of a visitor would reach the removal, but not the add', (t) => {
  const { clock, hub, visit } = hubWith((user) => ({ sets: true, expire: true, write: () => user === 'away' }))
  const [away, start] = [storeAt(clock, 'away'), clock.date()]
  const [expire, later, removed] = [start + 60_000, start + 600_000, { [hub.replica.own.id]: 2 }]
  hub.set('s').add('removed', { expire })
  visit(away)()
  hub.set('s').delete('removed', { expire: later })
  fakePeer(hub, 'eve').say({ ...said('eve~1', 1, [1, `@${start}.1`, [0, removed, {}, expire]]), e: [later] })
  clock.run(100)
  visit(away)
  t.deepEqual([values(hub), values(away)], [[], []])
  t.end()
})

test('keeps a removal for a peer that is away when a visitor says that it has dropped its compaction of a sliding set', (t) => {
  const { clock, hub, visit } = hubWith((user) => ({ sets: true, expire: true, write: () => user === 'away' }))
  const [away, start] = [storeAt(clock, 'away'), clock.date()]
  const [expire, later, removed] = [start + 60_000, start + 600_000, { [hub.replica.own.id]: 2 }]
  hub.set('s').add('removed', { expire })
  visit(away)()
  hub.set('s').delete('removed')
  const eve = fakePeer(hub, 'eve').say({ ...said('eve~1', 1, [1, `@${start}.1`, [0, removed, {}, start]]), e: [expire] })
  clock.run(100)
  hub.set('s').add('stays', { expire: later })
  // It tries that in the same cell, and in that of a later start.
  for (const [i, part] of [`@${start}.1`, `@${expire}.3`].entries())
    eve.say({ ...said('eve~1', 1, [2 + i, part, [0, removed, {}, expire]]), e: [later], s: 1 })
  clock.run(100)
  visit(away)
  t.deepEqual([values(hub), values(away)], [['stays'], ['stays']])
  t.end()
})

test('accepts the compactions of a visitor that has dropped the set and started it again', (t) => {
  const { clock, hub, visit, refused } = hubWith((user) => ({ ...ownElements(user), expire: true }))
  const ann = storeAt(clock, 'ann')
  for (let use = 0; use < 2; use += 1) {
    ann.set('s').add('ann', { expire: clock.date() + 600_000 })
    const cut = visit(ann)
    churn(ann, 40, () => clock.run(10))
    cut()
    for (let i = 0; i < 10; i += 1) {
      hub.set('s').add('hub', { expire: clock.date() + 600_000 })
      clock.run(300_000)
    }
  }
  t.deepEqual([values(hub), refused], [['ann', 'hub'], []])
  t.end()
})

const strangers: Record<string, [Rights, name: string]> = {
  'lacks the right sets': [{ write: () => false }, 's'],
  'may not read the set': [{ sets: true, read: () => false }, 's'],
  'would create the set': [{ sets: true, write: () => false }, 'other']
}

for (const [what, [rights, name]] of Object.entries(strangers)) {
  test(`refuses a clear that removes nothing from a visitor that ${what}`, (t) => {
    const { clock, hub, refused } = hubWith(() => rights)
    hub.on('error', () => {}).set(name).add('bob')
    fakePeer(hub, 'eve').say(said('eve~1', 1, [1, '', [0, {}, {}]]))
    clock.run(100)
    t.deepEqual([refused, hub.statistics().cells], [['right by us'], 1])
    t.end()
  })
}

test('brings back no expired element for a visitor that may not write the set', (t) => {
  const { clock, hub, refused } = hubWith(() => ({ sets: true, write: () => false }))
  const start = clock.date()
  hub.set('s').add('expired', { expire: start + 1_000 })
  clock.run(2_000)
  const expire = start + 60_000
  hub.set('s').add('new', { expire })
  fakePeer(hub, 'eve').say({
    ...said('eve~1', 1, [1, `@${start}.1`, [0, {}, {}]], [2, `@${start}.2=x`, [0, {}]]),
    e: [expire, expire]
  })
  clock.run(100)
  t.deepEqual([values(hub), refused], [['new'], ['right by us', 'right by us']])
  t.end()
})
