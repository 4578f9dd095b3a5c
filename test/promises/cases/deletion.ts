/**
 * After a deletion, nothing comes back. Concurrent writes survive.
 */
import { arrivalMs, hour, minute, second } from '../world/time.js'
import type { Case } from '../world/world.js'
import { empty, fill, filled, names, valuesOf } from './values.js'

export const deletion: Case[] = [{
  name: 'removes names at every host, also one that was away, when their writer deletes them',
  async play(t, world) {
    const { ann, bob } = await world.pair()
    fill(ann.store)
    await world.until(() => bob.store.names().length === 3)
    bob.wire.cut()
    for (const { name } of names) t.equal(await world.wait(ann.store.deleteAll({ prefix: name })), 1)
    await world.wait(ann.store.settled())
    await world.runOffline(hour)
    for (const member of [bob, ann]) await member.reconnect()
    for (const { store } of [ann, bob]) t.deepEqual([store.names(), valuesOf(store)], [[], empty])
  }
}, {
  name: 'removes names and their texts at every host when another host deletes them',
  needs: "deleting others' writes",
  async play(t, world) {
    const { pub, ann, bob } = await world.pair()
    fill(ann.store)
    await world.run(arrivalMs)
    t.deepEqual(names.map((one) => bob.store.delete(one)), [true, true, true])
    const { cells } = bob.store.statistics()
    t.notOk([...names, { kind: 'counter', name: 'never' }].some((one) => bob.store.delete(one)))
    t.equal(bob.store.statistics().cells, cells, 'a second deletion writes nothing')
    await world.run(arrivalMs)
    for (const { store } of [ann, bob, await world.member('carl', pub)]) {
      t.deepEqual([store.names(), store.counter('votes').exists, valuesOf(store)], [[], false, empty])
      t.notOk(JSON.stringify([store.explain('motd'), store.explain('tags')]).includes('a secret'))
    }
    fill(ann.store)
    await world.run(arrivalMs)
    t.deepEqual([bob.store.names(), valuesOf(bob.store)], [names, filled], 'the names are usable')
  }
}, {
  name: 'subtracts once, and keeps concurrent writes, when two hosts delete',
  async play(t, world) {
    const { ann, bob } = await world.pair()
    fill(ann.store)
    await world.until(() => bob.store.names().length === 3)
    await world.runOffline(second)
    for (const { store } of [ann, bob]) for (const one of names) store.delete(one)
    await world.run(second)
    bob.store.register('motd').write('later')
    bob.store.set('tags').add('later')
    bob.store.counter('votes').increment()
    for (const member of [bob, ann]) await member.reconnect()
    await world.run(arrivalMs)
    for (const { store } of [ann, bob]) t.deepEqual(valuesOf(store), ['later', ['later'], 1])
  }
}, {
  name: 'keeps the expiry, and forgets the deletion, when a deleted counter expires',
  needs: 'deleting a counter that expires',
  async play(t, world) {
    const { ann, bob } = await world.pair()
    const [hers, his, expire] = [ann.store.counter('votes'), bob.store.counter('votes'), world.date() + minute]
    hers.increment(10, { expire })
    await world.until(() => his.exists)
    bob.store.delete({ kind: 'counter', name: 'votes' })
    await world.until(() => !hers.exists)
    t.equal(hers.expire, expire)
    await world.runOffline(hour)
    hers.increment(4)
    his.increment(1)
    for (const member of [ann, bob]) await member.reconnect()
    await world.run(arrivalMs)
    t.deepEqual([hers.value, his.value], [5, 5])
  }
}]
