/**
 * Types and starts the peers of peers.cjs, and closes them after each test.
 */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Test } from 'tape'
import { gossip, type Plugin, type PluginApi, type PluginOptions } from '../../../addons/entries/secret-stack.js'
import type { Duplex } from '../../../lib/base/pull.js'
import type { Identity, SsbKeys } from '../../../addons/entries/signed.js'
import { lack } from '../../support/lack.js'
import { until } from '../../support/nodes.js'
import { scratchFolder } from '../../support/scratch.js'
import { freePort } from '../../support/loopback.js'

type Done<Result = void> = (error: Error | null, result: Result) => void
type Rpc = {
  closed: boolean
  pullGossip: {
    replicate(onEnd: () => void): Duplex<never, unknown>
    rooms(net: string, onEnd: () => void): Duplex<unknown, unknown>
  }
}
export type Peer = {
  id: Identity
  pullGossip: PluginApi
  db: {
    create(message: { keys?: SsbKeys; content: object }, done: Done<{ key: string }>): void
    del(key: string, done: Done): void
    compact(done: Done): void
    reset(done: Done): void
  }
  friends: { isBlocking(edge: { source: string; dest: string }, done: Done<boolean>): void }
  conn: { connect(address: string, done: Done<Rpc>): void }
  /** The open connections, by the identity at their other end. */
  peers: Record<string, Rpc[] | undefined>
  getAddress(scope: string): string
  connect(address: string, done: Done<Rpc>): void
  close(all: boolean, done: Done): void
}
type Peers = {
  generate(curve?: string, seed?: undefined, format?: string): SsbKeys
  loadOrCreateSync(path: string): SsbKeys
  app(plugin: Plugin, config: object): Promise<Peer>
  bare(plugins: Plugin[], config: object): Promise<Peer>
  scuttlebutt(plugin: Plugin, config: object): Promise<Peer>
}
export type Started = Peer & { stop(): Promise<void> }
export type Opened = Started & Awaited<ReturnType<PluginApi['open']>>

const isInstalled = existsSync(new URL('node_modules/ssb-conn', import.meta.url))
export const skip = lack(
  isInstalled ? null : 'the packages of test/system/ssb are not installed: npm ci --prefix test/system/ssb'
)
export const ssb = (isInstalled ? createRequire(import.meta.url)('./peers.cjs')(freePort) : null) as Peers
export const net = 'lunch'
export const folder = scratchFolder()

export const dial = (from: Peer, to: Peer): Promise<Rpc> => promisify(from.connect)(to.getAddress('device'))

/** Forwards connections to a peer's address. A test can cork the sockets, or unpipe them so that not even a close passes. */
export async function relayTo(t: Test, address: string): Promise<{ address: string; sockets: Socket[] }> {
  const [, port = ''] = /:(\d+)~/.exec(address) ?? []
  const sockets: Socket[] = []
  const server = createServer((near) => {
    const far = connect(Number(port), '127.0.0.1')
    sockets.push(near, far)
    near.on('error', () => {}).pipe(far.on('error', () => {})).pipe(near)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  return { address: address.replace(`:${port}~`, `:${(server.address() as AddressInfo).port}~`), sockets }
}

export async function started(t: Test, starting: Promise<Peer>): Promise<Started> {
  const peer = await starting
  let stopped: Promise<void> | null = null
  const stop = (): Promise<void> => (stopped ??= new Promise((resolve) => peer.close(true, () => resolve())))
  t.teardown(stop)
  return Object.assign(peer, { stop })
}

async function opened(t: Test, starting: Promise<Peer>): Promise<Opened> {
  const peer = await started(t, starting)
  const parts = await peer.pullGossip.open()
  // A teardown stops the peers in turn, so a last write may have arrived without its acknowledgement.
  parts.store.on('undelivered', () => {})
  return Object.assign(peer, parts)
}

/** A peer with only the plugin, in secret-stack 8 or `config.version`. `make` may be the `gossip` of a release. */
export function bare(t: Test, config: object = {}, options: Partial<PluginOptions> = {}, make = gossip): Promise<Opened> {
  return opened(t, ssb.bare([make({ net, follow: 'all', ...options })], { keys: ssb.generate(), ...config }))
}

/** A peer with ssb-db2, ssb-friends, ssb-ebt and ssb-conn, in the folder of its keys. */
export function app(t: Test, keys = ssb.generate(), options: Partial<PluginOptions> = {}, config: object = {}): Promise<Opened> {
  const path = join(folder, Buffer.from(keys.id).toString('hex').slice(0, 20))
  return opened(
    t,
    ssb.scuttlebutt(gossip({ net, follow: { hops: 2 }, journal: join(path, net), ...options }), { keys, path, ...config })
  )
}

/** Adds a message to a peer's database. `create` also returns a promise, so `promisify` would warn. */
export function createMessage(peer: Peer, message: { keys?: SsbKeys; content: object }): Promise<{ key: string }> {
  return promisify((done: Done<{ key: string }>) => void peer.db.create(message, done))()
}

/** Adds a contact message to a peer's database: its own, or with `keys` that of another author. */
export function contact(peer: Peer, { id }: { id: string }, fields: object, keys?: SsbKeys): Promise<{ key: string }> {
  return createMessage(peer, { ...keys && { keys }, content: { type: 'contact', contact: id, ...fields } })
}

export const statusAt = (reader: Opened, { id }: { id: string }): unknown => reader.store.register(`${id}/status`).value

/** Writes a status, and waits until the readers have it. */
export async function tell(writer: Opened, status: string, ...readers: Opened[]): Promise<void> {
  writer.store.register(`${writer.id}/status`).write(status)
  await until(`"${status}" arrived`, () => readers.every((reader) => statusAt(reader, writer) === status))
}
