/**
 * Extends a session with the frames of a node: link messages (see `dial/link.ts`) and the user's
 * packets. `Extension` documents the methods that the session calls.
 *
 * Packets have no acknowledgement of their own. When the peer answers ("echoes") a ping, that
 * confirms all packets that were sent before the ping.
 */
import { forwardingChannel } from '../../client/messages.js'
import type { Link, LinkMessage } from '../../dial/link.js'
import type { PacketOutbox, PendingPacket } from '../packets/outbox.js'
import { noPacketRight } from '../../../lib/base/connection-failures.js'
import { fewFeature } from '../../../lib/base/few-connections.js'
import type { Peer } from '../../../lib/protocol/sync/peer.js'
import type { Extension } from '../../../lib/protocol/sync/extensions.js'
import type { Session } from '../../../lib/protocol/sync/session.js'
import type { Frame, LinkMessage as LinkFrame } from '../../../lib/protocol/wire/message.js'
import type { Parsed } from '../../../lib/protocol/wire/parse.js'
import { canCarry } from '../packets/channel.js'
import type { Links } from './links.js'
import { PacketDrain } from '../../../lib/protocol/sync/packet-drain.js'

/**
 * After this many unconfirmed packets, a ping is sent at once, so that the outbox does not fill up.
 */
const packetsPerPing = 100

export class LinkSessionExtension implements Extension {
  session: Session | null = null
  #host = ''
  /**
   * The unconfirmed packets. `pingAt` is when the first ping after a packet was sent; 0 until then.
   */
  private readonly sent: { pending: PendingPacket; pingAt: number; outbox: PacketOutbox }[] = []
  /** The link message that waits to be sent. */
  private message: LinkFrame | null = null
  /** Whether the link was last reported as silent. */
  #isSilent = false
  /** When `probe` sent its ping; 0 while the ping waits to be sent; null if no probe runs. */
  #probedAt: number | null = null

  constructor(
    readonly link: Link,
    private readonly links: Links
  ) {}

  get idle(): boolean {
    return this.sent.length === 0 && this.links.outbox(this.link)?.hasUnsent !== true
  }

  attach(session: Session): void {
    this.session = session
  }

  drainOf(session: Session): PacketDrain {
    return new PacketDrain(session)
  }

  next(now: number): Frame | null {
    const { session, message } = this
    if (message !== null) {
      this.message = null
      return message
    }
    const outbox = this.links.outbox(this.link)
    const pending = outbox?.take() ?? null
    if (outbox === null || pending === null) return null
    if (session !== null && !canCarry(session, pending.frame)) return this.#skip(session, outbox, pending)
    this.sent.push({ pending, pingAt: 0, outbox })
    // The ping is delayed to confirm several packets together, unless the session is closing.
    const canDelay = session?.state === 'open' && this.sent.length % packetsPerPing > 0
    session?.heartbeat.ask(now + (canDelay ? session.replica.limits.haveMs : 0))
    return pending.frame
  }

  greet({ host, life, greeting: { features } }: Peer): void {
    this.#host = host
    const peer = { host, life, isNode: features.has('node'), isAmongFew: features.has(fewFeature) }
    this.links.handle({ type: 'hello', link: this.link, peer })
  }

  receive(message: Extract<Parsed, { type: 'packet' | 'link' }>): void {
    if (message.type !== 'packet') {
      const { choice, keeps, uris } = message
      return this.links.receive(this.link, { choice, keeps, uris })
    }
    const { packet, reply, channel = null } = message
    const isAnswer = reply?.question === null
    // Any client can cause a packet on `forwardingChannel`, and must not be able to end this link.
    if (!isAnswer && channel !== forwardingChannel && this.session?.permit?.canSend(channel) === false) {
      throw noPacketRight({ peer: this.#host })
    }
    // An answer confirms its question, and all packets before it.
    if (reply !== null) this.#confirmUpTo(this.sent.findIndex(({ pending }) => pending.frame.q === reply.answerTo))
    this.links.node.receive(this.#host, packet, reply, channel)
  }

  silence(): void {
    this.#reportSilence(true)
  }

  asked(sentAt: number): void {
    if (this.#probedAt === 0) this.#probedAt = sentAt
    for (const one of this.sent) if (one.pingAt === 0) one.pingAt = sentAt
  }

  echoed(sentAt: number): void {
    if (this.#isSilent && this.session?.heartbeat.isLost === false) this.#reportSilence(false)
    this.#confirmUpTo(this.sent.findLastIndex(({ pingAt }) => pingAt !== 0 && pingAt <= sentAt))
    if (this.#probedAt === null || this.#probedAt === 0 || this.#probedAt > sentAt) return
    this.#probedAt = null
    this.links.handle({ type: 'probeAnswered', link: this.link })
  }

  /** Sends a link message. It replaces one that has not been sent yet. */
  send({ choice, keeps, uris }: LinkMessage): void {
    this.message = { l: choice, ...(keeps ? { keep: true } : {}), ...(uris.length > 0 ? { uris: [...uris] } : {}) }
    this.session?.wake()
  }

  /** Sends a ping now, to find out whether the link is alive. */
  probe(): void {
    this.#probedAt = 0
    this.session?.heartbeat.ask(-Infinity)
    this.session?.wake()
  }

  /** Removes and returns the unconfirmed packets, which may or may not have arrived. */
  takeUnconfirmed(): PendingPacket[] {
    return this.sent.splice(0).map(({ pending, outbox }) => {
      outbox.settle(pending)
      return pending
    })
  }

  /** Reports a packet as lost, which was queued before it was known that the peer cannot get it. */
  #skip(session: Session, outbox: PacketOutbox, pending: PendingPacket): null {
    session.replica.soon(() => {
      outbox.settle(pending)
      this.links.node.reportLost(this.#host, pending, false)
      session.wake()
    })
    return null
  }

  #reportSilence(isSilent: boolean): void {
    this.#isSilent = isSilent
    this.links.handle({ type: 'silence', link: this.link, isSilent })
  }

  #confirmUpTo(index: number): void {
    for (const { outbox, pending } of this.sent.splice(0, index + 1)) outbox.settle(pending)
  }
}
