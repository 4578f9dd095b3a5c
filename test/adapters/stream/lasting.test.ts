/**
 * Tests the carriers that outlive a session: a port, and a Protomux.
 */
import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import { setImmediate as turn } from 'node:timers/promises'
import { MessageChannel, type MessagePort } from 'node:worker_threads'
import test, { type Test } from 'tape'
import { createStore, type CoreOptions, type Duplex, type Linkable, type Store, type StreamOptions } from '../../../index.js'
import { connectionOf, replicate, type AnyStream, type ReplicateOptions } from '../../../lib/adapters/stream/index.js'
import { Clock } from '../../support/clock.js'
import { soon } from '../../support/loopback.js'
import { codeOf, refuses } from '../../support/thrown.js'
import { Mux } from './stand-ins.js'

/** A host with a clock of its own. While that clock stands still, the host is as silent as a busy one. */
class Host {
  readonly clock = new Clock()
  readonly store: Store
  /** How each session ended. */
  readonly ends: (string | null)[] = []

  constructor(t: Test, host: string, options: Partial<CoreOptions> = {}) {
    this.store = createStore({ host, time: this.clock, ...options })
    t.teardown(() => {
      void this.store.close()
      this.clock.run(5_000)
    })
  }

  get calls(): number {
    return this.store.counter('calls').value
  }

  call(): void {
    this.store.counter('calls').increment()
  }

  join(carrier: AnyStream, options: ReplicateOptions = {}): () => void {
    return replicate(this.store, carrier, { ...options, onEnd: (error) => this.ends.push(error === null ? null : codeOf(error)) })
  }
}

/** Lets `ms` pass at these hosts, and carries their messages meanwhile. */
async function pass(ms: number, ...hosts: Host[]): Promise<void> {
  const steps = 40
  for (let i = 0; i < steps; i += 1) {
    for (const { clock } of hosts) clock.run(ms / steps)
    await turn()
  }
}

function ports(t: Test): [MessagePort, MessagePort] {
  const { port1, port2 } = new MessageChannel()
  t.teardown(() => port1.close())
  return [port1, port2]
}

const lasting: Record<string, (t: Test) => [AnyStream, AnyStream]> = { 'a port': ports, 'a Protomux': () => Mux.pair() }

for (const [kind, make] of Object.entries(lasting)) {
  test(`replicates again when the peer was busy for longer than timeoutMs, over ${kind}`, async (t) => {
    const [alpha, beta, ends] = [new Host(t, 'alpha'), new Host(t, 'beta'), make(t)]
    alpha.join(ends[0], { id: 'beta' })
    beta.join(ends[1])
    for (const round of [1, 2, 3]) {
      await pass(1_000, alpha, beta)
      await pass(200_000, alpha)
      t.notOk(alpha.store.coherent)
      for (const host of [alpha, beta]) host.call()
      await pass(40_000, alpha, beta)
      t.deepEqual([alpha.calls, beta.calls, alpha.store.coherent], [2 * round, 2 * round, true])
    }
    t.deepEqual([alpha.ends[0], beta.ends[0]], ['ERR_TIMEOUT', 'ERR_BYE'])
  })

  test(`replicates when the peer begins long after helloMs, over ${kind}`, async (t) => {
    const [alpha, beta, ends] = [new Host(t, 'alpha'), new Host(t, 'beta'), make(t)]
    alpha.join(ends[0])
    alpha.call()
    await pass(200_000, alpha)
    t.deepEqual(alpha.ends, ['ERR_HELLO'], 'one word, and no further tries')
    beta.join(ends[1])
    await pass(2_000, alpha, beta)
    t.equal(beta.calls, 1)
  })
}

test('replicates over a port again when a store ends its sessions, and stays open', async (t) => {
  const [alpha, beta, ends] = [new Host(t, 'alpha'), new Host(t, 'beta'), ports(t)]
  // A store does that when its journal can be written again.
  const streams: Duplex<unknown, unknown>[] = []
  const createStream = (options: StreamOptions) => (streams[0] = alpha.store.createStream(options))
  replicate({ host: 'alpha', core: alpha.store.core, createStream } as Linkable, ends[0])
  beta.join(ends[1])
  await pass(1_000, alpha, beta)
  streams[0]?.source(true, () => {})
  alpha.call()
  await pass(4_000, alpha, beta)
  t.deepEqual([beta.ends, beta.calls], [[null], 1])
})

test('closes a port that waits for a busy peer when the store closes, or the replication is stopped', async (t) => {
  for (const isStopped of [false, true]) {
    const [alpha, [near, far]] = [new Host(t, 'alpha'), ports(t)]
    const stop = alpha.join(near)
    await pass(20_000, alpha)
    const closed = once(far.on('message', () => {}), 'close')
    if (isStopped) stop()
    else void alpha.store.close()
    await soon(closed)
    t.deepEqual(alpha.ends, ['ERR_HELLO'])
  }
})

test('closes a port when the hosts do not fit', async (t) => {
  for (const [options, net, code] of [[{ host: 'gamma' }, undefined, 'ERR_HELLO'], [{}, 'other', 'ERR_NET']] as const) {
    const [alpha, beta, ends] = [new Host(t, 'alpha'), new Host(t, 'beta', { net }), ports(t)]
    const closed = once(ends[0], 'close')
    alpha.join(ends[0], options)
    beta.join(ends[1])
    await pass(1_000, alpha, beta)
    await soon(closed)
    t.deepEqual(alpha.ends, [code])
  }
})

test('warns when a port is lost to an error, and the caller has no onEnd', async (t) => {
  const [alpha, beta, ends] = [new Host(t, 'alpha'), new Host(t, 'beta', { net: 'other' }), ports(t)]
  const warning = once(process, 'warning')
  replicate(alpha.store, ends[0])
  beta.join(ends[1])
  t.match(String(await soon(warning)), /"alpha".*ERR_NET/)
})

test('tries again with backoff while the peer refuses, over a Protomux', async (t) => {
  let isAllowed = false
  const [alpha, beta, ends] = [new Host(t, 'alpha'), new Host(t, 'beta', { authorize: () => isAllowed }), Mux.pair()]
  alpha.join(ends[0])
  beta.join(ends[1])
  alpha.call()
  for (let i = 0; i < 60; i += 1) await pass(1_000, alpha, beta)
  t.ok(beta.ends.length > 2 && beta.ends.length < 60, `${beta.ends.length} sessions in a minute`)
  t.deepEqual([beta.ends[0], beta.calls], ['ERR_RIGHT', 0])
  isAllowed = true
  await pass(40_000, alpha, beta)
  t.equal(beta.calls, 1)
})

test('replicates once a stream is free when the store had peersMax, over a Protomux', async (t) => {
  const [alpha, beta, ends] = [new Host(t, 'alpha', { limits: { peersMax: 1 } }), new Host(t, 'beta'), Mux.pair()]
  const other = alpha.store.createStream()
  alpha.join(ends[0])
  beta.join(ends[1])
  beta.call()
  await pass(1_000, alpha, beta)
  t.deepEqual([alpha.ends[0], alpha.calls], ['ERR_PEERS', 0])
  other.source(true, () => {})
  await pass(40_000, alpha, beta)
  t.equal(alpha.calls, 1)
})

test('keeps several stores apart on one Protomux, by their net or the option channel', async (t) => {
  const ends = Mux.pair()
  const names = [{ net: 'a' }, { net: 'b' }, {}, { channel: 'c' }] as { net?: string; channel?: string }[]
  const pairs = names.map(({ net, channel }, i) => {
    const [alpha, beta] = [new Host(t, 'alpha', { net }), new Host(t, 'beta', { net })]
    alpha.join(ends[0], { channel })
    beta.join(ends[1], { channel })
    alpha.store.counter('calls').increment(i + 1)
    return [alpha, beta] as const
  })
  await pass(1_000, ...pairs.flat())
  t.deepEqual(pairs.map(([, beta]) => beta.calls), [1, 2, 3, 4])
  refuses(t, () => new Host(t, 'gamma').join(ends[0]), 'ERR_OPTION', 'a channel in use')
  refuses(t, () => new Host(t, 'gamma').join(ends[0], { channel: '' }), 'ERR_OPTION', 'an empty name')
  refuses(t, () => connectionOf(ends[0]), 'ERR_OPTION', 'connectionOf')
})

test('closes only its channel when stopped, and answers when the peer joins again', async (t) => {
  const [alpha, beta, ends] = [new Host(t, 'alpha'), new Host(t, 'beta'), Mux.pair()]
  const stop = alpha.join(ends[0])
  beta.join(ends[1])
  await pass(1_000, alpha, beta)
  stop()
  await pass(100_000, alpha, beta)
  t.deepEqual([alpha.ends, beta.ends, ends[0].channels, ends[1].channels], [[null], [null], 0, 0])
  alpha.call()
  alpha.join(ends[0])
  await pass(1_000, alpha, beta)
  t.equal(beta.calls, 1)
})

test('frees the channel when a store closes while it waits for the peer', async (t) => {
  const [alpha, [mux]] = [new Host(t, 'alpha'), Mux.pair()]
  alpha.join(mux)
  await pass(1_000, alpha)
  void alpha.store.close()
  t.doesNotThrow(() => new Host(t, 'alpha').join(mux))
})

test('ends with ERR_RESET, once, when the socket of a Protomux closes or has closed', async (t) => {
  const [alpha, beta, ends] = [new Host(t, 'alpha'), new Host(t, 'beta'), Mux.pair()]
  alpha.join(ends[0])
  beta.join(ends[1])
  await pass(1_000, alpha, beta)
  ends[0].destroy()
  beta.join(ends[1])
  await pass(100_000, alpha, beta)
  t.deepEqual([alpha.ends, beta.ends], [['ERR_RESET'], ['ERR_RESET', 'ERR_RESET']])
})

test('sends about a megabyte ahead of a slow reader over a Protomux, and the rest later', async (t) => {
  const limits = { changesPerSecondMax: 100, changesBurstMax: 1 }
  const [alpha, beta, ends] = [new Host(t, 'alpha'), new Host(t, 'beta', { limits }), Mux.pair()]
  alpha.join(ends[0])
  beta.join(ends[1])
  await pass(1_000, alpha, beta)
  for (let i = 0; i < 300; i += 1) alpha.store.register(`r${i}`).write('x'.repeat(10_000))
  await pass(1_000, alpha)
  t.ok(ends[0].sentBytes > 1e6 && ends[0].sentBytes < 1.3e6, `${ends[0].sentBytes} bytes`)
  for (let i = 0; i < 4; i += 1) await pass(2_000, alpha, beta)
  t.deepEqual([beta.store.register('r299').value !== undefined, beta.ends], [true, []])
})

test('closes the channel, and not the socket, when the peer sends without credit', async (t) => {
  const [alpha, ends] = [new Host(t, 'alpha', { limits: { changesPerSecondMax: 1, changesBurstMax: 1 } }), Mux.pair()]
  alpha.join(ends[0])
  const handlers = { messages: [{ onmessage() {} }], onclose() {} }
  const channel = ends[1].createChannel({ id: new TextEncoder().encode('default'), ...handlers })
  const [{ send }] = (channel as { messages: [{ send: (bytes: Uint8Array) => void }] }).messages
  send(Buffer.from('[{"v":1,"h":"beta","i":"a","x":"-"},{"t":[1,0,0]},{"t":[2,0,0]}]\n\n'))
  for (let i = 0; i < 33; i += 1) send(Buffer.alloc(65_536, '\n'))
  await turn()
  t.equal(ends[0].channels, 0)
  await pass(10_000, alpha)
  t.deepEqual([alpha.ends, ends[0].stream.destroyed], [['ERR_RESET'], false])
})

test('uses the Protomux of a socket that gets one just before or after the call, and refuses a later one', async (t) => {
  const [alpha, beta, muxes] = [new Host(t, 'alpha'), new Host(t, 'beta'), Mux.pair()]
  const socketOf = (userData: Mux | null) => Object.assign(new PassThrough(), { userData })
  const second = socketOf(null)
  alpha.join(socketOf(muxes[0]))
  beta.join(second)
  second.userData = muxes[1]
  alpha.call()
  await pass(1_000, alpha, beta)
  t.equal(beta.calls, 1)

  const late = socketOf(null)
  const failure = once(late, 'error')
  new Host(t, 'gamma').join(late)
  await Promise.resolve()
  Object.assign(late, { userData: new Mux() }).on('data', () => {})
  t.equal(codeOf((await soon(failure))[0]), 'ERR_OPTION')
})
