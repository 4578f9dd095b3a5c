/**
 * Implements a node: a store that listens, dials, reconnects and carries packets.
 *
 * `addons/dial` decides about links without IO, and `links.ts` performs its actions. The API follows
 * the npm package `masterless`.
 *
 * To "keep" a host means to stay connected to it: the node dials it whenever it has no link.
 */
import { asyncDispose } from '../../lib/base/dispose.js'
import { checkWait, type ReadyOptions } from '../../lib/base/abort.js'
import { failProcess } from '../../lib/base/before-exit.js'
import type { Schema } from '../../lib/base/schema.js'
import { Bus, type AnyEvents, type EventMap } from '../../lib/host/bus/bus.js'
import type { Core } from '../../lib/host/core/core.js'
import { check, flag, text } from '../../lib/base/option-rules.js'
import { hostName, leaves } from '../../lib/host/core/options.js'
import { failureText } from '../../lib/host/waits/last-failure.js'
import type { PeerWait, PeerWaits } from '../../lib/host/waits/peer-waits.js'
import { doubtOlderStreams, doubtsOf, missesNamedHost, nodeWaitsOf } from '../../lib/host/waits/ready.js'
import { textOf } from '../../lib/host/waits/why-waiting.js'
import { closedError, GossipError, isGossipError, misuse } from '../../lib/base/errors.js'
import { createStore, type Store } from '../../lib/host/store/store.js'
import { Links } from './links/links.js'
import { NodeListening } from './links/listening.js'
import type { Member, NodeMesh } from './mesh/members.js'
import { Messenger } from './packets/messenger.js'
import { nodeOptions, openCore, tooManyKept, type NodeOptions } from './options.js'
import type { Platform } from './platform.js'
import { PacketQueues } from './packets/packet-queues.js'
import { peersOf, type NodePeer } from './links/peers.js'
import { PendingQuestions } from './packets/pending-questions.js'
import type { Transports } from './links/transports.js'

export type { NodePeer }

/** A node, created by `createNode`. `E` describes the events of its bus, and `S` its names. */
export class GossipNode<E extends EventMap<E> = AnyEvents, S extends Schema = Schema> extends Messenger {
  readonly host: string
  /** The store that this node replicates. */
  readonly store: Store<S>
  /** @internal */
  readonly core: Core
  /** @internal */
  readonly links: Links
  /** @internal */
  readonly packets: PacketQueues
  /** @internal Also accepts connections from a server that was not opened by this node. */
  readonly listening: NodeListening
  /** @internal */
  readonly questions: PendingQuestions
  private readonly transports: Transports
  private readonly readyWaiters: PeerWaits<PeerWait<true>>
  private readonly cancelOnWake: (() => void) | undefined
  private ownBus: Bus<E> | null = null
  private readonly replay: boolean

  /** @internal */
  constructor(options: NodeOptions, platform: Platform) {
    super(platform)
    const { core, expireDefault, listen, connect, mesh, advertise, replay, transports } = nodeOptions(options, platform)
    this.core = openCore(core, platform, mesh !== false)
    this.replay = replay
    this.store = createStore({ gossip: this.core, expireDefault })
    this.host = this.core.host
    this.transports = transports
    const { random = Math.random } = core
    this.links = new Links(this, this.core, transports, { random, advertise })
    this.packets = new PacketQueues(this.core.limits, (host) => this.links.emitDrain(host))
    this.questions = new PendingQuestions(this, this.core, random() * 2 ** 32 >>> 0)
    this.readyWaiters = nodeWaitsOf(this.core)
    this.core.attach({ reviewSync: () => this.readyWaiters.review(), keeps: (whom) => this.links.expects(whom) })
    this.links.attachMesh(this.createMesh(platform, mesh === true))
    this.listening = new NodeListening(
      transports,
      this.links,
      (uri) => this.onListening(uri),
      (error, isFirst) => this.onListenError(error, isFirst)
    )
    this.listening.open(listen)
    this.cancelOnWake = platform.onWake?.(() => this.links.handle({ type: 'wake' }))
    for (const uris of connect) this.links.handle({ type: 'connect', uris })
  }

  /**
   * A bus on the links of this node, which ends with the node. It receives the events that are
   * emitted after its first use; with `replay`, also the earlier ones that other hosts still keep.
   */
  get bus(): Bus<E> {
    this.ownBus ??= new Bus<E>(this.core, { replay: this.replay })
    return this.ownBus
  }

  /**
   * Listens at one more address, or at several more.
   *
   * @throws GossipError `ERR_OPTION` for an invalid address, or one beyond the loopback if the node
   * has no guard; `ERR_CLOSED`.
   */
  listen(address: string | readonly string[]): void
  /** @internal Calls `onOpen` for each address that succeeds. */
  listen(address: string | readonly string[], onOpen?: (uri: string) => void): void
  listen(address: string | readonly string[], onOpen?: (uri: string) => void): void {
    const uris = this.transports.readAll(address, 'listen')
    this.checkOpen()
    this.listening.open(uris, onOpen)
  }

  /** Returns the first address that this node listens at, for `connect` of other nodes; or null. */
  info(): string | null {
    return this.listening.uris[0] ?? null
  }

  /**
   * Keeps the host at an address: dials it now, and again whenever the link is lost. An array means
   * several addresses of the same host, which are tried in turn.
   *
   * @throws GossipError `ERR_OPTION` for an invalid address, `ERR_PEERS` beyond `outboundMax`,
   * `ERR_CLOSED`.
   */
  connect(address: string | readonly string[]): void {
    const uris = this.transports.readAll(address, 'dial')
    this.checkOpen()
    if (this.links.dial.isFull && !this.links.dial.keepsAddress(uris)) throw tooManyKept(this.core.limits)
    this.links.handle({ type: 'connect', uris })
  }

  /**
   * Stops keeping a host, and closes its link. Given an address, does so for all hosts that
   * `connect` found at that address. If the other host keeps this node, it will dial again.
   * A mesh does not reconnect the two hosts until one of them has been missing or closed.
   *
   * @throws GossipError `ERR_OPTION` if the argument is not a string.
   */
  disconnect(host: string): void {
    check('a host or an address', text, host)
    this.links.handle({ type: 'disconnect', hostOrUri: this.links.dial.knows(host) ? host : this.transports.normalize(host) })
  }

  /**
   * Keeps a host by name: whenever its link is lost, dials the addresses that it advertised. With
   * `false`, stops keeping it. A link stays open while either end keeps it.
   *
   * @throws GossipError `ERR_OPTION` for an invalid name or this node's own, `ERR_PEERS` beyond
   * `outboundMax`, `ERR_CLOSED`.
   */
  keep(host: string, yes = true): void {
    check('a host to keep', hostName, host)
    if (host === this.host) throw misuse(`"${host}" cannot keep itself`)
    check('the second argument of keep', flag, yes)
    this.checkOpen()
    if (yes && !this.links.dial.keeps(host) && this.links.dial.isFull) throw tooManyKept(this.core.limits)
    this.links.handle({ type: 'keep', host, isKept: yes })
  }

  /**
   * Returns the hosts that are connected or kept. Beyond the fields of `store.peers()`, each has
   * `uri`, `kept` (this node redials it), `keptThere` (it redials this node) and `packets` (how
   * many are waiting).
   */
  peers(): NodePeer[] {
    return peersOf(this.core, this.links)
  }

  /**
   * Returns all members of the network, including this host, sorted by name.
   *
   * @throws GossipError `ERR_OPTION` if the node has neither `mesh` nor `expect: 'all'`.
   */
  members(): Member[] {
    return this.meshFor('members').members()
  }

  /**
   * Takes a missing or closed member off the lists of all hosts, which then stop expecting it.
   * Returns false if it is not on the list. A removed host that runs again is a member again.
   *
   * @throws GossipError `ERR_OPTION` if the member is there, or the node has neither `mesh` nor
   * `expect: 'all'`; `ERR_CLOSED`.
   */
  remove(host: string): boolean {
    check('a host to remove', hostName, host)
    this.checkOpen()
    return this.meshFor('remove').remove(host)
  }

  /**
   * Resolves once the node listens, and is in sync with all hosts that it keeps or expects. In a
   * mesh it also waits for their member lists, but not for missing members.
   *
   * Rejects if the node cannot listen or is closed first, and with `ERR_TIMEOUT` after `timeoutMs`
   * (default: no timeout).
   */
  async ready(options: ReadyOptions = {}): Promise<void> {
    checkWait(options, 'ready')
    const { timeoutMs } = options
    const lastFailure = this.core.lastFailure.watch()
    const explain = (): string => (textOf(doubtsOf(this.core)) || 'It does not listen yet.') + this.whyUnlinked(lastFailure())
    const timeoutError = (): Error => {
      const problem = `The node was not ready within ${timeoutMs} ms, and keeps trying. ${explain()}`
      return new GossipError('ERR_TIMEOUT', problem, { cause: lastFailure() })
    }
    const isReady = (): boolean => {
      this.checkOpen()
      return this.listening.isOpen() && this.core.isInSync
    }
    doubtOlderStreams(this.core.replica.sessions)
    await this.readyWaiters.until({ check: isReady, explain, timeoutError, isStuck: () => missesNamedHost(this.core) }, options)
  }

  /**
   * Stops listening, delivers pending writes and packets, and closes all links. If the writes need
   * it, a dial is finished first. It waits and rejects like a store's `close`, and calls `cb` when done.
   *
   * The store emits `undelivered` for hosts that have not acknowledged this host's writes. With
   * `leave`, peers do not expect this host until it is back. The store stays readable. Further
   * calls return the same promise.
   */
  close(cb?: () => void): Promise<void>
  close(options: { leave?: boolean | undefined }, cb?: () => void): Promise<void>
  close(first: (() => void) | { leave?: boolean | undefined } = {}, second?: () => void): Promise<void> {
    const leave = leaves(first)
    this.closing ??= this.shutDown(leave)
    for (const cb of [first, second]) {
      if (typeof cb !== 'function') continue
      const call = (): void => this.call(cb)
      void this.closing.then(call, (error: unknown) => {
        // The callback takes no error, and often exits. Node prints a warning in a later tick.
        if (isGossipError(error) && error.code === 'ERR_UNSENT') failProcess(error)
        this.core.time.soon(call)
      })
    }
    return this.closing
  }

  /** Calls `close`, for `await using`. */
  [asyncDispose](): Promise<void> {
    return this.close()
  }

  /** @internal Returns sentences about the failed dials, to append to the message of `ready`. */
  protected whyUnlinked(lastFailure: Error | undefined): string {
    return failureText(lastFailure)
  }

  private async shutDown(leave: boolean): Promise<void> {
    // This comes first: a closing node stops expecting its kept hosts, and would then seem ready.
    this.readyWaiters.rejectAll(this.closedError)
    this.core.readiness?.rejectAll(this.closedError)
    this.core.ackWaiter?.beginClose()
    this.core.lostWrites.keepExpected()
    const addressesFreed = this.listening.close()
    this.cancelOnWake?.()
    let stopWaiting = (): void => {}
    const timedOut = new Promise<void>((resolve) => {
      stopWaiting = resolve
    })
    const { time, streams, limits } = this.core
    const onTimeout = (): void => {
      // The core postpones its deadline while the only copy of a write is on its way.
      if (time.now() < streams.deadlineAt) return void (cancelTimeout = time.after(streams.deadlineAt - time.now(), onTimeout))
      this.links.open.destroy()
      stopWaiting()
    }
    let cancelTimeout = time.after(limits.closeMs, onTimeout)
    // `end` needs the kept hosts and their version vectors, which `links.close` discards.
    const [hosts, absent] = [this.core.everyone(), new Map(this.core.replica.sessions.absent)]
    const lastDials = this.links.close()
    this.core.attach({ close: () => this.core.gracefulClose?.waitForDials(lastDials) })
    try {
      await this.core.end(leave, hosts, absent)
    } finally {
      await Promise.all([Promise.race([addressesFreed, timedOut]), this.listening.clients?.drained()])
      cancelTimeout()
      for (const host of this.packets.hosts()) this.dropUnsent(host)
      this.questions.close()
    }
  }

  private createMesh(platform: Platform, isActive: boolean): NodeMesh | null {
    const { core, core: { membership }, links, transports } = this
    if (membership === undefined) return null
    return platform.mesh?.({ core, membership, links, transports, isActive }) ?? null
  }

  private meshFor(call: string): NodeMesh {
    if (this.links.mesh === null) throw misuse(`${call}() needs a node that was created with the option mesh`)
    return this.links.mesh
  }

  private onListening(uri: string): void {
    this.emit('listening', uri)
    this.readyWaiters.review()
  }

  /** Each error goes to `error` listeners, and the first one to `ready`. Without either, the first one is thrown. */
  private onListenError(error: unknown, isFirst: boolean): void {
    if (!this.emitError(error) && isFirst && this.readyWaiters.size === 0) this.reportError(error)
    this.readyWaiters.review()
  }

  private get closedError(): GossipError {
    return closedError(this.host, 'nothing was changed')
  }

  private checkOpen(): void {
    if (this.closing !== null) throw this.closedError
  }
}
