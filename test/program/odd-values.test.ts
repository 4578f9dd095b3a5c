/**
 * Sends odd messages (test/support/odd-values.ts) to hosts of the program, and then runs all that
 * prints what peers have sent: the log, the commands and the HTTP routes.
 */
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { WebSocket } from 'ws'
import { subprotocol } from '../../lib/protocol/wire/client-messages.js'
import { net } from '../signed/hosts.js'
import { program, run, says } from '../support/built.js'
import { until } from '../support/deadline.js'
import { replay } from '../support/odd-values.js'
import { clientVisits, groupsOf, peerVisits, Visitor, type Visit } from '../support/odd-visitors.js'
import { Program } from '../support/program.js'
import { ask, served } from '../support/requests.js'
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

test(`a host runs on, and prints what it knows, when clients and peers send odd values ${replay}`, slow, async (t) => {
  const started = await start(t, '--http-write', ...['sets', 'expire', 'delete'].flatMap((right) => ['--client-right', right]))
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
