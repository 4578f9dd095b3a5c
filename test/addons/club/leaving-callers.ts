/**
 * A program for answers.test.ts: runs a pub, and leaves each sort of stream in each way.
 *
 * It exits with 0 once every source has stopped. Its arguments are a folder, a key of `sorts`, and
 * maybe `throw`, which ends it with an error of its own. With the sorts `ending` and `relaying`, it
 * has a crash handler.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createReadStream, writeFileSync } from 'node:fs'
import { connect, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { setTimeout as pause } from 'node:timers/promises'
import { WebSocketServer } from 'ws'
import { Login, startPub } from '../../../addons/entries/club-server.js'
import { createKeys } from '../../../addons/entries/signed.js'
import { until } from '../../support/deadline.js'

type Source = (stopped: () => void) => ReadableStream | AsyncIterable<Uint8Array>

const [folder = '', sort = '', ending] = process.argv.slice(2)
const bytes = (): Uint8Array => new Uint8Array(10)
const file = (name: string, stopped: () => void): Readable => createReadStream(join(folder, name)).on('close', stopped)
writeFileSync(join(folder, 'small'), Buffer.alloc(3_000))
writeFileSync(join(folder, 'large'), Buffer.alloc(8e6))

async function* endless(stopped = (): void => {}): AsyncGenerator<Uint8Array> {
  try {
    for (;;) yield await pause(20, bytes())
  } finally {
    stopped()
  }
}

/** A source that is slower than any wait: its next step comes only after the cancel. */
const late = (step: (stream: ReadableStreamDefaultController) => unknown) => (stopped: () => void): ReadableStream => {
  let own: ReadableStreamDefaultController
  function next(): void {
    stopped()
    step(own)
  }
  return new ReadableStream({ start: (stream) => (own = stream).enqueue(bytes()), cancel: () => void setImmediate(next) })
}

async function* slow(stopped: () => void): AsyncGenerator<Uint8Array> {
  try {
    yield bytes()
    await pause(2_500)
  } finally {
    stopped()
  }
}

function child(stopped: () => void): Readable {
  return spawn(process.execPath, ['-e', 'console.log(1); setTimeout(() => {}, 2_500)']).on('close', stopped).stdout
}

/** Writes after the cancel, in a listener of Node's own WebSocket. */
const relay: Source = (stopped) =>
  late(async (stream) => {
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 }).on('connection', (socket) => {
      socket.send('news')
      socket.close()
      server.close(stopped)
    })
    await once(server, 'listening')
    const feed = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`)
    feed.addEventListener('message', () => stream.enqueue(bytes()))
  })(() => {})

const sorts: Record<string, Record<string, Source>> = {
  // These are correct, but end long after their callers have left. `events` is sent as server-sent events.
  ending: { slow, events: slow, child, childToWeb: (stopped) => Readable.toWeb(child(stopped)) },
  relaying: { events: relay },
  usual: {
    small: (stopped) => file('small', stopped),
    large: (stopped) => file('large', stopped),
    missing: (stopped) => file('missing', stopped),
    smallToWeb: (stopped) => Readable.toWeb(file('small', stopped)),
    largeToWeb: (stopped) => Readable.toWeb(file('large', stopped)),
    endless,
    fast: (cancel) => new ReadableStream({ pull: (stream) => stream.enqueue(new Uint8Array(65_536)), cancel }),
    silent: (cancel) => new ReadableStream({ cancel })
  },
  careless: {
    enqueues: late((stream) => stream.enqueue(bytes())),
    closes: late((stream) => stream.close()),
    rejects: late(async (stream) => stream.close()),
    piped: (stopped) => late((stream) => stream.close())(stopped).pipeThrough(new TransformStream()),
    slow,
    failsToCancel: (stopped) =>
      new ReadableStream({
        start: (stream) => stream.enqueue(bytes()),
        cancel() {
          stopped()
          throw new Error('cannot cancel')
        }
      }),
    writer(stopped) {
      const { readable, writable } = new TransformStream()
      const writer = writable.getWriter()
      void (async () => {
        for await (const chunk of endless(stopped)) await writer.write(chunk)
      })()
      return readable
    },
    pipeline(stopped) {
      const through = new PassThrough()
      void pipeline(Readable.from(endless(stopped)), through)
      return through
    }
  }
}

const sources = Object.entries(sorts[sort] ?? {})
const running = new Set<{ name: string }>()
const routesAt = (prefix: string) =>
  Object.fromEntries(sources.map(([name, source]) => [`GET /${prefix}/${name}`, () => {
    const call = { name }
    running.add(call)
    const headers = name === 'events' ? { 'content-type': 'text/event-stream' } : {}
    return new Response(source(() => void running.delete(call)), { headers })
  }]))
if (sort === 'ending' || sort === 'relaying') {
  process.once('uncaughtException', (error) => {
    console.error(`The crash handler got ${error.stack}`)
    process.exit(3)
  })
}
const net = 'club'
const pub = await startPub({
  net,
  port: 0,
  folder: join(folder, 'data'),
  routes: routesAt('member'),
  publicRoutes: routesAt('all')
})
const [origin = '', invitation = ''] = pub.invitationLink().split('/#invitation=')
const keys = await createKeys()
const login = new Login({ keys, identity: keys.id, net, origin, proofs: () => ({ invitation }) })
await login.json('/club/me')

await Promise.all(sources.map(async ([name]) => {
  // The second answer is queued behind the first.
  const requests = `GET /all/${name} HTTP/1.1\r\nhost: pub\r\n\r\n`.repeat(2)
  await once(connect(Number(new URL(origin).port), '127.0.0.1').end(requests).resume(), 'close')
  await Promise.all(['GET', 'HEAD'].flatMap((method) => ['all', 'member'].map(async (prefix) => {
    const call = login.fetch(`/${prefix}/${name}`, { method })
    await (name === 'missing' ? call.catch(() => {}) : (await call).body?.cancel())
  })))
}))
process.on('exit', () => console.log(`running: [${[...running].map(({ name }) => name).join()}]`))
await until('every source had stopped', () => running.size === 0)
await login.json('/club/me')
await pub.close()
if (ending === 'throw') throw new Error('a bug of the app')
