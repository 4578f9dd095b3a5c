/**
 * Starts the hosts of each sort of store on their journals. A history sees no difference between them.
 */
import { createStore, type Duplex, type Store } from '../../../index.js'
import { bounds, createStore as createPageStore, journals as journalsPart } from '../../../addons/entries/browser.js'
import { register, set } from '../../../addons/entries/kinds.js'
import { createNode, type Transport } from '../../../addons/entries/node.js'
import { createRooms, type RoomJournals, type RoomOptions, type Rooms } from '../../../addons/entries/rooms.js'
import { Groups } from '../../../addons/groups/groups.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { deviceWith } from '../world/device.js'
import { modes } from '../world/modes.js'
import type { Mode } from '../world/sort.js'
import { second, type WorldTime } from '../world/time.js'
import type { Machine } from './machine.js'

export type Product = { createStore: typeof createStore; createNode: typeof createNode; createRooms: typeof createRooms }
export const today: Product = { createStore, createNode, createRooms }

/** What a host starts with. `journals` outlast it. */
export type Start = {
  name: string
  room: string
  product: Product
  expect: readonly string[]
  journals: RoomJournals
  world: WorldTime
  clocks: { time: Machine; now: () => number; random: () => number }
  onError: (error: unknown) => void
}

export type Running = {
  /** Lends the store. A room is opened for each use, so it can leave memory in between. Undefined at a host that cannot read. */
  use?: (act: (store: Store) => Promise<void> | void) => Promise<void>
  createStream(peer: string, isDialling: boolean): Duplex<unknown, unknown>
  /** Serves a client. */
  accept?: (connection: Connection) => void
  close(): Promise<unknown>
}

export type Sort = {
  mode: Mode
  /** Whether an edge can only connect to the hub. */
  isStar?: boolean
  /** How long a write may take to get from one edge of a star to the other. Default: three seconds. */
  arrivalMs?: number
  startHub(start: Start): Promise<Running>
  startEdge(start: Start): Promise<Running>
}

const offline = new Error('the page is offline')

/** Rare pings let hours pass quickly. */
export const pings = { pingMs: 90 * second, timeoutMs: 400 * second }

/** Each increment is another power of two, also a client's. */
const limits = { ...pings, clientAmountMax: 2 ** 52 }

const hubRights: RoomOptions = {
  authorize: ({ host }) => host !== 'client' || { write: true, sets: true, expire: true, delete: true }
}

async function optionsOf(mode: Mode, { name, room, world }: Start, more: RoomOptions = {}): Promise<RoomOptions> {
  const options = await world.holdFor(modes[mode].optionsOf(name, name === 'hub' ? 'pub' : 'user', room))
  return { ...options, ...more, limits: { ...options.limits, ...limits } }
}

/** A host's visitors come and go. It waits only for the peers that it dials. */
function runningOf(store: Store, { onError }: Start): Running {
  store.on('error', (error) => error !== offline && onError(error)).on('undelivered', () => {})
  return {
    use: async (act) => act(store),
    createStream: (id, expected) => store.createStream({ id, expected, onEnd() {} }),
    close: () => store.close()
  }
}

async function startStore(mode: Mode, start: Start): Promise<Running> {
  const { name, room, product, journals, clocks } = start
  const expect = start.expect.map((peer) => modes[mode].hostOf(peer))
  const options = { ...await optionsOf(mode, start, { expect }), ...clocks, journal: await journals.open(room) }
  return runningOf(product.createStore({ ...options, host: modes[mode].hostOf(name) }), start)
}

async function startNode(start: Start): Promise<Running> {
  const { name: host, room, product, journals, clocks, onError } = start
  let accept: Parameters<NonNullable<Transport['listen']>>[1] = () => {}
  const sim: Transport = {
    connect: () => Promise.reject(new Error('the hub dials nobody')),
    async listen(uri, given) {
      accept = given
      return { uri, close() {} }
    }
  }
  const options = { ...await optionsOf('plain', start, hubRights), ...clocks, journal: await journals.open(room) }
  const node = product.createNode({ ...options, host, listen: 'sim://hub', transports: { sim } }).on('error', onError)
  return { ...runningOf(node.store, start), accept: (connection) => accept(connection, null), close: () => node.close() }
}

/** A page expects no host by name. It dials as it loads, which fails while it is offline. */
async function startPage(start: Start): Promise<Running> {
  const { name: host, room, journals, clocks } = start
  const options = { host, net: room, limits, ...clocks, journal: await journals.open(room) }
  const store = createPageStore({ ...options, kinds: [register, set], parts: { bounds, journals: journalsPart } })
  const running = runningOf(store as Store, start)
  for (const peer of start.expect) running.createStream(peer, true).sink((_, cb) => cb(offline))
  return running
}

function useOf(open: () => Promise<Store>): NonNullable<Running['use']> {
  return async (act) => {
    const store = (await open()).on('undelivered', () => {})
    await act(store)
    await store.close()
  }
}

/** `servers` share one storage, and each edge has its own. */
export function runningOfRooms(servers: readonly Rooms[], { room, onError }: Start): Running {
  const [first, last] = [servers[0] as Rooms, servers.at(-1) as Rooms]
  for (const rooms of servers) rooms.on('error', onError).on('stalled', () => {})
  return {
    use: useOf(() => first.open(room)),
    createStream: (id, isDialling) =>
      (id === 'ann' ? first : last).createStream({ ...isDialling ? { id, want: true } : { allow: true }, onEnd() {} }),
    accept: (connection) => last.accept(room, connection, { create: true }),
    close: () => Promise.all(servers.map((rooms) => rooms.close()))
  }
}

export function roomsOptionsOf(mode: Mode, start: Start) {
  const more = start.name !== 'hub' ? { expect: start.expect } : mode === 'plain' ? hubRights : {}
  return {
    host: start.name,
    ...start.clocks,
    limits: { ...pings, idleMs: 30 * second },
    options: () => optionsOf(mode, start, more)
  }
}

export async function startRooms(mode: Mode, start: Start): Promise<Running> {
  return runningOfRooms([await start.product.createRooms({ ...roomsOptionsOf(mode, start), journal: start.journals })], start)
}

async function startDevice(start: Start): Promise<Running> {
  const { room, world, journals, onError } = start
  const groups = new Groups(deviceWith([room], world, journals), roomsOptionsOf('group', start))
  await groups.on('error', onError).start()
  return {
    use: useOf(() => groups.open(room)),
    createStream: (id) => groups.createStream({ id, onEnd() {} }),
    close: () => groups.close()
  }
}

/** A group's pub holds only boxes. */
export function asPub({ createStream, close }: Running): Running {
  return { createStream, close }
}

export const sorts = {
  stores: { mode: 'plain', startHub: startNode, startEdge: (start) => startStore('plain', start) },
  pages: { mode: 'plain', startHub: startNode, startEdge: startPage },
  rooms: { mode: 'plain', startHub: (start) => startRooms('plain', start), startEdge: (start) => startRooms('plain', start) },
  signed: { mode: 'signed', startHub: (start) => startStore('signed', start), startEdge: (start) => startStore('signed', start) },
  group: {
    mode: 'group',
    startHub: async (start) => asPub(await startStore('group', start)),
    startEdge: (start) => startStore('group', start)
  },
  devices: {
    mode: 'group',
    isStar: true,
    startHub: async (start) => asPub(await startRooms('group', start)),
    startEdge: startDevice
  }
} satisfies Record<string, Sort>
