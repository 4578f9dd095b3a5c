/**
 * Tests rows as apps pass them: with undefined fields, from imports, and modified in place.
 */
import { deepStrictEqual } from 'node:assert'
import { execFileSync } from 'node:child_process'
import test, { type Test } from 'tape'
import * as v from 'valibot'
import { z } from 'zod'
import { keyedId } from '../../lib/records/format.js'
import { presence, records } from '../../lib/entries/records.js'
import { Clock } from '../support/clock.js'
import { slow } from '../support/slow.js'
import { storeAt } from '../support/stores.js'
import { refuses } from '../support/thrown.js'
import { warningsIn } from '../support/warnings.js'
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

test('keeps the first row of a blank key, and warns once, when a program ensures that row twice in a turn', async (t) => {
  for (const key of ['', ' ']) {
    const { list, warnings } = start(t)
    const ids = [1, 2, 3].map((createdAt) => list.insert({ title: 'Root', createdAt }, { key }))
    t.deepEqual(list.value, [{ id: ids[2], title: 'Root', createdAt: 1 }])
    t.equal(warnings().length, 1)
  }
})

test('warns once when an import has different rows with one key, also in different turns', async (t) => {
  for (const key of ['', 'a@example.org']) {
    const { clock, list, warnings } = start(t)
    for (const title of ['Ann', 'Bob', 'Cy']) {
      list.insert({ title }, { key })
      clock.run(10)
    }
    t.deepEqual([titles(list), warnings().map((text) => text.includes(`its key "${key}"`))], ['Ann', [true]])
  }
})

test('warns again when a later import drops rows, also because the row of its blank key was deleted', async (t) => {
  const { clock, list, warnings } = start(t)
  const [id = ''] = ['Ann', 'Bob'].map((title) => list.insert({ title }, { key: '' }))
  list.delete(id)
  clock.run(60_000)
  for (const title of ['Cy', 'Di']) list.insert({ title }, { key: '' })
  t.deepEqual(warnings().map((text) => /a (\w+) row has its key/.exec(text)?.[1]), ['different', 'deleted'])
})

test('does not warn when a default row is edited, has a random default, or is from an earlier release', async (t) => {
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

/** The warning comes once in a process, so each program gets its own. */
function outputOf(program: string): string {
  const code = `
    import { createStore } from './index.ts'
    import { records } from './lib/entries/records.ts'
    process.emitWarning = (text) => console.log(/in place/.test(text) ? 'warned' : text)
    const store = createStore({ host: 'ann' })
    const list = records(store, 'row/')
    const id = list.insert({ card: { tags: ['b', 'a'] } })
    const { card } = list.get(id)
    ${program}
    await store.close()`
  const cwd = new URL('../..', import.meta.url)
  return execFileSync(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', code], { cwd, encoding: 'utf8' })
}

test("warns once, and goes on, when a row's array or object is modified in place", slow, async (t) => {
  t.equal(outputOf('console.log(card.tags.sort().join()); card.tags.push("c")'), 'warned\na,b\n')
  t.equal(outputOf('card.x = 1; list.update(id, { title: "" }); console.log(list.get(id).card.x)'), 'warned\nundefined\n')
  t.equal(outputOf('card.x = [...card.tags].sort(); list.update(id, { card }); console.log(list.get(id).card.x.join())'), 'a,b\n')
})

test("does not warn when a draft or a copy of a row's array is modified, as Immer does", slow, async (t) => {
  const draft =
    'const copy = [...card.tags], draft = new Proxy(card.tags, { set: (_, key, value) => Reflect.set(copy, key, value) })'
  t.equal(outputOf(`${draft}; draft.push('c'); console.log(copy.join(), card.tags.join())`), 'b,a,c b,a\n')
})

test('gives plain arrays that can be cloned, compared and stored again', async (t) => {
  const { store, list } = start(t)
  const tags = list.get(list.insert({ tags: ['a'] }))?.['tags'] as string[]
  for (const copy of [tags, structuredClone(tags), store.register('tags').write(tags).value]) deepStrictEqual(copy, ['a'])
  t.deepEqual(Object.keys(tags), ['0'])
})
