/**
 * Tests the streams that a club's routes answer with, and the `Response` that `login.fetch` returns.
 */
import { spawnSync } from 'node:child_process'
import { createReadStream } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import test, { type Test } from 'tape'
import { Login, startPub, type ClubPubOptions, type Refusal } from '../../lib/entries/club-server.js'
import { createKeys } from '../../lib/entries/signed.js'
import { eventually } from '../support/deadline.js'
import { warningsOf } from '../support/process-warnings.js'
import { scratchFolder } from '../support/scratch.js'
import { slow } from '../support/slow.js'

function leave(...words: string[]): { status: number | null; stdout: string; stderr: string } {
  const program = fileURLToPath(new URL('leaving-callers.ts', import.meta.url))
  const flags = 'WebSocket' in globalThis ? [] : ['--experimental-websocket']
  return spawnSync(process.execPath, [...flags, '--import', 'tsx', program, scratchFolder(), ...words], {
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

test("ends the process at an app's own uncaught error when a pub of 0.12.0 guards the process too", slow, async (t) => {
  const { status, stderr } = leave('besideOld', 'throw')
  t.deepEqual([status, /^Error: a bug of the app/m.test(stderr)], [1, true])
})

test("calls an app's crash handler for its own error after a late write when the club is loaded twice", slow, (t) => {
  const url = new URL('../../lib/club/server/cancel-source.ts', import.meta.url).href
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
