/**
 * Runs stores, rooms, a bus and imports over pull-ws and multiserver.
 *
 * pull-ws hands over each message at once, whether its reader has asked for it or not. That shows
 * only when many messages arrive together, so every connection passes a relay that makes bursts.
 */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { connect, createServer, type AddressInfo } from 'node:net'
import pull from 'pull-stream'
import test, { type Test } from 'tape'
import { createBus, createStore, type Store } from '../../../index.js'
import type { Duplex } from '../../../lib/base/pull.js'
import { doubleline } from '../../../addons/entries/codec.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { createKeys, signed } from '../../../addons/entries/signed.js'
import { replicate } from '../../../addons/entries/stream.js'
import { until } from '../../support/deadline.js'
import { lack } from '../../support/lack.js'
import { deferred, freePort, soon } from '../../support/loopback.js'
import { scratchFolder } from '../../support/scratch.js'
import { warningsIn } from '../../support/warnings.js'
import type * as Sockets from './pull-sockets.mjs'

const folder = new URL('../../../test/system/streams/', import.meta.url)
const isInstalled = existsSync(new URL('node_modules/pull-ws', folder))
const skip = lack(
  isInstalled ? null : 'the packages of test/system/streams are not installed: npm ci --prefix test/system/streams'
)
const { servers } = await import(new URL('pull-sockets.mjs', folder).href) as typeof Sockets

type Use = (socket: Sockets.Socket) => unknown
type OnEnd = (error: Error | null) => void

/** Forwards connections to a port, and delivers what has gathered every 200 ms. Returns its own port. */
async function burstsTo(t: Test, port: number): Promise<number> {
  const relay = createServer({ allowHalfOpen: true }, (near) => {
    const far = connect({ port, host: '127.0.0.1', allowHalfOpen: true })
    for (const [from, to] of [[near, far], [far, near]] as const) {
      const held: Buffer[] = []
      const flush = (): void => void (held.length > 0 && to.write(Buffer.concat(held.splice(0))))
      const timer = setInterval(flush, 200)
      from.on('data', (bytes: Buffer) => held.push(bytes)).on('error', () => to.destroy())
      from.on('end', () => (flush(), to.end()))
      t.teardown(() => (clearInterval(timer), void from.destroy()))
    }
  })
  await once(relay.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void relay.close())
  return (relay.address() as AddressInfo).port
}

async function join(t: Test, name: string, atServer: Use, atClient: Use): Promise<void> {
  const served = await (servers[name] as (typeof servers)[string])(atServer, await freePort())
  t.teardown(() => served.close())
  served.dial(await burstsTo(t, served.port), atClient)
}

function pipe(socket: Sockets.Socket, stream: Duplex<unknown, unknown>): void {
  const toBuffer = pull.map((bytes: Uint8Array | string) => Buffer.from(bytes))
  const chain = pull as unknown as (...stages: unknown[]) => void
  chain(socket, doubleline.parse(), stream, doubleline.stringify(), toBuffer, socket)
}

function closing<Host extends { close(): unknown }>(t: Test, host: Host): Host {
  t.teardown(async () => void await host.close())
  return host
}

/** Two stores, each with the prefix of the names that it may write. */
async function storesOf(t: Test, isSigned: boolean): Promise<{ store: Store; prefix: string }[]> {
  return Promise.all(['alpha', 'beta'].map(async (host) => {
    if (!isSigned) return { store: closing(t, createStore({ host })), prefix: host }
    const me = await signed({ keys: await createKeys(), follow: 'all' })
    return { store: closing(t, createStore({ signed: me, net: 'lunch' })), prefix: me.identity }
  }))
}

const ways: Record<string, (store: Store, socket: Sockets.Socket, onEnd: OnEnd) => unknown> = {
  'the codec': (store, socket, onEnd) => pipe(socket, store.createStream({ onEnd })),
  replicate: (store, socket, onEnd) => replicate(store, socket, { onEnd })
}

for (const name of Object.keys(servers)) {
  for (const [way, start] of Object.entries(ways)) {
    for (const isSigned of [false, true]) {
      test(`syncs ${isSigned ? 'signed' : 'plain'} stores in bursts, with ${way} over ${name}`, { skip }, async (t) => {
        const [warnings, hosts, ends] = [warningsIn(t), await storesOf(t, isSigned), [] as unknown[]]
        const count = isSigned ? 3_000 : 20_000
        const write = (from: number, to: number): void => {
          for (const { store, prefix } of hosts)
            for (let i = from; i < to; i += 1) store.counter(`${prefix}/${i}`).increment()
        }
        const held = (): number[] => hosts.map(({ store }) => store.names().length)
        write(0, count)
        const uses = hosts.map(({ store }): Use => (socket) => start(store, socket, (error) => ends.push(error)))
        await join(t, name, ...uses as [Use, Use])
        await until('the first sync was over', () => ends.length > 0 || held().every((names) => names === 2 * count))
        for (let i = count; i < count + 50; i += 1) await new Promise((resolve) => setImmediate(resolve, write(i, i + 1)))
        await until('all had arrived', () => ends.length > 0 || held().every((names) => names === 2 * count + 100))
        await hosts[0]?.store.close()
        await until('both streams had ended', () => ends.length === 2)
        t.deepEqual([ends, warnings], [[null, null], []])
      })
    }
  }
}

test('syncs rooms in bursts over pull-ws', { skip }, async (t) => {
  const roomsOf = async (host: string) => closing(t, await createRooms({ host, journal: scratchFolder() }))
  const [pub, phone, ends] = [await roomsOf('pub'), await roomsOf('phone'), [] as unknown[]]
  const names = ['lunch', 'dinner', 'tea']
  const rooms = await Promise.all(names.map((name) => phone.open(name)))
  for (const room of rooms) for (let i = 0; i < 10_000; i += 1) room.counter(`n${i}`).increment()
  const copies = await Promise.all(names.map((name) => pub.open(name)))
  const onEnd: OnEnd = (error) => ends.push(error)
  await join(
    t,
    'pull-ws',
    (socket) => replicate(pub, socket, { allow: true, onEnd }),
    (socket) => replicate(phone, socket, { want: true, onEnd })
  )
  await until('all had arrived', () => ends.length > 0 || copies.every((copy) => copy.names().length === 10_000))
  t.deepEqual(ends, [])
})

test('delivers all events of a bus in bursts over pull-ws', { skip }, async (t) => {
  const [alpha, beta] = [createBus({ host: 'alpha' }), createBus({ host: 'beta' })]
  t.teardown(async () => void await Promise.all([alpha.end(), beta.end()]))
  const [heard, ends] = [[] as unknown[], [] as unknown[]]
  beta.on('tick', (i) => heard.push(i))
  const uses = [alpha, beta].map((bus): Use => (socket) => replicate(bus, socket, { onEnd: (error) => ends.push(error) }))
  await join(t, 'pull-ws', ...uses as [Use, Use])
  await until('they were in sync', () => [alpha, beta].every((bus) => bus.peers().some(({ synced }) => synced)))
  const sent = Array.from({ length: 20_000 }, (_, i) => i)
  for (const i of sent) if (!alpha.emit('tick', i)) await alpha.drained()
  await until('all had arrived', () => ends.length > 0 || heard.length === sent.length)
  t.deepEqual([heard.join() === sent.join(), ends], [true, []])
})

/** Imports over pull-ws, and resolves with the importing store. */
async function imported(t: Test, send: Use, onMessage: (message: unknown) => void = () => {}): Promise<Store> {
  const [copy, socket] = [closing(t, createStore({ host: 'copy' })), deferred<Sockets.Socket>()]
  await join(t, 'pull-ws', send, socket.resolve)
  const { source } = await socket.promise
  await soon(copy.importFrom((abort, cb) => source(abort, (end, message) => (onMessage(message), cb(end, message)))))
  return copy
}

test('imports a whole export in bursts over pull-ws', { skip }, async (t) => {
  const origin = closing(t, createStore({ host: 'origin' }))
  for (let i = 0; i < 5_000; i += 1) origin.counter(`n${i}`).increment()
  t.equal((await imported(t, (socket) => origin.exportTo(socket.sink))).names().length, 5_000)
})

test('imports a whole value over pull-ws when a burst begins with two equal texts', { skip }, async (t) => {
  const [origin, padding, parts] = [closing(t, createStore({ host: 'origin' })), 'A'.repeat(100), [] as Buffer[]]
  origin.register('padded').write(padding + padding)
  await origin.exportTo(pull.drain((part: Uint8Array | string) => void parts.push(Buffer.from(part))))
  const [head = '', tail = ''] = Buffer.concat(parts).toString().split(padding + padding)
  const hasHead = deferred<unknown>()
  const texts = pull.values([head, padding, padding, tail])
  const source: Sockets.Socket['source'] = (abort, cb) =>
    texts(abort, (end, text) => (text === head ? cb(end, text) : void hasHead.promise.then(() => cb(end, text))))
  const copy = await imported(t, (socket) => socket.sink(source), hasHead.resolve)
  t.equal(copy.register('padded').value, padding + padding)
})
