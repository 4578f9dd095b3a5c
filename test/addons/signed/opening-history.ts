/**
 * Plays a random history in which a phone and a pub reconnect many times, frame by frame. Posts,
 * follows, unfollows, blocks, cuts and crashes fall between any two frames of an opening.
 *
 * No post may be confirmed, and no host be in sync, before the posts have arrived. A session that
 * is left alone must exchange all that both follow, before the digest comparison could repair it.
 */
import { AssertionError, deepEqual, equal, ok } from 'node:assert'
import type { Chance } from '../../../addons/sim/chance.js'
import { crowdOf } from './follow-stories.js'
import { World, type Device } from './graph/world.js'
import { bob, carl, give, person, seal, type Person, type Sealed } from './hosts.js'
import { SteppedLink } from './stepped-link.js'

const writers = ['x', 'y', 'z'].map(person)
const everybody = [bob, carl, ...writers]
const crowd = crowdOf(140)

/** A device with a follow graph, a list of follows, or a list of blocks. */
class Player {
  readonly device: Device
  readonly follows = new Set(everybody)
  /** The posts that it has held at any time in this session. */
  seen = new Set<string>()
  /** The posts that it must hold once it is in sync. */
  due: string[] = []

  constructor(
    private readonly world: World,
    owner: Person,
    private readonly sort: 'graph' | 'list' | 'all',
    /** Identities that only make its list long. */
    private readonly padding: Person[]
  ) {
    const follow = [...everybody, ...padding]
    this.device = world.device(owner, sort === 'graph' ? { graph: { hops: 1 } } : { follow: sort === 'all' ? sort : follow })
    if (sort === 'graph') { for (const one of follow) if (one !== owner) this.device.graph.follow(one.id) }
    this.#blockOthers()
    world.clock.run(100)
  }

  toggle(one: Person): void {
    const { graph, me } = this.device
    const isFollowed = !this.follows.delete(one)
    if (isFollowed) this.follows.add(one)
    if (this.sort !== 'graph') return void me[isFollowed ? 'follow' : 'block'](one.id)
    if (isFollowed) graph.unblock(one.id)
    graph[isFollowed ? 'follow' : this.world.chance.pick(['unfollow', 'block'] as const)](one.id)
  }

  /** Loses the kept lists. The pause lets the journal store the graph. */
  restart(): void {
    this.world.clock.run(200)
    this.device.restart(this.sort === 'list' ? { follow: [...this.follows, ...this.padding] } : undefined)
    this.#blockOthers()
  }

  #blockOthers(): void {
    if (this.sort !== 'all') return
    for (const one of [...everybody, ...this.padding]) if (!this.follows.has(one)) this.device.me.block(one.id)
  }
}

class History {
  readonly #world: World
  readonly #chance: Chance
  readonly #players: readonly [Player, Player]
  /** The last seq of each life of the writers. */
  readonly #lives: { writer: Person; id: string; seq: number }[]
  readonly #posts: Sealed[] = []
  #halfOpen: SteppedLink | null = null

  constructor(seed: number) {
    const world = this.#world = new World(seed)
    const chance = this.#chance = world.chance
    const playerOf = (owner: Person): Player => {
      const padding = chance.pick([[], crowd.slice(0, 70), crowd.slice(0, 70), crowd.slice(30, 100), crowd])
      return new Player(world, owner, chance.pick(['graph', 'list', 'list', 'all'] as const), padding)
    }
    this.#players = [playerOf(bob), playerOf(carl)]
    // Only a long vector gets a second round of symbols.
    const length = chance.pick([1, 3, 3, 20])
    this.#lives = writers.flatMap((writer) => Array.from({ length }, (_, i) => ({ writer, id: `${writer.id}/w~${i}`, seq: 0 })))
    const posts = this.#lives.map((life) => this.#post(life))
    for (const { device } of this.#players) give(world.clock, device.store, posts)
  }

  get #pairs(): [Player, Player][] {
    const [phone, pub] = this.#players
    return [[phone, pub], [pub, phone]]
  }

  play(): void {
    const chance = this.#chance
    for (let session = 0; session < 10; session += 1) {
      for (let acts = chance.pick([0, 1, 3]); acts > 0; acts -= 1) this.#act()
      if (chance.odds(0.1)) chance.pick(this.#players).restart()
      const link = this.#open()
      const isLeftAlone = chance.odds(0.7)
      this.#halfOpen?.cut()
      if (isLeftAlone) this.#checkAtRest(link)
      deepEqual(link.errors, [], `no session fails: ${link.errors.join()}`)
      this.#halfOpen = chance.odds(0.2) ? link : null
      link.cut(this.#halfOpen === null ? [0, 1] : [0])
      this.#world.clock.run(1)
    }
  }

  #open(): SteppedLink {
    const [chance, [phone, pub]] = [this.#chance, this.#players]
    const link = new SteppedLink(phone.device.store, pub.device.store)
    for (const [player, peer] of this.#pairs) {
      player.seen = new Set(player.device.held())
      // After a restart, a host holds its own unconfirmed posts back at first.
      player.due = this.#commonAt(peer).filter((name) => !name.startsWith(peer.device.id))
    }
    const actOdds = chance.pick([0.03, 0.1, 0.2])
    for (let steps = chance.whole(5, 60); steps > 0; steps -= 1) {
      if (chance.odds(actOdds)) this.#act()
      chance.pick(link.lanes).read()
      this.#world.clock.run(chance.pick([0, 1, 10]))
      chance.pick(link.lanes).deliver()
      this.#world.clock.run(0)
      if (this.#halfOpen === null) this.#checkNothingEarly()
    }
    return link
  }

  #act(): void {
    const chance = this.#chance
    const [player, dice] = [chance.pick(this.#players), chance.whole(0, 9)]
    const { device } = player
    if (dice < 1) return device.post()
    if (dice < 2) return give(this.#world.clock, device.store, this.#posts.filter(() => chance.odds(0.8)).slice(0, 12))
    if (dice < 5) {
      const posts = Array.from({ length: chance.pick([1, 5]) }, () => this.#post(chance.pick(this.#lives)))
      return give(this.#world.clock, device.store, posts)
    }
    const others = everybody.filter((one) => one !== device.person)
    const one = others.find((other) => !player.follows.has(other) && chance.odds(0.7)) ?? chance.pick(others)
    for (let times = chance.pick([1, 1, 2]); times > 0; times -= 1) player.toggle(one)
    for (const each of this.#players) each.due = each.due.filter((name) => !name.startsWith(one.id))
  }

  #post(life: { writer: Person; id: string; seq: number }): Sealed {
    const row = { seq: life.seq += 1, name: `${life.writer.id}/post/${this.#posts.length}`, body: 1 }
    const post = seal(life.writer, life.id, 'counter', [row])
    this.#posts.push(post)
    return post
  }

  /** A player's posts of the identities that both follow. */
  #commonAt({ device }: Player): string[] {
    const common = everybody.filter((one) => this.#players.every(({ follows }) => follows.has(one)))
    return common.flatMap(({ id }) => device.held(id))
  }

  #checkNothingEarly(): void {
    for (const { device, seen } of this.#players) for (const name of device.held()) seen.add(name)
    for (const [{ device: { store }, seen, due }, peer] of this.#pairs) {
      const { host } = peer.device.store
      const isSynced = store.peers().some((one) => one.host === host && one.synced)
      ok(!isSynced || due.every((name) => seen.has(name)), 'is in sync only after the posts have arrived')
      const cells = [...seen].filter((name) => !peer.seen.has(name)).flatMap((name) => store.explain(name)[0]?.cells ?? [])
      ok(cells.every(({ heldBy }) => !heldBy.includes(host)), 'confirms only what the peer has held')
    }
  }

  #checkAtRest(link: SteppedLink): void {
    link.free()
    this.#world.clock.run(1_000)
    deepEqual(link.errors, [], `no session fails: ${link.errors.join()}`)
    for (const [player, peer] of this.#pairs) {
      const { store, person: owner } = player.device
      const held = new Set(this.#commonAt(player))
      const missing = this.#commonAt(peer).find((name) => !held.has(name))
      equal(missing, undefined, `gets all posts that both follow: ${store.host} lacks ${missing}`)
      const { synced, lag, obstacle } = store.peers().find(({ host }) => host === peer.device.store.host) ?? {}
      ok(synced, 'gets in sync')
      equal(lag, 0, 'gets all acknowledgements')
      equal(obstacle === 'unfollowed', !peer.follows.has(owner), 'knows whether the peer follows it')
    }
  }
}

/** Returns the broken promise, if there is one. */
export function openingHistory(seed: number): string[] {
  try {
    new History(seed).play()
    return []
  } catch (error) {
    if (error instanceof AssertionError) return [error.message]
    throw error
  }
}
