/**
 * Runs a follow graph on one store: walks when a list may change the reach, writes the own lists, and warns.
 *
 * A walk runs in slices, and lists may change meanwhile. Its result is applied all the same, and another
 * walk follows. That is safe, because a walk drops nothing (graph-signing.ts).
 */
import { closedError, GossipError, misuse } from '../../lib/base/errors.js'
import { atOnce, sliceSteps, type Slicer, type Work } from '../../lib/base/slices.js'
import { slicerIn } from '../../lib/base/turns.js'
import type { Core } from '../../lib/host/core/core.js'
import type { PeerEvents } from '../../lib/host/core/events.js'
import { hiddenIdentitiesOf } from '../../lib/host/core/hidden-identities.js'
import { BasicStore } from '../../lib/host/store/basic-store.js'
import type { Elements } from '../../lib/host/store/handles/set.js'
import { clearPart } from '../../lib/protocol/kinds/set.js'
import { unmarked } from '../../lib/protocol/log/marker-names.js'
import { isIdentity, type Identity } from '../../lib/protocol/signed/identity.js'
import type { GraphSigning } from './graph-signing.js'
import { blocksName, friendsName, keptName } from './follow-lists.js'
import type { Bounds, Cut, FollowReach } from './follow-reach.js'

/** A limit keeps posts of somebody in reach from arriving. */
export type FollowWarning = {
  /** `'full'` stands for `bytesMax`, `cellsMax` and `authorsMax`. */
  limit: 'reachMax' | 'followsMax' | 'full'
  /** For `'reachMax'` and `'followsMax'`: the identity from whose list the most people are left out. */
  list?: Identity
  /** A sentence with the remedies. */
  message: string
}

export type GraphRunnerListener = { change(): void; warn(warning: FollowWarning): void; close(): void }

/** A walk waits this long for further changes of peers. */
const pauseMsMin = 50

/** After a long walk, the pause is longer: walks take about a tenth of the time at most. */
const pauseMsPerStep = 0.01

/** The cost of applying a walk, for each identity in reach. */
const applySteps = 2

/** A store that goes on refusing changes repeats its warning after this time. */
const warnMs = 3_600_000

export class GraphRunner {
  readonly #slicer: Slicer
  /** Rises at each change of a list that the reach may depend on. */
  #version = 0
  /** The latest walk, with the version at which it began. */
  #found: { reach: FollowReach; version: number }
  /** Stands for the review that runs or waits; null if there is none. A later one takes its place. */
  #review: object | null = null
  #pauseMs = pauseMsMin
  /** The own writes since the last pause between two of them: when the latest ended, and what their reviews cost. */
  #burst = { at: -Infinity, steps: 0 }
  /** Has the handles for writes; null until the first. */
  #store: BasicStore | null = null
  #isFrozen = false
  /** Whether a change was refused for lack of space in this turn. */
  #hasRefused = false
  /** What the last warnings said, so that none repeats. */
  #warnedOfCut: { limit: Cut['limit']; list: Identity } | null = null
  #warnedOfSpace = { at: -Infinity, hasStrays: false }

  constructor(
    readonly core: Core,
    private readonly signing: GraphSigning,
    private readonly bounds: Bounds,
    private readonly listener: GraphRunnerListener
  ) {
    this.#slicer = slicerIn(core.time)
    this.#found = { reach: signing.takeLoaded(), version: 0 }
    this.#hideStrays()
    signing.watchStrays((identity) => hiddenIdentitiesOf(core).add(identity))
    // This comes before users' listeners, which may read the reach.
    core.attach({
      change: ({ name, part }) => this.#noteWrite(name, name.kind === 'set' ? part : clearPart),
      expire: (name) => this.#noteWrite(name, clearPart)
    }, true)
    core.attach({
      notify: (event, ...args) => {
        if (event === 'refused') this.#noteRefusal(...args as PeerEvents['refused'])
      },
      freeze: () => void (this.#isFrozen = true),
      close: () => listener.close()
    })
    // Most of the people whom a reader follows do not follow it back, and take none of its writes.
    core.lostWrites.overlookChoices(({ name }) =>
      [friendsName, blocksName, keptName].some((of) => name.text === of(signing.lists.own))
    )
    // The store's constructor has not returned yet.
    core.time.soon(() => this.#publish())
  }

  /** The reach by the lists as they are now. The store may follow it only a moment later. */
  get reach(): FollowReach {
    const version = this.#version
    if (this.#found.version < version) this.#found = { reach: atOnce(this.signing.walk()), version }
    return this.#found.reach
  }

  follow(identity: Identity): boolean {
    const { followsMax } = this.core.limits
    const friends = this.#ownSet(friendsName, identity)
    if (this.signing.lists.isBlocked(identity) || this.signing.lists.isKept(identity))
      throw misuse(`${identity} is blocked: unblock it first`)
    if (this.signing.lists.followsPermanently(identity)) return false
    if (!friends.has(identity) && friends.size + 1 >= followsMax) {
      const remedy = 'Unfollow somebody, or raise that limit at every host.'
      throw new GossipError(
        'ERR_FULL',
        `this identity follows as many others as followsMax ${followsMax} allows; nothing was changed. ${remedy}`
      )
    }
    return this.#finishWrite(friends.add(identity))
  }

  unfollow(identity: Identity): boolean {
    return this.#finishWrite(this.#ownSet(friendsName, identity).delete(identity))
  }

  /**
   * Only the add can be refused for lack of space, so it comes first. Each device writes an add of its
   * own, so that the block wins against a concurrent unblock.
   */
  block(identity: Identity, keep: boolean): boolean {
    const friends = this.#ownSet(friendsName, identity)
    const isNew = this.#ownSet(keep ? keptName : blocksName, identity).add(identity)
    const wasDropped = keep && this.#ownSet(blocksName, identity).delete(identity)
    friends.delete(identity)
    this.signing.block(identity)
    return this.#finishWrite(isNew || wasDropped)
  }

  unblock(identity: Identity): boolean {
    return this.#finishWrite([blocksName, keptName].map((name) => this.#ownSet(name, identity).delete(identity)).includes(true))
  }

  strays(): Map<Identity, number> {
    const { distances } = this.reach
    const uses = this.signing.shares.uses().filter(([identity, { bytes }]) => bytes > 0 && !distances.has(identity))
    return new Map(uses.map(([identity, { bytes, sealBytes }]) => [identity, bytes + sealBytes]))
  }

  prune(): Identity[] {
    const pruned: Identity[] = []
    this.#checkOpen()
    for (const identity of this.strays().keys()) {
      // A listener of an earlier drop may have followed somebody, or closed the store.
      if (this.core.isClosed || this.reach.distances.has(identity)) continue
      this.signing.prune(identity)
      pruned.push(identity)
    }
    if (pruned.length > 0) this.#startReview()
    return pruned
  }

  #checkOpen(): void {
    if (this.#isFrozen || this.core.isClosed) throw closedError(this.core.host, 'nothing was changed')
  }

  #ownSet(nameOf: (owner: Identity) => string, element: Identity): Elements {
    const { core, signing: { identity } } = this
    if (element === identity) throw misuse('a host always follows its own identity')
    this.#checkOpen()
    this.#store ??= new BasicStore({ gossip: core }, () => core)
    return this.#store.set(nameOf(identity), { expire: 'never' })
  }

  /**
   * The first slice runs before the call returns, and that is the whole walk of most graphs. Once a burst
   * of writes has cost a slice, its further writes wait for the review that `#noteChange` has planned.
   */
  #finishWrite(hasChanged: boolean): boolean {
    if (!hasChanged) return false
    const { time } = this.core
    const steps = time.now() < this.#burst.at + this.#pauseMs ? this.#burst.steps : 0
    if (steps < sliceSteps) this.#startReview()
    this.#burst = { at: time.now(), steps: steps + applySteps * this.#found.reach.distances.size }
    return true
  }

  /** Call after a name has changed at a part. `clearPart` means that any element may have changed. */
  #noteWrite({ kind, text }: { kind: string; text: string }, part: string): void {
    if (unmarked(kind) !== 'set') return
    const { lists } = this.signing
    // The thief's deletions may follow another device's block in the same frame, so this cannot wait for a walk.
    const element = text === keptName(lists.own) ? part.slice(1) : null
    if (isIdentity(element) && element !== lists.own && lists.isKept(element)) this.signing.block(element)
    const edit = lists.note(text, part)
    if (edit === null) return
    const { reach, version } = this.#found
    const isAbsorbed = edit !== 'many' && version === this.#version && reach.absorb(edit)
    if (!isAbsorbed) this.#noteChange()
  }

  #noteChange(): void {
    this.#version += 1
    if (this.#review === null) this.#reviewLater()
    this.signing.setWalkDue(true)
  }

  #reviewLater(): void {
    const review = this.#review = {}
    this.core.time.after(this.#pauseMs, () => review === this.#review && this.#startReview(), true)
  }

  #startReview(): void {
    const review = this.#review = {}
    this.#slicer.run(this.#walkAndApply(review)).catch((error: unknown) => this.core.reportError(error))
  }

  *#walkAndApply(review: object): Work {
    const version = this.#version
    const walk = this.signing.walk()
    let steps = 0
    while (review === this.#review && !this.core.isClosed) {
      if (this.#found.version >= version) return this.#apply(steps)
      const next = walk.next()
      if (next.done === true) this.#found = { reach: next.value, version }
      else {
        steps += next.value
        yield next.value
      }
    }
  }

  #apply(steps: number): void {
    const { reach, version } = this.#found
    this.#pauseMs = Math.max(pauseMsMin, (steps + applySteps * reach.distances.size) * pauseMsPerStep)
    this.#review = null
    if (version < this.#version) this.#reviewLater()
    this.signing.lists.keep((owner) => reach.dependsOn(owner))
    this.signing.names.refresh(this.#hideStrays())
    this.signing.apply(reach)
    this.#publish()
    this.signing.setWalkDue(version < this.#version)
  }

  /** Returns the identities that show again, or no longer. */
  #hideStrays(): Iterable<Identity> {
    const { distances } = this.#found.reach
    // Listeners run between the drops of two blocked identities.
    const far = this.signing.shares.identities().filter((identity) => (distances.get(identity) ?? -1) < 0)
    return hiddenIdentitiesOf(this.core).replace(far.filter((identity) => !this.signing.lists.isKept(identity)))
  }

  #publish(): void {
    if (this.core.isClosed) return
    this.listener.change()
    this.#warnOfCut()
  }

  #noteRefusal({ code, by }: PeerEvents['refused'][0]): void {
    if (by !== 'us' || (code !== 'room' && code !== 'authors') || this.#hasRefused) return
    this.#hasRefused = true
    // A session is in the middle of a frame, and the application may want to prune.
    this.core.time.soon(() => {
      this.#hasRefused = false
      if (!this.core.isClosed) this.#warnOfSpace()
    })
  }

  #warnOfCut(): void {
    const [{ cut }, warned] = [this.#found.reach, this.#warnedOfCut]
    if (cut === null) this.#warnedOfCut = null
    if (cut === null || (cut.limit === warned?.limit && cut.leftOut.has(warned.list))) return
    const { limit, leftOut } = cut
    const [list, count] = [...leftOut].reduce((most, one) => (one[1] > most[1] ? one : most))
    this.#warnedOfCut = { limit, list }
    const { hops, reachMax } = this.bounds
    const max = limit === 'reachMax' ? reachMax : this.core.limits.followsMax
    const problem = `more identities are within ${hops} hops than ${limit} ${max} allows, so some are left out`
    const others = leftOut.size === 1 ? '' : `, and some from other lists (${leftOut.size - 1})`
    const remedy = `Raise that limit${limit === 'reachMax' ? '' : ' at every host'}, or lower hops.`
    this.listener.warn({ limit, list, message: `${problem}: ${count} from the list of ${list}${others}. ${remedy}` })
  }

  #warnOfSpace(): void {
    const strays = [...this.strays().values()]
    const [at, hasStrays, last] = [this.core.time.now(), strays.length > 0, this.#warnedOfSpace]
    if (hasStrays === last.hasStrays && at < last.at + warnMs) return
    this.#warnedOfSpace = { at, hasStrays }
    const bytes = strays.reduce((sum, one) => sum + one, 0)
    const remedy = hasStrays
      ? `Identities out of reach (${strays.length}) take ${bytes} of its ${this.core.statistics().bytes} bytes: prune() drops them.`
      : 'All identities in it are in reach: block one that shares() shows as large, or raise the limits.'
    this.listener.warn({ limit: 'full', message: `the store is full, and refuses changes of others. ${remedy}` })
  }
}
