/**
 * Builds a server and its devices in each way in which the package can be connected. All limits are
 * the defaults, and each device dials again as it would in a real program.
 */
import foreignCodec from 'pull-json-doubleline'
import { createStore, type Store } from '../../../index.js'
import { gossip } from '../../../addons/entries/secret-stack.js'
import { replicate } from '../../../addons/entries/stream.js'
import { ignore, type Through } from '../../../lib/base/pull.js'
import { Client } from '../../../addons/client/page/client.js'
import { Groups } from '../../../addons/groups/groups.js'
import type { BasicStore } from '../../../lib/host/store/basic-store.js'
import { SmallNode } from '../../../addons/node/browser/small-node.js'
import { createNode, type NodeOptions, type Transport } from '../../../addons/entries/node.js'
import { doubleline } from '../../../lib/protocol/wire/codec.js'
import { createRooms, type RoomOptions, type Rooms } from '../../../addons/entries/rooms.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Shelf } from '../../../addons/sim/journal.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { duplexOf } from '../../../addons/transports/websocket.js'
import { FakePeer, Wire } from '../../addons/adapters/secret-stack/stand-ins.js'
import { deviceWith } from '../../promises/world/device.js'
import { journalsInMemory } from '../../promises/world/journals.js'
import { modes } from '../../promises/world/modes.js'
import type { WorldTime } from '../../promises/world/time.js'
import { hostOf, person } from '../../addons/signed/hosts.js'
import { join } from '../../support/stores.js'
import { SimWebSocket, tcp, webSocket, type Carrier } from './carriers.js'
import type { Line } from './line.js'

export type Stage = {
  time: WorldTime
  line: Line
  random: () => number
  /** For the one scene that needs larger values. */
  limits: { bodyBytesMax?: number }
  isUpload: boolean
  newestFirst: boolean
}

export type End = {
  write(name: string, value: string): void
  /** Whether the other side's write has arrived. */
  has(name: string): boolean
}

export type Device = End & {
  dial(): void
  /** The error that a page would show. */
  error?(): Error | null
}

type Ends = { server: End; device(name: string): Device | Promise<Device> }

export type Setup = {
  name: string
  /** The bytes of a value of this size in the largest frames, with its name and its share of seals. */
  bytesOf(size: number): number
  start(stage: Stage): Ends | Promise<Ends>
}

const plainBytes = (size: number): number => size + 30
const signedBytes = (size: number): number => size + 115
const boxBytes = (size: number): number => (size + 130) * 4 / 3

/** A program that pipes by hand waits this long before it dials again. */
const redialMs = 1_000

const uri = 'sim://server'

function optionsOf({ time, random, limits, newestFirst }: Stage) {
  return { time: time.clock, now: time.date, random, limits, newestFirst }
}

/** The names of a signed store begin with their writer's identity. */
function endOf(store: Pick<BasicStore, 'register'>, ours = '', theirs = ''): End {
  return {
    write: (name, value) => void store.register(ours + name).write(value),
    has: (name) => store.register(theirs + name).value !== undefined
  }
}

function signedEndOf(store: Store, name: string): End {
  return endOf(store, `${person(name).id}/`, `${person(name === 'server' ? 'device0' : 'server').id}/`)
}

/** Gives each connection its own address, as if it came from another device. */
function transportOf(line: Line, carrier: Carrier, accept: (connection: Connection, from: string) => void = ignore) {
  const transport = {
    accept,
    async listen(address, onConnection) {
      transport.accept = onConnection
      return { uri: address, close: ignore }
    },
    connect: () =>
      new Promise<Connection>((resolve) => line.dial((device, server) => {
        const [near, far] = carrier(device, server)
        transport.accept(far, `address${line.sockets.length}`)
        resolve(near)
      }))
  } satisfies Transport & { accept: unknown }
  return transport
}

/** For devices that dial when they are created: `connect` gives the address only after `dial`. */
function delayedAddress(address: string): { connect: () => Promise<string>; dial: () => void } {
  let dial: () => void = ignore
  const given = new Promise<string>((resolve) => dial = () => resolve(address))
  return { connect: () => given, dial }
}

type Codec = { parse(): Through<Uint8Array, unknown>; stringify(): Through<unknown, Uint8Array | string> }

function byHand(name: string, codec: Codec, bytesOf: Setup['bytesOf'], isSigned = false): Setup {
  const pipe = (store: Store, connection: Connection, onEnd: () => void): void => {
    const stream = store.createStream({ onEnd })
    stream.sink(codec.parse()(connection.source))
    connection.sink(codec.stringify()(stream.source))
  }
  return {
    name,
    bytesOf,
    start(stage) {
      const { time: { clock }, line } = stage
      const start = (host: string): End & { store: Store } => {
        const store = isSigned ? hostOf(clock, person(host), optionsOf(stage)) : createStore({ host, ...optionsOf(stage) })
        return { store, ...isSigned ? signedEndOf(store, host) : endOf(store) }
      }
      const server = start('server')
      const dial = (store: Store): void =>
        line.dial((...sockets) => {
          const [near, far] = tcp(...sockets)
          pipe(server.store, far, ignore)
          pipe(store, near, () => clock.after(redialMs, () => dial(store)))
        })
      return {
        server,
        device(host) {
          const end = start(host)
          return { ...end, dial: () => dial(end.store) }
        }
      }
    }
  }
}

export const piped = byHand('a stream that is piped by hand', doubleline, plainBytes)
/** This codec indents its JSON. */
export const foreign = byHand('a stream with a foreign codec', foreignCodec, (size) => size + 80)
export const signed = byHand('a signed store', doubleline, signedBytes, true)

function nodeOf(stage: Stage, host: string, sim: Transport, more: Partial<NodeOptions> = {}) {
  return createNode({ host, ...optionsOf(stage), transports: { sim }, ...more }).on('backoff', ignore).on('disconnect', ignore)
}

function nodes(name: string, carrier: Carrier): Setup {
  return {
    name,
    bytesOf: plainBytes,
    start(stage) {
      const sim = transportOf(stage.line, carrier)
      return {
        server: endOf(nodeOf(stage, 'server', sim, { listen: uri }).store),
        device(host) {
          const node = nodeOf(stage, host, sim)
          return { ...endOf(node.store), dial: () => void node.connect(uri) }
        }
      }
    }
  }
}

export const node = nodes('a node over TCP', tcp)
export const webSocketNode = nodes('a node over a WebSocket', webSocket)

export const page: Setup = {
  name: "a page's node",
  bytesOf: plainBytes,
  start(stage) {
    const sim = transportOf(stage.line, webSocket)
    return {
      server: endOf(nodeOf(stage, 'server', sim, { listen: uri }).store),
      device(host) {
        const small = new SmallNode(createStore({ host, ...optionsOf(stage) }), String, sim.connect, () => ignore)
        return { ...endOf(small.on('backoff', ignore).store), dial: () => small.connect(uri), error: () => small.stall }
      }
    }
  }
}

export const client: Setup = {
  name: 'a client',
  bytesOf: (size) => size + 20,
  start(stage) {
    const { time, line, random } = stage
    const sim = transportOf(line, webSocket)
    class Dialling extends SimWebSocket {
      constructor() {
        super()
        line.dial((socket) => sim.accept({ ...duplexOf(this.join(socket)), client: 'default' }, `address${line.sockets.length}`))
      }
    }
    const scope = { Date: { now: time.date }, Math: { random }, WebSocket: Dialling }
    return {
      server: endOf(nodeOf(stage, 'server', sim, { listen: uri, journal: new Shelf(new Chance(1)).open(time.clock) }).store),
      device() {
        const { connect, dial } = delayedAddress('ws://server')
        const own = new Client({ connect }, scope, time.clock).on('backoff', ignore)
        const list = own.list('note/', { kind: 'register' })
        let count = 0
        if (!stage.isUpload) list.subscribe(() => void (count = list.value.length))
        return {
          write: (name, value) => void own.register(name).write(value),
          has: (name) => Number(name.split('/')[1]) < count,
          dial
        }
      }
    }
  }
}

function roomsOf(stage: Stage, host: string, options?: RoomOptions): Promise<Rooms> {
  const { limits, newestFirst, ...common } = optionsOf(stage)
  const journal = journalsInMemory(stage.time.clock)
  return createRooms({ host, ...common, journal, options: () => options ?? { limits, newestFirst } })
}

function transportsTo(pub: Rooms, line: Line): { sim: Transport } {
  return { sim: transportOf(line, webSocket, (far) => void replicate(pub, far, { allow: () => true, onEnd: ignore })) }
}

export const rooms: Setup = {
  name: 'a room',
  bytesOf: plainBytes,
  async start(stage) {
    const pub = await roomsOf(stage, 'server')
    const transports = transportsTo(pub, stage.line)
    return {
      server: endOf(await pub.open('room')),
      async device(host) {
        const own = await roomsOf(stage, host)
        let error: Error | null = null
        const dial = (): void => {
          const { status } = own.connect(uri, { transports })
          status.subscribe(() => void (error = status.value.error))
        }
        return { ...endOf(await own.open('room')), dial, error: () => error }
      }
    }
  }
}

/** The server's end is a member on a fast line. */
export const group: Setup = {
  name: 'a group',
  bytesOf: boxBytes,
  async start(stage) {
    const { time, time: { clock }, random, newestFirst } = stage
    const [room = ''] = await modes.group.rooms(1)
    const pub = await roomsOf(stage, 'pub', await modes.group.optionsOf('pub', 'pub', room))
    const ann = await roomsOf(stage, 'ann', await modes.group.optionsOf('ann', 'user', room))
    join(ann.createStream({ want: true }) as never, pub.createStream({ allow: true }) as never)
    const transports = transportsTo(pub, stage.line)
    return {
      server: endOf(await ann.open(room)),
      async device(host) {
        const { connect, dial } = delayedAddress(uri)
        const options = { host, time: clock, now: time.date, random, connect, transports, options: () => ({ newestFirst }) }
        const groups = new Groups(deviceWith([room], time), options)
        await groups.start()
        groups.status.subscribe(ignore)
        return { ...endOf(await groups.open(room)), dial, error: () => groups.status.value.error }
      }
    }
  }
}

/** The plugin, on stand-ins whose packets pass the line. Like muxrpc, they have no backpressure. */
export const secretStack: Setup = {
  name: 'the plugin of secret-stack',
  bytesOf: signedBytes,
  async start(stage) {
    const { time: { clock }, line } = stage
    const start = async (name: string): Promise<End & { peer: FakePeer }> => {
      const peer = new FakePeer(person(name))
      const api = gossip({ net: 'lunch', follow: 'all', ...optionsOf(stage) }).init(peer, { keys: person(name).keys, timers: {} })
      const { store } = await api.open()
      return { peer: Object.assign(peer, { pullGossip: api }), ...signedEndOf(store.on('error', ignore), name) }
    }
    const server = await start('server')
    const dial = (peer: FakePeer): void =>
      line.dial((near, far) => {
        const wire = new Wire(clock, peer, server.peer, (from, bytes, arrive) => (from === peer ? near : far).send(bytes, arrive))
        near.onClose = () => {
          wire.close()
          clock.after(redialMs, () => dial(peer))
        }
      })
    return {
      server,
      async device(name) {
        const end = await start(name)
        return { ...end, dial: () => dial(end.peer) }
      }
    }
  }
}
