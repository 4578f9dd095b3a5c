/**
 * Chooses the one link that stays between this host and another host. Two hosts can have several
 * links, for example if they dial each other at the same time.
 *
 * Only the end with the smaller host name decides; the other end uses the link that was chosen. If
 * both decided, they could see the links in different orders, and keep two links or none. Choices
 * are numbered, because messages on different links can overtake each other.
 *
 * A "rival" is another link that could be chosen. When one appears, the chosen link gets a "probe":
 * a ping with a timeout. The rival takes over only if the probe fails, as on a half-open
 * connection. A restarted host (a new "life") needs no special rule, because it does not answer on
 * its old links.
 */
import { byBytes } from '../../lib/base/utf8.js'
import type { Dial } from './dial.js'
import type { CloseReason, Link, LinkMessage } from './link.js'

export class Pair {
  chosen: Link | null = null
  /** Whether the chosen link fell silent, and has not worked in both directions since. */
  isSilent = false
  /** All links to the host, oldest first. */
  readonly links = new Set<Link>()
  /** The running probe of the chosen link, and the links that wait for its result. */
  private probe: { timeoutAt: number; rivals: Set<Link> } | null = null
  /** The number of this end's last choice. */
  #choice = 0
  private readonly hasSmallerName: boolean

  constructor(
    private readonly dial: Dial,
    readonly host: string
  ) {
    this.hasSmallerName = byBytes(dial.host, host) < 0
  }

  /** Whether the only link is silent, so that the host should be dialled again. */
  get needsLink(): boolean {
    return this.isSilent && this.links.size <= 1
  }

  get deadlineAt(): number {
    return this.probe?.timeoutAt ?? Infinity
  }

  /**
   * Whether to believe that the host has left, after it closed `link` with `leave`.
   *
   * Not if another link is the chosen one: the `leave` may then come from an impostor. Not if
   * another life of the host has a link: the host has then already restarted.
   */
  believesLeave(link: Link): boolean {
    return (this.chosen ?? link) === link && [...this.links].every((other) => isSameLife(other, link))
  }

  /** Adds a link on which the host's hello arrived. */
  add(link: Link, now: number): void {
    this.links.add(link)
    if (!this.decides(link)) this.#send(link, 0)
    this.settle(now)
  }

  receive(link: Link, message: LinkMessage, now: number): void {
    link.receive(message)
    this.settle(now)
  }

  setSilent(isSilent: boolean): void {
    this.isSilent = isSilent
  }

  /** Removes a link that has ended. */
  remove(link: Link, now: number): void {
    if (!this.links.delete(link)) return
    if (this.chosen === link) this.#clearChoice()
    this.#removeRival(link)
    this.settle(now)
  }

  /** Closes the rivals of a link that has answered its probe. */
  probeAnswered(link: Link, now: number): void {
    if (this.chosen !== link || this.probe === null) return
    const { rivals } = this.probe
    this.probe = null
    // The chosen link still works. If the rival has another life, two hosts use the same name.
    for (const rival of rivals) this.drop(rival, isSameLife(rival, link) ? 'duplicate' : 'name')
    this.settle(now)
  }

  tick(now: number): void {
    if (this.chosen === null || this.probe === null || now < this.probe.timeoutAt) return
    this.drop(this.chosen, 'timeout')
    this.#clearChoice()
    this.settle(now)
  }

  /** Sends the link messages again, after this node started or stopped keeping the host. */
  resend(): void {
    for (const link of this.links) {
      if (!this.decides(link)) this.#send(link, 0)
      else if (link === this.chosen) this.#send(link, this.#choice)
    }
  }

  /** Closes all links. */
  close(reason: CloseReason): void {
    for (const link of [...this.links]) this.drop(link, reason)
    this.#clearChoice()
  }

  /** Whether this end makes the choice for a link. It always does if the peer is not a node. */
  private decides(link: Link): boolean {
    return this.hasSmallerName || link.peer?.isNode !== true
  }

  /**
   * Applies all rules after a change: chooses a link, closes losers, and probes the chosen link if
   * it has rivals.
   */
  private settle(now: number): void {
    if (this.chosen === null) this.#choose(now)
    this.unmask(now)
    for (const link of this.links) this.dropIfSuperseded(link)
    const { chosen } = this
    if (chosen === null || this.probe !== null) return
    const rivals = [...this.links].filter((link) => link !== chosen && this.isRival(link) && (link.proven || !chosen.proven))
    if (rivals.length === 0) return
    this.probe = { timeoutAt: now + this.dial.limits.probeMs, rivals: new Set(rivals) }
    this.dial.request({ type: 'probe', link: chosen })
  }

  /**
   * Prefers a link that the transport has authenticated (`proven`). It replaces an unauthenticated
   * link without a probe, and is never replaced by one.
   */
  private unmask(now: number): void {
    const { chosen } = this
    if (chosen === null) return
    if (!chosen.proven && [...this.links].some((link) => link.proven && this.isRival(link))) {
      this.drop(chosen, 'duplicate')
      this.#clearChoice()
      this.#choose(now)
    }
    if (this.chosen?.proven !== true) return
    for (const link of [...this.links]) if (!link.proven && this.decides(link)) this.drop(link, 'duplicate')
  }

  /**
   * Closes `link` if the peer decides, and has since chosen another link: `link` has a lower choice
   * number than the chosen link, from the same life.
   *
   * The reverse does not apply. A higher number does not replace the chosen link, because an
   * impostor can send any number. If the real host chose a new link, it has closed the old one,
   * whose probe then fails.
   */
  private dropIfSuperseded(link: Link): void {
    const { chosen } = this
    if (chosen === null || link === chosen || !isSameLife(link, chosen) || this.decides(link) || !this.isRival(link)) return
    if (choiceOf(link) < choiceOf(chosen)) this.drop(link, 'duplicate')
  }

  /**
   * Returns the link to choose; authenticated links come first. If this end decides, that is the
   * newest link. Otherwise it is the link that the peer chose last.
   */
  #best(): Link | null {
    const rivals = [...this.links].filter((link) => this.isRival(link))
    const proven = rivals.filter((link) => link.proven)
    const candidates = proven.length > 0 ? proven : rivals
    const newest = candidates.at(-1)
    if (newest === undefined) return null
    let best = newest
    for (const link of candidates) {
      if (!this.decides(link) && isSameLife(link, newest) && choiceOf(link) > choiceOf(best)) best = link
    }
    return best
  }

  /** Whether a link can be chosen here. If the peer decides, it must have chosen the link. */
  private isRival(link: Link): boolean {
    return this.decides(link) || choiceOf(link) > 0
  }

  #choose(now: number): void {
    const link = this.#best()
    if (link === null) return
    this.chosen = link
    this.isSilent = false
    link.markChosen(now)
    if (!this.decides(link)) return
    this.#choice = this.dial.nextChoice()
    if (link.peer?.isNode === true) this.#send(link, this.#choice)
  }

  #clearChoice(): void {
    this.chosen = null
    this.isSilent = false
    this.probe = null
  }

  #send(link: Link, choice: number): void {
    const { dial } = this
    dial.request({ type: 'send', link, message: { choice, keeps: dial.keeps(this.host), uris: dial.advertise ?? dial.uris } })
  }

  private drop(link: Link, reason: CloseReason): void {
    this.links.delete(link)
    this.#removeRival(link)
    this.dial.request({ type: 'close', link, reason })
  }

  /** Removes a rival. The probe is cancelled when no rival is left. */
  #removeRival(link: Link): void {
    if (this.probe?.rivals.delete(link) === true && this.probe.rivals.size === 0) this.probe = null
  }
}

function choiceOf(link: Link): number {
  return link.message?.choice ?? 0
}

function isSameLife(a: Link, b: Link): boolean {
  return a.peer?.life === b.peer?.life
}
