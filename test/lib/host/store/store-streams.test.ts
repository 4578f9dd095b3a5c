/**
 * Tests the streams of a store: their options, limits and ends, and the peers that they refuse.
 */
import test from 'tape'
import { link, type Store, type StreamOptions } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { codeOf, FakePeer, join, storeAt, storesAt } from '../../../support/stores.js'
import { refuses } from '../../../support/thrown.js'

test('refuses invalid options, and creates no stream', (t) => {
  const store = storeAt(new Clock(), 'α', { limits: { peersMax: 1 } })
  const wrong: StreamOptions[] = [{ host: '' }, { host: 'a~' }, { delayMs: -1 }, { delayMs: NaN }, { delayMs: Infinity }]
  for (const options of wrong) refuses(t, () => store.createStream(options), 'ERR_OPTION', JSON.stringify(options))
  refuses(t, () => store.createStream({ delayMs: '5' as unknown as number }), 'ERR_OPTION', 'a string')
  t.ok(store.createStream({ delayMs: 0 }), 'there is room still')
  t.end()
})

test('expects a peer by default when an id or a host is set', (t) => {
  const cases: [StreamOptions | string | undefined, boolean][] = [
    [undefined, false],
    [{}, false],
    ['label', true],
    [{ id: 'label' }, true],
    [{ host: 'β' }, true],
    [{ expected: true }, true],
    [{ id: 'label', expected: false }, false],
    [{ host: 'β', expected: false }, false],
    [{ send: false }, false]
  ]
  for (const [options, expected] of cases) {
    const clock = new Clock()
    const [a, b] = storesAt(clock, 'α', 'β')
    const stream = options === undefined ? a.createStream() : a.createStream(options)
    const isNamed = expected && (typeof options === 'string' || (options?.id ?? options?.host) !== undefined)
    t.equal(
      a.coherent,
      !isNamed,
      `${JSON.stringify(options) ?? 'nothing'}: a peer with an id or a name is waited for immediately`
    )
    join(stream, b.createStream())
    clock.run(500)
    t.ok(a.coherent)
    stream.source(true, () => {})
    t.equal(a.coherent, !expected, 'and one that was met is waited for when it is gone')
    t.equal(a.peers().length, expected ? 1 : 0)
  }
  t.end()
})

test('refuses another host on a stream for one host', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  const ends: string[] = []
  join(
    a.createStream({ host: 'γ', onEnd: (error) => ends.push(codeOf(error)) }),
    b.createStream({ onEnd: (error) => ends.push(codeOf(error)) })
  )
  clock.run(2_000)
  t.deepEqual(ends, ['ERR_HELLO', 'ERR_BYE'])
  t.equal(b.statistics().cells, 0)
  t.deepEqual(a.doubts().map(({ host, why }) => [host, why]), [['γ', 'disconnected']])
  t.end()
})

test('allows peersMax streams, and one more after one has ended', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α', { limits: { peersMax: 2 } })
  store.createStream()
  const hand = new FakePeer(store.createStream()).hello()
  refuses(t, () => store.createStream(), 'ERR_PEERS', 'one above')
  clock.run(100)
  hand.stop()
  clock.run(100)
  t.ok(store.createStream())
  refuses(t, () => store.createStream(), 'ERR_PEERS', 'full again')
  t.end()
})

test('calls onEnd once, with null after a normal end, or else with the error', (t) => {
  const broken = new Error('broken')
  const cases: [string, (a: Store, b: Store, cut: () => void) => void, string, string][] = [
    ['the stream was aborted', (_a, _b, cut) => cut(), 'null', 'null'],
    ['our store was closed', (a) => void a.close(), 'null', 'null'],
    ['the other was closed', (_a, b) => void b.close(), 'null', 'null']
  ]
  for (const [name, act, ours, theirs] of cases) {
    const clock = new Clock()
    const [a, b] = storesAt(clock, 'α', 'β')
    const ends: Record<string, string[]> = { a: [], b: [] }
    const left = a.createStream({ onEnd: (error) => ends.a?.push(codeOf(error)) })
    join(left, b.createStream({ onEnd: (error) => ends.b?.push(codeOf(error)) }))
    clock.run(500)
    act(a, b, () => left.source(true, () => {}))
    clock.run(5_000)
    t.deepEqual(ends, { a: [ours], b: [theirs] }, name)
  }
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  const ends: (Error | null)[] = []
  const left = a.createStream({ onEnd: (error) => ends.push(error) })
  join(left, b.createStream({ onEnd: (error) => ends.push(error) }))
  clock.run(500)
  left.source(broken, () => {})
  clock.run(5_000)
  t.deepEqual(ends, [broken, null], 'an abort with an error tells it here; at the other end the connection just ended')
  t.end()
})

test('emits an exception of onEnd as error', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  const told: string[] = []
  store.on('error', (error) => told.push(String(error)))
  new FakePeer(store.createStream({
    onEnd: () => {
      throw new Error('mine')
    }
  })).hello().stop()
  clock.run(100)
  t.deepEqual(told, ['Error: mine'])
  t.end()
})

test('ends a stream to its own store with ERR_SELF', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  const ends: string[] = []
  const onEnd = (error: Error | null): void => {
    ends.push(codeOf(error))
  }
  const stream = store.createStream({ onEnd })
  stream.sink(stream.source)
  clock.run(5_000)
  t.deepEqual(ends, ['ERR_SELF'], 'one stream led back to itself')
  ends.length = 0
  join(store.createStream({ onEnd }), store.createStream({ onEnd }))
  clock.run(5_000)
  t.deepEqual(ends, ['ERR_SELF', 'ERR_SELF'], 'two streams of one store')
  t.equal(store.statistics().peers, 0)
  t.end()
})

test('refuses a store with the same name', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'α')
  const ends: string[] = []
  b.counter('n').increment()
  join(
    a.createStream({ onEnd: (error) => ends.push(codeOf(error)) }),
    b.createStream({ onEnd: (error) => ends.push(codeOf(error)) })
  )
  clock.run(5_000)
  t.deepEqual(ends, ['ERR_SELF', 'ERR_SELF'])
  t.equal(a.statistics().cells, 0, 'and nothing was told')
  t.end()
})

test('ends with ERR_NET at both ends, and sends no data, when the networks differ', (t) => {
  for (const [ours, theirs] of [['x', 'y'], ['x', undefined], [undefined, 'y']] as const) {
    const clock = new Clock()
    const a = storeAt(clock, 'α', ours === undefined ? {} : { net: ours })
    const b = storeAt(clock, 'β', theirs === undefined ? {} : { net: theirs })
    const ends: string[] = []
    b.counter('n').increment()
    join(
      a.createStream({ onEnd: (error) => ends.push(codeOf(error)) }),
      b.createStream({ onEnd: (error) => ends.push(codeOf(error)) })
    )
    clock.run(5_000)
    t.deepEqual(ends, ['ERR_NET', 'ERR_NET'], `${String(ours)} and ${String(theirs)}`)
    t.equal(a.statistics().cells, 0)
  }
  const clock = new Clock()
  const a = storeAt(clock, 'α', { net: 'x' })
  const b = storeAt(clock, 'β', { net: 'x' })
  link(a, b)
  clock.run(500)
  t.ok(a.coherent, 'and those of one network are joined')
  t.end()
})

test('replicates one way between a send-only and a receive-only stream', (t) => {
  for (const [options, flows, back] of [[{ send: false }, 0, 1], [{ receive: false }, 1, 0]] as const) {
    const clock = new Clock()
    const [a, b] = storesAt(clock, 'α', 'β')
    a.counter('a').increment()
    b.counter('b').increment()
    join(a.createStream({ id: 'b', ...options }), b.createStream('a'))
    clock.run(500)
    a.counter('a').increment()
    b.counter('b').increment()
    clock.run(500)
    t.equal(b.counter('a').value, 2 * flows, `${JSON.stringify(options)}: what a wrote`)
    t.equal(a.counter('b').value, 2 * back, 'what b wrote')
    t.ok(a.coherent && b.coherent, 'coherence asks only for the direction that flows')
    t.equal(a.statistics().sentChanges, 2 * flows)
    t.equal(b.statistics().sentChanges, 2 * back)
    t.ok([...a.peers(), ...b.peers()].every(({ lag, synced }) => lag === 0 && synced), 'and nothing is owed')
  }
  t.end()
})

test('syncs two receive-only streams without sending changes', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  a.counter('a').increment()
  join(a.createStream({ id: 'b', send: false }), b.createStream({ id: 'a', send: false }))
  clock.run(500)
  t.ok(a.coherent && b.coherent)
  t.equal(b.counter('a').value, 0)
  t.end()
})

test('does not send a change that is superseded within delayMs', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  join(a.createStream({ delayMs: 100 }), b.createStream())
  clock.run(1_000)
  const before = a.statistics().sentChanges
  for (let i = 0; i < 50; i += 1) {
    a.counter('n').increment()
    clock.run(1)
  }
  t.equal(b.counter('n').value, 0, 'nothing yet')
  clock.run(49)
  t.equal(b.counter('n').value, 0, 'nor a moment before the delay is over')
  clock.run(2)
  t.equal(b.counter('n').value, 50, 'then all of it')
  t.equal(a.statistics().sentChanges - before, 1, 'in one change')
  a.counter('n').increment()
  clock.run(99)
  t.equal(b.counter('n').value, 50, 'and the next waits anew')
  clock.run(2)
  t.equal(b.counter('n').value, 51)
  t.end()
})

test('is not coherent from createStream(id) on, until it has the data of that peer', (t) => {
  const clock = new Clock()
  const [edge, hub] = storesAt(clock, 'edge', 'hub')
  const events: unknown[] = []
  edge.on('incoherent', (doubts) => events.push(doubts.map(({ host, why }) => `${host} ${why}`).join()))
  edge.on('coherent', () => events.push(edge.counter('calls').value))
  hub.counter('calls').increment(7)
  const stream = edge.createStream('server')
  clock.run(500)
  t.deepEqual(edge.counter('calls').read(), { coherent: false, value: 0 })
  join(stream, hub.createStream())
  clock.run(500)
  t.deepEqual([events, edge.doubts()], [['server disconnected', 7], []])
  t.end()
})

test('stays incoherent when its first stream fails, until a peer answers or the id is forgotten', (t) => {
  for (const cure of ['the same id', 'another id', 'forget']) {
    const clock = new Clock()
    const [edge, hub] = storesAt(clock, 'edge', 'hub')
    edge.createStream('server', { onEnd() {} }).sink((_, cb) => cb(true))
    clock.run(500)
    t.notOk(edge.coherent)
    if (cure === 'forget') edge.forget('server')
    else join(edge.createStream(cure === 'the same id' ? 'server' : 'spare'), hub.createStream())
    clock.run(500)
    t.deepEqual([edge.coherent, edge.doubts()], [true, []], cure)
  }
  t.end()
})

test('is coherent again when a stream with an id ends unanswered beside a peer, as a health check does', (t) => {
  const clock = new Clock()
  const [server, peer] = storesAt(clock, 'server', 'peer')
  join(server.createStream('port 1'), peer.createStream())
  clock.run(500)
  const check = server.createStream('port 2', { onEnd() {} })
  t.notOk(server.coherent)
  check.sink((_, cb) => cb(true))
  clock.run(500)
  t.ok(server.coherent)
  t.end()
})
