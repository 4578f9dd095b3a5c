/**
 * Tests the streams that a club's routes answer with, and the `Response` that `login.fetch` returns.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { createServer, get, type IncomingMessage, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { brotliCompressSync, gzipSync } from 'node:zlib'
import test, { type Test } from 'tape'
import { Login, Refusal, startPub, type ClubPubOptions } from '../../../addons/entries/club-server.js'
import { createKeys } from '../../../addons/entries/signed.js'
import { eventually } from '../../support/deadline.js'
import { warningsOf } from '../../support/process-warnings.js'
import { scratchFolder } from '../../support/scratch.js'
import { slow } from '../../support/slow.js'

function leave(...words: string[]): { status: number | null; stdout: string; stderr: string } {
  const program = fileURLToPath(new URL('leaving-callers.ts', import.meta.url))
  return spawnSync(process.execPath, ['--import', 'tsx', program, scratchFolder(), ...words], {
    encoding: 'utf8',
    timeout: 120_000
  })
}

async function loginAt(t: Test, routes: ClubPubOptions['routes']): Promise<Login> {
  const [pub, keys] = [await startPub({ net: 'club', port: 0, folder: scratchFolder(), routes }), await createKeys()]
  t.teardown(() => pub.close())
  const [origin = '', invitation = ''] = pub.invitationLink().split('/#invitation=')
  return new Login({ keys, identity: keys.id, net: 'club', origin, proofs: () => ({ invitation }) })
}

async function serviceAt(t: Test, listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  t.teardown(() => server.close().closeAllConnections())
  await once(server, 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

for (const sort of ['usual', 'careless']) {
  test(`keeps running, and stops each source, when callers leave ${sort} streams`, slow, async (t) => {
    const { status, stdout, stderr } = leave(sort)
    t.deepEqual([status, stdout], [0, 'running: []\n'], status === 0 ? undefined : stderr)
    if (sort === 'careless') t.match(stderr, /Warning.*cannot cancel/)
  })
}

test("ends the process at an app's own uncaught error when callers have left before", slow, async (t) => {
  const { status, stderr } = leave('careless', 'throw')
  t.deepEqual([status, /^Error: a bug of the app/m.test(stderr)], [1, true])
})

test("calls an app's crash handler only for the app's own error when callers leave generators and children", slow, async (t) => {
  const { status, stdout, stderr } = leave('ending', 'throw')
  t.deepEqual([status, stdout], [3, 'running: []\n'])
  t.match(stderr, /^The crash handler got Error: a bug of the app/m)
  t.doesNotMatch(stderr, /PullGossipWarning/)
})

test("warns once, and calls no crash handler, when a listener of Node's WebSocket writes late", slow, async (t) => {
  const { status, stderr } = leave('relaying')
  t.deepEqual([status, stderr.match(/PullGossipWarning.*closed/g)?.length], [0, 1], status === 0 ? undefined : stderr)
})

test("calls an app's crash handler for its own error after a late write when the club is loaded twice", slow, (t) => {
  const url = new URL('../../../addons/club/server/cancel-source.ts', import.meta.url).href
  // Whether Node's adapter really writes late depends on its version, so the program imitates that error.
  const input = `
    for (const copy of ['?first', '?second']) {
      const { cancelSource } = await import(${JSON.stringify(url)} + copy)
      cancelSource(new ReadableStream().getReader())
    }
    process.on('uncaughtException', ({ message }) => console.log(message))
    const stack = '    at node:internal/webstreams/adapters:1:1'
    const late = Object.assign(new Error('Controller is already closed'), { code: 'ERR_INVALID_STATE', stack })
    for (const error of [late, new Error('a bug of the app')]) setImmediate(() => { throw error })`
  const { stdout, stderr } = spawnSync(process.execPath, ['--import', 'tsx', '--input-type=module'], {
    input,
    encoding: 'utf8',
    timeout: 120_000
  })
  t.equal(stdout, 'a bug of the app\n', stderr)
  t.end()
})

test('has cancelled an open stream when the pub has closed', async (t) => {
  let isCancelled = false
  const source = new ReadableStream({
    start: (stream) => stream.enqueue(new Uint8Array(1)),
    cancel: () => void (isCancelled = true)
  })
  const pub = await startPub({
    net: 'club',
    port: 0,
    folder: scratchFolder(),
    publicRoutes: { 'GET /a': () => new Response(source) }
  })
  const response = await fetch(new URL('/a', pub.invitationLink()))
  response.text().catch(() => {})
  await pub.close()
  t.ok(isCancelled)
})

test('cancels a stream without a pause when its route answers after the pub has closed', async (t) => {
  let isCancelled = false
  let answer: ((response: Response) => void) | null = null
  const publicRoutes = { 'GET /a': () => new Promise((resolve) => answer = resolve) }
  const pub = await startPub({ net: 'club', port: 0, folder: scratchFolder(), publicRoutes })
  fetch(new URL('/a', pub.invitationLink())).catch(() => {})
  await eventually(() => answer !== null)
  await pub.close()
  answer!(new Response(new ReadableStream({ cancel: () => void (isCancelled = true) })))
  await new Promise(setImmediate)
  t.ok(isCancelled)
})

test('answers 500, and logs the cause, when the file of a route is missing', async (t) => {
  const warnings = warningsOf(t)
  const open = (): Readable => createReadStream(join(scratchFolder(), 'missing'))
  const login = await loginAt(t, { 'GET /a': () => new Response(open()), 'GET /b': () => new Response(Readable.toWeb(open())) })
  for (const path of ['/a', '/b']) {
    for (const method of ['GET', 'HEAD']) t.equal(await login.fetch(path, { method }).catch(({ status }: Refusal) => status), 500)
  }
  t.equal(warnings.filter((text) => text.includes('ENOENT')).length, 4)
})

test('cuts an answer, and logs the cause, when its stream fails halfway', async (t) => {
  const warnings = warningsOf(t)
  const source = new Readable({ read() {} })
  source.push('half')
  const response = await (await loginAt(t, { 'GET /a': () => new Response(source) })).fetch('/a')
  source.destroy(new Error('broken'))
  t.equal(await response.text().catch(() => 'cut'), 'cut')
  t.match(warnings.join(), /broken/)
})

test('keeps the address in clones, and serves a BYOB reader, when a member fetches', async (t) => {
  const login = await loginAt(t, { 'GET /a': () => new Response('x'.repeat(300_000)) })
  const response = await login.fetch('/a')
  const clone = response.clone().clone()
  t.deepEqual([clone.url.endsWith('/a'), clone.type, (await clone.text()).length], [true, 'basic', 300_000])
  const reader = ((await login.fetch('/a')).body as ReadableStream).getReader({ mode: 'byob' })
  let size = 0
  for (;;) {
    const { done, value } = await reader.read(new Uint8Array(7_000))
    if (done) break
    size += value.length
  }
  t.equal(size, 300_000)
})

test('frees the socket when an answer is dropped unread', slow, async (t) => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  let isClosed = false
  const login = await loginAt(t, {
    'GET /a': ({ request }) => {
      request.socket.on('close', () => isClosed = true)
      return new Response(new ReadableStream({ start: (stream) => stream.enqueue(new Uint8Array(1)) }))
    }
  })
  await login.fetch('/a').then(() => {})
  t.ok(
    await eventually(() => {
      collect()
      return isClosed
    })
  )
})

test('sends the encoding that its bytes have when a route returns the result of fetch', async (t) => {
  const plain = Buffer.from('sunny')
  const bodies: Record<string, Buffer> = {
    gzip: gzipSync(plain),
    'gzip, br': brotliCompressSync(gzipSync(plain)),
    zstd: Buffer.concat([Buffer.from('28b52ffd2005290000', 'hex'), plain]),
    compress: Buffer.from('fetch cannot decode this')
  }
  const service = await serviceAt(t, ({ url = '' }, response) => {
    const encoding = decodeURIComponent(url.slice(1))
    response.setHeader('content-encoding', encoding).end(bodies[encoding])
  })
  // As a Node that decodes zstd returns it.
  const decoded = (): Response => Object.defineProperty(own(plain, 'zstd'), 'url', { value: service })
  const own = (body: Buffer, encoding: string): Response =>
    new Response(new Uint8Array(body), { headers: { 'content-encoding': encoding } })
  const publicRoutes: ClubPubOptions['publicRoutes'] = {
    'GET /fetched': ({ query }) => fetch(`${service}/${query.get('as')}`),
    'GET /decoded': decoded,
    'GET /own': () => own(gzipSync(plain), 'gzip')
  }
  const pub = await startPub({ net: 'club', port: 0, folder: scratchFolder(), publicRoutes })
  t.teardown(() => pub.close())
  for (const path of [...Object.keys(bodies).map((encoding) => `/fetched?as=${encoding}`), '/decoded', '/own']) {
    const [answer] = await once(get(new URL(path, pub.invitationLink())), 'response') as [IncomingMessage]
    t.deepEqual(Buffer.concat(await answer.toArray()), bodies[answer.headers['content-encoding'] ?? ''] ?? plain, path)
  }
  t.equal(await (await (await loginAt(t, publicRoutes)).fetch('/fetched?as=gzip')).text(), 'sunny', "a member's route")
})

test("rejects with a Refusal for a route's own 4xx, and calls a route that answers 401 only once", async (t) => {
  let calls = 0
  const login = await loginAt(t, {
    'GET /a': ({ query }) => new Response(`No ${++calls}.`, { status: Number(query.get('status')) })
  })
  const outcomes: unknown[] = []
  for (const status of [404, 401, 502]) {
    const error: unknown = await login.fetch(`/a?status=${status}`).catch((error: unknown) => error)
    outcomes.push(error instanceof Refusal ? [error.status, error.code, error.message] : 'no Refusal')
  }
  t.deepEqual([outcomes, calls], [[[404, 'other', 'No 1.'], 'no Refusal', 'no Refusal'], 3])
})

test('ends the wait for a login at an abort, and lets another call go on with that login', async (t) => {
  const login = await loginAt(t, { 'GET /a': () => 'done' })
  const controller = new AbortController()
  const [aborted, other] = [login.fetch('/a', { signal: controller.signal }), login.json('/a')]
  controller.abort(new Error('given up'))
  t.deepEqual([await aborted.catch(({ message }: Error) => message), await other], ['given up', 'done'])

  const [keys, origin] = [await createKeys(), await serviceAt(t, () => {})]
  const silent = new Login({ keys, identity: keys.id, net: 'club', origin })
  t.equal(await silent.fetch('/a', { signal: AbortSignal.timeout(1) }).catch(({ name }: Error) => name), 'TimeoutError')
})
