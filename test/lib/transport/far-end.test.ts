/**
 * A store learns from its socket who has dialled, so a client's lost write fails, and a server's does not.
 */
import { once } from 'node:events'
import net, { type AddressInfo } from 'node:net'
import test, { type Test } from 'tape'
import { WebSocket, WebSocketServer } from 'ws'
import { createStore, type Source, type Store, type StreamOptions } from '../../../index.js'
import { doubleline } from '../../../addons/entries/codec.js'
import { connectionOf, type AnyStream } from '../../../addons/entries/stream.js'
import { until } from '../../support/deadline.js'
import { codeOf } from '../../support/thrown.js'

const host = '127.0.0.1'

/** Each starts a server, and returns a function that dials it. */
const carriers: Record<string, (t: Test, accept: (socket: AnyStream) => void) => Promise<() => AnyStream>> = {
  async TCP(t, accept) {
    const server = net.createServer(accept).listen(0, host)
    t.teardown(() => void server.close())
    await once(server, 'listening')
    return () => net.connect((server.address() as AddressInfo).port, host)
  },
  async 'a WebSocket'(t, accept) {
    const server = new WebSocketServer({ host, port: 0 }).on('connection', accept)
    t.teardown(() => server.close())
    await once(server, 'listening')
    return () => new WebSocket(`ws://${host}:${(server.address() as AddressInfo).port}`)
  }
}

/** Makes the first read before anybody asks, as pull-length-prefixed does. */
function readAhead<T>(read: Source<T>): Source<T> {
  let first: Promise<[Parameters<Parameters<Source<T>>[1]>[0], T | undefined]> | null = new Promise((resolve) => {
    read(null, (end, item) => resolve([end, item]))
  })
  return (abort, cb) => {
    if (abort || first === null) return read(abort, cb)
    void first.then(([end, item]) => cb(end, item))
    first = null
  }
}

async function writeAndClose(store: Store): Promise<string> {
  store.counter('calls').increment()
  return store.close().then(() => 'resolves', codeOf)
}

for (const [carrier, serve] of Object.entries(carriers)) {
  for (const readsAhead of [false, true]) {
    const way = `over ${carrier}${readsAhead ? ', with a decoder that reads ahead' : ''}`
    /** Resolves when the stream has ended. */
    const pipe = (store: Store, socket: AnyStream, options: StreamOptions = {}): Promise<unknown> =>
      new Promise((onEnd) => {
        const [{ source, sink }, stream] = [connectionOf(socket), store.createStream({ ...options, onEnd })]
        stream.sink(doubleline.parse()(readsAhead ? readAhead(source) : source))
        sink(doubleline.stringify()(stream.source))
      })

    test(`rejects the close of a job without an id when a proxy has hung up, ${way}`, async (t) => {
      const dial = await serve(t, (socket) => {
        const connection = connectionOf(socket)
        connection.source(null, () => connection.destroy())
      })
      const job = createStore({ host: 'job' })
      await pipe(job, dial())
      t.equal(await writeAndClose(job), 'ERR_UNSENT')
    })

    test(`rejects the close of a job without an id when its server takes no writes, ${way}`, async (t) => {
      for (const [send, outcome] of [[true, 'ERR_UNSENT'], [false, 'resolves']] as const) {
        const [server, job] = [createStore({ host: 'server' }), createStore({ host: 'job' })]
        void pipe(job, (await serve(t, (socket) => void pipe(server, socket, { receive: false })))(), { send })
        await until('the server has greeted', () => job.peers().length > 0)
        t.equal(await writeAndClose(job), outcome)
        await server.close()
      }
    })

    test(`resolves the close of a server that gives ids when its visitor has left, ${way}`, async (t) => {
      const [server, visitor] = [createStore({ host: 'server' }), createStore({ host: 'visitor' })]
      void pipe(visitor, (await serve(t, (socket) => void pipe(server, socket, { id: 'ann' })))())
      await server.ready()
      await visitor.close()
      await until('the visitor has left', () => !server.coherent)
      t.equal(await writeAndClose(server), 'resolves')
    })
  }
}
