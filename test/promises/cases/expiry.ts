/**
 * A name expires at every host, at the latest expiry that any host has given it.
 */
import { arrivalMs, hour, minute, second } from '../world/time.js'
import type { Case } from '../world/world.js'
import { empty, fill, filled, handlesOf, valuesOf } from './values.js'

export const expiry: Case[] = [{
  name: 'empties a name at every host when it expires, and later starts it anew',
  async play(t, world) {
    const { ann, bob } = await world.pair()
    const expired: string[] = []
    bob.store.on('expire', ({ name }) => expired.push(name))
    fill(ann.store, world.date() + 20 * second)
    await world.run(19 * second)
    t.deepEqual([valuesOf(bob.store), expired], [filled, []])
    await world.run(3 * second)
    for (const { store } of [ann, bob]) t.deepEqual([valuesOf(store), store.names()], [empty, []])
    t.deepEqual(expired.sort(), ['motd', 'tags', 'votes'])
    await world.runOffline(hour)
    fill(bob.store)
    for (const member of [bob, ann]) await member.reconnect()
    t.deepEqual(valuesOf(ann.store), filled)
  }
}, {
  name: 'becomes coherent, and sends nothing, when an offline write has expired',
  async play(t, world) {
    const { ann, bob } = await world.pair()
    ann.wire.cut()
    fill(ann.store, world.date() + minute)
    await world.runOffline(hour)
    for (const member of [ann, bob]) await member.reconnect()
    await world.wait(ann.store.settled())
    t.deepEqual(valuesOf(bob.store), empty)
  }
}, {
  name: "shows a newcomer one host's values when another host has extended them",
  needs: '`extend`',
  async play(t, world) {
    const { pub, ann, bob } = await world.pair()
    fill(ann.store, world.date() + minute)
    await world.run(arrivalMs)
    const until = world.date() + 3 * hour
    for (const handle of handlesOf(bob.store)) handle.extend(until)
    await world.run(arrivalMs)
    await world.runOffline(2 * hour)
    for (const { store } of [ann, await world.member('carl', pub)]) {
      t.deepEqual([valuesOf(store), handlesOf(store).map(({ expire }) => expire)], [filled, [until, until, until]])
    }
  }
}, {
  name: 'gets dropped values back when they were extended while it was away',
  needs: '`extend`',
  async play(t, world) {
    const { ann, bob } = await world.pair()
    fill(ann.store, world.date() + minute)
    await world.run(arrivalMs)
    ann.wire.cut()
    for (const handle of handlesOf(bob.store)) handle.extend(world.date() + 3 * hour)
    await world.run(arrivalMs)
    await world.runOffline(hour)
    t.deepEqual(valuesOf(ann.store), empty)
    for (const member of [bob, ann]) await member.reconnect()
    await world.run(2 * minute)
    for (const { store } of [ann, bob]) t.deepEqual([valuesOf(store), store.doubts()], [filled, []])
  }
}]
