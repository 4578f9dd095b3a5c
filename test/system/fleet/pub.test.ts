/**
 * Tests pubs on real PostgreSQL: their admissions, and the installed program.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import pg from 'pg'
import test, { type Test } from 'tape'
import { createPub } from '../../../addons/entries/pub.js'
import { roomsInPostgres } from '../../../addons/entries/postgres.js'
import { openGroup } from '../../../addons/entries/private.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { AdmissionTable } from '../../../addons/postgres/sql/admission-table.js'
import type { RoomsAnswer } from '../../../cli/groups/response-types.js'
import { testStorage } from '../../addons/admission/storage-suite.js'
import { newKey, outcomeOf } from '../../addons/admission/town.js'
import { filesOf, memberOf, newGroup, pubOf, requestsTo } from '../../cli/groups/pubs.js'
import { env, hosted, program, run, says } from '../../support/built.js'
import { Authority, skip as noOpenssl } from '../../support/certificates.js'
import { eventually } from '../../support/deadline.js'
import { Program } from '../../support/program.js'
import { ask, asOperator, portOf, read } from '../../support/requests.js'
import { scratchFolder } from '../../support/scratch.js'
import { dumpsOf, restoreFolder } from '../dumps/dumps.js'
import type { PubFolder } from '../dumps/servers.js'
import { Cluster, skip } from '../postgres/cluster.js'
import { root } from './fleet.js'

// The installed program finds `pg` in the checkout.
env['NODE_PATH'] = join(root, 'node_modules')

const password = 'hunter2'
let [databases, servers] = [0, 0]
let starting: Promise<Cluster> | undefined

function clusterOf(): Promise<Cluster> {
  return starting ??= Cluster.start().then(async (cluster) => {
    for (const role of ['gossip', 'guest']) await cluster.sql(`create role ${role} login password '${password}'`)
    cluster.write('pg_hba.conf', 'host all test 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n')
    await cluster.sql('select pg_reload_conf()')
    return cluster
  })
}

async function newDatabase(): Promise<string> {
  const [cluster, name] = [await clusterOf(), `pub${++databases}`]
  await cluster.sql(`create database ${name} owner gossip`)
  return `postgres://gossip:${password}@127.0.0.1:${cluster.port}/${name}`
}

/** Starts the program with the variables of the manual's Deployment, on loopback. */
async function serverAt(t: Test, journal: string, tickets = '') {
  const manual = readFileSync(join(root, 'docs/addons/postgres.md'), 'utf8')
  const variables = {
    ...Object.fromEntries([...manual.matchAll(/name: (PULL_\w+), value: '(.*)'/g)].map(([, name = '', value]) => [name, value])),
    PULL_GOSSIP_JOURNAL: journal,
    PULL_GOSSIP_TICKETS: filesOf(tickets).file,
    PULL_GOSSIP_LISTEN: 'ws://127.0.0.1:0'
  }
  Object.assign(env, variables)
  const started = hosted(t, `server${++servers}`, '--http', '0', ...asOperator)
  for (const name of Object.keys(variables)) delete env[name]
  const pub = await started
  await pub.says(/it serves /)
  return { pub, ws: /ws:\S+/.exec(pub.out)?.[0] ?? '', port: portOf(t, /http:\S+/.exec(pub.out)?.[0] ?? '', asOperator) }
}

testStorage('PostgreSQL', async (t) => {
  const storage = roomsInPostgres((await clusterOf()).url, { schema: `suite${++databases}` })
  return async () => {
    const database = await storage.connect()
    t.teardown(() => database.close())
    return new AdmissionTable(database)
  }
}, { skip })

test('shares owners with the program when createPub has the same database', { skip }, async (t) => {
  const url = await newDatabase()
  const pub = await createPub({ host: 'pub', journal: roomsInPostgres(url) })
  await pub.issueToken('ann')
  await pub.close()
  t.match(await says(t, ['token', 'list', '--journal', ` "${url}"\r\n`]), /^ann +valid/m)
})

test('stays ready when one room is locked, but not when it may write no room', { skip }, async (t) => {
  const cluster = await clusterOf()
  const url = await newDatabase()
  const { group } = await newGroup()
  const { ws, port } = await serverAt(t, url, group.ticket)
  const ann = await memberOf(t, 'ann', group, ws)
  const other = new pg.Client(Object.assign(new URL(cluster.url), { pathname: new URL(url).pathname }).href)
  await other.connect()
  t.teardown(() => other.end())
  const statusDuring = async (obstacle: string, cure: string): Promise<number | undefined> => {
    await other.query(obstacle)
    ann.store.counter('n').increment()
    await eventually(async () => (await ask(port, '/health')).body.includes('unwritable'))
    const { status } = await ask(port, '/ready')
    await other.query(cure)
    await eventually(async () => !(await ask(port, '/health')).body.includes('unwritable'))
    return status
  }
  ann.store.counter('n').increment()
  await ann.connection.ready()
  t.equal(await statusDuring('begin; select from gossip.rooms for update', 'commit'), 200)
  t.equal(await statusDuring('revoke insert on gossip.log from gossip', 'grant insert on gossip.log to gossip'), 503)
})

test('refuses a quota above what a database holds, and serves an owner who has one already', { skip }, async (t) => {
  const url = await newDatabase()
  const { group } = await newGroup()
  const files = filesOf('')
  const former = await createPub({ host: 'pub', journal: files.journal })
  const token = await former.issueToken('ann', { bytesMax: 2 ** 30 })
  await former.close()
  await says(t, ['journal', 'copy', files.journal, url])
  const { ws } = await serverAt(t, url)
  await (await requestsTo(t, ws, token)).admit(group.ticket)
  const ann = await memberOf(t, 'ann', group, ws)
  ann.store.counter('n').increment()
  await ann.connection.ready()
  const quota = (size: string) => run(['token', 'quota', 'ann', '--room-bytes-max', size, '--journal', url])
  t.match((await quota(String(2 ** 28 + 1))).err, /256MiB at most/)
  t.equal((await quota('256MiB')).code, 0)
})

test('moves a group across two servers, and keeps the move through a restore and a kill', { skip }, async (t) => {
  const [cluster, url, { group }, fresh] = [await clusterOf(), await newDatabase(), await newGroup(), await newKey()]
  const [a, b] = await Promise.all([serverAt(t, url), serverAt(t, url)])
  const token = await says(t, ['token', 'issue', 'ann', '--journal', url])
  const [eve, ann] = [await memberOf(t, 'eve', group, b.ws), await requestsTo(t, a.ws, token)]
  eve.store.counter('n').increment(3)
  await ann.admit(group.ticket)
  await eve.connection.ready()
  const bob = await memberOf(t, 'bob', group, a.ws)
  await bob.connection.ready()
  t.equal(bob.store.counter('n').value, 3)
  await eventually(async () => ((await read<RoomsAnswer>(b.port, '/rooms')).owners[0]?.diskBytes ?? 0) > 100)

  await cluster.tool('pg_dump', '--format', 'custom', '--schema', 'gossip', '--file', 'rooms.dump', url)
  await ann.replace(group.room, fresh.ticket, 'move')
  await eventually(() => eve.rooms.pending()[0]?.reason === 'forbidden')
  a.pub.signal('SIGKILL')
  await cluster.tool('pg_restore', '--clean', '--if-exists', '--single-transaction', '--dbname', url, 'rooms.dump')
  await eventually(async () => (await run(['token', 'list', '--json', '--journal', url])).out.includes(fresh.room))
  const again = await requestsTo(t, (await serverAt(t, url)).ws, token)
  t.equal(await outcomeOf(again.admit(group.ticket)), 'retired')
  await again.release(group.room)
  await eventually(async () => (await read<RoomsAnswer>(b.port, '/rooms')).rows.map(({ name }) => name).join() === fresh.room)
})

test('holds a group at all servers when one starts with --restored, until its owner asks for it', { skip }, async (t) => {
  const [url, { group }] = [await newDatabase(), await newGroup()]
  const token = await says(t, ['token', 'issue', 'ann', '--journal', url])
  const running = await serverAt(t, url)
  await (await requestsTo(t, running.ws, token)).admit(group.ticket)
  const bob = await memberOf(t, 'bob', group, running.ws)
  bob.store.counter('n').increment(3)
  await bob.connection.ready()

  const { pub } = await pubOf(t, { ...filesOf(''), journal: url }, '--restored')
  t.match(pub.out, /1 of its rooms waits/)
  await eventually(() => bob.rooms.pending()[0]?.reason === 'forbidden')
  pub.signal('SIGKILL')
  const next = await serverAt(t, url)
  const ann = await requestsTo(t, next.ws, token)
  t.ok((await ann.check(group.room, group.room)).isHeld, 'also at a server that starts later')
  await ann.admit(group.ticket)
  const cem = await memberOf(t, 'cem', group, running.ws)
  await eventually(() => cem.store.counter('n').value === 3)
})

for (const [version, dump] of dumpsOf<PubFolder>('folder-pub')) {
  test(
    `keeps data, tokens and owners from a pub of ${version} into a database, and back`,
    { skip },
    async (t) => {
      const [url, group, other] = [await newDatabase(), await openGroup(dump.secret), await newKey()]
      const [journal, back] = [restoreFolder(dump.folder), filesOf(group.ticket)]
      const countAt = async (name: string, address: string): Promise<number> => {
        const { store, connection, rooms } = await memberOf(t, name, group, address)
        store.counter('n').increment()
        await connection.ready()
        await rooms.close()
        return store.counter('n').value
      }
      const stop = (pub: Program) => {
        pub.signal('SIGTERM')
        return pub.end
      }
      const token = await says(t, ['token', 'issue', 'ann', '--journal', journal])
      for (const time of ['once', 'twice']) t.match(await says(t, ['journal', 'copy', journal, url]), /1 room, with tokens/, time)

      const second = await serverAt(t, url, group.ticket)
      t.equal(await countAt('bob', second.ws), 2)
      await (await requestsTo(t, second.ws, token)).admit(other.ticket)
      await stop(second.pub)
      t.match((await run(['journal', 'copy', url, journal])).err, /has a journal already/)
      await says(t, ['token', 'withdraw', 'ann', '--journal', journal])
      t.match((await run(['journal', 'copy', journal, url])).err, /has other tokens/)
      await says(t, ['journal', 'copy', url, back.journal, '--host', 'pub'])

      const third = await pubOf(t, back)
      t.equal(await countAt('cy', third.ws), 3)
      t.deepEqual(await (await requestsTo(t, third.ws, token)).check(other.room, other.room), { state: 'current', isOwner: true })
      t.match((await run(['journal', 'copy', back.journal, url])).err, /ERR_LOCKED/)
    }
  )
}

test('is alive but not ready while its database is away, and never shows the password', { skip }, async (t) => {
  const [cluster, { group }] = [await clusterOf(), await newGroup()]
  const { pub, ws, port } = await serverAt(t, await newDatabase(), group.ticket)
  const ann = await memberOf(t, 'ann', group, ws)
  await ann.connection.ready()
  await cluster.stop()
  ann.store.counter('n').increment()
  await pub.says(/refused 127.0.0.1: .*PostgreSQL/)
  const answers = await Promise.all(
    ['/ready', '/alive', '/health', '/stats', '/rooms', '/metrics'].map((path) => ask(port, path))
  )
  t.deepEqual(answers.map(({ status }) => status), [503, 200, 200, 200, 200, 200])
  t.match(answers[5]?.body ?? '', /^pull_gossip_writable\S* 0$/m)
  t.notOk(ann.connection.status.value.synced)
  await cluster.start()
  await ann.connection.ready()
  await eventually(async () => (await ask(port, '/ready')).status === 200)
  pub.signal('SIGTERM')
  t.equal((await pub.end).code, 0)
  t.notOk([pub.out, pub.err, ...answers.map(({ body }) => body)].join().includes(password))
})

test('waits for a database that starts late, and says where it stores', { skip }, async (t) => {
  const cluster = await clusterOf()
  const place = ['--journal', await newDatabase(), '--schema', 'staging']
  const flags = ['--tickets', filesOf('').file, '--listen', 'ws://127.0.0.1:0', ...place]
  await cluster.stop()
  const pub = new Program(t, program, 'host', ...flags)
  const stopped = new Program(t, program, 'host', ...flags)
  for (const one of [pub, stopped]) await one.says(/it waits .*ECONNREFUSED/)
  stopped.signal('SIGTERM')
  t.equal((await stopped.end).code, 0)
  await cluster.start()
  await pub.says(/schema staging.*no TLS/)
  await says(t, ['token', 'issue', 'ann', ...place])
  t.match((await run(['token', 'list', ...place.slice(0, 2)])).err, /no rooms in the schema "gossip"/)
  t.match(await says(t, ['journal', 'copy', ...place.slice(1), scratchFolder()]), /with tokens/)
})

test('names the schema when a command may have missed that of the pub', { skip }, async (t) => {
  const url = await newDatabase()
  const right = ['--journal', url, '--schema', 'family']
  const noteOf = async (...words: string[]): Promise<string> => {
    const { code, err } = await run(words)
    t.equal(code, 0, err)
    return err
  }
  const addRoomTo = async (schema: string): Promise<void> => {
    const rooms = await createRooms({ host: 'pub', journal: roomsInPostgres(url, { schema }) })
    await rooms.open('lunch')
    await rooms.close()
  }
  t.match(await noteOf('token', 'issue', 'ann', '--json', ...right), /"family".*no rooms yet/, 'before the first start')
  await addRoomTo('family')
  t.match((await run(['token', 'list', '--journal', url])).err, /no rooms in the schema "gossip".*"family"/)
  for (const words of [['issue', 'ann', '--json'], ['issue', 'ann'], ['withdraw', 'ann'], ['list']])
    t.match(await noteOf('token', ...words, '--journal', url), /"gossip".*"family".*--schema/, words.join(' '))
  t.match(await noteOf('journal', 'copy', url, scratchFolder()), /"gossip".*"family"/)
  t.match(await noteOf('token', 'issue', 'ann', '--journal', url, '--schema', 'famly'), /"famly".*"family"/)
  await addRoomTo('gossip')
  t.match(await noteOf('token', 'list', '--journal', url), /"gossip".*"family".*--schema/, 'two pubs in one database')
  t.match(await noteOf('journal', 'upgrade', url, '--json'), /"gossip".*"family".*--schema/, 'an upgrade of one of them')
  t.equal(await noteOf('token', 'list', ...right), '')
})

test('names the cause, and not the password, when it cannot use a database', { skip: skip || noOpenssl }, async (t) => {
  const [cluster, url, authority] = [await clusterOf(), await newDatabase(), new Authority()]
  const { cert, key } = authority.of('db', { extension: 'subjectAltName=DNS:localhost' })
  cluster.write('server.crt', cert)
  cluster.write('server.key', key)
  await cluster.sql('alter system set ssl = on')
  await cluster.sql('select pg_reload_conf()')
  const secured = `${url.replace('127.0.0.1', 'localhost')}?sslmode=verify-full`
  const words = ['host', '--tickets', filesOf('').file, '--listen', 'ws://127.0.0.1:0', '--journal']
  const cases: [string[], RegExp][] = [
    [[url.replace(password, `${password}x`)], /ERR_KEY.*password/],
    [[url.replace('gossip:', 'guest:')], /ERR_RIGHT/],
    [[secured], /ERR_CERTIFICATE/],
    [[url.replace(password, `1/${password}`)], /%2F/],
    [[`DATABASE_URL=${url}`], /nothing around it/],
    [[url, '--durable', 'batch'], /--durable/]
  ]
  for (const [more, why] of cases) {
    const { code, out, err } = await run([...words, ...more])
    t.deepEqual([code !== 0, out, why.test(err), err.includes(password)], [true, '', true, false], err)
  }
  await says(t, ['token', 'issue', 'ann', '--journal', `${secured}&sslrootcert=${join(authority.folder, 'ca.pem')}`])

  const alone = scratchFolder()
  cpSync(dirname(program), alone, { recursive: true })
  const options = { env: { ...env, NODE_PATH: '' }, encoding: 'utf8', timeout: 60_000 } as const
  t.match(spawnSync(process.execPath, [join(alone, 'pull-gossip.js'), ...words, url], options).stderr, /npm install pg/)
})
