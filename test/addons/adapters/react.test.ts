/**
 * Tests `useValue` with the handles of a store. The renderer is a stand-in, because the package
 * `react` has none; test/system/runtimes runs react-dom.
 */
import React from 'react'
import test from 'tape'
import { useValue, type Subscribable } from '../../../addons/entries/react.js'
import { asStored, records, withEditors } from '../../../addons/entries/records.js'
import { countingSchema, fill, longRows } from '../records/lists.js'
import { ann, bob, hostOf, link } from '../signed/hosts.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'
import { thrown } from '../../support/thrown.js'

type Subscribe = (listener: () => void) => () => void

/** A renderer installs its hooks as `H`. */
const internals = Reflect.get(React, '__CLIENT_INTERNALS_DO_NOT_USE_OR_WARN_USERS_THEY_CANNOT_UPGRADE') as { H: object | null }

/** Renders one component that calls `useValue` once. */
class Root {
  /** The results of the committed renders. */
  readonly shown: unknown[] = []
  #ref: { current: unknown } | undefined
  #unsubscribe = (): void => {}

  /** React commits neither a render on a server, nor one that it discards. */
  render(component: () => unknown, mode: 'commit' | 'server' | 'discard' = 'commit'): unknown {
    const effects: (() => void)[] = []
    internals.H = {
      useRef: (current: unknown) => this.#ref ??= { current },
      useEffect: (effect: () => void) => effects.push(effect),
      useSyncExternalStore: (subscribe: Subscribe, read: () => unknown, readOnServer: () => unknown) => {
        const value = mode === 'server' ? readOnServer() : read()
        effects.push(() => {
          this.#unsubscribe()
          this.#unsubscribe = subscribe(() => Object.is(read(), value) || this.render(component))
        })
        return value
      }
    }
    try {
      const result = component()
      if (mode !== 'commit') return result
      for (const effect of effects) effect()
      this.shown.push(result)
      return result
    } finally {
      internals.H = null
    }
  }
}

function handleOf(value: unknown): Subscribable<unknown> {
  return { value, initial: undefined, subscribe: () => () => {} }
}

test('renders again when the value changes, and follows another handle', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'page')
  const root = new Root()
  const add = (name: string, count: number): void => {
    store.counter(name).increment(count)
    clock.settle()
  }
  root.render(() => useValue(store.counter('votes')))
  add('votes', 2)
  add('visits', 7)
  root.render(() => useValue(store.counter('visits')))
  add('votes', 1)
  add('visits', 1)
  t.deepEqual(root.shown, [0, 2, 7, 8])
  t.end()
})

test('renders serverValue, or else the initial value, on a server and without a handle', (t) => {
  const votes = storeAt(new Clock(), 'server').counter('votes')
  votes.increment(5)
  const onServer = [() => useValue(votes), () => useValue(votes, 3), () => useValue<unknown>(votes, null)]
  t.deepEqual(onServer.map((component) => new Root().render(component, 'server')), [0, 3, null])
  const inPage = [() => useValue(votes, 3), () => useValue(null, 3), () => useValue(undefined)]
  t.deepEqual(inPage.map((component) => new Root().render(component)), [5, 3, undefined])
  t.end()
})

test('returns the same object only when a new handle has the same content in the same order', (t) => {
  const isKept = ([first, second]: unknown[]): boolean => {
    const root = new Root()
    root.render(() => useValue(handleOf(first)))
    return root.render(() => useValue(handleOf(second))) === first
  }
  const nested = (last: number): unknown => new Map([['a', [{ b: NaN, c: null }, last]]])
  t.ok(isKept([nested(1), nested(1)]))
  const different = [
    [nested(1), nested(2)],
    [[1], [1, 2]],
    [[1, 2], [1]],
    [[], {}],
    [{ a: 1, b: 1 }, { b: 1, a: 1 }],
    [new Date(1), new Date(2)],
    [{}, null]
  ]
  t.deepEqual(different.filter(isKept), [])
  t.end()
})

test('keeps the committed object when React discards a render', (t) => {
  const root = new Root()
  const first = root.render(() => useValue(handleOf(['a'])))
  t.deepEqual(root.render(() => useValue(handleOf(['b'])), 'discard'), ['b'])
  t.equal(root.render(() => useValue(handleOf(['a']))), first)
  t.end()
})

test('throws ERR_OPTION when it gets a name or a value in place of a handle', (t) => {
  for (const given of ['votes', 0, {}]) t.equal(thrown(() => new Root().render(() => useValue(given as never))), 'ERR_OPTION')
  t.end()
})

test("renders during the write when an input edits a query's row, so that its caret stays", (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'alpha')
  const todos = store.query({ prefix: 'todo/' })
  const root = new Root()
  root.render(() => useValue(todos).rows[1]?.value)
  for (const text of ['rope', 'lrope', 'lorope', 'lonrope', 'longrope']) {
    store.register('todo/1/done').write(false)
    store.register('todo/1/text').write(text)
    t.equal(root.shown.at(-1), text)
    clock.run(0)
  }
  t.end()
})

test('tells React of a few pages only, and of the last one, when a turn has many writes', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'alpha')
  const all = store.query({ limit: 1_000 })
  const sizes: number[] = []
  all.subscribeEagerly(() => sizes.push(all.value.rows.length))
  for (let i = 0; i < 500; i += 1) store.register(`n${i}`).write(i)
  clock.run(0)
  t.deepEqual(sizes, [1, 2, 3, 500])
  t.end()
})

test("does not block a render for a long list's scan, also when another list is ready", async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'page')
  for (let n = 0; n < 3_000; n += 1) store.register(`chat/${String(n).padStart(29, '0')}1`).write({ n })
  await records(store, 'channel/').ready()
  const root = new Root()
  root.render(() => useValue(records(store, 'chat/').newest(1)).map(({ n }) => n))
  clock.run(100)
  t.deepEqual(root.shown, [[], [2_999]])
})

test('renders a count and a window later, instead of blocking, when a view of their field is ready', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'page')
  fill(store, 'post/', longRows, (i) => (i === 0 ? {} : { parent: `p${i}` }))
  const schema = countingSchema()
  const posts = records(store, 'post/', asStored(schema, ['parent']))
  posts.get('')
  await posts.where('parent', 'p1').newest(0).ready()
  const [count, window] = [new Root(), new Root()]
  count.render(() => useValue(posts.where('parent', null).count))
  window.render(() => useValue(posts.where('parent', null).newest(1)).length)
  t.ok(schema.reads < longRows / 4, `${schema.reads} rows were read`)
  clock.run(100)
  t.deepEqual([count.shown, window.shown], [[undefined, 1], [0, 1]])
})

test("renders again when an editor changes somebody else's row", (t) => {
  const [clock, root, schema] = [new Clock(), new Root(), withEditors(countingSchema(), { state: '*' })]
  const [anns, bobs] = [hostOf(clock, ann), hostOf(clock, bob)]
  link(anns, bobs)
  const id = records(anns, 'issue/', schema).insert({ state: 'open' })
  clock.run(500)
  root.render(() => useValue(records(anns, 'issue/', schema).row(id))?.['state'])
  records(bobs, 'issue/', schema).update(id, { state: 'closed' })
  clock.run(500)
  t.deepEqual(root.shown, ['open', 'closed'])
  t.end()
})
