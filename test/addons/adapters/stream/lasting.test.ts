/**
 * Tests the carriers that outlive a session: a port, and a Protomux.
 */
import { once } from 'node:events'
import { Duplex as NodeDuplex } from 'node:stream'
import { setImmediate as turn } from 'node:timers/promises'
import { MessageChannel, type MessagePort } from 'node:worker_threads'
import test, { type Test } from 'tape'
import { createStore, type CoreOptions, type Duplex, type Linkable, type Store, type StreamOptions } from '../../../../index.js'
import { connectionOf, replicate, type AnyStream, type ReplicateOptions } from '../../../../addons/entries/stream.js'
import { Clock } from '../../../support/clock.js'
import { soon } from '../../../support/loopback.js'
import { slow } from '../../../support/slow.js'
import { codeOf, refuses } from '../../../support/thrown.js'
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
    const onEnd = (error: Error | null): unknown => this.ends.push(error === null ? null : codeOf(error))
    return replicate(this.store, carrier, { reopen: true, ...options, onEnd })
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

/** A socket of hyperswarm, whose writes go nowhere. */
const socketOf = (userData: Mux | null) =>
  Object.assign(new NodeDuplex({ read() {}, write: (_bytes, _encoding, done) => done() }), { userData })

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

test('closes a port after a timeout, and calls onEnd once, when the caller has onEnd', async (t) => {
  const [alpha, beta, ends] = [new Host(t, 'alpha'), new Host(t, 'beta'), ports(t)]
  const [closed, warning] = [once(ends[0], 'close'), once(process, 'warning')]
  alpha.join(ends[0], { reopen: undefined })
  replicate(beta.store, ends[1])
  await pass(1_000, alpha, beta)
  await pass(200_000, alpha)
  await pass(40_000, alpha, beta)
  await soon(closed)
  t.deepEqual(alpha.ends, ['ERR_TIMEOUT'])
  t.match(String(await soon(warning)), /"beta".*ERR_BYE/, 'the end without onEnd warns')
})

test('lets a port keep the process alive after a timeout only if the peer has ever answered', async (t) => {
  for (const hasPeer of [false, true]) {
    const [alpha, beta, ends] = [new Host(t, 'alpha'), new Host(t, 'beta'), ports(t)]
    alpha.join(ends[0])
    if (hasPeer) beta.join(ends[1])
    await pass(1_000, alpha, beta)
    await pass(200_000, alpha)
    t.equal((ends[0] as MessagePort & { hasRef(): boolean }).hasRef(), hasPeer)
  }
})

test('warns once for each store and code when sessions fail again and again without onEnd', async (t) => {
  const warnings: string[] = []
  const note = ({ message }: Error): unknown => warnings.push(message)
  process.on('warning', note)
  t.teardown(() => void process.off('warning', note))
  const [alpha, beta, ends] = [new Host(t, 'alpha'), new Host(t, 'beta', { authorize: () => false }), Mux.pair()]
  replicate(alpha.store, ends[0])
  beta.join(ends[1])
  await pass(40_000, alpha, beta)
  t.ok(beta.ends.length > 1)
  for (const socket of [socketOf(null), socketOf(null)]) {
    replicate(alpha.store, socket)
    socket.push('no JSON\n\n')
  }
  await pass(1_000, alpha)
  t.deepEqual(warnings.map((text) => /ERR_\w+/.exec(text)?.[0]), ['ERR_BYE', 'ERR_FRAME'])
})

test("leaves a stranger's control characters out of the warning", async (t) => {
  const [socket, warning] = [socketOf(null), once(process, 'warning')]
  replicate(new Host(t, 'alpha').store, socket)
  socket.push(`${JSON.stringify([{ b: 'red\u001b[31m\nline' }])}\n\n`)
  t.match(String(await soon(warning)), /red \[31m line/)
})

test('closes a port that waits for a busy peer when the store closes, or the replication is stopped', slow, async (t) => {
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

test('closes its channel after one session when reopen is false', async (t) => {
  const [alpha, beta, ends] = [new Host(t, 'alpha'), new Host(t, 'beta', { authorize: () => false }), Mux.pair()]
  alpha.join(ends[0], { reopen: false })
  beta.join(ends[1])
  await pass(40_000, alpha, beta)
  t.deepEqual([alpha.ends, ends[0].channels], [['ERR_BYE'], 0])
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

test('sends about a megabyte ahead of a slow reader over a Protomux, and the rest later', slow, async (t) => {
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

test('uses the Protomux of a socket that gets one before or after the call', async (t) => {
  const [alpha, beta, muxes] = [new Host(t, 'alpha'), new Host(t, 'beta'), Mux.pair()]
  const second = socketOf(null)
  alpha.join(socketOf(muxes[0]))
  beta.join(second)
  second.userData = muxes[1]
  alpha.call()
  await pass(1_000, alpha, beta)
  t.equal(beta.calls, 1)

  const [gamma, late] = [new Host(t, 'gamma'), socketOf(null)]
  alpha.join(muxes[0], { channel: 'late' })
  gamma.join(late, { channel: 'late' })
  await pass(1_000, alpha, gamma)
  Object.assign(late, { userData: muxes[1] }).on('data', () => {})
  await pass(5_000, alpha, gamma)
  t.deepEqual([gamma.calls, gamma.ends, late.destroyed], [1, [], false])
})

test('closes a socket, and says why, when only the peer has a Protomux', async (t) => {
  const [alpha, socket] = [new Host(t, 'alpha', { limits: { peersMax: 1 } }), socketOf(null)]
  const ends: string[] = []
  replicate(alpha.store, socket, { onEnd: (error) => ends.push(`${error?.code} ${error?.message}`) })
  socket.push(Uint8Array.of(0, 1, 1))
  await pass(20_000, alpha)
  t.match(ends.join(), /^ERR_HELLO .*Protomux\.from\(socket\)[^,]*$/)
  t.ok(socket.destroyed)
})

test('closes the socket of connectionOf when a Protomux begins to read it', async (t) => {
  const socket = socketOf(null)
  const failure = once(socket, 'error')
  connectionOf(socket)
  Object.assign(socket, { userData: new Mux() }).on('data', () => {})
  t.equal(codeOf((await soon(failure))[0]), 'ERR_OPTION')
})
