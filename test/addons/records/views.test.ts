/**
 * Tests views by field, the handle of one row, and what lists keep in memory.
 */
import { setTimeout } from 'node:timers/promises'
import test from 'tape'
import { z } from 'zod'
import { createStore, link } from '../../../index.js'
import { hiddenIdentitiesOf } from '../../../lib/host/core/hidden-identities.js'
import { presence, records, type LiveRows, type Records } from '../../../addons/entries/records.js'
import { ann, bob, hostOf } from '../signed/hosts.js'
import { seedsOf, toldOf } from '../../sim/seeds.js'
import { Clock } from '../../support/clock.js'
import { heapAfterGc } from '../../support/gc.js'
import { slow } from '../../support/slow.js'
import { codeOf, storeAt, storesAt } from '../../support/stores.js'
import { refuses } from '../../support/thrown.js'
import { countingSchema, fill, holdsText, titles } from './lists.js'
import { playViewHistory } from './view-history.js'

const Post = z.object({ title: z.string(), parent: z.string().optional(), tags: z.array(z.string()).default([]) })

function start() {
  const clock = new Clock()
  const store = storeAt(clock, 'ann')
  return { clock, store, posts: records(store, 'post/', Post) }
}

/** Finalizers run in a later turn than the collection. */
async function settledHeap(): Promise<number> {
  for (let round = 0; round < 3; round += 1) {
    await setTimeout(10)
    heapAfterGc()
  }
  return heapAfterGc()
}

for (const mode of ['plain list', 'timeline', 'list of one author'] as const) {
  test(`shows what a plain filter shows when hosts change a ${mode} at random`, slow, (t) => {
    const seeds = seedsOf(60)
    for (const seed of seeds) t.doesNotThrow(() => playViewHistory(mode, seed), `SEED=${seed}`)
    t.ok(seeds.length > 0, toldOf(seeds))
    t.end()
  })
}

test('finds rows by a value, by an element, and by null', (t) => {
  const { posts } = start()
  const parent = posts.insert({ title: 'a', tags: ['soup', 'soup', 'hot'] })
  posts.insert({ title: 'b', parent })
  posts.insert({ title: 'c', parent, tags: ['soup'] })
  const views = [
    posts.where('parent', parent),
    posts.where('parent', null),
    posts.where('tags', 'soup'),
    posts.where('tags', null)
  ]
  t.deepEqual(views.map((view) => [titles(view), view.count.value]), [['b c', 2], ['a', 1], ['a c', 2], ['b', 1]])
  t.equal(titles(posts.where('tags', 'soup').newest(1)), 'c')
  t.equal(posts.where('parent', parent), views[0], 'the same arguments give the same handle')
  t.equal(views[0]?.value[0], posts.value[1], 'a view shares its rows with the list')
  t.end()
})

test('types the field and the key by the schema, and throws for a key that no row can have', (t) => {
  const { store, posts } = start()
  // @ts-expect-error A post has no such field.
  posts.where('author', 'ann')
  // @ts-expect-error Tags are strings.
  posts.where('tags', 7)
  // @ts-expect-error Null finds a missing field.
  refuses(t, () => posts.where('parent', undefined), 'ERR_OPTION', 'undefined')
  refuses(t, () => posts.where('tags', ['soup'] as never), 'ERR_OPTION', 'an array')
  refuses(t, () => posts.where((() => 'parent') as never, null as never), 'ERR_OPTION', 'a function')
  refuses(t, () => posts.row(undefined as never), 'ERR_OPTION', 'no id')
  refuses(t, () => posts.where('parent', null).newest(-1), 'ERR_OPTION', 'a negative count')
  const Event = z.union([z.object({ type: z.literal('like'), of: z.number() }), z.object({ type: z.literal('post') })])
  const events = records(store, 'event/', Event)
  events.insert({ type: 'like', of: 7 })
  events.insert({ type: 'post' })
  t.deepEqual([events.where('of', 7).value.length, events.where('type', 'post').value.length], [1, 1])
  const rows: LiveRows<{ title: string }> = posts.where('parent', null)
  const wider: Records<{ title: string }, { title: string }> = posts
  t.deepEqual([rows.value, wider.value], [[], []])
  t.end()
})

test("calls only the listeners of a row's old and new keys, and of that row", (t) => {
  const { posts } = start()
  const [moved = '', other = ''] = ['a', 'c'].map((parent) => posts.insert({ title: parent, parent }))
  const heard: unknown[] = []
  for (const parent of ['a', 'b', 'c']) posts.where('parent', parent).subscribe(() => heard.push(parent))
  for (const id of [moved, other]) posts.row(id).subscribe(() => heard.push(posts.row(id).value))
  posts.update(moved, { parent: 'b' })
  t.deepEqual(new Set(heard.splice(0)), new Set(['a', 'b', posts.get(moved)]))
  posts.delete(moved)
  t.deepEqual(new Set(heard), new Set(['b', undefined]))
  t.end()
})

test('builds an index in slices, newest first, and at once for a whole value', async (t) => {
  for (const isPatient of [true, false]) {
    const clock = new Clock()
    const store = storeAt(clock, 'ann')
    const schema = countingSchema()
    fill(store, 'post/', 1_500, (i) => ({ title: String(i), parent: String(i % 500) }))
    const view = records<Record<string, string>>(store, 'post/', schema).where('parent', '499')
    const counts: unknown[] = []
    view.count.subscribe(() => counts.push(view.count.value))
    view.newest(3).subscribe(() => {})
    t.deepEqual([titles(view.newest(3)), view.count.value, schema.reads < 1_000], ['1499', undefined, true])
    if (!isPatient) t.equal(titles(view), '499 999 1499')
    const ready = view.count.ready()
    clock.run(100)
    t.deepEqual([await ready, counts.at(-1), titles(view.newest(3))], [3, 3, '1499 999 499'])
  }
})

test('completes a view at once when each render makes its own schema', (t) => {
  const store = storeAt(new Clock(), 'ann')
  fill(store, 'post/', 2_000, () => ({ parent: 'a' }))
  const render = () => records(store, 'post/', z.object({ parent: z.string() })).where('parent', 'a')
  const first = render()
  t.deepEqual([first.count.valueSoFar, render().count.valueSoFar], [undefined, 2_000])
  t.end()
})

test('reads only the changed row when a long list is edited under its handles', (t) => {
  const store = storeAt(new Clock(), 'ann')
  const schema = countingSchema()
  const list = records<Record<string, string>>(store, 'post/', schema)
  const ids = Array.from({ length: 300 }, () => list.insert({ parent: 'a' }))
  for (const rows of [list, list.where('parent', 'a'), list.newest(50)]) rows.subscribe(() => rows.value)
  list.insert({ parent: 'a' })
  schema.reads = 0
  list.update(ids[0] as string, { title: 'new' })
  list.insert({ parent: 'a' })
  t.ok(schema.reads < 20, `${schema.reads} validations`)
  t.end()
})

test('finds a short list at once beside a long one, and any list when many have opened', slow, (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'ann')
  fill(store, 'chat/', 10_000, () => ({ title: 'chat' }))
  const prefixes = Array.from({ length: 40 }, (_, i) => `post/${i}/reply/` as const)
  for (const prefix of prefixes) fill(store, prefix, 1, () => ({ title: prefix }))
  t.equal(titles(records(store, 'post/0/reply/').newest(1)), 'post/0/reply/')
  t.deepEqual(prefixes.map((prefix) => titles(records(store, prefix))), prefixes)
  t.equal(records(store, 'chat/').value.length, 10_000)
  t.end()
})

test('finds a row by the last element of a long array, also in a signed store', (t) => {
  const clock = new Clock()
  const tags = Array.from({ length: 2_000 }, (_, i) => i + 1)
  const found = [hostOf(clock, ann), storeAt(clock, 'ann')].map((store) => {
    const posts = records(store, 'post/')
    posts.insert({ tags })
    return [65, 2_000].map((tag) => posts.where('tags', tag).count.value)
  })
  t.deepEqual(found, [[1, 1], [1, 1]])
  t.end()
})

test('leaves out the rows of a hidden identity, and shows them again', (t) => {
  const clock = new Clock()
  const [anns, bobs] = [hostOf(clock, ann), hostOf(clock, bob)]
  const id = records(anns, 'post/').insert({ title: 'a' })
  link(anns, bobs)
  clock.run(500)
  const posts = records(bobs, 'post/')
  const handles = [posts, records(bobs, `${ann.id}/post/`), posts.where('$by', ann.id), posts.newest(1)]
  const heard = handles.map(titles)
  for (const [i, rows] of handles.entries()) rows.subscribe(() => heard[i] = titles(rows))
  hiddenIdentitiesOf(bobs.core).replace([ann.id])
  t.deepEqual([posts.get(id), titles(posts.newest(1))], [undefined, ''])
  records(anns, 'post/').update(id, { title: 'A' })
  clock.run(500)
  t.deepEqual(heard, ['', '', '', ''])
  hiddenIdentitiesOf(bobs.core).replace([])
  clock.run(10)
  t.deepEqual(heard, ['A', 'A', 'A', 'A'])
  t.end()
})

test('reports a listener that writes at each call, instead of blocking for good', (t) => {
  const store = storeAt(new Clock(), 'ann')
  const codes: string[] = []
  store.on('error', (error) => codes.push(codeOf(error)))
  store.counter('calls').subscribe(() => store.counter('calls').increment())
  store.counter('calls').increment()
  t.deepEqual([codes, store.counter('calls').value], [['ERR_OPTION'], 10_001])
  t.end()
})

test('keeps no memory for lists, places, keys and rows that were only read', slow, async (t) => {
  const store = createStore({ host: 'site' })
  const posts = records(store, 'post/')
  const reads = {
    list: (key: string) => records(store, `post/${key}/reply/`).where('parent', key).value,
    place: (key: string) => presence(store, `here/${key}/`).value,
    key: (key: string) => posts.where('parent', key).newest(5).value,
    row: (key: string) => posts.row(key).subscribe(() => {})()
  }
  for (const [what, read] of Object.entries(reads)) {
    const before = await settledHeap()
    for (let i = 0; i < 10_000; i += 1) read(String(i))
    const bytes = (await settledHeap() - before) / 10_000
    t.ok(bytes < 60, `${Math.round(bytes)} bytes for each ${what}`)
  }
  await store.close()
})

test('keeps subscriptions, held values, stays and sweeps when the app holds no handle', slow, async (t) => {
  const clock = new Clock()
  const [anns, bobs] = storesAt(clock, 'ann', 'bob')
  const heard = new Set<string>()
  const id = records(anns, 'written/').insert({ title: 'a' })
  records(anns, 'held/').insert({ title: 'a' })
  const readHeld = (): unknown => records(anns, 'held/').where('title', 'a').value
  const held = readHeld()
  records(anns, 'post/').where('parent', 'a').count.subscribe(() => heard.add('count'))
  presence(anns, 'watched/').subscribe(() => heard.add('place'))
  presence(anns, 'here/').here('Ann')
  const unlink = link(anns, bobs)
  clock.run(500)
  unlink()
  records(bobs, 'written/').update(id, { title: 'secret' })
  records(anns, 'written/').delete(id)
  clock.run(500)
  await settledHeap()
  records(bobs, 'post/').insert({ parent: 'a' })
  presence(bobs, 'watched/').here('Bob')
  link(anns, bobs)
  clock.run(500)
  t.deepEqual([[...heard].sort(), presence(anns, 'here/').value.length], [['count', 'place'], 1])
  t.equal(readHeld(), held)
  t.notOk(holdsText(anns, 'secret'))
})

test('gives the same row again when the app holds only that row', slow, async (t) => {
  const { clock, store } = start()
  const reads = [
    (): unknown => records(store, 'a/').value[0],
    (): unknown => records(store, 'b/').where('title', 'x').newest(1).value[0],
    (): unknown => records(store, 'c/').row(`${'0'.repeat(29)}1`).value
  ]
  for (const prefix of ['a/', 'b/', 'c/']) fill(store, prefix, 1, () => ({ title: 'x' }))
  const rows = reads.map((read) => read())
  clock.run(500)
  await settledHeap()
  t.deepEqual(reads.map((read, i) => read() === rows[i] && rows[i] !== undefined), [true, true, true])
})

test('refuses rows with one key when an import holds no handle', slow, async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'ann')
  const insert = (title: string): unknown => records(store, 'contact/').insert({ title }, { key: 'a@example.org' })
  insert('Ann')
  clock.run(500)
  await settledHeap()
  t.throws(() => insert('Bob'), /ERR_OPTION/)
})

test('removes an edit from before a restart when its row is deleted after the list was read', slow, async (t) => {
  const clock = new Clock()
  const [anns, bobs] = storesAt(clock, 'ann', 'bob')
  const id = records(anns, 'todo/').insert({ title: 'a' })
  const unlink = link(anns, bobs)
  clock.run(500)
  unlink()
  bobs.register(`todo/${id}.title`).write(['secret'])
  t.equal(titles(records(bobs, 'todo/')), 'secret')
  records(anns, 'todo/').delete(id)
  clock.run(500)
  await settledHeap()
  const reader = storeAt(clock, 'reader')
  const leave = link(anns, reader)
  clock.run(500)
  leave()
  link(reader, bobs)
  clock.run(500)
  t.deepEqual([holdsText(bobs, 'secret'), holdsText(reader, 'secret')], [false, false])
})
