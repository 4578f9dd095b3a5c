/**
 * Tests that a host serves the names that begin with `_server/` on its socket only.
 */
import test, { type Test } from 'tape'
import { link } from '../../../index.js'
import { addedKinds } from '../../../cli/http/routes/added-kinds.js'
import { routesOf } from '../../../cli/http/routes/all.js'
import { HttpServer } from '../../../cli/http/server.js'
import { HostStateWatch } from '../../../cli/http/state/host-state.js'
import type { Store } from '../../../lib/host/store/store.js'
import { expiringCounter } from '../../../addons/entries/kinds.js'
import { nodeOf } from '../../support/nodes.js'
import { ask, events, post, read, until } from '../../support/requests.js'

const session = '_server/session/4f1c'

/** Serves one node twice: with the access rules of HTTP, and without any, as on the socket. */
async function hostOf(t: Test): Promise<{ store: Store; http: number; socket: number }> {
  const node = nodeOf(t, 'host', { kinds: addedKinds, mesh: 'passive', limits: { unknownBytesMax: 1 } })
  const routes = routesOf(new HostStateWatch(node))
  const [http = 0, socket = 0] = await Promise.all([{}, null].map((guard) => {
    const server = new HttpServer({ routes, writer: true, guard })
    t.teardown(() => server.close())
    return server.listen('127.0.0.1', 0)
  }))
  return { store: node.store, http, socket }
}

test('refuses over HTTP every request that has a name of servers', async (t) => {
  const { store, http, socket } = await hostOf(t)
  store.register(session).write('secret')
  const name = encodeURIComponent(session)
  const paths = ['counters', 'registers', 'sets', 'budgets', 'windows', 'distinct', 'explain']
  const answers = await Promise.all([
    ...paths.flatMap((path) => [ask(http, `/${path}/${name}`), ask(http, `/${path}?name=${name}`)]),
    post(http, `/registers/${name}`, { value: 'forged' }),
    post(http, '/counters/calls', { increment: 1, once: session }),
    post(http, '/bus/news', { args: [], once: session }),
    post(http, '/batch', { counts: [['calls', 1], [session, 1]] }),
    post(http, '/batch', { counts: [], position: { name: session, before: 'secret', after: 'forged' } })
  ])
  t.deepEqual(answers.map(({ status }) => status), answers.map(() => 403))
  t.deepEqual(store.names(), [{ kind: 'register', name: session }])
  t.equal((await read<{ value: unknown }>(socket, `/registers/${name}`)).value, 'secret')
})

test('lists the names of servers on the socket only', async (t) => {
  const { store, http, socket } = await hostOf(t)
  const namesAt = async (port: number, query = ''): Promise<string[]> =>
    (await read<{ rows: { name: string }[] }>(port, `/names?${query}`)).rows.map(({ name }) => name)
  for (const name of ['Sessions', 'sessions']) store.counter(name).increment()
  for (const query of ['', 'search=session']) await namesAt(http, query)
  store.register(session).write('secret')
  for (const query of ['', 'search=session']) {
    t.deepEqual(await namesAt(http, query), ['Sessions', 'sessions'])
    t.deepEqual(await namesAt(socket, query), ['Sessions', session, 'sessions'])
  }
  t.deepEqual([await namesAt(http, 'prefix=_server'), await namesAt(http, 'offset=1')], [[], ['sessions']])
})

test('holds the keys of a rate limit beyond unknownBytesMax, and lists them', async (t) => {
  const { store, socket } = await hostOf(t)
  const app = nodeOf(t, 'app', { kinds: [expiringCounter] }).store
  const calls = app.use(expiringCounter, '_server/rate-limit/ann', { ttlMs: 3_600_000 })
  calls.increment()
  link(app, store)
  await until(() => store.names().length > 0)
  const { rows } = await read<{ rows: unknown }>(socket, '/names')
  t.deepEqual(rows, [{ kind: 'expiring-counter', name: '_server/rate-limit/ann', value: '1', expire: calls.expire }])
})

test('streams the changes and expiries of servers on the socket only', async (t) => {
  const { store, http, socket } = await hostOf(t)
  store.register(`${session}/old`).write('secret')
  const [changes, view, all] = [events(t, http, '/events?old=1'), events(t, http, '/view'), events(t, socket, '/events?old=1')]
  await Promise.all([changes, view, all].map(({ response }) => response))
  store.register(session).write('secret', { expire: Date.now() + 200 })
  const hasExpired = (): boolean => /event: expire\n(.+\n)*?data: .*_server/.test(all.text())
  await until(hasExpired)
  t.ok(hasExpired() && all.text().includes('secret'))
  store.counter('calls').increment()
  await until(() => [changes, view].every(({ text }) => text().includes('calls')))
  for (const { text } of [changes, view]) t.deepEqual([text().includes('calls'), /secret|_server/.test(text())], [true, false])
})
