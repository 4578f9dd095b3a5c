/**
 * Plays a story: servers and users in this process and in virtual time, on PostgreSQL or PGlite.
 *
 * Time advances whenever the story waits for anything but the database. A server polls only when it
 * is told to, unless it has `polls`.
 *
 * Give each `assert.ok` a message. Without one, Node parses the compiled source, which can hang.
 */
import assert from 'node:assert/strict'
import pg from 'pg'
import type { Store } from '../../../index.js'
import type { Duplex } from '../../../lib/base/pull.js'
import type { PostgresPool } from '../../../addons/entries/postgres.js'
import type { SharedRooms } from '../../../addons/postgres/shared-rooms.js'
import { PostgresStorage, type Settings } from '../../../addons/postgres/storage.js'
import { createRooms, type OpenRoom, type Rooms, type RoomsOptions } from '../../../addons/entries/rooms.js'
import { journalsInMemory } from '../../promises/world/journals.js'
import { modes, type Role } from '../../promises/world/modes.js'
import { arrivalMs, hour, WorldTime } from '../../promises/world/time.js'
import { Process } from '../../addons/rooms/world/process.js'
import { Wire } from '../../addons/rooms/world/wire.js'
import { sharedCluster } from './cluster.js'

export type Story = (fleet: Fleet) => Promise<void>

type Answer = { rows: unknown[] }
/** Stands between a server and the database. `call` is a function of the schema, or the purpose of an append. */
export type Detour = (send: () => Promise<Answer>, call: string) => Promise<Answer>

export type Server = SharedRooms<Store> & { detour: Detour; readonly calls: string[]; readonly errors: Error[] }
export type ServerOptions = Partial<Pick<RoomsOptions, 'options' | 'limits' | 'now' | 'debug'> & Settings> & { polls?: true }
export type Dial = { readonly isSynced: boolean; synced(): Promise<void>; cut(): void }

export const [groupRoom = ''] = await modes.group.rooms(1)
/** A plain, a signed and a private room. */
export const allModes = ['r', 'signed', groupRoom]
export const direct: Detour = (send) => send()
export const broken: Detour = () => Promise.reject(new Error('cut'))

const never = 1e12
let schemas = 0
let pool: pg.Pool | undefined

export class Fleet extends WorldTime {
  readonly schema = `fleet${schemas += 1}`
  /** How far all system clocks have jumped, also the database's. Timers do not notice it. */
  jumpedMs = 0
  readonly now = (): number => this.date() + this.jumpedMs
  readonly #hosts: { close(): Promise<void> }[] = []
  readonly #wires: Wire[] = []

  private constructor(private readonly pool: PostgresPool, private readonly admin: PostgresPool) {
    super()
  }

  static async play(story: Story): Promise<void> {
    const { url } = await sharedCluster()
    pool ??= new pg.Pool({ connectionString: url, allowExitOnIdle: true })
    const admin = await pool.connect()
    await Fleet.playOn(story, pool, admin).finally(() => admin.release())
  }

  /** The servers use `servers`. `admin` is one connection, for the story's own statements. */
  static async playOn(story: Story, servers: PostgresPool, admin: PostgresPool): Promise<void> {
    const fleet = new Fleet(servers, admin)
    await fleet.sql(`set search_path = ${fleet.schema}`)
    try {
      await fleet.wait(story(fleet), hour)
    } finally {
      await fleet.#close()
    }
  }

  /** Runs on one connection, so it can hold a transaction. */
  async sql<Row = Record<string, unknown>>(text: string): Promise<Row[]> {
    return (await this.holdFor(this.admin.query(text))).rows as Row[]
  }

  async server(
    { polls, options = optionsOf('pub', 'pub'), limits, now = this.now, debug, ...settings }: ServerOptions = {}
  ): Promise<Server> {
    const extras = { detour: direct, calls: [] as string[], errors: [] as Error[] }
    let server = extras
    const query = (text: string, values: unknown[] = []): Promise<Answer> => {
      const name = /^select .* from "\w+"\.(\w+)/.exec(text)?.[1] ?? 'other'
      const call = name === 'append' ? String(values[6]) : name
      server.calls.push(call)
      return server.detour(() => this.#send(text, values, ['read', 'append', 'poll'].includes(name)), call)
    }
    const pace = polls ? { pollMs: 200 } : { pollMs: never, staleMs: never }
    const journal = new PostgresStorage({ query }, { schema: this.schema, ...pace, ...settings })
    const rooms = this.keep(await createRooms({ host: 'pub', journal, options, limits, now, debug, time: this.clock }))
    rooms.on('error', (error) => extras.errors.push(error as Error)).on('filling', () => {})
    return server = Object.assign(rooms as SharedRooms<Store>, extras)
  }

  async user(given: Partial<RoomsOptions> = {}): Promise<Rooms> {
    const { clock: time, now } = this
    const { host = `user${this.#hosts.length}` } = given
    const usual = { host, journal: journalsInMemory(time), options: optionsOf(host, 'user'), limits: { idleMs: 500 }, time, now }
    return this.keep(await createRooms({ ...usual, ...given })).on('error', () => {}).on('stalled', () => {})
  }

  /** Closes a host at the story's end. */
  keep<Host extends { close(): Promise<void> }>(host: Host): Host {
    this.#hosts.push(host)
    return host
  }

  pipe(one: Duplex<unknown, unknown>, other: Duplex<unknown, unknown>): Wire {
    const endOf = (stream: Duplex<unknown, unknown>, name: string) => ({ name, process: new Process(this.clock), stream })
    const wire = new Wire(this.clock, endOf(one, 'user'), endOf(other, 'server'), {})
    this.#wires.push(wire)
    return wire
  }

  dial(user: Rooms, server: Rooms): Dial {
    const down = server.createStream({ allow: true, onEnd() {} })
    const up = user.createStream({ want: true, onEnd() {} })
    const wire = this.pipe(up, down)
    const isSynced = (): boolean => up.isSynced && up.pending().length === 0
    return {
      get isSynced() {
        return isSynced()
      },
      synced: () => this.sleep(1).then(() => this.soon(isSynced)),
      cut: () => wire.cut()
    }
  }

  /** Syncs all of a user's rooms, and hangs up. */
  async visit(user: Rooms, server: Rooms): Promise<void> {
    const dial = this.dial(user, server)
    await dial.synced()
    dial.cut()
  }

  /** Returns the set that a new user has when it is told `synced`. */
  async newcomer(server: Rooms, name = 'r'): Promise<string> {
    const user = await this.user()
    await user.open(name)
    await this.visit(user, server)
    return elements(user, name)
  }

  /** Returns the set that a new server loads. */
  async stored(): Promise<string> {
    return elements(await this.server())
  }

  async unload(server: Rooms, name = 'r'): Promise<void> {
    await this.sleep(50)
    server.review(name)
    await this.sleep(50)
  }

  /** Copies the tables, and returns a function that puts them back. No poll can notice that after `delete from`. */
  async backup(clear: 'delete from' | 'truncate' = 'delete from'): Promise<() => Promise<unknown>> {
    const forEach = (statement: (table: string) => string) => this.sql(['rooms', 'log', 'authors'].map(statement).join(';'))
    await forEach((table) => `create table old_${table} as table ${table}`)
    return () => forEach((table) => `${clear} ${table}; insert into ${table} table old_${table}`)
  }

  async logHas(text: string): Promise<boolean> {
    return (await this.sql(`select from log where body like '%${text}%'`)).length > 0
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.clock.after(ms, resolve))
  }

  async soon(holds: () => boolean, msMax = arrivalMs): Promise<void> {
    for (const endAt = this.clock.now() + msMax; !holds(); await this.sleep(5)) {
      assert.ok(this.clock.now() < endAt, `${msMax} ms passed before ${String(holds)}`)
    }
  }

  /** The database has the real time, so it is told only by how much a server's clock is wrong. */
  #send(text: string, values: unknown[], endsWithClock: boolean): Promise<Answer> {
    const sent = endsWithClock ? values.with(-1, Number(values.at(-1)) - this.now() + Date.now()) : values
    return this.holdFor(this.pool.query(text, sent))
  }

  async #close(): Promise<void> {
    await this.sql('rollback; reset search_path')
    for (const wire of this.#wires) wire.cut()
    await this.isSettledIn(arrivalMs, Promise.allSettled(this.#hosts.map((host) => host.close())))
  }
}

function optionsOf(label: string, role: Role): RoomsOptions['options'] {
  return (name) => modes[name === groupRoom ? 'group' : name === 'signed' ? name : 'plain'].optionsOf(label, role, name)
}

/** Opens a room for the time of `work`, and waits until its writes are stored. */
export async function inRoom<Result>(
  rooms: Rooms,
  work: (store: OpenRoom<Store>) => Result,
  name = 'r'
): Promise<Awaited<Result>> {
  const store = await rooms.open(name)
  try {
    return await work(store)
  } finally {
    await store.close()
  }
}

export async function add(rooms: Rooms, element: string, name = 'r'): Promise<void> {
  await inRoom(rooms, (store) => store.set('s').add(element), name)
}

export function elements(rooms: Rooms, name = 'r'): Promise<string> {
  return inRoom(rooms, (store) => store.set('s').values().sort().join(), name)
}

export function count(rooms: Rooms, name = 'r'): Promise<number> {
  return inRoom(rooms, (store) => store.counter('n').value, name)
}

/** Leads all of a server's calls of one name through a detour. */
export function atEach(server: Server, name: string, detour: Detour): void {
  server.detour = (send, call) => (call === name ? detour(send, call) : send())
}

/** Like `atEach`, for the next such call only. */
export function atNext(server: Server, name: string, detour: Detour): void {
  atEach(server, name, (send, call) => {
    server.detour = direct
    return detour(send, call)
  })
}

/** Takes a server's calls since the last time, without its polls. */
export function takeCalls({ calls }: Server): string[] {
  return calls.splice(0).filter((call) => call !== 'poll')
}
