/**
 * Tests the views of a long list while their index is built, and `asStored`.
 */
import test from 'tape'
import { z } from 'zod'
import { asStored, records } from '../../../addons/entries/records.js'
import { seedsOf, toldOf } from '../../sim/seeds.js'
import { Clock } from '../../support/clock.js'
import { heapAfterGc } from '../../support/gc.js'
import { slow } from '../../support/slow.js'
import { storeAt } from '../../support/stores.js'
import { refuses } from '../../support/thrown.js'
import { countingSchema, fill, longRows, runTurn, titles } from './lists.js'
import { playLongViewHistory } from './long-view-history.js'

/** A scanned list. Thread `pN` has the rows N and N + 1,000, and so on. Only the oldest row is in no thread. */
function start({ isDeclared = true } = {}) {
  const clock = new Clock()
  const store = storeAt(clock, 'ann')
  fill(store, 'post/', longRows, (title) => (title === 0 ? { title } : { title, parent: `p${title % 1_000}`, type: 'reply' }))
  const schema = countingSchema()
  const posts = records(store, 'post/', isDeclared ? asStored(schema, ['parent', 'type']) : schema)
  posts.get('')
  /** Runs turns until a promise is settled, and no more. */
  async function answer<Value>(promise: Promise<Value>): Promise<Value> {
    const state = { isSettled: false }
    void promise.finally(() => (state.isSettled = true))
    for (let turn = 0; turn < 1_000 && !state.isSettled; turn += 1) await runTurn(clock)
    return promise
  }
  return { clock, store, schema, posts, answer }
}

test(
  'shows what a plain filter shows when rows of a long list change, expire and are hidden during searches and builds',
  slow,
  async (t) => {
    const seeds = seedsOf(20, 2)
    let earlyAnswers = 0
    for (const seed of seeds) {
      t.error(
        await playLongViewHistory(seed).then((count) => void (earlyAnswers += count), (error: unknown) => error),
        `SEED=${seed}`
      )
    }
    t.comment(`${toldOf(seeds)}; ${earlyAnswers} counts were checked before their index was complete`)
  }
)

test('answers the first thread from a few rows, and then builds the index without being asked', async (t) => {
  const { clock, schema, posts, answer } = start()
  const thread = posts.where('parent', 'p7')
  await answer(thread.ready())
  t.deepEqual([titles(thread), schema.reads < 10], ['7 1007 2007', true])
  const rows = thread.value
  clock.run(100)
  schema.reads = 0
  t.deepEqual(
    [posts.where('parent', null).count.valueSoFar, posts.where('parent', 'p8').count.valueSoFar, schema.reads],
    [1, 3, 0]
  )
  t.equal(thread.value, rows, 'the end of the build changes no array')
})

test('answers a window as soon as it is full, under a schema that allows no search', async (t) => {
  const { schema, posts, answer } = start({ isDeclared: false })
  const window = posts.where('parent', 'p500').newest(1)
  await answer(window.ready())
  t.deepEqual([titles(window), schema.reads < longRows / 2], ['1500', true])
  t.deepEqual(
    [titles(posts.where('parent', 'p300').newest(1)), schema.reads < longRows / 2],
    ['1300', true],
    'a later window too'
  )
})

test('fills a window from the newest rows when most rows have its key', async (t) => {
  const { schema, posts, answer } = start()
  const window = posts.where('type', 'reply').newest(2)
  await answer(window.ready())
  t.deepEqual([titles(window), schema.reads < longRows / 4], ['2099 2098', true])
})

test('has the newest rows in a window at its first read, and the older ones when the search ends', async (t) => {
  const { clock, posts } = start()
  const window = posts.where('parent', 'p99').newest(5)
  window.subscribe(() => {})
  const heard = [titles(window)]
  window.subscribe(() => heard.push(titles(window)))
  for (let turn = 0; turn < 2; turn += 1) await runTurn(clock)
  t.deepEqual(heard, ['2099', '2099 1099 99'])
})

test('finds an old row when it gets the key after a search has paused at a full window', async (t) => {
  const { store, schema, posts, answer } = start()
  const thread = posts.where('parent', 'p500')
  await answer(thread.newest(1).ready())
  store.register(`post/${'3'.padStart(29, '0')}1`).write({ title: 3, parent: 'p500' })
  t.deepEqual([titles(thread), schema.reads < longRows / 2], ['3 500 1500', true])
})

for (const first of ['a ready', 'a count', 'a whole value'] as const) {
  test(`has all rows in each window and count of a field after ${first} of one view`, async (t) => {
    const { clock, posts, answer } = start()
    const view = posts.where('parent', 'p7')
    if (first === 'a ready') await answer(view.newest(1).ready())
    else if (first === 'a whole value') t.equal(view.value.length, 3)
    else while (view.count.valueSoFar === undefined) await runTurn(clock)
    const [thread, roots] = [posts.where('parent', 'p8'), posts.where('parent', null)]
    t.deepEqual(
      [thread.count.value, titles(posts.where('parent', 'p9').newest(5)), titles(roots.newest(5))],
      [3, '2009 1009 9', '0']
    )
  })
}

for (const isDeclared of [true, false]) {
  test(`calls no subscriber of a ready view when the build goes on, ${isDeclared ? 'after' : 'without'} a search`, async (t) => {
    const { clock, posts, answer } = start({ isDeclared })
    const window = posts.where('parent', 'p500').newest(1)
    await answer(window.ready())
    const heard: string[] = []
    window.subscribe(() => heard.push(titles(window)))
    clock.run(100)
    posts.insert({ title: 'new', parent: 'p500' })
    t.deepEqual(heard, ['new'])
  })
}

test('calls a subscriber when the oldest row leaves its view in any turn of the build', slow, async (t) => {
  for (let turns = 0; turns < 12; turns += 1) {
    const { clock, store, posts, answer } = start()
    const { count } = posts.where('parent', 'p1')
    const heard = [await answer(count.ready())]
    count.subscribe(() => heard.push(count.value))
    for (let turn = 0; turn < turns; turn += 1) await runTurn(clock)
    store.register(`post/${'1'.padStart(29, '0')}1`).write({ parent: 'other' })
    clock.run(100)
    t.deepEqual(heard, [3, 2], `after ${turns} turns`)
  }
})

test('calls a subscriber during a write when nobody has read its view', (t) => {
  const { posts } = start()
  let calls = 0
  posts.where('parent', 'new').subscribe(() => calls += 1)
  posts.insert({ parent: 'new' })
  t.equal(calls, 1)
  t.end()
})

test('reads only a slice of the rows in each turn when a render opens many views', async (t) => {
  const { clock, schema, posts } = start()
  const counts = Array.from({ length: 1_000 }, (_, i) => posts.where('parent', `p${i}`).count)
  t.ok(counts.every((count) => count.valueSoFar === undefined))
  let readsMax = schema.reads
  for (let turn = 0; turn < 30; turn += 1) {
    schema.reads = 0
    await runTurn(clock)
    readsMax = Math.max(readsMax, schema.reads)
  }
  t.ok(readsMax < longRows / 4, `${readsMax} rows in one turn`)
  t.equal(counts.reduce((sum, count) => sum + (count.valueSoFar ?? NaN), 0), longRows - 1)
})

test('stops searching, and finishes the index, when an app reads many whole views at once', (t) => {
  const { schema, posts } = start()
  const rows = Array.from({ length: 1_000 }, (_, i) => posts.where('parent', `none${i}`).value).flat()
  t.deepEqual([rows, schema.reads], [[], longRows])
  t.end()
})

test('resolves a ready when the app holds no handle of its view', slow, async (t) => {
  const { clock, posts, answer } = start({ isDeclared: false })
  const count = posts.where('parent', 'none').count.ready()
  await runTurn(clock)
  await new Promise(setImmediate)
  heapAfterGc()
  t.equal(await answer(count), 0)
})

test('finds the strings that a schema computes in a field that asStored does not name', async (t) => {
  const { store, answer } = start()
  const Post = z.object({ title: z.number() }).transform((post) => ({ ...post, label: `#${post.title}` }))
  const view = records(store, 'post/', asStored(Post, ['title'])).where('label', '#7')
  t.equal(await answer(view.count.ready()), 1)
})

test('rejects a row, and a write, when the schema changes or adds a string that asStored names', (t) => {
  const store = storeAt(new Clock(), 'ann')
  const Post = z.object({
    title: z.string().trim(),
    parent: z.string().trim().default('root'),
    tags: z.array(z.string().trim()).default([])
  })
  const posts = records(store, 'post/', asStored(asStored(Post, ['parent']), ['tags']))
  const wrong = [{ title: 'b', parent: ' x' }, { title: 'c' }, { title: 'd', parent: 'x', tags: ['y', 'z '] }]
  const id = posts.insert({ title: ' a', parent: 'x' })
  for (const row of wrong) refuses(t, () => posts.insert(row), 'ERR_OPTION', row.title)
  t.throws(() => posts.update(id, { parent: 'y ' }), /parent.*asStored/)
  for (const row of wrong) records(store, 'post/').insert(row)
  t.deepEqual([titles(posts), titles(posts.where('parent', 'x')), titles(posts.where('parent', 'root'))], ['a', 'a', ''])
  t.deepEqual(posts.invalid().map(({ issues }) => issues[0]?.path), [['parent'], ['parent'], ['tags']])
  t.end()
})

test('notices a changed string when the schema modifies its input', (t) => {
  const validate = (value: unknown) => {
    const row = value as { tags: string[] }
    row.tags[0] = 'made up'
    return { value: row }
  }
  const posts = records(storeAt(new Clock(), 'ann'), 'post/', asStored({ '~standard': { validate } }, ['tags']))
  refuses(t, () => posts.insert({ tags: ['given'] }), 'ERR_OPTION', 'a changed array')
  t.end()
})

test('types the fields of asStored by the schema, and throws for arguments that are not valid', (t) => {
  const Post = z.object({ parent: z.string(), likes: z.number().default(0) })
  const posts = records(storeAt(new Clock(), 'ann'), 'post/', asStored(Post, ['parent']))
  const likes: number | undefined = posts.get(posts.insert({ parent: 'a' }))?.likes
  t.equal(likes, 0)
  // @ts-expect-error A post has no such field.
  asStored(Post, ['author'])
  const wrong = [
    [undefined, ['parent']],
    [{}, ['parent']],
    [Post],
    [Post, 'parent'],
    [Post, [1]],
    [Post, ['id']],
    [Post, ['$by']]
  ]
  for (const [i, [schema, fields]] of wrong.entries())
    refuses(t, () => asStored(schema as never, fields as never), 'ERR_OPTION', `call ${i}`)
  t.throws(() => asStored(Post, ['parent', 1] as never), /not 1;/, 'names the wrong field')
  t.end()
})
