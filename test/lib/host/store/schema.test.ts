/**
 * Checks typed names. The proofs are types: `npm run types` checks this file with the newest and the
 * oldest compiler. Each line after `@ts-expect-error` must be refused.
 */
import test from 'tape'
import { bigint, createStore, link, type Json, type Register, type Store } from '../../../../index.js'
import { createClient, type Client } from '../../../../addons/entries/client.js'
import { register } from '../../../../addons/entries/kinds.js'
import * as browser from '../../../../addons/entries/browser.js'
import { createNode, type GossipNode } from '../../../../addons/entries/node.js'

type Idea = { title: string }
type App = { counter: `votes/${string}` | 'visits'; register: { motd: string; [name: `ideas/${string}`]: Idea } }
type Events = { register: [user: string]; counter: [] }
type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends (<T>() => T extends B ? 1 : 2) ? true : false

/** `is<A>()(b, true)` compiles only if `b` has exactly the type `A`. */
const is = <Expected>() => <Actual>(_: Actual, isSame: Same<Expected, Actual>): boolean => isSame

export function typedStore(id: string, store = createNode<App>({ host: 'a' }).store): Store {
  is<Store<App>>()(createStore<App>({ host: 'a' }), true)
  store.counter(`votes/${id}`).increment()
  store.counter('visits', bigint).increment(1n)
  store.set('a kind that the schema omits takes any name')
  is<Idea | undefined>()(store.register(`ideas/${id}`).value, true)
  store.register('motd', { check: (value) => typeof value === 'string' }).write('hello')
  is<Idea[]>()(store.query({ kind: 'register', prefix: 'ideas/' }).value.rows.map(({ value }) => value), true)
  is<(Idea | string)[]>()(store.query({ kind: 'register' }).value.rows.map(({ value }) => value), true)
  is<number[]>()(store.query({ kind: 'counter', order: 'value' }).value.rows.map(({ value }) => value), true)
  for (const { name } of store.query({ kind: 'counter', prefix: 'votes/' }).value.rows) store.counter(name).increment()
  for (const { name, value } of store.query({ kind: 'register', prefix: 'ideas/' }).value.rows) store.register(name).write(value)
  // @ts-expect-error a misspelt counter
  store.counter(`vote/${id}`)
  // @ts-expect-error a misspelt register
  store.register('modt')
  // @ts-expect-error a wrong value
  store.register(`ideas/${id}`).write({ titel: '' })
  // @ts-expect-error only counters are ranked
  store.query({ kind: 'register', order: 'value' })
  // @ts-expect-error a misspelt set
  createStore<{ set: 'tags' }>({ host: 'a' }).set('tag')
  // @ts-expect-error a misspelt counter in a page
  browser.createNode<App>().store.counter('visit')
  link(store, browser.createStore<App>())
  return store
}

export function typedPage(id: string, store = browser.createNode<App>().store): browser.BasicStore {
  is<Idea | undefined>()(store.register(`ideas/${id}`).value, true)
  is<Idea[]>()(browser.query(store, { kind: 'register', prefix: 'ideas/' }).value.rows.map(({ value }) => value), true)
  for (const { name } of browser.query(store, { kind: 'counter' }).value.rows) store.counter(name).increment()
  const untyped: browser.BasicStore = createStore<App>({ host: 'a' })
  is<Idea[]>()(browser.query<Idea>(untyped, { kind: 'register' }).value.rows.map(({ value }) => value), true)
  is<unknown[]>()(browser.query(untyped, { kind: 'register' }).value.rows.map(({ value }) => value), true)
  // @ts-expect-error a misspelt register
  store.register('modt')
  // @ts-expect-error a wrong value
  store.register('motd').write(1)
  // @ts-expect-error a misspelt set
  browser.createStore<{ set: 'tags' }>().set('tag')
  return store
}

test('gives the store of a page registers and sets when it has their kinds', (t) => {
  const store = browser.createStore<App>({ kinds: [register] })
  t.teardown(() => store.close())
  store.register('motd').write('hello')
  t.equal(store.use(register, 'motd').value, 'hello')
  t.throws(() => store.set('tags'), /ERR_OPTION: this host was not given the kind "set"/)
  t.end()
})

export function typedClient(id: string, client = createClient<App>()): Client {
  client.counter(`votes/${id}`).increment()
  is<string | undefined>()(client.register('motd').value, true)
  is<[name: `ideas/${string}`, value: Idea][]>()(client.list(`ideas/${id}/`).value, true)
  for (const [name] of client.list('votes/', { kind: 'counter' }).value) client.counter(name).increment()
  for (const { name } of client.query({ kind: 'counter', order: 'value' }).value.rows) client.counter(name).increment()
  for (const { name, value } of client.query({ kind: 'register', prefix: 'ideas/' }).value.rows)
    client.register(name).write(value)
  is<Idea[]>()(client.query({ kind: 'register', prefix: 'ideas/' }).value.rows.map(({ value }) => value), true)
  // @ts-expect-error a misspelt counter
  client.counter('visit')
  // @ts-expect-error a wrong value
  client.register('motd').write(1)
  // @ts-expect-error a misspelt register
  client.register('modt')
  return client
}

export function untyped(id: string, store: ReturnType<typeof createStore>, client: ReturnType<typeof createClient>): void {
  is<Register>()(store.register(id), true)
  is<Register<string>>()(store.register<string>(id, { check: (value) => typeof value === 'string' }), true)
  is<Register<Idea>>()(store.register(id, { check: (value): value is Idea => value !== null }), true)
  is<Json | undefined>()(client.register(id).value, true)
  is<Register<string>>()(store.register<string>(id), true)
  is<Register<Idea>>()(store.register<Idea>(id, { expire: 1 }), true)
  is<Register<string>>()(store.use<string>(register, id), true)
  is<string | undefined>()(client.register<string>(id).value, true)
  is<[name: string, value: Json][]>()(client.list(id).value, true)
  is<[name: string, value: string][]>()(client.list<string>(id).value, true)
  is<string[]>()(client.query<string>({ kind: 'register' }).value.rows.map(({ value }) => value), true)
  is<Idea[]>()(store.query<Idea>({ kind: 'register', prefix: id }).value.rows.map(({ value }) => value), true)
  is<string[]>()([] as Parameters<Store['counter']>[0][], true)
}

export function nodes<E extends { [K in keyof E]: readonly unknown[] }>(options = { host: 'a' }): GossipNode[] {
  is<GossipNode<E>>()(createNode<E>(options), true)
  is<GossipNode<Events>>()(createNode<Events>(options), true)
  is<ReturnType<typeof createNode<Events>>>()(createNode<Events>(options), true)
  is<GossipNode<Events, App>>()(createNode<Events, App>(options), true)
  is<Store<App>>()(browser.createFullNode<App>(options).store, true)
  is<GossipNode>()(createNode({ host: 'a', authorize: ({ id }) => id === 'ann' }), true)
  return [createNode(options), createNode<App>(options)]
}

test('checks nothing at run time when a store has a schema', (t) => {
  const store = createStore<App>({ host: 'alpha' })
  const plain: Store = store
  plain.register('motd').write(1)
  t.equal(store.register('motd').value, 1)
  t.end()
})
