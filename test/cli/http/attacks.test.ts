/**
 * Tests the limits of the program's endpoints, access by other origins, and that secrets are never
 * printed.
 */
import { connect, type Socket } from 'node:net'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { WebSocket } from 'ws'
import { batchNamesMax, connectionsMax, watchersMax } from '../../../cli/common/limits.js'
import { ServedNode } from '../../../cli/host/endpoints.js'
import { EventStream } from '../../../cli/http/event-stream.js'
import { HttpServer } from '../../../cli/http/server.js'
import { createNode } from '../../../addons/entries/node.js'
import { slidingWindow } from '../../../addons/entries/kinds.js'
import { hosted, listening, run } from '../../support/built.js'
import { ask, events, post, read, served, until } from '../../support/requests.js'
import { scratchFolder } from '../../support/scratch.js'

/** A host whose HTTP may write; closed with the test. */
async function opened(
  t: Test
): Promise<{ host: ServedNode; port: number; ask: (path: string, more?: RequestInit) => Promise<Response> }> {
  const host = new ServedNode(createNode({ host: 'α', mesh: true }))
  t.teardown(() => host.close())
  await host.open({ socket: null, http: { address: '127.0.0.1', port: 0, write: true, names: [] } }, null)
  const ask = (path: string, more: RequestInit = {}): Promise<Response> => fetch(`${host.url ?? ''}${path}`, more)
  return { host, port: Number(new URL(host.url ?? '').port), ask }
}

function dial(t: Test, port: number): Socket {
  const socket = connect(port, '127.0.0.1')
  t.teardown(() => socket.destroy())
  return socket.on('error', () => {})
}

/** Whether a request is answered with 200. */
async function answered(socket: Socket): Promise<boolean> {
  socket.write('GET /stats HTTP/1.1\r\nhost: localhost\r\n\r\n')
  return await Promise.race([
    once(socket, 'data').then(([data]) => String(data).startsWith('HTTP/1.1 200 ')),
    once(socket, 'close').then(() => false)
  ])
}

/** As many connections as there may be, each in the middle of a request: its body does not come. That the request is under way is told by `100 Continue`. */
async function keepBusy(t: Test, port: number): Promise<Socket[]> {
  return Promise.all(Array.from({ length: connectionsMax }, async () => {
    const socket = dial(t, port)
    socket.write(
      'POST /counters/x HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: 15\r\nexpect: 100-continue\r\n\r\n'
    )
    await once(socket, 'data')
    return socket
  }))
}

test('closes the longest idle connection when a new one exceeds the limit', async (t) => {
  const { port } = await served(t, 'α')
  const sockets = Array.from({ length: connectionsMax }, () => dial(t, port))
  const closed = new Set<number>()
  sockets.forEach((socket, i) => socket.on('close', () => closed.add(i)))
  for (const socket of sockets) t.ok(await answered(socket))
  t.equal(closed.size, 0, `${connectionsMax} clients stay connected`)
  for (let i = 0; i < 3; i += 1) t.ok(await answered(dial(t, port)), 'one more is answered')
  await until(() => closed.size === 3)
  t.deepEqual([...closed].sort(), [0, 1, 2])
  t.ok(await answered(sockets.at(-1) as Socket), 'and the others go on')
})

test('answers 503 when all connections are busy, until one is free', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const sockets = await keepBusy(t, port)
  const [refusal] = await once(dial(t, port), 'data') as [Buffer]
  t.match(String(refusal), /^HTTP\/1\.1 503 Service Unavailable\r\n/)
  const [first] = sockets
  first?.write('{"increment":1}')
  t.match(String((await once(first as Socket, 'data'))[0]), /^HTTP\/1\.1 200 /, 'those that came first are served')
  t.ok(await answered(dial(t, port)), 'and then the next')
})

test('answers probes when all connections are busy', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  await keepBusy(t, port)
  for (const path of ['/alive', '/ready']) t.equal((await ask(port, path)).status, 200, path)
  const { status, body, headers } = await post(port, '/budgets/ann', { grant: 1_000 })
  t.deepEqual([status, (JSON.parse(body) as { code: string }).code, headers['retry-after']], [503, 'refused', '1'])
})

test('lets a client finish its request and read the JSON when it answers 503', async (t) => {
  const server = new HttpServer({ routes: [({ body }) => body().then(() => ({ json: 'served' }))], writer: true, guard: null })
  t.teardown(() => server.close())
  const port = await server.listen('127.0.0.1', 0)
  await keepBusy(t, port)
  const late = connect({ port, host: '127.0.0.1', allowHalfOpen: true })
  const closed = new Promise((resolve) => late.once('close', resolve))
  const errors: Error[] = []
  let text = ''
  late.on('error', (error) => errors.push(error)).on('data', (data) => {
    text += String(data)
  })
  // As Python sends it: the headers, then the body.
  for (
    const part of ['POST / HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: 2\r\n\r\n', '{', '}']
  ) {
    await until(() => text !== '')
    late.write(part)
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
  late.end()
  await closed
  t.deepEqual(errors, [])
  t.equal(text.match(/HTTP\/1\.1/g)?.length, 1)
  t.equal((JSON.parse(text.slice(text.indexOf('\r\n\r\n'))) as { code: string }).code, 'refused')
})

test('does not count the WebSockets of pages against the HTTP connection limit', async (t) => {
  const { port, ask } = await opened(t)
  for (let i = 0; i <= connectionsMax; i += 1) {
    const page = new WebSocket(`ws://127.0.0.1:${port}/gossip`, { headers: { 'x-forwarded-for': `198.51.100.${i % 200}` } })
    t.teardown(() => {
      page.terminate()
    })
    await once(page, 'message')
    page.send(`{"v":1,"h":"page-${i}","i":"1","x":"x"}\n\n`)
  }
  t.equal((await ask('/stats')).status, 200)
})

test('answers 408 when a request arrives too slowly', async (t) => {
  const ask = async (patienceMs: number, waitMs: number): Promise<string> => {
    const server = new HttpServer({ routes: [() => ({ json: 'served' })], writer: false, guard: null, patienceMs })
    t.teardown(() => server.close())
    const socket = dial(t, await server.listen('127.0.0.1', 0))
    let text = ''
    socket.setEncoding('utf8').on('data', (more: string) => {
      text += more
    })
    socket.write('GET / HTTP/1.1\r\nhost: localhost\r\nx-slow: ')
    const timer = setTimeout(() => socket.write('1\r\nconnection: close\r\n\r\n'), waitMs)
    await once(socket, 'close')
    clearTimeout(timer)
    return text
  }
  t.match(await ask(60_000, 50), /^HTTP\/1\.1 200 [^]*"served"/)
  t.match(await ask(400, 60_000), /^HTTP\/1\.1 408 /)
})

test('answers 408 when a connection sends nothing, but never inside an event stream', async (t) => {
  const server = new HttpServer({
    routes: [() => ({ stream: (response) => void new EventStream(response, () => {}, () => {}).tell('begun', {}) })],
    writer: false,
    guard: null,
    patienceMs: 400
  })
  t.teardown(() => server.close())
  const port = await server.listen('127.0.0.1', 0)
  const silent = dial(t, port)
  t.match(String((await once(silent, 'data'))[0]), /^HTTP\/1\.1 408 /)
  for (const more of ['GET / HTTP/1.1\r\nhost: ', 'no HTTP\r\n\r\n']) {
    const watcher = dial(t, port)
    let text = ''
    watcher.on('data', (data) => {
      text += String(data)
    })
    watcher.write('GET / HTTP/1.1\r\nhost: localhost\r\n\r\n')
    await until(() => text.includes('event: begun'))
    watcher.write(more)
    await once(watcher, 'close')
    t.equal(text.match(/HTTP\/1\.1/g)?.length, 1, 'there is one answer and no more')
  }
})

test('counts nothing of a batch when it has one name too many', async (t) => {
  const { host, ask } = await opened(t)
  const post = async (count: number): Promise<number> => {
    const counts = Array.from({ length: count }, (_, i) => [`n${i}`, 1])
    return (await ask('/batch', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ counts })
    })).status
  }
  t.equal(await post(batchNamesMax), 200, 'at the limit')
  t.equal(host.node.store.counter(`n${batchNamesMax - 1}`).value, 1)
  t.equal(await post(batchNamesMax + 1), 400, 'one above')
  t.equal(host.node.store.counter('n0').value, 1)
})

test('refuses a page of another port of this machine, although it is the same site', async (t) => {
  const { port } = await opened(t)
  const status = async (site: string): Promise<string> => {
    const socket = dial(t, port)
    socket.write(`GET /stats HTTP/1.1\r\nhost: localhost\r\nsec-fetch-site: ${site}\r\nconnection: close\r\n\r\n`)
    return String((await once(socket, 'data'))[0]).slice(9, 12)
  }
  t.deepEqual(
    [await status('same-origin'), await status('none'), await status('same-site'), await status('cross-site')],
    ['200', '200', '403', '403']
  )
})

test('connects hosts with the same key, and logs neither keys nor values', async (t) => {
  const folder = scratchFolder()
  const [key, old, wrong] = ['sesame-of-this-network', 'sesame-until-now-0123', 'sesame-of-another-one']
  const file = (name: string, text: string): string => {
    const path = join(folder, name)
    writeFileSync(path, text, { mode: 0o600 })
    return path
  }
  const { host: alpha, uri } = await listening(t, 'k-alpha', '--key-file', file('both', `${old}\n${key}\n`))
  const beta = await hosted(t, 'k-beta', '--connect', uri, '--key-file', file('one', `${key}\n`))
  const stranger = await hosted(t, 'k-stranger', '--connect', uri, '--key-file', file('wrong', wrong))
  await beta.says(/coherent: everyone/)
  await stranger.says(/no link to .*: ERR_KEY/)
  await run(['register', 'set', 'password', '"hunter2"', '--host', 'k-alpha'])
  let read = ''
  for (let i = 0; i < 20 && read !== 'hunter2'; i += 1)
    read = (await run(['register', 'get', 'password', '--host', 'k-beta'])).out.trim()
  t.equal(read, 'hunter2', 'what is written at one is read at the other')
  t.equal((await run(['register', 'get', 'password', '--host', 'k-stranger'])).out.trim(), '', 'and not at who has another key')
  for (const [name, { out, err }] of Object.entries({ alpha, beta, stranger })) {
    t.notOk(/sesame|hunter2/.test(out + err), `${name} says nothing of them`)
  }
})

test('refuses an invalid key and an empty token, without printing them', async (t) => {
  const folder = scratchFolder()
  const wrong: [string, string, RegExp][] = [
    ['short', 'sesame', /must have one line or two, each a key of 16 bytes or more/],
    ['empty', '\n', /must have one line or two/],
    ['many', `${'sesame-0123456789\n'.repeat(3)}`, /must have one line or two/]
  ]
  for (const [name, text, told] of wrong) {
    writeFileSync(join(folder, name), text)
    const { code, out, err } = await run(['host', '--key-file', join(folder, name), '--no-socket'])
    t.deepEqual([code, told.test(err), /sesame/.test(out + err)], [2, true, false], name)
  }
  t.match((await run(['host', '--key-file', join(folder, 'nowhere'), '--no-socket'])).err, /cannot read the key/)
  const { code, err } = await run(['host', '--http', '0.0.0.0:0', '--http-write', '--http-token', '', '--no-socket'])
  t.deepEqual([code, /--http-token is empty/.test(err)], [2, true])
})

test('counts refused links in the metrics, by the limit that they exceeded', async (t) => {
  const host = new ServedNode(createNode({ host: 'α', mesh: true, listen: 'tcp://127.0.0.1:0', limits: { pendingMax: 1 } }))
  t.teardown(() => host.close())
  await host.open({ socket: null, http: { address: '127.0.0.1', port: 0, write: false, names: [] } }, null)
  await host.node.ready()
  const port = Number(host.node.info()?.split(':').at(-1))
  await once(dial(t, port), 'connect')
  for (let i = 0; i < 3; i += 1) await once(dial(t, port).resume(), 'close')
  const metrics = await (await fetch(`${host.url ?? ''}/metrics`)).text()
  t.match(metrics, /^# TYPE pull_gossip_links_refused_total counter$/m)
  t.match(metrics, /^pull_gossip_links_refused_total\{bound="pendingMax",host="α"\} 3$/m)
})

test('frees the places of pipelined streams when their connection closes', async (t) => {
  const { host, port } = await served(t, 'α')
  const socket = dial(t, port).resume()
  const status = async (): Promise<number> => (await ask(port, '/events', { method: 'HEAD' })).status
  socket.write('GET /view HTTP/1.1\r\nhost: localhost\r\n\r\n'.repeat(watchersMax))
  await until(async () => await status() === 503)
  socket.destroy()
  await until(async () => await status() === 200)
  const streams = await Promise.all([1, 2, 3].map(() => events(t, port, '/events').response))
  t.deepEqual(streams.map(({ statusCode }) => statusCode), [200, 200, 200])
  t.equal(host.err, '')
})

test('keeps running when a peer writes a name that no handle of this host accepts', async (t) => {
  const { host, port } = await served(t, 'α', '--listen', 'tcp://127.0.0.1:0', '--limit', 'nameBytesMax=100')
  const [, uri = ''] = await host.says(/ listens at (tcp:\S+)/)
  const streams = ['/events', '/view'].map((path) => events(t, port, path))
  await Promise.all(streams.map(({ response }) => response))
  const peer = createNode({ host: 'β', connect: uri, kinds: [slidingWindow] })
  t.teardown(() => peer.close())
  // With its period the name fits the limit of α, but a handle reserves more room for the period.
  const name = 'w'.repeat(91)
  peer.store.use(slidingWindow, name).add()
  await until(() => host.err !== '' || streams.every(({ text }) => text().includes(name)))
  t.equal(host.err, '')
  t.deepEqual((await read<{ rows: unknown }>(port, '/names')).rows, [{ kind: 'window', name, value: '' }])
})
