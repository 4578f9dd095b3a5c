/**
 * Lists bugs to plant, in the code or in the SQL, each with the story that finds it.
 */
import type { Work } from '../../../lib/base/slices.js'
import { ChangeFeed } from '../../../addons/postgres/change-feed.js'
import { RoomLogJournal } from '../../../addons/postgres/room-log-journal.js'
import { RoomLog } from '../../../addons/postgres/room-log.js'
import { ObsoleteLines } from '../../../addons/postgres/rows/obsolete-lines.js'
import { LineExpiries } from '../../../addons/postgres/rows/expiries.js'
import { RowPacker } from '../../../addons/postgres/rows/packer.js'
import { RowReplay } from '../../../addons/postgres/rows/replay.js'
import { SharedRooms } from '../../../addons/postgres/shared-rooms.js'
import { Database } from '../../../addons/postgres/sql/database.js'
import { installSql } from '../../../addons/postgres/sql/install-schema.js'
import { RoomTables } from '../../../addons/postgres/sql/room-tables.js'
import { JournalWriter } from '../../../lib/protocol/persistence/writer.js'
import { Replica } from '../../../lib/protocol/replica/replica.js'
import { replacerOf, type Patch } from '../../sim/plant.js'
import { method } from '../../sim/spot.js'
import type { stories } from './stories/all.js'

const replace = replacerOf({
  'how a batch is written': method(RoomLogJournal, (it) => it.rewrite),
  'what a session reads first': method(RoomLogJournal, (it) => it.refresh),
  'what follows a failed append': method(RoomLog, (it) => it['doubt']),
  'what follows a lost cursor': method(RoomLog, (it) => it['forgetLog']),
  'what a compaction reads first': method(RoomLog, (it) => it['readForCompaction']),
  'whether a server has missed expiries': method(RoomLog, (it) => it['hasMissedExpiries']),
  'whether a scrub is still needed': method(ObsoleteLines, (it) => it.areGoneFrom),
  'what a compaction holds': method(RowPacker, (it) => it.all),
  'the timeline in a row': method(RowPacker, (it) => it['timelineOf']),
  'the claims in a row': method(RowPacker, (it) => it['takeClaims']),
  'the extensions in a row': method(RowPacker, (it) => it['takeExtensions']),
  "a line's expiry": method(LineExpiries, (it) => it.endOf),
  "a line's use": method(LineExpiries, (it) => it['extend']),
  'whether a use has ended': method(RowReplay, (it) => it['hasEnded']),
  'whether an event waits': method(JournalWriter, (it) => it.awaits),
  'how a change is stored': method(Replica, (it) => it.learn),
  'whether polls have a break': method(ChangeFeed, (it) => it['isBreak']),
  'what follows a changed room': method(SharedRooms, (it) => it['takeHead']),
  'what a stale server does': method(SharedRooms, (it) => it['sendUsersAway']),
  'how rows are appended': method(RoomTables, (it) => it.append),
  'how an author is taken': method(RoomTables, (it) => it.takeAuthor),
  'how a statement runs': method(Database, (it) => it.query<unknown>)
})

function inSql(right: string, wrong: string): Patch {
  if (!installSql('name').includes(right)) throw new Error(`the schema no longer has: ${right}`)
  return replace('how a statement runs', (real) =>
    function(text, ...rest) {
      return real.call(this, text.replace(right, wrong), ...rest)
    })
}

function* workOf(result: boolean): Work<boolean> {
  yield 1
  return result
}

const carryNothing = replace('what a compaction holds', (real) =>
  function(stored, _, calls) {
    return real.call(this, stored, [], calls)
  })

export const mutations: Record<string, [Patch, foundBy: keyof typeof stories]> = {
  'a write is confirmed before its commit': [
    replace('how a batch is written', (real) =>
      function(done) {
        real.call(this, () => {})
        queueMicrotask(() => done(null))
      }),
    'confirms a write only after its commit'
  ],
  'rows have no timelines': [
    replace('the timeline in a row', () => () => undefined),
    'counts all writes when a phone starts from an old copy of its disk'
  ],
  'an append skips the rows before it': [
    replace('how rows are appended', (real) =>
      async function(room, cursor, appendId, bodies, ...rest) {
        const number = await real.call(this, room, cursor, appendId, bodies, ...rest)
        if (number !== null && cursor.number > 0) Object.assign(cursor, { number: number - bodies.length })
        return number
      }),
    'keeps a row that arrives within a compaction'
  ],
  'an append needs no cursor': [
    inSql('known_drops or not', 'known_drops or false and'),
    'deletes no unread row when a restore comes within a compaction'
  ],
  'an anchor has no token': [inSql(' and token = anchor_token', ''), 'refills the log when the same number names another row'],
  'a restored log is not refilled': [
    replace('what follows a lost cursor', () => () => {}),
    'refills the log when the same number names another row'
  ],
  'a failed append counts as committed': [
    replace('what follows a failed append', () => () => {}),
    'counts once when an append fails before, after or long before its commit'
  ],
  'claims are committed before their changes': [
    replace('how rows are appended', (real) =>
      async function(room, cursor, appendId, bodies, ...rest) {
        if (bodies.length > 1) await real.call(this, room, cursor, appendId, bodies.slice(-1), ...rest)
        return real.call(this, room, cursor, appendId, bodies, ...rest)
      }),
    'claims no missing change when a server dies within a backlog'
  ],
  'rows have no claims': [replace('the claims in a row', () => () => []), 'loads no room whose digest equals that of the user'],
  'a session begins without a read': [
    replace('what a session reads first', () => async () => {}),
    'gives a newcomer all confirmed writes when its server lags'
  ],
  'quotas refuse stored changes': [
    replace('how a change is stored', (real) =>
      function(change) {
        return real.call(this, { ...change, isStored: false })
      }),
    'keeps all writes when two servers fill a room at once'
  ],
  'a compaction deletes unread rows': [inSql(' and number <= anchor', ''), 'keeps a row that arrives within a compaction'],
  'a compaction omits unfollowed identities': [
    carryNothing,
    'keeps the lines of an identity that is missing from the list through all compactions'
  ],
  'a compaction trusts memory': [
    replace('what a compaction reads first', () => async () => []),
    "loses nothing when a server's clock is mended before it closes"
  ],
  'each server scrubs': [
    replace('whether a scrub is still needed', () => () => workOf(false)),
    'compacts once when three servers learn of one deletion'
  ],
  'any compaction counts as a scrub': [
    replace('whether a scrub is still needed', () => () => workOf(true)),
    'removes a deleted value when two compactions cross'
  ],
  'compactions may cross': [inSql('state.compacted > anchor', 'false'), 'removes a deleted value when two compactions cross'],
  'compactions give way to no append': [
    inSql('refused_at = now()', 'refused_at = null'),
    'confirms the write of a slow server in a room that another one keeps compacting'
  ],
  'a line keeps its own expiry': [
    replace("a line's expiry", () => (line) => line[5] ?? null),
    'loads an old line whose name a later row has extended'
  ],
  'a name has only one use': [
    replace("a line's use", (real) =>
      function(kind, text, end) {
        return real.call(this, kind, text, end, 0)
      }),
    'keeps two uses of a name apart, also when it reads the log again'
  ],
  'ended uses are replayed': [
    replace('whether a use has ended', () => () => false),
    "keeps two uses of a name apart when it reads the log again as a group's member"
  ],
  'events are dropped before their append': [
    replace('whether an event waits', () => () => false),
    'carries a burst of events across servers'
  ],
  'a compaction omits recent events': [carryNothing, 'carries a burst of events across servers'],
  'rows have no extensions': [replace('the extensions in a row', () => () => []), 'keeps a deletion when its name is extended'],
  'a server goes on after an absence': [
    replace('whether a server has missed expiries', () => () => false),
    'brings no ended name back after an absence and a compaction'
  ],
  'clocks are not compared': [
    inSql('abs(ahead) > 15', 'false'),
    "loses nothing when a server's clock jumps ahead, and the server closes"
  ],
  'a server that lags stores its digest': [
    inSql(' and head = anchor', ''),
    'stores no digest when a server that lags closes its room'
  ],
  'polls forget running transactions': [
    inSql('pg_snapshot_xip(since)', 'null::xid8'),
    'finds a row whose early transaction commits late'
  ],
  'polls wake no user': [
    replace('what follows a changed room', () => () => {}),
    'wakes a closed room when it changes at another server'
  ],
  'polls notice no restore': [
    replace('whether polls have a break', () => () => false),
    'refills a closed room from a connected user'
  ],
  'a restore may end between the check and the read': [
    inSql('perform from', '-- perform from'),
    'loads no empty room when its read has waited for a restore in one transaction'
  ],
  'half a restore is served': [inSql('))) < 2', '))) < 0'), 'tells no user that it is synced in the middle of pg_restore'],
  'a stale server keeps its users': [
    replace('what a stale server does', () => () => {}),
    'sends users away after five seconds without a poll, and serves again afterwards'
  ],
  'authors are not handed on': [
    replace('how an author is taken', () => async () => null),
    'leaves one author when three servers write in twelve loads'
  ],
  'a restored author is used again': [
    inSql('xmin = xact::xid', 'true'),
    'writes under no author that a restore has brought back'
  ],
  'drops are not counted': [inSql('drops = drops + 1, ', ''), 'closes an open room when another server drops it']
}
