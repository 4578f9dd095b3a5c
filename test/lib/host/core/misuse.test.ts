/**
 * Tests that every public call refuses invalid arguments with a helpful coded error, and changes
 * nothing.
 *
 * The table is checked against the public API. A new call needs a row, or an entry among the calls
 * that cannot be misused.
 */
import test from 'tape'
import * as everything from '../../../../index.js'
import {
  bigint,
  createBus,
  createFlood,
  createGossip,
  createStore,
  isGossipError,
  link,
  type Bus,
  type Core,
  type Flood,
  type Store
} from '../../../../index.js'

type Scene = { store: Store; core: Core; bus: Bus; flood: Flood; other: Store }

/** Calls that cannot be used so, by the call that is public; and what the error must say. */
const misuse: Record<string, [call: (scene: Scene) => unknown, says: RegExp][]> = {
  createGossip: [
    [() => createGossip({} as never), /host must be/],
    [() => createGossip({ host: 'x', hots: 1 } as never), /no option "hots".* it has host, /],
    [() => createGossip({ host: 'x', now: 5 } as never), /now must be a function/],
    [() => createGossip({ host: 'x', now: () => new Date() } as never), /now must be a function that returns milliseconds/],
    [() => createGossip({ host: 'x', now: () => '2026-01-01' } as never), /now must be a function that returns/],
    [() => createGossip({ host: 'x', random: 5 } as never), /random must be a function/],
    [() => createGossip({ host: 'x', limits: null } as never), /limits must be an object/],
    [() => createGossip({ host: 'x', limits: 5 } as never), /limits must be an object/],
    [() => createGossip({ host: 'x', time: {} } as never), /time must be an object with the functions now/],
    [() => createGossip({ host: 'x', expect: 'y' } as never), /expect must be an array/],
    [() => createGossip({ host: 'x', pingMs: '5' } as never), /pingMs must be a whole number/],
    [() => createGossip({ host: 'x', audit: 1 } as never), /audit must be true or false/],
    [() => createGossip({ host: 'x', debug: 'yes' } as never), /debug must be a function/],
    [() => createGossip({ host: 'x', journal: './data' } as never), /journal must be a journal: await openJournal\(folder\)/],
    [() => createGossip({ host: 'x', key: 'short' }), /key must be/],
    [() => createGossip({ host: 'x', authorize: true } as never), /authorize must be a function/],
    [() => createGossip({ host: 'x', numbers: {} } as never), /numbers must be an array/],
    [() => createGossip({ host: 'x', net: '' }), /net must be a string/]
  ],
  createStore: [
    [() => createStore({ host: 'x', expireDefault: 0 }), /expireDefault must be/],
    [({ core }) => createStore({ gossip: core, host: 'x' } as never), /with a gossip has no option "host"/]
  ],
  createBus: [
    [() => createBus({ bufferMax: 0 }), /bufferMax must be a whole number/],
    [() => createBus({ buffermax: 5 } as never), /no option "buffermax"/],
    [() => createBus({ echo: 'yes' } as never), /echo must be/],
    [() => createBus({ random: 5 } as never), /random must be a function/]
  ],
  createFlood: [
    [() => createFlood({ capacity: -1 }), /capacity must be/],
    [() => createFlood({ onMessage: 5 } as never), /onMessage must be a function/],
    [() => createFlood({ random: 5 } as never), /random must be a function/]
  ],
  link: [
    [({ store }) => link(store, undefined as never), /link joins two/],
    [({ store }) => link(store, store), /both are called "a"/]
  ],
  'Store.query': [
    [({ store }) => store.query({ limt: 5 } as never), /no option "limt"/],
    [({ store }) => store.query({ kind: 'countr' }), /no values of the kind "countr"/]
  ],
  'Store.delete': [[({ store }) => store.delete({ kind: 'budget', name: 'x' }), /cannot be deleted/]],
  'Store.deleteAll': [[({ store }) => store.deleteAll({ prefix: '' }), /prefix/]],
  'Store.counter': [
    [({ store }) => store.counter(''), /a name must be/],
    [({ store }) => store.counter('x', { expires: 5 } as never), /no option "expires"/],
    [({ store }) => store.counter('x', 'float' as never), /counts in/],
    [({ store }) => store.counter('x', 1_798_734_360_000 as never), /\{ expire: 1798734360000 \}/]
  ],
  'Store.register': [
    [({ store }) => store.register(5 as never), /a name must be/],
    [({ store }) => store.register('x', { check: 5 } as never), /check must be a function/]
  ],
  'Store.set': [
    [({ store }) => store.set('x'.repeat(257)), /a name must be/],
    [({ store }) => store.set('x', { expire: 'soon' } as never), /needs an expiry/]
  ],
  'Store.use': [[({ store }) => store.use({ kind: 'budget' } as never, 'x'), /was not given the kind "budget"/]],
  'Store.explain': [[({ store }) => store.explain(''), /a name must be/]],
  'Store.entries': [[({ store }) => store.entries(5 as never), /prefix of entries must be a string/]],
  'Store.names': [[({ store }) => store.names(5 as never), /prefix of names must be a string/]],
  'Store.createStream': [
    [({ store }) => store.createStream({ hots: 'b' } as never), /no option "hots"/],
    [({ store }) => store.createStream({ expected: 1 } as never), /expected must be true or false/],
    [({ store }) => store.createStream({ send: 'no' } as never), /send must be/],
    [({ store }) => store.createStream({ receive: null } as never), /receive must be/],
    [({ store }) => store.createStream({ delayMs: -1 }), /delayMs must be/],
    [({ store }) => store.createStream({ onEnd: 5 } as never), /onEnd must be a function/],
    [({ store }) => store.createStream({ id: {} } as never), /id must be a string/],
    [({ store }) => store.createStream({ host: 'a~b' }), /host must be 1–64 bytes/]
  ],
  'Store.changes': [
    [({ store }) => store.changes({ alive: true } as never), /no option "alive".* it has old, live/],
    [({ store }) => store.changes({ live: 1 } as never), /live must be/]
  ],
  'Store.settled': [
    [({ store }) => store.settled({ timeout: 5 } as never), /no option "timeout".* it has peers, disk, timeoutMs, signal/],
    [({ store }) => store.settled({ timeoutMs: '5' } as never), /timeoutMs must be/],
    [({ store }) => store.settled({ peers: 0 }), /peers must be/],
    [({ store }) => store.settled({ disk: 1 } as never), /disk must be/],
    [({ store }) => store.settled(null as never), /takes an object/]
  ],
  'Store.ready': [
    [({ store }) => store.ready({ timeout: 5 } as never), /no option "timeout"/],
    [({ store }) => store.ready({ timeoutMs: '5' } as never), /timeoutMs must be/],
    [({ store }) => store.ready(5_000 as never), /takes an object/]
  ],
  'Flood.ready': [[({ flood }) => flood.ready({ timeout: 5 } as never), /no option "timeout"/]],
  'Core.ready': [[({ core }) => core.ready({ timeout: 5 } as never), /no option "timeout"/]],
  'Store.exportTo': [[({ store }) => store.exportTo(() => {}, { since: 5 } as never), /no option "since"/]],
  'Store.importFrom': [[({ store }) => store.importFrom([], { from: 5 } as never), /no option "from"/]],
  'Store.prove': [
    [({ store }) => store.prove('x', { timeout: 5 } as never), /no option "timeout".* it has timeoutMs/],
    [({ store }) => store.prove('x', { timeoutMs: NaN }), /timeoutMs must be/]
  ],
  'Store.expect': [
    [({ store }) => store.expect('a'), /cannot expect itself/],
    [({ store }) => store.expect(5 as never), /an expected host must be/]
  ],
  'Store.rekey': [[({ store }) => store.rekey('a key of sixteen bytes'), /has no key to change/]],
  'Store.close': [
    [({ store }) => store.close({ leaf: true } as never), /no option "leaf".* it has leave/],
    [({ store }) => store.close({ leave: 'yes' } as never), /leave must be true or false/]
  ],
  'Bus.emit': [
    [({ bus }) => bus.emit(5 as never), /the name of an event must be a string/],
    [({ bus }) => bus.emit('x', new Date() as never), /args\[0\] is a Date/]
  ],
  'Bus.on': [
    [({ bus }) => bus.on('x', undefined as never), /must be a function/],
    [({ bus }) => bus.on(5 as never, () => {}), /the name of an event must be a string/]
  ],
  'Bus.once': [[({ bus }) => bus.once('x', null as never), /must be a function/]],
  'Bus.onAny': [[({ bus }) => bus.onAny('x' as never), /must be a function/]],
  'Bus.settled': [[({ bus }) => bus.settled({ timeout: 5 } as never), /no option "timeout"/]],
  'Bus.createStream': [[({ bus }) => bus.createStream({ hots: 'b' } as never), /no option "hots"/]],
  'Bus.end': [[({ bus }) => bus.end({ leaf: true } as never), /no option "leaf"/]],
  'Flood.append': [[({ flood }) => flood.append(undefined as never), /message is undefined/]],
  'Flood.settled': [[({ flood }) => flood.settled({ timeout: 5 } as never), /no option "timeout"/]],
  'Flood.createStream': [[({ flood }) => flood.createStream({ hots: 'b' } as never), /no option "hots"/]],
  'Flood.close': [[({ flood }) => flood.close({ leaf: true } as never), /no option "leaf"/]],
  'Core.createStream': [[({ core }) => core.createStream(5 as never), /createStream takes an object/]],
  'Core.settled': [[({ core }) => core.settled({ timeout: 5 } as never), /no option "timeout"/]],
  'Core.prove': [[({ core }) => core.prove('x', { timeout: 5 } as never), /no option "timeout"/]],
  'Core.expect': [[({ core }) => core.expect(''), /an expected host must be/]],
  'Core.rekey': [[({ core }) => core.rekey('a key of sixteen bytes'), /has no key to change/]],
  'Core.close': [[({ core }) => core.close({ leaf: true } as never), /no option "leaf"/]],
  'Counter.increment': [
    [({ store }) => store.counter('x').increment('1' as never), /cannot count/],
    [({ store }) => store.counter('x').increment(1, { expires: 5 } as never), /no option "expires"/]
  ],
  'Counter.decrement': [[({ store }) => store.counter('x', bigint).decrement(1 as never), /cannot count/]],
  'Counter.read': [
    [({ store }) => store.counter('x').read({ peer: 1 } as never), /no option "peer"/],
    [({ store }) => store.counter('x').read({ peers: 'some' } as never), /peers must be/]
  ],
  'Counter.extend': [[({ store }) => store.counter('x').extend('soon' as never), /needs an expiry/]],
  'Register.write': [[({ store }) => store.register('x').write(undefined as never), /holds JSON/]],
  'Register.clear': [[({ store }) => store.register('x').clear({ expires: 5 } as never), /no option "expires"/]],
  'Register.read': [[({ store }) => store.register('x').read({ peers: 0 }), /peers must be/]],
  'Register.extend': [[({ store }) => store.register('x').extend(0), /needs an expiry/]],
  'Elements.add': [
    [({ store }) => store.set('x').add(5 as never), /takes strings/],
    [({ store }) => store.set('x').add('x'.repeat(256)), /takes strings/]
  ],
  'Elements.delete': [[({ store }) => store.set('x').delete({} as never), /takes strings/]],
  'Elements.clear': [[({ store }) => store.set('x').clear({ expires: 5 } as never), /no option "expires"/]],
  'Elements.read': [[({ store }) => store.set('x').read({ timeoutMs: 5 } as never), /peers must be/]],
  'Elements.extend': [[({ store }) => store.set('x').extend(undefined as never), /needs an expiry/]]
}

/** Calls that take nothing, or for which anything does. */
const easy = new Set([
  'isGossipError',
  'Store.compact',
  'Store.doubts',
  'Store.peers',
  'Store.statistics',
  'Store.now',
  'Store.forget',
  'Store.reauthorize',
  'Bus.off',
  'Bus.removeListener',
  'Bus.offAny',
  'Bus.drained',
  'Bus.doubts',
  'Bus.peers',
  'Bus.toJSON',
  'Flood.drained',
  'Flood.doubts',
  'Flood.peers',
  'Core.doubts',
  'Core.peers',
  'Core.statistics',
  'Core.forget',
  'Core.reauthorize',
  'Counter.reset',
  'Elements.has',
  'Elements.values'
])

/** Methods that are marked as internal, or private. */
const inner = new Set([
  'constructor',
  'open',
  'start',
  'collect',
  'guarded',
  'sink',
  'compareName',
  'repeatCell',
  'ownPart',
  'put',
  'writeAt',
  'expireOf',
  'isHeard',
  'noteListener',
  'keepersOf',
  'clearReplacedSoon',
  'isFilling',
  'hasCellsAside',
  'expectPeer',
  'expectByStream',
  'untilReady',
  'forgetPeer',
  'reviewPeers',
  'freeze',
  'everyone',
  'end',
  'attach',
  'expects',
  'peer',
  'checkOpen',
  'guardWrites',
  'pauseGuard',
  'emitError',
  'notify',
  'review',
  'subscriber',
  'checkName',
  'markChanged',
  'plainOf',
  'titleOf',
  'send',
  'receive',
  'add',
  'finish',
  'keep',
  'drop',
  'idOf',
  'tooManyAuthors',
  'addAt',
  'partAt',
  'take',
  'sweep',
  'writeCompaction',
  'spareCells',
  'compact',
  'checked',
  'outOfRange',
  'writeText',
  'textOf',
  'isEqual'
])

/** How many classes beside that of listeners a thing is of. */
const levels: Partial<Record<string, number>> = { Store: 3, Core: 1, Flood: 2 }

/** All that is held, and who is expected. */
function stateOf({ store, core, bus, flood }: Scene): string {
  return JSON.stringify(
    [store, core, bus, flood].map((one) => one.peers()).concat([
      store.names() as never,
      store.statistics() as never,
      core.statistics() as never,
      store.doubts() as never
    ])
  )
}

test('refuses invalid arguments with a helpful error, and changes nothing', async (t) => {
  const scene: Scene = {
    store: createStore({ host: 'a' }),
    core: createGossip({ host: 'b' }),
    bus: createBus({ host: 'c' }),
    flood: createFlood({ host: 'd' }),
    other: createStore({ host: 'e' })
  }
  scene.store.counter('calls').increment()
  const before = stateOf(scene)
  for (const [name, cases] of Object.entries(misuse)) {
    for (const [call, says] of cases) {
      const error: unknown = await Promise.resolve(scene).then(call).then(() => 'nothing was thrown', (reason: unknown) => reason)
      t.ok(isGossipError(error) && error.code === 'ERR_OPTION' && says.test(error.message), `${name}: ${String(error)}`)
    }
  }
  t.equal(stateOf(scene), before)
  t.equal(scene.store.counter('calls').increment().value, 2, 'and it goes on')
  await Promise.all([scene.store.close(), scene.core.close(), scene.bus.end(), scene.flood.close(), scene.other.close()])
})

test('has a row for every public call', async (t) => {
  const store = createStore({ host: 'a' })
  const [core, bus, flood] = [createGossip({ host: 'b' }), createBus({ host: 'c' }), createFlood({ host: 'd' })]
  const things = {
    Store: store,
    Core: core,
    Bus: bus,
    Flood: flood,
    Counter: store.counter('x'),
    Register: store.register('x'),
    Elements: store.set('x')
  }
  const calls = Object.entries(everything).filter(([name, value]) => typeof value === 'function' && !/^[A-Z]/.test(name)).map((
    [name]
  ) => name)
  for (const [type, thing] of Object.entries(things)) {
    const methods = {}
    let prototype = thing as object
    for (let i = 0; i < (levels[type] ?? 1); i += 1) {
      prototype = Object.getPrototypeOf(prototype) as object
      Object.assign(methods, Object.getOwnPropertyDescriptors(prototype))
    }
    for (const [name, { value }] of Object.entries<PropertyDescriptor>(methods)) {
      if (typeof value === 'function' && (!inner.has(name) || `${type}.${name}` in misuse)) calls.push(`${type}.${name}`)
    }
  }
  t.deepEqual(calls.filter((name) => !(name in misuse) && !easy.has(name)), [])
  await Promise.all([store.close(), core.close(), bus.end(), flood.close()])
})

test("ignores the event's arguments when close is used as a listener", async (t) => {
  const store = createStore({ host: 'a' })
  const close = store.close.bind(store) as (...args: unknown[]) => Promise<void>
  t.equal(await close('SIGTERM', 15), undefined)
  t.equal(await close(new Error('over')), undefined)
})

test('throws at the call when options are invalid or missing', async (t) => {
  const store = createStore({ host: 'α' })
  t.throws(() => createStore({ host: 'β', expct: ['γ'] } as never), /ERR_OPTION: createStore has no option "expct"/)
  t.throws(() => createStore(null as never), /ERR_OPTION: createStore takes an object/)
  t.throws(() => store.createStream({ hots: 'β' } as never), /ERR_OPTION: createStream has no option "hots"/)
  t.throws(() => store.createStream(5 as never), /ERR_OPTION/)
  t.throws(
    () => createStore({ host: 'β', pingMs: 60_000, limits: { timeoutMs: 60_000 } }),
    /ERR_OPTION: pingMs 60000 must be below timeoutMs/
  )
  await store.settled(2 as never).then(
    () => t.fail('settled'),
    (error: Error) => t.ok(error.message.startsWith('ERR_OPTION: settled takes'))
  )
})

test('warns once when a listener is added for an event that a store or core lacks', (t) => {
  const warnings = t.capture(process, 'emitWarning')
  for (const host of ['a', 'b']) createStore({ host }).on('update' as never, () => {}).on('change', () => {})
  createGossip({ host: 'c' }).once('synced' as never, () => {})
  const texts = warnings().map(({ args }) => String(args[0]))
  t.deepEqual([texts.length, /"update".*"change"/.test(texts[0] ?? ''), /"synced".*"sync"/.test(texts[1] ?? '')], [2, true, true])
  t.end()
})
