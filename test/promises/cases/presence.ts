/**
 * Presence shows each host that is here once, and no host that has gone.
 */
import type { Store } from '../../../index.js'
import { presence } from '../../../lib/entries/records.js'
import { arrivalMs, hour, minute, second } from '../world/time.js'
import type { Case } from '../world/world.js'

const onlineAt = ({ store }: { store: Store }) => presence<string>(store, 'here/')
const seenBy = (user: { store: Store }): string[] => onlineAt(user).value.map(([, who]) => who).sort()

export const present: Case[] = [{
  name: 'shows presence until its host leaves, or closes the store',
  async play(t, world) {
    const { ann, bob } = await world.pair()
    const leave = onlineAt(ann).here('Ann')
    await world.run(arrivalMs)
    const seen = [seenBy(bob)]
    onlineAt(bob).subscribe(() => seen.push(seenBy(bob)))
    await world.run(4 * minute)
    for (const step of [leave, () => onlineAt(ann).here('back'), () => ann.store.close()]) {
      void step()
      await world.run(arrivalMs)
    }
    t.deepEqual(seen, [['Ann'], [], ['back'], []])
  }
}, {
  name: 'shows presence when the clock of its host is 100 seconds ahead or behind',
  async play(t, world) {
    for (const aheadMs of [100 * second, -100 * second]) {
      const { ann, bob } = await world.pair({ ann: { now: () => world.date() + aheadMs } })
      onlineAt(ann).here('Ann')
      await world.run(minute)
      const seen = [seenBy(bob)]
      onlineAt(bob).subscribe(() => seen.push(seenBy(bob)))
      await world.run(5 * minute)
      t.deepEqual(seen, [['Ann']], `${aheadMs} ms`)
    }
  }
}, {
  name: 'shows presence again when a fast clock has expired it, and is corrected',
  async play(t, world) {
    let aheadMs = 0
    const { ann, bob } = await world.pair({ ann: { now: () => world.date() + aheadMs } })
    onlineAt(bob).here('Bob')
    await world.run(arrivalMs)
    let seen = seenBy(ann)
    onlineAt(ann).subscribe(() => seen = seenBy(ann))
    aheadMs = 10 * minute
    await world.run(61 * second)
    t.deepEqual(seen, [])
    aheadMs = 0
    await world.runOffline(61 * second)
    await ann.reconnect()
    await world.run(30 * second)
    t.deepEqual(seen, ['Bob'])
  }
}, {
  name: 'ends the presence of a lost host within three minutes, and shows it again at its return',
  async play(t, world) {
    const { ann, bob } = await world.pair()
    onlineAt(ann).here('Ann')
    await world.run(arrivalMs)
    for (const awayMs of [3 * minute, hour / 3]) {
      await world.runOffline(awayMs)
      t.deepEqual([seenBy(ann), seenBy(bob)], [['Ann'], []])
      for (const member of [ann, bob]) await member.reconnect()
      await world.run(arrivalMs)
      t.deepEqual(seenBy(bob), ['Ann'])
    }
  }
}, {
  name: 'stops the heartbeats of presence, and says so, until the pub grants the right',
  async play(t, world) {
    let hasRight = false
    const { pub, ann, bob } = await world.pair({ pub: { authorize: ({ id }) => ({ write: hasRight || id !== 'ann' }) } })
    const errors: unknown[] = []
    let writes = 0
    ann.store.on('error', (error) => errors.push(error)).on('change', () => writes++)
    onlineAt(ann).here('Ann')
    await world.run(10 * second)
    t.match(String(errors), /ERR_RIGHT.*"here\/"/)
    await world.run(2 * minute)
    t.deepEqual([writes, errors.length, seenBy(bob)], [1, 1, []])
    // The world has heard the same error if the store is no room.
    if (world.errors[0] === errors[0]) world.errors.shift()
    hasRight = true
    pub.review()
    await world.run(2 * minute)
    t.deepEqual(seenBy(bob), ['Ann'])
  }
}, {
  name: 'keeps presence when the pub refuses another name',
  needs: 'rights by name at a relay',
  async play(t, world) {
    const { ann, bob } = await world.pair({ pub: { authorize: () => ({ write: ({ name }) => name !== 'salary' }) } })
    ann.store.counter('salary').increment()
    onlineAt(ann).here('Ann')
    await world.run(5 * minute)
    t.deepEqual(seenBy(bob), ['Ann'])
  }
}]
