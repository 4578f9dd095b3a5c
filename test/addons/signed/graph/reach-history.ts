/**
 * Plays random edits of many people's lists, and compares a graph's reach with a plain full walk.
 */
import type { Identity } from '../../../../addons/entries/signed.js'
import { Hand, person, seal, type Person } from '../hosts.js'
import { World, type Device } from './world.js'

type SetName = 'friends' | 'blocks'

/** A relay that brings the lists of any person to one device, without a store for each. */
export class Relay {
  readonly #hand: Hand
  readonly #seqs = new Map<Person, number>()

  constructor(world: World, device: Device) {
    this.#hand = new Hand(world.clock, device.store, person('relay'))
  }

  write(by: Person, set: SetName, identities: readonly Identity[], isAdded = true): void {
    const rows = identities.map((identity) => {
      const seq = this.#nextSeq(by)
      return { seq, name: `${by.id}/${set}`, part: `=${identity}`, expire: 0, body: [isAdded ? seq : 0, {}] }
    })
    while (rows.length > 0) this.#hand.send(seal(by, `${by.id}/d~1`, 'set', rows.splice(0, 32)))
  }

  clear(by: Person, set: SetName): void {
    const [author, seq] = [`${by.id}/d~1`, this.#nextSeq(by)]
    const body = [0, seq === 1 ? {} : { [author]: seq - 1 }, {}]
    this.#hand.send(seal(by, author, 'set', [{ seq, name: `${by.id}/${set}`, expire: 0, body }]))
  }

  #nextSeq(by: Person): number {
    const seq = (this.#seqs.get(by) ?? 0) + 1
    this.#seqs.set(by, seq)
    return seq
  }
}

const people = Array.from({ length: 9 }, (_, i) => person(`p${i}`))

/** The distances by a plain search of a device's stored sets, among the identities that `admits`. */
export function search({ store }: Device, own: Identity, hops: number, admits = (_: string) => true): Map<string, number> {
  const distances = new Map<string, number>([[own, 0]])
  for (const blocked of store.set(`${own}/blocks`).value) distances.set(blocked, -1)
  for (const [owner, distance] of distances) {
    for (const friend of distance >= 0 && distance < hops ? store.set(`${owner}/friends`).value : []) {
      if (!distances.has(friend) && admits(friend) && !store.set(`${owner}/blocks`).has(friend))
        distances.set(friend, distance + 1)
    }
  }
  return distances
}

const textOf = (distances: ReadonlyMap<string, number>): string => [...distances].map(String).sort().join()

/** Returns what went wrong. */
export function reachHistory(seed: number): string[] {
  const world = new World(seed)
  const { chance, clock } = world
  const graph = { hops: chance.pick([2, 3, 4, 1_000]), reachMax: chance.pick([2, 4, 500, 500]) }
  const [own, ...others] = people as [Person, ...Person[]]
  const device = world.device(own, { graph })
  const relay = new Relay(world, device)
  const faults = new Set<string>()
  for (const { id } of others.slice(0, 2)) device.graph.follow(id)
  for (let step = 0; step < 120; step++) {
    const [dice, by, { id }] = [chance.whole(0, 39), chance.pick(others), chance.pick(people)]
    if (dice < 20) relay.write(by, 'friends', [id])
    else if (dice < 31) relay.write(by, 'friends', [id], false)
    else if (dice < 35) relay.write(by, 'blocks', [id], dice < 33)
    else if (dice < 36) relay.clear(by, chance.pick(['friends', 'blocks']))
    else if (dice < 39) device.friends[dice < 38 ? 'add' : 'delete'](by.id)
    else device.graph[chance.pick(['block', 'unblock'] as const)](by.id)
    clock.run(chance.pick([0, 60, 60]))
    if (chance.odds(0.7)) faults.add(faultOf(device, graph))
  }
  clock.run(1_000)
  const { value } = device.graph
  device.restart()
  if (textOf(device.graph.value) !== textOf(value)) faults.add('a restart changes the reach')
  device.graph.prune()
  clock.run(100)
  device.restart()
  if (textOf(device.graph.value) !== textOf(value)) faults.add('the reach depends on the lists of strays')
  return [...faults].filter((fault) => fault !== '')
}

function faultOf(device: Device, { hops, reachMax }: { hops: number; reachMax: number }): string {
  const { value } = device.graph
  const countFar = (distances: ReadonlyMap<string, number>): number => [...distances.values()].filter((one) => one > 1).length
  const all = search(device, device.id, hops)
  if (countFar(all) <= reachMax) return textOf(all) === textOf(value) ? '' : 'the reach differs from a full walk'
  if (countFar(value) !== reachMax) return 'a cut reach has not reachMax identities'
  const chosen = search(device, device.id, hops, (one) => value.has(one as Identity))
  return textOf(chosen) === textOf(value) ? '' : 'a cut reach has a wrong distance'
}
