/**
 * Tests the rule by which failed connections become warnings, for streams, rooms, `replicate` and
 * nodes.
 */
import published from 'pull-json-doubleline'
import pull from 'pull-stream'
import test from 'tape'
import { createStore, link, type Duplex, type StoreOptions } from '../../../../index.js'
import { replicate } from '../../../../addons/entries/stream.js'
import { createRooms } from '../../../../addons/entries/rooms.js'
import { broken } from '../../../../lib/transport/connection.js'
import { memory } from '../../../../addons/transports/memory.js'
import { Clock } from '../../../support/clock.js'
import { listening, nodeOf, until } from '../../../support/nodes.js'
import { warningsOf } from '../../../support/process-warnings.js'
import { scratchFolder } from '../../../support/scratch.js'
import { FakePeer, join, storeAt } from '../../../support/stores.js'

const key = 'sixteen bytes or more'
const nodeError = (code: string): Error => Object.assign(new Error(`connect ${code}`), { code })

function codesOf(warnings: string[]): string[] {
  return warnings.map((text) => /ERR_[A-Z]+/.exec(text)?.[0] ?? text)
}

function fail(stream: Duplex<unknown, unknown>, error: unknown): void {
  stream.sink(pull.error(error as Error))
}

/** The options of two hosts that do not fit together, and what the warning of each must name. */
const mismatches: [what: string, a: Partial<StoreOptions>, b: Partial<StoreOptions>, named: RegExp][] = [
  ['equal names', { host: 'same' }, { host: 'same' }, /ERR_SELF.*"same".*option host/],
  ['different nets', { net: 'shop' }, {}, /ERR_NET.*"shop".*same options net/],
  ['different keys', { key }, { key: `${key}!` }, /same option key/],
  ['a key at one end', { key }, {}, /ERR_KEY.*same option key/],
  ['no rights', { authorize: () => false }, {}, /authorize/]
]

for (const [what, a, b, named] of mismatches) {
  test(`warns once at each end when streams meet with ${what}`, (t) => {
    const [clock, warnings] = [new Clock(), warningsOf(t)]
    const [alpha, beta] = [storeAt(clock, 'alpha', a), storeAt(clock, 'beta', b)]
    for (let i = 0; i < 3; i += 1) {
      join(alpha.createStream('b'), beta.createStream('a'))
      clock.run(100)
    }
    t.equal(warnings.length, 2)
    for (const warning of warnings) t.match(warning, named)
    t.end()
  })

  test(`warns once at each end when nodes meet with ${what}`, async (t) => {
    const warnings = warningsOf(t)
    const common = { transports: { memory: memory() }, limits: { backoffMsMin: 1, backoffMsMax: 2 } }
    const hub = nodeOf(t, a.host ?? 'hub', { ...common, ...a, listen: 'memory://hub' })
    await listening(hub)
    let refusals = 0
    hub.on('refusal', () => refusals += 1)
    nodeOf(t, b.host ?? 'other', { ...common, ...b, connect: 'memory://hub' })
    await until('it has dialled often', () => refusals > 3)
    t.equal(warnings.length, 2)
    for (const warning of warnings) t.match(warning, named)
  })
}

test('warns once for each host when streams, rooms or replicate dial twice, and no server listens', async (t) => {
  const warnings = warningsOf(t)
  const [store, other] = [createStore({ host: 'a' }), createStore({ host: 'b' })]
  const rooms = await createRooms({ host: 'c', journal: scratchFolder() })
  const carrier = () => ({ source: pull.error(nodeError('ECONNREFUSED')), sink: pull.onEnd(() => {}) })
  for (let i = 0; i < 2; i += 1) {
    fail(store.createStream(), broken(nodeError('ECONNREFUSED')))
    fail(store.createStream(), nodeError('ECONNREFUSED'))
    replicate(store, carrier())
    replicate(other, carrier())
    fail(rooms.createStream({ want: true }), broken(nodeError('ECONNREFUSED')))
    replicate(rooms, carrier(), { want: true })
  }
  t.deepEqual(warnings.map((text) => /"(.)".*ECONNREFUSED.*server is running.*onEnd/.exec(text)?.[1]), ['a', 'b', 'c'])
  await Promise.all([store.close(), other.close(), rooms.close()])
})

test('warns once of each cause when the streams of rooms fail, unless an error listener gets it', async (t) => {
  const warnings = warningsOf(t)
  const rooms = await createRooms({ host: 'pub', journal: scratchFolder() })
  const visit = (frame: unknown): void => rooms.createStream({ allow: true }).sink(pull.values([frame]))
  for (let i = 0; i < 3; i += 1) for (const frame of [{ v: 1 }, Buffer.from('{}')]) visit(frame)
  t.deepEqual(codesOf(warnings), ['ERR_HELLO', 'ERR_FRAME'])
  t.match(warnings[0] ?? '', /createRooms at both ends/)
  const errors: string[] = []
  rooms.on('error', (error) => errors.push(String(error)))
  visit({ b: 'full' })
  t.deepEqual([codesOf(errors), warnings.length], [['ERR_BYE'], 2])
  await rooms.close()
})

test('tells both ends to pipe both directions when only one is piped', (t) => {
  const [clock, warnings] = [new Clock(), warningsOf(t)]
  const [alpha, beta] = [storeAt(clock, 'alpha').createStream(), storeAt(clock, 'beta').createStream()]
  beta.sink(alpha.source)
  clock.run(11_000)
  t.deepEqual(codesOf(warnings), ['ERR_HELLO', 'ERR_BYE'])
  for (const warning of warnings) t.match(warning, /both directions.*same codec/)
  t.end()
})

test('warns when link joins stores that do not fit', (t) => {
  const [clock, warnings] = [new Clock(), warningsOf(t)]
  link(storeAt(clock, 'alpha', { net: 'shop' }), storeAt(clock, 'beta'))
  clock.run(100)
  t.deepEqual(codesOf(warnings), ['ERR_NET', 'ERR_NET'])
  t.end()
})

test('quotes the error of a stage that fails, before or after the stream', (t) => {
  const [clock, warnings] = [new Clock(), warningsOf(t)]
  fail(storeAt(clock, 'a').createStream(), new Error('Unknown token 28'))
  storeAt(clock, 'b').createStream().source(new TypeError('encode is not a function'), () => {})
  t.deepEqual(warnings.map((text) => /(Unknown token 28|encode is not a function).*codec/.test(text)), [true, true])
  t.end()
})

const hello = { v: 1, h: 'peer', i: '1', x: 'nothing' }

/** What a stream reads through another package's decoder, and whether the codec is to blame. */
const inputs: [what: string, read: (stream: Duplex<unknown, unknown>) => void, isMismatch: boolean][] = [
  ['a health check ends pull-length-prefixed', (stream) => fail(stream, new Error('stream ended with:0 but wanted:1')), false],
  ['a cut ends pull-length-prefixed', (stream) => {
    new FakePeer(stream as never).say(hello).stop(new Error('stream ended with:5 but wanted:80'))
  }, false],
  ['a cut ends muxrpc', (stream) => {
    new FakePeer(stream as never).say(hello).stop(new Error('unexpected end of parent stream'))
  }, false],
  ['pull-length-prefixed reads no frame', (stream) => fail(stream, new Error('stream ended with:80 but wanted:123')), true],
  ['a cut ends pull-json-doubleline', (stream) => {
    stream.sink(published.parse()(pull.values([`${JSON.stringify(hello)}\n\n{"a":`])))
  }, false],
  ['JSON.parse gets two frames in one chunk', (stream) => {
    stream.sink(pull.map((text: string): unknown => JSON.parse(text))(pull.values([JSON.stringify(hello), '{"a":{}}{"a":{}}'])))
  }, true],
  ['pull-json-doubleline reads no frame', (stream) => stream.sink(published.parse()(pull.values(['\u0001?']))), true],
  ['a decoder fails after the hello', (stream) => void new FakePeer(stream as never).say(hello).stop(new Error('too long')), true]
]

for (const [what, read, isMismatch] of inputs) {
  test(`${isMismatch ? 'warns' : 'does not warn'} about the codec when ${what}`, (t) => {
    const [clock, warnings] = [new Clock(), warningsOf(t)]
    read(storeAt(clock, 'server').createStream())
    clock.run(100)
    t.deepEqual(warnings.map((text) => text.includes('same codec')), isMismatch ? [true] : [])
    t.end()
  })
}

test('does not warn when the caller gets the error or aborts, or a visitor drops its connection', (t) => {
  const [clock, warnings] = [new Clock(), warningsOf(t)]
  const refused = (): Error => broken(nodeError('ECONNREFUSED'))
  fail(storeAt(clock, 'a').createStream({ onEnd() {} }), refused())
  const listened = storeAt(clock, 'b').on('error', () => {})
  fail(listened.createStream(), refused())
  replicate(listened, { source: pull.error(refused()), sink: pull.onEnd(() => {}) })
  fail(storeAt(clock, 'c').createStream(), broken(nodeError('ECONNRESET')))
  // Other packages, such as stream-to-pull-stream, pass Node's error on as it is.
  for (const code of ['ECONNRESET', 'EPIPE']) fail(storeAt(clock, 'd').createStream(), nodeError(code))
  for (const abort of [true, new Error('enough'), AbortSignal.abort().reason as Error] as const) {
    storeAt(clock, 'e').createStream().source(abort, () => {})
  }
  storeAt(clock, 'f').createStream().sink(pull.empty())
  new FakePeer(storeAt(clock, 'g').createStream()).hello()
  clock.run(100_000)
  t.deepEqual(warnings, [])
  t.end()
})

test('warns in spite of an error listener when the failure comes after the hello, because that listener does not get it', (t) => {
  const [clock, warnings] = [new Clock(), warningsOf(t)]
  new FakePeer(storeAt(clock, 'a').on('error', (error) => t.fail(String(error))).createStream()).hello().say({ b: 'right' })
  clock.run(100)
  t.match(warnings.join(), /ERR_BYE.*"hand".*authorize/)
  t.end()
})

test('warns only a few times, in single short lines, whatever strangers send', (t) => {
  const [clock, warnings] = [new Clock(), warningsOf(t)]
  const store = storeAt(clock, 'server')
  const visit = (): FakePeer => new FakePeer(store.createStream())
  const forged = '\n\r\u001b[2J\u0085\u2028\u202e'
  for (let i = 0; i < 100; i += 1) {
    visit().say({ b: `${forged}${i}` })
    visit().hello(`host ${i}`, { net: `${forged}${i}` })
    visit().say({ v: `${forged}${i}`.repeat(1_000) })
    // A multiplexer passes on the error that its peer has sent.
    fail(store.createStream(), { code: `E${i}`, name: `E${i}`, message: forged.repeat(1_000) })
    fail(store.createStream(), i + 1)
    clock.run(20_000)
  }
  t.deepEqual(codesOf(warnings).sort(), ['ERR_BYE', 'ERR_NET', 'ERR_RESET', 'ERR_VERSION'])
  for (const warning of warnings) t.match(warning, /^[ -~…]{1,700}$/)
  t.end()
})

test('warns of a missing server only after some dials, and not at all when a node dials itself', async (t) => {
  const warnings = warningsOf(t)
  const common = { transports: { memory: memory() }, limits: { backoffMsMin: 1, backoffMsMax: 2 } }
  const own = nodeOf(t, 'own', { ...common, listen: 'memory://own' })
  await listening(own)
  own.connect('memory://own')
  let dials = 0
  const lost = { listen: () => Promise.reject(new Error('unused')), connect: refuse }
  function refuse(): Promise<never> {
    dials += 1
    if (dials <= 8) t.deepEqual(warnings, [])
    return Promise.reject(nodeError('ECONNREFUSED'))
  }
  nodeOf(t, 'lost', { ...common, transports: { lost }, connect: 'lost://nobody' })
  await until('it has dialled often', () => dials > 12)
  t.deepEqual(warnings.map((text) => /^lost .*lost:\/\/nobody.*ECONNREFUSED.*backoff/.test(text)), [true])
})

test('keeps the password and the query of an address out of warnings, errors and timeouts', async (t) => {
  const [warnings, inner] = [warningsOf(t), memory()]
  const hub = nodeOf(t, 'hub', { transports: { memory: inner }, listen: 'memory://hub', authorize: () => false })
  await listening(hub.on('refused', () => {}))
  const own = { ...inner, connect: (_: string, signal: AbortSignal) => inner.connect('memory://hub', signal) }
  const addresses = ['own://ann:SECRET@hub/gossip?invitation=SECRET&b=SECRET', `own://ann:${'SECRET'.repeat(20)}@hub/gossip`]
  for (const [i, connect] of addresses.entries()) {
    const node = nodeOf(t, 'guest', { transports: { own }, connect, key })
    await until('it warns', () => warnings.length > i)
    const timeout = await node.ready({ timeoutMs: 1 }).then(String, String)
    for (const text of [warnings[i] ?? '', timeout]) t.match(text, /^(?!.*SECRET).*own:\/\/hub\/gossip: ERR_/)
  }
})
