/**
 * `ready()` resolves when a store holds what its peers held, and no sooner.
 */
import type { Store } from '../../../index.js'
import { codeOf } from '../../support/thrown.js'
import { minute, second } from '../world/time.js'
import type { Case, World } from '../world/world.js'

/** Resolves with the value of `calls` at the instant when the store is ready. */
async function callsOnceReady(store: Store): Promise<number> {
  await store.ready({ timeoutMs: 5 * minute })
  return store.counter('calls').value
}

async function count(world: World, store: Store, amount: number): Promise<void> {
  store.counter('calls').increment(amount)
  await world.wait(store.settled())
}

export const ready: Case[] = [{
  name: 'holds the earlier writes when it is ready, directly after its stream was made',
  async play(t, world) {
    const pub = await world.pub()
    await count(world, (await world.member('ann', pub)).store, 5)
    for (const [label, options] of [['bob', {}], ['eve', { expect: [pub.host] }]] as const) {
      const user = await world.user(label, options)
      world.connect(user, pub)
      t.equal(await world.wait(callsOnceReady(user.store)), 5)
      t.equal(await world.wait(callsOnceReady(user.store), 0), 5, 'a later call does not wait')
    }
  }
}, {
  name: 'is ready when its pub has nothing',
  async play(t, world) {
    const [pub, bob] = [await world.pub(), await world.user('bob')]
    world.connect(bob, pub)
    t.equal(await world.wait(callsOnceReady(bob.store)), 0)
  }
}, {
  name: 'is not ready without a stream, or with one that was cut, and is ready after the next',
  async play(t, world) {
    const pub = await world.pub()
    await count(world, (await world.member('ann', pub)).store, 5)
    const bob = await world.user('bob')
    const calls = callsOnceReady(bob.store)
    t.notOk(await world.isSettledIn(minute, calls))
    const wire = world.connect(bob, pub)
    await world.until(() => bob.store.peers().some(({ host, connected }) => connected && host === pub.host))
    // The pub identifies Bob a moment later, and would report an earlier cut as an error.
    await world.run(1)
    wire.cut()
    t.notOk(await world.isSettledIn(minute, calls))
    world.connect(bob, pub)
    t.equal(await world.wait(calls), 5)
  }
}, {
  name: 'is ready only after a silence has ended, with what it has missed',
  async play(t, world) {
    const { ann, bob } = await world.pair()
    bob.wire.stall()
    await world.run(12 * second)
    await count(world, ann.store, 5)
    const calls = callsOnceReady(bob.store)
    t.notOk(await world.isSettledIn(2 * second, calls))
    bob.wire.resume()
    t.equal(await world.wait(calls), 5)
  }
}, {
  name: 'is ready only with what it has missed when it reconnects before it has noticed that its line is dead',
  async play(t, world) {
    const { ann, bob, pub } = await world.pair()
    bob.wire.stall()
    await count(world, ann.store, 5)
    world.connect(bob, pub)
    t.equal(await world.wait(callsOnceReady(bob.store)), 5)
  }
}, {
  name: 'is ready when writes never pause',
  async play(t, world) {
    const pub = await world.pub()
    const [ann, bob] = [await world.member('ann', pub), await world.user('bob')]
    await count(world, ann.store, 1_000_000)
    world.connect(bob, pub)
    const calls = callsOnceReady(bob.store)
    while (!await world.isSettledIn(5, calls)) for (const { store } of [ann, bob]) store.counter('calls').increment()
    t.ok(await calls >= 1_000_000)
  }
}, {
  name: 'names the missing pub when ready times out, and rejects it when the store closes',
  async play(t, world) {
    const pub = await world.pub()
    const { store } = await world.user('ann', { expect: [pub.host] })
    const [timed, endless] = [store.ready({ timeoutMs: 100 }), store.ready().catch(codeOf)]
    t.notOk(await world.isSettledIn(99, timed))
    const error = await world.wait(timed.catch((reason: unknown) => reason), 2)
    t.deepEqual([codeOf(error), String(error).includes(`"${pub.host}" is not connected`)], ['ERR_TIMEOUT', true])
    await world.wait(store.close())
    t.deepEqual(await world.wait(Promise.all([endless, store.ready().catch(codeOf)]), 0), ['ERR_CLOSED', 'ERR_CLOSED'])
  }
}]
