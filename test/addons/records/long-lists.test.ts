/**
 * Tests the handles of a list that is too long to scan or index in one turn.
 */
import test from 'tape'
import type { Store } from '../../../index.js'
import { records } from '../../../addons/entries/records.js'
import { hiddenIdentitiesOf } from '../../../lib/host/core/hidden-identities.js'
import { ann, bob, hostOf } from '../signed/hosts.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { storeAt } from '../../support/stores.js'
import { titles } from './lists.js'

const idOf = (i: number): string => `${String(i).padStart(29, '0')}1`

function longList(size: number) {
  const clock = new Clock()
  const store = storeAt(clock, 'ann')
  for (let title = 0; title < size; title += 1) store.register(`todo/${idOf(title)}`).write({ title, isDone: title === size - 1 })
  return { clock, list: records(store, 'todo/') }
}

test('gets a row at once when the scan has just begun', slow, (t) => {
  const { list } = longList(10_000)
  const wanted = Array.from({ length: 100 }, (_, i) => 101 * i)
  t.deepEqual(wanted.map((i) => list.get(idOf(i))?.['title']), wanted)
  t.end()
})

test("calls a row's subscriber, and resolves its ready, when the scan ends", slow, async (t) => {
  const { clock, list } = longList(10_000)
  const row = list.row(idOf(9_999))
  const heard: unknown[] = []
  row.subscribe(() => heard.push(row.value?.['title']))
  let isReady = false
  const ready = row.ready().finally(() => (isReady = true))
  await new Promise((resolve) => setImmediate(resolve))
  t.equal(isReady, false)
  clock.run(100)
  t.deepEqual([heard, (await ready)?.['title']], [[9_999], 9_999])
})

test('shows no early row in a window before the index has reached it', (t) => {
  const { clock, list } = longList(2_000)
  list.update(idOf(1), { isDone: true })
  const window = list.where('isDone', true).newest(2)
  window.subscribe(() => {})
  list.update(idOf(0), { isDone: true })
  t.equal(titles(window), '1999')
  clock.run(100)
  t.equal(titles(window), '1999 1')
  t.end()
})

test('keeps its array when many rows have come and gone between two reads', (t) => {
  const { list } = longList(3)
  const before = list.value
  for (let i = 0; i < 100; i += 1) list.delete(list.insert({ title: 'passing' }))
  t.equal(list.value, before)
  t.end()
})

function fill(store: Store, prefix: string): void {
  for (let title = 0; title < 3_000; title += 1) store.register(prefix + idOf(title)).write({ title })
}

test('has the rows in a window at its first read when nobody subscribes to it, or no longer', async (t) => {
  const store = storeAt(new Clock(), 'ann')
  for (const prefix of ['list/', 'view/', 'left/']) fill(store, prefix)
  const left = records(store, 'left/').newest(2)
  left.subscribe(() => {})()
  const windows = [records(store, 'list/').newest(2), records(store, 'view/').where('title', 7).newest(2), left]
  t.deepEqual(windows.map(titles), ['2999 2998', '7', '2999 2998'])
})

test('has the count of a view at its first read when nobody subscribes to it', (t) => {
  const store = storeAt(new Clock(), 'ann')
  fill(store, 'list/')
  const { count } = records(store, 'list/').where('title', 7)
  t.deepEqual([count.valueSoFar, count.value], [undefined, 1])
  t.end()
})

test('has the rows in the window of any other list when a ready has resolved', async (t) => {
  const store = storeAt(new Clock(), 'ann')
  for (const prefix of ['early/', 'late/', 'heard/']) fill(store, prefix)
  const early = records(store, 'early/').newest(2)
  early.subscribe(() => {})
  t.deepEqual([records(store, 'short/').value, early.value], [[], []], 'a window with a subscriber does not block')
  await records(store, 'short/').ready()
  records(store, 'heard/').newest(2).subscribe(() => {})
  const windows = [early, records(store, 'late/').newest(2), records(store, 'heard/').newest(2)]
  t.deepEqual(windows.map(titles), ['2999 2998', '2999 2998', '2999 2998'])
})

test("has the rows in an author's window when a timeline is ready, also while a block is applied", slow, async (t) => {
  const store = hostOf(new Clock(), ann)
  fill(store, `${ann.id}/post/`)
  await records(store, 'short/').ready()
  const posts = records(store, `${ann.id}/post/`)
  t.equal(titles(posts.newest(1)), '2999')
  hiddenIdentitiesOf(store.core).replace([ann.id, bob.id])
  t.equal(titles(posts.newest(1)), '')
})
