/**
 * Implements the part of `GossipNode` that talks to single hosts: packets, questions and answers.
 */
import { call, check } from '../../../lib/base/option-rules.js'
import { coreRules } from '../../../lib/host/core/options.js'
import type { PendingPacket } from './outbox.js'
import { Emitter } from '../../../lib/base/emitter.js'
import { wrongOption } from '../../../lib/base/errors.js'
import type { Json } from '../../../lib/base/json.js'
import { WarningPace } from '../../../lib/base/warn.js'
import type { Core } from '../../../lib/host/core/core.js'
import type { Reply } from '../../../lib/protocol/wire/message.js'
import { canCarry, Channel, type SendResult } from './channel.js'
import { nodeEvents, type NodeEvents } from '../events.js'
import type { Links } from '../links/links.js'
import type { Platform } from '../platform.js'
import type { PacketQueues } from './packet-queues.js'
import type { Answerer, AskOptions, PendingQuestions } from './pending-questions.js'

/** A peer can make an answerer throw as often as it likes. */
const warningsPerMinuteMax = 10

export abstract class Messenger extends Emitter<NodeEvents> {
  /** @internal */
  protected override readonly eventNames = nodeEvents
  /** This node's host name. */
  abstract readonly host: string
  /** @internal */
  abstract readonly core: Core
  /** @internal */
  abstract readonly links: Links
  /** @internal */
  abstract readonly packets: PacketQueues
  /** @internal */
  abstract readonly questions: PendingQuestions
  /** @internal The result of `close`; null while the node is open. */
  closing: Promise<void> | null = null
  private readonly channels = new Map<string, Channel>()
  private pace: WarningPace | undefined

  /** @internal */
  constructor(private readonly platform: Platform) {
    super()
  }

  /**
   * Sends a packet (any JSON) to one host or to several. Delivery is at most once, and in order for
   * each host. If the node keeps the host (`connect`, `keep`), packets wait while there is no link.
   *
   * Returns whether the packet was queued, or for how many hosts. It is not queued if the host is
   * neither connected nor kept, or beyond `packetsMax` or `packetBytesMax`. If a queued packet does
   * not arrive, the node emits `lost`.
   *
   * @throws GossipError `ERR_OPTION` if the packet is not JSON, too deep or too large.
   */
  send(host: string, packet: Json): boolean
  send(hosts: readonly string[], packet: Json): number
  send(to: string | readonly string[], packet: Json): boolean | number {
    const queued = this.sendOn(null, to, packet).filter((result) => result === 'queued').length
    return typeof to === 'string' ? queued > 0 : queued
  }

  /**
   * Returns the channel with this name, of 1–64 bytes. Its packets reach only the channel of the
   * same name at other hosts. A name that begins with `_server/` needs the right `server`.
   *
   * The node keeps each channel that was asked for, so use a fixed set of names.
   *
   * @throws GossipError `ERR_OPTION`
   */
  channel(name: string): Channel {
    check('the name of a channel', coreRules.net, name)
    const known = this.channels.get(name)
    if (known !== undefined) return known
    const channel = new Channel(name, this)
    this.channels.set(name, channel)
    this.on('drain', (host) => channel.emit('drain', host))
    return channel
  }

  /**
   * Sends a question to a connected or kept host, at most once. Resolves with its answer.
   *
   * Rejects with `ERR_TIMEOUT` after `timeoutMs` (default: `limits.timeoutMs`), with `ERR_RESET` if
   * the link was lost, or with `ERR_ANSWER` if the host's answerer is missing or failed. In these
   * cases the host may have received the question. Also rejects with `ERR_CLOSED` or `ERR_OPTION`.
   */
  ask(host: string, packet: Json, options: AskOptions = {}): Promise<Json> {
    return this.questions.ask(host, packet, options)
  }

  /**
   * Sets the function that answers the questions of other hosts; null removes it.
   *
   * If the function throws, the asking host gets `ERR_ANSWER`, and this node emits `error`. Without
   * a listener for `error`, that becomes a process warning, at most ten times a minute.
   *
   * @throws GossipError `ERR_OPTION`
   */
  answer(answerer: Answerer | null): void {
    if (answerer !== null) check('an answerer', call, answerer)
    this.questions.answerWith(answerer)
  }

  /** @internal Implements `send`, of a channel or of the node. Returns a result for each host. */
  sendOn(channel: string | null, to: string | readonly string[], packet: Json): SendResult[] {
    const pending = this.packets.prepare(packet, channel === null ? {} : { ch: channel })
    if (typeof to === 'string') return [this.offer(to, pending)]
    if (!Array.isArray(to) || to.some((host) => typeof host !== 'string')) {
      throw wrongOption('the receiver', 'a host or an array of hosts', to)
    }
    return (to as readonly string[]).map((host) => this.offer(host, { ...pending }))
  }

  /** @internal Queues a packet for a host. Returns whether it was queued. */
  enqueue(host: string, pending: PendingPacket): boolean {
    return this.offer(host, pending) === 'queued'
  }

  /** @internal Handles a packet, a question or an answer from a host. */
  receive(host: string, packet: Json, reply: Reply | null, channel: string | null): void {
    if (reply !== null) this.questions.receive(host, packet, reply)
    else if (channel === null) this.emit('message', host, packet)
    else this.channels.get(channel)?.emit('message', host, packet)
  }

  /**
   * @internal Reports a packet as lost. If it was sent, it may have arrived nevertheless. `isRoutine`
   * says that the loss needs no warning.
   */
  reportLost(host: string, pending: PendingPacket, wasSent: boolean, isRoutine = false): void {
    const { packet, frame: { ch: channel } } = pending
    if (channel === undefined && this.questions.handleLost(host, pending)) return
    const sender: Pick<Channel, 'emit' | 'hasListeners'> | undefined = channel === undefined ? this : this.channels.get(channel)
    if (!isRoutine || sender?.hasListeners('lost') === true) sender?.emit('lost', host, packet, wasSent)
  }

  /** @internal Emits an error that must not end the process. Without a listener, warns instead. */
  warn(error: unknown): void {
    if (this.emitError(error)) return
    this.pace ??= new WarningPace(this.core.time, warningsPerMinuteMax)
    if (this.pace.take('error')) this.platform.warn(error)
  }

  /** @internal Removes a host's queue, and reports its packets as lost. */
  dropUnsent(host: string, isRoutine = false): void {
    for (const pending of this.packets.drop(host)) this.reportLost(host, pending, false, isRoutine)
  }

  private offer(host: string, pending: PendingPacket): SendResult {
    if (this.closing !== null) return 'away'
    const { dial, open, mesh } = this.links
    const isKept = dial.keeps(host) || mesh?.keepMember(host) === true
    const link = dial.link(host)
    if (link === null && !isKept) return 'away'
    const session = link === null ? undefined : open.get(link)?.session
    if (link !== null && link.peer?.isNode !== true) return 'refused'
    if (session !== undefined && !canCarry(session, pending.frame)) return 'refused'
    if (!this.packets.put(host, pending)) return 'full'
    session?.wake()
    return 'queued'
  }
}
