/**
 * Tests `changes` of lists, views and windows.
 */
import { Readable, Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { setImmediate as turn } from 'node:timers/promises'
import test from 'tape'
import { createStore, link } from '../../../index.js'
import { records, type ChangedRow } from '../../../addons/entries/records.js'
import { seedsOf, toldOf } from '../../sim/seeds.js'
import { slow } from '../../support/slow.js'
import { playChangeHistory } from './change-history.js'
import { countingSchema, fill, idOf, longRows } from './lists.js'

type Todo = { title: string }

const textOf = ({ previous, row }: ChangedRow<Todo>): string => `${previous?.title ?? ''}>${row?.title ?? ''}`

function start() {
  const store = createStore({ host: 'phone' })
  return { store, todos: records<Todo>(store, 'todo/') }
}

test('gives the present rows in order, and then only the last state of each row that has changed', async (t) => {
  const { store, todos } = start()
  const [rope, tent, map] = ['rope', 'tent', 'map'].map((title) => todos.insert({ title })) as [string, string, string]
  todos.move(map, { before: rope })
  const seen: string[] = []
  for await (const change of todos.changes()) {
    if (seen.push(textOf(change)) !== 3) continue
    for (const title of ['cord', 'string']) todos.update(rope, { title })
    todos.delete(todos.insert({ title: 'brief' }))
    todos.move(map, { before: null })
    todos.delete(tent)
    await store.close()
  }
  t.deepEqual(seen, ['>map', '>rope', '>tent', 'rope>string', 'tent>'])
})

test('gives no further row after an abort, and ends a wait at return', async (t) => {
  const { store, todos } = start()
  const [abort, empty] = [new AbortController(), records(store, 'empty/').changes()]
  for (const title of ['rope', 'tent']) todos.insert({ title })
  const seen: string[] = []
  for await (const change of todos.changes({ signal: abort.signal })) abort.abort(seen.push(textOf(change)))
  const [waiting] = await Promise.all([empty.next(), turn().then(() => empty.return())])
  t.deepEqual([seen, waiting.done], [['>rope'], true])
})

test('ends a pipeline of the changes of a list or a counter when its destination fails while nothing changes', async (t) => {
  const { store, todos } = start()
  for (const changes of [todos.changes(), store.counter('calls').changes()]) {
    const visitor = new Writable({ objectMode: true, write: (_, __, done) => done() })
    const piped = pipeline(Readable.from(changes), visitor).catch(String)
    await turn()
    visitor.destroy(new Error('gone'))
    t.deepEqual([await piped, (await changes.next()).done], ['Error: gone', true])
  }
})

test("gives a peer's row that arrives in the turn in which the store closes", async (t) => {
  const [{ store, todos }, laptop] = [start(), createStore({ host: 'laptop' })]
  const changes = todos.changes()
  const first = changes.next()
  link(store, laptop)
  store.on('change', () => queueMicrotask(() => void store.close()))
  await turn()
  records(laptop, 'todo/').insert({ title: 'rope' })
  t.deepEqual([(await first).value?.row?.title, (await changes.next()).done], ['rope', true])
  await laptop.close()
})

test('lets other tasks run during a long list, and then reads only the row that has changed', async (t) => {
  const [store, schema] = [createStore({ host: 'phone' }), countingSchema()]
  fill(store, 'todo/', longRows, () => ({ title: 'old' }))
  const changes = records(store, 'todo/', schema).changes()
  await changes.next()
  let [taken, takenAtTurn] = [1, longRows]
  setImmediate(() => takenAtTurn = taken)
  for (; taken < longRows; taken += 1) await changes.next()
  schema.reads = 0
  store.register(`todo/${idOf(7)}.title`).write(['new'])
  t.deepEqual([(await changes.next()).value?.row?.['title'], schema.reads, takenAtTurn < longRows], ['new', 1, true])
  await store.close()
})

test('gives the deleted rows while the list changes in each turn, when most of its rows have gone', async (t) => {
  const { store, todos } = start()
  const ids = Array.from({ length: 900 }, () => todos.insert({ title: 'old' }))
  const changes = todos.changes()
  for (const _ of ids) await changes.next()
  for (const id of ids.slice(300)) todos.delete(id)
  let first: ChangedRow<Todo> | void = undefined
  void changes.next().then(({ value }) => first = value)
  for (let turns = 0; turns < 20; turns += 1) {
    todos.update(ids[299] as string, { title: `edit ${turns}` })
    await turn()
  }
  t.ok(first, 'the loop has got past the unchanged rows')
  await store.close()
})

for (const mode of ['plain list', 'timeline', 'list of one author'] as const) {
  test(`brings each reader of a ${mode} to its value in random histories`, slow, async (t) => {
    const seeds = seedsOf(10)
    const faults: string[] = []
    for (const seed of seeds)
      await playChangeHistory(mode, seed).catch((error: unknown) => faults.push(`SEED=${seed}: ${String(error).split('\n')[0]}`))
    t.deepEqual(faults, [], toldOf(seeds))
  })
}
