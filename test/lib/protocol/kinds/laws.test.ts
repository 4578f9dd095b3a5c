/**
 * Tests that merging the optional kinds is commutative, associative and idempotent. Stores must hold
 * the same state when changes arrive in any order, through any other stores, and repeatedly.
 */
import test from 'tape'
import type { Store } from '../../../../index.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { budget, distinct, expiringCounter, expiringRegister, slidingWindow } from '../../../../addons/entries/kinds.js'
import { Clock } from '../../../support/clock.js'
import { seedsOf, toldOf } from '../../../sim/seeds.js'
import { storeAt } from '../../../support/stores.js'

const kinds = [budget, distinct, expiringCounter, expiringRegister, slidingWindow]
const header = '{"pullGossip":"changes","version":1}\n'

/** The changes that a store holds, as lines. */
async function linesOf(store: Store): Promise<string[]> {
  let text = ''
  await store.exportTo({
    write: (more, cb) => {
      text += more
      cb()
    },
    end: (cb) => cb()
  })
  return text.replace(',"whole":true', '').split('\n').slice(1, -1)
}

/** A store that has imported the lines in order. */
async function taught(clock: Clock, host: string, lines: readonly string[]): Promise<Store> {
  const store = storeAt(clock, host, { kinds })
  await store.importFrom(header + lines.join('\n'))
  return store
}

/** All changes that three hosts wrote, while each host knew only some changes of the others. */
async function history(clock: Clock, chance: Chance): Promise<string[]> {
  const hosts = ['a', 'b', 'c'].map((host) => storeAt(clock, host, { kinds }))
  const lines = new Set<string>()
  for (let i = chance.whole(3, 15); i > 0; i -= 1) {
    const [one, other] = chance.shuffled(hosts) as [Store, Store]
    const deed = chance.whole(0, 4)
    if (deed === 0) one.use(budget, 'quota').grant(chance.whole(1, 20))
    else if (deed === 1) one.use(budget, 'quota').spend(chance.whole(1, 9))
    else if (deed === 2) one.use(slidingWindow, 'calls').add(chance.whole(1, 3))
    else if (deed === 3) one.use(distinct, 'callers').add(`caller ${chance.whole(0, 9)}`)
    else await one.importFrom(header + (await linesOf(other)).join('\n'))
    if (chance.odds(0.1)) one.use(slidingWindow, 'calls').subtract()
    writeExpiring(one, chance)
    clock.run(chance.pick([0, 300, 2_000]))
    for (const store of hosts) for (const line of await linesOf(store)) lines.add(line)
  }
  return [...lines]
}

function writeExpiring(store: Store, chance: Chance): void {
  const options = { ttlMs: chance.pick([300, 3_000, 30_000]) }
  const [counter, register] = [store.use(expiringCounter, 'tries', options), store.use(expiringRegister, 'cached', options)]
  if (chance.odds(0.2)) chance.pick([counter, register]).clear()
  else if (chance.odds(0.5)) counter.increment()
  else register.write(chance.whole(0, 99))
}

/** The contents of a store, and the values that its users read. */
async function shown(store: Store): Promise<string> {
  const values = [
    store.use(budget, 'quota').value,
    store.use(budget, 'quota').granted,
    store.use(slidingWindow, 'calls').value,
    store.use(distinct, 'callers').value
  ]
  return JSON.stringify([
    values,
    store.use(expiringCounter, 'tries').value,
    store.use(expiringRegister, 'cached').value,
    (await linesOf(store)).sort()
  ])
}

test('the optional kinds converge when changes arrive in any order, by any route and repeatedly', async (t) => {
  const seeds = seedsOf(200)
  const faults: number[] = []
  for (const seed of seeds) {
    const [clock, chance] = [new Clock(), new Chance(seed)]
    const lines = await history(clock, chance)
    const half = chance.whole(0, lines.length)
    const parts = [lines.slice(0, half), lines.slice(half)].map((part) => taught(clock, 'between', chance.shuffled(part)))
    const ways = [
      lines,
      chance.shuffled(lines),
      chance.shuffled([...lines, ...lines]),
      (await Promise.all((await Promise.all(parts)).reverse().map(linesOf))).flat()
    ]
    const ends = new Set(await Promise.all(ways.map(async (way) => shown(await taught(clock, 'reader', way)))))
    if (ends.size !== 1) faults.push(seed)
  }
  t.deepEqual(faults, [], toldOf(seeds))
})
