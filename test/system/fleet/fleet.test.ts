/**
 * Tests example/fleet with real PostgreSQL and HAProxy.
 */
import { once } from 'node:events'
import { join } from 'node:path'
import test from 'tape'
import { WebSocket } from 'ws'
import { eventually } from '../../support/deadline.js'
import { Cluster, skip as noDatabase } from '../postgres/cluster.js'
import { Fleet, queryOf, root, servers, skip as noProxy } from './fleet.js'
import { User, type Counts } from './users.js'

const skip = noProxy || noDatabase
const example = join(root, 'example/fleet')
const teams = ['red', 'green', 'blue']
const busyRooms = teams.map((team) => `${team}/busy`)

test('keeps exact counts when servers are killed, frozen and rolled out under writes', { skip }, async (t) => {
  const fleet = await Fleet.create(t, example, { DATABASE_URL: (await Cluster.start()).url })
  await Promise.all(servers.map((name) => fleet.start(name)))
  await fleet.restartProxy()
  let users = 0
  const newUser = () => User.create(t, `user${++users}`, teams, (team) => `${fleet.front}/?${queryOf(team)}`)
  const [written, confirmed]: [Counts, Counts] = [{}, {}]
  // Their six connections reach all three servers.
  const writers = [await newUser(), await newUser()]
  const stops = writers.map((user) => user.keepWriting(busyRooms, written))

  /** Each visitor leaves for good, so only the database can have its writes. */
  const visit = async (when: string): Promise<void> => {
    const visitor = await newUser()
    for (const team of teams) await visitor.visit(`${team}/quiet`, confirmed)
    t.deepEqual(await visitor.read(Object.keys(confirmed)), confirmed, `a synced newcomer has all confirmed writes ${when}`)
    const due = { ...written }
    for (const writer of writers) await eventually(() => writer.holds(due))
  }
  await visit('at the start')
  await fleet.stop('a', 'SIGKILL')
  await visit('after a kill')
  await fleet.start('a')
  fleet.signal('b', 'SIGSTOP')
  await visit('beside a frozen server')
  fleet.signal('b', 'SIGCONT')
  fleet.edit('bytesMax: 16 << 20', 'bytesMax: 8 << 20, elementsMax: 500')
  for (const name of ['c', 'a', 'b'] as const) {
    t.equal(await fleet.stop(name, 'SIGTERM'), 0)
    await fleet.start(name)
    await visit(`after ${name} got other options`)
  }
  await Promise.all(stops.map((stop) => stop()))

  await Promise.all(servers.map((name) => fleet.stop(name, 'SIGKILL')))
  await fleet.start('c')
  const all = { ...written, ...confirmed }
  t.deepEqual(await (await newUser()).read(Object.keys(all)), all, JSON.stringify(all))
})

test('admits a user only to the rooms of its team, and is ready only with its database', { skip }, async (t) => {
  const cluster = await Cluster.start()
  const fleet = await Fleet.create(t, example, { DATABASE_URL: cluster.url }, ['a'])
  await fleet.start('a')
  await fleet.restartProxy()
  const token = await fleet.run('token.js', 'acme')
  t.equal(await fleet.run('user.js', 'ann', fleet.front, 'acme/lunch', token), '1')
  t.equal(await fleet.run('user.js', 'bob', fleet.front, 'acme/lunch', token), '2')
  t.match(String(await once(new WebSocket(`${fleet.front}/?${queryOf('acme')}0`), 'error')), /403/)

  const neighbour = await User.create(t, 'neighbour', ['acme'], () => `${fleet.front}/?${queryOf('acm')}`)
  const forbidden = once(neighbour.rooms as never, 'forbidden')
  const store = await neighbour.rooms.open('acme/lunch')
  await forbidden
  t.equal(store.counter('visits').value, 0)

  await cluster.stop()
  t.equal((await fleet.get('a', '/ready'))?.status, 503)
  await cluster.start()
  await eventually(async () => (await fleet.get('proxy', '/ready'))?.status === 200)
})
