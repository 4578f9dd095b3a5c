// Records and presence, as a program of the last release uses them.
import { createStore, link } from 'pull-gossip'
import { presence, records } from 'pull-gossip/records'
import { z } from 'zod'

const codeOf = (call) => Promise.resolve().then(call).then(() => 'no error', ({ code }) => code)
const titlesOf = (rows) => rows.map(({ title }) => title)

const Todo = z.object({ title: z.string().trim(), done: z.boolean().default(false), note: z.string().optional() })
const ann = createStore({ host: 'ann', stamps: 'any', newestFirst: true })
const bob = createStore({ host: 'bob', stamps: 'any', newestFirst: true })
const todos = records(ann, 'todo/', Todo)
say('at first', [todos.value, todos.initial, await todos.ready(), todos === records(ann, 'todo/', Todo)])

const heard = []
const stop = todos.subscribe(() => heard.push(todos.value.length))
const rope = todos.insert({ title: ' Rope ', note: 'long', unknown: 1 })
const tent = todos.insert({ title: 'Tent' })
const map = todos.insert({ title: 'Map' }, { before: tent })
stop()
say('inserted', [heard, titlesOf(todos.value), Object.keys(todos.get(rope)).sort(), Object.isFrozen(todos.value)])

const untouched = todos.get(tent)
say('updated', [todos.update(rope, { done: true, note: undefined }), todos.get(rope).done, 'note' in todos.get(rope)])
say('the same row', todos.get(tent) === untouched)
say('a whole row as changes', [todos.update(tent, { title: 'Tent', done: false }), todos.get(tent) === untouched])
say('moved', [todos.move(tent, { before: rope }), todos.move(rope, { before: null }), titlesOf(todos.value)])
say('a window', [titlesOf(await todos.newest(2).ready()), titlesOf(JSON.parse(JSON.stringify(todos)))])
say('deleted', [todos.delete(map), todos.delete(map), todos.update(map, { done: true }), todos.move(map, {}), todos.get(map)])
say('refused', [
  await codeOf(() => todos.insert({ title: 1 })),
  await codeOf(() => todos.update(rope, { done: 'yes' })),
  await codeOf(() => records(ann, 'no slash'))
])

const loose = records(ann, 'todo/')
const odd = loose.insert({ title: 7 })
say('invalid', todos.invalid().map(({ id, value, issues }) => [id === odd, value.title, issues.length]))
say('repaired', [todos.update(odd, { title: 'Seven' }), todos.invalid(), titlesOf(todos.value)])

const columns = records(ann, 'column/')
const keyed = ['To do', 'Done', 'To do'].map((title) => columns.insert({ title }, { key: title, time: title.length }))
say('keyed', [keyed, titlesOf(columns.value)])

// One row may have a blank key. A field that is too long to edit is stored, with a warning.
const { emitWarning } = process
process.emitWarning = () => {}
const imported = records(ann, 'import/')
const blank = imported.insert({ tags: ['b', 'a'], ['long '.repeat(60)]: 1 }, { key: '' })
say('a blank key and a long column', [blank, Object.keys(imported.get(blank)).length])
process.emitWarning = emitWarning
say('sorted', imported.get(blank).tags.toSorted())

link(ann, bob)
await ann.settled()
say('at a peer', titlesOf(records(bob, 'todo/', Todo).value))

const online = presence(bob, 'here/', z.object({ name: z.string() }))
const leave = presence(ann, 'here/').here({ name: 'Ann' })
await until(() => online.value.length > 0)
say('present', [online.value.map(([, who]) => who), online.initial, await codeOf(() => online.here({ name: 1 }))])
leave()
await until(() => online.value.length === 0)
await Promise.all([ann.close(), bob.close()])
