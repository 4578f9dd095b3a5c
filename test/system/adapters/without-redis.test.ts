/**
 * Runs the code of docs/addons/without-redis.md in three processes, from the installed package. One
 * process is killed and replaced, and one is cut off. test/system/runtimes runs the page's React code.
 */
import type { EventEmitter } from 'node:events'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import test, { type Test } from 'tape'
import { blockWith } from '../../docs/pages.js'
import { freePort } from '../../support/loopback.js'
import { Process, until } from '../../support/processes.js'
import { unoptimized } from '../../support/program.js'
import { root, skip, write } from './frameworks.js'

type Socket = EventEmitter & { close(): void }

/** One process of the app. */
class App {
  constructor(readonly process: Process, readonly url: string) {}

  /** Calls an action of without-redis.mjs. */
  async do(action: string, ...args: unknown[]): Promise<unknown> {
    return (await fetch(`${this.url}/do/${action}?args=${encodeURIComponent(JSON.stringify(args))}`)).json()
  }

  /** Makes `count` requests, and waits until the peers know of them. Returns how many passed. */
  async hit(count: number): Promise<number> {
    let passed = 0
    for (let i = 0; i < count; i += 1) if ((await fetch(`${this.url}/api`, { method: 'HEAD' })).ok) passed += 1
    await this.do('settled')
    return passed
  }

  /** Returns the cookie of a new session. */
  async login(user: string): Promise<string> {
    const response = await fetch(`${this.url}/login/${user}`)
    await response.text()
    return response.headers.get('set-cookie')?.split(';')[0] ?? ''
  }

  async get(path: string, cookie: string): Promise<unknown> {
    return (await fetch(this.url + path, { headers: { cookie } })).json()
  }
}

/** Writes the page's blocks into files. Returns the program. */
function writeApp(): string {
  const files = {
    'gossip.js': 'export const node',
    'rate-limits.js': "from 'express'",
    'socket-io.js': 'createAdapter',
    'sessions.js': 'express-session',
    'graphql-subscriptions.js': 'PubSub',
    'presence.js': 'usersIn',
    'a-cache.js': 'function cached'
  }
  for (const [name, words] of Object.entries(files)) write(name, blockWith('docs/addons/without-redis.md', words))
  write('package.json', '{ "type": "module" }')
  return write('app.mjs', readFileSync(join(root, 'test/system/adapters/without-redis.mjs'), 'utf8'))
}

/** Waits until a call returns what is expected. */
async function becomes(t: Test, call: () => unknown, expected: unknown, what: string): Promise<void> {
  await until(what, async () => isDeepStrictEqual(await call(), expected) || null)
  t.pass(what)
}

test('the app of the docs keeps its state while a process is killed and another is cut off', { skip }, async (t) => {
  const [program, STARTED_AT] = [writeApp(), String(Date.now())]
  const addresses = (await Promise.all([freePort(), freePort(), freePort()])).map((port) => `tcp://127.0.0.1:${port}`)
  const start = async (i: number): Promise<App> => {
    const env = { STARTED_AT, NAME: `app-${i}`, LISTEN: addresses[i], PEERS: addresses.join(), KEY: 'the secret of this test' }
    const started = new Process(t, [process.execPath, unoptimized, program], env)
    return new App(started, `http://127.0.0.1:${(await started.says(/^port (\d+)$/m))[1]}`)
  }
  const linked = (apps: App[]): Promise<void> => {
    const peers = (): unknown => Promise.all(apps.map((app) => app.do('peers')))
    return becomes(t, peers, apps.map(() => apps.length - 1), `a group of ${apps.length} is linked`)
  }
  const [a, killed, c] = await Promise.all([start(0), start(1), start(2)])
  await linked([a, killed, c])
  const { io } = createRequire(program)('socket.io-client') as { io: (url: string, options: object) => Socket }
  const chatAt = async ({ url }: App): Promise<{ socket: Socket; heard: string[] }> => {
    const [socket, heard] = [io(url, { transports: ['websocket'] }), [] as string[]]
    t.teardown(() => socket.close())
    socket.on('chat', (text: string) => heard.push(text))
    await new Promise((resolve) => socket.on('connect', resolve))
    return { socket, heard }
  }
  const [chatA, chatC] = [await chatAt(a), await chatAt(c)]

  const [ann, bob] = [await killed.login('ann'), await a.login('bob')]
  t.deepEqual([await c.get('/me', bob), await a.get('/me', ann)], ['bob', 'ann'], 'another process knows a login')
  t.equal(await a.get('/large', ann), 'ERR_OPTION', 'a session that is too large is refused')
  await killed.do('publish', 'first')
  await killed.do('enter', 'lobby', 'ann')
  await a.do('enter', 'lobby', 'bob')
  await a.do('enter', 'lobby', 'eve')
  await a.do('enter', 'lobby/other', 'joe')
  await becomes(t, () => c.do('usersIn', 'lobby'), ['ann', 'bob', 'eve'], 'a room has the users of all processes')
  await a.do('leave')
  await a.do('leave')
  await becomes(t, () => c.do('usersIn', 'lobby'), ['ann', 'bob'], 'a user leaves')
  t.equal(await killed.do('cached', 'price', 25_000, 5), 5)
  t.equal(await killed.hit(30), 30)

  killed.process.signal('SIGKILL')
  const b = await start(1)
  await linked([a, b, c])
  await becomes(t, () => b.get('/me', ann), 'ann', 'the new process knows a session of the killed one')
  t.equal(await b.do('cached', 'price', 25_000, 6), 5, 'and what it has cached')
  await b.do('forget', 'price')
  t.equal(await b.do('cached', 'price', 25_000, 7), 7, 'a key can be forgotten and loaded again')
  t.deepEqual([await a.hit(20), await b.hit(20), await c.hit(20)], [20, 20, 20])

  await c.do('cut', true)
  await linked([a, b])
  await linked([c])
  t.deepEqual([await a.hit(6), await b.hit(6), await c.hit(12)], [6, 4, 10], 'each side allows the rest of the limit')
  await a.get('/logout', bob)
  t.deepEqual([await b.get('/me', bob), await c.get('/me', bob)], [null, 'bob'], 'a logout holds on its side')
  await a.do('publish', 'second')
  chatA.socket.emit('chat', 'hello')
  await becomes(t, () => [chatA.heard, chatC.heard], [['hello'], []], 'a message reaches the clients on its side')

  await c.do('cut', false)
  await becomes(t, () => c.get('/me', bob), null, 'the logout holds, although this side has touched the session')
  await becomes(t, () => chatC.heard, ['hello'], 'the other clients get the message')
  for (const app of [a, c]) await becomes(t, () => app.do('news'), ['first', 'second'], 'a subscriber gets each event once')
  t.equal(await c.hit(1), 0)

  await Promise.all([a, b, c].map((app) => app.do('skip', 3_25_000)))
  t.equal(await c.hit(1), 1, 'the window ends')
  t.equal(await c.get('/me', ann), null, 'a session ends')
  t.equal(await c.do('cached', 'price', 25_000, 8), 8, 'a cached value ends')
  t.notOk((await c.do('usersIn', 'lobby') as string[]).includes('ann'), 'the user of the killed process is gone')
  const lines = [a, b, c].flatMap((app) => app.process.text.trim().split('\n'))
  t.deepEqual(lines.filter((line) => !/^port |not ready within/.test(line)), [], 'no process has warned')
})
