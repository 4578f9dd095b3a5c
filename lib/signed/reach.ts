/**
 * Reads the stored lists of a follow graph, and finds the identities in reach.
 *
 * Stored data depends on these two names, so they must not change:
 *
 *     IDENTITY/friends    a set: the identities that IDENTITY follows
 *     IDENTITY/blocks     a set: those that it blocks
 *
 * An identity's *list* is its friends without its blocks. Elements that are no identities mean nothing.
 * They are two sets because in one register, an unfollow on another device would undo a block.
 */
import type { Work } from '../base/slices.js'
import type { SetKind } from '../protocol/kinds/set.js'
import type { Name } from '../protocol/log/names.js'
import type { Replica } from '../protocol/replica/replica.js'
import { isIdentity, ownerOf, type Identity } from '../protocol/signed/identity.js'

export const friendsName = (owner: Identity): string => `${owner}/friends`
export const blocksName = (owner: Identity): string => `${owner}/blocks`

/** The hops to each identity in reach: 0 for the own one, and -1 for those that it blocks. */
export type Distances = ReadonlyMap<Identity, number>

export type Bounds = { readonly hops: number; readonly reachMax: number }

/** The result of a walk. `cutBy` is the limit that left an identity out. */
export type Reach = { readonly distances: Distances; readonly cutBy: 'reachMax' | 'followsMax' | null }

type List = { readonly friends: readonly Identity[]; readonly blocks: readonly Identity[] }

/** The cost of reading an element, and of visiting one, in the steps of base/slices.ts. */
const [readSteps, visitSteps] = [2, 0.2]

export class Lists {
  /** The lists that a walk has read, and that have not changed since. */
  readonly #read = new Map<Identity, List>()

  constructor(private readonly replica: Replica, private readonly own: Identity, private readonly bounds: Bounds) {}

  /** Whether the own identity blocks another one at this moment. */
  isBlocked(identity: Identity): boolean {
    const name = this.#find(blocksName(this.own))
    return name !== undefined && this.#kind.has(name, identity)
  }

  /** Call when a set has changed. Returns whether the reach may depend on it. */
  note(text: string): boolean {
    const owner = ownerOf(text)
    return owner !== null && (text === friendsName(owner) || text === blocksName(owner)) && this.#read.delete(owner)
  }

  /** Frees the lists that this reach does not depend on. */
  keepFor({ distances }: Reach): void {
    for (const owner of this.#read.keys()) {
      const distance = distances.get(owner) ?? -1
      if (distance < 0 || distance >= this.bounds.hops) this.#read.delete(owner)
    }
  }

  /**
   * Walks the graph, hop by hop. The result depends only on the lists, so all devices agree.
   *
   * The lists of one hop take turns, so that a long one cannot use up `reachMax`.
   */
  *walk(): Work<Reach> {
    const { own, bounds: { hops, reachMax }, replica: { limits: { followsMax } } } = this
    const { blocks } = yield* this.#listOf(own)
    const distances = new Map(blocks.map((identity) => [identity, -1])).set(own, 0)
    const left = { followsMax: followsMax - 1, reachMax }
    let owners = [own]
    for (let hop = 1; hop <= hops && owners.length > 0; hop++) {
      let lists: (readonly Identity[])[] = []
      for (const owner of owners) lists.push((yield* this.#listOf(owner)).friends)
      owners = []
      for (let turn = 0; lists.length > 0; turn++) {
        lists = lists.filter(({ length }) => turn < length)
        for (const list of lists) {
          const identity = list[turn] as Identity
          if (distances.has(identity)) continue
          if (hop > 1 && left.reachMax === 0) return { distances, cutBy: 'reachMax' }
          if (left.followsMax === 0) return { distances, cutBy: 'followsMax' }
          if (hop > 1) left.reachMax -= 1
          left.followsMax -= 1
          distances.set(identity, hop)
          owners.push(identity)
        }
        yield visitSteps * (1 + lists.length)
      }
    }
    return { distances, cutBy: null }
  }

  /** The friends are sorted, and begin after the own identity. So no identity comes first for everybody. */
  *#listOf(owner: Identity): Work<List> {
    const known = this.#read.get(owner)
    if (known !== undefined) return known
    const blocks = new Set(this.#identitiesIn(blocksName(owner)))
    const all = this.#identitiesIn(friendsName(owner)).filter((identity) => !blocks.has(identity))
    const friends = [...all.filter((identity) => identity > this.own), ...all.filter((identity) => identity < this.own)]
    const list = { friends, blocks: owner === this.own ? [...blocks] : [] }
    this.#read.set(owner, list)
    yield readSteps * (1 + all.length + blocks.size)
    return list
  }

  #identitiesIn(text: string): Identity[] {
    const name = this.#find(text)
    return name === undefined ? [] : [...this.#kind.elements(name)].filter(isIdentity).sort()
  }

  #find(text: string): Name | undefined {
    return this.replica.nameRules.find('set', text)
  }

  get #kind(): SetKind {
    return this.replica.kind('set') as SetKind
  }
}
