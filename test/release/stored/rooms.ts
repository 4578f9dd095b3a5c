/**
 * Samples of rooms and private groups in a folder and in LevelDB, with their secrets, tickets and anchors.
 */
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { ClassicLevel } from 'classic-level'
import * as privacy from '../../../addons/entries/private.js'
import * as roomy from '../../../addons/entries/rooms.js'
import { anchorsIn } from '../../../addons/private/anchors/anchor.js'
import { replicaOf } from '../../../addons/sim/checks/check.js'
import { eventually } from '../../support/deadline.js'
import { load, type Sample } from './sample.js'

export type Package = typeof privacy & typeof roomy
/** A member has the secret, and a pub the ticket. */
type Host = { host: string; folder: string; storage?: string; aheadMs?: number } & ({ secret: string } | { ticket: string })
export type Running = { rooms: roomy.Rooms; close: () => Promise<void> }
type Keys = { secret: string; room: string; ticket: string }

export const today: Package = { ...privacy, ...roomy }
/** More rooms than a stream has sessions, with names that a file system does not take as they are. */
export const plainNames = ['Team/A', 'team/a', 'con', ...Array.from({ length: 35 }, (_, i) => `room ${i}`)]
const storages = ['folder', 'level']

/** An `error` of the rooms has no listener, and so fails the test. */
export async function start(from: Package, host: Host): Promise<Running> {
  const ofGroup = 'secret' in host ? { group: await from.openGroup(host.secret) } : from.pubOptions(host.ticket)
  const { aheadMs = 0 } = host
  const db = host.storage === 'level' ? new ClassicLevel(host.folder) : null
  const rooms = await from.createRooms({
    host: host.host,
    journal: db === null ? host.folder : from.journalsInLevel(db),
    now: () => Date.now() + aheadMs,
    options: (name) => plainNames.includes(name) ? {} : ofGroup
  })
  rooms.on('error', (error) => {
    throw error
  })
  return { rooms, close: () => rooms.close().then(() => db?.close()) }
}

export function connect(member: Running, pub: Running): void {
  const [up, down] = [member.rooms.createStream({ want: true }), pub.rooms.createStream({ allow: true })]
  up.sink(down.source)
  down.sink(up.source)
}

export async function write({ rooms }: Running, names: string[], round: number): Promise<void> {
  await Promise.all(names.map(async (name) => {
    const store = await rooms.open(name)
    store.counter('count', { expire: Date.parse('2100-01-01') }).increment(round)
    store.register('title').write(`${name} ä ${round}`)
    store.set('list').add(`item ${round}`)
    store.set('list').delete(`item ${round - 1}`)
    await store.close()
  }))
}

/** Returns the rooms that do not hold what `rounds` calls of `write` leave. */
export async function wrongRooms({ rooms }: Running, names: string[], rounds: number): Promise<string[]> {
  const found = await Promise.all(names.map(async (name) => {
    const store = await rooms.open(name)
    const held = JSON.stringify([store.counter('count').value, store.register('title').value, store.set('list').values()])
    await store.close()
    return held === JSON.stringify([rounds * (rounds + 1) / 2, `${name} ä ${rounds}`, [`item ${rounds}`]]) ? [] : [held]
  }))
  return found.flat()
}

async function keysOf(from: Package): Promise<Keys> {
  const secret = await from.createSecret()
  const { room, ticket } = await from.openGroup(secret)
  return { secret, room, ticket }
}

function starterOf(from: Package, { secret, ticket }: Keys, folder: string, storage = 'folder') {
  return (host: string, aheadMs = 0): Promise<Running> =>
    start(from, {
      host,
      storage,
      aheadMs,
      folder: join(folder, `${host}-${storage}`),
      ...host === 'pub' ? { ticket } : { secret }
    })
}

/** Ann has made two rounds of writes in four rooms. Her pub has only the first. */
export const rooms: Sample<Keys> = {
  name: 'rooms',
  since: '0.5.0',
  async write(project, folder) {
    const old = await load<Package>(project, './private', './rooms')
    const keys = await keysOf(old)
    const names = [keys.room, ...plainNames.slice(0, 3)]
    for (const storage of storages) {
      const hostOf = starterOf(old, keys, folder, storage)
      const [ann, pub] = [await hostOf('ann'), await hostOf('pub')]
      await write(ann, names, 1)
      connect(ann, pub)
      await eventually(() => pub.rooms.names().length === names.length && ann.rooms.pending().length === 0)
      // A member writes its anchor when its open group has been quiet for a moment.
      const group = await ann.rooms.open(keys.room)
      await wait(4_000)
      await group.settled()
      await group.close()
      await pub.close()
      await write(ann, names, 2)
      await ann.close()
    }
    return keys
  },
  async check(t, folder, keys) {
    const names = [keys.room, ...plainNames.slice(0, 3)]
    const { room, ticket } = await today.openGroup(keys.secret)
    t.deepEqual([room, ticket, await today.roomOf(keys.ticket)], [keys.room, keys.ticket, keys.room])
    for (const storage of storages) {
      const hostOf = starterOf(today, keys, folder, storage)
      const [ann, pub, bob] = [await hostOf('ann'), await hostOf('pub'), await hostOf('bob')]
      for (const host of [ann, bob, pub]) t.teardown(host.close)
      t.deepEqual([ann, pub].map((host) => host.rooms.names().sort()), [names.toSorted(), names.toSorted()])
      connect(bob, pub)
      await eventually(async () => (await wrongRooms(bob, names, 1)).length === 0)
      const group = await bob.rooms.open(room)
      const anchored = [...anchorsIn(replicaOf(group).log).keys()].map(({ host }) => host)
      t.ok(anchored.includes('ann'), 'a new member reads the stored anchor')
      // Her rooms stay closed, so the stored index must show that they have unsent writes.
      connect(ann, pub)
      await eventually(async () => (await wrongRooms(bob, names, 2)).length === 0 && group.coherent)
      t.deepEqual(await wrongRooms(ann, names, 2), [])
      await group.close()
    }
  }
}

const centuriesMs = 500 * 365 * 86_400_000

/** A member whose clock is centuries ahead has given its writes the highest stamp. */
export const highestStamps: Sample<Keys> = {
  name: 'highest-stamps',
  since: '0.6.0',
  until: '0.6.0',
  // A copy begins a new life, which rewrites the registers of the earlier one only once its clock is corrected.
  canOpen: ({ isInPlace }) => isInPlace,
  async write(project, folder) {
    const old = await load<Package>(project, './private', './rooms')
    const keys = await keysOf(old)
    const member = await starterOf(old, keys, folder)('old', centuriesMs)
    const store = await member.rooms.open(keys.room)
    for (const name of ['kept', 'deleted']) store.register(name).write('old')
    store.delete({ kind: 'register', name: 'deleted' })
    await member.close()
    return keys
  },
  async check(t, folder, keys) {
    const hostOf = starterOf(today, keys, folder)
    const [old, ann, pub] = [await hostOf('old', centuriesMs), await hostOf('ann'), await hostOf('pub')]
    for (const host of [old, ann, pub]) t.teardown(host.close)
    const [its, hers] = [await old.rooms.open(keys.room), await ann.rooms.open(keys.room)]
    for (const member of [old, ann]) connect(member, pub)
    await eventually(() => hers.register('kept').value === 'old' && hers.coherent && its.coherent)
    hers.register('deleted').write('ann')
    await eventually(() => its.register('deleted').value === 'ann')
    for (const store of [its, hers]) t.deepEqual([store.register('kept').value, store.register('deleted').value], ['old', 'ann'])
  }
}
