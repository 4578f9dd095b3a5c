/**
 * Tests that records store only what was meant, and read only the positions that they would write.
 */
import test from 'tape'
import { z } from 'zod'
import type { Store } from '../../../index.js'
import { placedField } from '../../../addons/records/format.js'
import { records } from '../../../addons/entries/records.js'
import { ann, hostOf, meet } from '../signed/hosts.js'
import { Clock } from '../../support/clock.js'
import { storeAt, storesAt } from '../../support/stores.js'
import { holdsText, titles } from './lists.js'

const minute = 60_000
const listOf = (store: Store) => records(store, 'list/')

test('lets the later edit win when the earlier one is extended meanwhile', (t) => {
  const clock = new Clock()
  const options = { expireDefault: 30 * minute }
  const [phone, tablet] = [storeAt(clock, 'phone', options), storeAt(clock, 'tablet', options)]
  const list = listOf(phone)
  const id = list.insert({ title: 'Untitled' })
  list.update(id, { title: 'Earlier' })
  meet(clock, phone, tablet)
  listOf(tablet).update(id, { title: 'Later' })
  clock.run(minute)
  phone.register(`list/${id}`).extend(clock.date() + 60 * minute)
  clock.run(minute)
  meet(clock, phone, tablet)
  t.equal(titles(list), 'Later')
  t.end()
})

test('keeps hidden keys when the elements that a schema cuts off must go', (t) => {
  const [store] = storesAt(new Clock(), 'ann')
  const id = listOf(store).insert({ tags: [{ id: 'a', colour: 'red' }, { id: 'b' }, { id: 'c' }] })
  const schema = z.object({ tags: z.array(z.object({ id: z.string() })).transform((tags) => tags.slice(0, 2)) })
  records(store, 'list/', schema).update(id, { tags: [{ id: 'a' }] })
  t.deepEqual(listOf(store).get(id)?.['tags'], [{ id: 'a', colour: 'red' }])
  t.end()
})

test('sorts a row by its ID when its position is no text', (t) => {
  const [store] = storesAt(new Clock(), 'ann')
  const [first] = ['first', 'second'].map((title) => listOf(store).insert({ title }))
  store.register(`list/${first}`).write({ title: 'first', [placedField]: ['f'] })
  t.equal(titles(listOf(store)), 'first second')
  t.end()
})

test('stores no position in a timeline when a keyed row is older than the last one', (t) => {
  const clock = new Clock()
  const store = hostOf(clock, ann)
  const posts = records(store, 'post/')
  posts.insert({ title: 'new' })
  posts.insert({ title: 'imported' }, { key: 'old', time: 1_000, before: null })
  t.notOk(holdsText(store, placedField))
  t.end()
})
