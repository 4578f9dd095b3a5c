/**
 * Tests the lists whose prefix begins with the name of a row.
 */
import test from 'tape'
import type { GossipError } from '../../../index.js'
import { records } from '../../../addons/entries/records.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Shelf } from '../../../addons/sim/journal.js'
import { ann, bob, hostOf, meet } from '../signed/hosts.js'
import { Clock, doneIn } from '../../support/clock.js'
import { storeAt, storesAt } from '../../support/stores.js'
import { holdsText, titles } from './lists.js'

test('deletes the lists under a row at any depth, with their edits, also if the host has never opened them', async (t) => {
  const clock = new Clock()
  const [writer, deleter] = storesAt(clock, 'ann', 'bob')
  const id = records(writer, 'todo/').insert({ title: 'secret' })
  const notes = records(writer, `todo/${id}/note/`)
  const note = notes.insert({ title: 'secret note' })
  notes.update(note, { more: 'secret edit' })
  records(writer, `todo/${id}/note/${note}/reply/`).insert({ title: 'secret reply' })
  meet(clock, writer, deleter)
  t.deepEqual([titles(records(deleter, 'todo/')), titles(notes)], ['secret', 'secret note'])
  records(deleter, 'todo/').delete(id)
  t.false(holdsText(deleter, 'secret'))
  meet(clock, writer, deleter)
  t.deepEqual([titles(notes), holdsText(writer, 'secret')], ['', false])
})

test('erases the edits of hundreds of nested rows before the deletion returns', async (t) => {
  const store = storeAt(new Clock(), 'ann')
  const id = records(store, 'todo/').insert({})
  const notes = records(store, `todo/${id}/note/`)
  for (let i = 0; i < 250; i += 1) notes.update(notes.insert({ title: '' }), { title: 'secret' })
  records(store, 'todo/').delete(id)
  t.false(holdsText(store, 'secret'))
})

test('keeps the lists of other rows, also of a row with the same key, and lists that only mention the row', async (t) => {
  const store = storeAt(new Clock(), 'ann')
  const todos = records(store, 'todo/')
  const [id, other] = [todos.insert({}, { key: 'same' }), todos.insert({})]
  const twin = records(store, 'old/').insert({}, { key: 'same' })
  const lists = [`todo/${other}/note/`, `old/${twin}/note/`, `log/todo/${id}/`].map((prefix) =>
    records(store, prefix as `${string}/`)
  )
  for (const list of lists) list.insert({ title: 'stays' })
  todos.delete(id)
  t.deepEqual(lists.map(titles), ['stays', 'stays', 'stays'])
})

for (const [sort, start] of [['timeline', ''], ["author's list", `${ann.id}/`]] as const) {
  test(`deletes only its own identity's rows under a row of a signed ${sort}`, async (t) => {
    const clock = new Clock()
    const [ours, theirs] = [hostOf(clock, ann), hostOf(clock, bob)]
    const posts = records(ours, `${start}post/`)
    const id = posts.insert({})
    for (const store of [ours, theirs]) records(store, `post/${id}/reply/`).insert({ title: store === ours ? 'ours' : 'theirs' })
    meet(clock, ours, theirs)
    posts.delete(id)
    t.equal(titles(records(ours, `post/${id}/reply/`)), 'theirs')
  })
}

test('deletes the row, and emits an error, when the store has no space to delete its nested list', async (t) => {
  const clock = new Clock()
  const shelf = new Shelf(new Chance(1), { durable: 'sync' })
  const before = storeAt(clock, 'ann', { journal: shelf.open(clock) })
  const id = records(before, 'todo/').insert({})
  for (let i = 0; i < 30; i += 1) records(before, `todo/${id}/note/`).insert({})
  await doneIn(clock, 1_000, before.close())
  const errors: unknown[] = []
  const store = storeAt(clock, 'ann', { journal: shelf.open(clock), limits: { cellsMax: 10 } }).on('filling', () => {})
  store.on('error', (error) => errors.push((error as GossipError).code))
  const todos = records(store, 'todo/')
  t.deepEqual([todos.delete(id), todos.value, errors], [true, [], ['ERR_FULL']])
})
