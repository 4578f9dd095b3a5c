/**
 * A write under a wrong clock arrives, or its writer sees why not.
 */
import { arrivalMs, hour, minute, second } from '../world/time.js'
import { callsIn, doubtsOf, obstaclesOf, outcomeOf } from '../world/watch.js'
import type { Case } from '../world/world.js'

export const clocks: Case[] = [{
  name: 'lets the later write win when a clock is half a minute ahead',
  async play(t, world) {
    const { ann, bob } = await world.pair({ ann: { now: () => world.date() + 30 * second } })
    ann.store.register('tariff').write('low')
    await world.until(() => bob.store.register('tariff').value === 'low')
    bob.store.register('tariff').write('high')
    await world.run(arrivalMs)
    for (const { store } of [ann, bob]) t.deepEqual(store.register('tariff').read(), { coherent: true, value: 'high' })
  }
}, {
  name: 'tells the writer when its clock is an hour ahead, and delivers once that is corrected',
  async play(t, world) {
    let aheadMs = hour
    const pub = await world.pub()
    const ann = await world.member('ann', pub, { stamps: 'near', now: () => world.date() + aheadMs })
    const bob = await world.member('bob', pub, { stamps: 'near' })
    const tariffs = [ann, bob].map(({ store }) => store.register('tariff'))
    ann.store.register('tariff').write('low')
    ann.store.counter('calls').increment()
    await world.run(minute)
    t.deepEqual([bob.store.register('tariff').value, callsIn([bob.store])], [undefined, [1]], 'counts need no clock')
    t.deepEqual([doubtsOf(ann.store), obstaclesOf(ann.store)], [['refused'], ['refused']])
    t.match(await world.wait(outcomeOf(ann.store)), /as skew/)
    aheadMs = 0
    await world.run(70 * second)
    for (const tariff of tariffs) t.deepEqual(tariff.read(), { coherent: true, value: 'low' })
    bob.store.register('tariff').write('high')
    await world.runOffline(2 * hour)
    for (const member of [bob, ann]) await member.reconnect()
    for (const { value } of tariffs) t.equal(value, 'high', 'the old value does not come back')
  }
}, {
  name: 'delivers later writes when a register was deleted under a clock that is corrected since',
  async play(t, world) {
    let aheadMs = 24 * hour
    const { ann, bob } = await world.pair({ ann: { now: () => world.date() + aheadMs } })
    ann.store.register('title').write('draft')
    ann.store.delete({ kind: 'register', name: 'title' })
    await world.run(arrivalMs)
    aheadMs = 0
    await world.run(70 * second)
    t.deepEqual(ann.store.register('title').read(), { coherent: true, value: undefined })
    ann.store.register('title').write('final')
    await world.run(arrivalMs)
    for (const { store } of [ann, bob]) t.deepEqual(store.register('title').read(), { coherent: true, value: 'final' })
  }
}, {
  name: 'shows that writes arrive expired when the clock of the writer is two days behind',
  async play(t, world) {
    const pub = await world.pub()
    const ann = await world.member('ann', pub, { now: () => world.date() - 48 * hour })
    ann.store.counter('calls').increment(1, { expire: ann.store.now() + 5 * minute })
    t.match(await world.wait(outcomeOf(ann.store)), /expired, so a clock is wrong/)
    await world.run(minute)
    t.deepEqual(obstaclesOf(ann.store), ['expired'])
    t.deepEqual(ann.store.explain('calls')[0]?.cells[0]?.pending, [{ host: pub.host, why: 'expired' }])
  }
}]
