/**
 * Tests the forms of requests: names, letter case, encodings, misspelt parameters, and paged lists.
 */
import { once } from 'node:events'
import { connect } from 'node:net'
import { gzipSync } from 'node:zlib'
import test from 'tape'
import { lastRequestsMs } from '../../cli/common/limits.js'
import { HttpServer } from '../../cli/http/server.js'
import { run } from '../support/built.js'
import { ask, counterOver, events, post, raw, read, served, until, type Answer } from '../support/requests.js'

/** The status of an answer and the sentence of a refusal. */
function refusal({ status, body }: Answer): [number, string] {
  return [status, (JSON.parse(body) as { message?: string }).message ?? '']
}

test('a name of any characters is reached over HTTP, by fetch and by the program', async (t) => {
  const { url, port } = await served(t, 'α', '--http-write')
  const names = ['a/b', '%2F', '100%', 'ü 😀', 'two\nlines', '?#', '../x', 'a+b', '"\\', '\u202e', '__proto__']
  for (const name of [...names, '.', '..']) {
    // Clients take `.` and `..` out of paths, however they are written.
    const path = name === '.' || name === '..' ? `/counters?name=${name}` : `/counters/${encodeURIComponent(name)}`
    const answer = await fetch(`${url}${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: '{"increment":1}'
    })
    t.deepEqual([answer.status, (await answer.json() as { name: string }).name], [200, name], JSON.stringify(name))
  }
  for (const path of ['/registers?name=..', '/sets?name=..', '/explain?name=..'])
    t.equal((await read<{ name: string }>(port, path)).name, '..', path)
  t.equal((await read<{ total: number }>(port, '/names')).total, names.length + 2)
  t.equal((await post(port, '/bus?name=..', { args: [1] })).status, 200)
  t.equal((await run(['counter', 'get', '--host', 'α', '--', '..'])).out, '1\n')
})

test('escapes control characters in all answers, without changing their JSON', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const text = '\u202e\u009b31m\u2028\u0085é\n'
  const [name, steering] = [encodeURIComponent(text), /[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u2028-\u202e]/]
  const streams = ['/bus?old=1', '/events?old=1', '/view'].map((path) => events(t, port, path))
  const answers = [
    await post(port, `/registers/${name}`, { value: { [text]: text } }),
    await post(port, `/sets/${name}`, { add: [text] }),
    await post(port, `/bus/${name}`, { args: [text] }),
    await post(port, `/registers/${name}`, { [text]: 1 }),
    ...await Promise.all(
      [`/registers/${name}`, `/sets/${name}`, `/explain/${name}`, '/names', `/names?kind=${name}`].map((path) => ask(port, path))
    )
  ]
  for (const { body } of answers) {
    t.notOk(steering.test(body), JSON.stringify(body.slice(0, 80)))
    t.ok(JSON.parse(body))
  }
  t.deepEqual((await read<{ value: unknown }>(port, `/registers/${name}`)).value, { [text]: text })
  await until(() => streams.every((stream) => stream.text().includes('31m')))
  for (const stream of streams) {
    t.ok(stream.text().includes('31m'))
    t.notOk(steering.test(stream.text()))
  }
})

test('refuses text that is not UTF-8, unless the request names its charset', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  await post(port, '/sets/s', { add: ['é', '100%', 'a b'] })
  const has = async (query: string): Promise<unknown> => (await read<{ value: unknown }>(port, `/sets/s?has=${query}`)).value
  t.deepEqual([await has('%C3%A9'), await has('100%'), await has('100%25'), await has('a+b')], [true, true, true, true])
  const latin1 = Buffer.from('GET /sets/s?has=é HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n', 'latin1')
  t.match(await raw(port, latin1), /^HTTP\/1\.1 400 /)
  for (const path of ['/sets/s?has=%E9', '/counters/%E9', '/counters/100%'])
    t.match(refusal(await ask(port, path)).join(' '), /^400 the (address|query|path) is not encoded properly/)
  t.match(
    await raw(port, 'GET http://localhost/sets/s?has=%C3%A9 HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n'),
    /"value":true/,
    'as a proxy is asked'
  )

  const write = async (body: Buffer, type: string): Promise<[number, unknown]> => {
    const { status } = await ask(port, '/registers/r', { method: 'POST', headers: { 'content-type': type }, body })
    return [status, (await read<{ value: unknown }>(port, '/registers/r')).value]
  }
  const json = '{"value":"é"}'
  t.deepEqual(await write(Buffer.from(json, 'latin1'), 'application/json'), [400, null], 'nothing is guessed')
  t.deepEqual(await write(Buffer.from(json, 'latin1'), 'application/json; charset=ISO-8859-1'), [200, 'é'])
  t.deepEqual(
    await write(Buffer.from(`\ufeff${json.replace('é', 'è')}`), 'Application/JSON;charset="UTF-8"'),
    [200, 'è'],
    'with a byte-order mark'
  )
  t.deepEqual(await write(Buffer.from(`\ufeff${json}`, 'utf16le'), 'application/json'), [200, 'é'])
  t.deepEqual(await write(Buffer.from(json), 'application/json; charset=klingon'), [415, 'é'])
  t.deepEqual(await write(Buffer.from('{"value":"\x80"}', 'latin1'), 'application/json; charset=windows-1252'), [200, '€'])
})

test('refuses a URL with unencoded UTF-8, and says how to encode it', async (t) => {
  const { port } = await served(t, 'α')
  t.match(await raw(port, 'GET /names?search=é HTTP/1.1\r\nhost: localhost\r\n\r\n'), /^HTTP\/1\.1 400 [^]*%C3%A9/)
})

test('a compressed body is refused as such', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const send = (encoding: string, body: string | Buffer): Promise<Answer> => (
    ask(port, '/counters/calls', {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'content-encoding': encoding },
      body
    })
  )
  t.match(refusal(await send('gzip', gzipSync('{"increment":1}'))).join(' '), /^415 the body is compressed \(gzip\)/)
  t.equal((await send('identity', '{"increment":1}')).status, 200)
})

test('refuses and names a number that JSON would round, and accepts exact numbers', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const send = async (path: string, body: string): Promise<[number, string]> =>
    refusal(await ask(port, path, { method: 'POST', headers: { 'content-type': 'application/json' }, body }))
  const id = '1234567890123456789'
  const rounded: [string, string, string][] = [
    ['/registers/r', `{"value":${id}}`, id],
    ['/registers/r', `{"value":{"a\\"":["1",-${id}]}}`, `-${id}`],
    ['/registers/r', `{"value":${id}.0}`, `${id}.0`],
    ['/counters/c', `{"increment":${id}}`, id],
    ['/counters/c?numbers=bigint', `{"increment":${id}}`, id],
    ['/bus/e', `{"args":[${id}]}`, id],
    ['/batch', `{"counts":[["c",${id}]]}`, id],
    ['/registers/r', `{"value":1${'0'.repeat(400)}}`, `1${'0'.repeat(400)}`]
  ]
  for (const [path, body, number] of rounded) {
    t.deepEqual(await send(path, body), [
      400,
      `${number} cannot be held exactly as a number; nothing was changed. Write it as text, "${number}".`
    ], `${path} ${body.slice(0, 40)}`)
  }
  t.equal((await read<{ total: number }>(port, '/names')).total, 0)
  for (const json of ['9007199254740991', '1000000000000000000000', '12345678901234567000', `"${id}"`, '0.1', '1.5e3']) {
    t.equal((await send('/registers/r', `{"value":${json}}`))[0], 200, json)
    t.equal((await read<{ value: unknown }>(port, '/registers/r')).value, JSON.parse(json))
  }
})

test('answers 405 with the allowed methods, and accepts HEAD and health checks on reads', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const taken: [string[], string][] = [
    [['/', '/page.js'], 'GET, HEAD'],
    [['/counters/x', '/registers/x', '/sets/x'], 'GET, HEAD, POST, DELETE'],
    [['/budgets/x', '/expiring-counters/x', '/expiring-registers/x'], 'GET, HEAD, POST'],
    [['/bus'], 'GET'],
    [['/batch', '/bus/x'], 'POST']
  ]
  for (const [paths, methods] of taken) {
    for (const path of paths) {
      for (const method of ['HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']) {
        const { status, headers } = await ask(port, path, { method })
        if (methods.includes(method)) t.equal(status, method === 'POST' ? 415 : 200, `${method} ${path}`)
        else t.deepEqual([status, headers.allow], [405, methods], `${method} ${path}`)
      }
    }
  }
  for (
    const path of ['/alive', '/ready', '/health', '/stats', '/names', '/peers', '/metrics', '/explain/x', '/events', '/view']
  ) {
    t.equal((await ask(port, path, { method: 'HEAD' })).status, 200, path)
    if (path === '/alive' || path === '/ready') continue
    // Streams have no end.
    if (path !== '/events' && path !== '/view')
      t.equal((await ask(port, path, { method: 'POST' })).status, 200, `POST ${path}, as a monitor may ask`)
    for (const method of ['PUT', 'PATCH', 'DELETE']) {
      if (path === '/names' && method === 'DELETE') continue
      const { status, headers } = await ask(port, path, { method })
      t.deepEqual([status, headers.allow], [405, path === '/names' ? 'GET, HEAD, DELETE' : 'GET, HEAD'], `${method} ${path}`)
    }
  }
  for (const path of ['/alive', '/ready', '/health'])
    t.equal((await ask(port, path, { method: 'OPTIONS' })).status, 200, `${path}, as HAProxy asks`)
  t.equal(
    (await ask(port, '/alive', { headers: { connection: 'keep-alive' } })).headers['keep-alive'],
    'timeout=75',
    'a connection is open for longer than proxies keep it'
  )
  t.match(await raw(port, 'OPTIONS /alive HTTP/1.0\r\n\r\n'), /^HTTP\/1\.1 200 /, 'without a name')
  t.deepEqual(refusal(await ask(port, '/batch', { method: 'DELETE' })), [405, 'this takes POST, not DELETE.'])
  t.deepEqual(refusal(await ask(port, '/counters/x/')), [
    404,
    'there is no such page with a slash at its end. Leave it out, or write %2F if it belongs to a name.'
  ])
  t.deepEqual(refusal(await ask(port, '/counter/x')), [404, 'there is no /counter; did you mean /counters?'])
  t.deepEqual(refusal(await ask(port, '/budget/ann')), [404, 'there is no /budget; did you mean /budgets?'])
  t.deepEqual(refusal(await ask(port, '/windows')), [404, 'a name is missing: /windows/NAME.'])
  t.deepEqual(refusal(await ask(port, '/HEALTH')), [404, 'there is no /HEALTH; did you mean /health?'])
  t.deepEqual(refusal(await ask(port, '/favicon.ico')), [404, 'there is no such page. A slash in a name is written %2F.'])
  t.deepEqual(refusal(await ask(port, '/counters')), [404, 'a name is missing: /counters/NAME.'])
  t.equal((await read<{ total: number }>(port, '/names')).total, 0)
  const locked = await served(t, 'locked', '--http-token', 'sesame')
  t.equal((await ask(locked.port, '/stats')).headers['www-authenticate'], 'Bearer')
})

test('suggests the nearest parameter when one is misspelt, and accepts unambiguous variants', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  await post(port, '/counters/c?numbers=bigint', { increment: '5' })
  await post(port, '/counters/c', { increment: 3 })
  const value = async (query: string): Promise<unknown> => (await read<{ value: unknown }>(port, `/counters/c?${query}`)).value
  for (const query of ['numbers=bigint', 'number=bigint', 'Numbers=BigInt', 'NUMBERS=big-int'])
    t.equal(await value(query), '5', query)
  for (const query of ['', 'numbers=integer', '_=1699']) t.equal(await value(query), 3, query)
  const found = async (query: string): Promise<number> => (await read<{ found: number }>(port, `/names?${query}`)).found
  t.deepEqual(
    [await found('kind=counter'), await found('kind=counters'), await found('kind=Counter:BigInt'), await found('kind=set')],
    [1, 1, 1, 0]
  )
  const wrong: [string, RegExp][] = [
    ['/counters/c?nubmers=bigint', /there is no parameter "nubmers"; did you mean numbers\?/],
    ['/counters/c?numbers=float', /numbers is integer or bigint, not "float"/],
    ['/names?knid=set', /did you mean kind\?/],
    ['/names?kind=list', /kind is counter or counter:bigint or register or set/],
    ['/names?serach=x', /did you mean search\?/],
    ['/names?lmit=5', /did you mean limit\?/],
    ['/events?old=maybe', /old is 1 or 0, not "maybe"/],
    ['/bus?nams=x', /did you mean names\?/],
    ['/sets/s?hsa=x', /did you mean has\?/]
  ]
  for (const [path, message] of wrong) {
    const [status, said] = refusal(await ask(port, path))
    t.equal(status, 400, path)
    t.match(said, message)
  }
})

test('pages through all names by `after` when the list changes meanwhile', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const name = (i: number): string => `n${String(i).padStart(4, '0')}`
  const add = (names: string[]): Promise<Answer> => post(port, '/batch', { counts: names.map((one) => [one, 1]) })
  await add(Array.from({ length: 400 }, (_, i) => name(2 * i + 1)))
  await post(port, `/sets/${name(99)}`, { add: ['x'] })
  type Rows = { rows: { kind: string; name: string }[]; offset: number }
  const seen: string[] = []
  let query = ''
  for (let part = 0; part < 50; part += 1) {
    const { rows } = await read<Rows>(port, `/names?limit=50${query}`)
    const last = rows.at(-1)
    if (last === undefined) break
    seen.push(...rows.map(({ kind, name: text }) => `${text} ${kind}`))
    query = `&after=${last.name}&afterKind=${last.kind}`
    // New names before those that were read: an offset would tell some twice.
    await add(Array.from({ length: 10 }, (_, i) => name(2 * (10 * part + i))))
  }
  const odd = seen.filter((one) => Number(one.slice(1, 5)) % 2 === 1)
  t.equal(odd.length, 401, 'each name that was there all the time is told')
  t.equal(new Set(seen).size, seen.length, 'and none twice')
  const { rows, offset } = await read<Rows>(port, '/names?after=n0099&limit=1')
  t.deepEqual(
    [rows[0]?.name, rows[0]?.kind, offset],
    ['n0100', 'counter', 101],
    'without a kind it goes on after all of that name'
  )
})

test('pages through names by prefix, also with a kind and a search text', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const counts = ['a/1/x', 'a/17', 'a/17/x', 'a/17/y', 'a/17/Z', 'a/170/x', 'A/17/x', 'b/a/17/x'].map((name) => [name, 1])
  await post(port, '/batch', { counts })
  await post(port, '/sets/a%2F17%2Fx', { add: ['x'] })
  type Part = { total: number; found: number; offset: number; rows: { kind: string; name: string }[] }
  const part = async (query: string): Promise<unknown[]> => {
    const { found, offset, rows } = await read<Part>(port, `/names?${query}`)
    return [found, offset, ...rows.map(({ kind, name }) => (kind === 'counter' ? name : `${name} ${kind}`))]
  }
  t.deepEqual(await part('prefix=a/17/'), [4, 0, 'a/17/Z', 'a/17/x', 'a/17/x set', 'a/17/y'])
  t.deepEqual(await part('prefix=a/17/&kind=counter'), [3, 0, 'a/17/Z', 'a/17/x', 'a/17/y'])
  t.deepEqual(await part('prefix=a/17/&search=X'), [2, 0, 'a/17/x', 'a/17/x set'])
  t.deepEqual(await part('prefix=a/17/&limit=2'), [4, 0, 'a/17/Z', 'a/17/x'])
  t.deepEqual(await part('prefix=a/17/&limit=2&after=a/17/x&afterKind=counter'), [4, 2, 'a/17/x set', 'a/17/y'])
  t.deepEqual(await part('prefix=a/17/&after=a/17/y'), [4, 4], 'nothing behind the last')
  t.deepEqual(await part('prefix=a/17/&after=z'), [4, 4])
  t.deepEqual(await part('prefix=a/17/&after=A'), [4, 0, 'a/17/Z', 'a/17/x', 'a/17/x set', 'a/17/y'], 'a name before all of them')
  t.deepEqual(await part('prefix=a/17/&offset=3'), [4, 3, 'a/17/y'])
  t.deepEqual(await part('prefix=a/17/&offset=9'), [4, 9])
  t.deepEqual(await part('prefix=a/18'), [0, 0])
  t.equal((await part('prefix='))[0], 9)
})

test('a name that ended and is written again is in the list again', async (t) => {
  const { port } = await served(t, 'α', '--http-write', '--limit', 'graceMs=900', '--limit', 'skewMsMax=60')
  const names = async (): Promise<string[]> =>
    (await read<{ rows: { name: string }[] }>(port, '/names')).rows.map((row) => row.name)
  t.deepEqual(await names(), [])
  // Long enough for a busy machine to look before it ends.
  await post(port, '/counters/backups', { increment: 1, expire: Date.now() + 4_000 })
  t.deepEqual(await names(), ['backups'])
  await until(async () => (await names()).length === 0)
  // Until it is forgotten a write without an end is refused.
  await until(async () => (await post(port, '/counters/backups', { increment: 1 })).status !== 409)
  t.deepEqual([await names(), (await read<{ value: number }>(port, '/counters/backups')).value], [['backups'], 1])
})

test('answers waiting requests and exits promptly when the host is stopped', async (t) => {
  const { host, port } = await served(t, 'alpha', '--http-write')
  const watching = events(t, port, '/events')
  await watching.response
  const waitMs = 20_000
  const waiting = [
    post(port, '/budgets/ann', { spend: 1, waitMs }),
    post(port, '/bus/greet', { settleMs: waitMs }),
    ask(port, '/counters/calls', { method: 'POST', headers: { 'content-type': 'application/json', 'content-length': '100' } })
  ].map((answer) =>
    answer.then(({ status, body }) => [status, JSON.parse(body) as unknown], (error: unknown) => [String(error), {}])
  )
  await ask(port, '/alive')
  const begunAt = performance.now()
  host.signal('SIGTERM')
  const told = (await Promise.all(waiting)).map((answer) => {
    const [status, { code, written }] = answer as [number | string, { code: string; written?: boolean }]
    return [status, code, written]
  })
  t.deepEqual(told, [[503, 'ERR_CLOSED', undefined], [503, 'ERR_CLOSED', true], [503, 'ERR_CLOSED', undefined]])
  t.deepEqual(await host.end, { code: 0, signal: null })
  t.ok(performance.now() - begunAt < waitMs / 2, 'no wait is waited for')
})

test('answers every request of busy clients when the host is stopped', async (t) => {
  const { host, port } = await served(t, 'busy', '--http-write')
  let counted = 0
  /** Counts until the host ends; gives its last answer, or what broke. */
  const count = async (): Promise<string> => {
    const call = counterOver(t, port)
    for (;;) {
      const told = await call().catch(String)
      if (typeof told === 'string') return told
      if (told.status !== 200) return `${told.status} ${(JSON.parse(told.body) as { code: string }).code}`
      counted += 1
    }
  }
  const ends = Array.from({ length: 20 }, count)
  await until(() => counted >= 100)
  host.signal('SIGTERM')
  const unclear = (await Promise.all(ends)).filter((end) => !/^503 ERR_CLOSED$|ECONNREFUSED/.test(end))
  t.deepEqual(unclear, [])
  t.deepEqual(await host.end, { code: 0, signal: null })
})

test('a host that is stopped while it is busy answers the connections that it has not accepted yet', async (t) => {
  const { host, port } = await served(t, 'busy', '--http-write')
  host.signal('SIGSTOP')
  const answers = await Promise.all(Array.from({ length: 20 }, async () => {
    const socket = connect(port, '127.0.0.1')
    let text = ''
    socket.on('data', (chunk) => {
      text += String(chunk)
    })
    const closed = new Promise<string>((resolve) =>
      socket.on('error', (error) => {
        text = String(error)
      }).on('close', () => resolve(text))
    )
    await once(socket, 'connect')
    await new Promise((resolve) => socket.write('GET /counters/calls HTTP/1.1\r\nhost: localhost\r\n\r\n', resolve))
    return { closed }
  }))
  host.signal('SIGTERM')
  host.signal('SIGCONT')
  const statuses = await Promise.all(answers.map(async ({ closed }) => (await closed).replace(/\r\n[^]*/, '')))
  t.deepEqual(statuses.filter((status) => !/^HTTP\/1\.1 (200|503) /.test(status)), [])
  t.deepEqual(await host.end, { code: 0, signal: null })
})

test('a server that closes answers a request that came while it was busy, before it closes idle connections', async (t) => {
  const server = new HttpServer({ routes: [() => ({ json: 'served' })], writer: true, guard: null })
  const socket = connect(await server.listen('127.0.0.1', 0), '127.0.0.1')
  const answers: string[] = []
  socket.on('error', (error) => answers.push(String(error))).on('data', (chunk) => answers.push(String(chunk)))
  const asked = 'GET / HTTP/1.1\r\nhost: localhost\r\n\r\n'
  socket.write(asked)
  await until(() => answers.length === 1)
  // From here Node runs timers before it reads sockets.
  await new Promise(setImmediate)
  const closed = server.close(new Promise(() => {}))
  socket.write(asked)
  const busyUntil = performance.now() + 2 * lastRequestsMs
  while (performance.now() < busyUntil);
  await closed
  await until(() => answers.length === 2)
  t.match(answers[1] ?? '', /^HTTP\/1\.1 200 [^]*"served"/)
})
