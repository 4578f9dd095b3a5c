/**
 * Tests a block that keeps what a device holds, as after the theft of a key.
 */
import test from 'tape'
import { records } from '../../../../addons/entries/records.js'
import { refuses } from '../../../support/thrown.js'
import { ann, bob, eve } from '../hosts.js'
import { World } from './world.js'

/** Ann's laptop and phone have two posts and a like of Eve, whose key is then stolen. */
function start() {
  const world = new World()
  const [laptop, phone, pub, eves] = [
    world.device(ann),
    world.device(ann),
    world.device(bob, { follow: 'all' }),
    world.device(eve)
  ]
  laptop.graph.follow(eve.id)
  eves.post(2, 'honest')
  eves.store.counter('likes').increment()
  for (const device of [eves, laptop, phone]) world.meet(device, pub)
  const vandalize = (): void => {
    const posts = records(eves.store, 'post/')
    const [first, second] = posts.value
    posts.delete(first?.id ?? '')
    posts.update(second?.id ?? '', { text: 'forged' })
    eves.store.counter('likes').reset()
    eves.post(1, 'spam')
    world.meet(eves, pub)
  }
  const seenAt = ({ store }: typeof laptop): string =>
    [...records(store, 'post/').value.map(({ text }) => text), store.counter('likes').value].join()
  return { world, laptop, phone, pub, eves, vandalize, seenAt }
}

test('keeps showing a key on all devices, and takes nothing more from it, even after a prune and a restart', async (t) => {
  const { world, laptop, phone, pub, eves, vandalize, seenAt } = start()
  laptop.graph.block(eve.id, { keep: true })
  world.meet(laptop, phone)
  vandalize()
  for (const device of [laptop, phone]) {
    for (const other of [eves, pub]) world.meet(device, other, { ms: 120_000 })
    t.deepEqual([seenAt(device), device.graph.value.get(eve.id), device.graph.prune()], ['honest,honest,1', -1, []])
    device.restart()
    world.meet(device, eves)
    t.equal(seenAt(device), 'honest,honest,1')
  }
  refuses(t, () => laptop.graph.follow(eve.id), 'ERR_OPTION', 'a follow')
})

test('drops the kept data at a plain block, and syncs again after an unblock', async (t) => {
  const { world, laptop, pub, vandalize, seenAt } = start()
  laptop.graph.block(eve.id, { keep: true })
  laptop.graph.block(eve.id)
  t.deepEqual(laptop.held(), [])
  vandalize()
  laptop.graph.unblock(eve.id)
  laptop.graph.follow(eve.id)
  world.meet(laptop, pub)
  t.equal(seenAt(laptop), 'forged,spam,0')
})

test('keeps what is left when a plain block becomes one that keeps', async (t) => {
  const { world, laptop, phone, seenAt } = start()
  laptop.graph.block(eve.id)
  t.deepEqual([laptop.graph.block(eve.id, { keep: true }), laptop.graph.block(eve.id, { keep: true })], [true, false])
  world.meet(laptop, phone)
  t.deepEqual([seenAt(laptop), seenAt(phone)], ['0', 'honest,honest,1'])
})

test("takes nothing from the thief from the moment at which another device's block arrives", async (t) => {
  const { world, laptop, phone, eves, seenAt } = start()
  world.link(phone, eves)
  world.clock.run(1_000)
  phone.store.on('change', ({ name }) => name.endsWith('/$kept') && world.clock.soon(() => eves.post(1, 'spam')))
  laptop.graph.block(eve.id, { keep: true })
  world.meet(laptop, phone)
  t.deepEqual([eves.shown(eve), seenAt(phone)], [3, 'honest,honest,1'])
})

test('throws and drops nothing when a store without a graph is asked to keep', async (t) => {
  const { pub, seenAt } = start()
  refuses(t, () => Reflect.apply(pub.me.block, pub.me, [eve.id, { keep: true }]), 'ERR_OPTION', 'no graph')
  t.equal(seenAt(pub), 'honest,honest,1')
})
