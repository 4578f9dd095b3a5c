/**
 * Plays random days of a group whose members are never online together. Their app writes at each
 * start, and extends names that expire. The pub lies on the first days.
 */
import type { Store } from '../../../../index.js'
import { hour } from '../../rooms/world.js'
import { Circle } from './circle.js'
import { Liar, type Lie } from './liar.js'

const startWrites: ((store: Store) => unknown)[] = [
  () => {},
  (store) => store.register(`seen/${store.host}`).write(store.now()),
  (store) => store.register(`seen/${store.host}`).write(store.now(), { expire: store.now() + 20 * hour }),
  (store) => store.counter('starts').increment(),
  (store) => store.set('list').add(`start ${store.now()}`)
]

/** Returns the faults of a history. */
export async function days(lies: readonly Lie[], seed: number): Promise<string[]> {
  const circle = await Circle.open(seed)
  const { world, world: { chance } } = circle
  const [ann, bob, pub] = await circle.three()
  const members = [ann, bob, await circle.member('cyd')]
  const [liar, before] = [new Liar(world, lies), chance.pick(startWrites)]
  const lifeMs = chance.pick([12, 48]) * hour
  let items = 0
  const during = (store: Store): void => {
    store.set('list').add(`item ${items++}`)
    store.set('fresh').add(`item ${items}`, { expire: store.now() + lifeMs })
  }
  for (let visit = 0; visit < 15; visit += 1) {
    const member = chance.pick(members)
    await world.run(chance.whole(1, 4) * lifeMs / 12)
    if (chance.odds(0.3)) await circle.use(member, before)
    if (chance.odds(0.5)) await circle.restart(member)
    await circle.call(member, pub, { before, during, ...liar.lies })
  }
  for (let round = 0; round < 5; round += 1) for (const member of members) await circle.call(member, pub, { before })
  const faults = lies.length === 0 && circle.hasExchanged ? ['all was exchanged at an honest pub'] : []
  const itemsIn = (store: Store, name: string): number => store.set(name).values().filter((one) => one.startsWith('item')).length
  const freshCounts = new Set<unknown>()
  for (const member of members) {
    const [lasting, fresh] = await circle.use(member, (store) => [itemsIn(store, 'list'), itemsIn(store, 'fresh')])
    if (lasting !== items) faults.push(`${member.name} has ${lasting} of ${items} items`)
    if (lies.length === 0 && fresh !== items) faults.push(`${member.name} has ${fresh} of ${items} items that expire`)
    freshCounts.add(fresh)
  }
  return freshCounts.size > 1 ? [...faults, 'members differ in the set that expires'] : faults
}
