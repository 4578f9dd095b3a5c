/**
 * Presence shows each host that is here once, and no host that has gone.
 */
import type { Store } from '../../../index.js'
import { presence } from '../../../addons/entries/records.js'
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
  name: 'hides presence when the clock of its reader jumps, and shows it again at the second heartbeat',
  async play(t, world) {
    let aheadMs = 0
    const { ann, bob } = await world.pair({ ann: { now: () => world.date() + aheadMs } })
    const startAt = world.date()
    // Bob's heartbeats leave a second after each full minute.
    const runTo = (ms: number): Promise<void> => world.run(startAt + ms - world.date())
    onlineAt(bob).here('Bob')
    await runTo(arrivalMs)
    const seen = [seenBy(ann)]
    onlineAt(ann).subscribe(() => seen.push(seenBy(ann)))
    aheadMs = 10 * minute
    await runTo(arrivalMs + 61 * second)
    t.deepEqual(seen.splice(0), [['Bob'], []], 'the entry ends within a minute')
    await runTo(2 * minute)
    t.deepEqual(seen.splice(0), [], 'one heartbeat is not enough')
    await runTo(2 * minute + arrivalMs)
    t.deepEqual(seen.splice(0), [['Bob']], 'the second one is')
    await runTo(5 * minute + arrivalMs)
    t.deepEqual(seen.splice(0), [], 'the entry stays')
    aheadMs = 0
    await runTo(6 * minute + arrivalMs)
    t.deepEqual(seen.splice(0).at(-1) ?? seenBy(ann), ['Bob'], 'one heartbeat is enough when the clock is right again')
    await runTo(9 * minute)
    t.deepEqual([seen, seenBy(ann)], [[], ['Bob']], 'and the entry stays')
  }
}, {
  name: 'shows presence again at a reconnect when a fast clock has expired it, and is corrected',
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
    await world.run(arrivalMs)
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
    const { pub, ann, bob } = await world.pair({
      pub: { authorize: ({ id }) => ({ write: hasRight || id !== 'ann', expire: true }) }
    })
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
    const { ann, bob } = await world.pair({
      pub: { authorize: () => ({ write: ({ name }) => name !== 'salary', expire: true }) }
    })
    ann.store.counter('salary').increment()
    onlineAt(ann).here('Ann')
    await world.run(5 * minute)
    t.deepEqual(seenBy(bob), ['Ann'])
  }
}]
