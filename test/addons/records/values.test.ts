/**
 * Tests rows as apps pass them: with undefined fields, from imports, and modified in place.
 */
import { deepStrictEqual } from 'node:assert'
import test, { type Test } from 'tape'
import * as v from 'valibot'
import { z } from 'zod'
import { keyedId } from '../../../addons/records/format.js'
import { presence, records } from '../../../addons/entries/records.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'
import { refuses } from '../../support/thrown.js'
import { warningsIn } from '../../support/warnings.js'
import { cellsOf, titles } from './lists.js'

function start(t: Test) {
  const clock = new Clock()
  const store = storeAt(clock, 'ann')
  const captured = warningsIn(t)
  const warnings = (): string[] => captured.splice(0)
  return { clock, store, warnings, list: records<Record<string, unknown>>(store, 'row/') }
}

test('leaves out undefined fields at any depth of a row, of an update and of presence', async (t) => {
  const { clock, store } = start(t)
  const schemas = [
    undefined,
    z.object({ people: z.array(z.object({ name: z.string(), avatar: z.string().optional() })) }),
    v.object({ people: v.array(v.object({ name: v.string(), avatar: v.optional(v.string()) })) })
  ]
  for (const schema of schemas) {
    const list = records<{ people: { name: string; avatar?: string | undefined }[] }>(store, 'row/', schema)
    const id = list.insert({ people: [{ name: 'Ann', avatar: undefined }] })
    deepStrictEqual(list.get(id), { id, people: [{ name: 'Ann' }] })
    list.update(id, { people: [{ name: 'Ann', avatar: 'a.png' }] })
    list.update(id, { people: [{ name: 'Bob', avatar: undefined }] })
    t.deepEqual(list.get(id), { id, people: [{ name: 'Bob' }] })
  }
  const online = presence<object>(store, 'here/')
  online.here({ user: { name: 'Ann', avatar: undefined } })
  clock.run(100)
  t.deepEqual(online.value.map(([, who]) => who), [{ user: { name: 'Ann' } }])
})

test('takes objects with hidden symbols in rows and in registers', async (t) => {
  const { store, list } = start(t)
  const marked = <T extends object>(value: T): T => Object.defineProperty(value, Symbol('state'), { value: {} })
  const form = marked({ tags: marked(['gear']) })
  const id = list.insert(form)
  t.deepEqual([list.get(id), store.register('form').write(form).value], [{ id, tags: ['gear'] }, { tags: ['gear'] }])
  const changing = Object.defineProperty(['a'], 'toJSON', { value: () => ['b'] })
  refuses(t, () => store.register('form').write(changing), 'ERR_OPTION', 'but no array that JSON would change')
})

test('refuses at once, and names the part, when a row is not JSON', async (t) => {
  const { store, list } = start(t)
  const nodes = Array.from({ length: 30 }, (): object[] => [])
  for (const node of nodes) node.push(...nodes)
  t.throws(() => list.insert({ nodes }), /ERR_OPTION.*nested deeper/)
  t.throws(() => list.insert({ tags: ['a', undefined] }), /ERR_OPTION.*tags\[1\] is undefined/)
  const dated = records(store, 'row/', z.object({ due: z.date() }))
  t.throws(() => dated.insert({ due: new Date() }), /ERR_OPTION.*due is a Date.*getTime/)
})

test('refuses an insert whose key a different row of the same import has, also in a later turn', async (t) => {
  for (const key of ['', ' ', 'a@example.org']) {
    const { clock, list } = start(t)
    const id = list.insert({ title: 'Ann' }, { key })
    refuses(t, () => list.insert({ title: 'Bob' }, { key }), 'ERR_OPTION', 'in the same turn')
    clock.run(10)
    refuses(t, () => list.insert({ title: 'Cy' }, { key }), 'ERR_OPTION', 'later')
    t.deepEqual([list.insert({ title: 'Ann' }, { key }), titles(list)], [id, 'Ann'], 'the same row passes')
  }
})

test('refuses an insert when the row of its blank key was deleted', async (t) => {
  const { list } = start(t)
  list.delete(list.insert({ title: 'Ann' }, { key: '' }))
  t.throws(() => list.insert({ title: 'Bob' }, { key: '' }), /ERR_OPTION.*deleted row/)
})

test('accepts a repeated insert when a default row is edited, has a random default, or is from an earlier release', async (t) => {
  const { clock, store, warnings } = start(t)
  store.register(`row/${keyedId('todo', 0)}`).write({ title: 'Todo' })
  clock.run(1_000)
  const next = records(store, 'row/', z.object({ title: z.string(), code: z.number().default(Math.random) }))
  for (let run = 0; run < 2; run += 1) {
    next.update(next.insert({ title: 'Done' }, { key: 'done' }), { title: 'Shipped' })
    next.insert({ title: 'To do' }, { key: 'todo' })
  }
  t.deepEqual(warnings(), [])
})

test('stores a field whose name is too long to edit, warns once, and refuses only its update', async (t) => {
  const { store, list, warnings } = start(t)
  const longest = `${'я'.repeat(110)}?`
  t.ok(list.update(list.insert({ [longest]: 1 }), { [longest]: 2 }))
  t.deepEqual(warnings(), [])
  const field = `${longest}?`
  const [id = ''] = [1, 2].map((answer) => list.insert({ [field]: answer }))
  t.deepEqual(warnings().map((text) => text.includes('cannot be edited')), [true])
  t.ok(list.update(id, { ...list.get(id), title: 'read' }))
  const before = cellsOf(store)
  t.throws(() => list.update(id, { title: 'lost', [field]: 3 }), /ERR_OPTION.*cannot be edited.*nameBytesMax/)
  t.deepEqual(cellsOf(store), before)
})

test('throws when an array or object inside a row is modified in place', async (t) => {
  const { store } = start(t)
  for (const schema of [undefined, z.object({ card: z.object({ tags: z.array(z.string()) }) })]) {
    const list = records<{ card: { tags: string[] } }>(store, 'row/', schema)
    const given = { card: { tags: ['b', 'a'] } }
    const id = list.insert(given)
    const { card } = list.get(id) ?? given
    for (const change of [() => card.tags.push('c'), () => card.tags.sort(), () => card.tags = []]) t.throws(change, TypeError)
    given.card.tags.push('c')
    t.deepEqual(list.get(id), { id, card: { tags: ['b', 'a'] } })
  }
})

test("leaves the app's own object unfrozen when a schema shows it as a default", async (t) => {
  const tags = ['new']
  const { store, list: raw } = start(t)
  const list = records(store, 'row/', v.object({ tags: v.optional(v.unknown(), tags) }))
  const id = raw.insert({})
  t.deepEqual([Object.isFrozen(list.get(id)?.tags), Object.isFrozen(tags)], [true, false])
})

test('gives plain arrays that can be cloned, compared and stored again', async (t) => {
  const { store, list } = start(t)
  const tags = list.get(list.insert({ tags: ['a'] }))?.['tags'] as string[]
  for (const copy of [tags, structuredClone(tags), store.register('tags').write(tags).value]) deepStrictEqual(copy, ['a'])
  t.deepEqual(Object.keys(tags), ['0'])
})
