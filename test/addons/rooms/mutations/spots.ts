/**
 * Names the spots of addons/rooms where tests plant bugs, as test/sim/spots.ts does for the core.
 */
import { LoadedStore } from '../../../../addons/rooms/loaded-store.js'
import { Loader } from '../../../../addons/rooms/loader.js'
import { StartState } from '../../../../addons/rooms/loads/start-state.js'
import { RoomCache } from '../../../../addons/rooms/room-cache.js'
import { RoomSession } from '../../../../addons/rooms/room-session.js'
import { Room } from '../../../../addons/rooms/room.js'
import { Rooms } from '../../../../addons/rooms/rooms.js'
import { GatedJournal } from '../../../../addons/rooms/storage/gated-journal.js'
import { RoomIndex } from '../../../../addons/rooms/storage/room-index.js'
import { Channel } from '../../../../addons/rooms/wire/channel.js'
import { DueRooms } from '../../../../addons/rooms/wire/due-rooms.js'
import { ExpectedPeers } from '../../../../addons/rooms/wire/expected-peers.js'
import { Link } from '../../../../addons/rooms/wire/link.js'
import { LoadPace } from '../../../../addons/rooms/wire/load-pace.js'
import { Outbox } from '../../../../addons/rooms/wire/outbox.js'
import { StreamHeartbeat } from '../../../../addons/rooms/wire/stream-heartbeat.js'
import { ServingEnd } from '../../../../addons/rooms/wire/serving-end.js'
import { ParkedSession } from '../../../../addons/rooms/wire/parked-session.js'
import { Streams } from '../../../../addons/rooms/wire/streams.js'
import { SyncTask } from '../../../../addons/rooms/wire/sync-task.js'
import { SessionSlots } from '../../../../addons/rooms/wire/session-slots.js'
import { WantingEnd } from '../../../../addons/rooms/wire/wanting-end.js'
import { replacerOf } from '../../../sim/plant.js'
import { getter, method, type Spot } from '../../../sim/spot.js'

/** The class itself holds a static method. */
const indexOpening: Spot<typeof RoomIndex.open> = {
  owner: { name: RoomIndex.name, prototype: RoomIndex },
  member: 'open' satisfies keyof typeof RoomIndex,
  field: 'value'
}

export const replace = replacerOf({
  // Digests and the index
  'whether a room has unconfirmed writes': getter(LoadedStore, (it) => it['hasUnconfirmedWrites']),
  'how the index is opened': indexOpening,
  "how a room's journal is opened": method(RoomIndex, (it) => it.openRoom),
  "how a closed room's digest is stored": method(RoomIndex, (it) => it.closeRoom),
  'how a room is removed from the disk': method(RoomIndex, (it) => it.remove),
  'how a room writes while the index cannot': method(GatedJournal, (it) => it.write),
  'how a load compares its digest': method(Room, (it) => it['compareWithStored']),
  'whether two digests are the same': method(ServingEnd, (it) => it['isSame']),

  // Loads
  'whether a start state fits': method(StartState, (it) => it.fits),
  'whether a room is restored': method(Loader, (it) => it['isRestored']),
  'how a room is unloaded': method(Loader, (it) => it.unload),
  'how a load comes to trust the clock': method(LoadedStore, (it) => it['trustClock']),
  'how a closing room is scrubbed': method(LoadedStore, (it) => it['scrub']),
  'whether a room may leave memory': getter(Room, (it) => it.canGo),
  'how a room waits for its journal': method(Room, (it) => it.stayUntil),
  'which room makes way': method(RoomCache, (it) => it['victim']),
  'how long a load waits for its pace': method(LoadPace, (it) => it.waitMs),

  // Sessions
  'how a session is created': method(LoadedStore, (it) => it.createSession),
  'whether a session is done': method(RoomSession, (it) => it['isAcknowledged']),
  'whether two words finish a session': method(WantingEnd, (it) => it['isFinished']),
  'what follows from news after a shut': method(WantingEnd, (it) => it['noteLateNews']),
  'what follows from the shut of a peer': method(WantingEnd, (it) => it.takeShut),
  'which sessions make way': method(SessionSlots, (it) => it.sessionsToEnd),
  'how many sessions may be open': method(SessionSlots, (it) => it['widthAfter']),
  'whether a stream has no backlog': getter(SessionSlots, (it) => it['hasNoBacklog']),
  'how a frame is withdrawn': method(Outbox, (it) => it.withdraw),
  'how a pause grows': method(SyncTask, (it) => it.lengthenPause),
  'how a peer is woken': method(ServingEnd, (it) => it.tell),
  'how a room is fetched for a peer': method(Rooms, (it) => it.relay),
  'how streams learn of a new name': method(Streams, (it) => it.listed),
  'how streams learn of an opened room': method(Streams, (it) => it.opened),
  'how a frame is received': method(Link, (it) => it.receive),

  // Open rooms
  'which peers a room expects': method(ExpectedPeers, (it) => it.review),
  'which lost peers a room expects': method(ExpectedPeers, (it) => it['lost']),
  'how a session is kept': method(ServingEnd, (it) => it.keep),
  'how a session is parked': method(Channel, (it) => it.park),
  'how a parked session becomes outdated': method(ParkedSession, (it) => it.outdate),
  "whether a parked session's frame is routine": method(ParkedSession, (it) => it['isRoutine']),
  "how a stream's silence is noticed": method(StreamHeartbeat, (it) => it.check),
  'whether a session needs pings': method(RoomSession, (it) => it['needsPings']),
  'whether a waiting room is overdue': method(DueRooms, (it) => it['isOverdue']),
  'how the last writes are delivered': method(Streams, (it) => it.deliver),

  // Rights
  'how a channel of the peer is accepted': method(ServingEnd, (it) => it.accept),
  'how all rights are reviewed': method(ServingEnd, (it) => it.reviewAll),
  'how one right is reviewed': method(ServingEnd, (it) => it.review),
  'how a room forgets its options': method(Rooms, (it) => it['forgetOptions'])
})
