/**
 * Keeps the calls of `follow` and `block` in the journal, so that they outlast a restart.
 *
 *     f identity
 *         true or false: whether the last call has followed the identity.
 *     e identity
 *         true: the option `follow` has replaced a call. An older export may still have a call for that identity.
 *
 * A call's entry stays until the opposite call. A start with a list that has the identity also ends a follow,
 * so an application that stores its own list can then change that list as it likes. No list ends a block.
 */
import { GossipError } from '../../base/errors.js'
import type { JournalWriter } from '../persistence/writer.js'
import { Follows } from './follows.js'
import type { Identity } from './identity.js'

/** What the option `follow` says of an identity. The data of a `missing` one is hidden, and not deleted. */
export type Standing = 'followed' | 'missing' | 'blocked'

export class FollowCalls {
  /** What the option `follow` says. */
  private readonly option: Follows
  /** The identities that the option blocks. Whoever else it lacks is only missing. */
  private readonly blockedByOption = new Set<Identity>()
  /** The calls that have an entry. */
  private readonly kept = new Map<Identity, boolean>()
  /** Those of `kept` that were only read from a journal, or are in a log of servers. The next journal replaces them. */
  private readonly restored = new Set<Identity>()
  /** The identities for which the option has replaced a call. */
  private readonly replaced = new Set<Identity>()
  /** The identities whose entries may be out of date. */
  private readonly unstored = new Set<Identity>()

  /** `follows` has the option, and this object applies the journal's calls to it. */
  constructor(private readonly follows: Follows) {
    this.option = new Follows(follows.isAll)
    for (const identity of follows.exceptions) this.option.set(identity, !follows.isAll)
  }

  /** The number of entries. */
  get size(): number {
    return this.kept.size + this.replaced.size
  }

  /** The last call for each identity: whether it was a follow. */
  get all(): ReadonlyMap<Identity, boolean> {
    return this.kept
  }

  /** Whether a call or the option has blocked an identity, so that its cells may be dropped. */
  isBlocked(identity: Identity): boolean {
    return !(this.kept.get(identity) ?? !this.blockedByOption.has(identity))
  }

  /** Whether this host has ever had a call for an identity, or its option blocks that identity. */
  hasDecided(identity: Identity): boolean {
    return this.kept.has(identity) || this.replaced.has(identity) || this.blockedByOption.has(identity)
  }

  note(identity: Identity, isFollowed: boolean): void {
    this.kept.set(identity, isFollowed)
    this.restored.delete(identity)
    this.unstored.add(identity)
  }

  /** Notes a call that another server has stored. */
  noteStored(identity: Identity, isFollowed: boolean): void {
    this.kept.set(identity, isFollowed)
    this.restored.add(identity)
  }

  /** Notes a stored record that the option has replaced a call. */
  noteReplaced(identity: Identity): void {
    this.replaced.add(identity)
  }

  /** Notes a change of the option itself, which replaces any call. */
  noteOption(identity: Identity, standing: Standing): void {
    this.option.set(identity, standing === 'followed')
    if (standing === 'blocked') this.blockedByOption.add(identity)
    else this.blockedByOption.delete(identity)
    this.restored.delete(identity)
    if (this.kept.has(identity)) this.replace(identity)
  }

  /**
   * Applies the calls of a journal, unless this object has had a call for the same identity.
   *
   * @throws GossipError `ERR_FULL` if the list would then exceed `followsMax`.
   */
  restore(stored: ReadonlyMap<Identity, boolean>, followsMax: number, hasGraph = false): void {
    const { follows } = this
    for (const identity of this.restored) {
      this.kept.delete(identity)
      follows.set(identity, this.option.has(identity))
    }
    this.restored.clear()
    for (const [identity, isFollowed] of this.kept) if (stored.get(identity) !== isFollowed) this.unstored.add(identity)
    const calls = [...stored].filter(([identity]) => !this.unstored.has(identity) && !this.kept.has(identity))
    let { size } = follows.exceptions
    for (const [identity, isFollowed] of calls)
      if (follows.has(identity) !== isFollowed) size += isFollowed === follows.isAll ? -1 : 1
    if (size > followsMax) {
      const problem = `the option follow and the journal's calls name ${size} identities, over followsMax ${followsMax}`
      throw new GossipError('ERR_FULL', `${problem}; nothing was changed. List fewer, or raise that limit at every host.`)
    }
    for (const [identity, isFollowed] of calls) {
      follows.set(identity, isFollowed)
      // Tools open any journal with 'all', and a graph's option is empty, so only a list takes a call over.
      if (isFollowed && !this.option.isAll && !hasGraph && this.option.has(identity)) this.replace(identity)
      else this.noteStored(identity, isFollowed)
    }
  }

  /** Schedules the entries that are out of date. */
  store(writer: JournalWriter | null): void {
    for (const identity of this.unstored) {
      if (this.replaced.has(identity)) writer?.note(`e${identity}`, () => 'true')
      writer?.note(`f${identity}`, () => this.kept.get(identity)?.toString() ?? null)
      if (writer?.journal.noteCall === undefined) continue
      writer.journal.noteCall(identity, this.kept.get(identity) ?? null)
      // Another server may make the opposite call, and the next load here must not undo that.
      if (this.kept.has(identity)) this.restored.add(identity)
    }
    this.unstored.clear()
  }

  *entries(): Generator<[key: string, value: string], void, undefined> {
    for (const [identity, isFollowed] of this.kept) yield [`f${identity}`, String(isFollowed)]
    for (const identity of this.replaced) yield [`e${identity}`, 'true']
  }

  private replace(identity: Identity): void {
    this.kept.delete(identity)
    this.replaced.add(identity)
    this.unstored.add(identity)
  }
}
