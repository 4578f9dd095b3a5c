/**
 * Checks that replication never stops without a sign.
 *
 * - At rest, a connected peer has acknowledged each write, or the writer's `peers()` says why not.
 * - A connection does not outlive its session. The link then makes a new one.
 *
 * A session is *at rest* if its host has nothing more to send, and two later pings were answered.
 * So slow links, pauses and an early call of `faults` cause no violation.
 */
import { eventKind } from '../../../lib/protocol/kinds/event.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import { latest, momentOf } from '../../../lib/protocol/log/expire-time.js'
import type { Session } from '../../../lib/protocol/sync/session.js'
import type { SimHost } from '../../../addons/sim/host.js'
import type { SimLink } from '../../../addons/sim/link.js'
import type { Network } from '../../../addons/sim/network.js'
import { none, shortened, type Check, type Sparing } from '../../../addons/sim/checks/check.js'
import { isAwake } from './expiry.js'

const lookMs = 250

/** Tolerance for a delayed acknowledgement, and for the end of a stream. */
const slackMs = 1_000

/** A session waits for the echo of a ping after `pingAfter`. `moves` identifies its host's log. */
type Rest = { moves: number; pingAfter: number; echoes: number }

class StallCheck {
  readonly faults = new Set<string>()
  readonly #rests = new WeakMap<Session, Rest>()
  readonly #endedAt = new WeakMap<Session, number>()

  constructor(private readonly network: Network, private readonly spares: Sparing) {}

  inspect(): void {
    for (const link of this.network.links) {
      const { hosts: [first, second], sessions } = link
      if (sessions === null) continue
      this.#inspectEnd(link, first, ...sessions)
      this.#inspectEnd(link, second, sessions[1], sessions[0])
    }
  }

  #inspectEnd(link: SimLink, host: SimHost, session: Session, other: Session): void {
    if (!link.hosts.every(isAwake)) this.#endedAt.delete(session)
    else if (session.state !== 'open') this.#checkEnded(host, session)
    else if (this.#comesToRest(session, other)) this.#checkWrites(host, session)
  }

  #checkEnded(host: SimHost, session: Session): void {
    const now = this.network.clock.now()
    const endedAt = this.#endedAt.get(session) ?? now
    this.#endedAt.set(session, endedAt)
    if (now > endedAt + session.replica.limits.closeMs + slackMs) {
      this.faults.add(`the session of ${host.name} with ${session.name} has ended, but its connection stays open`)
    }
  }

  /** True once for each rest. The first echo shows that all has arrived, the second follows the answer. */
  #comesToRest(session: Session, other: Session): boolean {
    const { heartbeat, replica: { log: { moves } } } = session
    const [now, rest] = [this.network.clock.now(), this.#rests.get(session)]
    if (rest?.moves !== moves || isBusy(session) || other.sender.barrier?.hasFrames === true) {
      this.#rests.set(session, { moves, pingAfter: now, echoes: 0 })
      return false
    }
    if (heartbeat.echoedTo <= rest.pingAfter) return false
    rest.pingAfter = now + 2 * other.replica.limits.haveMs + slackMs
    rest.echoes += 1
    return rest.echoes === 2
  }

  #checkWrites(host: SimHost, session: Session): void {
    const { peer, replica: { own } } = session
    const { obstacle, silent } = host.core.peer(session)
    if (peer === null || obstacle !== undefined || silent) return
    own.series.after(peer.held(own)?.have ?? 0, (change) => {
      if (peer.covers(own, change.seq) || this.#isSkipped(host, change)) return true
      const { kind, text } = change.name
      this.faults.add(`${peer.host} does not acknowledge the ${kind} ${text} of ${host.name}, which sees no obstacle`)
      return false
    })
  }

  /** Hosts drop events and expired names at different times. */
  #isSkipped(host: SimHost, { author, expire, name: { kind, text, expiry } }: Change): boolean {
    return kind === eventKind || momentOf(latest(expire, expiry?.expire ?? null)) <= host.now ||
      this.spares({ author: author.id, kind, name: text })
  }
}

function isBusy({ serving, sends, sender: { backlog, barrier } }: Session): boolean {
  return !serving || barrier?.hasFrames === true || (sends && !(backlog.drained && backlog.heldBack.isEmpty))
}

/** Creates the check, which watches the network from now on. */
export function stalls(network: Network, spares: Sparing = none): Check {
  const check = new StallCheck(network, spares)
  const look = (): void => {
    check.inspect()
    network.clock.after(lookMs, look)
  }
  network.clock.after(lookMs, look)
  return { faults: () => shortened([...check.faults]) }
}
