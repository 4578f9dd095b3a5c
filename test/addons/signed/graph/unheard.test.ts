/**
 * Tests what a store with a follow graph prints when the people whom it follows do not follow it.
 */
import test from 'tape'
import { createStore, link, type Store } from '../../../../index.js'
import { followGraph, signed, type FollowGraph } from '../../../../addons/entries/signed.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Clock } from '../../../support/clock.js'
import { staysQuiet, warns, warnsUnlessHeard } from '../../../support/unheard.js'
import { withLossReported } from '../../../support/warnings.js'
import { ann, bob, carl, net, type Person } from '../hosts.js'
import { madeUp } from './world.js'

async function storeOf(clock: Clock, { keys }: Person, follow: FollowGraph | [], shelf?: Shelf): Promise<Store> {
  return createStore({ signed: await signed({ keys, follow }), net, time: clock, now: clock.date, journal: shelf?.open(clock) })
}

/** Ann follows Bob, who follows nobody. Bob has a journal, so a write that he lacks counts as lost. */
async function reader(): Promise<{ clock: Clock; store: Store }> {
  const [clock, graph] = [new Clock(), followGraph()]
  const store = await storeOf(clock, ann, graph)
  graph.follow(bob.id)
  link(store, await storeOf(clock, bob, [], new Shelf(new Chance(1))))
  clock.run(1_000)
  return { clock, store }
}

async function close(clock: Clock, store: Store): Promise<void> {
  const closed = withLossReported(store.close())
  clock.run(2_000)
  await closed
}

staysQuiet('a reader closes whose only write is a follow', async () => {
  const { clock, store } = await reader()
  await close(clock, store)
})

test('emits undelivered when a reader closes who has also posted', async (t) => {
  const { clock, store } = await reader()
  t.plan(1)
  store.on('undelivered', (hosts) => t.equal(hosts.length, 1))
  store.register(`${ann.id}/status`).write('hello')
  await close(clock, store)
})

warns('settled waits, and no peer follows this identity', /settled.*does not follow/, async () => {
  const { clock, store } = await reader()
  store.register(`${ann.id}/status`).write('hello')
  void store.settled()
  clock.run(120_000)
})

warnsUnlessHeard('more people are in reach than reachMax allows', /reachMax/, async ({ callback }) => {
  const [clock, graph] = [new Clock(), followGraph({ hops: 2, reachMax: 2, onWarning: callback })]
  const theirs = followGraph()
  link(await storeOf(clock, ann, graph), await storeOf(clock, bob, theirs))
  graph.follow(bob.id)
  for (const id of [carl.id, madeUp(1), madeUp(2)]) theirs.follow(id)
  clock.run(10_000)
})
