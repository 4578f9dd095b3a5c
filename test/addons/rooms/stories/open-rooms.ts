/**
 * Stories of the promise that an open room knows its peer before, between and after sessions, and is cheap while idle.
 */
import type { Store } from '../../../../index.js'
import { person } from '../../signed/hosts.js'
import { thrown } from '../../../support/thrown.js'
import { hour, minute, second, type Host, type HostOptions, type World } from '../world.js'
import { numbered, signedBy, signer, type Stories, type Story } from './story.js'

/** Such a host keeps no session beyond its turn. */
const narrow = { limits: { sessionsMax: 1 } }

type More = Omit<HostOptions, 'host'>

function openAll(world: World, host: Host, count: number): Promise<Store[]> {
  return world.wait(Promise.all(numbered(count).map((name) => host.rooms.open(name))))
}

/** Lets a phone write once to each of its open rooms, and then rest. */
async function idlePhone(world: World, count: number, atPhone: More = {}, atPub: More = {}) {
  const [ann, pub] = [await world.start({ host: 'ann', ...atPhone }), await world.start({ host: 'pub', ...atPub })]
  const stores = await openAll(world, ann, count)
  for (const store of stores) store.counter('n').increment()
  const wire = world.connect(ann, pub)
  await world.run(2 * minute)
  const events = new Set<string>()
  for (const store of stores) {
    for (const event of ['incoherent', 'connect', 'disconnect'] as const) store.on(event, () => events.add(event))
  }
  return { ann, pub, wire, stores, events }
}

function doubtsOf(stores: Store[]): string[] {
  return [...new Set(stores.map((store) => store.doubts().map(({ why }) => why).join()))]
}

async function sumAt(world: World, host: Host, count: number): Promise<number> {
  return (await openAll(world, host, count)).reduce((sum, store) => sum + store.counter('n').value, 0)
}

function staysQuiet(count: number, framesMax: number): Story {
  return {
    right: { isQuiet: true, doubts: [''], events: [], closed: 1, sum: 2 * count },
    async play(world) {
      const { ann, pub, wire, stores, events } = await idlePhone(world, count)
      const before = wire.serverFrames
      await world.run(5 * minute)
      const isQuiet = wire.serverFrames - before <= 5 * framesMax
      await ann.add(1, 'closed')
      await world.run(5 * second)
      const seen = { isQuiet, doubts: doubtsOf(stores), events: [...events], closed: await pub.storedCount('closed') }
      for (const store of stores) store.counter('n').increment()
      await world.wait(ann.close())
      return { ...seen, sum: await sumAt(world, pub, count) }
    }
  }
}

function doubtsSilence(limits: More): Story {
  return {
    right: { doubts: ['silent'], atCoherent: [5, 5] },
    async play(world) {
      const { pub, wire, stores } = await idlePhone(world, 2, limits)
      wire.stall()
      const [doubts, atCoherent] = [new Set<string>(), [] as number[]]
      for (const store of stores) store.on('incoherent', ([doubt]) => doubts.add(String(doubt?.why)))
      await world.run(11_510)
      const seen = [...doubts]
      for (const name of numbered(2)) await pub.add(4, name)
      for (const store of stores) store.once('coherent', () => atCoherent.push(store.counter('n').value))
      wire.resume()
      await world.run(30 * second)
      return { doubts: seen, atCoherent }
    }
  }
}

export const openStories = {
  'is coherent and quiet, and delivers all at close, when one room is open': staysQuiet(1, 15),
  'is coherent and quiet, and delivers all at close, when ten rooms are open': staysQuiet(10, 40),
  'is coherent and quiet, and delivers all at close, when a thousand rooms are open': { ...staysQuiet(1_000, 40), isSlow: true },
  'doubts a silent peer in time, and is coherent again only with its writes, when the rooms are idle': doubtsSilence({}),
  'doubts a silent peer in time, and is coherent again only with its writes, when the rooms take turns': doubtsSilence(narrow),

  'needs one session for each room when more are open and busy than sessionsMax': {
    right: 3,
    async play(world) {
      const limits = { sessionsMax: 1, keptMax: 3 }
      const { wire, stores } = await idlePhone(world, 3, { limits }, { limits })
      for (const store of stores) store.counter('n').increment()
      await world.run(minute)
      return wire.sessions.length
    }
  },

  'shows one steady peer, and exchanges writes, when open rooms take turns': {
    right: { events: [], peers: ['pub true'], settled: ['pub', 'pub', 'pub'], counts: [6, 6, 6], idleSessions: 0 },
    async play(world) {
      const { pub, wire, stores, events } = await idlePhone(world, 3, narrow)
      for (const store of stores) store.counter('n').increment()
      const settled = (await world.wait(Promise.all(stores.map((store) => store.settled({ peers: 'connected' }))))).flat()
      for (const name of numbered(3)) await pub.add(4, name)
      const peers = new Set<string>()
      const look = (store: Store): unknown => peers.add(store.peers().map(({ host, synced }) => `${host} ${synced}`).join())
      await world.until(() => !stores.every(look), 10 * second)
      const { length } = wire.sessions
      await world.run(5 * minute)
      const counts = stores.map((store) => store.counter('n').value)
      return { events: [...events], peers: [...peers], settled, counts, idleSessions: wire.sessions.length - length }
    }
  },

  'doubts its peer when a room without a session cannot fetch a change': {
    right: [true, false],
    async play(world) {
      const { pub, stores: [store] } = await idlePhone(world, 1, {}, { limits: { openMax: 1 } })
      await pub.open('other')
      await world.run(minute)
      const before = store?.coherent
      pub.rooms.review('room-0')
      await world.run(15 * second)
      return [before, store?.coherent]
    }
  },

  'fetches an author when follow is called in a room without a session': {
    right: [1, 5],
    async play(world) {
      const [bob, mine] = [person('bob'), signedBy(person('ann'), [])]
      const atPub = { ...signer('pub', bob, 'all'), limits: { openMax: 1 } }
      const { pub, stores: [store] } = await idlePhone(world, 1, { options: () => ({ signed: mine }) }, atPub)
      await pub.add(4, 'room-0')
      await world.run(minute)
      await pub.add(1, 'other')
      await world.run(minute)
      const before = store?.counter('n').value
      mine.follow(bob.id)
      await world.run(5 * second)
      return [before, store?.counter('n').value]
    }
  },

  'compares contents soon after a write, and then once a minute, when a room is idle': {
    right: { isSoon: true, isRegular: true },
    async play(world) {
      const store = (await idlePhone(world, 1)).stores[0] as Store
      const roundsIn = async (ms: number): Promise<number> => {
        const { rounds } = store.statistics()
        await world.run(ms)
        return store.statistics().rounds - rounds
      }
      const isRegular = await roundsIn(10 * minute) >= 9
      store.counter('n').increment()
      return { isSoon: await roundsIn(20 * second) >= 3, isRegular }
    }
  },

  'waits for both pubs when settled follows open at once': {
    right: [['far', 'near'], ['far', 'near']],
    async play(world) {
      const ann = await world.start('ann')
      for (const [host, latencyMs] of [['near', 5], ['far', 200]] as const)
        world.connect(ann, await world.start(host), { latencyMs })
      await world.run(second)
      const store = await ann.open()
      store.counter('n').increment()
      return (await world.wait(Promise.all([store.settled(), store.settled({ peers: 'connected' })]))).map((hosts) =>
        hosts.sort()
      )
    }
  },

  'does not wait for a second pub that refuses the room, or is gone': {
    right: [['pub'], true],
    async play(world) {
      const { ann, stores } = await idlePhone(world, 1)
      const store = stores[0] as Store
      world.connect(ann, await world.start({ host: 'strict', allow: () => false }))
      const wire = world.connect(ann, await world.start('spare'), { client: { want: true, id: 'spare' } })
      await world.run(second)
      wire.cut()
      store.counter('n').increment()
      return [await world.wait(store.settled()), store.coherent]
    }
  },

  'settles a new room when a silent stream has been replaced, and has not timed out yet': {
    right: ['pub'],
    async play(world) {
      const { ann, pub, wire } = await idlePhone(world, 0)
      wire.stall()
      await world.run(12 * second)
      world.connect(ann, pub)
      const store = await ann.open()
      store.counter('n').increment()
      return world.wait(store.settled({ timeoutMs: second }))
    }
  },

  'ignores streams that never greet when it has a peer, and remembers one of them otherwise': {
    right: { events: [], doubts: ['probe 0'] },
    async play(world) {
      const { ann, wire, stores: [store], events } = await idlePhone(world, 1)
      const probe = async (): Promise<void> => {
        for (const i of [0, 1, 2]) ann.rooms.createStream({ allow: true, want: true, id: `probe ${i}`, onEnd() {} })
        await world.run(minute)
      }
      await probe()
      const seen = [...events]
      wire.cut()
      await probe()
      return { events: seen, doubts: store?.doubts().map(({ host }) => host) }
    }
  },

  'is never coherent when a new room is refused, and then loses its stream': {
    right: { doubts: ['unclaimed', 'disconnected', 'disconnected'], events: 0 },
    async play(world) {
      const ann = await world.start('ann')
      const wire = world.connect(ann, await world.start({ host: 'pub', allow: () => false }))
      await world.run(second)
      const store = await ann.open()
      let events = 0
      const doubts = doubtsOf([store.on('coherent', () => (events += 1))])
      await world.run(second)
      doubts.push(...doubtsOf([store]))
      wire.cut()
      await world.run(second)
      return { doubts: [...doubts, ...doubtsOf([store])], events }
    }
  },

  'gives a closed room its turn when busy open rooms take all sessions': {
    right: 1,
    async play(world) {
      const { ann, pub, stores } = await idlePhone(world, 4, narrow)
      for (let left = 20; left > 0; left -= 1) {
        for (const store of stores) store.counter('n').increment()
        if (left === 15) await ann.add(1)
        await world.run(second)
      }
      return pub.storedCount()
    }
  },

  'fetches a closed room when open ones take all of openMax': {
    right: 5,
    async play(world) {
      const { ann, pub } = await idlePhone(world, 32, { limits: { openMax: 32 } })
      await ann.add(1)
      await world.run(minute)
      await pub.add(4)
      await world.run(second)
      return ann.storedCount()
    }
  },

  'delivers all rooms at close, and refuses writes meanwhile, when their turns take longer than closeMs': {
    right: { sum: 6, undelivered: 0, isWritable: false },
    async play(world) {
      const [ann, pub] = [await world.start({ host: 'ann', ...narrow }), await world.start('pub')]
      const stores = await openAll(world, ann, 6)
      let undelivered = 0
      for (const store of stores) store.on('undelivered', () => (undelivered += 1)).counter('n').increment()
      world.connect(ann, pub, { latencyMs: 50 })
      const closing = ann.close()
      const isWritable = thrown(() => stores.at(-1)?.counter('n').increment()) !== 'ERR_CLOSED'
      await world.wait(closing)
      return { sum: await sumAt(world, pub, 6), undelivered, isWritable }
    }
  },

  'settles at once after a start when an offline write has expired': {
    right: { settled: ['pub'], pending: [] },
    async play(world) {
      const [ann, pub] = [await world.start('ann'), await world.start('pub')]
      await ann.use((store) => store.register('typing').write(true, { expire: store.now() + 5 * second }))
      await world.wait(ann.close())
      await world.run(24 * hour)
      await ann.start()
      world.connect(ann, pub)
      const settling = (await ann.open()).settled({ timeoutMs: second }).catch(() => [])
      await world.run(2 * second)
      return { settled: await settling, pending: ann.rooms.pending() }
    }
  }
} satisfies Stories
