/**
 * Implements `followGraph()`: follows and blocks that live in the signed store itself.
 *
 * This file has the public calls, and what outlives a store. follow-reach.ts has the stored names and
 * the walk, graph-signing.ts the rule for dropping, and graph-runner.ts runs both on one store.
 */
import { subscribeUntil, type Ending, type Subscribe } from '../../lib/base/abort.js'
import { GossipError, misuse, wrongOption } from '../../lib/base/errors.js'
import { frozen } from '../../lib/base/json.js'
import { inspect } from '../../lib/base/inspectable.js'
import { isCount } from '../../lib/base/limits.js'
import { call, checkOptions, flag, whole, type Rule } from '../../lib/base/option-rules.js'
import { ignore } from '../../lib/base/pull.js'
import { warn } from '../../lib/base/warn.js'
import type { Core } from '../../lib/host/core/core.js'
import type { Cryptography } from '../../lib/protocol/signed/cryptography.js'
import { isIdentity, type Identity } from '../../lib/protocol/signed/identity.js'
import { isPlainObject } from '../common/plain-data.js'
import { GraphSigned } from './graph-signed.js'
import type { GraphSigning } from './graph-signing.js'
import type { Bounds, Distances } from './follow-reach.js'
import type { Signed } from './signed.js'
import { GraphRunner, type FollowWarning } from './graph-runner.js'

/** The options of `followGraph`. */
export type FollowGraphOptions = {
  /** 1 for friends, 2 also for their friends, and so on. Default: 1. */
  hops?: number | undefined
  /** The most identities in reach beyond the first hop. Default: 500. */
  reachMax?: number | undefined
  /** Called when a limit keeps posts from arriving. Default: a warning on the console. */
  onWarning?: ((warning: FollowWarning) => void) | undefined
}

/** `stopRelay` ends the listener's subscription at the graph that `forwardTo` has named. */
type Subscription = { readonly listener: () => void; stopRelay: () => void }

const count: Rule = ['a whole number', isCount]

/**
 * Creates a follow graph, for the option `follow` of `signed`. It serves one open store at a time,
 * and outlives it.
 *
 * @throws GossipError `ERR_OPTION`
 * @example
 * ```ts
 * import { createStore } from 'pull-gossip'
 * import { createKeys, followGraph, signed } from 'pull-gossip/signed'
 *
 * const [keys, friend] = [await createKeys(), await createKeys()]
 * const graph = followGraph({ hops: 2 })
 * const store = createStore({ net: 'my app', signed: await signed({ keys, follow: graph }) })
 * graph.follow(friend.id)
 * console.log(graph.value.get(friend.id)) // prints: 1
 * await store.close()
 * ```
 */
export function followGraph(options: FollowGraphOptions = {}): FollowGraph {
  checkOptions(options, { hops: whole, reachMax: count, onWarning: call }, 'followGraph')
  const { hops = 1, reachMax = 500, onWarning = ({ message }) => warn(message) } = options
  return new FollowGraph({ hops, reachMax }, onWarning)
}

/** An identity's follows and blocks, and the identities in its reach. Create it with `followGraph`. */
export class FollowGraph {
  /** The value before the first store has loaded. */
  readonly initial: ReadonlyMap<Identity, number> = frozen(new Map<Identity, number>())
  /** Resolves once the first store has loaded, so that `value` shows its stored lists. */
  readonly ready: Promise<void>
  private resolveReady = (): void => {}
  /** Null while no store is open. */
  private runner: GraphRunner | null = null
  /** See `forwardTo`. */
  private serving: FollowGraph | null = null
  /** The distances that `shown` was last compared with, and those that listeners have heard of. */
  private compared = this.initial
  private told = this.initial
  private shown = this.initial
  private readonly listeners = new Set<Subscription>()

  /** @internal */
  constructor(
    /** @internal */
    readonly bounds: Bounds,
    private readonly onWarning: (warning: FollowWarning) => void
  ) {
    this.ready = new Promise((resolve) => this.resolveReady = resolve)
  }

  /** @internal */
  [inspect](): unknown {
    return { value: this.valueSoFar }
  }

  /**
   * The hops to each identity in reach: 0 for the own one, and -1 for those that it blocks. It is the
   * same frozen Map until it changes, and stays when its store has closed.
   *
   * @throws GossipError `ERR_CLOSED` until the first store has loaded; see `ready`.
   */
  get value(): ReadonlyMap<Identity, number> {
    const distances = this.valueSoFar
    if (distances !== this.initial) return distances
    throw new GossipError('ERR_CLOSED', 'the follow graph has no store yet, so it knows no follows. Await its ready first.')
  }

  /** Like `value`, but `initial` until the first store has loaded. Use it for a view that subscribes. */
  get valueSoFar(): ReadonlyMap<Identity, number> {
    const distances = this.serving?.valueSoFar ?? this.runner?.reach.distances ?? this.compared
    if (distances !== this.compared && !areEqual(distances, this.shown)) this.shown = frozen(distances)
    this.compared = distances
    return this.shown
  }

  /** Adds a listener for changes of `value`, and returns a function that removes it. It needs no `this`. */
  readonly subscribe: Subscribe = (listener: () => void, options?: Ending) =>
    subscribeUntil(null, listener, options, (run) => this.listen(run))

  private listen(listener: () => void): () => void {
    const subscription = { listener, stopRelay: this.serving?.subscribe(listener) ?? ignore }
    this.listeners.add(subscription)
    return () => {
      subscription.stopRelay()
      this.listeners.delete(subscription)
    }
  }

  /**
   * Follows an identity, on all devices. Returns whether that is new.
   *
   * @throws GossipError `ERR_OPTION` for an invalid, a blocked or the own identity; `ERR_CLOSED` while
   * no store is open; `ERR_FULL`, `ERR_DISK`.
   */
  follow(identity: string): boolean {
    return this.open.follow(identityFrom(identity))
  }

  /** Ends a follow, and returns whether there was one. The identity's cells stay stored. Throws like `follow`. */
  unfollow(identity: string): boolean {
    return this.open.unfollow(identityFrom(identity))
  }

  /**
   * Unfollows an identity, keeps it out of reach, and drops its cells. With `keep`, each device goes on
   * showing the cells that it has, and accepts no more, not even deletions. That does not revoke the key.
   * Returns whether the block is new. Throws like `follow`.
   */
  block(identity: string, options: { keep?: boolean | undefined } = {}): boolean {
    // As a callback, `block` gets an index or an event here.
    if (isPlainObject(options)) checkOptions(options, { keep: flag }, 'block')
    return this.open.block(identityFrom(identity), options?.keep === true)
  }

  /** Ends a block, and returns whether there was one. Throws like `follow`. */
  unblock(identity: string): boolean {
    return this.open.unblock(identityFrom(identity))
  }

  /** The bytes of each identity that is stored, but out of reach. Throws like `prune`. */
  strays(): Map<Identity, number> {
    return this.open.strays()
  }

  /**
   * Drops the cells of all strays from this device, and returns their identities. No other copy may exist.
   *
   * @throws GossipError `ERR_CLOSED` while no store is open.
   */
  prune(): Identity[] {
    return this.open.prune()
  }

  /** @internal */
  signedFor(identity: Identity, cryptography: Cryptography, device: string | undefined): Signed {
    return new GraphSigned(identity, cryptography, device, this)
  }

  /** @internal */
  checkUnused(): void {
    if (this.runner !== null) throw misuse('the follow graph already serves an open store: call followGraph() for each store')
  }

  /** @internal */
  attach(core: Core, signing: GraphSigning): void {
    this.relayFrom(null)
    this.runner = new GraphRunner(core, signing, this.bounds, {
      change: () => this.tell(core),
      warn: (warning) => core.call(() => this.onWarning(warning)),
      close: () => this.detach(core)
    })
    this.resolveReady()
  }

  /**
   * @internal Until this graph has a store of its own, it shows and changes the graph `serving`. A
   * review of rooms calls their `options` again, and the application may keep what that call made.
   */
  forwardTo(serving: FollowGraph): void {
    if (this.runner !== null || serving.runner === null) return
    this.relayFrom(serving)
    this.resolveReady()
    this.tell(serving.runner.core)
  }

  /** The serving graph holds only the listeners, so that it keeps no graph of an earlier review alive. */
  private relayFrom(serving: FollowGraph | null): void {
    this.serving = serving
    for (const subscription of this.listeners) {
      subscription.stopRelay()
      subscription.stopRelay = serving?.subscribe(subscription.listener) ?? ignore
    }
  }

  private detach(core: Core): void {
    const isChanged = this.value !== this.told
    this.runner = null
    if (isChanged) this.tell(core)
  }

  private tell(core: Core): void {
    const { value, listeners } = this
    if (value === this.told) return
    this.told = value
    for (const one of [...listeners]) if (listeners.has(one)) core.call(one.listener)
  }

  private get open(): GraphRunner {
    const runner = this.runner ?? this.serving?.runner ?? null
    if (runner !== null) return runner
    throw new GossipError(
      'ERR_CLOSED',
      'the follow graph has no open store; nothing was changed. Call it once its store has loaded.'
    )
  }
}

/** People paste identities, often with white space around them. */
function identityFrom(given: unknown): Identity {
  const identity = typeof given === 'string' ? given.trim() : given
  if (isIdentity(identity)) return identity
  throw wrongOption('the identity', 'an identity such as "@…=.ed25519"', given)
}

function areEqual(a: Distances, b: Distances): boolean {
  return a.size === b.size && [...a].every(([identity, distance]) => b.get(identity) === distance)
}
