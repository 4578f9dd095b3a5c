/**
 * Runs hosts in a line over TCP. The first writes short messages, and the last reads them.
 */
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type * as Main from '../../index.js'
import type * as Streams from '../../addons/entries/stream.js'
import type * as Journals from '../../addons/entries/journal.js'
import type * as Private from '../../addons/entries/private.js'
import type * as Rooms from '../../addons/entries/rooms.js'
import { built } from '../built.js'
import { cpuMs, serve } from '../deeds.js'
import { dial, listen } from '../loopback.js'
import { quiet } from '../quiet.js'
import { Received } from '../signed/member.js'
import { cut, traffic } from '../sockets.js'

const { createStore } = await built<typeof Main>('index')
const { replicate } = await built<typeof Streams>('stream')
const { openJournal } = await built<typeof Journals>('journal')
const { createSecret, openGroup, pubOptions } = await built<typeof Private>('private')
const { createRooms } = await built<typeof Rooms>('rooms')

const [folder = '', sort = ''] = process.argv.slice(2)

type End = { store: Main.Store; join(socket: Socket, isDialer: boolean): unknown }

const endOf = (store: Main.Store): End => ({ store, join: (socket) => replicate(store, socket) })
const [writerName, readerName] = ['k3f9', 'p7x2']

const lines = {
  'a bare stream': () => Promise.all([writerName, readerName].map(async (host) => (
    endOf(createStore({ host, journal: await openJournal(join(folder, host)) }))
  ))),
  'one room': () => Promise.all([writerName, readerName].map(async (host): Promise<End> => {
    const rooms = await createRooms({ host, journal: join(folder, host) })
    return {
      store: await rooms.open('chat'),
      join: (socket, isDialer) => replicate(rooms, socket, isDialer ? { want: true } : { allow: true })
    }
  })),
  // A pub admits only the holders of a ticket. So the plain hosts have a key too.
  'plain': async () => {
    const { room, ticket } = await openGroup(await createSecret())
    return [writerName, 'pub', readerName].map((host) => endOf(createStore({ host, net: room, key: ticket })))
  },
  'a group': async () => {
    const group = await openGroup(await createSecret())
    const pub = createStore({ host: 'pub', net: group.room, ...pubOptions(group.ticket, { bytesMax: 1 << 30 }) })
    return [createStore({ host: writerName, group }), pub, createStore({ host: readerName, group })].map(endOf)
  }
} satisfies Record<string, () => Promise<End[]>>

export type Line = keyof typeof lines

const ends = await lines[sort as Line]()
const [{ store: writer }, { store: reader }] = [ends[0] as End, ends.at(-1) as End]
const received = new Received()
reader.on('change', received.add)
let written = 0

const nameOf = (number: number): string => `chat/${1e12 + number}-ann`
const messageOf = (number: number) => ({ by: 'ann', text: `${number} `.padEnd(80, 'x') })

async function connect(): Promise<void> {
  for (const [i, end] of ends.slice(1).entries()) {
    const port = await listen((socket) => end.join(socket, false))
    ends[i]?.join(await dial(port), true)
  }
  await quiet()
}

const deeds = {
  connect,
  quiet,

  /** The CPU of all hosts, and the bytes of all links, so far. */
  spent: () => ({ cpuMs: cpuMs(), bytes: traffic().read }),

  /** Writes in bursts, and waits after each until the reader has it. */
  async write(bursts: number, size: number): Promise<void> {
    for (let burst = 0; burst < bursts; burst += 1) {
      for (const end = written + size; written < end; written += 1) writer.register(nameOf(written)).write(messageOf(written))
      await received.reach(written)
    }
    if (!isDeepStrictEqual(reader.register(nameOf(written - 1)).value, messageOf(written - 1)))
      throw new Error('the last message has not arrived')
  },

  /** Cuts all links, makes new ones, and returns their bytes. */
  async reconnect(): Promise<number> {
    cut()
    await quiet()
    const before = traffic().read
    await connect()
    if (ends.some(({ store }) => store.peers().length === 0)) throw new Error('a host has no peer')
    return traffic().read - before
  }
}

export type Deeds = typeof deeds

serve(deeds)
