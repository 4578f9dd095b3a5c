/**
 * Opens what `--journal` names for a pub of groups: a folder or a database.
 */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { AdmissionFile, admissionFileName } from '../../addons/admission/file.js'
import type { CreatePubOptions } from '../../addons/admission/pub.js'
import type { AdmissionStorage } from '../../addons/admission/storage.js'
import { realTime } from '../../lib/base/time.js'
import { turnOf } from '../../lib/base/turns.js'
import { withHome } from '../../addons/journal/expand-home.js'
import type { JournalOptions } from '../../addons/journal/open.js'
import { roomsInPostgres, type PostgresOptions, type PostgresStorage } from '../../addons/entries/postgres.js'
import type { SharedRooms } from '../../addons/postgres/shared-rooms.js'
import { AdmissionTable } from '../../addons/postgres/sql/admission-table.js'
import type { Database } from '../../addons/postgres/sql/database.js'
import { otherSchemasOf } from '../../addons/postgres/sql/install-schema.js'
import type { TlsMode } from '../../addons/postgres/url/tls-mode.js'
import type { Rooms } from '../../addons/rooms/rooms.js'
import { journalsInFolder } from '../../addons/rooms/storage/folder.js'
import type { RoomJournals } from '../../addons/rooms/storage/journals.js'
import { databaseUrlIn, withoutDatabases } from '../common/database-url.js'
import { exits, Failure } from '../common/exit-codes.js'
import type { BaseLog } from '../host/base-log.js'

type Sizes = ReadonlyMap<string, number>

/** `doubt` says why this may not be the storage that the operator means; null if nothing suggests that. */
type Work<Result, Storage = AdmissionStorage> = (storage: Storage, doubt: string | null) => Promise<Result>

export interface PubStorage {
  /** A folder's path, or a database's name without its password. */
  readonly place: string
  /** Like `place`, with a database's schema, and without a password in a folder's name. */
  readonly exactPlace: string
  /** The options of a pub on this storage, in a process with this name. */
  optionsFor(host: string): Pick<CreatePubOptions, 'host' | 'journal' | 'admissions'>
  /** Why the pub's rooms cannot be served now, or null. */
  faultOf(rooms: Rooms): Error | null
  /** Resolves with the stored bytes of each of the pub's rooms. They may be some time old. */
  sizesOf(rooms: Rooms): Promise<Sizes>
  /** Lends the admissions to a command. With `canCreate`, the storage may be new. */
  withAdmissions<Result>(canCreate: boolean, work: Work<Result>): Promise<Result>
}

/** The size of a closed room's file is read again after this time. */
const fileAgeMsMax = 60_000

/** The files that are measured in one turn. */
const filesAtOnce = 250

/** A database's sizes are kept for so many times the duration of their reading, and at least for `sizesMsMin`. */
const sizesRatio = 50
const sizesMsMin = 5_000

/** The schemas that one warning names. */
const namedMax = 5

const tlsTexts: Record<TlsMode, string> = {
  unset: 'no TLS',
  disable: 'no TLS',
  'no-verify': 'TLS, without a check of the certificate',
  'verify-ca': "TLS, and checks the certificate's authority, but not its name",
  'verify-full': 'TLS, and checks the certificate'
}

/** @throws Failure or GossipError for a URL that is not valid. */
export function storageAt(given: string, { schema, ...options }: JournalOptions & Pick<PostgresOptions, 'schema'>): PubStorage {
  if (given === '') throw new Failure('a folder or a postgres:// URL is needed, and the text is empty.', exits.usage)
  const url = databaseUrlIn(given)
  return url === null ? new PubFolder(given, options) : new PubDatabase(roomsInPostgres(url, { schema }), schema !== undefined)
}

export class PubFolder implements PubStorage {
  readonly place: string
  readonly #journal: RoomJournals
  readonly #closedSizes = new Map<string, number>()
  #closedSizesDueAt = 0

  constructor(folder: string, options: JournalOptions) {
    this.place = resolve(withHome(folder))
    this.#journal = journalsInFolder(folder, options)
  }

  /** An earlier version may have named the folder after a database's settings. */
  get exactPlace(): string {
    return withoutDatabases(this.place)
  }

  /** Whether neither a pub nor a command has used the folder. */
  get isNew(): boolean {
    return !['journal', admissionFileName].some((name) => existsSync(join(this.place, name)))
  }

  optionsFor(host: string): CreatePubOptions {
    return { host, journal: this.#journal, admissions: this.place }
  }

  faultOf(): null {
    return null
  }

  async sizesOf(rooms: Rooms): Promise<Sizes> {
    const sizes = new Map<string, number>()
    const measure = async (room: string): Promise<void> => {
      const bytes = this.#closedSizes.get(room) ?? await this.sizeOf(room)
      if (rooms.cache.find(room) === undefined) this.#closedSizes.set(room, bytes)
      sizes.set(room, bytes)
    }
    if (performance.now() >= this.#closedSizesDueAt) {
      this.#closedSizes.clear()
      this.#closedSizesDueAt = performance.now() + fileAgeMsMax
    }
    const names = rooms.names()
    for (let from = 0; from < names.length; from += filesAtOnce) {
      await turnOf(realTime)
      await Promise.all(names.slice(from, from + filesAtOnce).map(measure))
    }
    return sizes
  }

  async sizeOf(room: string): Promise<number> {
    return await this.#journal.sizeOf?.(room) ?? 0
  }

  /** Call it when a room is loaded, because its size then changes. */
  forgetSize(room: string): void {
    this.#closedSizes.delete(room)
  }

  async withAdmissions<Result>(canCreate: boolean, work: Work<Result>): Promise<Result> {
    if (!canCreate && this.isNew) throw new Failure(`no pub has used ${this.place}: give the folder of its --journal.`)
    const hasServed = existsSync(join(this.place, 'journal'))
    const doubt = hasServed ? null : `no pub has used ${this.exactPlace} yet: start the pub with the same --journal`
    return work(new AdmissionFile(this.place), doubt)
  }
}

export class PubDatabase implements PubStorage {
  readonly place: string
  readonly exactPlace: string
  #sizes: Sizes = new Map()
  #sizesDueAt = 0

  constructor(readonly journal: PostgresStorage, private readonly isSchemaGiven: boolean) {
    this.place = `PostgreSQL (${journal.label})`
    this.exactPlace = `the schema "${journal.settings.schema}" of ${this.place}`
  }

  /** Logs the schema, and how the connection is protected. */
  describeIn(log: BaseLog): void {
    const { schema } = this.journal.settings
    const asked = this.journal.url?.tls ?? 'unset'
    const isCheckOff = asked.startsWith('verify-') && process.env['NODE_TLS_REJECT_UNAUTHORIZED'] === '0'
    const tls = isCheckOff ? 'no-verify' : asked
    log.say('database', { schema, tls }, `it uses the schema ${schema}; its connection to the database has ${tlsTexts[tls]}`)
  }

  /** All servers have one name towards members, who then meet the same peer at each dial. */
  optionsFor(): CreatePubOptions {
    return { host: 'pub', journal: this.journal }
  }

  faultOf(rooms: Rooms): Error | null {
    return (rooms as SharedRooms).fault
  }

  /** Keeps the old sizes while the database is away, so that the page and the metrics can tell of that. */
  async sizesOf(rooms: Rooms): Promise<Sizes> {
    const beganAt = performance.now()
    if (beganAt < this.#sizesDueAt || this.faultOf(rooms) !== null) return this.#sizes
    try {
      this.#sizes = await allSizesOf(rooms as SharedRooms)
      this.#sizesDueAt = beganAt + Math.max(sizesMsMin, sizesRatio * (performance.now() - beganAt))
    } catch (error) {
      rooms.report('error', error, null)
    }
    return this.#sizes
  }

  withAdmissions<Result>(canCreate: boolean, work: Work<Result>): Promise<Result> {
    return this.withDatabase(canCreate, (database, doubt) => work(new AdmissionTable(database), doubt))
  }

  /** Runs a command's work on a connection, and closes that afterwards. */
  async withDatabase<Result>(canCreate: boolean, work: Work<Result, Database>): Promise<Result> {
    const database = await this.journal.connect(canCreate)
    try {
      return await work(database, await this.#doubtAbout(database))
    } finally {
      await database.close()
    }
  }

  /** A schema without rooms may stem from a mistaken command, also from an earlier one. */
  async #doubtAbout(database: Database): Promise<string | null> {
    const rooms = await database.query(`select from ${database.schema}.rooms limit 1`)
    const others = await otherSchemasOf(database)
    const beside = others.length === 0 ? '' : `; that database also has ${listOf(others)}`
    if (rooms.length === 0)
      return `${this.exactPlace} has no rooms yet${beside}: check that the pub has the same --journal and --schema`
    if (this.isSchemaGiven || others.length === 0) return null
    return `this command uses ${this.exactPlace}${beside}: name the pub's own with --schema`
  }
}

function listOf(schemas: readonly string[]): string {
  const more = schemas.length > namedMax ? ' and others' : ''
  return `${schemas.slice(0, namedMax).join(', ')}${more}`
}

async function allSizesOf(rooms: SharedRooms): Promise<Sizes> {
  const sizes = new Map<string, number>()
  for (let names = await rooms.list(); names.length > 0; names = await rooms.list({ after: names.at(-1) })) {
    for (const [name, bytes] of await rooms.sizes(names)) sizes.set(name, bytes)
  }
  return sizes
}
