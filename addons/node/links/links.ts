/**
 * Connects `Dial` with the network: passes inputs to it, and performs the actions that it returns.
 *
 * `#perform` is the one place where actions happen. Calls from the user's listeners wait in a
 * queue until the current actions are done.
 */
import type { Core } from '../../../lib/host/core/core.js'
import { needsLastDial, type LastDials } from '../../../lib/host/waits/graceful-close.js'
import { ActionQueue } from './action-queue.js'
import type { DialAction, DialInput } from '../../dial/actions.js'
import { Dial, type DialOptions } from '../../dial/dial.js'
import type { CloseReason, Link, LinkEnd, LinkMessage } from '../../dial/link.js'
import type { PacketOutbox, PendingPacket } from '../packets/outbox.js'
import { withoutToken } from '../../../lib/base/redact-address.js'
import { BoundedMap } from '../../../lib/base/bounded-map.js'
import { reportable, type GossipError } from '../../../lib/base/errors.js'
import type { WakeScope } from '../../../lib/base/wake-from-sleep.js'
import { nameInUse, rowOf } from '../../../lib/base/connection-failures.js'
import { alarmOf, type Alarm } from '../../../lib/base/time.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { turnAway } from '../../transports/refuse-connection.js'
import { DialRunner } from './dial-runner.js'
import { explainBye, mismatchOf, RepeatFilter, type Mismatch, type RefusalReason } from './link-refusals.js'
import type { NodeMesh } from '../mesh/members.js'
import type { Messenger } from '../packets/messenger.js'
import { OpenLinks } from './open-links.js'
import type { Transports } from './transports.js'
import { uriOf } from './peers.js'

/** The actions of `Dial`, and two for packet events. One queue keeps all events in order. */
type Action = DialAction<Connection> | { type: 'drain'; host: string } | { type: 'reportLost'; host: string }

export class Links {
  readonly dial: Dial<Connection>
  readonly open: OpenLinks
  /** Null if the node keeps no member list. */
  mesh: NodeMesh | null = null
  readonly #queue = new ActionQueue<Action>((action) => this.#perform(action))
  readonly #dialRunner: DialRunner
  readonly #refusals = new RepeatFilter()
  /** Bounded, because hosts behind a DNS name may go away for good. */
  readonly #failures: BoundedMap<string, Error | null>
  /** The hosts and addresses that the core expects because of this node. */
  readonly #expected = new Set<string>()
  readonly #alarm: Alarm
  #isClosed = false

  constructor(
    readonly node: Messenger,
    private readonly core: Core,
    private readonly transports: Transports,
    { random, advertise }: Pick<DialOptions, 'random' | 'advertise'>
  ) {
    this.#alarm = alarmOf(core.time, () => this.handle({ type: 'tick' }))
    const isHidden = (): boolean => (globalThis as WakeScope).document?.hidden === true
    const leadsTo = (resolved: string, listener: string): boolean => transports.leadsTo(resolved, listener)
    this.dial = new Dial({ host: core.host, limits: core.limits, random, advertise, isHidden, leadsTo })
    this.#failures = new BoundedMap(2 * core.limits.outboundMax)
    this.#dialRunner = new DialRunner(transports, this, core.time)
    this.open = new OpenLinks(core, this)
  }

  /** Whether this node dials a host or an address, and waits for it. */
  expects(hostOrUri: string): boolean {
    return this.#expected.has(hostOrUri)
  }

  attachMesh(mesh: NodeMesh | null): void {
    this.mesh = mesh
  }

  /**
   * Returns why the last dial of a host or an address failed; undefined once it has a link. Null
   * means that the connection to an address was closed without an error, before any hello.
   */
  failureOf(hostOrUri: string): Error | null | undefined {
    return this.#failures.get(withoutToken(hostOrUri))
  }

  /** Passes an input to `Dial`, and performs the resulting actions. */
  handle(input: DialInput<Connection>): void {
    this.#run(() => {
      const actions = this.dial.handle(input, this.core.time.now())
      this.mesh?.observe(input)
      return actions
    })
  }

  /** Emits `drain`, after the actions in progress. */
  emitDrain(host: string): void {
    this.#run(() => [{ type: 'drain', host }])
  }

  /** Handles a link message. Its addresses are filtered and rewritten for dialling from here. */
  receive(link: Link, message: LinkMessage): void {
    const uris = this.transports.reachable(message.uris, this.open.get(link)?.connection)
    this.handle({ type: 'message', link, message: { ...message, uris } })
  }

  /** Handles the end of a link's session. */
  ended(link: Link, end: LinkEnd): void {
    const error = explainBye(end.error, link.peer?.host ?? link.uri ?? link.address)
    const isInbound = link.uri === null
    const mismatch = isInbound && link.peer === null && !end.mirrored ? mismatchOf(error) : null
    if (mismatch !== null) this.reportRefusal(mismatch.why, link.address, mismatch.error)
    // An inbound link keeps the plain `ERR_BYE`. `Dial` would count the explained error, such as
    // `ERR_KEY`, as the peer's fault, and might ban its address.
    this.handle({ type: 'ended', link, end: isInbound ? end : { ...end, error } })
  }

  /**
   * Returns the packet queue for a link's host. Null unless the link is the one in use for that
   * host, or is sending its last packets before it closes.
   */
  outbox(link: Link): PacketOutbox | null {
    const { peer } = link
    if (peer?.isNode !== true) return null
    const canCarry = this.dial.link(peer.host) === link || this.open.get(link)?.isDraining === true
    return canCarry ? this.node.packets.outbox(peer.host) : null
  }

  /** Emits `refused` for a link or a client beyond a limit. */
  reportLimit(limit: Exclude<RefusalReason, Mismatch>, from: string | null): void {
    this.node.emit('refusal', limit)
    this.node.emit('refused', limit, from)
  }

  /** Emits `refused`, unless the same reason was recently emitted for that address. */
  reportRefusal(why: Mismatch, from: string | null, error: GossipError): void {
    this.node.emit('refusal', why)
    // An ordinary refusal must not hide that `admit` fails.
    const reason = `${why} ${rowOf(error)?.remedy ?? ''}`
    if (this.#refusals.take(reason, from, this.core.time.now())) this.node.emit('refused', why, withoutToken(from), error)
  }

  /**
   * Reports the `unconfirmed` packets as lost. If the host has no link and will not be dialled
   * again, also reports its unsent packets. Those need no warning if the host `hasLeft`, because it
   * was only a visitor then, and visitors may leave at any time.
   */
  reportLost(host: string, unconfirmed: readonly PendingPacket[] = [], hasLeft = true): void {
    for (const pending of unconfirmed) this.node.reportLost(host, pending, true)
    if (this.node.packets.outbox(host) === null) return
    if (!this.dial.keeps(host) && this.dial.link(host) === null && !this.open.hasHost(host)) {
      this.node.dropUnsent(host, hasLeft && !this.#isClosed)
    }
  }

  /**
   * Stops accepting and dialling, except for the last dials of hosts that lack local writes. Open
   * links still send their queued packets.
   */
  close(): LastDials {
    const owed = this.dial.unlinked()
      .filter(({ hostOrUri, isDialling }) => needsLastDial(this.core.replica, hostOrUri, isDialling))
      .map(({ hostOrUri }) => hostOrUri)
    this.#isClosed = true
    this.open.drain()
    this.handle({ type: 'close', owed })
    return {
      // A close inside a listener waits in the queue.
      isUnderWay: () => this.dial.isDialling || this.#queue.isRunning,
      failureOf: (hostOrUri) => this.failureOf(hostOrUri),
      stop: () => this.handle({ type: 'close' })
    }
  }

  #run(step: () => Action[]): void {
    this.#queue.run(step)
    this.#alarm(this.#isClosed ? Infinity : this.dial.deadlineAt)
    this.core.gracefulClose?.review()
  }

  #perform(action: Action): void {
    const { node, core } = this
    switch (action.type) {
      case 'dial':
        return this.#dialRunner.start(action.attempt)
      case 'abortDial':
        return this.#dialRunner.abort(action.attempt)
      case 'open':
        return this.#openLink(action.link, action.connection)
      case 'refuse':
        turnAway(action.connection, 'full')
        return this.reportLimit(action.limit, action.address)
      case 'destroy':
        return action.connection.destroy()
      case 'send':
        return this.open.get(action.link)?.extension.send(action.message)
      case 'probe':
        return this.open.get(action.link)?.extension.probe()
      case 'close':
        return this.#closeLink(action.link, action.reason)
      case 'expect':
        this.#expected.add(action.hostOrUri)
        return core.expectPeer(action.hostOrUri)
      case 'forget':
        this.#forget(action.hostOrUri)
        // The host's `disconnect` event must come before its `lost` events.
        return this.#queue.append({ type: 'reportLost', host: action.hostOrUri })
      case 'connected':
        return this.#connected(action)
      case 'disconnected':
        node.emit('disconnect', action.host, action.error)
        return this.reportLost(action.host)
      case 'backoff':
        return this.#backOff(action)
      case 'drain':
        return node.emit('drain', action.host)
      case 'reportLost':
        return this.reportLost(action.host, [], false)
    }
  }

  #forget(hostOrUri: string): void {
    const { core } = this
    this.#expected.delete(hostOrUri)
    // Beside a link that only receives, later writes would be reported as lost.
    const isShared = core.keepersOf(hostOrUri).some(({ isReceiveOnly }) => isReceiveOnly !== true)
    if (isShared && !this.dial.hasLeft(hostOrUri)) return
    // A host that has answered, and is gone, may have been the only one for the latest writes.
    if (!this.#isClosed && core.replica.sessions.absent.get(hostOrUri) != null) core.lostWrites.disconnecting(hostOrUri)
    core.forgetPeer(hostOrUri)
    if (hostOrUri.includes('://')) core.gracefulClose?.forget(hostOrUri)
  }

  #backOff({ hostOrUri, waitMs, failures, error }: Extract<Action, { type: 'backoff' }>): void {
    const whom = withoutToken(hostOrUri)
    if (error !== null || whom.includes('://')) this.#failures.set(whom, error)
    if (error !== null) this.core.lastFailure.note(error)
    if (!this.#isClosed) this.node.emit('backoff', whom, { waitMs, failures, error })
  }

  #connected({ host, link, how }: Extract<Action, { type: 'connected' }>): void {
    if (how !== 'moved') {
      const uri = uriOf(link)
      for (const hostOrUri of [host, uri ?? host]) this.#failures.delete(hostOrUri)
      this.node.emit(how === 'new' ? 'connect' : 'reconnect', host, uri)
    }
    // Packets may be waiting for this link.
    this.open.get(link)?.session.wake()
  }

  #openLink(link: Link, connection: Connection): void {
    try {
      this.open.start(link, connection)
    } catch (error) {
      turnAway(connection, 'full')
      if (link.uri === null) this.reportLimit('peersMax', link.address)
      this.ended(link, { error: reportable(error), left: false, mirrored: false })
    }
  }

  #closeLink(link: Link, reason: CloseReason): void {
    if (this.open.get(link) === undefined) return
    this.open.close(link, reason)
    if (reason === 'name') this.reportRefusal(reason, link.address ?? link.uri, nameInUse({ host: link.peer?.host ?? '' }))
  }
}
