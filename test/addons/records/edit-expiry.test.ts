/**
 * Tests that a row keeps its edits when its expiry rises.
 */
import test from 'tape'
import { link as linkPlain, type Store, type StoreOptions } from '../../../index.js'
import { records } from '../../../addons/entries/records.js'
import { Club } from '../private/groups.js'
import { ann, hostOf, link, meet } from '../signed/hosts.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'
import { refuses } from '../../support/thrown.js'
import { cellsOf, titles } from './lists.js'

const minute = 60_000
const listOf = (store: Store) => records(store, 'list/')
const insertDefault = (store: Store): string => listOf(store).insert({ title: 'Untitled' }, { key: 'first' })

for (const sort of ['plain', 'signed', 'group'] as const) {
  test(`keeps an edit as long as its row in a ${sort} store, when a second device inserts the keyed row later`, async (t) => {
    const club = await Club.open()
    const { clock } = club
    const options: Partial<StoreOptions> = { expireDefault: 30 * minute }
    const [phone, laptop] = ['phone', 'laptop'].map((device) => {
      if (sort === 'signed') return hostOf(clock, ann, { ...options, device })
      return sort === 'group' ? club.member(device, options) : storeAt(clock, device, options)
    }) as [Store, Store]
    const pub = club.pub()
    const lists = [phone, laptop].map(listOf)
    for (const list of lists) list.subscribe(() => {})
    listOf(phone).update(insertDefault(phone), { title: 'Holiday' })
    clock.run(20 * minute)
    insertDefault(laptop)
    if (sort === 'group') { for (const device of [phone, laptop, phone]) club.visit(device, pub) }
    else meet(clock, phone, laptop)
    clock.run(11 * minute)
    t.deepEqual(lists.map(titles), ['Holiday', 'Holiday'])
    clock.run(20 * minute)
    t.deepEqual([phone.names(), laptop.names()], [[], []])
  })
}

test("extends an edit at its row's writer, and at no reader, when the editor is gone", async (t) => {
  const clock = new Clock()
  const [phone, laptop, reader] = ['phone', 'laptop', 'reader'].map((host) => {
    return storeAt(clock, host, { expireDefault: 30 * minute })
  }) as [Store, Store, Store]
  const list = listOf(reader)
  listOf(phone).update(insertDefault(phone), { title: 'Holiday' })
  meet(clock, phone, reader)
  clock.run(20 * minute)
  insertDefault(laptop)
  meet(clock, laptop, reader)
  clock.run(11 * minute)
  t.deepEqual([titles(list), cellsOf(reader).filter(({ author }) => author.startsWith('reader'))], ['Holiday', []])
})

test("stops writing when a fast clock has put a row's expiry beyond this host's horizon", async (t) => {
  const clock = new Clock()
  let changes = 0
  // Each change takes time, as on a real machine.
  const phone = storeAt(clock, 'phone', { expireDefault: 30 * minute, now: () => clock.date() + changes })
  const laptop = storeAt(clock, 'laptop', { now: () => clock.date() + 2_000 })
  const list = listOf(phone)
  const id = insertDefault(phone)
  list.update(id, { title: 'Holiday' })
  laptop.register(`list/${id}`).extend(Number.MAX_SAFE_INTEGER)
  phone.on('change', () => void (changes += 1))
  link(phone, laptop)
  clock.run(40 * minute)
  t.deepEqual([titles(list), changes < 5], ['Holiday', true])
})

for (const sort of ['plain', 'signed', 'group'] as const) {
  test(`renews a row with its edits and its place at every host, when another device extends it in a ${sort} store`, async (t) => {
    const club = await Club.open()
    const { clock } = club
    const [phone, laptop] = ['phone', 'laptop'].map((device) => {
      if (sort === 'signed') return hostOf(clock, ann, { device })
      return sort === 'group' ? club.member(device) : storeAt(clock, device)
    }) as [Store, Store]
    const pub = club.pub()
    const sync = (): void => {
      if (sort === 'group') { for (const device of [phone, laptop, phone]) club.visit(device, pub) }
      else meet(clock, phone, laptop)
    }
    const prefix = sort === 'signed' ? `${ann.id}/ad/` as const : 'ad/'
    const [first, second] = [records(phone, prefix), records(laptop, prefix)]
    const lasting = first.insert({ title: 'lasting' })
    const [renewed = '', ending = ''] = ['a', 'b'].map((title) => first.insert({ title }, { expire: phone.now() + 10 * minute }))
    first.update(renewed, { title: 'renewed' })
    first.move(renewed, { before: lasting })
    sync()
    for (const id of [renewed, lasting]) t.ok(second.extend(id, laptop.now() + 30 * minute))
    const cells = cellsOf(laptop)
    second.extend(renewed, laptop.now() + minute)
    refuses(t, () => second.extend(renewed, '1h' as never), 'ERR_OPTION', 'not a time')
    t.deepEqual(cellsOf(laptop), cells, 'an earlier expiry writes nothing')
    sync()
    clock.run(20 * minute)
    t.deepEqual([titles(first), titles(second)], ['renewed lasting', 'renewed lasting'])
    t.notOk(second.extend(ending, 'never'), 'an expired row is gone')
    clock.run(20 * minute)
    t.deepEqual([titles(first), titles(second)], ['lasting', 'lasting'])
  })
}

test('refuses to renew a row until a time that has passed, such as a span that was meant as one', async (t) => {
  const store = storeAt(new Clock(), 'phone')
  const list = listOf(store)
  const id = list.insert({ title: 'Bike' }, { expire: store.now() + minute })
  refuses(t, () => list.extend(id, store.now() - 1), 'ERR_EXPIRED', 'the time has passed')
  t.equal(list.extend(id, store.now() + 1), true, 'an earlier time that is still ahead is no mistake')
})

for (const when of ['before the list has heard of it', 'ten minutes after it', 'after it, in a list that is opened then']) {
  test(`starts a keyed row afresh, and keeps it editable, when it is inserted again at its expiry: ${when}`, (t) => {
    const clock = new Clock()
    let aheadMs = 0
    const options = { expireDefault: 60 * minute, now: () => clock.date() + aheadMs }
    const [first, other] = [storeAt(clock, 'first', options), storeAt(clock, 'other', options)]
    const id = insertDefault(first)
    listOf(first).update(id, { title: 'Holiday', note: 'old' })
    const cut = linkPlain(first, other)
    clock.run(100)
    cut()
    if (when.startsWith('before')) aheadMs = 61 * minute
    else clock.run(70 * minute)
    const store = when.endsWith('then') ? other : first
    insertDefault(store)
    t.deepEqual(listOf(store).get(id), { id, title: 'Untitled' })
    clock.run(16 * minute)
    listOf(store).update(id, { title: 'Work', note: 'new' })
    t.deepEqual(listOf(store).get(id), { id, title: 'Work', note: 'new' })
    t.end()
  })
}

for (const sort of ['plain', 'signed', 'group'] as const) {
  /** Two devices, which `sync` brings up to date. */
  async function devices(options: Partial<StoreOptions>) {
    const club = await Club.open()
    const { clock } = club
    const [phone, laptop] = ['phone', 'laptop'].map((device) => {
      if (sort === 'signed') return hostOf(clock, ann, { ...options, device })
      return sort === 'group' ? club.member(device, options) : storeAt(clock, device, options)
    }) as [Store, Store]
    const pub = club.pub()
    const sync = (): void => {
      if (sort !== 'group') return void meet(clock, phone, laptop)
      for (const device of [phone, laptop, phone]) club.visit(device, pub)
    }
    for (const store of [phone, laptop]) listOf(store).subscribe(() => {})
    return { clock, phone, laptop, sync, shown: () => [phone, laptop].map((store) => titles(listOf(store))) }
  }

  for (const lateMs of [1, 10 * minute, 20 * minute, 31.5 * minute, 40 * minute]) {
    test(`shows no old edit in a ${sort} store when a keyed row is inserted again ${lateMs} ms after its expiry`, async (t) => {
      const { clock, phone, laptop, sync, shown } = await devices({ expireDefault: 60 * minute })
      const endAt = clock.date() + 60 * minute
      const id = insertDefault(phone)
      sync()
      listOf(laptop).update(id, { title: 'Holiday', note: 'old' })
      sync()
      clock.run(endAt + lateMs - clock.date())
      t.deepEqual(shown(), ['', ''])
      insertDefault(phone)
      sync()
      for (const store of [phone, laptop])
        t.deepEqual([titles(listOf(store)), listOf(store).get(id)?.['note']], ['Untitled', undefined])
      listOf(phone).update(id, { title: 'Work' })
      sync()
      clock.run(50 * minute)
      t.deepEqual([shown(), listOf(laptop).get(id)?.['note']], [['Work', 'Work'], undefined])
    })

    test(`keeps the edits of a row in a ${sort} store when it is kept alive, and a device returns ${lateMs} ms too late`, async (t) => {
      const { clock, phone, laptop, sync, shown } = await devices({ expireDefault: 60 * minute })
      const endAt = clock.date() + 60 * minute
      const id = insertDefault(phone)
      listOf(phone).update(id, { title: 'Holiday', note: 'kept' })
      sync()
      listOf(laptop).extend(id, endAt + 120 * minute)
      clock.run(endAt + lateMs - clock.date())
      t.deepEqual(shown(), ['', 'Holiday'])
      sync()
      t.deepEqual([shown(), listOf(phone).get(id)?.['note']], [['Holiday', 'Holiday'], 'kept'])
    })
  }
}

test('shows no old edit when a keyed row is inserted again at its expiry, and the clock of its editor is behind', (t) => {
  const clock = new Clock()
  const phone = storeAt(clock, 'phone', { expireDefault: 60 * minute })
  const laptop = storeAt(clock, 'laptop', { now: () => clock.date() - 20_000 })
  linkPlain(phone, laptop)
  const id = insertDefault(phone)
  clock.run(100)
  listOf(laptop).update(id, { title: 'Holiday', note: 'old' })
  listOf(laptop).subscribe(() => {})
  clock.run(60 * minute)
  insertDefault(phone)
  clock.run(minute)
  t.deepEqual([phone, laptop].map((store) => listOf(store).value), [[{ id, title: 'Untitled' }], [{ id, title: 'Untitled' }]])
  t.end()
})
