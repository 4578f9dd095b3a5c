/**
 * Starts PostgreSQL and PgBouncer on loopback, in a temporary folder. Both end with this process.
 *
 * `PULL_GOSSIP_POSTGRES_BIN` names the folder of `initdb`. The default is Debian's newest.
 */
import { execFile, spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, existsSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import pg from 'pg'
import { until } from '../../support/deadline.js'
import { lack } from '../../support/lack.js'
import { freePort } from '../../support/loopback.js'
import { scratchFolder } from '../../support/scratch.js'

function folderOf(program: string, ...first: string[]): string | undefined {
  return [...first, ...process.env.PATH?.split(delimiter) ?? []].find((folder) => existsSync(join(folder, program)))
}

const debian = '/usr/lib/postgresql'
const installed = existsSync(debian) ? readdirSync(debian).sort().reverse().map((version) => join(debian, version, 'bin')) : []
const bin = process.env.PULL_GOSSIP_POSTGRES_BIN ?? folderOf('initdb', ...installed)
const bouncerBin = folderOf('pgbouncer', '/usr/sbin')

export const skip = lack(bin === undefined ? 'there is no PostgreSQL' : null)
export const skipBouncer = skip || lack(bouncerBin === undefined ? 'there is no PgBouncer' : null)

/** Neither program runs as root. */
const idOf = (flag: string): number => Number(spawnSync('id', [flag, 'nobody'], { encoding: 'utf8' }).stdout)
const account = process.getuid?.() === 0 ? { uid: idOf('-u'), gid: idOf('-g') } : null

const running = new Set<ChildProcess>()
process.prependOnceListener('exit', () => {
  for (const child of running) child.kill('SIGQUIT')
})

// Only `process.exit` calls that listener.
process.once('SIGTERM', () => process.exit(143))

export class Cluster {
  /** The URL of a superuser without a password. */
  readonly url: string
  /** The folder of the database's files. */
  data: string
  #server: ChildProcess | null = null
  #backups = 0

  private constructor(readonly port: number, readonly folder: string) {
    this.url = urlAt(port)
    this.data = join(folder, 'data')
  }

  /** `settings` are lines for postgresql.conf. */
  static async start(...settings: string[]): Promise<Cluster> {
    // The temporary folder of root's tests may be closed to other accounts.
    const cluster = new Cluster(await freePort(), scratchFolder(account === null ? undefined : '/tmp'))
    cluster.own(cluster.folder)
    await cluster.tool(
      'initdb',
      '-D',
      cluster.data,
      '-U',
      'test',
      '-A',
      'trust',
      '-E',
      'UTF8',
      '--no-locale',
      '-N',
      '--wal-segsize=1'
    )
    const usual = [`port = ${cluster.port}`, "listen_addresses = '127.0.0.1'", "unix_socket_directories = ''", 'fsync = off']
    cluster.write('postgresql.conf', [...usual, 'shared_buffers = 32MB', ...settings].join('\n'))
    await cluster.start()
    return cluster
  }

  get pid(): number | undefined {
    return this.#server?.pid
  }

  async start(): Promise<void> {
    this.#server = await this.#serve(join(bin ?? '', 'postgres'), ['-D', this.data], this.url)
  }

  /** Ends the database without a checkpoint, as a crash does. */
  async stop(): Promise<void> {
    const server = this.#server
    server?.ref()
    if (server?.kill('SIGQUIT') === true) await once(server, 'exit')
  }

  /** The caller must end it. */
  connect(): Promise<pg.Client> {
    return connectTo(this.url)
  }

  async sql<Row = Record<string, unknown>>(text: string, values: unknown[] = []): Promise<Row[]> {
    const client = await this.connect()
    try {
      return (await client.query(text, values)).rows as Row[]
    } finally {
      await client.end()
    }
  }

  /** Runs a program of PostgreSQL, such as `pg_dump`. */
  async tool(name: string, ...args: string[]): Promise<void> {
    await promisify(execFile)(join(bin ?? '', name), args, { ...account, cwd: this.folder })
  }

  /** Writes a file among the database's own, and returns its path. */
  write(name: string, content: string | Buffer): string {
    const path = join(this.data, name)
    writeFileSync(path, content, { mode: 0o600 })
    this.own(path)
    return path
  }

  /** Gives a file or folder to the database's account. */
  own(path: string): void {
    if (account !== null) chownSync(path, account.uid, account.gid)
  }

  /** Dumps a schema. Returns a function that runs `pg_restore` with its flags. */
  async dump(schema: string): Promise<(...flags: string[]) => Promise<void>> {
    const file = join(this.folder, `dump${this.#backups += 1}`)
    await this.tool('pg_dump', '-Fc', '-n', schema, '-f', file, this.url)
    return (...flags) => this.tool('pg_restore', ...flags, '-d', this.url, file)
  }

  /** Makes a replica that receives nothing more. Returns a function that puts it in the primary's place, as a standby. */
  async replica(): Promise<() => Promise<void>> {
    const copy = join(this.folder, `replica${this.#backups += 1}`)
    await this.tool('pg_basebackup', '-d', this.url, '-D', copy, '-c', 'fast', '--no-sync', '--no-manifest')
    return async () => {
      await this.stop()
      this.data = copy
      this.write('standby.signal', '')
      await this.start()
    }
  }

  /** Starts PgBouncer in transaction mode, and returns its URL. */
  async bouncer(): Promise<string> {
    const port = await freePort()
    const file = this.write(
      'pgbouncer.ini',
      [
        '[databases]',
        `postgres = host=127.0.0.1 port=${this.port} user=test`,
        '[pgbouncer]',
        'listen_addr = 127.0.0.1',
        `listen_port = ${port}`,
        'unix_socket_dir =',
        'auth_type = any',
        'pool_mode = transaction',
        'default_pool_size = 4',
        'server_login_retry = 0.2'
      ].join('\n')
    )
    await this.#serve(join(bouncerBin ?? '', 'pgbouncer'), [file], urlAt(port))
    return urlAt(port)
  }

  async #serve(program: string, args: string[], url: string): Promise<ChildProcess> {
    const log = join(this.folder, 'log')
    const child = spawn(program, args, { ...account, cwd: this.folder, stdio: ['ignore', 'ignore', openSync(log, 'a')] })
    running.add(child.once('exit', () => running.delete(child)))
    child.unref()
    await until(`${program} answers`, () => {
      if (!running.has(child)) throw new Error(`${program} has ended: ${readFileSync(log, 'utf8').slice(-1_000)}`)
      return connectTo(url).then((client) => client.end()).then(() => true, () => false)
    })
    return child
  }
}

let shared: Promise<Cluster> | undefined

/** Returns one cluster for all tests of this process. */
export function sharedCluster(): Promise<Cluster> {
  return shared ??= Cluster.start()
}

function urlAt(port: number): string {
  return `postgres://test@127.0.0.1:${port}/postgres`
}

async function connectTo(url: string): Promise<pg.Client> {
  const client = new pg.Client(url).on('error', () => {})
  await client.connect()
  return client
}
