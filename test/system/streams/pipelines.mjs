/**
 * Pipelines as users write them for `stayConnected`: each carrier, with each codec, for each sort of host.
 */
import { createHash } from 'node:crypto'
import net from 'node:net'
import tls from 'node:tls'
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import * as msgpack from '@msgpack/msgpack'
import * as cbor from 'cbor-x'
import chloride from 'chloride'
import json from 'pull-json-doubleline'
import lp from 'pull-length-prefixed'
import pull from 'pull-stream'
import shs from 'secret-handshake'
import WebSocket, { WebSocketServer } from 'ws'
import { createBus, createFlood, createStore } from 'pull-gossip'
import { createKeys, signed } from 'pull-gossip/signed'
import { connectionOf } from 'pull-gossip/stream'
import * as pullNet from 'pull-gossip/tcp'

const host = '127.0.0.1'

const binary = (decode, encode) => (connection, stream) =>
  pull(connection, lp.decode(), pull.map(decode), stream, pull.map(encode), lp.encode(), connection)

const codecs = {
  json: (connection, stream) => pull(connection, json.parse(), stream, json.stringify(), connection),
  msgpack: binary(msgpack.decode, (frame) => Buffer.from(msgpack.encode(frame))),
  cbor: binary(cbor.decode, cbor.encode),
  deflate: binary((bytes) => msgpack.decode(inflateRawSync(bytes)), (frame) => deflateRawSync(msgpack.encode(frame)))
}

const [appKey, ...seeds] = ['app', 'server', 'client'].map((name) => createHash('sha256').update(name).digest())
const [serverKeys, clientKeys] = seeds.map((seed) => chloride.crypto_sign_seed_keypair(seed))

/** `listen` returns a server, and passes each connection to `accept`. `pem` has `cert`, `key` and `ca`. */
const carriers = {
  'pull-net': {
    listen: (port, accept) => pullNet.createServer(accept).listen(port, host),
    dial: (port) => pullNet.connect(port, host)
  },
  'node:net': {
    listen: (port, accept) => net.createServer((socket) => accept(connectionOf(socket))).listen(port, host),
    dial: (port) => net.connect(port, host)
  },
  tls: {
    listen: (port, accept, { cert, key }) =>
      tls.createServer({ cert, key }, (socket) => accept(connectionOf(socket))).listen(port, host),
    dial: (port, _, { ca }) => tls.connect({ port, host, ca })
  },
  websocket: {
    listen: (port, accept) => new WebSocketServer({ port, host }).on('connection', (socket) => accept(connectionOf(socket))),
    dial: (port) => new WebSocket(`ws://${host}:${port}`)
  },
  'secret-handshake': {
    listen: (port, accept) =>
      pullNet.createServer((tcp) => {
        const handshake = shs.createServer(serverKeys, (_, allow) => allow(null, true), appKey)
        pull(tcp, handshake((error, secure) => error || accept(connectionOf(secure))), tcp)
      }).listen(port, host),
    dial: (port, signal) =>
      new Promise((resolve, reject) => {
        const tcp = pullNet.connect(port, host)
        signal.addEventListener('abort', () => tcp.destroy())
        const handshake = shs.createClient(clientKeys, appKey)
        pull(tcp, handshake(serverKeys.publicKey, (error, secure) => (error ? reject(error) : resolve(secure))), tcp)
      })
  }
}

const counting = (store, hear) => {
  store.counter('calls').on('change', hear)
  return { host: store, write: () => store.counter('calls').increment() }
}

/** Each creates a host, which calls `hear` with the number of the latest write that has arrived. */
const sorts = {
  store: (options, hear) => counting(createStore(options), hear),
  signed: async ({ limits }, hear) =>
    counting(createStore({ signed: await signed({ keys: await createKeys(), follow: 'all' }), net: 'calls', limits }), hear),
  bus: (options, hear) => {
    const bus = createBus({ ...options, replay: true }).on('call', hear)
    return { host: bus, write: (number) => bus.emit('call', number) }
  },
  flood: (options, hear) => {
    const flood = createFlood({ ...options, replay: true, onMessage: ({ number }) => hear(number) })
    return { host: flood, write: (number) => flood.append({ number }) }
  }
}

/** Each two of carrier, codec and sort meet at least once. */
export const pipelines = Object.entries(carriers).flatMap(([carrierName, carrier], i) =>
  Object.entries(codecs).map(([codecName, pipe], j) => {
    const [sortName, create] = Object.entries(sorts)[(i + j) % 4]
    return { name: `${sortName} through ${codecName} over ${carrierName}`, ...carrier, pipe, create }
  })
)
