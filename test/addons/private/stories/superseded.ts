/**
 * Stories of superseded boxes, which a pub forgets when a member names them.
 */
import type { Store } from '../../../../index.js'
import { expiringRegister } from '../../../../addons/entries/kinds.js'
import { hour, minute, type Host } from '../../rooms/world.js'
import type { Circle } from '../world/circle.js'
import { recording, withholding, type Box, type Tap } from '../world/taps.js'
import type { Stories, Story } from './story.js'

const write = (store: Store): unknown => store.register('note').write('old')
const remove = (store: Store): unknown => store.delete({ kind: 'register', name: 'note' })

/** Whether a new member is sent Ann's first change. */
async function isServed(circle: Circle, pub: Host): Promise<boolean> {
  const boxes: Box[] = []
  await circle.call(await circle.member(`new${circle.sent.length}`), pub, { down: recording(boxes) })
  return boxes.some(({ id, seq }) => id.startsWith('ann~') && seq === 1)
}

/** Ann writes, and Bob has it. */
function afterWrite(first: (store: Store) => unknown, act: (circle: Circle, bob: Host, pub: Host) => Promise<unknown>): Story {
  return {
    right: { isServed: false, hasExchanged: false },
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      await circle.call(ann, pub, { during: first })
      await circle.call(bob, pub)
      await act(circle, bob, pub)
      await circle.restart(pub)
      return { isServed: await isServed(circle, pub), hasExchanged: circle.hasExchanged }
    }
  }
}

const online = (during: (store: Store) => unknown) => (circle: Circle, bob: Host, pub: Host) => circle.call(bob, pub, { during })

const offline = (act: (store: Store) => unknown) => async (circle: Circle, bob: Host, pub: Host) => {
  await circle.use(bob, act)
  await circle.restart(bob)
  await circle.call(bob, pub)
}

function addMany(store: Store): void {
  for (let i = 0; i < 3_000; i += 1) store.set('list').add(`item ${i}`)
}

export const supersededStories = {
  'forgets a deleted value': afterWrite(write, online(remove)),
  'forgets an overwritten value': afterWrite(write, online((store) => store.register('note').write('new'))),
  'forgets an overwritten value when the member closes at once': afterWrite(write, async (circle, bob, pub) => {
    const store = await bob.open(circle.room)
    circle.connect(bob, pub, { latencyMs: 300 })
    await circle.world.run(minute)
    store.register('note').write('new')
    await circle.world.wait(bob.close())
    await circle.world.run(minute)
  }),
  'forgets a value that was deleted offline, before a restart': afterWrite(write, offline(remove)),
  'forgets an element that was removed offline': afterWrite(addMany, offline((store) => store.set('list').delete('item 0'))),
  'forgets the elements of a large set that was cleared': afterWrite(addMany, online((store) => store.set('list').clear())),
  'forgets the elements of an expiring set that their writer has cleared offline': {
    right: { isServed: false },
    async play(circle) {
      const [ann, , pub] = await circle.three()
      await circle.call(ann, pub, { during: (store) => store.set('list').add('item', { expire: store.now() + 24 * hour }) })
      await offline((store) => store.set('list').clear())(circle, ann, pub)
      return { isServed: await isServed(circle, pub) }
    }
  },
  'forgets an element of an expiring set that was removed offline': afterWrite(
    (store) => store.set('list').add('item', { expire: store.now() + 24 * hour }),
    offline((store) => store.set('list').delete('item'))
  ),
  'forgets a deleted value that would expire tomorrow': afterWrite(
    (store) => store.register('note').write('old', { expire: store.now() + 24 * hour }),
    offline(remove)
  ),
  'forgets what an earlier release has deleted': afterWrite(write, async (circle, bob, pub) => {
    circle.dropsForget = true
    await circle.call(bob, pub, { during: remove })
    circle.dropsForget = false
    await circle.call(bob, pub)
  }),
  'forgets again after the restore of the pub': afterWrite(write, async (circle, bob, pub) => {
    await circle.restart(pub)
    const backup = pub.disk.backup()
    await circle.call(bob, pub, { during: remove })
    pub.kill()
    pub.disk.putBack(backup)
    await pub.start({ restored: true })
    await circle.call(bob, pub)
  }),

  'keeps a box that another pub has withheld from the member': {
    right: true,
    async play(circle) {
      const [[ann, bob, pub], liar] = [await circle.three(), await circle.pub('liar')]
      await circle.use(ann, (store) => [write(store), store.register('other').write(1)])
      for (const one of [pub, liar]) await circle.call(ann, one)
      await circle.call(bob, liar, { down: withholding('ann', 1), during: (store) => store.register('note').write('new') })
      await circle.call(bob, pub, { down: withholding('ann', 1) })
      return isServed(circle, pub)
    }
  },

  'keeps a box that has expired only by the clock of a member': {
    right: true,
    async play(circle) {
      const [ann, pub] = [await circle.member('ann'), await circle.pub()]
      await circle.call(ann, pub, { during: (store) => store.register('note').write('old', { expire: store.now() + 24 * hour }) })
      await circle.call(await circle.member('bob', { aheadMs: 72 * hour }), pub)
      return isServed(circle, pub)
    }
  },

  'keeps a box that has lost against a stamp which the other members refuse': {
    right: true,
    async play(circle) {
      const [ann, pub] = [await circle.member('ann', {}, { stamps: 'near' }), await circle.pub()]
      const bob = await circle.member('bob', {}, { stamps: 'near' })
      const set = (store: Store): unknown => store.use(expiringRegister, 'topic').write(store.host, { ttlMs: 500 * hour })
      await circle.call(ann, pub, { during: set })
      await circle.call(bob, pub)
      bob.options.aheadMs = 72 * hour
      await circle.call(bob, pub, { during: set })
      return isServed(circle, pub)
    }
  },

  'shows a new member the value of a register that a write with a refused stamp has beaten': {
    right: ['old', 'later'],
    async play(circle) {
      const member = (host: string): Promise<Host> => circle.member(host, {}, { stamps: 'near' })
      const [ann, bob, cyd, pub] = [await member('ann'), await member('bob'), await member('cyd'), await circle.pub()]
      await circle.call(ann, pub, { during: write })
      await circle.call(bob, pub)
      bob.options.aheadMs = 72 * hour
      const seen: unknown[] = []
      for (const [writer, value] of [[bob, 'fast'], [ann, 'later']] as const) {
        await circle.call(writer, pub, { during: (store) => store.register('note').write(value) })
        for (const one of [bob, cyd]) await circle.call(one, pub)
        seen.push(await circle.use(cyd, (store) => store.register('note').value))
      }
      return seen
    }
  },

  'keeps a box while the pub is too full for the write that has won': {
    right: true,
    async play(circle) {
      const [ann, bob] = [await circle.member('ann'), await circle.member('bob')]
      const pub = await circle.pub('pub', {}, { limits: { bytesMax: 8_000 } })
      await circle.call(ann, pub, { during: write })
      await circle.call(bob, pub, { during: (store) => store.register('note').write('x'.repeat(9_000)) })
      await circle.call(bob, pub)
      return isServed(circle, pub)
    }
  },

  'frees the space of a deleted value when the pub has none for the deletion': {
    right: { wasServed: true, isServed: false, obstacle: null },
    async play(circle) {
      const [ann, bob] = [await circle.member('ann'), await circle.member('bob')]
      const pub = await circle.pub('pub', {}, { limits: { bytesMax: 40_000 } })
      await circle.call(ann, pub, { during: (store) => store.register('note').write('x'.repeat(6_000)) })
      await circle.call(bob, pub)
      const wasServed = await isServed(circle, pub)
      await circle.call(ann, pub, {
        during: (store) => Array.from({ length: 100 }, (_, i) => store.register(`like/${i}`).write(true))
      })
      const { obstacle } = await circle.call(bob, pub, { during: remove })
      return { wasServed, isServed: await isServed(circle, pub), obstacle }
    }
  },

  'delivers all deletions and all refused writes when a member deletes enough in a full group': {
    right: { names: [['7', '8', '9'], ['7', '8', '9']], pending: [] },
    async play(circle) {
      const [ann, bob] = [await circle.member('ann'), await circle.member('bob')]
      const pub = await circle.pub('pub', {}, { limits: { bytesMax: 40_000 } })
      const namesIn = (store: Store): string[] => store.names().map(({ name }) => name).sort()
      await circle.use(ann, (store) => [...'0123456789'].forEach((name) => store.register(name).write('x'.repeat(4_000))))
      await circle.use(bob, () => {})
      // The first deletions free less than Ann's refused writes need.
      for (const names of ['0', '12', '34', '56']) {
        await circle.meet([ann, bob], pub)
        await circle.use(bob, (store) => [...names].forEach((name) => store.delete({ kind: 'register', name })))
        await circle.world.run(minute)
      }
      await circle.meet([ann, bob], pub)
      const pending = [ann, bob].flatMap(({ rooms }) => rooms.pending())
      return { names: [await circle.use(ann, namesIn), await circle.use(bob, namesIn)], pending }
    }
  },

  'names no box that it has dropped while its journal was unconfirmed': {
    right: true,
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      await circle.call(ann, pub, { during: write })
      await circle.call(bob, pub, { during: (store) => store.register('other').write(1) })
      await circle.restart(bob)
      const store = await bob.open(circle.room)
      // With the count, the pub would send the box again.
      const up = (): Tap => (message) => [{ ...message, ...'forget' in message && { kept: undefined } }]
      circle.connect(bob, pub, { up, latencyMs: 500 })
      while ([...store.core.replica.sessions].length === 0) await circle.world.run(10)
      store.register('note').write('new')
      await circle.world.run(minute)
      return isServed(circle, pub)
    }
  },

  'keeps the boxes of a kind that a member lacks': {
    right: true,
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      const old = await circle.member('old', {}, { kinds: [] })
      const set = (store: Store): unknown => store.use(expiringRegister, 'topic').write(store.host, { ttlMs: 500 * hour })
      await circle.call(ann, pub, { during: set })
      await circle.call(old, pub, { during: write })
      await circle.call(bob, pub, { during: set })
      return isServed(circle, pub)
    }
  },

  'sends no box again when a member returns after the pub has forgotten': {
    right: 0,
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      const count = (store: Store): unknown => store.counter('visits').increment()
      await circle.call(ann, pub, { during: (store) => [write(store), count(store)] })
      await circle.call(bob, pub, { during: (store) => [remove(store), count(store)] })
      await circle.meet([ann, bob], pub)
      circle.world.cut()
      return (await circle.call(ann, pub)).boxes
    }
  },

  'keeps a box that the peer has no right to write': {
    right: true,
    async play(circle) {
      const [ann, bob] = [await circle.member('ann'), await circle.member('bob')]
      const pub = await circle.pub('pub', {}, { authorize: () => ({ relay: false, expire: true, delete: true }) })
      await circle.call(ann, pub, { during: write })
      await circle.call(bob, pub, { during: remove })
      return isServed(circle, pub)
    }
  },

  'gets a box back that a holder of the ticket has named wrongly': {
    right: { before: false, after: 'old' },
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      const boxes: Box[] = []
      await circle.call(ann, pub, { during: write, up: recording(boxes) })
      const forget = boxes.filter(({ seq }) => seq === 1).map(({ id, seq, n, p }) => [id, seq, n, p])
      await circle.call(bob, pub, { up: () => (message) => ['forget' in message ? { forget } : message] })
      const before = await isServed(circle, pub)
      const cyd = await circle.member('cyd')
      for (const member of [cyd, ann, cyd]) await circle.call(member, pub)
      return { before, after: await circle.use(cyd, (store) => store.register('note').value) }
    }
  }
} satisfies Stories
