/**
 * Tests that HTTP misreads no parameter and no field, and ignores none.
 */
import test from 'tape'
import { table } from '../../cli/http/api/table.js'
import type { Operations } from '../../cli/http/api/operation.js'
import { ask, post, read, served } from '../support/requests.js'

type Listed = { rows: { name: string }[]; next: string }

test('lists names in the order and from the place that the query means', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  await post(port, '/batch', { counts: [['a', 1], ['b', 50], ['c', 7]] })
  const names = async (query: string): Promise<string> => {
    const { rows } = await read<Listed>(port, `/names?${query}`)
    return rows.map(({ name }) => name).join('')
  }
  const next = async (query: string): Promise<string> => (await read<Listed>(port, `/names?${query}&limit=1`)).next
  t.deepEqual([await names('order=-value'), await names('order=+value'), await names('order=-name')], ['bca', 'acb', 'cba'])
  t.equal(await names(`order=-value&after=${await next('order=-value')}`), 'ca')
  t.equal(await names(`descending=1&after=${await next('descending=1')}`), 'ba')
  t.equal(await names('descending=1&after='), 'cba')
  for (const query of ['kind=-set', 'order=value-', `after=${await next('order=value')}`]) {
    t.equal((await ask(port, `/names?${query}`)).status, 400, query)
  }
  await post(port, '/batch', { counts: [['a.counter..c', 1], ['a.a', 1]] })
  t.equal(await names('after=a.counter..c'), 'bc', 'a name may look like a cursor')
})

test('reads a kind with a trailing minus as that kind', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  await post(port, '/batch', { counts: [['a', 1]] })
  const { status, body } = await ask(port, '/names?kind=counter-')
  t.deepEqual([status, (JSON.parse(body) as Partial<Listed>).rows?.map(({ name }) => name)], [200, ['a']])
})

test('refuses a parameter that has no effect, except from monitors', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  for (const [path, { get }] of Object.entries<Operations>(table)) {
    if (get === undefined) continue
    const { status } = await ask(port, `${path.replace('{name}', 'a')}?zzz%C3%A9%0A=1`)
    t.equal(status, /^\/(alive|ready|health|stats|metrics)$/.test(path) ? 200 : 400, path)
  }
  const refused: [string, RegExp][] = [
    ['/names?sort=value', /no parameter .*sort.* order, descending, cursor/],
    ['/names?kind=set&kind=counter', /kind has two/],
    ['/names?afterKind=set', /afterKind goes with/],
    ['/names?order=-value&descending=0', /leave descending out/],
    [`/names?prefix=@${'a+'.repeat(21)}A=.ed25519/`, /%2B/],
    ['/counters/a?name=b', /no parameter .*name/],
    ['/counters/a?once=b', /no parameter .*once/],
    ['/events?names=', /pattern is empty/],
    ['/bus?names=', /pattern is empty/],
    ['/windows/a?byIdentity=1', /no parameter .*byIdentity/]
  ]
  for (const [path, message] of refused) t.match((await ask(port, path)).body, message, path)
  t.match((await post(port, '/sets/a?has=x', { add: ['x'] })).body, /no parameter .*has/)
  t.match((await post(port, '/bus/a?wait=1', {})).body, /no parameter .*wait/)
  for (const path of ['/counters?name=a&Numbers=bigint&_=17', '/folders?prefix=a', '/explain?name=a', '/names?limit=1&limit=1']) {
    t.equal((await ask(port, path)).status, 200, path)
  }
  t.equal((await post(port, '/bus?name=a&once=x&once_ms=1000', {})).status, 200)
})

test('refuses a field of a body that has no effect', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  const requests: [string, object][] = [
    ['/names', { prefix: 'a' }],
    ['/sets/a', { expire: 'never' }],
    ['/batch', { counts: [['a', 1, { expire: 'never' }]] }],
    ['/batch', { counts: [['a', 1]], position: { name: 'b', before: null, after: 1, expire: 'never' } }]
  ]
  for (const [path, body] of requests) t.equal((await post(port, path, body)).status, 400, path)
  const headers = { 'content-type': 'application/json', 'content-length': '15' }
  t.match((await ask(port, '/counters/a', { headers, body: '{"increment":1}' })).body, /only reads/)
  t.deepEqual([(await post(port, '/names', {})).status, (await post(port, '/health', { probe: 1 })).status], [200, 200])
  t.equal((await read<{ total: number }>(port, '/names')).total, 0)
})

test('never takes a parameter that begins with _ for its own, and accepts it in a deletion too', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  await post(port, '/batch', { counts: [['a', 1], ['b', 1]] })
  t.equal((await read<Listed>(port, '/names?_after=a&_kind=signed')).rows.length, 2)
  t.match((await ask(port, '/counters/a?_signature=4f', { method: 'DELETE' })).body, /"deleted":true/)
})

test('counts none of the strings of a request when the host becomes full', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write', '--limit', 'bytesMax=3000')
  const { status } = await post(port, '/distinct/users', { add: Array.from({ length: 2_000 }, (_, i) => `user ${i}`) })
  t.deepEqual([status, (await read<{ value: number }>(port, '/distinct/users')).value], [507, 0])
})

test('shows the value when a field has the wrong type', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  const valid: Record<string, object> = {
    counters: { increment: 1, expire: 'never', once: 'a', onceMs: 1 },
    registers: { clear: true, expire: 'never' },
    sets: { add: [], delete: [], clear: true, expire: 'never' },
    budgets: { spend: 1, waitMs: 1, peers: 1 },
    windows: { add: 1, max: 1 },
    distinct: { add: ['x'], expire: 'never' },
    'expiring-counters': { increment: 1, ttlMs: 1 },
    'expiring-registers': { clear: true },
    bus: { args: [], settleMs: 1 }
  }
  const requests: [string, object][] = [
    ...Object.entries(valid).flatMap(([route, body]) =>
      Object.keys(body).map((
        field
      ): [string, object] => [`/${route}/a`, { ...body, [field]: field === 'once' ? 60_000 : '60000' }])
    ),
    ['/expiring-registers/a', { value: 1, ttlMs: '60000' }],
    ['/budgets/a', { grant: '60000' }],
    ['/budgets/a', { reclaim: '60000' }],
    ['/distinct/a', { add: [60_000] }],
    ['/sets/a', { add: [60_000] }],
    ['/sets/a', { delete: [60_000] }],
    ['/members', { remove: 60_000 }],
    ...['60000', ['60000'], [['a', '60000']], [[60_000, 1]]].map((counts): [string, object] => ['/batch', { counts }]),
    ['/batch', { counts: [], position: '60000' }]
  ]
  for (const [path, body] of requests) {
    const answer = await post(port, path, body)
    t.deepEqual([answer.status, /not .*60000/.test(answer.body)], [400, true], `${JSON.stringify(body)}: ${answer.body}`)
  }
  t.equal((await read<{ total: number }>(port, '/names')).total, 0)
})
