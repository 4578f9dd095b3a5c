/**
 * Tests the HTTP server of a host: access rules, limits on requests, and answers.
 */
import { cpSync, renameSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import test from 'tape'
import { requestBytesMax, requestDepthMax } from '../../cli/common/limits.js'
import { scratchFolder } from '../support/scratch.js'
import { causeOf } from '../../cli/http/format-fault.js'
import { matches } from '../../lib/base/glob.js'
import { program } from '../support/built.js'
import { Program } from '../support/program.js'
import { ask, post, raw, read, served, type Answer } from '../support/requests.js'

/** What a name holds. */
async function valueAt(port: number, path: string): Promise<unknown> {
  return (await read<{ value: unknown }>(port, path)).value
}

test('reads and writes values as JSON with their coherence, under any valid name', async (t) => {
  const { port } = await served(t, 'α', '--http-write', '--expect', 'β')
  const doubts = [{ host: 'β', why: 'disconnected' }]
  const told = async (answer: Promise<Answer>): Promise<unknown> =>
    JSON.parse((await answer).body, (key, value: unknown) => (key === 'since' ? undefined : value)) as unknown
  t.deepEqual(await told(post(port, '/counters/calls', { increment: 5 })), { name: 'calls', value: 5, coherent: false, doubts })
  t.deepEqual(await told(post(port, '/counters/calls', { decrement: 2 })), { name: 'calls', value: 3, coherent: false, doubts })
  t.deepEqual(await told(post(port, '/counters/big?numbers=bigint', { increment: '9'.repeat(30) })), {
    name: 'big',
    value: '9'.repeat(30),
    coherent: false,
    doubts
  })
  t.deepEqual(await told(post(port, '/registers/a%2Fb', { value: { x: [1] }, expire: 'never' })), {
    name: 'a/b',
    value: { x: [1] },
    coherent: false,
    doubts,
    written: true
  })
  t.deepEqual(await told(post(port, '/registers/a%2Fb', { clear: true })), {
    name: 'a/b',
    value: null,
    coherent: false,
    doubts,
    written: false
  })
  t.deepEqual(await told(post(port, '/sets/s', { add: ['x', 'y', '__proto__'], delete: ['z'] })), {
    name: 's',
    value: 3,
    coherent: false,
    doubts,
    changed: 3
  })
  t.deepEqual(await told(ask(port, '/sets/s')), { name: 's', value: ['x', 'y', '__proto__'], coherent: false, doubts })
  t.deepEqual(await told(ask(port, '/sets/s?has=y')), { name: 's', value: true, coherent: false, doubts })
  t.deepEqual(await told(post(port, '/sets/s', { clear: true })), { name: 's', value: 0, coherent: false, doubts, changed: 3 })
  for (const name of ['__proto__', 'constructor', '<img src=x onerror=alert(1)>', '../../etc/passwd', 'ä\u0000\n']) {
    const { body } = await post(port, `/counters/${encodeURIComponent(name)}`, { increment: 1 })
    t.equal((JSON.parse(body) as { name: string }).name, name)
  }
  const health = await ask(port, '/health')
  t.deepEqual(
    [health.status, (JSON.parse(health.body) as { coherent: boolean }).coherent],
    [503, false],
    'health says what is wrong'
  )
  t.equal((await ask((await served(t, 'sole')).port, '/health')).status, 200, 'and nothing else')
})

test('refuses other origins, unknown host names and missing tokens', async (t) => {
  const { port } = await served(t, 'α', '--http-write', '--allow-anyone', '--http-name', 'gossip.lan')
  const status = async (headers: Record<string, string>, path = '/stats'): Promise<number> =>
    (await ask(port, path, { headers })).status
  for (const host of [`localhost:${port}`, `127.0.0.1:${port}`, '[::1]:80', '10.1.2.3', 'gossip.lan', 'GOSSIP.lan:80'])
    t.equal(await status({ host }), 200, host)
  for (const host of [
    'evil.example',
    `evil.example:${port}`,
    'localhost.evil.example',
    '127.0.0.1.evil.example',
    'gossip.lan@evil.example',
    'a:b:c'
  ]) t.equal(await status({ host }), 421, host)
  t.match(
    (await ask(port, '/stats', { headers: { host: 'hosts:80' } })).body,
    /not known as \\"hosts:80\\"; .*--http-name/,
    'it says by which name it was asked'
  )
  t.equal(await status({ origin: `http://127.0.0.1:${port}` }), 200)
  for (const origin of ['http://evil.example', 'null', `http://127.0.0.1:${port + 1}`, `http://127.0.0.1.evil.example:${port}`])
    t.equal(await status({ origin }), 403, origin)
  t.equal(await status({ 'sec-fetch-site': 'cross-site' }), 403)
  t.equal((await post(port, '/counters/x', { increment: 1 }, { origin: 'http://evil.example' })).status, 403)
  // What a page of another origin can send without being asked first is no JSON.
  t.equal(
    (await ask(port, '/counters/x', { method: 'POST', headers: { 'content-type': 'text/plain' }, body: '{"increment":1}' }))
      .status,
    415
  )

  const locked = await served(t, 'locked', '--http-token', 'sësame')
  const bearing = async (authorization?: string): Promise<number> =>
    (await ask(locked.port, '/stats', { headers: authorization === undefined ? {} : { authorization } })).status
  for (const wrong of [undefined, 'Bearer', 'Bearer x', 'Basic c2VzYW1l', 'Bearer sesame '])
    t.equal(await bearing(wrong), 401, wrong ?? 'none')
  t.equal(await bearing(`Bearer ${Buffer.from('sësame').toString('latin1')}`), 401)
  t.equal(await bearing(Buffer.from('Bearer sësame').toString('latin1')), 401, 'as bytes that are no token')
  const plain = await served(t, 'plain', '--http-token', 'open')
  t.equal((await ask(plain.port, '/stats', { headers: { authorization: 'bearer open' } })).status, 200)
  for (const path of ['/stats', '/events', '/bus', '/view', '/metrics', '/health', '/counters/x', '/nothing'])
    t.equal((await ask(plain.port, path)).status, 401, path)
})

test('refuses writes without --http-write, and changes nothing for invalid requests', async (t) => {
  const shut = await served(t, 'shut')
  for (const path of ['/counters/x', '/registers/x', '/sets/x', '/bus/x', '/batch']) {
    const { status, body } = await post(shut.port, path, { increment: 1 })
    t.deepEqual([status, /writes are off/.test(body)], [403, true], path)
  }
  const { port } = await served(t, 'α', '--http-write')
  const improper: [string, unknown, number][] = [
    ['/counters/x', { increment: 1, decrement: 1 }, 400],
    ['/counters/x', {}, 400],
    ['/counters/x', [], 400],
    ['/counters/x', null, 400],
    ['/counters/x', { increment: '1' }, 400],
    ['/counters/x', { increment: 1.5 }, 400],
    ['/counters/x', { increment: 1e300 }, 400],
    ['/counters/x', { increment: 1, wat: 1 }, 400],
    ['/counters/x', { increment: 1, expire: 1 }, 409],
    ['/counters/x', { increment: 1, expire: {} }, 400],
    ['/counters/x?numbers=roman', { increment: 1 }, 400],
    ['/counters/x?numbers=bigint', { increment: '1e3' }, 400],
    [`/counters/${'x'.repeat(257)}`, { increment: 1 }, 400],
    ['/counters/', { increment: 1 }, 400],
    ['/registers/x', { value: 'x'.repeat(20_000) }, 400],
    ['/registers/x', { value: 1, clear: true }, 400],
    ['/registers/x', { clear: false }, 400],
    ['/sets/x', { add: 'x' }, 400],
    ['/sets/x', { add: [1] }, 400],
    ['/sets/x', { add: ['x'.repeat(300)] }, 400],
    ['/batch', { counts: { x: 1 } }, 400],
    ['/batch', { counts: [['x', 'y']] }, 400],
    ['/batch', { counts: [['x', 1], ['', 1]] }, 400],
    ['/batch', { counts: [['x', 1]], position: { name: 'p' } }, 400],
    ['/batch', { counts: [['x', 1]], position: { name: 'p', before: 1, after: 2 } }, 409],
    ['/nothing/x', { increment: 1 }, 404]
  ]
  for (const [path, body, status] of improper)
    t.equal((await post(port, path, body)).status, status, `${path.slice(0, 40)} ${JSON.stringify(body).slice(0, 60)}`)
  t.equal(
    (await ask(port, '/counters/x', { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"increment":' }))
      .status,
    400
  )
  for (const method of ['PUT', 'PATCH', 'OPTIONS'])
    t.equal((await ask(port, '/counters/x', { method })).status, 405, method)
  for (const path of ['/counters/%', '/counters/%ff', '/names?limit=-1', '/names?limit=501', '/names?offset=x'])
    t.equal((await ask(port, path)).status, 400, path)
  for (const path of ['/counters', '/counters/a/b', '/page/../server.js', '/..%2f..%2fpackage.json'])
    t.equal((await ask(port, path)).status, 404, path)
  t.deepEqual(await read(port, '/explain/x'), { name: 'x', value: [], coherent: true }, 'nothing was written')
})

test('refuses an expiry in seconds with a hint', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  for (
    const [path, body] of [['/counters/x', { increment: 1 }], ['/budgets/x', { grant: 1 }], ['/sets/x', { add: ['a'] }]] as const
  ) {
    const { status, body: told } = await post(port, path, { ...body, expire: Date.now() / 1_000 + 3_600 })
    t.deepEqual(
      [status, (JSON.parse(told) as { code: string }).code, told.includes('multiply it by 1000')],
      [409, 'ERR_EXPIRED', true],
      told
    )
  }
})

test('applies a batch once, together with its position', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const batch = (before: unknown, after: unknown): Promise<Answer> =>
    post(port, '/batch', { counts: [['a', 2], ['b', 1]], position: { name: 'p', before, after } })
  t.equal((await batch(null, { at: 10 })).status, 200)
  t.equal((await batch(null, { at: 10 })).status, 200, 'again, as after a lost answer')
  t.equal((await batch({ at: 5 }, { at: 20 })).status, 409, 'from another position')
  t.equal((await batch({ at: 10 }, { at: 10 })).status, 400, 'without a move, it would pass for a repeat')
  const idle = { counts: [], position: { name: 'p', before: { at: 10 }, after: { at: 10 } } }
  t.equal((await post(port, '/batch', idle)).status, 200, 'without counts, it need not move')
  t.deepEqual(await Promise.all(['/counters/a', '/counters/b', '/registers/p'].map((path) => valueAt(port, path))), [2, 1, {
    at: 10
  }])
})

test('gives advice without JavaScript terms when a counter leaves the safe integers', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  await post(port, '/counters/c', { increment: Number.MAX_SAFE_INTEGER })
  const { status, body } = await post(port, '/counters/c', { increment: 1 })
  t.equal(status, 409)
  t.match(body, /nothing was changed\. A bigint counter can hold it: `numbers=bigint`/)
  t.doesNotMatch(body, /store\.counter/)
})

test('changes nothing when any part of a write is refused', async (t) => {
  const { port } = await served(t, 'α', '--http-write', '--limit', 'cellsMax=6')
  await post(port, '/sets/s', { add: ['ann', 'bob'] })
  await post(port, '/counters/c', { increment: 1 })
  const before = [await read(port, '/names'), await read(port, '/sets/s'), await read(port, '/counters/c')]
  const refused: [string, unknown, number][] = [
    ['/sets/s', { clear: true, add: ['dan', 'x'.repeat(256)] }, 400],
    ['/sets/s', { clear: true, add: ['dan', 1] }, 400],
    ['/sets/s', { delete: ['ann'], add: [null] }, 400],
    ['/sets/s', { delete: ['ann'], add: 'dan' }, 400],
    ['/sets/s', { add: ['a', 'b', 'c', 'd'] }, 507],
    ['/sets/s', { clear: 'yes' }, 400],
    ['/batch', { counts: [['c', 1], ['x'.repeat(300), 1]] }, 400],
    ['/batch', { counts: ['d', 'e', 'f', 'g'].map((name) => [name, 1]) }, 507],
    ['/batch', { counts: [['c', Number.MAX_SAFE_INTEGER]] }, 409],
    ['/batch', { counts: [['c', Number.MAX_SAFE_INTEGER], ['c', 1]] }, 409],
    ['/batch', { counts: [['c', 1], ['d', 1]], position: { name: 'p', before: null, after: 'x'.repeat(20_000) } }, 400]
  ]
  for (const [path, body, status] of refused)
    t.equal((await post(port, path, body)).status, status, `${path} ${JSON.stringify(body).slice(0, 60)}`)
  t.deepEqual([await read(port, '/names'), await read(port, '/sets/s'), await read(port, '/counters/c')], before)
  t.equal((await post(port, '/sets/s', { clear: true, add: ['a', 'b', 'c', 'd'] })).status, 200, 'what is cleared makes room')
  t.equal((await post(port, '/batch', { counts: [['c', 2], ['c', 3]] })).status, 200)
  t.deepEqual([await valueAt(port, '/sets/s'), await valueAt(port, '/counters/c')], [['a', 'b', 'c', 'd'], 6])
})

test('limits the size of a body, whatever its content-length says', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const sized = (bytes: number, headers: Record<string, string>): Promise<Answer> => {
    const body = `{"value":1,"pad":"${'x'.repeat(bytes - 20)}"}`
    return ask(port, '/registers/r', { method: 'POST', headers: { 'content-type': 'application/json', ...headers }, body })
  }
  for (const headers of [{}, { 'transfer-encoding': 'chunked' }]) {
    t.equal((await sized(requestBytesMax, headers)).status, 400, 'read, and found improper')
    t.equal((await sized(requestBytesMax + 1, headers)).status, 413)
  }
  const deep = async (levels: number): Promise<number> => {
    const body = `{"value":${'['.repeat(levels - 1)}${']'.repeat(levels - 1)}}`
    return (await ask(port, '/registers/r', { method: 'POST', headers: { 'content-type': 'application/json' }, body })).status
  }
  t.deepEqual(
    [await deep(65), await deep(requestDepthMax), await deep(requestDepthMax + 1), await deep(500_000)],
    [200, 400, 413, 413],
    'and as many levels'
  )
  for (const bytes of [
    '\u0000\u0001\u0002\r\n\r\n',
    'GET / HTTP/9.9\r\n\r\n',
    `GET / HTTP/1.1\r\nhost: localhost\r\nx: ${'y'.repeat(20_000)}\r\n\r\n`,
    'GET / HTTP/1.1\r\n\r\n'
  ]) {
    t.match(await raw(port, bytes), /^HTTP\/1\.1 (400|431) /, JSON.stringify(bytes.slice(0, 30)))
  }
  t.equal((await ask(port, '/stats')).status, 200, 'the host goes on')
})

test('the page may run its own script and no other, and nothing is cached or framed', async (t) => {
  const { port } = await served(t, 'α')
  const { headers } = await ask(port, '/stats')
  const policy = String(headers['content-security-policy'])
  t.match(policy, /default-src 'none'/)
  t.match(policy, /script-src 'self';/)
  t.match(policy, /frame-ancestors 'none'/)
  t.notOk(/unsafe|https?:|\*/.test(policy), policy)
  t.deepEqual(
    [headers['x-content-type-options'], headers['cache-control'], headers['referrer-policy']],
    ['nosniff', 'no-store', 'no-referrer']
  )
  const head = await ask(port, '/stats', { method: 'HEAD' })
  t.deepEqual([head.status, head.body], [200, ''])
})

test('answers 500 and logs the request without its values when an error is unexpected', async (t) => {
  const folder = scratchFolder()
  cpSync(dirname(program), folder, { recursive: true })
  rmSync(join(folder, 'page/page.css'))
  const host = new Program(t, join(folder, basename(program)), 'host', '--host', 'torn', '--http', '0', '--http-token', 'sesame')
  const [, url = ''] = await host.says(/its page is (\S+)/)
  const { status, body } = await ask(Number(new URL(url).port), '/page.css?has=secret%0A', {
    headers: { authorization: 'Bearer sesame' }
  })
  t.deepEqual([status, (JSON.parse(body) as { code: string }).code], [500, 'failed'])
  await host.says(/^\S+Z {2}GET \/page\.css\?has=… failed: ENOENT: no such file or directory, open '.*page\.css'$/m)
  t.notOk(/secret|sesame/.test(host.out + host.err))
  const error = await new Promise((resolve) => resolve(Buffer.from({ secret: 1 } as unknown as string))).catch((why: unknown) =>
    why
  )
  t.match(causeOf(error), /^The first argument must be .* Received …$/, 'nor the value that a function was given')
  t.equal((await ask(Number(new URL(url).port), '/page.js')).status, 200, 'the host goes on')
})

test('the page and the metrics are there after the files of the program were replaced', async (t) => {
  const folder = scratchFolder()
  const [before, after] = ['before', 'after'].map((name) => join(folder, name)) as [string, string]
  cpSync(dirname(program), before, { recursive: true })
  const host = new Program(t, join(before, basename(program)), 'host', '--host', 'upgraded', '--http', '0')
  const [, url = ''] = await host.says(/its page is (\S+)/)
  renameSync(before, after)
  for (const path of ['/', '/page.js', '/page.css', '/icon.svg', '/metrics'])
    t.equal((await ask(Number(new URL(url).port), path)).status, 200, path)
})

test('searches 100,000 names on the host, and returns one page of them', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  for (let from = 0; from < 100_000; from += 5_000) {
    const counts = Array.from({ length: 5_000 }, (_, i) => [`calls/${String(from + i).padStart(6, '0')}`, 1])
    t.equal((await post(port, '/batch', { counts })).status, 200)
  }
  type Window = { total: number; found: number; offset: number; rows: { name: string; value: string }[] }
  const names = (query: string): Promise<Window> => read(port, `/names?${query}`)
  const all = await names('offset=99990&limit=50')
  t.deepEqual([all.total, all.found, all.rows.length, all.rows.at(-1)?.name], [100_000, 100_000, 10, 'calls/099999'])
  const some = await names('search=LLS/0123&limit=2')
  t.deepEqual([some.found, some.rows.map(({ name }) => name)], [100, ['calls/012300', 'calls/012301']])
  await post(port, '/counters/aaa', { increment: 1 })
  await post(port, '/sets/zzz', { add: ['x'] })
  const more = await names('limit=1')
  t.deepEqual([more.total, more.rows[0]?.name], [100_002, 'aaa'], 'a new name has its place at once')
  t.equal((await names('kind=set')).found, 1)
})

test('patterns match whole names, and a hostile one takes no longer than its length', (t) => {
  for (
    const [pattern, name] of [
      ['*', ''],
      ['a*c', 'abbc'],
      ['a?c', 'abc'],
      ['*b*', 'abc'],
      ['?', '𝒳'],
      ['**x', 'xx'],
      ['', '']
    ] as const
  ) t.ok(matches(pattern, name), `${pattern} ${name}`)
  for (const [pattern, name] of [['a', 'ab'], ['a*c', 'ab'], ['?', ''], ['a?c', 'ac'], ['*.log', 'log'], ['A', 'a']] as const)
    t.notOk(matches(pattern, name), `${pattern} ${name}`)
  t.notOk(matches(`${'*a'.repeat(100)}b`, 'a'.repeat(256)))
  t.end()
})
