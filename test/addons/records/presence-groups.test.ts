/**
 * Tests presence with real groups and their pub, in virtual time. `MEMBERS=50` measures a larger group.
 */
import test from 'tape'
import { presence } from '../../../addons/entries/records.js'
import type { SimTab } from '../groups/world/profile.js'
import type { Storage } from '../groups/world/storage.js'
import { play } from '../groups/world/world.js'
import { slow } from '../../support/slow.js'
import { day } from './lists.js'

const minute = 60_000
const members = Number(process.env['MEMBERS'] ?? 3)

async function enter({ groups, profile }: SimTab, id: string): Promise<() => string[]> {
  const online = presence<string>(await groups.open(id), 'here/')
  online.here(profile.name)
  return () => online.value.map(([, who]) => who).sort()
}

test(
  'shows one entry after a reload, a takeover and a renewal, and lets a member leave offline',
  slow,
  (t) => play(async (world) => {
    const { ann, id, link } = await world.family()
    const seen = await enter(ann, id)
    let bob = await world.member('bob', link)
    for (const isCrash of [false, true, false]) {
      if (isCrash) bob.crash()
      bob = await bob.profile.tab()
      await enter(bob, id)
      await world.sleep(5_000)
      t.deepEqual(seen(), ['ann', 'bob'])
    }
    await enter(bob, id)
    bob.profile.setOnline(false)
    await bob.groups.leave(id, { discard: true })
    const seenAfter = await enter(ann, await ann.groups.renew(id))
    await world.sleep(5_000)
    t.deepEqual(seenAfter(), ['ann'])
  })
)

test('stays saved, and sends little, while all members are present', slow, (t) => play(async (world) => {
  const { ann, id, link } = await world.family()
  const others = await Promise.all(Array.from({ length: members - 1 }, (_, i) => world.member(`member${i}`, link)))
  const dial = world.dial.bind(world)
  let bytes = 0
  const count = ({ length }: { length: number }): void => {
    bytes += length
  }
  world.dial = (thread) => {
    const socket = dial(thread)
    for (const end of thread === ann.thread ? [socket, socket.peer] : []) Object.assign(end ?? {}, { onSend: count })
    return socket
  }
  ann.cut()
  const seen = await enter(ann, id)
  for (const tab of others) {
    await enter(tab, id)
    await world.sleep(minute / members)
  }
  await world.sleep(minute)
  bytes = 0
  const states = new Set([ann.row(id).state])
  ann.groups.list.subscribe(() => states.add(ann.row(id).state))
  await world.sleep(3 * minute)
  t.deepEqual([seen().length, [...states]], [members, ['saved']])
  const hourBytes = 20 * bytes
  t.ok(hourBytes > 0 && hourBytes < 250_000 + 35_000 * members, `${hourBytes} bytes an hour at each of ${members} members`)
}))

function bytesOf(storages: Pick<Storage, 'databases'>[]): number {
  return storages.flatMap(({ databases }) => [...databases.values()]).flatMap((entries) => [...entries].flat()).join('').length
}

test('fills no journal at the pub or at a member through a year of visits', slow, (t) =>
  play(
    async (world) => {
      const { ann, id, link } = await world.family()
      const bob = await world.member('bob', link)
      const sizes: { pub: number; member: number }[] = []
      for (const tab of [ann, bob]) tab.quit()
      for (let visit = 0; visit < 73; visit += 1) {
        const tabs = [await ann.profile.tab(), await bob.profile.tab()]
        for (const tab of tabs) await enter(tab, id)
        await world.sleep(1.5 * minute)
        tabs[0]?.quit()
        tabs[1]?.crash()
        await world.pub.close()
        await world.sleep(5 * day)
        await world.startPub({}, world.backUp())
        sizes.push({ pub: bytesOf([world.backUp()]), member: bytesOf(bob.profile.storages) })
      }
      for (const host of ['pub', 'member'] as const) {
        const bytes = sizes.map((size) => size[host])
        // The journals grow a little with each of the first 32 starts.
        const early = Math.max(...bytes.slice(0, 37))
        t.ok(Math.max(...bytes) < 1.05 * early, `${host}: ${early} bytes after half a year, and ${bytes.at(-1)} at the end`)
      }
    },
    1,
    366 * day
  ))
