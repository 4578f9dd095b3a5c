/**
 * Logs whose writes do not arrive although the hosts are connected: this host's at a peer, or a
 * peer's here, because this host refuses them or does not follow the peer.
 */
import { BoundedMap } from '../../lib/base/bounded-map.js'
import { authorsOf, isSigned, unfollowedPeers } from '../../lib/host/core/inspect.js'
import type { PeerView } from '../../lib/host/core/peer-view.js'
import type { GossipNode } from '../../addons/node/node.js'
import { identityIn, type Identity } from '../../lib/protocol/signed/identity.js'
import { followFileMs, reasonsMax, steadyMs } from '../common/limits.js'
import { refusalsOf } from '../common/refusal-advice.js'

/** Keys are free, so strangers could fill the log. It gets at most this many lines in `spanMs`. */
export const obstacleLinesMax = 100
const spanMs = 3_600_000

type Say = (event: string, more: object, text: string) => void

export class ObstacleLog {
  /** The lines that were logged, by event and subject. */
  readonly #logged = new BoundedMap<string, true>(reasonsMax)
  /** The hosts with a refusal since the last review. */
  readonly #refusing = new Set<string>()
  #lines = 0
  #spanEndsAt = 0
  #timer: NodeJS.Timeout | null = null

  constructor(
    private readonly node: GossipNode,
    private readonly isBlocked: (identity: Identity) => boolean,
    private readonly say: Say
  ) {}

  start(): void {
    for (const event of ['connect', 'obstacle'] as const) this.node.store.on(event, () => this.#review())
    this.node.store.on('refused', ({ peer }) => {
      this.#refusing.add(peer.host)
      this.#review()
    })
    // These events miss this host's first write, and the block of a connected identity.
    if (isSigned(this.node.core)) setInterval(() => this.#review(), followFileMs).unref()
  }

  /** Logs what is new, after a delay that hides short-lived states. */
  #review(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = null
      for (const host of unfollowedPeers(this.node.core)) this.#logWaiting(host)
      // `HostLog` reports the refusals that keep this host incoherent.
      for (const { host } of this.node.store.doubts()) this.#refusing.delete(host)
      for (const peer of this.node.store.peers()) this.#logObstacle(peer)
      this.#refusing.clear()
    }, steadyMs).unref()
  }

  #logWaiting(host: string): void {
    const identity = identityIn(host)
    const text = this.isBlocked(identity)
      ? `${identity} is connected but blocked, so its writes are not kept`
      : `${identity} is connected but not followed, so its writes are not kept. To keep them, follow it in the follow file`
    this.#once('unfollowed', identity, { host, identity }, text)
  }

  /** Other lines report a failing or restored journal. The other obstacles are configured. */
  #logObstacle(peer: PeerView): void {
    const { host, obstacle } = peer
    for (const why of this.#refusing.has(host) ? refusalsOf(this.node.host, peer) : [])
      this.#once('refusal', why, { host, why }, why)
    const say = (why: string): void => this.#once('obstacle', `${host} ${obstacle}`, { host, obstacle }, `${host} ${why}`)
    // Most members do not follow their pub, which matters only if the pub writes.
    if (obstacle === 'unfollowed' && hasWritten(this.node))
      say('does not follow this host, so it does not get what is written here')
    if (obstacle === 'expired') say('drops writes of this host as already expired: check the clocks of both hosts')
  }

  #once(event: string, subject: string, more: object, text: string): void {
    if (this.#logged.has(`${event} ${subject}`)) return
    const now = performance.now()
    if (now >= this.#spanEndsAt) [this.#lines, this.#spanEndsAt] = [0, now + spanMs]
    this.#lines += 1
    if (this.#lines <= obstacleLinesMax) {
      this.#logged.set(`${event} ${subject}`, true)
      this.say(event, more, text)
    } else if (this.#lines === obstacleLinesMax + 1) {
      this.say(
        'obstacles',
        {},
        'more hosts have such problems; they are not logged for up to an hour, but the status page shows them'
      )
    }
  }
}

function hasWritten({ core }: GossipNode): boolean {
  return authorsOf(core).own.told > 0
}
