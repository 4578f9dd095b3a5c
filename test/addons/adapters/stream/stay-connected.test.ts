/**
 * Tests `stayConnected` in virtual time, through a codec of another package.
 */
import { setImmediate as turn } from 'node:timers/promises'
import json from 'pull-json-doubleline'
import pull from 'pull-stream'
import test, { type Test } from 'tape'
import { createStore, type Duplex, type Source, type Store, type StoreOptions, type StreamOptions } from '../../../../index.js'
import { meetReader } from '../../../../lib/base/far-end.js'
import { doubleline } from '../../../../addons/entries/codec.js'
import { createNode } from '../../../../addons/entries/node.js'
import { replicate, stayConnected, type StayConnectedOptions } from '../../../../addons/entries/stream.js'
import type { Connection } from '../../../../lib/transport/connection.js'
import { joined } from '../../../../addons/transports/memory-pipe.js'
import { Clock } from '../../../support/clock.js'
import { heapAfterGc } from '../../../support/gc.js'
import { slow } from '../../../support/slow.js'
import { join } from '../../../support/stores.js'
import { codeOf } from '../../../support/thrown.js'
import { warningsIn, withLossReported } from '../../../support/warnings.js'

type Bytes = Duplex<Uint8Array, Uint8Array | string>

function pipe(bytes: Bytes, stream: Duplex<unknown, unknown>): void {
  const text = pull.map((chunk: Uint8Array) => Buffer.from(chunk).toString())
  stream.sink(
    json.parse()(text((abort, cb) => {
      // The connection stands for a network, although both of its ends are in this process's memory.
      meetReader(null)
      bytes.source(abort, cb)
    }))
  )
  bytes.sink(json.stringify()(stream.source))
}

/** A client, and a server that can be absent or frozen. */
class Pair {
  readonly clock = new Clock()
  readonly client: Store
  readonly warnings: string[]
  /** The client's connections that were not destroyed. */
  readonly open = new Set<Connection>()
  server = createStore({ host: 'server', time: this.clock })
  state: 'up' | 'absent' | 'frozen' = 'up'
  dials = 0

  constructor(t: Test, options: Partial<StoreOptions> = {}) {
    this.client = createStore({ host: 'client', time: this.clock, ...options })
    this.warnings = warningsIn(t)
  }

  readonly dial = (): Connection | Promise<Connection> => {
    this.dials += 1
    if (this.state === 'absent') return Promise.reject(Object.assign(new Error('refused'), { code: 'ECONNREFUSED' }))
    const [near, far] = joined()
    if (this.state === 'up') pipe(far, this.server.createStream({ onEnd: () => {} }))
    this.open.add(near)
    return { ...near, destroy: () => void (this.open.delete(near) && near.destroy()) }
  }

  connect(options: StayConnectedOptions = {}): () => void {
    return stayConnected(this.client, this.dial, { pipe, ...options })
  }

  /** Ends the server. A new one, without data, answers once `state` is `up` again. */
  async kill(host = 'server'): Promise<void> {
    this.state = 'absent'
    void this.server.close()
    this.server = createStore({ host, time: this.clock })
    await this.pass(2_000)
  }

  async pass(ms: number): Promise<void> {
    for (let step = 0; step < 200; step += 1) {
      await turn()
      this.clock.run(ms / 200)
    }
    // A dial of the last step has not failed yet.
    await turn()
  }

  async isDone(promise: Promise<unknown>, ms: number): Promise<boolean> {
    let isDone = false
    void withLossReported(promise).then(() => (isDone = true), () => {})
    await this.pass(ms)
    return isDone
  }
}

const callsOf = (store: Store): number => store.counter('calls').value

test('ready and settled wait across redials, also for a server that returns under another name', async (t) => {
  const pair = new Pair(t)
  pair.state = 'absent'
  pair.connect()
  const ready = pair.client.ready()
  t.notOk(await pair.isDone(ready, 1_000))
  pair.state = 'up'
  // The backoff is random, and may have reached backoffMsMax.
  t.ok(await pair.isDone(ready, 40_000))
  await pair.kill('successor')
  t.notOk(pair.client.counter('calls').increment().coherent)
  const settled = pair.client.settled()
  t.notOk(await pair.isDone(settled, 1_000))
  pair.state = 'up'
  t.ok(await pair.isDone(settled, 40_000))
  t.deepEqual([await settled, callsOf(pair.server), pair.client.coherent], [['successor'], 1, true])
})

test('backs off, and warns once after eight dials, when no server answers its waits', async (t) => {
  const pair = new Pair(t)
  pair.state = 'absent'
  pair.connect()
  void pair.client.ready()
  pair.client.counter('calls').increment()
  void pair.client.settled()
  await pair.pass(100)
  t.deepEqual(pair.warnings, [])
  await pair.pass(600_000)
  t.ok(pair.dials > 8 && pair.dials < 100, `${pair.dials} dials in ten minutes`)
  t.equal(pair.warnings.length, 1)
  t.match(pair.warnings.join(), /client has no link to the server: .*refused/)
})

test('calls onBackoff instead of warning, and goes on when it throws', async (t) => {
  const pair = new Pair(t)
  const [codes, thrown]: [unknown[], unknown[]] = [[], []]
  pair.client.on('error', (error) => thrown.push(error))
  pair.state = 'absent'
  pair.connect({
    onBackoff: ({ error }) => {
      codes.push(error?.code)
      throw new Error('listener')
    }
  })
  void pair.client.ready()
  await pair.pass(120_000)
  t.deepEqual([[...new Set(codes)], codes.length, thrown.length, pair.warnings], [['ERR_RESET'], pair.dials, pair.dials, []])
})

test("warns immediately, and dials again, when the user's code fails", async (t) => {
  const fail = (_?: unknown): never => {
    throw new Error('boom')
  }
  const mistakes: [RegExp, (pair: Pair) => unknown][] = [
    [/boom/, (pair) => pair.connect({ pipe: fail })],
    [/boom/, (pair) => pair.connect({ pipe: () => Promise.resolve().then(fail) })],
    [/boom/, (pair) => stayConnected(pair.client, () => fail(pair.dials += 1))],
    [/the stream must be/, (pair) => stayConnected(pair.client, () => void (pair.dials += 1) as never)]
  ]
  for (const [expected, begin] of mistakes) {
    const pair = new Pair(t)
    begin(pair)
    await pair.pass(1)
    t.match(pair.warnings.join(), expected)
    await pair.pass(2_000)
    t.deepEqual([pair.dials > 1, pair.warnings.length], [true, 1])
  }
})

test('blames an async dial for a bug in it, and the server only for other rejections', async (t) => {
  for (const Sort of [ReferenceError, TypeError, SyntaxError, RangeError, Error]) {
    const [pair, cause] = [new Pair(t), new Sort('boom')]
    const seen = new Set<unknown>()
    const dial = (): Promise<never> => Promise.reject(cause)
    stayConnected(pair.client, dial)
    stayConnected(pair.server, dial, { onBackoff: ({ error }) => seen.add(error?.code).add(error?.cause) })
    await pair.pass(100)
    t.deepEqual(pair.warnings, [], 'it may pass, as the TypeError of a fetch does')
    await pair.pass(100_000)
    const blamed = pair.warnings.map((text) => [/function dial.*boom/.test(text), /server is running/.test(text)])
    t.deepEqual(blamed, [[Sort !== Error, Sort === Error]], Sort.name)
    t.deepEqual([...seen], ['ERR_RESET', cause])
  }
})

test('blames a missing hello only if there was none, when one connection after another closes', async (t) => {
  for (const hasHello of [true, false]) {
    const pair = new Pair(t)
    pair.client.counter('calls').increment()
    stayConnected(pair.client, () => {
      const [near, far] = joined()
      pair.clock.after(2_000, hasHello ? replicate(pair.server, far) : () => far.sink(pull.empty()))
      return near
    })
    await pair.pass(100_000)
    t.equal(callsOf(pair.server), hasHello ? 1 : 0)
    t.deepEqual(pair.warnings.map((text) => /hello|TLS|codec/.test(text)), [!hasHello])
  }
})

test('names the codec in one warning, however a connection with another codec ends', async (t) => {
  const pair = new Pair(t)
  const answers = ['not JSON\n\n', 'no end of a frame', 'cut'].map((text) => Buffer.from(text))
  stayConnected(pair.client, () => {
    const [near, far] = joined()
    const [answer, isCut] = [answers[pair.dials % 3] as Buffer, pair.dials++ % 3 === 2]
    let isSent = false
    far.sink((_, cb) => {
      if (isSent) return isCut && far.destroy()
      isSent = true
      cb(null, answer)
    })
    return near
  }, { pipe })
  await pair.pass(300_000)
  t.deepEqual([pair.dials > 9, pair.warnings.length], [true, 1])
  t.match(pair.warnings.join(), /decoded no frame.*same codec/)
})

test('blames the pipeline, and not the line, when only the server cannot decode', async (t) => {
  const pair = new Pair(t)
  pair.server.counter('calls').increment()
  stayConnected(pair.client, () => {
    const [near, far] = joined()
    // This decoder waits for the end of a frame forever.
    pipe({ source: () => {}, sink: far.sink }, pair.server.createStream({ onEnd: () => {} }))
    return near
  }, { pipe })
  await pair.pass(100_000)
  t.deepEqual(pair.warnings.map((text) => /received no hello.*same codec/.test(text) || text), [true])
})

test('blames the address after half a minute, and backs off, when the server sends nothing', async (t) => {
  for (const pingMs of [5_000, 500]) {
    const pair = new Pair(t)
    pair.state = 'frozen'
    stayConnected(createStore({ host: 'sensor', time: pair.clock, pingMs }), pair.dial, { pipe })
    await pair.pass(25_000)
    t.deepEqual(pair.warnings, [])
    await pair.pass(10_000)
    t.match(pair.warnings.join(), /sent nothing.*Check the address/)
    await pair.pass(600_000)
    t.deepEqual([pair.warnings.length, pair.dials < 50], [1, true])
  }
})

test('warns of a server that sends nothing when timeoutMs is shorter than helloMs', async (t) => {
  const pair = new Pair(t)
  pair.state = 'frozen'
  stayConnected(createStore({ host: 'sensor', time: pair.clock, pingMs: 500, limits: { timeoutMs: 3_000 } }), pair.dial, { pipe })
  await pair.pass(200_000)
  t.deepEqual(pair.warnings.map((text) => /no link.*nothing/.test(text) || text), [true])
})

test('names a failed TLS handshake and a changed cause, also after a long outage', async (t) => {
  const pair = new Pair(t)
  let code = 'ECONNREFUSED'
  stayConnected(pair.client, () => {
    if (code === 'hang') return new Promise(() => {})
    return { source: (_: unknown, cb: (end: Error) => void) => cb(Object.assign(new Error(code), { code })), sink() {} }
  }, { pipe })
  for (code of ['ECONNREFUSED', 'DEPTH_ZERO_SELF_SIGNED_CERT', 'hang']) await pair.pass(100_000)
  t.deepEqual(pair.warnings.map((text) => /ECONNREFUSED|TLS handshake|nobody answered/.exec(text)?.[0]), [
    'ECONNREFUSED',
    'TLS handshake',
    'nobody answered'
  ])
})

test('blames no codec when a carrier aborts its output with an error that has no code', async (t) => {
  const pair = new Pair(t)
  let cut = (): void => {}
  stayConnected(pair.client, async () => {
    const near = await pair.dial()
    const sink: Bytes['sink'] = (read) => {
      cut = () => read(new Error('the radio is off'), () => {})
      near.sink(read)
    }
    return { ...near, sink }
  })
  await pair.pass(1_000)
  cut()
  await pair.pass(1_000)
  t.deepEqual([pair.dials, pair.client.coherent, pair.warnings], [2, true, []])
})

test("warns of a decoder's error when the carrier passes it on to its output", async (t) => {
  const pair = new Pair(t)
  let isBroken = false
  stayConnected(pair.client, async () => {
    const near = await pair.dial()
    let output: Source<Uint8Array | string> | undefined
    const source: Bytes['source'] = (abort, cb) => {
      if (abort) output?.(abort, () => {})
      near.source(abort, cb)
    }
    const sink: Bytes['sink'] = (read) => near.sink(output = read)
    return { source, sink }
  }, {
    pipe({ source, sink }, stream) {
      const check = pull.map((bytes: Uint8Array) => {
        if (isBroken) throw new Error('a wrong checksum')
        return bytes
      })
      stream.sink(doubleline.parse()(check(source)))
      sink(doubleline.stringify()(stream.source))
    }
  })
  await pair.pass(1_000)
  isBroken = true
  pair.server.counter('calls').increment()
  await pair.pass(1_000)
  t.match(pair.warnings.join(), /stage.*a wrong checksum/)
})

test('refuses a connection that dial has returned before', async (t) => {
  const pair = new Pair(t)
  const connection = pair.dial()
  stayConnected(pair.client, () => connection, { pipe })
  await pair.pass(1_000)
  await pair.kill()
  await pair.pass(100_000)
  t.equal(pair.warnings.length, 1)
  t.match(pair.warnings.join(), /used before/)
})

test('reports a write that was unconfirmed at the stop, and no later one', async (t) => {
  for (const isBefore of [true, false]) {
    const pair = new Pair(t)
    const stop = pair.connect()
    await pair.pass(1_000)
    if (isBefore) pair.client.counter('calls').increment()
    stop()
    await pair.pass(1_000)
    if (!isBefore) pair.client.counter('calls').increment()
    await pair.isDone(pair.client.close(), 2_000)
    t.deepEqual([callsOf(pair.server), pair.warnings.filter((text) => /may be lost/.test(text)).length], [0, isBefore ? 1 : 0])
  }
})

test('reports only writes that the server may read as lost at the stop', async (t) => {
  for (const [isAbsent, name] of [[false, 'own'], [true, 'own'], [false, 'calls'], [true, 'calls']] as const) {
    const pair = new Pair(t, { authorize: () => ({ read: ({ name }) => name !== 'own' }) })
    const stop = pair.connect({ onBackoff: () => {} })
    await pair.pass(1_000)
    if (isAbsent) await pair.kill()
    pair.client.counter(name).increment()
    stop()
    await pair.pass(1_000)
    await pair.isDone(pair.client.close(), 2_000)
    t.equal(pair.warnings.filter((text) => /may be lost/.test(text)).length, name === 'own' ? 0 : 1)
  }
})

test('reports a lost write at the stop when another link to the server only receives', async (t) => {
  for (const isAbsent of [false, true]) {
    const pair = new Pair(t)
    pair.connect({ send: false, onBackoff: () => {} })
    await pair.pass(1_000)
    if (isAbsent) await pair.kill()
    const stop = pair.connect({ host: 'server', onBackoff: () => {} })
    await pair.pass(1_000)
    pair.client.counter('calls').increment()
    stop()
    await pair.pass(1_000)
    await pair.isDone(pair.client.close(), 20_000)
    t.equal(pair.warnings.filter((text) => /may be lost/.test(text)).length, 1)
  }
})

test('blames the pipeline when pipe never reads the connection', async (t) => {
  const pair = new Pair(t)
  pair.connect({ pipe: () => {} })
  await pair.pass(11_000)
  t.equal(pair.warnings.length, 1)
  t.match(pair.warnings.join(), /pipe both directions/)
})

test('shows no token or password in a warning or a timeout', async (t) => {
  const address = 'wss://ann:SECRET@example.test/sync?token=SECRET'
  const fail = (): never => {
    throw new Error(`cannot open ${address.replace(':SECRET', ':SECRET/SECRET')}`)
  }
  const mistakes: ((pair: Pair) => unknown)[] = [
    (pair) => stayConnected(pair.client, fail),
    (pair) => stayConnected(pair.client, () => Promise.resolve().then(fail)),
    (pair) => pair.connect({ pipe: fail }),
    (pair) => stayConnected(pair.client, () => new Promise(() => {}), { id: address })
  ]
  for (const begin of mistakes) {
    const pair = new Pair(t)
    begin(pair)
    pair.client.counter('calls').increment()
    const timeout = pair.client.settled({ timeoutMs: 20_000 }).catch(String)
    await pair.pass(200_000)
    await pair.isDone(pair.client.close(), 8_000)
    for (const text of [...pair.warnings, String(await timeout)]) t.match(text, /^(?!.*SECRET).*example\.test\/sync/)
    t.equal(pair.warnings.length, 2, 'the failure, and the lost write')
  }
})

test('dials without a pause when a browser is online again, but not after a stop or a close', async (t) => {
  const window = new EventTarget()
  for (const name of ['addEventListener', 'removeEventListener'] as const) {
    Reflect.set(globalThis, name, window[name].bind(window))
    t.teardown(() => Reflect.deleteProperty(globalThis, name))
  }
  for (const ending of ['stop', 'close']) {
    const pair = new Pair(t)
    pair.state = 'absent'
    const stop = pair.connect()
    await pair.pass(300_000)
    pair.state = 'up'
    window.dispatchEvent(new Event('online'))
    t.ok(await pair.isDone(pair.client.ready(), 300))
    if (ending === 'stop') stop()
    else void pair.client.close()
    await pair.pass(5_000)
    const { dials } = pair
    window.dispatchEvent(new Event('online'))
    await pair.pass(5_000)
    t.equal(pair.dials, dials)
  }
})

test('spreads the dials of 1,000 clients, and keeps no memory of repeated outages', slow, async (t) => {
  const clock = new Clock()
  const server = createStore({ host: 'server', time: clock })
  const [open, dialsBySecond] = [new Set<Connection>(), new Map<number, number>()]
  let isUp = true
  const dial = (): Connection | Promise<Connection> => {
    const second = Math.floor(clock.now() / 1_000)
    dialsBySecond.set(second, (dialsBySecond.get(second) ?? 0) + 1)
    if (!isUp) return Promise.reject(new Error('refused'))
    const [near, far] = joined()
    open.add(far)
    pipe(far, server.createStream({ onEnd: () => {} }))
    return near
  }
  const clients = Array.from({ length: 1_000 }, (_, i) => createStore({ host: `client-${i}`, time: clock }))
  for (const client of clients) stayConnected(client, dial, { pipe, onBackoff: () => {} })
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 100) await turn().then(() => clock.run(100))
  }
  const heaps: number[] = []
  for (let outage = 0; outage < 4; outage += 1) {
    await pass(11_000)
    isUp = false
    for (const connection of open) connection.destroy()
    open.clear()
    await pass(60_000)
    isUp = true
    dialsBySecond.clear()
    await pass(31_000)
    t.equal(clients.filter(({ coherent }) => coherent).length, 1_000)
    t.ok(Math.max(...dialsBySecond.values()) < 150, 'no second has a large share of the dials')
    heaps.push(heapAfterGc())
  }
  const [, second = 0, , last = Infinity] = heaps
  t.ok(last - second < 1_000_000, `the heap grew by ${last - second} bytes`)
})

test('replaces a frozen connection, and destroys every connection after close', async (t) => {
  const pair = new Pair(t)
  pair.state = 'frozen'
  pair.connect()
  await pair.pass(60_000)
  t.ok(pair.dials > 2 && pair.open.size <= 2)
  t.ok(await pair.isDone(pair.client.close(), 4_000))
  const { dials } = pair
  await pair.pass(120_000)
  t.deepEqual([pair.dials, pair.open.size], [dials, 0])
})

test('keeps a connection whose frame arrives slowly', async (t) => {
  const pair = new Pair(t)
  pair.server.register('text').write('x'.repeat(10_000))
  stayConnected(pair.client, async () => {
    const near = await pair.dial()
    let rest: Uint8Array = new Uint8Array()
    const source: Source<Uint8Array> = (abort, cb) => {
      if (abort || rest.length === 0)
        return near.source(abort, (end, bytes) => (end ? cb(end) : source(null, (rest = bytes as Uint8Array) && cb)))
      const piece = rest.subarray(0, 250)
      rest = rest.subarray(250)
      pair.clock.after(1_000, () => cb(null, piece))
    }
    return { ...near, source }
  }, { pipe })
  t.ok(await pair.isDone(pair.client.ready(), 70_000))
  t.equal(pair.dials, 1)
})

test('gives up a dial that hangs, and closes a connection that opens too late', async (t) => {
  const pair = new Pair(t)
  const signals: AbortSignal[] = []
  stayConnected(pair.client, (signal) => {
    signals.push(signal)
    return new Promise<Connection>((resolve) => pair.clock.after(11_000, () => resolve(pair.dial())))
  })
  await pair.pass(12_000)
  t.deepEqual([signals.map(({ aborted }) => aborted), pair.dials, pair.open.size], [[true, false], 1, 0])
})

test('aborts the signal of a dial after close, so that a socket behind a handshake can be closed', async (t) => {
  const pair = new Pair(t)
  const signals: AbortSignal[] = []
  stayConnected(pair.client, (signal) => (signals.push(signal), pair.dial()), { pipe })
  await pair.pass(30_000)
  t.deepEqual(signals.map(({ aborted }) => aborted), [false])
  t.ok(await pair.isDone(pair.client.close(), 2_000))
  await pair.pass(2_000)
  t.deepEqual(signals.map(({ aborted }) => aborted), [true])
})

test('close dials once more for a write, also beside a node or before the first dial', async (t) => {
  for (const way of ['store', 'node', 'at once']) {
    const pair = new Pair(t)
    const options = { host: 'client', time: pair.clock, limits: { backoffMsMin: 2e9, backoffMsMax: 2e9 } }
    const node = way === 'node' ? createNode(options) : null
    const store = node?.store ?? createStore(options)
    stayConnected(store, pair.dial, { pipe })
    if (way !== 'at once') {
      await pair.pass(1_000)
      await pair.kill()
      pair.state = 'up'
    }
    store.counter('calls').increment()
    t.ok(await pair.isDone(node === null ? store.close() : node.close(), 2_000))
    t.deepEqual([callsOf(pair.server), pair.warnings], [1, []], way)
  }
})

test('close reports a lost write, whether or not the id is the name of the peer', async (t) => {
  for (const id of [undefined, 'server']) {
    for (const state of ['never met', 'gone', 'frozen']) {
      const pair = new Pair(t)
      const frozen = createStore({ host: 'server', time: pair.clock })
      let isFrozen = false
      if (state === 'never met') pair.state = 'absent'
      stayConnected(
        pair.client,
        state !== 'frozen' ? pair.dial : () => {
          const [near, far] = joined()
          pipe(
            { ...far, source: (abort, cb) => far.source(abort, (...answer) => isFrozen || cb(...answer)) },
            frozen.createStream()
          )
          return near
        },
        { id, pipe }
      )
      await pair.pass(1_000)
      if (state === 'gone') await pair.kill()
      isFrozen = true
      pair.client.counter('calls').increment()
      t.ok(await pair.isDone(pair.client.close(), 70_000))
      t.match(pair.warnings.join(), /closed before peer "(the )?server" confirmed/, `${id}, ${state}`)
    }
  }
})

test('stops expecting a peer when its last link is stopped', async (t) => {
  const pair = new Pair(t)
  const [first, second] = [pair.connect(), pair.connect()]
  await pair.pass(1_000)
  await pair.kill()
  first()
  first()
  t.deepEqual(pair.client.doubts().map(({ host }) => host), ['server'])
  second()
  const { dials } = pair
  await pair.pass(120_000)
  t.deepEqual([pair.client.coherent, pair.dials, pair.open.size], [true, dials, 0])
})

test('goes on expecting a peer after the stop when a stream of its own has an id or a host', async (t) => {
  for (const options of [{ id: 'cable' }, { host: 'server' }]) {
    for (const isLinkFirst of [true, false]) {
      const pair = new Pair(t)
      const { client } = pair
      const plug = (given: StreamOptions): void => join(client.createStream(given), pair.server.createStream())
      if (!isLinkFirst) plug(options)
      await pair.pass(100)
      const stop = pair.connect()
      await pair.pass(100)
      if (isLinkFirst) plug(options)
      await pair.pass(100)
      stop()
      await pair.kill('successor')
      t.deepEqual(client.doubts().map(({ host }) => host), ['server'])
      plug({ id: 'cable' })
      await pair.pass(100)
      t.equal(client.coherent, 'id' in options, 'only the id passes to another host')
    }
  }
})

test('passes the options of a stream on, and uses the built-in codec without pipe', async (t) => {
  const pair = new Pair(t)
  const dial = (): Connection => {
    const [near, far] = joined()
    replicate(pair.server, far, { onEnd: () => {} })
    return near
  }
  const stop = stayConnected(pair.client, dial, { host: 'other' })
  t.notOk(await pair.isDone(pair.client.ready({ timeoutMs: 500 }), 1_000))
  t.match(pair.warnings.splice(0).join(), /no link to other/)
  stop()
  stayConnected(pair.client, dial, { send: false })
  for (const store of [pair.client, pair.server]) store.counter('calls').increment()
  t.ok(await pair.isDone(pair.client.ready().then(() => pair.client.close()), 3_000))
  t.deepEqual([callsOf(pair.client), callsOf(pair.server), pair.warnings], [2, 1, []])
})

test('refuses wrong arguments and a closed store, and dials nothing then', async (t) => {
  const pair = new Pair(t)
  const codeFor = (...args: unknown[]): unknown => {
    try {
      return stayConnected(...args as Parameters<typeof stayConnected>)
    } catch (error) {
      return codeOf(error)
    }
  }
  const wrong = [[undefined, pair.dial], [pair.client, joined()[0]], [pair.client, pair.dial, { onEnd() {} }]]
  t.deepEqual(wrong.map((args) => codeFor(...args)), wrong.map(() => 'ERR_OPTION'))
  await pair.isDone(pair.client.close(), 1_000)
  t.deepEqual([codeFor(pair.client, pair.dial), pair.dials], ['ERR_CLOSED', 0])
})
