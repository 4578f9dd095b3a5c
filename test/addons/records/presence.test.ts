/**
 * Tests the calls of presence, its stays over time, and a page's events.
 */
import test, { type Test } from 'tape'
import * as v from 'valibot'
import { z } from 'zod'
import { createGossip, createStore, link, type Store } from '../../../index.js'
import { presence } from '../../../addons/entries/records.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Network } from '../../../addons/entries/sim.js'
import { identityOf } from '../../../addons/entries/signed.js'
import { sceneOf } from '../client/stories.js'
import { World } from '../../promises/world/world.js'
import { Clock } from '../../support/clock.js'
import { storeAt, storesAt } from '../../support/stores.js'
import { thrown } from '../../support/thrown.js'
import { slow } from '../../support/slow.js'
import { cellsOf, day } from './lists.js'

const minute = 60_000
const at = (store: Store) => presence(store, 'here/')
const seenBy = (store: Store): unknown[] => at(store).value.map(([, who]) => who)

function pair(): { clock: Clock; ann: Store; bob: Store } {
  const clock = new Clock()
  const [ann, bob] = storesAt(clock, 'ann', 'bob')
  link(ann, bob)
  clock.run(100)
  return { clock, ann, bob }
}

/** Makes this process look like a page until the test ends. Returns a function that dispatches an event. */
function becomePage(t: Test, document: { hidden: boolean }): (type: string) => void {
  const target = new EventTarget()
  const page = {
    document,
    addEventListener: target.addEventListener.bind(target),
    removeEventListener: target.removeEventListener.bind(target)
  }
  Object.assign(globalThis, page)
  t.teardown(() => Object.keys(page).forEach((key) => Reflect.deleteProperty(globalThis, key)))
  return (type) => void target.dispatchEvent(new Event(type))
}

test('shows the earlier call again when the later ends, also that of another store of the host', (t) => {
  const clock = new Clock()
  const gossip = createGossip({ host: 'ann', time: clock, now: clock.date })
  const first = createStore({ gossip })
  const second = createStore({ gossip })
  const bob = storeAt(clock, 'bob')
  link(first, bob)
  const leaveEarliest = at(first).here('earliest')
  const leave = at(first).here('idle')
  at(second).here('typing')
  const seen = [leaveEarliest, leaveEarliest, () => void second.close(), leave].map((step) => {
    step()
    clock.run(5 * minute)
    return seenBy(bob)
  })
  t.deepEqual(seen, [['typing'], ['typing'], ['idle'], []])
  t.doesNotThrow(() => at(second).here('closed')())
  t.end()
})

test('calls no listener, and keeps its array, through heartbeats and an effect that runs again', (t) => {
  const { clock, ann, bob } = pair()
  const leave = at(ann).here({ name: 'Ann' })
  clock.run(100)
  const { value } = at(bob)
  for (const store of [ann, bob]) at(store).subscribe(() => t.fail(`${store.host} was told`))
  leave()
  at(ann).here({ name: 'Ann' })
  clock.run(10 * minute)
  t.ok(value.length === 1 && at(bob).value === value)
  t.end()
})

test('refuses wrong arguments, and hides the entries that a schema rejects', (t) => {
  const { clock, ann, bob } = pair()
  for (const place of ['here', '', 7, `${'x'.repeat(2_000)}/`]) t.equal(thrown(() => presence(ann, place as never)), 'ERR_OPTION')
  t.equal(thrown(() => presence(null as never, 'here/')), 'ERR_OPTION')
  at(ann).here({ name: 7 })
  for (const who of [undefined, new Date(), 'x'.repeat(100_000)]) t.equal(thrown(() => at(ann).here(who as never)), 'ERR_OPTION')
  at(bob).here({ name: 'Bob' })
  clock.run(100)
  for (const schema of [z.object({ name: z.string() }), v.object({ name: v.string() })]) {
    const online = presence(bob, 'here/', schema)
    // @ts-expect-error The name must be a string.
    t.equal(thrown(() => online.here({ name: 7 })), 'ERR_OPTION')
    t.deepEqual(online.value.map(([, who]) => who.name), ['Bob'])
  }
  t.deepEqual(seenBy(bob), [{ name: 7 }, { name: 'Bob' }])
  t.end()
})

test('lists no nested place, no lasting name, and no stay that ends over ten minutes ahead', (t) => {
  const { clock, ann, bob } = pair()
  const slashed = storeAt(clock, 'eu/west')
  link(slashed, bob)
  at(slashed).here('slashed')
  presence(ann, 'here/eu/').here('nested')
  clock.run(100)
  bob.register('here/title').write('lasting')
  bob.register('here/x/1~transient').write('fast', { expire: bob.now() + 10 * minute })
  bob.register('here/y/1~transient').write('too fast', { expire: bob.now() + 10 * minute + 1 })
  t.deepEqual(seenBy(bob), ['slashed', 'fast'])
  t.deepEqual(presence(bob, 'here/eu/').value.map(([, who]) => who), ['nested'])
  t.end()
})

test('writes nothing without a peer, and reports a full store once', (t) => {
  const clock = new Clock()
  const ann = storeAt(clock, 'ann', { limits: { cellsMax: 1 } })
  const errors: unknown[] = []
  ann.on('error', (error) => errors.push((error as { code: string }).code))
  at(ann).here('Ann')
  clock.run(5 * minute)
  t.deepEqual([seenBy(ann), cellsOf(ann)], [['Ann'], []])
  ann.counter('calls').increment()
  link(ann, storeAt(clock, 'bob'))
  clock.run(5 * minute)
  t.deepEqual(errors, ['ERR_FULL'])
  t.end()
})

test('begins when its tab is shown, stays while it is hidden, and leaves with the page', (t) => {
  const { clock, ann, bob } = pair()
  const document = { hidden: true }
  const dispatch = becomePage(t, document)
  const countAfter = (type: string, isHidden: boolean, ms: number): number => {
    document.hidden = isHidden
    dispatch(type)
    clock.run(ms)
    return seenBy(bob).length
  }
  at(ann).here('Ann')
  t.equal(countAfter('pageshow', true, 2 * minute), 0)
  t.equal(countAfter('visibilitychange', false, 100), 1)
  t.equal(countAfter('visibilitychange', true, 10 * minute), 1)
  t.equal(countAfter('pagehide', true, 2 * minute), 0)
  t.equal(countAfter('pageshow', false, 100), 1)
  t.end()
})

test('writes nothing at pagehide when it has a journal, and is back after the back-forward cache', (t) => {
  const network = new Network({ links: { latencyMs: 1 } })
  const [ann, bob] = [network.add('ann', { journal: { writeMs: 1 } }).store, network.add('bob').store]
  network.link('ann', 'bob')
  const document = { hidden: false }
  const dispatch = becomePage(t, document)
  at(ann).here('Ann')
  network.run(1_000)
  let writes = 0
  ann.on('change', () => writes += 1)
  for (const [awayMs, seen] of [[10_000, ['Ann']], [3 * minute, []]] as const) {
    writes = 0
    dispatch('pagehide')
    document.hidden = true
    dispatch('visibilitychange')
    network.run(awayMs)
    t.deepEqual([writes, seenBy(bob)], [0, seen])
    document.hidden = false
    dispatch('visibilitychange')
    dispatch('pageshow')
    network.run(100)
    t.deepEqual([seenBy(ann), seenBy(bob)], [['Ann'], ['Ann']])
  }
  t.end()
})

test('shares a place with clients', async (t) => {
  const { world, server, page } = await sceneOf()
  const ann = storeAt(world.clock, 'ann')
  link(ann, server.node.store)
  const list = page.watch(page.client.list('here/'))
  page.client.here('here/', 'visitor')
  const leave = at(ann).here('Ann')
  await world.run(minute)
  t.deepEqual([seenBy(ann), list.value], [['Ann', 'visitor'], at(ann).value])
  leave()
  await world.run(1_000)
  t.deepEqual([seenBy(ann), list.value], [['visitor'], at(ann).value])
})

test('proves the identity of each entry in a signed store', async (t) => {
  const world = new World({ name: 'signed', mode: 'signed', openRooms: 0 })
  const { ann, bob } = await world.pair()
  at(ann.store).here('Ann')
  for (const name of ['here/x', 'here/x/1~transient']) ann.store.register(name).write('Bob', { expire: world.date() + minute })
  await world.run(1_000)
  t.deepEqual(at(bob.store).value.map(([name, who]) => [identityOf(name), who]), [[identityOf(ann.host), 'Ann']])
  await world.close()
})

const seed = Number(process.env['SEED'] ?? 1)

test(`shows no ghost, and keeps no cell, through a year of visits, reloads and crashes (seed ${seed})`, slow, (t) => {
  const chance = new Chance(seed)
  const clock = new Clock()
  const pub = storeAt(clock, 'pub')
  const wrong: string[] = []
  for (let visit = 0; visit < 120; visit += 1) {
    for (let load = chance.whole(1, 3); load > 0; load -= 1) {
      const skewMs = chance.whole(0, 50_000) - 25_000
      const ann = storeAt(clock, 'ann', { now: () => clock.date() + skewMs })
      const cut = link(ann, pub)
      const who = `${visit}.${load}`
      at(ann).here(who)
      clock.run(chance.whole(1_000, 4 * minute))
      if (seenBy(pub).join() !== who) wrong.push(`${who}: ${seenBy(pub).join()}`)
      if (chance.next() < 0.5) cut()
      void ann.close()
      clock.run(chance.whole(100, chance.next() < 0.5 ? 1_000 : 40 * minute))
    }
    clock.run(3 * day)
    if (seenBy(pub).length + pub.statistics().cells > 0) wrong.push(`${visit} has left something`)
  }
  t.deepEqual(wrong, [])
  t.end()
})

test('resumes refused heartbeats when the host connects to a peer that allows them', (t) => {
  const clock = new Clock()
  const ann = storeAt(clock, 'ann').on('error', () => {})
  const strict = storeAt(clock, 'strict', { authorize: () => ({ write: false }) })
  const bob = storeAt(clock, 'bob')
  const unlink = link(ann, strict)
  at(ann).here('Ann')
  // The refused heartbeat expires meanwhile, so no peer can acknowledge it later.
  clock.run(10 * minute)
  unlink()
  link(ann, bob)
  clock.run(1_000)
  t.deepEqual([seenBy(strict), seenBy(bob)], [[], ['Ann']])
  t.end()
})

test('refuses a change in place of an entry', (t) => {
  const place = presence<{ tags: string[] }>(storeAt(new Clock(), 'ann'), 'here/')
  place.here({ tags: [] })
  t.throws(() => place.value[0]?.[1].tags.push('away'), TypeError)
  t.end()
})
