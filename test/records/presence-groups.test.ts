/**
 * Tests presence with real groups and their pub, in virtual time. `MEMBERS=50` measures a larger group.
 */
import test from 'tape'
import { presence } from '../../lib/records/index.js'
import type { SimTab } from '../groups/world/profile.js'
import { play } from '../groups/world/world.js'
import { slow } from '../support/slow.js'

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
    await bob.groups.leave(id)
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
