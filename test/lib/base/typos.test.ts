/**
 * Tests that a misspelt option, limit or event is not ignored.
 */
import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import test, { type Test } from 'tape'
import { createBus, createFlood, createStore } from '../../../index.js'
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

test('throws, and names the option or limit, when a call gets an unknown one', (t) => {
  const store = createStore({ host: 'alpha' })
  const cases: [() => unknown, string][] = [
    [() => createStore({ hots: 'a' } as never), 'hots'],
    [() => createStore({ host: 'a', limits: { maxCells: 5 } } as never), 'maxCells'],
    [() => createNode({ host: 'a', lisen: 'tcp://127.0.0.1:0' } as never), 'lisen'],
    [() => createClient({ conect: '/gossip' } as never), 'conect'],
    [() => store.createStream({ onend: () => {} } as never), 'onend'],
    [() => store.counter('n').increment(1, { expires: 1 } as never), 'expires'],
    [() => store.query({ prefx: 'a' } as never), 'prefx'],
    [() => createStore({ host: 'a', listen: 'tcp://127.0.0.1:0' } as never), 'listen'],
    [() => store.counter('n', { ttlMs: 5 } as never), 'ttlMs'],
    [() => store.register('r', { ttlMs: 5 } as never), 'ttlMs']
  ]
  for (const [call, typo] of cases) t.throws(call, new RegExp(`ERR_OPTION: .*"${typo}"`), typo)
  t.end()
})

test('warns once when a listener is added for a misspelt event', async (t) => {
  const warnings = warningsOf(t)
  const node = createNode({ host: 'alpha' })
  const rooms = await createRooms({ host: 'alpha', journal: scratchFolder() })
  const groups = await createGroups({ folder: scratchFolder() })
  const client = createClient()
  const cases: [object, string][] = [
    [node, 'connection'],
    [node, 'change'],
    [node.channel('mine'), 'mesage'],
    [createBus({ host: 'alpha' }).stream, 'disconnected'],
    [createFlood({ host: 'alpha' }), 'message'],
    [rooms, 'changed'],
    [groups, 'closed'],
    [client, 'refuse']
  ]
  for (const [emitter, typo] of cases) {
    untyped(emitter).once(typo, () => {})
    untyped(emitter).on(typo, () => {})
    t.deepEqual(warnings().map((text) => text.includes(`"${typo}"`)), [true], typo)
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

test('throws when a call gets a connection, a callback or a bare value for its options', async (t) => {
  const store = createStore({ host: 'alpha' })
  const { createStream } = store as { createStream: (given: unknown) => unknown }
  const said = (call: () => unknown): Promise<string> => Promise.resolve().then(call).then(String, String)
  t.match(await said(() => createStream(() => {})), /ERR_OPTION/, 'pull calls it without this')
  t.match(await said(() => store.createStream(new PassThrough() as never)), /ERR_OPTION/)
  t.match(await said(() => store.ready(5_000 as never)), /ERR_OPTION/)
  t.match(await said(() => store.settled((() => {}) as never)), /ERR_OPTION/)
  t.match(await said(() => createStore('alpha' as never)), /ERR_OPTION/)
  await store.close()
})
