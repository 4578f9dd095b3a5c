/**
 * Reads the stored lists of a follow graph, and keeps those that a walk has read up to date.
 *
 * Stored data depends on these names, so they must not change:
 *
 *     IDENTITY/friends    a set: the identities that IDENTITY follows
 *     IDENTITY/blocks     a set: those that it blocks
 *     IDENTITY/$kept      a set: those that it blocks without dropping their cells. Only its own devices read it
 *
 * An identity's *list* is its friends without its blocks. Elements that are no identities mean nothing.
 * They are two sets because in one register, an unfollow on another device would undo a block. The third
 * is no mark on the blocks, because a device that got the block before its mark would drop the cells.
 *
 * A friend's block cuts only the path through that friend, so another friend's follow still reaches
 * the blocked identity.
 */
import { countBefore } from '../../lib/base/binary-search.js'
import type { Work } from '../../lib/base/slices.js'
import { clearPart, partOf, type SetKind } from '../../lib/protocol/kinds/set.js'
import { momentOf } from '../../lib/protocol/log/expire-time.js'
import type { Name } from '../../lib/protocol/log/names.js'
import type { Replica } from '../../lib/protocol/replica/replica.js'
import { isIdentity, ownerOf, type Identity } from '../../lib/protocol/signed/identity.js'

export const friendsName = (owner: Identity): string => `${owner}/friends`
export const blocksName = (owner: Identity): string => `${owner}/blocks`
export const keptName = (owner: Identity): string => `${owner}/$kept`

/** One identity has entered or left a list. */
export type Edit = { readonly owner: Identity; readonly friend: Identity; readonly isAdded: boolean }

/** The cost of reading an element, in the steps of base/slices.ts. */
const readSteps = 4

export class FollowLists {
  /** The lists that a walk has read. */
  readonly #read = new Map<Identity, Identity[]>()
  /** The arrays that a paused walk may hold. An edit changes a copy of them. */
  readonly #lent = new WeakSet<Identity[]>()

  constructor(private readonly replica: Replica, readonly own: Identity) {}

  /** Whether the own identity blocks another one at this moment. */
  isBlocked(identity: Identity): boolean {
    return this.#has(blocksName(this.own), identity)
  }

  /** Whether the own identity blocks another one, and keeps its cells. A plain block wins. */
  isKept(identity: Identity): boolean {
    return this.#has(keptName(this.own), identity) && !this.isBlocked(identity)
  }

  /** The identities that the own one blocks in either way. */
  blocked(): Identity[] {
    return [blocksName, keptName].flatMap((nameOf) => this.#identitiesIn(nameOf(this.own))).sort()
  }

  /** Whether any device has added an identity to the own friends, without an expiry. */
  followsPermanently(identity: Identity): boolean {
    const name = this.#find(friendsName(this.own))
    return name !== undefined && this.#kind.standing(name, partOf(identity)).some(({ expire }) => momentOf(expire) === Infinity)
  }

  /** Returns a list. It is sorted, and begins after the own identity, so that nobody comes first for everybody. */
  *of(owner: Identity): Work<readonly Identity[]> {
    const known = this.#read.get(owner)
    if (known !== undefined) {
      this.#lent.add(known)
      return known
    }
    const blocks = new Set(this.#identitiesIn(blocksName(owner)))
    const all = this.#identitiesIn(friendsName(owner)).filter((identity) => !blocks.has(identity)).sort()
    const list = [...all.filter((identity) => identity > this.own), ...all.filter((identity) => identity < this.own)]
    this.#read.set(owner, list)
    this.#lent.add(list)
    yield readSteps * (1 + all.length + blocks.size)
    return list
  }

  /**
   * Call when a set has changed at a part. Returns how that has changed a list that a walk has read:
   * null for not at all, and `'many'` if one edit cannot say it.
   */
  note(text: string, part: string): Edit | 'many' | null {
    const owner = ownerOf(text)
    if (text === keptName(this.own)) return 'many'
    if (owner === null || !this.#read.has(owner) || (text !== friendsName(owner) && text !== blocksName(owner))) return null
    if (part !== clearPart && text !== blocksName(this.own)) return this.#edit(owner, part.slice(1))
    this.#read.delete(owner)
    return 'many'
  }

  /** Frees the lists that are not needed. */
  keep(isNeeded: (owner: Identity) => boolean): void {
    for (const owner of this.#read.keys()) if (!isNeeded(owner)) this.#read.delete(owner)
  }

  #edit(owner: Identity, friend: string): Edit | null {
    if (!isIdentity(friend) || friend === this.own) return null
    const isAdded = this.#has(friendsName(owner), friend) && !this.#has(blocksName(owner), friend)
    // Those reads may have dropped expired cells, and with them the list.
    const list = this.#read.get(owner)
    if (list === undefined) return null
    const at = this.#placeOf(friend, list)
    if ((list[at] === friend) === isAdded) return null
    const edited = this.#lent.has(list) ? list.slice() : list
    if (isAdded) edited.splice(at, 0, interned(friend))
    else edited.splice(at, 1)
    this.#read.set(owner, edited)
    return { owner, friend, isAdded }
  }

  /** The index at which a list has an identity, or would have it. */
  #placeOf(identity: Identity, list: readonly Identity[]): number {
    const { own } = this
    return countBefore(list, (other) => (other > own === identity > own ? other < identity : other > own))
  }

  #has(text: string, identity: Identity): boolean {
    const name = this.#find(text)
    return name !== undefined && this.#kind.has(name, identity)
  }

  #identitiesIn(text: string): Identity[] {
    const name = this.#find(text)
    return name === undefined ? [] : [...this.#kind.elements(name)].filter(isIdentity).map(interned)
  }

  #find(text: string): Name | undefined {
    return this.replica.nameRules.find('set', text)
  }

  get #kind(): SetKind {
    return this.replica.kind('set') as SetKind
  }
}

/**
 * Engines keep one copy of each property name, and compare those by address. An element of a set is
 * a slice of another string, with which each lookup of a walk takes several times as long.
 */
function interned(identity: Identity): Identity {
  const object = Object.create(null) as Record<string, true>
  object[identity] = true
  return Object.keys(object)[0] as Identity
}
