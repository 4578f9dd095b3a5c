/**
 * Measures rooms in PostgreSQL beside one server with files and `durable: 'sync'`. It needs Linux,
 * for the CPU time of the database.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { Cluster, skip } from '../../test/system/postgres/cluster.js'
import type { Bench } from '../bench.js'
import { atMost, plain, ratio, type Outcome } from '../figures.js'
import { inFolder } from '../folder.js'
import type { Host } from '../host.js'
import type { Deeds } from '../processes/fleet.js'

type Measured = Record<string, number>

const parts = {
  single: 'a message, ms of CPU',
  burst: 'each of 100 messages at once, ms of CPU',
  statements: 'statements for each of 100 messages at once',
  load: 'a cold load of 10,000 posts, ms of CPU',
  turn: 'longest turn of that load, ms',
  kill: 'a write is confirmed after kill -9, ms',
  start: 'the start, ms of CPU',
  memory: 'resident memory, MB',
  idle: 'statements a second without users',
  vacuum: 'tables after VACUUM / live data',
  full: 'tables after VACUUM FULL / live data'
}

const schema = 'gossip'
const deadlineMs = 600_000

/** The storage of one measurement. */
class Site {
  constructor(
    readonly bench: Bench,
    readonly cluster: Cluster,
    private readonly folder: string,
    private readonly hasFiles: boolean
  ) {}

  async server(): Promise<Host<Deeds>> {
    const server = await this.bench.fork<Deeds>('fleet', 'server')
    server.deadlineMs = deadlineMs
    await (this.hasFiles
      ? server.do('start', 'pub', join(this.folder, 'pub'))
      : server.do('start', 'pub', this.cluster.url, schema))
    return server
  }

  async user(name: string, addresses: string[]): Promise<Host<Deeds>> {
    const user = await this.bench.fork<Deeds>('fleet', name)
    user.deadlineMs = deadlineMs
    await user.do('start', name, join(this.folder, name))
    await user.do('join', addresses)
    return user
  }

  /** Returns what the server and the database use during `work`, divided by `count`. */
  async cost(server: Host<Deeds>, count: number, work: () => Promise<unknown>): Promise<{ cpuMs: number; statements: number }> {
    const [before, databaseMs] = [await server.do('usage'), this.databaseMs()]
    await work()
    const after = await server.do('usage')
    const cpuMs = after.cpuMs - before.cpuMs + this.databaseMs() - databaseMs
    return { cpuMs: cpuMs / count, statements: (after.statements - before.statements) / count }
  }

  /** The CPU time of the database's running and ended processes. Linux counts it in hundredths of a second. */
  databaseMs(): number {
    const { pid } = this.cluster
    const all = this.hasFiles ? [] : readdirSync('/proc').map(Number).filter(Boolean).map((id) => ({ id, fields: statOf(id) }))
    const own = all.filter(({ id, fields: [, parent] }) => id === pid || parent === pid)
    return 10 * own.flatMap(({ fields }) => fields.slice(11, 15)).reduce((sum, ticks) => sum + ticks, 0)
  }
}

export async function fleet(bench: Bench): Promise<Outcome> {
  const head = { row: 'fleet', title: 'servers keep their rooms in PostgreSQL' }
  if (skip !== false || process.platform !== 'linux') {
    bench.remarks.push('nothing was measured: the row needs Linux and PostgreSQL')
    return { ...head, figures: [], verdicts: [], notes: [] }
  }
  const cluster = await Cluster.start('fsync = on', 'shared_buffers = 128MB')
  const cases = {
    'files': traffic,
    'PostgreSQL': traffic,
    'two servers': failover,
    '1,000 rooms': (site: Site) => manyRooms(site, 1_000),
    '1,000,000 rooms': (site: Site) => manyRooms(site, bench.size(1_000_000, 10_000)),
    'a million overwrites': overwrites
  }
  type Case = keyof typeof cases
  const measure = (name: Case) => inFolder((folder) => cases[name](new Site(bench, cluster, folder, name === 'files')))
  const { figures, notes } = await bench.interleaved(Object.keys(cases) as Case[], '', async (name) => {
    await cluster.sql(`drop schema if exists ${schema} cascade`)
    return measure(name)
  })
  await cluster.stop()
  const alone = (name: Case, part: string, aim: number) => plain(part, figures.get(`${name}: ${part}`), atMost(aim))
  const beside = (one: Case, other: Case, part: string, aim: number) =>
    ratio(`${part}: ${one} / ${other}`, figures.get(`${one}: ${part}`), figures.get(`${other}: ${part}`), atMost(aim))
  const verdicts = [
    ...[parts.single, parts.burst].flatMap((part) => beside('PostgreSQL', 'files', part, 1.3)),
    ...alone('PostgreSQL', parts.statements, 0.05),
    ...beside('PostgreSQL', 'files', parts.load, 2),
    ...alone('PostgreSQL', parts.turn, 50),
    ...alone('two servers', parts.kill, 2_000),
    ...[parts.start, parts.memory].flatMap((part) => beside('1,000,000 rooms', '1,000 rooms', part, 1.2)),
    ...[parts.vacuum, parts.full].flatMap((part) => alone('a million overwrites', part, 5)),
    ...alone('1,000 rooms', parts.idle, 1)
  ]
  return { ...head, figures: [...figures.values()], notes, verdicts }
}

/** A writer and a reader chat at one server. Then a new server loads large rooms. */
async function traffic(site: Site): Promise<Measured> {
  const [server, count, large] = [await site.server(), site.bench.size(1_000, 100), ['a', 'b', 'c', 'd']]
  const address = await server.do('listen')
  const [writer] = [await site.user('ann', [address]), await site.user('bob', [address])]
  await writer.do('write', 'chat', count / 2, 1, {})
  const single = await site.cost(server, count, () => writer.do('write', 'chat', count, 1, {}))
  const burst = await site.cost(server, 10 * count, () => writer.do('write', 'chat', count / 10, 100, {}))
  for (const room of [...large, 'watched']) await server.do('write', room, count / 10, 100, { disk: true })
  await server.do('close')
  const next = await site.server()
  const load = await site.cost(next, large.length, async () => {
    for (const room of large) await next.do('open', room)
  })
  return {
    [parts.single]: single.cpuMs,
    [parts.burst]: burst.cpuMs,
    [parts.statements]: burst.statements,
    [parts.load]: load.cpuMs,
    [parts.turn]: await next.do('longestTurnOfLoad', 'watched')
  }
}

async function failover(site: Site): Promise<Measured> {
  const [first, second] = [await site.server(), await site.server()]
  const user = await site.user('ann', [await first.do('listen'), await second.do('listen')])
  await user.do('write', 'chat', 10, 10, {})
  const killedAt = performance.now()
  await first.end()
  await user.do('write', 'chat', 1, 1, {})
  return { [parts.kill]: performance.now() - killedAt }
}

/** The rooms are copies of one, to save time. The start ends when a room is loaded. */
async function manyRooms(site: Site, count: number): Promise<Measured> {
  const [{ cluster }, first] = [site, await site.server()]
  await first.do('write', 'chat', 1, 1, { disk: true })
  await first.do('close')
  await cluster.sql(`insert into ${schema}.rooms (room, head) select n, 1 from generate_series(2, ${count}) n;
    insert into ${schema}.log (room, number, token, body) select n, 1, token, body from ${schema}.log, generate_series(2, ${count}) n`)
  await cluster.sql(`vacuum analyze ${schema}.rooms, ${schema}.log`)
  await cluster.sql('checkpoint')
  const [databaseMs, server] = [site.databaseMs(), await site.server()]
  await server.do('write', '2', 1, 1, { disk: true })
  const { cpuMs, residentMb } = await server.do('usage')
  const startMs = cpuMs + site.databaseMs() - databaseMs
  const seconds = site.bench.size(10, 3)
  const { statements } = await site.cost(server, seconds, () => setTimeout(1_000 * seconds))
  return { [parts.start]: startMs, [parts.memory]: residentMb, [parts.idle]: statements }
}

/** The live data are the characters of 1,000 names and their values. The tables include their indexes. */
async function overwrites(site: Site): Promise<Measured> {
  const [{ cluster }, server] = [site, await site.server()]
  await server.do('write', 'r', site.bench.size(1_000, 20), 1_000, { names: 1_000, disk: true })
  await server.do('close')
  const sizeAfter = async (command: string): Promise<number> => {
    await cluster.sql(`${command} ${schema}.rooms, ${schema}.log`)
    const [found] = await cluster.sql(
      `select pg_total_relation_size('${schema}.rooms') + pg_total_relation_size('${schema}.log') bytes`
    )
    return Number(found?.['bytes']) / (1_000 * ('post/999'.length + 100))
  }
  return { [parts.vacuum]: await sizeAfter('vacuum'), [parts.full]: await sizeAfter('vacuum full') }
}

/** The fields of a process after its name; none if it has just ended. */
function statOf(pid: number): number[] {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/^.*\) /s, '').split(' ').map(Number)
  } catch {
    return []
  }
}
