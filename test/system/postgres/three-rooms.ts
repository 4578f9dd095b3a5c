/**
 * A pub with a plain, a signed and a private room, and users who read and write all three.
 */
import type { Store } from '../../../index.js'
import type { PostgresStorage } from '../../../addons/entries/postgres.js'
import * as privateToday from '../../../addons/entries/private.js'
import * as roomsToday from '../../../addons/entries/rooms.js'
import * as signedToday from '../../../addons/entries/signed.js'
import { person } from '../../addons/signed/hosts.js'
import { eventually } from '../../support/deadline.js'
import type { Project } from '../../support/released.js'
import { scratchFolder } from '../../support/scratch.js'

export const today = { ...privateToday, ...roomsToday, ...signedToday }
type Package = typeof today
type Rooms = roomsToday.Rooms

/** The dumps hold this group, so its secret never changes. */
const group = await today.openGroup('secret1-JfYtLugzngmKgWbTBtXe89AiAAhdSnikAnS1B5xxoAEucRDDC')
export const names = ["Team/A'; --", 'signed', group.room]
export const expire = Date.parse('2100-01-01')

export async function load(project: Project): Promise<Package> {
  return Object.assign(
    {},
    ...await Promise.all(['./private', './rooms', './signed'].map((entry) => project.load(entry)))
  ) as Package
}

export async function start(from: Package, host: string, journal: string | PostgresStorage): Promise<Rooms> {
  const options = async (name: string): Promise<roomsToday.RoomOptions> => {
    if (name === group.room) return host === 'pub' ? from.pubOptions(group.ticket) : { group }
    return name === 'signed' ? { signed: await from.signed({ keys: person(host).keys, follow: 'all', device: 'one' }) } : {}
  }
  return (await from.createRooms({ host, journal, options })).on('error', (error) => {
    throw error
  })
}

/** Lets a new user sync, read and write. Returns what it has read in each room. */
export async function visit(pub: Rooms, host: string): Promise<unknown[]> {
  const user = await start(today, host, scratchFolder())
  const stores = await Promise.all(names.map((name) => user.open(name)))
  const [up, down] = [user.createStream({ want: true }), pub.createStream({ allow: true })]
  up.sink(down.source)
  down.sink(up.source)
  await eventually(() => up.isSynced && up.pending().length === 0)
  const seen = stores.map((
    store
  ) => [store.counter('n').value, store.set('s').values().sort(), store.register('v').value, store.counter('gone').value])
  await Promise.all(stores.map((store) => write(store, host)))
  await user.close()
  return seen
}

async function write(store: Store, host: string): Promise<void> {
  store.counter('gone').increment()
  store.counter('n').increment(1, { expire })
  store.set('s').add('removed')
  await store.settled()
  store.counter('n').increment(1, { expire })
  store.set('s').delete('removed')
  store.set('s').add(host)
  store.register('v').write({ host, text: 'ä\0\n😀' })
  store.delete({ kind: 'counter', name: 'gone' })
  await store.settled()
}

export function after(...hosts: string[]): unknown[] {
  return names.map(() => [2 * hosts.length, hosts, { host: hosts.at(-1), text: 'ä\0\n😀' }, 0])
}

export async function countOwn(pub: Rooms): Promise<number> {
  const counter = (await pub.open('own')).counter('n')
  counter.increment()
  return counter.value
}
