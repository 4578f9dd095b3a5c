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
  name: 'shows presence within seconds when a clock is minutes or hours off, and ends it after a leave or a crash',
  async play(t, world) {
    for (const aheadMs of [5 * minute, -5 * minute, 9 * hour, -9 * hour]) {
      const { ann, bob } = await world.pair({ ann: { now: () => world.date() + aheadMs } })
      const seen = [ann, bob].map((user) => {
        const lists: string[] = []
        user.store.on('clock', () => {})
        onlineAt(user).subscribe(() => lists.push(seenBy(user).join()))
        return lists
      })
      const step = async (action: () => unknown, ms: number, expected: string[][]): Promise<void> => {
        await action()
        await world.run(ms)
        t.deepEqual(seen.map((lists) => [...new Set(lists.splice(0))]), expected, `${aheadMs} ms`)
      }
      let leave = (): void => {}
      await step(() => leave = onlineAt(ann).here('Ann'), 15 * second, [['Ann'], ['Ann']])
      await step(() => {}, 2.5 * minute, [[], []])
      await step(leave, arrivalMs, [[''], ['']])
      await step(() => leave = onlineAt(bob).here('Bob'), 5 * second, [['Bob'], ['Bob']])
      await step(() => onlineAt(ann).here('Ann'), 15 * second, [['Ann,Bob'], ['Ann,Bob']])
      await world.runOffline(3 * minute)
      t.deepEqual(seen.map((lists) => lists.at(-1)), ['Ann', 'Bob'], `${aheadMs} ms, cut off`)
      for (const { store } of [ann, bob]) void store.close().catch(() => {})
    }
  }
}, {
  name: 'shows presence again within two heartbeats when the clock of its reader jumps',
  async play(t, world) {
    let aheadMs = 0
    const { ann, bob } = await world.pair({ ann: { now: () => world.date() + aheadMs } })
    onlineAt(bob).here('Bob')
    await world.run(arrivalMs)
    let seen = seenBy(ann)
    onlineAt(ann).subscribe(() => seen = seenBy(ann))
    for (aheadMs of [10 * minute, 0]) {
      await world.run(2 * minute + arrivalMs)
      t.deepEqual(seen, ['Bob'])
    }
    aheadMs = 10 * minute
    await world.run(61 * second)
    aheadMs = 0
    await world.runOffline(61 * second)
    await ann.reconnect()
    await world.run(30 * second)
    t.deepEqual(seen, ['Bob'], 'and within half a minute of a reconnect')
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
