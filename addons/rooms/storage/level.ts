/**
 * Keeps the journals of rooms in one abstract-level database.
 *
 * The index uses the database as a store's journal does. The keys of a room begin with `room!`, the
 * name in hex, and `!`.
 */
import { GossipError, messageOf } from '../../../lib/base/errors.js'
import { warn } from '../../../lib/base/warn.js'
import { openLevel, type LevelOptions } from '../../journal/level/open.js'
import { compactLevel, encodings, type LevelDatabase, type LevelOperation } from '../../journal/level/level-journal.js'
import { TornLogGuard } from '../../journal/level/torn-log.js'
import { withoutAdvice } from '../../../lib/protocol/replica/unwritable-error.js'
import type { RoomJournals } from './journals.js'

/** Matches the key of a cell, also of one that was set aside. */
const cellPattern = /![cd]\[/

/** Entries in one read. */
const chunkEntries = 1_000

/**
 * Keeps rooms in a database or sublevel that nothing else writes to. The options are those of
 * `openLevel`, and apply to every room. The caller closes the database after the rooms.
 *
 * @example
 * ```ts
 * import { MemoryLevel } from 'memory-level'
 * import { createRooms, journalsInLevel } from 'pull-gossip/rooms'
 *
 * const rooms = await createRooms({ host: 'pub', journal: journalsInLevel(new MemoryLevel()) })
 * const lunch = await rooms.open('lunch')
 * lunch.counter('soup').increment()
 * console.log(rooms.names()) // prints: [ 'lunch' ]
 * await rooms.close()
 * ```
 */
export function journalsInLevel(db: LevelDatabase, options: LevelOptions = {}): RoomJournals {
  return {
    open: (name) => name === '' ? openLevel(db, { ...options, durable: 'sync' }) : openLevel(partOf(db, prefixOf(name)), options),
    remove: (name) => move(db, name, null),
    rename: (from, to) => move(db, from, to)
  }
}

function prefixOf(name: string): string {
  return `room!${name.replace(/./g, (char) => char.charCodeAt(0).toString(16))}!`
}

/**
 * Returns the keys with a prefix as a database. Like a sublevel, it names its whole prefix, its
 * root and its status. A real sublevel would stay in its parent's memory until it is closed.
 */
function partOf(
  whole: LevelDatabase & { prefix?: string; db?: object; status?: string },
  prefix: string
): LevelDatabase & { prefix: string; db: object; status: string | undefined } {
  const within = <Range extends { gte: string; lt: string }>(range: Range): Range => {
    return { ...range, gte: prefix + range.gte, lt: prefix + range.lt }
  }
  const outer = whole.prefix ?? ''
  return {
    prefix: outer + prefix,
    db: outer === '' ? whole : whole.db ?? whole,
    get status() {
      return whole.status
    },
    open: () => whole.open(),
    batch: (operations, options) => whole.batch(operations.map((one) => ({ ...one, key: prefix + one.key })), options),
    ...whole.getMany &&
      { getMany: async (keys, options) => await whole.getMany?.(keys.map((key) => prefix + key), options) ?? [] },
    clear: (range) => whole.clear(within(range)),
    iterator(range) {
      const iterator = whole.iterator(within(range))
      return {
        nextv: async (size) => (await iterator.nextv(size)).map(([key, value]) => [key.slice(prefix.length), value]),
        close: () => iterator.close()
      }
    }
  }
}

/** Renames a room, or removes it if `to` is null. One batch does it, so a crash leaves no part. */
async function move(db: LevelDatabase, from: string, to: string | null): Promise<void> {
  const operations: LevelOperation[] = []
  const log = new TornLogGuard(db)
  try {
    if (to !== null) await readRoom(db, to, (key) => operations.push({ type: 'del', key: prefixOf(to) + key }))
    await readRoom(db, from, (key, value) => {
      operations.push({ type: 'del', key: prefixOf(from) + key })
      if (to !== null) operations.push({ type: 'put', key: prefixOf(to) + key, value })
    })
    await log.write(() => db.batch(operations, { ...encodings, sync: true }))
  } catch (cause) {
    const problem = `the room "${from}" cannot be ${to === null ? 'removed' : 'renamed'}: ${messageOf(cause)}`
    throw new GossipError('ERR_DISK', `${problem}; nothing was changed.`, { cause: withoutAdvice(cause) })
  }
  // LevelDB keeps removed values in its files. Peers can have empty rooms removed at will, so only cells are worth a compaction.
  if (!operations.some(({ key }) => cellPattern.test(key))) return
  await compactLevel(partOf(db, prefixOf(from)), '!', '~', log).catch((cause: unknown) => {
    warn(`the database could not be compacted: ${messageOf(cause)}; its files may hold values of the former room "${from}".`)
  })
}

async function readRoom(db: LevelDatabase, name: string, each: (key: string, value: string) => void): Promise<void> {
  const iterator = partOf(db, prefixOf(name)).iterator({ ...encodings, gte: '', lt: '~' })
  try {
    for (let some = await iterator.nextv(chunkEntries); some.length > 0; some = await iterator.nextv(chunkEntries)) {
      for (const [key, value] of some) each(key, value)
    }
  } finally {
    await iterator.close()
  }
}
