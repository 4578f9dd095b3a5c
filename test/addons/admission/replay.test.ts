/**
 * The request `replay` does what an admission and a row of moves would do, or nothing.
 */
import test from 'tape'
import { eventually } from '../../support/deadline.js'
import { admissionsInMemory } from './memory.js'
import { newKey, newKeys, outcomeOf, Town, type Key } from './town.js'

const story = (name: string, play: Parameters<typeof Town.play>[0]) => test(name, Town.play(play))
const way = (...keys: Key[]): string[] => keys.map(({ ticket }) => ticket)
const keysOf = (length: number): Promise<Key[]> => Promise.all(Array.from({ length }, newKey))

story('opens only the last room, by one record, when a replay is sent twice', async (t, town) => {
  const [a, b, c, d, e] = await newKeys()
  const admissions = admissionsInMemory()
  const pub = await town.pub({ admissions })
  const ann = await town.owner(pub, 'ann')
  await ann.replay(way(a, b, c))
  await ann.replay(way(a, b, c))
  t.equal(admissions.records.length, 2, 'the token, and the replay')
  await ann.replay(way(c, d, e))
  const states = await Promise.all([a, b, c, d, e].map((key) => ann.stateOf(a, key)))
  t.deepEqual(states, ['moved', 'moved', 'moved', 'moved', 'current'])
  const [owner] = await pub.owners()
  t.deepEqual([owner?.rooms, owner?.replacedRooms, owner?.admissions], [[e.room], [c.room], 5])
  await ann.rooms.open(c.room)
  await eventually(() => ann.isForbidden(c))
  await ann.end(e.room)
  t.deepEqual((await pub.owners())[0]?.replacedRooms, [], 'an end finds the kept room')
})

story("changes nothing when a replay meets another owner's, a retired or a known room", async (t, town) => {
  const [moved, current, ended, listed, fresh] = await newKeys()
  const admissions = admissionsInMemory()
  const pub = await town.pub({ admissions, tickets: (room) => (room === listed.room ? listed.ticket : undefined) })
  const ann = await town.owner(pub, 'ann')
  const eve = await town.owner(pub, 'eve')
  const guest = await town.member(pub.createStream())
  await ann.replay(way(moved, current))
  await ann.admit(ended.ticket)
  await ann.end(ended.room)
  await eventually(() => admissions.records.length === 6) // The last record notes the ended room's deletion.
  const { length } = admissions.records
  t.equal(await outcomeOf(guest.replay(way(fresh, await newKey()))), 'token')
  for (const known of [moved, current, ended, listed]) {
    t.equal(await outcomeOf(eve.replay(way(known, fresh))), 'owner')
    t.equal(await outcomeOf(ann.replay(way(fresh, known))), 'taken')
    t.equal(await outcomeOf(ann.replay(way(fresh, known, await newKey()))), 'taken')
  }
  for (const retired of [moved, ended]) t.equal(await outcomeOf(ann.replay(way(retired, fresh))), 'retired')
  t.equal(await outcomeOf(ann.replay(way(current, moved, fresh))), 'taken')
  t.equal(admissions.records.length, length)
})

story('takes two to ten different tickets, and ends the stream of any other replay', async (t, town) => {
  const pub = await town.pub()
  const [a, b] = await newKeys()
  for (const wrong of [way(a), way(a, b, a), way(...await keysOf(11)), [a.room, b.ticket], a.ticket]) {
    const eve = await town.member(pub.createStream({ owner: 'eve', onEnd: () => {} }))
    await eve.admits
    eve.wire.say('ask', 99, null, 'replay', wrong)
    t.equal(await outcomeOf(eve.stateOf(a)), 'ERR_RESET')
  }
  const ann = await town.owner(pub, 'ann')
  t.equal(await outcomeOf(ann.replay(way(...await keysOf(10)))), 'done')
})

story('counts each room of a replay against the quotas', async (t, town) => {
  const bounds = { daily: { quota: { dailyMax: 1 } }, full: { admittedMax: 10 } }
  for (const [refusal, options] of Object.entries(bounds)) {
    const ann = await town.owner(await town.pub(options), 'ann')
    const [a, b, c, d] = await newKeys()
    await ann.replay(way(...await keysOf(8), a))
    t.equal(await outcomeOf(ann.replay(way(a, b, c, d))), refusal, 'twelve rooms')
    t.equal(await outcomeOf(ann.replay(way(a, b, c))), 'done', 'eleven rooms')
    t.equal(await outcomeOf(ann.replay(way(...await keysOf(2)))), refusal, 'a new group')
  }
  const bob = await town.owner(await town.pub({ quota: { roomsMax: 1 } }), 'bob')
  await bob.replay(way(...await keysOf(3)))
  t.equal(await outcomeOf(bob.replay(way(...await keysOf(2)))), 'rooms')
})

story('moves each group once more when dailyMax is spent', async (t, town) => {
  const ann = await town.owner(await town.pub({ quota: { dailyMax: 12 } }), 'ann')
  const [a, b, c] = await newKeys()
  const others = await keysOf(11)
  for (const { ticket } of [a, ...others]) await ann.admit(ticket)
  t.equal(await outcomeOf(ann.replace(a.room, b.ticket, 'renew')), 'daily')
  for (const { room } of others) await ann.replace(room, (await newKey()).ticket, 'move')
  await ann.replace(a.room, b.ticket, 'move')
  t.equal(await outcomeOf(ann.replace(b.room, c.ticket, 'move')), 'daily')
})
