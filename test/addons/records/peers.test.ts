/**
 * Tests what peers see of a list: wrong clocks, default rows, expiry, and what remains of deleted rows.
 */
import test from 'tape'
import { createGossip, createStore, type Store } from '../../../index.js'
import { records } from '../../../addons/entries/records.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Shelf } from '../../../addons/sim/journal.js'
import { Club } from '../private/groups.js'
import { link, meet } from '../signed/hosts.js'
import { Clock } from '../../support/clock.js'
import { codeOf, storeAt, storesAt } from '../../support/stores.js'
import { cellsOf, day, holdsText, titles } from './lists.js'

const listOf = (store: Store) => records(store, 'row/')

for (const days of [365, 0.1, -0.1, -365]) {
  test(`keeps a group's chat in order, with one register a message, when a clock is ${days} days off`, async (t) => {
    const club = await Club.open()
    const pub = club.pub()
    const ann = club.member('ann')
    const bob = club.member('bob')
    const eve = club.member('eve', { now: () => club.clock.date() + days * day }).on('clock', () => {})
    const exchange = (): void => [ann, bob, eve, ann, bob].forEach((member) => club.visit(member, pub))
    let title = 0
    for (const apart of [[ann], [eve], [ann, ann, ann, bob, ann, bob], [eve, eve], [bob]]) {
      for (const member of apart) {
        listOf(member).insert({ title })
        title += 1
        club.clock.run(1_000)
      }
      exchange()
    }
    for (const member of [ann, bob, eve]) t.equal(titles(listOf(member)), '0 1 2 3 4 5 6 7 8 9 10')
    t.equal(ann.names().length, 11)
  })
}

test('keeps the order of rows when a corrected clock makes their host write them again', async (t) => {
  const clock = new Clock()
  let aheadMs = 365 * day
  const ann = storeAt(clock, 'ann')
  const eve = storeAt(clock, 'eve', { now: () => clock.date() + aheadMs })
  for (const title of 'abc') listOf(eve).insert({ title })
  aheadMs = 0
  link(ann, eve)
  clock.run(120_000)
  listOf(ann).insert({ title: 'd' })
  clock.run(1_000)
  for (const store of [ann, eve]) t.equal(titles(listOf(store)), 'a b c d')
})

test('keeps edits, moves and deletions of default rows when a new device inserts those again', async (t) => {
  const clock = new Clock()
  const [ann, bob] = storesAt(clock, 'ann', 'bob')
  const seed = (store: Store) => ['todo', 'doing', 'done'].map((key, time) => listOf(store).insert({ title: key }, { key, time }))
  const [todo = '', doing = '', done = ''] = seed(ann)
  listOf(ann).update(todo, { title: 'backlog' })
  listOf(ann).delete(doing)
  listOf(ann).move(done, { before: todo })
  clock.run(5_000)
  seed(bob)
  meet(clock, ann, bob)
  for (const store of [ann, bob]) t.deepEqual([titles(listOf(store)), holdsText(store, 'doing')], ['done backlog', false])
})

test('deletes an edit that crossed a deletion at its writer or the deleter, and at no other host', async (t) => {
  for (const returning of [0, 1]) {
    const clock = new Clock()
    const stores = storesAt(clock, 'ann', 'bob', 'reader')
    const [ann, bob, reader] = stores
    const id = listOf(ann).insert({ title: 'a' })
    meet(clock, ann, bob)
    listOf(ann).delete(id)
    listOf(bob).update(id, { title: 'secret' })
    listOf(reader)
    for (const index of [1 - returning, returning]) meet(clock, stores[index] as Store, reader)
    t.notOk(holdsText(reader, 'secret'))
    t.deepEqual(cellsOf(reader).filter(({ author }) => author.startsWith('reader')), [])
  }
})

test("keeps this host's edit, but shows nothing, when its row has not arrived yet", async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'ann')
  const list = listOf(store)
  const name = `row/${'1'.repeat(30)}`
  store.register(`${name}.title`).write(['new'])
  clock.run(100)
  t.deepEqual([list.value, list.invalid()], [[], []])
  store.register(name).write({ title: 'old' })
  t.equal(titles(list), 'new')
})

test('deletes the edits of many deleted rows when their list opens', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'ann')
  for (let i = 0; i < 250; i += 1) {
    const name = `row/${String(i).padStart(29, '0')}1`
    for (const one of [name, `${name}.title`]) store.register(one).write(['secret'])
    store.delete({ kind: 'register', name })
  }
  listOf(store)
  clock.run(100)
  t.notOk(holdsText(store, 'secret'))
})

test("reports once, and deletes a deleted row's edit later, when the disk is full", async (t) => {
  const clock = new Clock()
  const shelf = new Shelf(new Chance(1))
  const codes: string[] = []
  const store = storeAt(clock, 'ann', { journal: shelf.open(clock) }).on('error', (error) => codes.push(codeOf(error)))
  const name = `row/${'1'.repeat(30)}`
  for (const one of [name, `${name}.title`]) store.register(one).write(['secret'])
  store.delete({ kind: 'register', name })
  shelf.full = true
  clock.run(100)
  listOf(store)
  clock.run(100)
  t.deepEqual(codes, ['ERR_DISK'])
  shelf.full = false
  clock.run(60_000)
  listOf(store).insert({})
  t.notOk(holdsText(store, 'secret'))
})

test('lets edits last as long as their row when hosts have different default expiries', async (t) => {
  const clock = new Clock()
  const ann = storeAt(clock, 'ann')
  const bob = storeAt(clock, 'bob', { expireDefault: 60_000 })
  const lasting = listOf(ann).insert({ title: 'old' })
  const brief = listOf(bob).insert({ title: 'brief' })
  const extended = listOf(bob).insert({ title: 'extended' })
  link(ann, bob)
  clock.run(1_000)
  listOf(bob).update(lasting, { title: 'new' })
  listOf(ann).update(brief, { title: 'edited' })
  ann.register(`row/${extended}`).extend('never')
  clock.run(70_000)
  t.deepEqual([titles(listOf(ann)), ann.names(`row/${brief}`)], ['new extended', []])
})

test('tells a second store of the same host at once, and goes on when the first closes', async (t) => {
  const gossip = createGossip({ host: 'ann', time: new Clock() })
  const first = createStore({ gossip })
  const second = createStore({ gossip })
  const heard: string[] = []
  for (const store of [first, second]) listOf(store).subscribe(() => heard.push(titles(listOf(store))))
  const id = listOf(first).insert({ title: 'a' })
  await first.close()
  listOf(second).update(id, { title: 'secret' })
  listOf(second).delete(id)
  t.deepEqual([heard, holdsText(second, 'secret')], [['a', 'a', 'secret', ''], false])
})
