/**
 * Tests that a misspelt option, limit or event gets a suggestion.
 */
import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import test, { type Test } from 'tape'
import { createBus, createFlood, createStore } from '../../../index.js'
import { EventNameCheck } from '../../../lib/base/event-name-check.js'
import { nearest } from '../../../lib/base/typos.js'
import { createClient } from '../../../addons/entries/client.js'
import { createGroups } from '../../../addons/entries/groups.js'
import { createNode } from '../../../addons/entries/node.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { scratchFolder } from '../../support/scratch.js'

/** An emitter as JavaScript sees it. */
type Untyped = Record<'on' | 'once' | 'emit', (event: string | symbol, argument?: unknown) => unknown>

const untyped = (emitter: object): Untyped => emitter as Untyped

/** Returns a function that gives the process warnings since its last call. */
function warningsOf(t: Test): () => string[] {
  const calls = t.capture(process, 'emitWarning')
  return () => calls().map(({ args }) => String(args[0]))
}

test('finds the word that was meant when letters are wrong, swapped or missing', (t) => {
  const known = ['host', 'net', 'key', 'expect', 'expireDefault', 'timeoutMs', 'cellsMax', 'onEnd', 'connect', 'disconnect']
  const meant = {
    hots: 'host',
    HOST: 'host',
    hostname: 'host',
    keys: 'key',
    expct: 'expect',
    expcet: 'expect',
    expire: 'expireDefault',
    timeout: 'timeoutMs',
    maxCells: 'cellsMax',
    onend: 'onEnd',
    connection: 'connect',
    disconnected: 'disconnect',
    diconect: 'disconnect'
  }
  for (const [word, wanted] of Object.entries(meant)) t.equal(nearest(word, known), wanted, word)
  t.end()
})

test('suggests nothing when no word is similar', (t) => {
  for (const word of ['', 'x', 'port', 'key', 'update', 'q'.repeat(1_000_000)]) {
    t.equal(nearest(word, ['host', 'net', 'change', 'unwritable']), undefined, word.slice(0, 10))
  }
  t.end()
})

test('suggests an option or a limit when a call gets a misspelt one', (t) => {
  const store = createStore({ host: 'alpha' })
  const cases: [() => unknown, string, string][] = [
    [() => createStore({ hots: 'a' } as never), 'hots', 'host'],
    [() => createStore({ host: 'a', limits: { maxCells: 5 } } as never), 'maxCells', 'cellsMax'],
    [() => createNode({ host: 'a', lisen: 'tcp://127.0.0.1:0' } as never), 'lisen', 'listen'],
    [() => createClient({ conect: '/gossip' } as never), 'conect', 'connect'],
    [() => store.createStream({ onend: () => {} } as never), 'onend', 'onEnd'],
    [() => store.counter('n').increment(1, { expires: 1 } as never), 'expires', 'expire'],
    [() => store.query({ prefx: 'a' } as never), 'prefx', 'prefix']
  ]
  for (const [call, typo, meant] of cases) t.throws(call, new RegExp(`ERR_OPTION: .*"${typo}".*mean "${meant}"`), typo)
  t.end()
})

test('names the right call when an option belongs to another one', (t) => {
  const store = createStore({ host: 'alpha' })
  t.throws(() => createStore({ host: 'a', listen: 'tcp://127.0.0.1:0' } as never), /"listen".*createNode/)
  t.throws(() => createStore({ host: 'a', connect: 'tcp://127.0.0.1:1' } as never), /"connect".*createNode/)
  t.throws(() => store.counter('n', { ttlMs: 5 } as never), /"ttlMs".*expiringCounter/)
  t.throws(() => store.counter('n').increment(1, { ttlMs: 5 } as never), /"ttlMs".*expiringCounter/)
  t.throws(() => store.register('r', { ttlMs: 5 } as never), /"ttlMs".*expiringRegister/)
  t.end()
})

test('warns once, and suggests an event, when a listener is added for a misspelt one', async (t) => {
  const warnings = warningsOf(t)
  const node = createNode({ host: 'alpha' })
  const rooms = await createRooms({ host: 'alpha', journal: scratchFolder() })
  const groups = await createGroups({ folder: scratchFolder() })
  const client = createClient()
  const cases: [object, string, string][] = [
    [node, 'connection', '"connect"'],
    [node, 'change', 'node.store'],
    [node.channel('mine'), 'mesage', '"message"'],
    [createBus({ host: 'alpha' }).stream, 'disconnected', '"disconnect"'],
    [createFlood({ host: 'alpha' }), 'message', 'onMessage'],
    [rooms, 'changed', '"change"'],
    [groups, 'closed', '"close"'],
    [client, 'refuse', '"refused"']
  ]
  for (const [emitter, typo, hint] of cases) {
    untyped(emitter).once(typo, () => {})
    untyped(emitter).on(typo, () => {})
    t.deepEqual(warnings().map((text) => [text.includes(`"${typo}"`), text.includes(hint)]), [[true, true]], typo)
  }
  await Promise.all([node.close(), rooms.close(), groups.close(), client.close()])
})

test('still calls the listener when a program emits an event of its own, and does not warn of a symbol', async (t) => {
  const warnings = warningsOf(t)
  const flood = createFlood({ host: 'alpha' })
  const own = Symbol('own')
  const heard = [once(flood as never, own)]
  t.deepEqual(warnings(), [])
  heard.push(once(flood as never, 'own'))
  untyped(flood).emit(own, 1)
  untyped(flood).emit('own', 2)
  t.deepEqual(await Promise.all(heard), [[1], [2]])
})

test('does not warn of any name on a bus, whose events its users name', (t) => {
  const warnings = warningsOf(t)
  createBus({ host: 'alpha' }).on('anything', () => {}).on('conect', () => {})
  t.deepEqual(warnings(), [])
  t.end()
})

test('warns of ten names at most, and lists no internal event', (t) => {
  const warnings = warningsOf(t)
  const names = new EventNameCheck<{ open: []; secret: [] }>('a door', { open: 'news', secret: 'internal' })
  for (const event of ['open', 'secret', 'constructor', ...Array.from({ length: 10 }, (_, i) => i)]) names.check(event)
  t.deepEqual(warnings().map((text) => [text.includes('open'), text.includes('secret')]), Array(10).fill([true, false]))
  t.end()
})

test('says how to call it when a call gets a connection, a callback or a bare value for its options', async (t) => {
  const store = createStore({ host: 'alpha' })
  const { createStream } = store as { createStream: (given: unknown) => unknown }
  const said = (call: () => unknown): Promise<string> => Promise.resolve().then(call).then(String, String)
  t.match(await said(() => createStream(() => {})), /ERR_OPTION.*store\.createStream\(\)/, 'pull calls it without this')
  t.match(await said(() => store.createStream(new PassThrough() as never)), /ERR_OPTION.*store\.createStream\(\)/)
  t.match(await said(() => store.ready(5_000 as never)), /ERR_OPTION.*\{ timeoutMs:/)
  t.match(await said(() => store.settled((() => {}) as never)), /ERR_OPTION.*await/)
  t.match(await said(() => createStore('alpha' as never)), /ERR_OPTION.*\{ host:/)
  await store.close()
})
