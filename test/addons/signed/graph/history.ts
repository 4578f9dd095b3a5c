/**
 * Plays a random history of follows, blocks and prunes, with slow links, cuts and crashes.
 *
 * Three writers have left for good, so many posts have one copy. The history checks that
 * - a device loses a post only if its person has blocked the writer, or it has pruned that writer,
 * - linked devices end with the same posts of all whom both follow,
 * - each graph ends as a plain search of the lists says, and each feed with the posts in reach,
 * - strays are neither fetched nor sent, and blocked identities are not stored.
 */
import { identityIn } from '../../../../lib/protocol/signed/identity.js'
import { idleFaults } from '../../../sim/idle.js'
import { ann, carl, eve, Hand, person, record, type Person } from '../hosts.js'
import { search } from './reach-history.js'
import { madeUp, World, type Device, type DeviceOptions } from './world.js'

const people = ['ann', 'bob', 'cat', 'dan'].map(person)
const gone = ['x', 'y', 'z'].map(person)
const everybody = [...people, ...gone]
const pubs: (DeviceOptions | null)[] = [null, { follow: people }, { graph: { hops: 3 } }, { follow: 'all' }]

/** By then a journal has a change. */
const durableMs = 200

class History {
  readonly faults: string[] = []
  readonly #world: World
  readonly #phones: Device[]
  readonly #all: Device[]
  readonly #links = new Set<{ ends: Device[]; isWhole: boolean; cut: () => void }>()
  /** Since when each device has held each post. */
  readonly #since = new Map<Device, Map<string, number>>()
  /** `BLOCKER BLOCKED` for each block so far. */
  readonly #blocks = new Set<string>()

  constructor(private readonly seed: number) {
    const world = this.#world = new World(seed)
    const { chance } = world
    const graph = { hops: chance.pick([2, 2, 3]), reachMax: chance.pick([2, 500, 500]) }
    this.#phones = [people[0] as Person, ...people].map((one) => {
      return world.device(one, { graph, newestFirst: chance.odds(0.5), limits: { batchMessages: chance.pick([1, 200]) } })
    })
    const options = pubs[seed % pubs.length] ?? null
    const pub = options === null ? [] : [world.device(person('pub'), options)]
    if (options?.graph !== undefined) { for (const { id } of people) pub[0]?.graph.follow(id) }
    this.#all = [...this.#phones, ...pub]
  }

  play(): void {
    this.#begin()
    for (let step = 0; step < 80; step++) {
      this.#step()
      this.#world.clock.run(this.#world.chance.pick([0, 5, 20, 120, 700]))
      this.#checkKept()
    }
    this.#checkLinks()
    this.#checkEnd()
    if (this.faults.length === 0) this.#checkRest()
  }

  #begin(): void {
    const world = this.#world
    // Long lists of follows are exchanged in another way.
    for (const { graph } of this.seed % 5 === 0 ? this.#phones : []) for (let i = 0; i < 70; i++) graph.follow(madeUp(i))
    for (let i = 0; i < 8; i++) this.#act('follow')
    for (const one of [...gone, ...gone]) {
      const [writer, reader] = [world.device(one, { follow: [] }), world.chance.pick(this.#phones)]
      writer.post(3)
      reader.graph.follow(one.id)
      world.meet(writer, reader, { ms: 100 })
    }
    if (new Set(this.#phones.flatMap((one) => one.held())).size !== 18) this.faults.push('the first posts have not arrived')
  }

  #step(): void {
    const { chance } = this.#world
    const [dice, device] = [chance.whole(0, 39), chance.pick(this.#all)]
    if (dice < 9) this.#act('follow')
    else if (dice < 19) this.#act('unfollow')
    else if (dice < 28) this.#join(device, chance.pick(this.#all))
    else if (dice < 31) this.#cut(({ ends }) => ends.includes(device))
    else if (dice < 36) chance.pick(this.#phones).post(chance.pick([1, 4]))
    else if (dice < 38) this.#crash(device)
    else if (this.seed % 3 !== 0) this.#act('unfollow')
    else if (dice === 38) this.#act(chance.pick(['block', 'unblock']))
    else this.#prune(chance.pick(this.#phones))
  }

  #act(what: 'follow' | 'unfollow' | 'block' | 'unblock'): void {
    const { chance } = this.#world
    const { graph, id: own } = chance.pick(this.#phones)
    const others = everybody.filter(({ id }) => id !== own)
    const friends = others.filter(({ id }) => graph.value.get(id) === 1)
    const { id } = chance.pick(what === 'unfollow' && friends.length > 0 ? friends : others)
    if (what === 'block') this.#blocks.add(`${own} ${id}`)
    if (what === 'follow') graph.unblock(id)
    graph[what](id)
  }

  #join(a: Device, b: Device): void {
    const { chance } = this.#world
    const options = { lagMs: chance.pick([1, 30, 200]), frames: chance.pick([2, 9, Infinity, Infinity]) }
    if (a !== b) this.#links.add({ ends: [a, b], isWhole: options.frames === Infinity, cut: this.#world.link(a, b, options) })
  }

  #cut(isMeant: (link: { ends: Device[] }) => boolean): void {
    for (const link of this.#links) if (isMeant(link) && this.#links.delete(link)) link.cut()
  }

  #crash(device: Device): void {
    const since = this.#since.get(device)
    this.#cut(({ ends }) => ends.includes(device))
    device.restart()
    for (const [name, at] of since ?? []) if (at > this.#world.clock.now() - durableMs) since?.delete(name)
  }

  #prune(device: Device): void {
    const since = this.#since.get(device)
    const { value } = device.graph
    device.graph.prune()
    for (const name of since?.keys() ?? []) if (!value.has(identityIn(name))) since?.delete(name)
    if (device.held().some((name) => !value.has(identityIn(name)))) this.faults.push('a stray has outlived prune')
  }

  #checkKept(): void {
    for (const device of this.#all) {
      const [since, held] = [this.#since.get(device) ?? new Map<string, number>(), new Set(device.held())]
      const lost = [...since.keys()].filter((name) => !held.has(name) && !this.#blocks.has(`${device.id} ${identityIn(name)}`))
      if (lost.length > 0) this.faults.push(`${device.store.host} has lost ${lost.length} posts`)
      const isSafe = (name: string): boolean => !this.#blocks.has(`${device.id} ${identityIn(name)}`)
      this.#since.set(device, new Map([...held].filter(isSafe).map((name) => [name, since.get(name) ?? this.#world.clock.now()])))
    }
  }

  #checkLinks(): void {
    this.#world.clock.run(4_000)
    for (const { ends: [a, b], isWhole } of this.#links) {
      if (!isWhole || a === undefined || b === undefined) continue
      const common = everybody.filter((one) => follows(a, one) && follows(b, one))
      if (common.some(({ id }) => a.held(id).join() !== b.held(id).join())) this.faults.push('linked devices differ')
    }
    this.#cut(() => true)
    this.#world.clock.run(100)
  }

  #checkEnd(): void {
    const world = this.#world
    const archive = world.device(person('archive'), { follow: 'all' })
    // Each meeting may bring a list, and so a stray back into reach.
    for (let round = 0; round < 3; round++) for (const device of this.#all) world.meet(device, archive, { ms: 400 })
    const strays = this.#phones.map(({ graph }) => [...graph.strays()].join())
    for (const phone of this.#phones) phone.post()
    for (const phone of [...this.#phones, ...this.#phones]) world.meet(phone, archive, { ms: 200 })
    if (this.#phones.some(({ graph }, i) => [...graph.strays()].join() !== strays[i])) this.faults.push('a stray was fetched')
    for (const phone of this.#phones) this.#checkPhone(phone, archive)
    const [phone, laptop] = this.#phones.map(({ graph }) => [...graph.value].map(String).sort().join())
    if (phone !== laptop) this.faults.push('two devices of one person differ')
    this.#checkKept()
  }

  #checkRest(): void {
    const [world, all] = [this.#world, this.#all]
    for (const [i, device] of all.slice(1).entries()) world.link(all[world.chance.whole(0, i)] as Device, device)
    world.clock.run(4_000)
    this.faults.push(...idleFaults({ clock: world.clock, stores: all.map(({ store }) => store) }))
  }

  #checkPhone(phone: Device, archive: Device): void {
    const { graph: { value }, options: { graph: { hops = 1, reachMax } = {} }, store } = phone
    const expected = search(archive, phone.id, hops)
    const before = store.statistics().sentChanges
    this.#world.meet(phone, archive, { ms: 200 })
    if (store.statistics().sentChanges > before) this.faults.push('changes are sent again at each meeting')
    for (const one of everybody) {
      const distance = value.get(one.id)
      if (reachMax === 500 && distance !== expected.get(one.id)) this.faults.push(`a distance is ${distance}`)
      if (distance === -1 && phone.held(one.id).length > 0) this.faults.push('a blocked identity is stored')
      const count = follows(phone, one) ? archive.held(one.id).length : 0
      if (phone.shown(one) !== count) this.faults.push(`a feed shows ${phone.shown(one)} of ${count} posts`)
    }
  }
}

function follows({ options: { follow }, graph, person: own }: Device, one: Person): boolean {
  return follow === undefined ? (graph.value.get(one.id) ?? -1) >= 0 : follow === 'all' || one === own || follow.includes(one)
}

/**
 * A relay lists all changes of Eve, and has sent only her last when Ann unfollows her. Then it claims.
 * Returns how many of her 3 posts arrive after a new follow. Random histories rarely get there.
 */
export function postsAfterLateClaim(): number {
  const world = new World()
  const [anns, eves] = [world.device(ann), world.device(eve, { follow: [] })]
  eves.post(3)
  eves.friends.add(ann.id)
  const last = record(world.clock, eves.store).filter(({ k }) => k === 'set')
  anns.graph.follow(eve.id)
  const relay = new Hand(world.clock, anns.store, carl, { vector: { [last[0]?.author ?? '']: 4 } })
  relay.send(...last)
  anns.graph.unfollow(eve.id)
  relay.claim({}).stop()
  anns.graph.follow(eve.id)
  world.meet(anns, eves)
  return anns.shown(eve)
}

/** Returns what went wrong. */
export function graphHistory(seed: number): string[] {
  const history = new History(seed)
  history.play()
  return [...new Set(history.faults)]
}
