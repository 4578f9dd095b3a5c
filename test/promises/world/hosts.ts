/**
 * Starts users and pubs, as single stores or as rooms. The cases see no difference.
 */
import { createStore, type Duplex, type Store } from '../../../index.js'
import { Groups } from '../../../addons/groups/groups.js'
import { createRooms, type RoomOptions, type Rooms } from '../../../addons/entries/rooms.js'
import { deviceWith } from './device.js'
import { startFromImage } from './imaged-journal.js'
import { journalsInMemory } from './journals.js'
import { modes, type Role } from './modes.js'
import type { Sort } from './sort.js'
import type { WorldTime } from './time.js'

/** `now` is the host's clock, and `expect` holds for all its rooms. The others are for `store` alone. */
export type HostOptions = Pick<RoomOptions, 'authorize' | 'expect' | 'limits' | 'now' | 'stamps'>

type Host = {
  /** Its name in the case, which is the `id` of its peers' streams. */
  label: string
  /** Its name as peers see it. */
  host: string
  createStream(peer: Host): Duplex<unknown, unknown>
  /** Asks `authorize` again. */
  review(): void
  close(): Promise<void>
}

export type Pub = Host

export type User = Host & {
  /** The store that a case plays in: the room that was opened last. */
  store: Store
  /** All open rooms, or the single store. */
  stores: Store[]
}

/** `onError` gets the event `error` of every host. */
export type Setting = { sort: Sort; time: WorldTime; rooms: string[]; onError: (error: unknown) => void }

export async function startUser(setting: Setting, label: string, given: HostOptions): Promise<User> {
  if (setting.sort.openRooms === 0) return startStore(setting, label, 'user', given)
  if (setting.sort.isDevice) return startGroups(setting, label, given)
  const [rooms] = await startRooms(setting, label, 'user', given) as [Rooms]
  const stores = await Promise.all(setting.rooms.map((name) => rooms.open(name)))
  return {
    ...hostOf(setting, label, [rooms]),
    store: stores.at(-1) as Store,
    stores,
    createStream: (pub) => rooms.createStream({ want: true, id: pub.label })
  }
}

export async function startPub(setting: Setting, label: string, given: HostOptions): Promise<Pub> {
  if (setting.sort.openRooms === 0) return startStore(setting, label, 'pub', given)
  const servers = await startRooms(setting, label, 'pub', given)
  const users: Host[] = []
  return {
    ...hostOf(setting, label, servers),
    createStream(user) {
      if (!users.includes(user)) users.push(user)
      const server = servers[users.indexOf(user) % servers.length] as Rooms
      return server.createStream({ allow: true, user: user.label })
    }
  }
}

async function startStore(setting: Setting, label: string, role: Role, given: HostOptions): Promise<User> {
  const { sort, time, rooms: [room = ''], onError } = setting
  const options = await optionsOf(setting, label, role, given, room)
  const all = { ...options, host: modes[sort.mode].hostOf(label), time: time.clock, now: given.now ?? time.date }
  const store = sort.imagedCounters === undefined ? createStore(all) : await startFromImage(all, sort.imagedCounters, time)
  store.on('error', onError).on('filling', () => {})
  return {
    label,
    host: store.host,
    store,
    stores: [store],
    createStream: ({ host, label: id }) => store.createStream(role === 'user' ? { id, host } : { id, expected: false }),
    review: () => store.reauthorize(),
    close: () => store.close()
  }
}

async function startGroups(setting: Setting, label: string, given: HostOptions): Promise<User> {
  const { time, rooms, onError } = setting
  const groups = new Groups(deviceWith(rooms, time), {
    host: label,
    time: time.clock,
    now: given.now ?? time.date,
    options: (room) => optionsOf(setting, label, 'user', given, room)
  })
  await groups.on('error', onError).on('filling', () => {}).start()
  const stores = await Promise.all(rooms.map((id) => groups.open(id)))
  return {
    label,
    host: label,
    store: stores.at(-1) as Store,
    stores,
    createStream: (pub) => groups.createStream({ id: pub.label }),
    review: () => stores.forEach((store) => store.reauthorize()),
    close: () => groups.close()
  }
}

async function startRooms(setting: Setting, label: string, role: Role, given: HostOptions): Promise<Rooms[]> {
  const { sort, time, onError } = setting
  const options = {
    host: label,
    time: time.clock,
    now: given.now ?? time.date,
    options: (room: string) => optionsOf(setting, label, role, given, room)
  }
  const all = role === 'pub' && sort.startServers !== undefined
    ? await sort.startServers(options, time)
    : [await createRooms({ ...options, journal: journalsInMemory(time.clock) })]
  // The cases read from the stores why a room stalls.
  return all.map((rooms) => rooms.on('error', onError).on('stalled', () => {}).on('filling', () => {}))
}

function hostOf({ sort }: Setting, label: string, all: Rooms[]): Omit<Host, 'createStream'> {
  return {
    label,
    host: modes[sort.mode].hostOf(label),
    review: () => all.forEach((rooms) => rooms.review()),
    close: async () => void await Promise.all(all.map((rooms) => rooms.close()))
  }
}

async function optionsOf(setting: Setting, label: string, role: Role, given: HostOptions, room: string): Promise<RoomOptions> {
  const { authorize, expect, limits, stamps } = given
  const options = { ...await setting.time.holdFor(modes[setting.sort.mode].optionsOf(label, role, room)), expect, stamps }
  return room === setting.rooms.at(-1)
    ? { ...options, ...authorize && { authorize }, limits: { ...options.limits, ...limits } }
    : options
}
