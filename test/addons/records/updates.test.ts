/**
 * Tests `update` under schemas that convert old rows, or that hide parts of newer ones.
 */
import test from 'tape'
import * as v from 'valibot'
import { z } from 'zod'
import { records, type Records, type StandardSchema } from '../../../addons/entries/records.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { storeAt } from '../../support/stores.js'
import { refuses } from '../../support/thrown.js'
import { cellsOf } from './lists.js'

type Fields = Record<string, unknown>

/** Stores a row as another version of the app would, and opens the list through a schema. */
function start<Output extends object>(row: Fields, schema: StandardSchema<unknown, Output>) {
  const store = storeAt(new Clock(), 'ann')
  const raw = records<Fields>(store, 'row/')
  const list = records(store, 'row/', schema as StandardSchema<Fields>) as unknown as Records<Output>
  return { store, raw, list, id: raw.insert(row) }
}

const [text, number] = [z.string(), z.number()]

const unfit: Record<string, [row: Fields, schema: StandardSchema<unknown, object>, changes: Fields]> = {
  'a version of the row gives a field its unit': [
    { v: 1, price: 12 },
    z.object({ v: number, price: number }).transform((row) => row.v === 1 ? { v: 2, price: row.price * 100 } : row),
    { price: 1_500 }
  ],
  'a union renames a field': [
    { v: 1, name: 'Rope' },
    z.union([
      z.object({ v: z.literal(2), title: text }),
      z.object({ v: z.literal(1), name: text }).transform(({ name }) => ({ v: 2, title: name }))
    ]),
    { title: 'Tent' }
  ],
  'the write would end the conversion of another field': [
    { x: 'x', y: 'y' },
    z.union([
      z.object({ a: text, b: text.default('') }),
      z.object({ x: text, y: text }).transform(({ x, y }) => ({ a: x, b: y }))
    ]),
    { a: 'A' }
  ],
  'a removed field would fall back to its old name': [
    { name: 'Rope' },
    z.preprocess((row: Fields) => ({ title: row['name'], ...row }), z.object({ title: text.optional() })),
    { title: undefined }
  ]
}

for (const [when, [row, schema, changes]] of Object.entries(unfit)) {
  test(`refuses an update, and changes nothing, when ${when}`, async (t) => {
    const { store, list, id } = start(row, schema)
    const before = cellsOf(store)
    t.throws(() => list.update(id, changes), /ERR_OPTION.*the schema converts/)
    refuses(t, () => list.update(id, { ...list.get(id), ...changes }), 'ERR_OPTION', 'also as a changed copy')
    t.deepEqual(cellsOf(store), before)
  })
}

test('writes only the changed field when a copy of a converted row with defaults is saved', async (t) => {
  const schema = z.preprocess((row: Fields) => {
    const title = String(row['title'] ?? row['name'])
    return { title, slug: title.toLowerCase(), cents: Number(row['euros']) * 100, ...row }
  }, z.object({ title: text, slug: text, cents: number, done: z.boolean().default(false) }))
  const { raw, list, id } = start({ name: 'Rope', euros: 12 }, schema)
  list.update(id, { ...list.get(id), cents: 1_500 })
  list.update(id, { title: 'Tent' })
  t.deepEqual(raw.get(id), { id, name: 'Rope', euros: 12, cents: 1_500, title: 'Tent' })
  t.deepEqual(list.get(id), { id, title: 'Tent', slug: 'tent', cents: 1_500, done: false })
})

test('refuses no update when a default comes from a function', slow, async (t) => {
  let calls = 0
  const schema = z.object({ n: number, side: z.boolean().default(() => Math.sin((calls += 1) ** 2) > 0) })
  const { list, id } = start({ n: 0, hidden: 1 }, schema)
  for (let n = 1; n <= 300; n += 1) list.update(id, { n })
  t.equal(list.get(id)?.n, 300)
})

test('keeps the nested keys, options and elements of a newer app when an older one edits beside them', async (t) => {
  const Step = z.object({ id: text, done: z.boolean() })
  const schema = z.object({
    dates: z.object({ to: text, repeat: z.enum(['never', 'daily']).catch('never') }),
    steps: z.array(z.unknown()).transform((all) => all.flatMap((one) => Step.safeParse(one).data ?? []))
  })
  const steps = [{ id: 'a', done: false, note: 'A' }, { id: 'b', heading: 'B' }, { id: 'c', done: false, note: 'C' }]
  const { raw, list, id } = start({ dates: { to: 'May', repeat: 'weekly', zone: 'Tokyo' }, steps }, schema)
  list.update(id, { dates: { to: 'June', repeat: 'never' }, steps: [{ id: 'a', done: false }, { id: 'c', done: true }] })
  t.deepEqual(raw.get(id), {
    id,
    dates: { to: 'June', repeat: 'weekly', zone: 'Tokyo' },
    steps: [steps[0], steps[1], { ...steps[2], done: true }]
  })
})

test('keeps hidden keys with their elements when an array without IDs is edited', async (t) => {
  type Step = { text: string; done: boolean }
  const tick = (step: Step): Step => ({ ...step, done: true })
  const schema = z.object({ steps: z.array(z.object({ text, done: z.boolean() })) })
  const edits: [edit: (steps: Step[]) => Step[], notes: string][] = [
    [(steps) => steps.map(tick), '0 1 2'],
    [(steps) => steps.map((step, i) => i === 0 ? tick(step) : { ...step }), '0 1 2'],
    [(steps) => steps.slice(1), '1 2'],
    [(steps) => [{ text: 'new', done: false }, ...steps], '- 0 1 2'],
    [(steps) => [...steps].reverse(), '2 1 0'],
    [(steps) => structuredClone(steps).reverse(), '2 1 0'],
    [() => [], '']
  ]
  for (const [edit, notes] of edits) {
    const { raw, list, id } = start({ steps: [...'aab'].map((one, note) => ({ text: one, done: false, note })) }, schema)
    list.update(id, { steps: edit(list.get(id)?.steps ?? []) })
    t.equal((raw.get(id)?.['steps'] as Fields[] | undefined)?.map(({ note = '-' }) => note).join(' '), notes)
  }
})

test('keeps hidden keys and elements without IDs when the schema sorts and filters an array', async (t) => {
  const Step = z.object({ text, done: z.boolean() })
  const known = (all: unknown[]) => all.flatMap((one) => Step.safeParse(one).data ?? [])
  const schema = z.object({ steps: z.array(z.unknown()).transform((all) => known(all).sort((a, b) => a.text < b.text ? -1 : 1)) })
  const [c, heading, b] = [{ text: 'c', done: false, note: 'C' }, { heading: 'H' }, { text: 'b', done: false, note: 'B' }]
  const { raw, list, id } = start({ steps: [c, heading, b] }, schema)
  const added = { text: 'a', done: false }
  list.update(id, { steps: [...list.get(id)?.steps ?? [], added] })
  t.deepEqual(raw.get(id)?.['steps'], [added, b, c, heading])
})

test('keeps hidden keys when an element moves to another array, or gets an ID', async (t) => {
  const cards = z.array(z.object({ id: text.optional(), text }))
  const schema = z.object({ columns: z.array(z.object({ cards })) })
  const { raw, list, id } = start({ columns: [{ cards: [{ text: 'a', note: 'A' }] }] }, schema)
  const card = { id: '0b9c6f1e-7d52-4a83-9c1d-5e2f8a6b4c70', text: 'b' }
  list.update(id, { columns: [{ cards: [{ ...card, text: 'a' }] }] })
  list.update(id, { columns: [{ cards: [] }, { cards: [card] }] })
  t.deepEqual(raw.get(id)?.['columns'], [{ cards: [] }, { cards: [{ ...card, note: 'A' }] }])
})

const cardOf = (letter: string) => ({ id: letter.repeat(16), text: letter, note: letter.toUpperCase() })
const [a, b, c] = [cardOf('a'), cardOf('b'), cardOf('c')]
const Card = z.object({ id: text, text })

test('keeps hidden keys, and writes only the repaired fields, when an update repairs an invalid row', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  const schema = z.object({ box: z.object({ size: number }), cards: z.array(Card), later: z.array(Card) })
  const { store, raw, list, id } = start(
    { box: { size: 'big', colour: 'red' }, cards: [a, { ...b, text: 5 }], later: [c] },
    schema
  )
  list.update(id, { ...list.invalid()[0]?.value as Fields, box: { size: 1 }, cards: [{ id: a.id, text: 'x' }] })
  t.deepEqual(raw.get(id), { id, box: { size: 1, colour: 'red' }, cards: [{ ...a, text: 'x' }], later: [c] })
  t.deepEqual(store.names().filter(({ name }) => name.endsWith('later')), [], 'does not write the valid field')
  t.equal(warnings().length, 0)
})

test('keeps a filtered element beside its neighbours when others are added or removed', async (t) => {
  const schema = z.object({
    cards: z.array(z.unknown()).transform((all) => all.flatMap((one) => Card.safeParse(one).data ?? []))
  })
  const heading = { heading: 'H' }
  for (const [given, stored] of [[[b], [heading, b]], [[c, a, b], [c, a, heading, b]], [[a, c], [a, heading, c]]] as const) {
    const { raw, list, id } = start({ cards: [a, heading, b] }, schema)
    list.update(id, { cards: given.map((one) => Card.parse(one)) })
    t.deepEqual(raw.get(id)?.['cards'], stored.map((one) => one === c ? Card.parse(c) : one))
  }
})

test('tells elements apart by their values when they have the same ID', async (t) => {
  const { raw, list, id } = start({ cards: [a, { ...b, id: a.id }] }, z.object({ cards: z.array(Card) }))
  list.update(id, { cards: [{ id: a.id, text: 'b' }] })
  t.deepEqual(raw.get(id)?.['cards'], [{ ...b, id: a.id }])
})

test('keeps hidden keys when objects with a unique ID move between an array and a field', async (t) => {
  const { raw, list, id } = start({ current: a, queue: [b, c] }, z.object({ current: Card, queue: z.array(Card) }))
  list.update(id, { current: { id: b.id, text: 'x' }, queue: [c, a].map((one) => Card.parse(one)) })
  t.deepEqual(raw.get(id), { id, current: { ...b, text: 'x' }, queue: [c, a] })
})

test('keeps the own hidden keys of a moved element and of a field when both have the same ID', async (t) => {
  const schema = z.object({ owner: Card, todo: z.array(Card), done: z.array(Card) })
  const owner = { ...a, note: 'of the field' }
  const { raw, list, id } = start({ owner, todo: [a], done: [] }, schema)
  list.update(id, { owner: { id: a.id, text: 'x' }, todo: [], done: [Card.parse(a)] })
  t.deepEqual(raw.get(id), { id, owner: { ...owner, text: 'x' }, todo: [], done: [a] })
})

test('keeps the hidden keys of untouched elements, and warns, when those of a changed one would show', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  const Renamed = z.preprocess((one: Fields) => ({ label: one['text'], ...one }), z.object({ id: text, label: text.optional() }))
  const { raw, list, id } = start({ cards: [a, b] }, z.object({ cards: z.array(Renamed) }))
  list.update(id, { cards: [{ id: a.id }, { id: b.id, label: 'b' }] })
  t.deepEqual([raw.get(id)?.['cards'], warnings().length], [[{ id: a.id }, b], 1])
})

test('warns when a copy of an array lacks one of two equal elements with hidden keys', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  for (const isCopy of [false, true]) {
    const steps = [1, 2].map((note) => ({ text: 'Rest', note }))
    const { list, id } = start({ steps }, z.object({ steps: z.array(z.object({ text })) }))
    const rest = list.get(id)?.steps.slice(1) ?? []
    list.update(id, { steps: isCopy ? structuredClone(rest) : rest })
    t.equal(warnings().length, isCopy ? 1 : 0)
  }
})

test('takes a short ID in another array for the same element only if the texts agree, and else warns', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  const items = z.array(z.object({ id: number, text, done: z.boolean() }))
  for (const [item, hidden, count] of [[{ text: 'a' }, { note: 'A' }, 0], [{ text: 'b' }, {}, 1]] as const) {
    const { raw, list, id } = start(
      { x: [{ id: 1, text: 'a', done: false, note: 'A' }], y: [] },
      z.object({ x: items, y: items })
    )
    list.update(id, { x: [{ id: 2, text: 'new', done: false }], y: [{ id: 1, ...item, done: true }] })
    t.deepEqual([raw.get(id)?.['y'], warnings().length], [[{ id: 1, ...item, done: true, ...hidden }], count])
  }
})

test('mixes up no hidden keys, and warns, when an update renumbers elements with equal texts', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  const steps = ['Rest', 'Run', 'Rest', 'Swim'].map((one, place) => ({ place, text: one, note: place }))
  const { raw, list, id } = start({ steps }, z.object({ steps: z.array(z.object({ place: number, text })) }))
  list.update(id, { steps: list.get(id)?.steps.slice(1).map((step, place) => ({ ...step, place })) ?? [] })
  t.deepEqual((raw.get(id)?.['steps'] as Fields[] | undefined)?.map(({ note }) => note), [1, undefined, 3])
  t.equal(warnings().length, 1)
})

test('keeps hidden keys of equal texts when the schema sorts them, and adds a default', async (t) => {
  const Step = z.object({ text, rank: number, done: z.boolean().default(false) })
  const schema = z.object({ steps: z.array(Step).transform((all) => all.toSorted((a, b) => a.rank - b.rank)) })
  const { raw, list, id } = start({ steps: [3, 1, 2].map((rank) => ({ text: 'a', rank, note: rank })) }, schema)
  list.update(id, { steps: list.get(id)?.steps.map((step) => ({ ...step, done: step.rank === 1 })) ?? [] })
  t.deepEqual((raw.get(id)?.['steps'] as Fields[] | undefined)?.map(({ note }) => note), [1, 2, 3])
})

test('warns when an element without an ID may have moved to the place of one that was removed', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  const cards = z.array(z.object({ text, done: z.boolean() }))
  const row = { todo: [{ text: 'a', done: false, note: 'A' }], done: [{ text: 'b', done: true, note: 'B' }] }
  const { list, id } = start(row, z.object({ todo: cards, done: cards }))
  list.update(id, { todo: [], done: [{ text: 'a', done: true }] })
  t.equal(warnings().length, 1)
})

test('drops the elements that the schema filters out, and warns, when they would fill the field', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  let now = 0
  const schema = z.object({
    log: z.array(z.object({ at: number, text })).transform((all) => all.filter(({ at }) => at > now - 2))
  })
  const { list, id } = start({ log: [] }, schema)
  for (now = 1; now <= 20; now += 1) list.update(id, { log: [...list.get(id)?.log ?? [], { at: now, text: 'x'.repeat(2_000) }] })
  t.deepEqual([list.get(id)?.log.at(-1)?.at, warnings().length], [20, 1])
})

test("refuses an update, and changes nothing, when it does not fit beside a newer app's keys", async (t) => {
  const row = { card: { text: 'a', note: 'x'.repeat(15_000) } }
  const { raw, list, id } = start(row, z.object({ card: z.object({ text }) }))
  refuses(t, () => list.update(id, { card: { text: 'y'.repeat(2_000) } }), 'ERR_OPTION', 'the field would be too large')
  t.deepEqual(raw.get(id), { id, ...row })
})

test('writes the update, and warns only of hidden keys, when a log drops its oldest entry for a new one', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  const schema = z.object({ log: z.array(z.object({ text, by: text, isRead: z.boolean().default(false) })) })
  for (const [hidden, count] of [[{}, 0], [{ likes: 1 }, 1]] as const) {
    const { raw, list, id } = start({ log: [{ text: 'a', by: 'Ann', ...hidden }, { text: 'b', by: 'Bob', ...hidden }] }, schema)
    const entry = { text: 'c', by: 'Ann', isRead: false }
    list.update(id, { log: [...list.get(id)?.log.slice(1) ?? [], entry] })
    t.deepEqual(raw.get(id)?.['log'], [{ text: 'b', by: 'Bob', ...hidden }, entry])
    t.equal(warnings().filter(({ args }) => /"log".*as id/.test(String(args[0]))).length, count)
  }
})

test('shows the given value, and warns, when the schema would show a hidden key after the update', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  const branches = [z.object({ type: z.literal('text') }), z.object({ type: z.literal('link'), url: text.optional() })] as const
  const { list, id } = start({ block: { type: 'text', url: 'hidden' } }, z.object({ block: z.union(branches) }))
  list.update(id, { block: { type: 'link' } })
  t.deepEqual([list.get(id)?.block, warnings().length], [{ type: 'link' }, 1])
})

test("leaves out a newer app's rows when the schema is strict", async (t) => {
  const { list, id } = start({ title: 'Rope', done: true }, z.strictObject({ title: text }))
  t.deepEqual([list.value, list.invalid().map((row) => row.id)], [[], [id]])
})

test('types the changes of an update by what the schema accepts, or returns', async (t) => {
  const store = storeAt(new Clock(), 'ann')
  const Contact = z.object({ email: z.email().brand('Email'), isKnown: z.boolean().default(false) })
  const list = records(store, 'zod/', Contact)
  const id = list.insert({ email: 'a@example.org' })
  t.ok(list.update(id, { ...list.get(id), email: 'b@example.org' }))
  const other = records(store, 'valibot/', v.object({ code: v.pipe(v.string(), v.brand('Code')) }))
  t.ok(other.update(other.insert({ code: 'a' }), { code: 'b' }))
  const converted = records(store, 'zod/', z.preprocess((row) => row, Contact))
  // @ts-expect-error The field has another type, although the schema accepts anything.
  t.throws(() => converted.update(id, { isKnown: 1 }))
  // @ts-expect-error The schema has no such field.
  list.update(id, { mail: '' })
  const save = <Output, Input>(rows: Records<Output, Input>, changes: Partial<Output>): boolean => rows.update(id, changes)
  const narrowed: Records<z.output<typeof Contact>> = list
  t.ok(save(narrowed, { isKnown: true }))
})
