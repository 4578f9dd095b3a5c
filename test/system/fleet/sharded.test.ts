/**
 * Tests that a copy of example/fleet of 0.5.0 works with today's package, behind real HAProxy.
 */
import { isDeepStrictEqual } from 'node:util'
import test from 'tape'
import { eventually, until } from '../../support/deadline.js'
import { servers, type Server } from './fleet.js'
import { ShardedFleet, skip } from './sharded.js'
import { User, type Counts } from './users.js'

/** With so many teams, each of three servers gets some. */
const teams = Array.from({ length: 24 }, (_, i) => `team${i}`)

/** The writer uses only these. So the other rooms can reach a new owner only from the former one. */
const busyRooms = teams.map((team) => `${team}/0`)
const allRooms = [...busyRooms, ...teams.map((team) => `${team}/1`)].sort()

/** Waits until just these servers hold rooms, and each holds just its share. */
async function settle(sharded: ShardedFleet, listed: Server[]): Promise<void> {
  await until(`${listed.join(', ')} held their shares`, async () => {
    if (servers.some((name) => listed.includes(name) === (sharded.roomsOn(name).length === 0))) return false
    const owners = await Promise.all(allRooms.map((room) => sharded.ownerOf(room)))
    return !owners.includes(null) &&
      servers.every((name) => isDeepStrictEqual(sharded.roomsOn(name), allRooms.filter((_, i) => owners[i] === name)))
  })
}

test('keeps exact counts when a sharded fleet grows, loses a process and shrinks under writes', { skip }, async (t) => {
  const sharded = await ShardedFleet.create(t, ['a', 'b'])
  const { fleet } = sharded
  const userOf = (host: string) => User.create(t, host, teams, sharded.addressOf)
  const crash = (name: Server) => fleet.stop(name, 'SIGKILL').then(() => sharded.start(name))
  const written: Counts = {}
  await Promise.all(servers.map((name) => sharded.start(name)))
  const gone = await userOf('gone')
  for (const room of allRooms) await gone.visit(room, written)
  await gone.ready()
  await gone.rooms.close()
  const stopWriting = (await userOf('writer')).keepWriting(busyRooms, written)

  fleet.route(['a', 'b', 'c'])
  await settle(sharded, ['a', 'b', 'c'])
  await crash('c')
  fleet.route(['a', 'b'])
  await settle(sharded, ['a', 'b'])
  t.equal(await fleet.stop('c', 'SIGTERM'), 0)
  await stopWriting()

  await Promise.all([crash('a'), crash('b')])
  t.deepEqual(await (await userOf('reader')).read(allRooms), written)
})

test('keeps a room at its former owner when the new one would get only a part', { skip }, async (t) => {
  const sharded = await ShardedFleet.create(t, ['a'])
  const { fleet } = sharded
  fleet.edit('options: () => ({', "options: (room) => ({ authorize: () => ({ read: () => room !== 'acme/hidden', write: true }),")
  await sharded.start('a')
  const user = await User.create(t, 'ann', ['acme'], sharded.addressOf)
  for (const room of ['acme/small', 'acme/hidden']) await user.visit(room, {})
  const store = await user.rooms.open('acme/large')
  for (let i = 0; i < 20; i += 1) store.register(`page${i}`).write('x'.repeat(1_000))
  await user.ready()
  await user.rooms.close()

  fleet.edit('16 << 20', '10_000')
  await sharded.start('b')
  fleet.route(['b'])
  await eventually(() => !sharded.roomsOn('a').includes('acme/small'))
  const causes = [/large cannot move: .* space/, /hidden cannot move: .* authorize/]
  await eventually(() => causes.every((cause) => cause.test(fleet.complaints)))
  t.deepEqual(sharded.roomsOn('a'), ['acme/hidden', 'acme/large'])
})
