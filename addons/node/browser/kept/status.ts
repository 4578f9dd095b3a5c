/**
 * Sums up the links and the journal of a kept node, for a user interface.
 */
import { GossipError, shown, type SessionError } from '../../../../lib/base/errors.js'
import { endedByPeer, stoppedAnswering } from '../../../../lib/base/connection-failures.js'
import { isLasting } from '../../../../lib/protocol/log/transient.js'
import { isDoubtful } from '../../../../lib/protocol/replica/acceptance.js'
import { holds, lastWrites, type Writes } from '../../../../lib/protocol/sync/holding.js'
import type { Obstacle } from '../../../../lib/protocol/sync/obstacle.js'
import type { Session } from '../../../../lib/protocol/sync/session.js'
import type { SmallNode } from '../small-node.js'
import type { Receipt } from './receipt.js'

/** The state of `keepNode`. While this tab has no node, the three flags are false. */
export type NodeStatus = {
  /** Whether a peer answers. */
  readonly connected: boolean
  /** Whether the node is connected, and in sync with all hosts that it dials. */
  readonly synced: boolean
  /** Whether a peer has confirmed all writes of this device, apart from presence. */
  readonly saved: boolean
  /** Why this tab has no node, why the node cannot store or connect, or why changes do not pass, as on a line that is too slow. */
  readonly error: SessionError | null
  /** Only while a journal of `openJournal` is converted: how many of its entries are done. */
  readonly converting?: { readonly done: number; readonly total: number }
}

export const withoutNode: NodeStatus = /* @__PURE__ */ Object.freeze({
  connected: false,
  synced: false,
  saved: false,
  error: null
})

/** The refusals of a store that has reached a quota. */
const lackOfSpace = ['room', 'share', 'elements', 'authors', 'unknown']

const checkClock = "Check this device's clock."
const seePeers = "See the store's peers()."

export function areEqual(one: NodeStatus, other: NodeStatus): boolean {
  return one.connected === other.connected && one.synced === other.synced && one.saved === other.saved &&
    one.error?.message === other.error?.message && one.converting?.done === other.converting?.done
}

export class NodeWatch {
  /** Why the last dial or link failed; null since a link has opened. */
  #linkError: SessionError | null = null
  #isReviewDue = false

  /**
   * @param onChange is called after each turn in which the state may have changed
   * @param isShown says whether the state has a subscriber, so that its errors need no warning
   */
  constructor(
    private readonly node: SmallNode,
    private readonly receipt: Receipt,
    private readonly onChange: () => void,
    isShown: () => boolean
  ) {
    const reviewSoon = (): void => this.#reviewSoon()
    const hasListeners = (event: string): boolean => ['refused', 'obstacle', 'unwritable'].includes(event) && isShown()
    node.core.attach({ notify: reviewSoon, acknowledge: reviewSoon, change: reviewSoon, hasListeners })
    node.on('connect', () => {
      this.#linkError = null
    })
    const backoff = (error: SessionError | null): void => {
      this.#linkError = error ?? endedByPeer({ peer: null })
      reviewSoon()
    }
    node.watch = { backoff, isShown }
  }

  /** @param loss tells of writes that an earlier node of this tab has lost */
  read(loss: GossipError | null): NodeStatus {
    const { core } = this.node
    const links = this.#links()
    const writes = this.#writes()
    const connected = links.length > 0
    return {
      connected,
      synced: connected && core.coherent,
      saved: loss === null && (isHeld(writes, links) ?? this.receipt.covers(writes)),
      error: core.replica.writer?.failure ?? loss ?? (connected ? hindranceOf(links) ?? this.node.stall : this.#whyUnconnected())
    }
  }

  #reviewSoon(): void {
    if (this.#isReviewDue) return
    this.#isReviewDue = true
    queueMicrotask(() => {
      this.#isReviewDue = false
      this.#keepReceipt()
      this.onChange()
    })
  }

  #keepReceipt(): void {
    const writes = this.#writes()
    const links = this.#links()
    if (isHeld(writes, links) === true) this.receipt.keep(writes)
    // The peer has lost what it had confirmed.
    else if (isHeld(this.receipt.writesOf([...writes.keys()]), links) === false) this.receipt.keep(new Map())
  }

  #links(): Session[] {
    return [...this.node.core.replica.sessions].filter(({ peer, heartbeat }) => peer !== null && !heartbeat.silent)
  }

  #writes(): Writes {
    const { log, own } = this.node.core.replica
    return lastWrites(log.livesOf(own.host), isLasting)
  }

  #whyUnconnected(): SessionError | null {
    const { stall, core } = this.node
    const isSilent = [...core.replica.sessions].some(({ peer }) => peer !== null)
    return isSilent ? stall ?? stoppedAnswering({ peer: null }) : this.#linkError ?? stall
  }
}

/** Whether a peer has the writes; null if none has sent its version vector yet. */
function isHeld(writes: Writes, links: Session[]): boolean | null {
  const serving = links.filter((link) => link.serving)
  if (serving.length === 0) return null
  return serving.some((link) => holds(link, writes, isLasting))
}

/** Says why waiting alone will not bring a link in sync. */
function hindranceOf(links: Session[]): GossipError | null {
  for (const { serving, obstacles: { current }, refusedByPeer, refusals } of links) {
    if (!serving) continue
    if (current === 'refused') return refusalError('the peer', refusedByPeer)
    if (current !== null) return obstacleError(current)
    if (isDoubtful(refusals.standing(), 'right')) return refusalError('this device', refusals.standing())
    // A third identity's refused change is no doubt. But the peer has accepted its stamp, so the clocks differ.
    if (refusals.all().some(({ code }) => code === 'skew')) return refusalError('this device', new Map([['skew', 1]]))
  }
  return null
}

function obstacleError(obstacle: Obstacle): GossipError {
  const say = (problem: string, remedy: string): GossipError =>
    new GossipError('ERR_RIGHT', `the peer ${problem}, so writes stay on this device. ${remedy}`)
  if (obstacle === 'unfollowed') return say('does not follow this identity', 'Ask its operator to follow it.')
  if (obstacle === 'expired') return say('takes new writes for expired', checkClock)
  return say(`has the obstacle ${shown(obstacle)}`, seePeers)
}

function refusalError(who: string, refused: ReadonlyMap<string, number>): GossipError {
  const codes = [...refused.keys()]
  const say = (code: 'ERR_FULL' | 'ERR_RIGHT', why: string, remedy: string): GossipError =>
    new GossipError(code, `${who} refuses changes ${why}; the sender keeps them. ${remedy}`, { cause: codes })
  if (codes.some((code) => lackOfSpace.includes(code)))
    return say('ERR_FULL', 'for lack of space', 'Free space there, or raise its limits.')
  if (codes.includes('skew')) return say('ERR_RIGHT', 'that are dated in its future', checkClock)
  return say('ERR_RIGHT', `as ${codes.map((code) => shown(code)).join(' and ')}`, seePeers)
}
