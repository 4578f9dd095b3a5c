/**
 * Tests that a group's member, which was away while others kept values alive, has them whole at `ready()`.
 */
import test from 'tape'
import { createStore, link, type Store } from '../../index.js'
import { createSecret, openGroup, pubOptions } from '../../addons/entries/private.js'
import { slow } from '../support/slow.js'
import { Fleet, type Host } from './expiry/fleet.js'
import { sorts, today } from './expiry/hosts.js'
import { modes } from './world/modes.js'
import { minute, second } from './world/time.js'

const absences = {
  'has written before it connects': { writesEarly: true, notes: 0 },
  'has written early and missed 5,000 notes': { writesEarly: true, notes: 5_000 },
  'has only missed 5,000 notes': { writesEarly: false, notes: 5_000 }
}

for (const [what, { writesEarly, notes }] of Object.entries(absences)) {
  test(`shows old elements and no reset counts at ready() when a member ${what}`, notes > 0 ? slow : {}, async (t) => {
    const fleet = new Fleet(sorts.group, (await modes.group.rooms(1))[0] as string, 1, () => ({ product: today, aheadMs: 0 }))
    const [, ann, bob] = fleet.hosts as [Host, Host, Host]
    const slide = (store: Store) => ({ expire: store.now() + 20 * minute })
    const write = async (amount: number): Promise<void> => {
      await fleet.use(ann, (store) => {
        store.counter('calls').increment(amount, slide(store))
        store.set('seen').add(String(amount), slide(store))
      })
      await fleet.time.run(5 * second)
    }
    for (const host of fleet.hosts) await fleet.start(host)
    for (const host of [ann, bob]) fleet.connect(host)
    await write(100)
    await fleet.leave(bob, 'stops')
    await fleet.use(ann, (store) => {
      store.counter('calls').reset()
      for (let i = 0; i < notes; i += 1) store.register(`notes/${i}`).write(i)
    })
    for (let i = 0; i < 6; i += 1) {
      await fleet.time.run(12 * minute)
      await write(1)
    }

    await fleet.start(bob)
    if (writesEarly) await fleet.use(bob, (store) => void store.counter('starts').increment(1, slide(store)))
    fleet.connect(bob)
    await fleet.use(
      bob,
      (store) => t.deepEqual([store.counter('calls').value, store.set('seen').values().sort()], [6, ['1', '100']])
    )
    for (const host of fleet.hosts) await fleet.leave(host, 'stops')
  })
}

// In simulated time, the checksums of a large catch-up are counted before `ready()` can resolve.
test('shows no reset counts at ready() while a member still counts the checksums of a large catch-up', slow, async (t) => {
  const group = await openGroup(await createSecret())
  let aheadMs = 0
  const now = (): number => Date.now() + aheadMs
  await using pub = createStore({ host: 'pub', net: group.room, ...pubOptions(group.ticket), now })
  await using ann = createStore({ host: 'ann', group, now })
  await using bob = createStore({ host: 'bob', group, now })
  ann.counter('calls').increment(100, { expire: now() + 20 * minute })
  ann.counter('calls').reset()
  for (let i = 0; i < 20_000; i += 1) ann.register(`notes/${i}`).write(i)
  link(ann, pub)
  for (let i = 0; i < 6; i += 1) {
    await ann.settled()
    aheadMs += 12 * minute
    ann.counter('calls').increment(1, { expire: now() + 20 * minute })
  }
  await ann.close()

  bob.counter('starts').increment()
  link(bob, pub)
  await bob.ready()
  t.equal(bob.counter('calls').value, 6)
})
