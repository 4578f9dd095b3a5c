/**
 * Tests records with the schemas of zod and valibot, and their types.
 */
import test from 'tape'
import * as v from 'valibot'
import { z } from 'zod'
import { createStore } from '../../../index.js'
import { records, type StandardSchema } from '../../../addons/entries/records.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'
import { refuses } from '../../support/thrown.js'
import { titles } from './lists.js'

const zod = z.object({ title: z.string().trim(), done: z.boolean().default(false) })
const valibot = v.object({ title: v.pipe(v.string(), v.trim()), done: v.optional(v.boolean(), false) })
const libraries: Record<string, StandardSchema<z.input<typeof zod>, z.output<typeof zod>>> = { zod, valibot }

for (const [library, schema] of Object.entries(libraries)) {
  test(`stores the output of ${library}, and names the field when it rejects a row`, async (t) => {
    const store = storeAt(new Clock(), 'ann')
    const unchecked = records(store, 'todo/')
    const list = records(store, 'todo/', schema)
    const id = list.insert({ title: ' a ' })
    unchecked.update(id, { newer: 1 })
    list.update(id, { ...list.get(id), title: ' b ' })
    t.throws(() => list.insert({ title: 1 } as never), /ERR_OPTION.*"title"/)
    t.throws(() => list.update(id, { done: true, title: undefined } as never), /ERR_OPTION.*"title"/)
    t.deepEqual(unchecked.value, [{ id, title: 'b', done: false, newer: 1 }])
    t.equal(records(store, 'todo/', schema), list)
  })

  test(`lists the other rows when ${library} rejects some, which can be mended or deleted`, async (t) => {
    const store = storeAt(new Clock(), 'ann')
    const list = records(store, 'todo/', schema)
    const id = list.insert({ title: 'a' })
    const values = [{ title: 1 }, null, '$at', ['$at'], 7]
    for (const [i, value] of values.entries()) store.register(`todo/${'f'.repeat(28)}${i}f`).write(value)
    for (const [field, value] of Object.entries({ '': 'xyz', title: 'bare', id: ['x'], $by: ['x'] })) {
      store.register(`todo/${id}.${field}`).write(value)
    }
    t.deepEqual(list.newest(1).value, [{ id, title: 'a', done: false }])
    t.deepEqual(list.invalid().map(({ value, issues }) => [value, issues.length]), values.map((value) => [value, 1]))
    list.insert({ title: 'c' })
    list.update(list.invalid()[0]?.id ?? '', { title: 'b' })
    for (const row of list.invalid()) list.delete(row.id)
    t.deepEqual([titles(list), list.invalid()], ['a b c', []])
  })
}

test('refuses writes, and still reads, when a schema is unfit', async (t) => {
  const store = storeAt(new Clock(), 'ann')
  records(store, 'todo/').insert({ title: 'a' })
  const schemas: Record<string, StandardSchema<{ title: string }, object>> = {
    changing: z.object({ title: z.string().transform((title) => `${title}!`) }),
    converting: z.object({ title: z.string().transform(({ length }) => BigInt(length)) }),
    asynchronous: z.object({ title: z.string().refine(async () => true) }),
    throwing: v.object({ title: v.pipe(v.string(), v.check((title) => JSON.parse(title) === 1)) })
  }
  for (const [name, schema] of Object.entries(schemas)) {
    const list = records(store, 'todo/', schema)
    refuses(t, () => list.insert({ title: 'b' }), 'ERR_OPTION', name)
    t.equal(list.value.length + list.invalid().length, 1)
  }
})

test('validates only the rows of a window, and then only the one that changes', async (t) => {
  const store = storeAt(new Clock(), 'ann')
  const unchecked = records(store, 'todo/')
  const ids = Array.from({ length: 100 }, (_, title) => unchecked.insert({ title }))
  const seen: number[] = []
  const list = records(store, 'todo/', z.object({ title: z.number().refine((title) => seen.push(title) > 0) }))
  t.equal(titles(list.newest(2)), '99 98')
  unchecked.update(ids[99] ?? '', { title: -1 })
  t.equal(titles(list.newest(3)), '-1 98 97')
  t.deepEqual(seen, [99, 98, -1, 97])
})

test('types rows by a schema or a type argument, also in a typed store', async (t) => {
  const store = createStore<{ register: { note: string } }>({ host: 'ann' })
  const list = records(store, 'todo/', zod)
  const id = list.insert({ title: 'a' })
  t.equal(records(store, 'todo/', valibot).newest(1).value[0]?.done satisfies boolean | undefined, false)
  t.equal(records<{ title: string }>(store, 'todo/').get(id)?.title satisfies string | undefined, 'a')
  // @ts-expect-error A field is missing.
  t.throws(() => list.insert({ done: true }))
  // @ts-expect-error The field has another type.
  t.throws(() => list.update(id, { title: true }))
  // @ts-expect-error The field is reserved.
  t.throws(() => records(store, 'a/', z.object({ id: z.string() })).insert({ id: '' }))
  // @ts-expect-error A row is an object.
  t.throws(() => records(store, 'a/', z.string()).insert(''))
  await store.close()
})

test('updates an array with its frozen elements when the schema modifies its input', async (t) => {
  type Stored = { steps: { text: string }[] }
  const trim = (row: Stored): Stored => {
    for (const step of row.steps) step.text = step.text.trim()
    return row
  }
  const Plan = z.preprocess(trim, z.object({ steps: z.array(z.object({ text: z.string() })) }))
  const plans = records(storeAt(new Clock(), 'ann'), 'plan/', Plan)
  const id = plans.insert({ steps: [{ text: 'pack' }] })
  plans.update(id, { steps: [...plans.get(id)?.steps ?? [], { text: ' go ' }] })
  t.deepEqual(plans.get(id)?.steps, [{ text: 'pack' }, { text: 'go' }])
})

test('removes a key that an update sets to undefined when the schema allows no such value there', async (t) => {
  const polls = records(storeAt(new Clock(), 'ann'), 'poll/', z.object({ votes: z.record(z.string(), z.number()) }))
  const id = polls.insert({ votes: { ann: 1, bob: 2 } })
  polls.update(id, { votes: { ann: 1, bob: undefined as never } })
  t.deepEqual(polls.get(id)?.votes, { ann: 1 })
})
