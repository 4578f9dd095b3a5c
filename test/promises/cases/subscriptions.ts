/**
 * Subscribers hear of every new value, until their store closes.
 */
import { minute, second } from '../world/time.js'
import { watchValues } from '../world/watch.js'
import type { Case } from '../world/world.js'

export const subscriptions: Case[] = [{
  name: 'calls a subscriber once for the remote changes of a turn, and again when they expire',
  async play(t, world) {
    const { ann, bob } = await world.pair()
    const [hers, his] = [watchValues(ann.store.set('guests')), watchValues(bob.store.set('guests'))]
    for (const guest of ['carl', 'dora']) ann.store.set('guests').add(guest, { expire: world.date() + 10 * second })
    t.deepEqual(hers, [['carl'], ['carl', 'dora']], 'a local write calls at once')
    await world.run(9.9 * second)
    t.deepEqual(his, [['carl', 'dora']])
    await world.run(0.2 * second)
    t.deepEqual(his, [['carl', 'dora'], []])
  }
}, {
  name: "tells listeners and queries only the users' changes when a peer writes after a pause",
  async play(t, world) {
    const { pub, ann, bob } = await world.pair()
    const changes: unknown[] = []
    bob.store.on('change', ({ kind, name, host }, from) => changes.push([kind, name, host, from]))
    const pages = [watchValues(bob.store.query({})), watchValues(bob.store.query({ kind: 'counter', order: 'value' }))]
    await world.run(minute)
    ann.store.counter('calls').increment(5)
    await world.run(5 * second)
    t.deepEqual(changes, [['counter', 'calls', ann.host, pub.host]])
    for (const seen of pages) t.deepEqual(seen.map(({ rows }) => rows), [[{ kind: 'counter', name: 'calls', value: 5 }]])
  }
}, {
  name: 'ends iterators and sources, and calls no listener, when the store is closed',
  async play(t, world) {
    const { ann, bob: { store } } = await world.pair()
    const heard: unknown[][] = [watchValues(store.counter('calls')), watchValues(store.query({}))]
    store.on('change', (change) => heard.push([change]))
    const next = store.counter('calls').changes().next()
    const end = new Promise((resolve) => store.changes({ live: true })(null, resolve))
    await world.wait(store.close())
    t.deepEqual(await world.wait(Promise.all([next, end]), 0), [{ done: true, value: undefined }, true])
    ann.store.counter('calls').increment()
    await world.run(5 * second)
    t.deepEqual(heard.flat(), [])
  }
}]
