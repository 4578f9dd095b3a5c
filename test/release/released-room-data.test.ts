/**
 * Exchanges rooms and groups between each release that has them and today's package: their
 * storages, secrets and tickets, and their streams with either version as the pub.
 */
import { ClassicLevel } from 'classic-level'
import test, { type Test } from 'tape'
import type * as Private from '../../lib/entries/private.js'
import type * as Rooms from '../../lib/entries/rooms.js'
import { eventually } from '../support/deadline.js'
import { forEachRelease, isAtLeast, openToday, type Project } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'

type Package = typeof Private & typeof Rooms
type Storage = 'folder' | 'level'
/** A member has the secret, and a pub the ticket. `folder` outlives the host's starts. */
type Host = { host: string; folder: string; storage: Storage } & ({ secret: string } | { ticket: string })
type Running = { rooms: Rooms.Rooms; close: () => Promise<void> }

const today = openToday()
/** More rooms than a stream has sessions, with names that a file system does not take as they are. */
const plainNames = ['Team/A', 'team/a', 'con', ...Array.from({ length: 35 }, (_, i) => `room ${i}`)]

async function load(project: Project): Promise<Package> {
  return { ...await project.load<typeof Private>('./private'), ...await project.load<typeof Rooms>('./rooms') }
}

async function start(t: Test, from: Package, host: Host): Promise<Running> {
  const ofGroup = 'secret' in host ? { group: await from.openGroup(host.secret) } : from.pubOptions(host.ticket)
  const db = host.storage === 'level' ? new ClassicLevel(host.folder) : null
  const rooms = await from.createRooms({
    host: host.host,
    journal: db === null ? host.folder : from.journalsInLevel(db),
    options: (name) => plainNames.includes(name) ? {} : ofGroup
  })
  rooms.on('error', (error) => t.error(error))
  const close = (): Promise<void> => rooms.close().then(() => db?.close())
  t.teardown(close)
  return { rooms, close }
}

function connect(member: Running, pub: Running): void {
  const [up, down] = [member.rooms.createStream({ want: true }), pub.rooms.createStream({ allow: true })]
  up.sink(down.source)
  down.sink(up.source)
}

async function write({ rooms }: Running, names: string[], round: number): Promise<void> {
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
async function wrongRooms({ rooms }: Running, names: string[], rounds: number): Promise<string[]> {
  const found = await Promise.all(names.map(async (name) => {
    const store = await rooms.open(name)
    const held = JSON.stringify([store.counter('count').value, store.register('title').value, store.set('list').values()])
    await store.close()
    return held === JSON.stringify([rounds * (rounds + 1) / 2, `${name} ä ${rounds}`, [`item ${rounds}`]]) ? [] : [held]
  }))
  return found.flat()
}

forEachRelease('rooms and groups', (project, version) => {
  if (!isAtLeast(version, '0.5.0')) return

  for (const storage of ['folder', 'level'] as const) {
    test(`opens whole what a member and a pub of ${version} kept in a ${storage}`, async (t) => {
      const [old, now] = [await load(project), await load(today)]
      const secret = await old.createSecret()
      const { room, ticket } = await old.openGroup(secret)
      const names = [room, ...plainNames.slice(0, 3)]
      const hostOf = (host: string): Host => ({
        host,
        storage,
        folder: scratchFolder(),
        ...host === 'pub' ? { ticket } : { secret }
      })
      const [ann, pub] = [hostOf('ann'), hostOf('pub')]

      const [oldAnn, oldPub] = [await start(t, old, ann), await start(t, old, pub)]
      await write(oldAnn, names, 1)
      connect(oldAnn, oldPub)
      await eventually(() => oldPub.rooms.names().length === names.length && oldAnn.rooms.pending().length === 0)
      await oldPub.close()
      await write(oldAnn, names, 2)
      await oldAnn.close()

      const [newAnn, newPub, bob] = [await start(t, now, ann), await start(t, now, pub), await start(t, now, hostOf('bob'))]
      t.deepEqual([newAnn, newPub].map(({ rooms }) => rooms.names().sort()), [names.toSorted(), names.toSorted()])
      connect(bob, newPub)
      await eventually(async () => (await wrongRooms(bob, names, 1)).length === 0)
      // Her rooms stay closed, so the stored index must show that they have unsent writes.
      connect(newAnn, newPub)
      await eventually(async () => (await wrongRooms(bob, names, 2)).length === 0)
      t.deepEqual(await wrongRooms(newAnn, names, 2), [])
    })
  }

  for (const isPubOld of [true, false]) {
    test(`replicates between members of ${version} and today when the pub is ${isPubOld ? 'old' : 'new'}`, async (t) => {
      const [old, now] = [await load(project), await load(today)]
      const [ofPub, other] = isPubOld ? [old, now] : [now, old]
      const secret = await other.createSecret()
      const { room, ticket } = await other.openGroup(secret)
      t.equal(await ofPub.roomOf(ticket), room)
      const names = [room, ...plainNames]
      const pub = await start(t, ofPub, { host: 'pub', storage: 'folder', folder: scratchFolder(), ticket })
      const ann = await start(t, old, { host: 'ann', storage: 'folder', folder: scratchFolder(), secret })
      const bob = await start(t, now, { host: 'bob', storage: 'folder', folder: scratchFolder(), secret })
      for (const member of [ann, bob]) connect(member, pub)
      for (const [round, writer, reader] of [[1, ann, bob], [2, bob, ann]] as const) {
        await write(writer, names, round)
        await eventually(async () => (await wrongRooms(reader, names, round)).length === 0)
      }
      t.deepEqual(await wrongRooms(pub, plainNames, 2), [])
    })
  }
})
