/**
 * Harms three server processes and their database, while users write to plain, signed and private
 * rooms. `SEED` chooses the steps, and the machine their timing. `ROUNDS` plays more histories.
 */
import test, { type Test } from 'tape'
import { createKeys } from '../../../addons/entries/signed.js'
import { Chance } from '../../../addons/sim/chance.js'
import { from } from '../../sim/seeds.js'
import { until } from '../../support/deadline.js'
import { freePort } from '../../support/loopback.js'
import { sharedCluster, skip, skipBouncer, type Cluster } from './cluster.js'
import { buildServer, ServerProcess } from './crashes/server.js'
import { group, Users } from './crashes/users.js'

type Scene = { cluster: Cluster; schema: string; server: ServerProcess; users: Users }

const secrets = { keys: await createKeys(), ticket: group.ticket }
const file = buildServer()

function moreWrites({ oracle }: Users, count = 8): Promise<unknown> {
  const goal = oracle.confirmations + count
  return until('more writes are confirmed', () => oracle.confirmations >= goal)
}

function restart(server: ServerProcess): Promise<unknown> {
  return until('a server starts', async () => await server.start() === null)
}

const harms = {
  kill: ({ server }) => restart(server),
  freeze: ({ server, users }) => server.freezeDuring(() => moreWrites(users, 3)),
  cut: ({ cluster }) =>
    cluster.sql("select pg_terminate_backend(pid) from pg_stat_activity where usename = 'test' and pid <> pg_backend_pid()"),
  crash: ({ cluster }) => cluster.stop().then(() => cluster.start()),
  async dump({ cluster, schema, users }) {
    const [dumpedAt, restore] = [users.oracle.tick(), await cluster.dump(schema)]
    await moreWrites(users)
    // The restore can lose a deadlock with a server.
    await users.oracle.lose(
      dumpedAt,
      () => until('the dump is restored', () => restore('--clean', '-1').then(() => true, () => false))
    )
  },
  async failover({ cluster, users }) {
    const [copiedAt, replace] = [users.oracle.tick(), await cluster.replica()]
    await moreWrites(users)
    await users.oracle.lose(copiedAt, () => replace().then(() => cluster.sql('select pg_promote()')))
  }
} satisfies Record<string, (scene: Scene) => Promise<unknown>>

async function play(t: Test, seed: number, plan: (keyof typeof harms)[], isPooled: boolean): Promise<void> {
  const [cluster, chance, schema] = [await sharedCluster(), new Chance(seed), `seed${seed}`]
  const storage = { schema, pollMs: chance.pick([50, 1_000]), compactBytesMin: chance.pick([500, 32_000]) }
  const settings = {
    ...secrets,
    url: isPooled ? await cluster.bouncer() : cluster.url,
    storage,
    idleMs: chance.pick([100, 1_500])
  }
  const servers = await Promise.all([1, 2, 3].map(async () => new ServerProcess(file, { ...settings, port: await freePort() })))
  const users = new Users(servers.map(({ address }) => address), new Chance(seed))
  const stop = async (): Promise<void> => Promise.all(servers.map((server) => server.kill())).then(() => users.close())
  t.teardown(stop)
  await Promise.all(servers.map(restart))
  for (const keepsRoomsOpen of [true, false, false]) await users.addMember(keepsRoomsOpen)

  let isOver = false
  const harm = async (): Promise<void> => {
    for (const name of chance.shuffled(plan)) {
      await moreWrites(users)
      await harms[name]({ cluster, schema, users, server: chance.pick(servers) })
    }
    await moreWrites(users)
  }
  const write = async (): Promise<void> => {
    await users.act()
    if (!isOver) await write()
  }
  await Promise.all([harm().finally(() => (isOver = true)), write(), write(), write()])

  await users.settle()
  await stop()
  const last = chance.pick(servers)
  await restart(last)
  await users.judge(last.address)
  t.deepEqual(users.faults.slice(0, 5), [], `seed ${seed}: ${users.oracle.confirmations} confirmed writes`)
  t.notOk(servers.some(({ hasCrashed }) => hasCrashed), 'no server has thrown')
}

for (let seed = from; seed < from + 3 * Number(process.env['ROUNDS'] ?? 1); seed += 3) {
  test(
    'loses no confirmed write when servers die or freeze, and the database crashes',
    { skip },
    (t) => play(t, seed, ['kill', 'freeze', 'crash', 'cut'], false)
  )
  test(
    'doubles no count, and gets held writes back, when a dump is restored',
    { skip },
    (t) => play(t, seed + 1, ['dump', 'kill'], false)
  )
  test(
    'does the same when a stale replica is promoted behind PgBouncer',
    { skip: skipBouncer },
    (t) => play(t, seed + 2, ['failover', 'kill'], true)
  )
}

test('says what to install when the package pg is missing', async (t) => {
  const port = await freePort()
  const server = new ServerProcess(buildServer('pg'), {
    ...secrets,
    url: `postgres://127.0.0.1:${port}`,
    port,
    storage: {},
    idleMs: 1
  })
  t.teardown(() => server.kill())
  t.match(String(await server.start()), /^ERR_OPTION.*npm install pg/)
})
