/**
 * Lists the planted bugs of rooms. Each is a plausible but wrong rule, and names what finds it.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Journal } from '../../../../lib/protocol/persistence/journal.js'
import type { Patch } from '../../../sim/plant.js'
import { roomsHistory } from '../histories/history.js'
import { stories, type StoryName } from '../stories/all.js'
import type { Story } from '../stories/story.js'
import { World } from '../world.js'
import { indexName } from '../world/disk.js'
import { messageOf } from '../world/wire.js'
import { replace } from './spots.js'

/** The name of a story, or the seed of a random history. */
export type Finder = StoryName | number

export type Mutation = { name: string; foundBy: Finder; patches: readonly Patch[] }

/** Whether a story or a history goes wrong. An error is thrown on: it may mean that a patch no longer fits the code. */
export async function goesWrong(finder: Finder): Promise<boolean> {
  if (typeof finder === 'number') return (await roomsHistory(finder)).length > 0
  const story: Story = stories[finder]
  return !isDeepStrictEqual(await story.play(new World()), story.right)
}

const nothing = (): void => {}

function withoutDoubt(journal: Journal): Journal {
  return Object.defineProperty(journal, 'doubt', { value: null })
}

const ofDigests: Mutation[] = [
  {
    name: 'a room has a digest despite unconfirmed writes',
    foundBy: 'counts both writes when a silently restored host repeats a lost write exactly',
    patches: [replace('whether a room has unconfirmed writes', () => () => false)]
  },
  {
    name: 'the stored digest stays during a load',
    foundBy: 'converges when an offline writer crashes',
    patches: [replace("how a room's journal is opened", (real) =>
      async function(name, report) {
        const row = this.get(name)
        const journal = await real.call(this, name, report)
        if (row !== undefined) await this.save(name, row)
        return journal
      })]
  },
  {
    name: 'a load does not compare its digest with the stored one',
    foundBy: 'wakes its peers when a load finds an older room than the index names',
    patches: [replace('how a load compares its digest', () => nothing)]
  },
  {
    name: 'the digests of the index are trusted after restored',
    foundBy: 'compares all rooms again when restored comes with an index that is newer than its room',
    patches: [replace('how the index is opened', (real) => async (journals, { restored = false } = {}) => {
      const index = await real(journals)
      for (const name of restored ? index.names() : []) {
        await index.save(name, { digest: index.get(name)?.digest ?? '', isRestored: true })
      }
      return index
    })]
  },
  {
    name: 'the digests of the index are trusted although it is a copy',
    foundBy: 'compares all rooms again when the index is a copy, and newer than its room',
    patches: [replace('how the index is opened', (real) => (journals, options) => {
      const open = async (name: string): Promise<Journal> => {
        const journal = await journals.open(name)
        return name === indexName ? withoutDoubt(journal) : journal
      }
      return real({ ...journals, open }, options)
    })]
  },
  {
    name: 'a lost index is not filled from the storage',
    foundBy: 'finds its rooms again when the index is lost',
    patches: [
      replace('how the index is opened', (real) => (journals, options) => real({ ...journals, names: async () => [] }, options))
    ]
  },
  {
    name: "the index forgets the size of a room's journal",
    foundBy: 'compares a room again at the start when its journal has another size than the index names',
    patches: [replace("how a closed room's digest is stored", () =>
      function(name, digest) {
        return this.save(name, { digest, isRestored: false })
      })]
  },
  {
    name: 'the stored digest stays while a room is dropped',
    foundBy: 'converges when the server crashes while it drops the room',
    patches: [replace('how a room is removed from the disk', (real) =>
      function(name) {
        const save = this.save.bind(this)
        this.save = (one, row) => (one === name && row !== null ? Promise.resolve() : save(one, row))
        return real.call(this, name).finally(() => Reflect.deleteProperty(this, 'save'))
      })]
  },
  {
    name: 'a room writes although its old digest could not be erased',
    foundBy: 'converges when only the index cannot be written, and the host crashes after a write',
    patches: [replace('how a room writes while the index cannot', () =>
      function(entries, done) {
        this['inner'].write(entries, done)
      })]
  },
  {
    name: 'two empty digests count as the same',
    foundBy: 'converges at a connect when both ends have written since a restart',
    patches: [replace('whether two digests are the same', () =>
      function(name, digest) {
        return digest === this['context'].cache.digest(name)
      })]
  },
  {
    name: 'no two digests count as the same',
    foundBy: 'loads nothing and opens no session when all rooms are equal after a restart of both ends',
    patches: [replace('whether two digests are the same', () => () => false)]
  }
]

const ofLoads: Mutation[] = [
  {
    name: 'a start state is not checked against the journal',
    foundBy: 'counts each write once when one room is put back while its host runs',
    patches: [replace('whether a start state fits', () => () => true)]
  },
  {
    name: 'each load is a start',
    foundBy: 'keeps one author, and a small journal, when a room is loaded forty times without a peer',
    patches: [replace('whether a start state fits', () => () => false)]
  },
  {
    name: 'a room forgets that its host was restored',
    foundBy: 'writes as a new author when a restored host reads, restarts, and meets a stale peer first',
    patches: [replace('whether a room is restored', () => () => false)]
  },
  {
    name: 'each load distrusts the clock anew',
    foundBy: 'accepts a name again, and removes its old value from the disk, when it expired while the room was closed',
    patches: [replace('how a load comes to trust the clock', () => nothing)]
  },
  {
    name: 'a closing room is not scrubbed',
    foundBy: 'removes a deleted value from both disks when the room is put away',
    patches: [replace('how a closing room is scrubbed', () => () => Promise.resolve())]
  },
  {
    name: 'an empty room stays although only a peer has brought it',
    foundBy: 'removes a room that a peer brought when the room closes empty',
    patches: [replace('how a room is unloaded', (real) =>
      function(name, loading) {
        return real.call(this, name, loading, true)
      })]
  },
  {
    name: 'a room leaves memory although its journal fails',
    foundBy: 'loses no write when the disk is full for longer than a room stays loaded',
    patches: [replace('whether a room may leave memory', (real) =>
      function() {
        return real.call(this) || (this.holds === 0 && this.phase === 'loaded')
      })]
  },
  {
    name: 'a room leaves memory before its journal has answered',
    foundBy: 'loses no write when its room is displaced or reviewed before the disk turns out to be full',
    patches: [replace('how a room waits for its journal', () => (saved) => void saved.catch(nothing))]
  },
  {
    name: 'a room keeps its place while it waits for its options',
    foundBy: 'serves all other rooms when the options of one never arrive',
    patches: [replace('whether a room may leave memory', (real) =>
      function() {
        return real.call(this) && this.phase !== 'options'
      })]
  },
  {
    name: "a room with a peer's session never makes way",
    foundBy: 'loads rarely, and settles each write, when clients hold three times as many rooms as the server has places',
    patches: [replace('which room makes way', (real) =>
      function(spared) {
        const room = real.call(this, spared)
        return room?.peerVisits === 0 ? room : undefined
      })]
  },
  {
    name: 'a room makes way before it has had its turn',
    foundBy: 'loads each room once when three distant clients ask for one place at the same time',
    patches: [replace('which room makes way', () =>
      function(spared) {
        return this.rooms().find((room) => room !== spared && room.canGo)
      })]
  },
  {
    name: 'a stream causes loads at any pace',
    foundBy: 'loads at the allowed pace when a client brings many rooms at once',
    patches: [replace('how long a load waits for its pace', () => () => 0)]
  }
]

const ofSessions: Mutation[] = [
  {
    name: 'a session counts as finished before the acknowledgement',
    foundBy: 'converges when the phone puts the room away after a write at the server',
    patches: [replace('whether a session is done', () => ({ synced }) => synced)]
  },
  {
    name: 'the wanting end ignores its own word',
    foundBy: 'converges when the server puts the room away after a write at the phone',
    patches: [replace('whether two words finish a session', () => (_, peerWord) => peerWord)]
  },
  {
    name: "the wanting end ignores the peer's word",
    foundBy: 'converges when the phone puts the room away after a write at the server',
    patches: [replace('whether two words finish a session', () => (ownWord) => ownWord)]
  },
  {
    name: 'a write between the two shut is ignored',
    foundBy: 'converges when the phone ends an idle session, and writes before the answer',
    patches: [replace('what follows from news after a shut', () => nothing)]
  },
  {
    name: 'the pause between unfinished sessions does not grow',
    foundBy: 'keeps a room closed most of the time, and still delivers other writes, when one write is forbidden',
    patches: [replace('how a pause grows', (real) =>
      function() {
        real.call(this, null)
      })]
  },
  {
    name: 'a holder returns at once when its finished session was ended',
    foundBy: 'loads rarely, and settles each write, when clients hold three times as many rooms as the server has places',
    patches: [replace('what follows from the shut of a peer', (real) =>
      function(channel, word, reason) {
        real.call(this, channel, word, reason)
        if (word === true && this['context'].cache.isHeld(channel.name)) this.news(channel.name)
      })]
  },
  {
    name: 'the sessions of held rooms never make way',
    foundBy: 'delivers the writes of all rooms when a client holds more than it may have sessions',
    patches: [replace('which sessions make way', (real) =>
      function(...args) {
        return real.apply(this, args).filter(({ channel }) => !this['context'].cache.isHeld(channel.name))
      })]
  },
  {
    name: 'a slow link carries as many sessions as a fast one',
    foundBy: 'sends little twice when many rooms share a slow link, and has all sessions again afterwards',
    patches: [replace('how many sessions may be open', () => (_, width) => width)]
  },
  {
    name: 'a link that was slow gets no session back while a room waits',
    foundBy: 'sends little twice when many rooms share a slow link, and has all sessions again afterwards',
    patches: [replace('how many sessions may be open', (real) =>
      function(attempt, width) {
        return Math.min(width, real.call(this, attempt, width))
      })]
  },
  {
    name: 'a link that was slow keeps few sessions after its backlog',
    foundBy: 'sends little twice when many rooms share a slow link, and has all sessions again afterwards',
    patches: [replace('whether a stream has no backlog', () => () => false)]
  },
  {
    name: 'a frame is sent although the peer has shut its channel',
    foundBy: 'sends little twice when many rooms share a slow link, and has all sessions again afterwards',
    patches: [replace('how a frame is withdrawn', () => nothing)]
  },
  {
    name: 'a peer is not woken when a closed room changes',
    foundBy: 'delivers each later write of the server when the room is closed at the client',
    patches: [replace('how a peer is woken', () => nothing)]
  },
  {
    name: 'a room that a peer has brought is not forwarded',
    foundBy: "forwards a group's room when a member brings it to a relay",
    patches: [replace('how streams learn of a new name', () => nothing)]
  },
  {
    // first-sync.test.ts plants the second patch alone.
    name: 'a room that a peer has brought is neither forwarded nor fetched',
    foundBy: 4,
    patches: [
      replace('how streams learn of a new name', () => nothing),
      replace('how a room is fetched for a peer', () => nothing)
    ]
  },
  {
    name: 'opening a room begins no session',
    foundBy: 'becomes coherent when a room is opened that was closed and equal at the connect',
    patches: [replace('how streams learn of an opened room', () => nothing)]
  },
  {
    name: 'a host does not notice a stream to itself',
    foundBy: 'rests when a server dials itself, and fills the new owner when it reaches that one',
    patches: [replace('how a frame is received', (real) =>
      function(frame) {
        const [type, version] = messageOf(frame)
        return real.call(this, type === 'hi' ? { $: [type, version, 'another'] } : frame)
      })]
  }
]

const ofOpenRooms: Mutation[] = [
  {
    name: 'a room expects no peer before its hello',
    foundBy: 'waits for both pubs when settled follows open at once',
    patches: [replace('which peers a room expects', () => nothing)]
  },
  {
    name: 'a room forgets a peer that it has lost',
    foundBy: 'is never coherent when a new room is refused, and then loses its stream',
    patches: [replace('which lost peers a room expects', () => () => 'none')]
  },
  {
    name: 'no session is kept',
    foundBy: 'needs one session for each room when more are open and busy than sessionsMax',
    patches: [replace('how a session is kept', () => nothing)]
  },
  {
    name: 'a room has no peer between two sessions',
    foundBy: 'shows one steady peer, and exchanges writes, when open rooms take turns',
    patches: [replace('how a session is parked', () => () => null)]
  },
  {
    name: 'a parked session ignores news',
    foundBy: 'doubts its peer when a room without a session cannot fetch a change',
    patches: [replace('how a parked session becomes outdated', () => nothing)]
  },
  {
    name: "a parked session's requests are discarded",
    foundBy: 'fetches an author when follow is called in a room without a session',
    patches: [replace("whether a parked session's frame is routine", () => () => true)]
  },
  {
    name: "sessions are not told of their stream's silence",
    foundBy: 'doubts a silent peer in time, and is coherent again only with its writes, when the rooms are idle',
    patches: [replace("how a stream's silence is noticed", () => nothing)]
  },
  {
    name: 'a session rests before its audit',
    foundBy: 'compares contents soon after a write, and then once a minute, when a room is idle',
    patches: [replace('whether a session needs pings', () => () => false)]
  },
  {
    name: 'a session never rests',
    foundBy: 'is coherent and quiet, and delivers all at close, when ten rooms are open',
    patches: [replace('whether a session needs pings', () => () => true)]
  },
  {
    name: 'open rooms always come first',
    foundBy: 'gives a closed room its turn when busy open rooms take all sessions',
    patches: [replace('whether a waiting room is overdue', () => () => false)]
  },
  {
    name: 'close uses only the sessions that run',
    foundBy: 'delivers all rooms at close, and refuses writes meanwhile, when their turns take longer than closeMs',
    patches: [replace('how the last writes are delivered', () => () => null)]
  }
]

const ofRights: Mutation[] = [
  {
    name: 'review leaves a loaded room its old options',
    foundBy: "fetches a member's write when the server follows her later, and the room is still loaded",
    patches: [replace('how a room forgets its options', () => nothing)]
  },
  {
    name: 'review of all rooms does not reach the serving end',
    foundBy: 'converges at once when review follows a new right',
    patches: [replace('how all rights are reviewed', () => nothing)]
  },
  {
    name: 'review of one room does not reach the serving end',
    foundBy: 'follows a right both ways when review names the room',
    patches: [replace('how one right is reviewed', () => nothing)]
  },
  {
    name: 'a room counts as whole at a peer that gets only a part',
    foundBy: 'keeps a room pending with whole while read hides a name, but not once the peer has all',
    patches: [replace('how a session is created', (real) =>
      function(options) {
        return real.call(this, options, false)
      })]
  },
  {
    name: 'a room is loaded before allow is asked',
    foundBy: 1,
    patches: [replace('how a channel of the peer is accepted', (real) =>
      function(channel) {
        this['context'].cache.take(channel.name)
        real.call(this, channel)
      })]
  }
]

export const mutations: readonly Mutation[] = [...ofDigests, ...ofLoads, ...ofSessions, ...ofOpenRooms, ...ofRights]
