/**
 * A closing node delivers its writes to a host that it has not reached yet, or rejects with the cause.
 */
import test, { type Test } from 'tape'
import { createBus, createNode, memory, type GossipNode, type Transport } from '../../../addons/entries/node.js'
import { records } from '../../../addons/entries/records.js'
import { bounds } from '../../../lib/host/core/parts.js'
import { createSmallStore } from '../../../addons/node/browser/create-small.js'
import type { Limits } from '../../../lib/base/limits.js'
import { SmallNode } from '../../../addons/node/browser/small-node.js'
import { freePort } from '../../support/loopback.js'
import { listening, loopback, memberOf, next, nodeOf, until } from '../../support/nodes.js'
import { codeOf } from '../../support/thrown.js'
import { warningsIn, withLossReported } from '../../support/warnings.js'

/** A close that waits for one of these limits outlasts the test's timeout. */
const patient = { closeMs: 3_600_000, backoffMsMin: 3_600_000, backoffMsMax: 3_600_000, dialMs: 3_600_000 }

type Job = Pick<SmallNode, 'store' | 'ready' | 'close'> & {
  on(event: 'connect' | 'disconnect' | 'backoff', listener: () => void): unknown
}

const sorts: Record<string, (t: Test, network: Transport, connect: string[], limits?: Partial<Limits>) => Job> = {
  'a node': (t, network, connect, limits = patient) => nodeOf(t, 'job', { connect, limits, transports: { memory: network } }),
  'a node of a mesh': (t, network, connect, limits = patient) => memberOf(t, network, 'job', { connect, limits, mesh: true }),
  'a small node': (_, network, connect, limits = patient) => {
    const store = createSmallStore({ host: 'job', limits }, { bounds })
    const node = new SmallNode(store, String, (uri, signal) => network.connect(uri, signal), () => () => {})
    node.connect(connect)
    return node
  }
}

/** A network that counts its dials, and in which no dial of `memory://hole` is ever answered. */
function networkOf(): Transport & { dials: number } {
  const inner = memory()
  const network = {
    dials: 0,
    listen: inner.listen,
    connect: (uri: string, signal: AbortSignal) => {
      network.dials += 1
      if (uri !== 'memory://hole') return inner.connect(uri, signal)
      return new Promise<never>((_, reject) => signal.addEventListener('abort', () => reject(signal.reason as Error)))
    }
  }
  return network
}

async function serverOf(t: Test, network: Transport, host = 'server'): Promise<GossipNode> {
  const server = memberOf(t, network, host)
  await listening(server)
  return server
}

const callsAt = ({ store }: GossipNode): number => store.counter('calls').value
const firstBackoff = (job: Job): Promise<void> => new Promise((resolve) => job.on('backoff', resolve))

for (const [sort, jobOf] of Object.entries(sorts)) {
  test(`${sort} delivers to all its servers, without an event, when it closes during its first dials`, async (t) => {
    const [network, warnings, events] = [networkOf(), warningsIn(t), [] as string[]]
    const servers = [await serverOf(t, network, 'left'), await serverOf(t, network, 'right')]
    const job = jobOf(t, network, ['memory://left', 'memory://right'])
    for (const event of ['connect', 'disconnect', 'backoff'] as const) job.on(event, () => events.push(event))
    for (const event of ['connect', 'undelivered'] as const) job.store.on(event, () => events.push(event))
    job.store.counter('calls').increment(5)
    await job.close()
    t.deepEqual([servers.map(callsAt), events, warnings, network.dials], [[5, 5], [], [], 2])
  })

  test(`${sort} does not warn of confirmed writes when their server has left, and another is down`, async (t) => {
    const [network, warnings] = [networkOf(), warningsIn(t)]
    const server = await serverOf(t, network)
    const job = jobOf(t, network, ['memory://server', 'memory://down'])
    job.store.counter('calls').increment(5)
    await job.store.settled({ peers: 1 })
    await Promise.all([new Promise<void>((resolve) => job.on('disconnect', resolve)), server.close({ leave: true })])
    await job.close()
    t.deepEqual(warnings, [])
  })

  test(`${sort} delivers to the next server when the former one has left`, async (t) => {
    const network = networkOf()
    const former = await serverOf(t, network)
    const job = jobOf(t, network, ['memory://server'])
    await job.ready()
    await Promise.all([new Promise<void>((resolve) => job.on('disconnect', resolve)), former.close({ leave: true })])
    const server = await serverOf(t, network)
    job.store.counter('calls').increment(5)
    await job.close()
    t.equal(callsAt(server), 5)
  })

  test(`${sort} delivers when it closes inside a listener of backoff`, async (t) => {
    const network = networkOf()
    const job = jobOf(t, network, ['memory://server'])
    job.store.counter('calls').increment(5)
    let server: GossipNode | undefined
    await new Promise((resolve) =>
      job.on('backoff', () => {
        server = memberOf(t, network, 'server')
        resolve(job.close())
      })
    )
    t.equal(server && callsAt(server), 5)
  })

  test(`${sort} ends a pending settled by what its close has delivered`, async (t) => {
    const network = networkOf()
    await serverOf(t, network)
    const outcomes = []
    for (const connect of [['memory://server'], ['memory://server', 'memory://down']]) {
      const job = jobOf(t, network, connect)
      job.store.counter('calls').increment()
      outcomes.push((await Promise.all([job.store.settled().catch(codeOf), job.close()]))[0])
    }
    t.deepEqual(outcomes, [['server'], 'ERR_CLOSED'])
  })

  test(`${sort} names all servers in a pending settled when they answer during its close`, async (t) => {
    const network = networkOf()
    for (const host of ['left', 'right']) await serverOf(t, network, host)
    const job = jobOf(t, network, ['memory://left', 'memory://right'])
    job.store.counter('calls').increment()
    const [hosts] = await Promise.all([job.store.settled(), job.close()])
    t.deepEqual(hosts.sort(), ['left', 'right'])
  })

  test(`${sort} dials once more when it closes during a backoff`, async (t) => {
    const [network, warnings] = [networkOf(), warningsIn(t)]
    const job = jobOf(t, network, ['memory://server'])
    await firstBackoff(job)
    const server = await serverOf(t, network)
    job.store.counter('calls').increment(5)
    await job.close()
    t.deepEqual([callsAt(server), warnings], [5, []])
  })

  test(`${sort} rejects with the cause as soon as its last dial has failed`, async (t) => {
    const [network, warnings] = [networkOf(), warningsIn(t)]
    const job = jobOf(t, network, ['memory://server'])
    job.store.counter('calls').increment()
    await withLossReported(job.close())
    t.deepEqual([warnings.length, network.dials], [1, 1])
    t.match(warnings.join(), /may be lost.*no node listens at memory:\/\/server/)
  })

  test(`${sort} emits undelivered instead of a warning when someone listens`, async (t) => {
    const [warnings, missing] = [warningsIn(t), [] as string[]]
    const job = jobOf(t, networkOf(), ['memory://server'])
    job.store.on('undelivered', (hosts) => missing.push(...hosts))
    job.store.counter('calls').increment()
    await job.close()
    t.deepEqual([missing, warnings], [['memory://server'], []])
  })

  test(`${sort} gives up and rejects when its last dial takes longer than pingMs and closeMs`, async (t) => {
    const warnings = warningsIn(t)
    const job = jobOf(t, networkOf(), ['memory://hole'], { ...patient, closeMs: 20, pingMs: 50 })
    job.store.counter('calls').increment()
    await withLossReported(job.close())
    t.match(warnings.join(), /may be lost.*stopped answering/)
  })

  test(`${sort} waits for no dial when it has written nothing`, async (t) => {
    const warnings = warningsIn(t)
    await jobOf(t, networkOf(), ['memory://hole']).close()
    t.deepEqual(warnings, [])
  })

  test(`${sort} makes no further dial when another peer has the writes`, async (t) => {
    const [network, warnings] = [networkOf(), warningsIn(t)]
    await serverOf(t, network)
    const job = jobOf(t, network, ['memory://server', 'memory://away'])
    job.store.counter('calls').increment()
    await Promise.all([firstBackoff(job), job.store.settled({ peers: 1 })])
    const { dials } = network
    await job.close()
    t.deepEqual([network.dials, warnings], [dials, []])
  })
}

test('a node tries each address of a host once when it closes', async (t) => {
  const network = networkOf()
  const server = await serverOf(t, network)
  const job = nodeOf(t, 'job', { limits: patient, transports: { memory: network } })
  job.connect(['memory://away', 'memory://server'])
  job.store.counter('calls').increment(5)
  await job.close()
  t.deepEqual([callsAt(server), network.dials], [5, 2])
})

test('a node delivers at its close when its server has returned under another name', async (t) => {
  const [network, warnings] = [networkOf(), warningsIn(t)]
  const first = await serverOf(t, network)
  const job = nodeOf(t, 'job', { connect: 'memory://server', limits: patient, transports: { memory: network } })
  await job.ready()
  await Promise.all([next(job, 'backoff'), first.close()])
  const second = memberOf(t, network, 'second', { listen: 'memory://server' })
  await listening(second)
  job.store.counter('calls').increment(5)
  await job.close()
  t.deepEqual([callsAt(second), warnings], [5, []])
})

/** The end with the smaller name chooses the link. */
for (const host of ['alpha', 'zulu']) {
  test(`a node named ${host} delivers at whichever step of its handshake it closes`, async (t) => {
    const [warnings, counts] = [warningsIn(t), new Set<number>()]
    for (let steps = 0, isSynced = false; !isSynced; steps += 1) {
      const network = networkOf()
      const server = await serverOf(t, network)
      // Each chunk takes a turn, so that the close can fall between any two frames.
      const connect: Transport['connect'] = async (uri, signal) => {
        const inner = await network.connect(uri, signal)
        return { ...inner, source: (abort, cb) => inner.source(abort, (end, bytes) => setImmediate(cb, end, bytes)) }
      }
      const job = nodeOf(t, host, {
        connect: 'memory://server',
        limits: patient,
        transports: { memory: { ...network, connect } }
      })
      for (let i = 0; i < steps; i += 1) await new Promise(setImmediate)
      isSynced = job.store.coherent
      job.store.counter('calls').increment(5)
      await job.close()
      counts.add(callsAt(server))
    }
    t.deepEqual([[...counts], warnings], [[5], []])
  })
}

test('a node rejects with the cause when the server of its last dial has another key', async (t) => {
  const warnings = warningsIn(t)
  const server = nodeOf(t, 'server', { listen: loopback, key: 'a'.repeat(32) }).on('refused', () => {})
  const [uri] = await next(server, 'listening')
  const job = nodeOf(t, 'job', { connect: uri, key: 'b'.repeat(32), limits: patient })
  job.store.counter('calls').increment()
  await withLossReported(job.close())
  t.match(warnings.join(), /may be lost.*same option key/)
})

test('a server that closes takes the write that its only visitor makes at the same time', async (t) => {
  const [network, missing] = [networkOf(), [] as string[]]
  const server = await serverOf(t, network)
  const job = nodeOf(t, 'job', { connect: 'memory://server', limits: patient, transports: { memory: network } })
  job.store.on('undelivered', (hosts) => missing.push(...hosts))
  await Promise.all([job.ready(), until('the server is in sync', () => server.store.peers()[0]?.synced === true)])
  const closed = server.close()
  job.store.counter('calls').increment()
  await Promise.all([closed, job.close()])
  t.deepEqual([callsAt(server), missing], [1, []])
})

test('a server without a journal confirms no event when its bus has closed', async (t) => {
  const [network, missing] = [networkOf(), [] as string[]]
  const server = await serverOf(t, network)
  server.bus.on('order', () => t.fail('a closed bus has no listeners'))
  const job = nodeOf(t, 'job', { connect: 'memory://server', limits: patient, transports: { memory: network } })
  job.store.on('undelivered', (hosts) => missing.push(...hosts))
  await Promise.all([job.ready(), until('the server is in sync', () => server.store.peers()[0]?.synced === true)])
  const closed = server.close()
  job.bus.emit('order')
  await Promise.all([closed, job.close()])
  t.deepEqual(missing, ['server'])
})

test('a bus delivers its events when it ends during its dial', async (t) => {
  const heard: unknown[] = []
  const server = createBus({ host: 'server' }).on('order', (id) => heard.push(id))
  t.teardown(() => server.end())
  const uri = await new Promise<string>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const job = createBus({ host: 'job', limits: patient })
  job.connect(Number(new URL(uri).port), '127.0.0.1')
  job.emit('order', 1)
  await job.end()
  await until('the event has arrived', () => heard.length > 0)
  t.deepEqual(heard, [1])
})

test('a lone node does not warn when the only address that it dials is its own', async (t) => {
  const [address, warnings] = [`tcp://127.0.0.1:${await freePort()}`, warningsIn(t)]
  const node = nodeOf(t, 'alone', { listen: address, connect: address })
  await node.ready()
  node.store.counter('calls').increment()
  await node.close()
  t.deepEqual(warnings.filter((text) => text.includes('may be lost')), [])
})

test('a node rejects its close when it has given up on the only host for a write, but not for a later write', async (t) => {
  for (const isLater of [false, true]) {
    const network = networkOf()
    const server = await serverOf(t, network)
    const job = createNode({ host: 'job', connect: 'memory://server', limits: patient, transports: { memory: network } })
    await job.ready()
    await Promise.all([firstBackoff(job), server.close()])
    if (isLater) job.disconnect('server')
    job.store.counter('calls').increment()
    if (!isLater) job.disconnect('server')
    t.equal(await job.close().then(() => 'resolves', codeOf), isLater ? 'resolves' : 'ERR_UNSENT')
  }
})

/** What the first of two members does besides holding the data, and whether the last may then close quietly. */
const fellows: Record<string, [prepare: (node: GossipNode) => unknown, outcome: string]> = {
  'only holds the data': [() => {}, 'closed'],
  'has a bus': [({ bus }) => bus.on('order', () => {}), 'ERR_UNSENT'],
  'listens for changes': [({ store }) => store.on('change', () => {}), 'ERR_UNSENT'],
  'subscribes to a value': [({ store }) => store.counter('calls').subscribe(() => {}), 'ERR_UNSENT'],
  "iterates over a value's changes": [({ store }) => void store.counter('calls').changes().next(), 'ERR_UNSENT'],
  'subscribes to a query': [({ store }) => store.query({ prefix: '', kind: 'counter' }).subscribe(() => {}), 'ERR_UNSENT'],
  'has a list of records': [({ store }) => records(store, 'rows/').subscribe(() => {}), 'ERR_UNSENT'],
  'has a peer outside of the mesh': [({ store }) => store.expect('hub'), 'ERR_UNSENT']
}

for (const [what, [prepare, outcome]] of Object.entries(fellows)) {
  test(`the last member of a mesh without journals gets "${outcome}" for a late write, when the other ${what}`, async (t) => {
    const network = memory()
    const first = memberOf(t, network, 'first', { mesh: true })
    await listening(first)
    const last = memberOf(t, network, 'last', { mesh: true, connect: 'memory://first' })
    await Promise.all([first.ready(), last.ready()])
    prepare(first)
    await first.close()
    await until('the first has left', () => last.peers().every(({ connected }) => !connected))
    last.store.counter('calls').increment()
    t.equal(await last.close().then(() => 'closed', ({ code }: { code: string }) => code), outcome)
  })
}
