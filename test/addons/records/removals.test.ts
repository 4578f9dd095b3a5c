/**
 * Tests that an app can remove what its schema hides, and when the list warns about hidden data.
 */
import test, { type Test } from 'tape'
import { z } from 'zod'
import { records, type StandardSchema, type UpdateOptions } from '../../../addons/entries/records.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'
import { refuses } from '../../support/thrown.js'
import { warningsIn } from '../../support/warnings.js'
import { cellsOf } from './lists.js'

type Fields = Record<string, unknown>
type Schema = StandardSchema<unknown, object>

/** Stores a row as another version of the app would. `update` returns the stored row and the warnings. */
function start(t: Test, row: Fields, schema: Schema) {
  const warnings = warningsIn(t)
  const store = storeAt(new Clock(), 'ann')
  const raw = records<Fields>(store, 'row/')
  const list = records(store, 'row/', schema as StandardSchema<Fields>)
  const id = raw.insert(row)
  const update = (changes: Fields, options?: UpdateOptions): [Fields, string] => {
    list.update(id, changes, options)
    const { id: _, ...stored } = raw.get(id) as Fields
    return [stored, warnings.splice(0).join()]
  }
  return { store, list, id, update }
}

const [text, number] = [z.string(), z.number()]
const Person = z.object({ id: text.optional(), name: text })
const Card = z.object({ owner: Person })
const Team = z.object({ people: z.array(Person) })
const Sorted = z.object({ people: z.array(Person).transform((all) => all.toSorted((a, b) => a.name < b.name ? -1 : 1)) })
const recent = z.array(number).default([]).transform((all) => all.filter((at) => at > 10))
const Task = z.preprocess((row: Fields) => ({ due: row['deadline'], ...row }), z.object({ due: number.optional() }))
const ann = { name: 'Ann', email: 'a', phone: '1' }
const bob = { name: 'Bob', email: 'b', phone: '2' }

const removals: Record<string, [row: Fields, schema: Schema, changes: Fields, stored: Fields]> = {
  'a field that the schema has dropped': [ann, Person.omit({ id: true }), { phone: undefined }, { name: 'Ann', email: 'a' }],
  'both names of a renamed field': [{ deadline: 5 }, Task, { due: undefined, deadline: undefined }, {}],
  'the old name beside the new value': [{ deadline: 5 }, Task, { due: 5, deadline: undefined }, { due: 5 }],
  'a nested key, with no other change': [
    { owner: ann },
    Card,
    { owner: { name: 'Ann', email: undefined } },
    { owner: { name: 'Ann', phone: '1' } }
  ],
  "another object's keys": [
    { owner: ann },
    Card,
    { owner: { name: 'Bob', email: undefined, phone: undefined } },
    { owner: { name: 'Bob' } }
  ],
  'a key of an element that the schema sorts': [
    { people: [bob, ann] },
    Sorted,
    { people: [{ name: 'Bob', email: undefined }, { name: 'Ann' }] },
    { people: [ann, { name: 'Bob', phone: '2' }] }
  ],
  'a filtered array with a default': [{ at: [1, 20] }, z.object({ at: recent }), { at: undefined }, { at: [] }],
  'a nested array that shows no element': [
    { log: { at: [1] } },
    z.object({ log: z.object({ at: recent }) }),
    { log: { at: undefined } },
    { log: { at: [] } }
  ],
  'a hidden field of an invalid row': [{ name: 5, phone: '1' }, Person, { name: 'Ann', phone: undefined }, { name: 'Ann' }]
}

for (const [what, [row, schema, changes, stored]] of Object.entries(removals)) {
  test(`removes the stored data when an update passes undefined for ${what}`, async (t) => {
    t.deepEqual(start(t, row, schema).update(changes), [stored, ''])
  })
}

const replacements: Record<string, [row: Fields, schema: Schema, changes: Fields]> = {
  'another object': [{ owner: ann }, Card, { owner: { name: 'Bob' } }],
  'an object that shows no change': [{ owner: ann }, Card, { owner: { name: 'Ann' } }],
  'elements with hidden keys': [{ people: [ann, bob] }, Team, { people: [{ name: 'Bob' }] }],
  'an array with filtered elements': [{ at: [1, 20] }, z.object({ at: recent }), { at: [] }],
  'an array that shows no element': [{ at: [1] }, z.object({ at: recent }), { at: [] }],
  'a value that shows as its fallback': [{ mode: 'new' }, z.object({ mode: z.enum(['old']).catch('old') }), { mode: 'old' }],
  'an object of an invalid row': [{ owner: { ...ann, name: 5 } }, Card, { owner: { name: 'Ann' } }]
}

for (const [what, [row, schema, changes]] of Object.entries(replacements)) {
  test(`stores exactly the given field, and leaves the others, when an update replaces ${what}`, async (t) => {
    t.deepEqual(start(t, { ...row, other: 1 }, schema).update(changes, { replace: true }), [{ ...changes, other: 1 }, ''])
  })
}

test('writes nothing when it gets a copy of a row whose schema shows undefined, or undefined where nothing is stored', async (t) => {
  const mode = z.enum(['old']).optional().catch(undefined)
  const schema = z.object({ mode, box: z.object({ mode, size: number.default(1) }), isDone: z.boolean().default(false) })
  const { store, list, id, update } = start(t, { mode: 'new', box: { mode: 'new', colour: 'red' } }, schema)
  const cells = cellsOf(store)
  update({ ...list.get(id), absent: undefined })
  update({ box: { size: 1, absent: undefined } })
  update({ isDone: false }, { replace: true })
  refuses(t, () => list.update(id, {}, { replace: 'yes' as never }), 'ERR_OPTION', 'the option is no flag')
  t.deepEqual(cellsOf(store), cells)
})

const phone = z.string().regex(/^\d+$/).optional().catch(undefined)

test('removes what the schema shows as undefined when an update passes undefined beside other values', async (t) => {
  const row = { title: 'a', phone: 'ask Bob', owner: { phone: 'ask Ann' } }
  const { list, id, update } = start(t, row, z.object({ title: text, phone, owner: z.object({ phone }) }))
  t.deepEqual(update({ ...list.get(id) }), [row, ''], 'a copy has no such key')
  t.deepEqual(update({ title: 'b', phone: undefined, owner: { phone: undefined } }), [{ title: 'b', owner: {} }, ''])
})

test('removes a stored value that the schema shows as undefined when the update only removes', async (t) => {
  const { update } = start(t, { title: 'a', phone: 'ask Bob' }, z.object({ title: text, phone }))
  t.deepEqual(update({ phone: undefined }), [{ title: 'a' }, ''])
})

test('removes a value that the schema shows as undefined when the update also moves its element', async (t) => {
  const people = [{ id: 'ann', phone: '1' }, { id: 'bob', phone: 'ask Ann' }]
  const { update } = start(t, { people }, z.object({ people: z.array(z.object({ id: text, phone })) }))
  t.deepEqual(update({ people: [{ id: 'bob', phone: undefined }, people[0]] })[0], { people: [{ id: 'bob' }, people[0]] })
})

test('removes a stored null that the schema shows as undefined', async (t) => {
  const note = text.nullish().transform((one) => one ?? undefined)
  const { update } = start(t, { title: 'a', note: null }, z.object({ title: text, note }))
  t.deepEqual(update({ title: 'b', note: undefined }), [{ title: 'b' }, ''])
})

test('updates a row when a bound update is an event handler, and so gets the event as its third argument', async (t) => {
  const { list, id } = start(t, { isDone: false }, z.object({ isDone: z.boolean() }))
  const target = new EventTarget()
  target.addEventListener('click', list.update.bind(list, id, { isDone: true }) as () => void)
  target.dispatchEvent(Object.assign(new Event('click'), { button: 0 }))
  t.equal(list.get(id)?.isDone, true)
})

test('refuses to remove a renamed field by its new name alone, and says how to', async (t) => {
  const { update } = start(t, { deadline: 5 }, Task)
  t.throws(() => update({ due: undefined }), /both its names/)
})

for (const [sort, due] of Object.entries({ optional: number.optional(), required: number })) {
  test(`refuses an update that removes an old name which a shown ${sort} field needs`, async (t) => {
    const schema = z.preprocess((row: Fields) => ({ due: row['deadline'], ...row }), z.object({ title: text, due }))
    const { store, update } = start(t, { title: 'a', deadline: 5, phone: '1' }, schema)
    const cells = cellsOf(store)
    t.throws(() => update({ title: 5, deadline: undefined }), /rejects the row/)
    t.throws(() => update({ deadline: undefined }, { replace: true }), /ERR_OPTION/)
    t.throws(() => update({ title: 'b', deadline: undefined, phone: undefined }), /ERR_OPTION/)
    t.deepEqual(cellsOf(store), cells)
    t.deepEqual(update({ title: 'b', due: 5, deadline: undefined, phone: undefined }), [{ title: 'b', due: 5 }, ''])
  })
}

test('warns, and names the option, when an emptied array still stores filtered elements', async (t) => {
  const [stored, warning] = start(t, { at: [1, 20] }, z.object({ at: recent })).update({ at: [] })
  t.deepEqual(stored, { at: [1] })
  t.match(warning, /still stores.*replace: true/)
})

const Member = z.object({ owner: z.object({ name: text, role: text }) })
const Nested = z.object({ owner: z.object({ profile: Person, contact: z.object({}).optional() }) })

const others: Record<string, [row: Fields, schema: Schema, changes: Fields]> = {
  'the object in a field has another name': [{ owner: ann }, Card, { owner: { name: 'Bob' } }],
  'only one of its strings differs': [{ owner: { ...ann, role: 'cook' } }, Member, { owner: { name: 'Bob', role: 'cook' } }],
  'only the new object has an id': [{ owner: ann }, Card, { owner: { id: 'b', name: 'Bob' } }],
  'an element takes the place of another': [{ people: [ann] }, Team, { people: [{ name: 'Bob' }] }],
  'the name lies deeper': [{ owner: { profile: { name: 'Ann' }, email: 'a' } }, Nested, { owner: { profile: { name: 'Bob' } } }],
  'the hidden key lies deeper': [
    { owner: { profile: { name: 'Ann' }, contact: { email: 'a' } } },
    Nested,
    { owner: { profile: { name: 'Bob' }, contact: {} } }
  ]
}

for (const [when, [row, schema, changes]] of Object.entries(others)) {
  test(`warns that hidden keys may belong to another object when ${when}`, async (t) => {
    t.match(start(t, row, schema).update(changes)[1], /another object/)
  })
}

const cy = { name: 'Cy' }
const guesses = {
  'renames several of them': [{ name: 'BOB' }, { name: 'ANN' }, cy],
  'renames one, and moves others': [{ name: 'Di' }, cy, { name: 'Bob' }]
}

for (const [what, people] of Object.entries(guesses)) {
  test(`refuses an update of elements with hidden keys and without IDs when it ${what}`, async (t) => {
    const { store, update } = start(t, { people: [ann, bob, cy] }, Team)
    const cells = cellsOf(store)
    t.throws(() => update({ people }), /ERR_OPTION.*UUID/)
    t.deepEqual(cellsOf(store), cells)
    t.deepEqual(update({ people }, { replace: true }), [{ people }, ''])
  })
}

const Block = z.union([z.object({ type: z.literal('text') }), z.object({ type: z.literal('list'), items: z.array(text) })])
const Step = z.object({ text, isDone: z.boolean().optional() })
const [stale, fresh] = [{ type: 'text', items: ['a', 'b'] }, { type: 'list', items: ['a', 'b', 'c'] }]

const quiet: Record<string, [row: Fields, schema: Schema, changes: Fields, stored?: Fields]> = {
  'an object keeps its id': [
    { owner: { ...ann, id: 'a' } },
    Card,
    { owner: { id: 'a', name: 'Anne' } },
    { owner: { ...ann, id: 'a', name: 'Anne' } }
  ],
  'an object has another id': [{ owner: { ...ann, id: 'a' } }, Card, { owner: { id: 'b', name: 'Bob' } }],
  'all elements have other ids': [
    { people: [{ ...ann, id: 'a' }, { ...bob, id: 'b' }] },
    Team,
    { people: [{ id: 'c', name: 'Cy' }, { id: 'd', name: 'Di' }] }
  ],
  'the schema passes unknown keys': [{ owner: ann }, z.object({ owner: Person.loose() }), { owner: { name: 'Bob' } }],
  'a row returns to a branch of a union': [stale, Block, fresh],
  'a field returns to a branch of a union': [{ block: stale }, z.object({ block: Block }), { block: fresh }],
  'a repair leaves out an optional key': [
    { step: { text: 5, isDone: true, note: 'A' } },
    z.object({ step: Step }),
    { step: { text: 'a' } },
    { step: { text: 'a', note: 'A' } }
  ],
  'a repair passes a whole new array': [
    { steps: [{ text: 5, isDone: true }] },
    z.object({ steps: z.array(Step) }),
    { steps: [{ text: 'a' }, { text: 'b' }] }
  ]
}

for (const [when, [row, schema, changes, stored = changes]] of Object.entries(quiet)) {
  test(`stores what the caller means, without a warning, when ${when}`, async (t) => {
    t.deepEqual(start(t, row, schema).update(changes), [stored, ''])
  })
}
