/**
 * Holds all statements about rooms. Each call is one statement; `schema.ts` has the functions.
 */
import { parseJson } from '../../../lib/base/parse-json.js'
import type { Database } from './database.js'
import { checkVersion } from './failures.js'

/** The last row that a server has read of a room's log, and the room's count of drops at that time. */
export type LogCursor = { readonly number: number; readonly appendId: string; readonly drops: number }

/** The cursor before the first row. */
export const logStart: LogCursor = { number: 0, appendId: '', drops: 0 }

/** `appendId` is unique for each append. */
export type LogRow = { number: number; appendId: string; body: string }

/** `hasCursor` is false if the cursor's row is gone. `rows` is then the whole log. */
export type LogPart = { rows: LogRow[]; end: LogCursor; hasCursor: boolean; isPresent: boolean }

/** `scrub` and `shrink` replace the rows up to the cursor. `shrink` gives way to other servers' appends. */
export type Purpose = 'add' | 'scrub' | 'shrink'

/** `heads` has the changed rooms, each with the `appendId` of its last row. */
export type News = { snapshot: string; epoch: string; heads: [room: string, appendId: string][] }

export type SpareAuthor = { id: string; seq: number }

/** The application's pool may parse a `bigint` in any of these ways. */
type Big = string | number | bigint

export class RoomTables {
  readonly #schema: string

  constructor(readonly database: Database, private readonly checksClock: boolean) {
    this.#schema = database.schema
  }

  /** Rejects with `ERR_RIGHT` unless this user may write. It writes nothing, so it works on a full disk. */
  async checkRights(): Promise<void> {
    const s = this.#schema
    await this.database.query(`explain with
      a as (insert into ${s}.rooms table ${s}.rooms), b as (update ${s}.rooms set head = 0),
      c as (insert into ${s}.log table ${s}.log), d as (delete from ${s}.log),
      e as (insert into ${s}.authors table ${s}.authors), f as (delete from ${s}.authors)
      select from ${s}.authors for update`)
  }

  async read(room: string, cursor: LogCursor, isAll: boolean, now: number): Promise<LogPart> {
    type Found = { n: Big | null; t: string; b: string | null; dropped: number; present: boolean; anchored: boolean }
    const found = await this.#call<Found>('read', room, cursor.number, cursor.appendId, isAll, this.#clock(now))
    const last = found.at(-1)
    if (last === undefined) return { rows: [], end: logStart, hasCursor: cursor.number === 0, isPresent: false }
    const rows = found.flatMap(({ n, t, b }) => (b === null ? [] : [{ number: Number(n), appendId: t, body: b }]))
    const end = last.n !== null ? { number: Number(last.n), appendId: last.t } : last.anchored ? cursor : logStart
    return { rows, end: { ...end, drops: last.dropped }, hasCursor: last.anchored, isPresent: last.present }
  }

  /** Stores all rows or none. Returns the number of the last one; null if the caller must read first. */
  async append(
    room: string,
    cursor: LogCursor,
    appendId: string,
    bodies: string[],
    purpose: Purpose,
    now: number
  ): Promise<number | null> {
    const values = [room, cursor.number, cursor.appendId, cursor.drops, appendId, bodies.join('\n'), purpose, this.#clock(now)]
    const [found] = await this.#write<{ append: Big | null }>('append', ...values)
    return found?.append == null ? null : Number(found.append)
  }

  /** Without a snapshot, it returns no heads. */
  async poll(since: string | null, now: number): Promise<News> {
    const s = this.#schema
    const [{ snapshot, epoch, heads, version }] = await this.database.query(
      `select * from ${s}.poll($1, $2)`,
      [since, this.#clock(now)],
      'polls'
    ) as [{ snapshot: string; epoch: string; heads: string | null; version: number }]
    checkVersion(version, s)
    return { snapshot, epoch, heads: parseJson(heads ?? '[]') as News['heads'] }
  }

  async create(room: string): Promise<void> {
    await this.#write('create_room', room)
  }

  async drop(room: string): Promise<void> {
    await this.#write('drop_room', room)
  }

  /** Never repeat it after an error: another server may have taken the author meanwhile. */
  async closeRoom(room: string, cursor: LogCursor, digest: string | null, author: SpareAuthor | null): Promise<void> {
    await this.#call('close_room', room, cursor.number, cursor.appendId, digest, author?.id ?? null, author?.seq ?? null)
  }

  async takeAuthor(room: string, host: string): Promise<SpareAuthor | null> {
    const [found] = await this.#call<{ id: string; last_seq: Big }>('take_author', room, `${host}~`)
    return found === undefined ? null : { id: found.id, seq: Number(found.last_seq) }
  }

  /** Returns the digests of those rooms that exist. The digest '' equals nothing. */
  async digests(rooms: readonly string[]): Promise<Map<string, string>> {
    const found = await this.#call<{ name: string; stored: string | null }>('digests', rooms)
    return new Map(found.map(({ name, stored }) => [name, stored ?? '']))
  }

  async list(after: string, limit: number): Promise<string[]> {
    return (await this.#call<{ name: string }>('list', after, limit)).map(({ name }) => name)
  }

  async count(): Promise<number> {
    const [found] = await this.database.query<{ count: Big }>(`select count(*) from ${this.#schema}.rooms where is_present`)
    return Number(found?.count)
  }

  /** Returns the bytes of the logs of those rooms that exist, before compression. */
  async sizes(rooms: readonly string[]): Promise<Map<string, number>> {
    const found = await this.#call<{ name: string; bytes: Big | null }>('sizes', rooms)
    return new Map(found.map(({ name, bytes }) => [name, Number(bytes)]))
  }

  #call<Row>(name: string, ...values: unknown[]): Promise<Row[]> {
    return this.database.query(this.#statementOf(name, values), values)
  }

  #write<Row>(name: string, ...values: unknown[]): Promise<Row[]> {
    return this.database.write(this.#statementOf(name, values), values)
  }

  #statementOf(name: string, values: unknown[]): string {
    return `select * from ${this.#schema}.${name}(${values.map((_, i) => `$${i + 1}`).join()})`
  }

  #clock(now: number): number | null {
    return this.checksClock ? now : null
  }
}
