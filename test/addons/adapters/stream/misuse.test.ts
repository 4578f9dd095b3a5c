/**
 * Tests `replicate` with carriers that are dead, used or mistaken, and follows the advice of its errors.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { createServer, Socket, type AddressInfo } from 'node:net'
import { Duplex, PassThrough, Stream, Writable } from 'node:stream'
import { setImmediate as turn } from 'node:timers/promises'
import test, { type Test } from 'tape'
import { WebSocket, WebSocketServer } from 'ws'
import { connectionOf, replicate, type AnyStream } from '../../../../addons/entries/stream.js'
import { carries, sideOf } from '../../../support/carrier-check.js'
import { closed, deferred, pair, soon } from '../../../support/loopback.js'
import { slow } from '../../../support/slow.js'
import { refuses } from '../../../support/thrown.js'

function adviceFor(t: Test, carrier: unknown): string {
  try {
    replicate(sideOf(t, 'alpha').store, carrier as never)
  } catch (error) {
    return (error as Error).message.replace(/.*, not /, '')
  }
  return 'it was taken'
}

const carriesOver = (t: Test, ...ends: [AnyStream, AnyStream]): Promise<void> =>
  carries(t, (...sides) => sides.forEach(({ store, onEnd }, i) => replicate(store, ends[i] as AnyStream, { onEnd })))

test('ends with ERR_RESET when the carrier has closed or ended before', async (t) => {
  const { peer, socket } = await pair(t)
  socket.allowHalfOpen = true
  peer.end()
  await once(socket.resume(), 'end')
  const destroyed = new PassThrough().destroy()
  await turn()
  for (const carrier of [destroyed, socket]) {
    const { store, onEnd, end } = sideOf(t, 'alpha')
    replicate(store, carrier, { onEnd })
    t.equal(await soon(end), 'ERR_RESET')
    await closed(carrier)
  }
})

test('ends with ERR_RESET when a WebSocket fails without a close event', async (t) => {
  const { store, onEnd, end } = sideOf(t, 'alpha')
  const socket = Object.assign(new EventTarget(), { readyState: 0, send() {}, close() {} })
  replicate(store, socket, { onEnd })
  socket.dispatchEvent(new Event('error'))
  t.equal(await soon(end), 'ERR_RESET')
})

test('refuses a socket that carries a session already', async (t) => {
  const { socket } = await pair(t)
  replicate(sideOf(t, 'alpha').store, socket)
  refuses(t, () => replicate(sideOf(t, 'beta').store, socket), 'ERR_OPTION', 'the second store')
  socket.destroy()
})

test('replicates over a socket that is connected again after its session', async (t) => {
  const [alpha, beta] = [sideOf(t, 'alpha').store, sideOf(t, 'beta').store]
  const server = createServer((far) => replicate(beta, far))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  const socket = new Socket()
  let stop = (): void => {}
  const dial = (): void => {
    stop = replicate(alpha, socket.connect((server.address() as AddressInfo).port, '127.0.0.1'))
  }
  socket.once('close', dial)
  dial()
  await soon(alpha.settled({ peers: 1 }))
  stop()
  await soon(once(socket, 'connect'))
  alpha.counter('calls').increment()
  await soon(alpha.settled({ peers: 1 }))
  t.equal(beta.counter('calls').value, 1)
})

const holds: Record<string, (socket: WebSocket) => AnyStream> = {
  'wraps its socket': connectionOf,
  'pauses its socket'(socket) {
    socket.pause()
    return socket
  }
}

for (
  const [how, hold] of Object.entries(holds)
) {
  test(`replicates when a server of ws ${how} before it awaits something`, async (t) => {
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
    t.teardown(() => server.close())
    await once(server, 'listening')
    const accepted = deferred<AnyStream>()
    server.on('connection', (socket) => accepted.resolve(hold(socket)))
    await carries(t, async (alpha, beta) => {
      const dialling = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`)
      replicate(alpha.store, dialling, { onEnd: alpha.onEnd })
      const [socket] = await Promise.all([accepted.promise, once(dialling, 'open')])
      for (let i = 0; i < 5; i += 1) await turn()
      replicate(beta.store, socket, { onEnd: beta.onEnd })
    })
  })
}

test('gives advice that works for two streams of Node', async (t) => {
  const [there, back] = [new PassThrough(), new PassThrough()]
  const [near, far] = [{ readable: back, writable: there }, { readable: there, writable: back }]
  t.match(adviceFor(t, near), /Duplex\.from/)
  // @ts-expect-error -- Node documents a pair of its own streams, but its types take only web streams.
  await carriesOver(t, Duplex.from(near), Duplex.from(far))
})

test('gives advice that works for a child process', async (t) => {
  // The child joins two pipes, so that both stores can stay here.
  const relay = `const [a, b] = [4, 5].map((fd) => new net.Socket({ fd, allowHalfOpen: true })); a.pipe(b).pipe(a)`
  const child = spawn(process.execPath, ['-e', relay], { stdio: ['ignore', 'ignore', 'inherit', 'ipc', 'pipe', 'pipe'] })
  t.teardown(() => void child.kill())
  for (const given of [child, process]) t.match(adviceFor(t, given), /stdio\[4\].*new net\.Socket\(\{ fd: 4 \}\)/)
  await carriesOver(t, ...child.stdio.slice(4) as [Duplex, Duplex])
})

test('carries over a duplex without read, by the advice of its error', slow, async (t) => {
  const toPull = createRequire(import.meta.url)('stream-to-pull-stream') as { duplex(stream: unknown): AnyStream }
  const { peer, socket } = await pair(t)
  const old = Object.assign(new Stream(), {
    readable: true,
    writable: true,
    write: socket.write.bind(socket),
    end: () => socket.end()
  })
  for (const event of ['data', 'end', 'drain', 'close']) socket.on(event, (data: unknown) => old.emit(event, data))
  t.match(adviceFor(t, old), /toPull\.duplex/)
  t.match(adviceFor(t, new Writable()), /one direction/)
  await carriesOver(t, toPull.duplex(old), peer)
})

test('names a field only if that field is a carrier', (t) => {
  const { port1: port } = new MessageChannel()
  t.match(adviceFor(t, { stream: {}, port }), /its field port;/)
  t.doesNotMatch(adviceFor(t, { channel: {} }), /field/)
  port.close()
  t.end()
})

test('names the option of pull-ws when the carrier delivers a Blob', async (t) => {
  const source = (abort: unknown, cb: (end: unknown, data?: Blob) => void): void => cb(abort, new Blob(['{}\n\n']))
  const ended = new Promise((onEnd) => replicate(sideOf(t, 'alpha').store, { source, sink() {} }, { onEnd }))
  t.match(String(await soon(ended)), /ERR_FRAME.*Blobs.*binary: true/)
})
