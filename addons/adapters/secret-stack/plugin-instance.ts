/**
 * Runs the plugin in one peer: opens its store, applies its follow graph, and closes both.
 */
import { GossipError, isGossipError, messageOf, misuse, reportable, wrongOption } from '../../../lib/base/errors.js'
import { isObject } from '../../../lib/base/json.js'
import { limits } from '../../../lib/base/limits.js'
import { ignore } from '../../../lib/base/pull.js'
import { realTime } from '../../../lib/base/time.js'
import { warn } from '../../../lib/base/warn.js'
import { hideOnly } from '../../../lib/host/core/hidden-identities.js'
import type { Store } from '../../../lib/host/store/store.js'
import type { Identity } from '../../../lib/protocol/signed/identity.js'
import { readKeys } from '../../signed/keys.js'
import { signed, type Signed, type SignedOptions } from '../../signed/signed.js'
import type { Problem } from './connection.js'
import { Connections } from './connections.js'
import { FollowGraph, stallMs } from './follow-graph.js'
import { FollowedByHops } from './followed-by-hops.js'
import { openStore } from './open-store.js'
import type { PluginOptions } from './options.js'
import type { Config, Friends, Peer } from './peer-types.js'

type Options = PluginOptions & { name: string; delayMs: number }

const nobody: ReadonlySet<string> = /* @__PURE__ */ new Set()

export class PluginInstance {
  readonly connections = new Connections()
  readonly opening: Promise<{ store: Store; me: Signed }>
  /** Null unless `close` was called. */
  closing: Promise<void> | null = null
  #store: Store | null = null
  /** Null without ssb-friends. */
  #graph: FollowGraph | null = null
  /** Whether a reading of the graph has been complete. */
  #isLoaded = false
  /** Ends the wait for the first reading of the graph. */
  #stopWaiting: (error: Error) => void = ignore
  /** The codes of the errors that a warning has shown. */
  readonly #shown = new Set<string>()

  constructor(private readonly peer: Peer, private readonly config: Config, private readonly options: Options) {
    this.opening = this.#open().catch((error: unknown) => {
      this.#stop()
      throw error
    })
  }

  /** Closes the store, or ends its start. */
  close(): Promise<void> {
    this.#stopWaiting(closedEarly())
    return this.closing ??= this.opening.then(({ store }) => store.close(), ignore)
  }

  async #open(): Promise<{ store: Store; me: Signed }> {
    const { peer, config, config: { keys }, options: { name, delayMs, follow, device, ...more } } = this
    if (keys === undefined) throw misuse('the plugin signs with the keys of the peer: give secret-stack the option keys')
    // Plugins that come later are added meanwhile.
    const { identity } = await readKeys(keys)
    const followed = isObject(follow) && 'hops' in follow ? this.#followedBy(identity, follow.hops) : null
    const { friends } = peer
    if (friends !== undefined && isObject(follow) && 'signedFor' in follow) {
      throw misuse('a follow graph and ssb-friends would disagree about blocks: use follow: { hops }, or leave out ssb-friends')
    }
    const needsGraph = friends !== undefined && (followed !== null || friends.graphStream !== undefined)
    const loading = needsGraph ? this.#load(friends, followed) : null
    loading?.catch(ignore)
    // The store must start with the whole list, because it hides all other identities.
    if (followed !== null) await loading
    const first = followed?.list
    const me = await signed({ keys, device, follow: first ?? follow as SignedOptions['follow'] })
    const store = this.#store = await openStore(me, config, more)
    const { core } = store
    core.attach({ close: () => this.#stop() })
    if (first !== undefined) followed?.attach(me, first)
    this.#hidePrivateBlocks()
    const hiddenFrom = (id: string): ReadonlySet<string> | null => this.#hiddenFrom(id, followed !== null)
    const show = (problem: Problem): void => this.#show(problem)
    this.connections.open({ core, name, delayMs, random: more.random ?? Math.random, hiddenFrom, warn: show })
    void loading?.then(() => this.connections.call(), (error: unknown) => this.#giveUp(reportable(error)))
    return { store, me }
  }

  /**
   * The identities that a session with the peer `id` neither sends nor fetches: those who block that
   * peer, and those whom this peer blocks. Null until the blocks are known.
   */
  #hiddenFrom(id: string, isByHops: boolean): ReadonlySet<string> | null {
    if (this.#graph === null) return nobody
    if (!this.#isLoaded) return null
    const blockers = this.#graph.blockersOf(id)
    // By hops, the store unfollows whom this peer blocks, so its sessions need not be replaced.
    return isByHops ? blockers : this.#graph.withOwnBlocks(blockers)
  }

  /** The store goes on fetching and relaying these people, so that no peer notices the block. */
  #hidePrivateBlocks(): void {
    const core = this.#store?.core
    if (core === undefined || this.#graph === null || this.options.follow !== 'all') return
    hideOnly(core, this.#graph.privatelyBlocked())
  }

  #followedBy(own: Identity, hops: unknown): FollowedByHops {
    if (typeof hops !== 'number' || !(hops >= 0)) throw wrongOption('follow.hops', 'a number from 0 on', hops)
    if (this.peer.friends === undefined) throw misuse('follow: { hops } needs the plugin ssb-friends')
    return new FollowedByHops(own, hops, this.options.limits?.followsMax ?? limits.followsMax, (error) => this.#report(error))
  }

  /** Resolves after the first complete reading of the follow graph. */
  async #load(friends: Friends, followed: FollowedByHops | null): Promise<void> {
    if (this.closing !== null) throw closedEarly()
    const { time = realTime, follow } = this.options
    // A store that follows all must name those whom it does not fetch, which would reveal a private block.
    const isPublicOnly = follow === 'all'
    await new Promise<void>((resolve, reject) => {
      this.#stopWaiting = reject
      this.#graph = new FollowGraph(friends, this.peer, time, isPublicOnly, {
        read: (distances, isComplete) => {
          if (isComplete || this.#isLoaded) followed?.take(distances, isComplete)
          if (isComplete) resolve()
        },
        reblock: () => {
          this.#hidePrivateBlocks()
          this.connections.rehide()
        },
        stall: () => this.#report(stalled(this.#isLoaded)),
        fail: (error) => (this.#isLoaded ? this.#report(error) : reject(error))
      })
      this.#graph.open()
    })
    this.#isLoaded = true
  }

  #giveUp(error: Error): void {
    if (this.closing === null && this.#store?.isClosed === false) this.#report(error)
    this.#stop()
  }

  #stop(): void {
    this.#stopWaiting(closedEarly())
    this.#graph?.close()
    this.connections.close()
  }

  #report(error: Error): void {
    this.#store?.core.emitError(error)
    this.#show(isGossipError(error) ? error : { message: `ssb-friends has failed: ${messageOf(error)}` })
  }

  /** Warns of the first error of each code, unless the store has a listener for errors. */
  #show({ code = '', message }: Problem): void {
    if (this.#store?.hasListeners('error') === true || this.#shown.has(code)) return
    this.#shown.add(code)
    warn(message)
  }
}

function stalled(isLoaded: boolean): GossipError {
  const effect = isLoaded ? 'the follows stay as they are' : 'nothing is replicated'
  return new GossipError('ERR_TIMEOUT', `ssb-friends has not loaded the follow graph in ${stallMs} ms; ${effect} until it has.`)
}

function closedEarly(): GossipError {
  return new GossipError('ERR_CLOSED', 'the peer was closed before its follow graph had loaded; no store was opened.')
}
