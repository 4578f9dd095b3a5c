/**
 * Stories with an honest pub: what boxes and anchors must not spoil.
 */
import pull from 'pull-stream'
import { createBus, type Bus, type Store } from '../../../../index.js'
import { hour, minute, second } from '../../rooms/world.js'
import { recording, type Box } from '../world/taps.js'
import type { Stories } from './story.js'

const day = 24 * hour

export const honestStories = {
  'keeps apart the kinds of one name, and the elements of one set': {
    right: [1, 'x', ['a', 'b']],
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      await circle.use(ann, (store) => {
        store.counter('same').increment()
        store.register('same').write('x')
        for (const element of ['a', 'b']) store.set('list').add(element)
      })
      await circle.visit(ann, pub)
      await circle.visit(bob, pub)
      return circle.stored(
        bob,
        (store) => [store.counter('same').value, store.register('same').value, store.set('list').values()]
      )
    }
  },

  'gives a new member a name that another author has extended': {
    right: { count: 7, repairs: 0 },
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      const { world } = circle
      await circle.use(ann, (store) => store.counter('n').increment(7, { expire: world.clock.date() + 10 * minute }))
      for (const member of [ann, bob]) await circle.visit(member, pub)
      await circle.use(bob, (store) => store.counter('n').extend(world.clock.date() + 5 * hour))
      await circle.visit(bob, pub)
      await world.run(hour)
      const cyd = await circle.member('cyd')
      let repairs = 0
      await circle.call(cyd, pub, { before: (store) => store.on('differs', () => repairs += 1) })
      return { count: await cyd.storedCount(circle.room), repairs }
    }
  },

  'shows a new member no deleted counts of a name that was extended afterwards': {
    right: [1, 1],
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      const { world } = circle
      const names = ['expiring from its start', 'lasting at first']
      await circle.use(ann, (store) => {
        store.counter('lasting at first').increment()
        for (const name of names) {
          store.counter(name).increment(7, { expire: world.clock.date() + 10 * minute })
          store.delete({ kind: 'counter', name })
          store.counter(name).increment(1, { expire: world.clock.date() + 3 * day })
        }
      })
      await circle.visit(ann, pub)
      await world.run(hour)
      await circle.visit(bob, pub)
      return circle.stored(bob, (store) => names.map((name) => store.counter(name).value))
    }
  },

  'counts from zero when a deleted name has expired': {
    right: [3, 3],
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      const count = (amount: number) => (store: Store) => {
        store.counter('n').increment(amount, { expire: circle.world.clock.date() + 20 * minute })
      }
      await circle.use(ann, count(7))
      for (const member of [ann, bob]) await circle.visit(member, pub)
      await circle.use(bob, (store) => store.delete({ kind: 'counter', name: 'n' }))
      await circle.meet([ann, bob], pub)
      await circle.world.run(2 * hour)
      await circle.use(ann, count(1))
      await circle.use(bob, count(2))
      await circle.meet([ann, bob], pub)
      return [await ann.storedCount(circle.room), await bob.storedCount(circle.room)]
    }
  },

  'needs no session at a reconnect when members have dropped cells that the pub keeps': {
    right: [],
    async play(circle) {
      circle.dropsForget = true
      const [ann, bob, pub] = await circle.three()
      await circle.use(ann, (store) => ['a', 'b', 'c'].forEach((one) => store.set('list').add(one)))
      for (const member of [ann, bob]) await circle.visit(member, pub)
      await circle.use(bob, (store) => store.set('list').delete('c'))
      await circle.meet([ann, bob], pub)
      return (await circle.meet([ann, bob], pub)).flatMap(({ sessions }) => sessions)
    }
  },

  'compacts the removed elements of another author whose anchor has matched': {
    right: { hasFewCells: true, isShort: true },
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      await circle.use(ann, (store) => Array.from({ length: 300 }, (_, i) => store.set('list').add(`item ${i}`)))
      for (const member of [ann, bob]) await circle.visit(member, pub)
      await circle.restart(bob)
      const store = await bob.open(circle.room)
      await circle.world.run(10)
      for (const element of store.set('list').values()) store.set('list').delete(element)
      const seen: Box[] = []
      await circle.visit(bob, pub, { up: recording(seen) })
      return { hasFewCells: store.statistics().cells < 40, isShort: seen.every(({ c }) => String(c).length < 300) }
    }
  },

  'writes an anchor at each end of a burst of writes, and its readers write none': {
    right: { ann: 22, bob: 0 },
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      const seen: Record<'ann' | 'bob', Box[]> = { ann: [], bob: [] }
      circle.connect(ann, pub, { up: recording(seen.ann) })
      circle.connect(bob, pub, { up: recording(seen.bob) })
      await bob.open(circle.room)
      for (let i = 0; i < 20; i += 1) {
        await circle.use(ann, (store) => store.register(`chat/${i}`).write('hello'))
        await circle.world.run(second / 2)
      }
      await circle.world.run(10 * minute)
      return { ann: seen.ann.length, bob: seen.bob.length }
    }
  },

  'sends the anchor of a lone write with it, and no other later': {
    right: [2, 2],
    async play(circle) {
      const [ann, , pub] = await circle.three()
      const seen: Box[] = []
      circle.connect(ann, pub, { up: recording(seen) })
      const store = await ann.open(circle.room)
      await circle.world.run(5 * second)
      store.counter('n').increment()
      await circle.world.run(second / 2)
      const atOnce = seen.length
      await circle.world.run(minute)
      return [atOnce, seen.length]
    }
  },

  'sends the anchor with a write when only an anchor has arrived in the last second': {
    right: [2, 2],
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      const seen: Box[] = []
      circle.connect(ann, pub, { up: recording(seen) })
      circle.connect(bob, pub)
      const [store, other] = [await ann.open(circle.room), await bob.open(circle.room)]
      await circle.world.run(5 * second)
      // The anchor of Bob's second write follows it after a second.
      for (const ms of [second / 10, 1.5 * second]) {
        other.counter('n').increment()
        await circle.world.run(ms)
      }
      store.counter('n').increment()
      await circle.world.run(second / 2)
      const atOnce = seen.length
      await circle.world.run(minute)
      return [atOnce, seen.length]
    }
  },

  'sends its anchor when it closes right after a write': {
    right: 2,
    async play(circle) {
      const [ann, , pub] = await circle.three()
      const seen: Box[] = []
      circle.connect(ann, pub, { up: recording(seen) })
      const store = await ann.open(circle.room)
      await circle.world.run(second / 2)
      store.counter('n').increment()
      await circle.world.wait(ann.close())
      return seen.length
    }
  },

  'shows anchors in no list, event or export': {
    right: { names: ['n'], changes: ['n'], stream: ['n'], exported: 1 },
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      const store = await bob.open(circle.room)
      const changes: string[] = []
      const stream: string[] = []
      store.on('change', ({ name }) => changes.push(name))
      await ann.add(1, circle.room)
      await circle.meet([ann, bob], pub)
      pull(store.changes(), pull.drain(({ name }: { name: string }) => void stream.push(name)))
      const { changes: exported } = await circle.world.wait(store.exportTo(pull.drain()))
      return { names: store.names().map(({ name }) => name), changes, stream, exported }
    }
  },

  'is settled offline when it has written nothing but an anchor': {
    right: { anchors: 1, hosts: [] },
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      await circle.crashAfter(ann, pub, (store) => store.counter('n').increment())
      const seen: Box[] = []
      await circle.visit(bob, pub, { up: recording(seen) })
      return { anchors: seen.length, hosts: await circle.world.wait((await bob.open(circle.room)).settled()) }
    }
  },

  'reports nothing as undelivered when only the anchor of its close is': {
    right: [],
    async play(circle) {
      const [ann, , pub] = await circle.three()
      const store = await ann.open(circle.room)
      const undelivered: string[] = []
      store.on('undelivered', (hosts) => undelivered.push(...hosts)).expect('pub')
      circle.connect(ann, pub)
      store.counter('n').increment()
      await circle.world.wait(store.settled())
      circle.world.cut()
      await circle.world.run(100)
      await circle.world.wait(ann.close())
      return undelivered
    }
  },

  'needs no session at a reconnect when a member has lost power offline, and its last write is deleted': {
    right: [],
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      const store = await ann.open(circle.room)
      for (const element of ['a', 'b']) store.set('list').add(element)
      await circle.world.run(minute)
      ann.losePower()
      await ann.start()
      for (const member of [ann, bob]) await circle.visit(member, pub)
      await circle.use(bob, (one) => one.set('list').delete('b'))
      await circle.meet([ann, bob], pub)
      return (await circle.meet([ann, bob], pub)).flatMap(({ sessions }) => sessions)
    }
  },

  'finds no difference, and needs no session at a reconnect, after more events than a host keeps': {
    right: { heard: true, asks: false, sessions: [] },
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      const stores = await circle.world.wait(Promise.all([ann, bob].map(({ rooms }) => rooms.open(circle.room))))
      const [from, to] = stores.map(({ gossip }) => createBus({ gossip })) as [Bus, Bus]
      let heard = 0
      to.on('say', () => heard += 1)
      await circle.meet([ann, bob], pub)
      for (let i = 0; i < 1_500; i += 1) from.emit('say', i)
      await circle.world.run(minute)
      for (const store of stores) await circle.world.wait(store.close())
      await circle.world.run(hour)
      const sessions = (await circle.meet([ann, bob], pub)).flatMap((wire) => wire.sessions)
      return { heard: heard >= 1_000, asks: circle.hasExchanged, sessions }
    }
  },

  'rewrites a register from a clock that was ahead, although the pub could not refuse it': {
    right: ['newer', 'newer'],
    async play(circle) {
      const ann = await circle.member('ann', { aheadMs: 5 * hour }, { stamps: 'near' })
      const bob = await circle.member('bob', {}, { stamps: 'near' })
      const pub = await circle.pub()
      await circle.use(ann, (store) => store.register('door').write('ahead'))
      await circle.visit(ann, pub)
      ann.options.aheadMs = 0
      await circle.use(bob, (store) => store.register('door').write('newer'))
      await circle.visit(bob, pub)
      await ann.open(circle.room)
      await circle.meet([ann, bob], pub)
      circle.world.cut()
      await circle.world.run(6 * hour)
      await circle.meet([ann, bob], pub)
      const doorIn = (store: Store): unknown => store.register('door').value
      return [await circle.stored(ann, doorIn), await circle.stored(bob, doorIn)]
    }
  },

  'comes to rest when clocks are days apart, and names expire in between': {
    right: { counts: [3, 3, 3], loads: 0 },
    async play(circle) {
      const { world } = circle
      const pub = await circle.pub()
      const members = []
      for (const days of [0, 3, -3]) members.push(await circle.member(`at ${days}`, { aheadMs: days * day }))
      for (const member of members) {
        const expire = world.clock.date() + (member.options.aheadMs ?? 0) + 2 * day
        await circle.use(
          member,
          (store: Store) => [store.counter(member.name).increment(1, { expire }), store.counter('n').increment()]
        )
      }
      await circle.meet(members, pub)
      const loads = (): number => pub.disk.loads.length
      const before = loads()
      await world.run(hour)
      const counts = []
      for (const member of members) counts.push(await member.storedCount(circle.room))
      return { counts, loads: loads() - before }
    }
  }
} satisfies Stories
