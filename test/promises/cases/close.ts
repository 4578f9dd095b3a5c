/**
 * `close()` delivers earlier writes, or names the hosts that lack them.
 */
import { codeOf, thrown } from '../../support/thrown.js'
import { minute, second } from '../world/time.js'
import { callsIn, doubtsOf, watchUndelivered } from '../world/watch.js'
import type { Case } from '../world/world.js'

export const close: Case[] = [{
  name: 'delivers the writes of the same turn, and settles them, when the host closes',
  async play(t, world) {
    const pub = await world.pub()
    const ann = await world.member('ann', pub)
    const missed = ann.stores.map(watchUndelivered)
    await world.run(minute)
    for (const store of ann.stores) store.counter('calls').increment(5)
    const [hosts] = await world.wait(Promise.all([ann.store.settled().catch(codeOf), ann.close()]))
    ann.wire.cut()
    t.deepEqual([hosts, missed.flat().length], [[pub.host], 0])
    t.deepEqual([...new Set(callsIn((await world.member('bob', pub)).stores))], [5])
  }
}, {
  name: 'delivers a write when the host closes in the turn in which it connects',
  async play(t, world) {
    const [pub, ann] = [await world.pub(), await world.user('ann')]
    const missed = watchUndelivered(ann.store)
    ann.store.counter('calls').increment(5)
    world.connect(ann, pub)
    await world.wait(ann.close())
    t.deepEqual([callsIn([(await world.member('bob', pub)).store]), missed], [[5], []])
  }
}, {
  name: 'names a pub that does not answer when the host closes, and does not wait long',
  async play(t, world) {
    const [pub, ann] = [await world.pub(), await world.user('ann')]
    const wire = world.connect(ann, pub)
    await world.run(minute)
    const missed = ann.stores.map(watchUndelivered)
    wire.stall()
    for (const store of ann.stores) store.counter('calls').increment()
    await world.wait(ann.close(), 2.5 * second)
    t.deepEqual([...new Set(missed.map(String))], [pub.host])
  }
}, {
  name: 'names a disconnected pub when the host closes, but only if that pub lacks a write',
  async play(t, world) {
    const { pub, ann, bob } = await world.pair()
    const users = [ann, bob, await world.user('carl', { expect: [pub.host] })]
    const missed = users.map(({ store }) => watchUndelivered(store))
    ann.store.counter('calls').increment()
    await world.wait(ann.store.settled())
    await world.runOffline(5 * second)
    bob.store.counter('calls').increment()
    await world.wait(Promise.all(users.map((user) => user.close())), 100)
    t.deepEqual(missed, [[], [pub.host], []])
  }
}, {
  name: 'still reads, but refuses to write or wait, when the store is closed',
  async play(t, world) {
    const { store } = await world.user('ann')
    store.counter('calls').increment(5)
    const waiting = store.settled().catch(codeOf)
    const closing = store.close()
    t.equal(store.close(), closing)
    await world.wait(closing)
    t.deepEqual([thrown(() => store.counter('calls').increment()), callsIn([store])], ['ERR_CLOSED', [5]])
    await world.close()
    t.deepEqual([await waiting, await store.settled().catch(codeOf)], ['ERR_CLOSED', 'ERR_CLOSED'])
  }
}, {
  name: 'disconnects without an error when the pub closes',
  async play(t, world) {
    const pub = await world.pub()
    const { store } = await world.member('ann', pub)
    const ends: unknown[] = []
    await world.run(minute)
    store.on('disconnect', ({ host }, error) => ends.push([host, error]))
    await world.wait(pub.close())
    await world.run(second)
    t.deepEqual([ends, doubtsOf(store)], [[[pub.host, null]], ['disconnected']])
  }
}]
