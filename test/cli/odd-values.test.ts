/**
 * Sends odd messages and HTTP bodies (test/support/odd-values.ts) to hosts of the program, and then
 * runs all that prints what they have sent: the log, the commands and the HTTP routes.
 */
import { writeFileSync } from 'node:fs'
import { Agent } from 'node:http'
import { connect } from 'node:net'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { WebSocket } from 'ws'
import { subprotocol } from '../../addons/client/messages.js'
import { net } from '../addons/signed/hosts.js'
import { program, run, says } from '../support/built.js'
import { until } from '../support/deadline.js'
import { filled, replay, variantsOf } from '../support/odd-values.js'
import { clientVisits, groupsOf, peerVisits, Visitor, type Visit } from '../support/odd-visitors.js'
import { Program } from '../support/program.js'
import { ask, post, served } from '../support/requests.js'
import { scratchFolder } from '../support/scratch.js'
import { slow } from '../support/slow.js'

const limits = ['faultsMax=1000000', 'inboundAddressMax=800'].flatMap((limit) => ['--limit', limit])

/** A line of a stack, a fault that the program has caught, or the start of a terminal's escape sequence. */
const trouble = /.*(\n +at |unexpected error|TypeError|RangeError|\u001b).*/

type Dial = (visit: Visit) => { visitor: Visitor; close: () => void }

function overTcp(port: number): Dial {
  return (visit) => {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true }).setEncoding('utf8').on('error', () => {})
    const visitor = new Visitor(visit, (text) => socket.write(text))
    socket.on('data', (text: string) => visitor.hear(text)).on('close', () => visitor.isClosed = true)
    return { visitor, close: () => socket.destroy() }
  }
}

function asClient(port: number): Dial {
  return (visit) => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}/gossip`, subprotocol).on('error', () => {})
    const visitor = new Visitor(visit, (text) => socket.send(text))
    socket.on('message', (data: Buffer) => visitor.hear(data.toString())).on('close', () => visitor.isClosed = true)
    return { visitor, close: () => socket.terminate() }
  }
}

/** Plays visits. Those whose message a host shows with its peer stay connected, as far as the host's limits allow. */
async function play(t: Test, visits: Visit[], dial: Dial): Promise<void> {
  const visitors: Visitor[] = []
  for (const group of groupsOf(visits)) {
    const lines = group.map(dial)
    t.teardown(() => lines.forEach(({ close }) => close()))
    await until('the host has answered all visitors', () => lines.every(({ visitor }) => visitor.isOver))
    for (const { visitor, close } of lines) {
      visitors.push(visitor)
      if (!['v', 'a', 'l', 'members', 'follow'].some((key) => key in visitor.visit.odd)) close()
    }
  }
  t.deepEqual(visitors.filter(({ hasMetFault }) => hasMetFault).map(({ visit }) => visit.odd), [], 'no visit meets a fault')
  const count = visitors.filter(({ isServed }) => isServed).length
  t.ok(count > visits.length / 10, `${count} of ${visits.length} visits are served to their end`)
}

/** Returns valid bodies for each route that writes. Together they have every field. */
function bodiesAt(expire: number): Record<string, object[]> {
  const once = { once: '$once', onceMs: 60_000 }
  return {
    '/counters/c': [{ increment: 1, expire, ...once }, { decrement: 1 }],
    '/counters/c?numbers=bigint': [{ increment: '1' }],
    '/registers/r': [{ value: { a: 1 }, expire }, { clear: true }],
    '/sets/s': [{ clear: true, delete: ['a'], add: ['b'], expire }],
    '/budgets/b': [{ grant: 1, expire, ...once }, { grant: 1, peers: 1 }, { reclaim: true }],
    '/budgets/funded': [{ spend: 1, waitMs: 1 }, { spend: 1, waitMs: 1, ...once }],
    '/windows/w': [{ add: 1, max: 100 }],
    '/distinct/d': [{ add: ['a'], expire }],
    '/expiring-counters/c': [{ increment: 1, ttlMs: 60_000, ...once }, { decrement: 1, ttlMs: 60_000 }, { clear: true }],
    '/expiring-registers/r': [{ value: { a: 1 }, ttlMs: 60_000 }, { clear: true }],
    '/batch': [{ counts: [['n', 1]], position: { name: '$once', before: null, after: 1 } }],
    '/bus/e': [{ args: [{ a: 1 }], settleMs: 1, ...once }],
    '/members': [{ remove: 'gone' }]
  }
}

/** Posts the variants of each body. */
async function postBodies(t: Test, port: number): Promise<void> {
  const agent = new Agent({ keepAlive: true, maxSockets: 8 })
  t.teardown(() => agent.destroy())
  await post(port, '/budgets/funded', { grant: 1_000 })
  const headers = { 'content-type': 'application/json' }
  const answers = await Promise.all(
    Object.entries(bodiesAt(Date.now() + 600_000)).flatMap(([path, bodies]) =>
      variantsOf(bodies).map(async (odd, i) => {
        const body = filled(odd, { once: `${path}/${i}` })
        return { path, body, status: (await ask(port, path, { method: 'POST', headers, body, agent })).status }
      })
    )
  )
  t.deepEqual(answers.filter(({ status }) => status === 500), [], 'no body meets a fault')
  const count = answers.filter(({ status }) => status === 200).length
  t.ok(count > answers.length / 10, `${count} of ${answers.length} bodies are taken`)
}

async function start(t: Test, ...flags: string[]): Promise<{ host: Program; watch: Program; httpPort: number; tcpPort: number }> {
  const journal = join(scratchFolder(), 'journal')
  const { host, port } = await served(t, 'target', '--listen', 'tcp://127.0.0.1:0', '--journal', journal, ...limits, ...flags)
  const [, tcpPort] = await host.says(/ listens at tcp:\S+:(\d+)/)
  return { host, watch: new Program(t, program, 'watch', '--old'), httpPort: port, tcpPort: Number(tcpPort) }
}

/** Asserts that the host shows all that it knows, and then stops normally. */
async function inspect(t: Test, { host, watch, httpPort }: Awaited<ReturnType<typeof start>>, more: string[]): Promise<void> {
  t.doesNotMatch(host.err, trouble)
  await host.says(/refuses changes/)
  await watch.says(/calls/)
  for (const path of ['/', '/metrics', '/peers', '/stats', '/health', '/members', '/names', '/explain/calls'])
    t.notEqual((await ask(httpPort, path)).status, 500, path)
  for (const command of ['peers', 'health', 'names', 'explain calls', ...more]) {
    const { out, err } = await run(command.split(' '))
    t.deepEqual([out !== '', trouble.exec(out + err)?.[0]], [true, undefined], `${command} ${err}`)
  }
  t.equal(trouble.exec(watch.out + watch.err)?.[0], undefined, 'watch')
  host.signal('SIGTERM')
  t.deepEqual([(await host.end).code, trouble.exec(host.out + host.err)?.[0]], [0, undefined], 'the host')
}

test(`a host runs on, and prints what it knows, when callers, clients and peers send odd values ${replay}`, slow, async (t) => {
  const started = await start(t, '--http-write', ...['sets', 'expire', 'delete'].flatMap((right) => ['--client-right', right]))
  await postBodies(t, started.httpPort)
  await play(t, clientVisits(Date.now()), asClient(started.httpPort))
  await play(t, peerVisits('node', Date.now()), overTcp(started.tcpPort))
  await inspect(t, started, ['members', 'stats'])
})

test(`a signed pub runs on, and prints what it knows, when peers send odd values ${replay}`, slow, async (t) => {
  const [secret, follows] = ['secret', 'follows'].map((name) => join(scratchFolder(), name)) as [string, string]
  await says(t, ['identity', secret])
  writeFileSync(follows, '*\n')
  const started = await start(t, '--net', net, '--identity-file', secret, '--follow-file', follows)
  await play(t, peerVisits('signed', Date.now()), overTcp(started.tcpPort))
  await inspect(t, started, [])
})
