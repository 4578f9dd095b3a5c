/**
 * One host of a chain: a store in the README's own pipeline, a Yjs document, or a client of Redis.
 */
import { setImmediate, setTimeout } from 'node:timers/promises'
import type * as Streams from '../../addons/entries/stream.js'
import type * as Tcp from '../../addons/entries/tcp.js'
import type * as Main from '../../index.js'
import type * as Codec from '../../lib/protocol/wire/codec.js'
import { built } from '../built.js'
import { cartOf, type Session } from '../cart.js'
import { cpuMs, serve } from '../deeds.js'
import { paddedName } from '../offer.js'
import { drained } from '../sockets.js'

const [system = '', host = ''] = process.argv.slice(2)

/** So many writes are made in one turn, as by so many requests at a time. */
const writesInTurn = 50
const hotNames = 1_000
const lifetimeMs = 600_000

/** How often the last host looks for the end of the writes. */
const lookMs = 20

type Subject = {
  /** Returns the port at which the next host connects. */
  listen(): Promise<number>
  connect(port: number): Promise<unknown>
  write(name: string, session: Session): void
  /** Adds 1 to a counter, and moves its expiry. */
  slide(name: string): void
  /** Calls `writes`, and resolves when the system takes more. */
  turn(writes: () => void): Promise<unknown>
  session(name: string): Promise<Session | null | undefined>
  count(name: string): Promise<number>
}

async function ours(): Promise<Subject> {
  const { default: pull } = await import('pull-stream')
  const { doubleline } = await built<typeof Codec>('codec')
  const { connect, createServer } = await built<typeof Tcp>('tcp')
  const { stayConnected } = await built<typeof Streams>('stream')
  const store = (await built<typeof Main>('index')).createStore({ host })
  const pipe = (tcp: Main.Duplex<Uint8Array, Uint8Array>, stream: Main.Duplex<Main.Frame, unknown>): void => {
    pull(tcp, doubleline.parse(), stream, doubleline.stringify(), tcp)
  }
  const server = createServer((tcp) => pipe(tcp, store.createStream()))
  return {
    listen: () => new Promise((resolve, reject) => {
      server.listen(0, '127.0.0.1', (error) => (error === null ? resolve(server.address()?.port ?? 0) : reject(error)))
    }),
    connect: (port) => new Promise((resolve) => {
      store.once('sync', resolve)
      stayConnected(store, () => connect(port, '127.0.0.1'), { pipe })
    }),
    write: (name, session) => void store.register(name).write(session),
    slide: (name) => void store.counter(name).increment(1, { expire: Date.now() + lifetimeMs }),
    turn: (writes) => {
      writes()
      return setImmediate()
    },
    session: (name) => Promise.resolve(store.register<Session>(name).value),
    count: (name) => Promise.resolve(store.counter(name).value)
  }
}

/** Yjs has neither counters nor expiry, so the writer sets the total with its deadline. */
async function yjs(): Promise<Subject> {
  const peer = new (await import('../yjs-peer.js')).YjsPeer()
  const sessions = peer.doc.getMap<Session>('sessions')
  const counters = peer.doc.getMap<[total: number, expire: number]>('counters')
  const totalOf = (name: string): number => counters.get(name)?.[0] ?? 0
  return {
    listen: () => peer.listen(),
    connect: (port) => peer.connect(port),
    write: (name, session) => sessions.set(name, session),
    slide: (name) => counters.set(name, [totalOf(name) + 1, Date.now() + lifetimeMs]),
    turn: (writes) => {
      peer.doc.transact(writes)
      return drained() ?? setImmediate()
    },
    session: (name) => Promise.resolve(sessions.get(name)),
    count: (name) => Promise.resolve(totalOf(name))
  }
}

/** The commands of a turn are one pipeline, which is awaited. */
async function redis(): Promise<Subject> {
  const { createClient } = await import('redis')
  let client: ReturnType<typeof createClient>
  const sent: Promise<unknown>[] = []
  const send = (...words: string[]): Promise<unknown> => client.sendCommand(words)
  return {
    listen: () => Promise.reject(new Error('a client of Redis does not listen')),
    async connect(port) {
      client = createClient({ url: `redis://127.0.0.1:${port}` })
      await client.on('error', () => {}).connect()
      while (String(await send('INFO', 'replication')).includes('master_link_status:down')) await setTimeout(lookMs)
    },
    write: (name, session) => void sent.push(send('SET', name, JSON.stringify(session))),
    slide: (name) => void sent.push(send('INCR', name), send('PEXPIRE', name, String(lifetimeMs))),
    turn: (writes) => {
      writes()
      return Promise.all(sent.splice(0))
    },
    session: async (name) => JSON.parse(String(await send('GET', name))) as Session | null,
    count: async (name) => Number(await send('GET', name))
  }
}

const subject = await (system === 'ours' ? ours : system === 'yjs' ? yjs : redis)()

/** `count` writes of sessions of about `bytes`, or else increments of the hot names. All names begin with `prefix`. */
export type Work = { prefix: string; count: number; bytes: number | null }

const deeds = {
  cpuMs,
  listen: () => subject.listen(),
  connect: async (port: number) => void await subject.connect(port),
  /** Does the writes, and then writes the name `prefix` to mark their end. */
  async write({ prefix, count, bytes }: Work): Promise<void> {
    const cart = cartOf(bytes ?? 0)
    for (let done = 0; done < count; done += writesInTurn) {
      await subject.turn(() => {
        for (let i = done; i < Math.min(count, done + writesInTurn); i += 1) {
          if (bytes === null) subject.slide(paddedName(prefix, i % hotNames))
          else subject.write(paddedName(prefix, i), { user: i, cart })
        }
      })
    }
    await subject.turn(() => subject.write(prefix, { user: 0, cart: [] }))
  },
  async reach({ prefix }: Work): Promise<void> {
    while (!await subject.session(prefix)) await setTimeout(lookMs)
  },
  /** Returns how many of the writes this host holds. */
  async held({ prefix, count, bytes }: Work): Promise<number> {
    const { length } = cartOf(bytes ?? 0)
    const isWhole = async (i: number): Promise<number> => {
      const session = await subject.session(paddedName(prefix, i))
      return Number(session?.user === i && session.cart.length === length)
    }
    const counts = bytes === null
      ? Array.from({ length: hotNames }, (_, i) => subject.count(paddedName(prefix, i)))
      : Array.from({ length: count }, (_, i) => isWhole(i))
    return (await Promise.all(counts)).reduce((sum, one) => sum + one, 0)
  }
}

export type Deeds = typeof deeds

serve(deeds)
