/**
 * Checks that no session sends a change back to the peer that it came from (an echo).
 *
 * Two peers may get a change from a third and send it to each other simultaneously. That is
 * allowed. So a change counts only if it arrived first over this connection, and over no other
 * since.
 *
 * A change may go back in five cases:
 * - Once for each request or audit message that asks for it (echo-requests.ts).
 * - With a later expiry of its name, because the peer may have dropped the name meanwhile.
 * - Once on each connection if it expires, because a catch-up sends such a value whole (lib/protocol/sync/backlog/resends.ts).
 * - Once more for each write that joins two uses of its value, because the peer may have dropped the earlier one.
 * - A marker that expires, because a host sends it to all peers once it has extended it (replica/sweep.ts).
 */
import { latest, momentOf } from '../../../lib/protocol/log/expire-time.js'
import type { Expire } from '../../../lib/protocol/log/expire-time.js'
import { isMarkerKind } from '../../../lib/protocol/log/marker-names.js'
import type { ChangeView } from '../../../lib/host/core/change-view.js'
import type { Store } from '../../../lib/host/store/store.js'
import type { SimHost } from '../../../addons/sim/host.js'
import type { SimLink } from '../../../addons/sim/link.js'
import type { Network } from '../../../addons/sim/network.js'
import { shortened, replicaOf, none } from '../../../addons/sim/checks/check.js'
import type { Check, Sparing } from '../../../addons/sim/checks/check.js'
import { EchoRequests, latestExpiryOf } from './echo-requests.js'
import { MessageReader, messagesIn } from '../../../addons/sim/adversaries/message-reader.js'
import type { WireChange } from '../../../addons/sim/adversaries/message-reader.js'

/**
 * The changes that one end of a link received over the current connection, with their expiry.
 *
 * `came` has all of them. `brought` has those that were new to the host.
 */
class LinkEnd {
  readonly came = new Map<string, Expire>()
  readonly brought = new Map<string, Expire>()
  /** How often each expiring change has gone back with its whole value. */
  readonly returned = new Map<string, number>()
  readonly requests = new EchoRequests()

  constructor(readonly connection: number, readonly reader: MessageReader) {}
}

class EchoCheck {
  readonly faults: string[] = []
  /** The changes that each store has accepted. */
  private readonly accepted = new WeakMap<Store, Set<string>>()
  /** For each store, how often two uses of a value were joined, by its name. */
  private readonly joins = new WeakMap<Store, Map<string, number>>()
  private readonly ends = new Map<SimLink, Map<SimHost, LinkEnd>>()

  constructor(
    private readonly network: Network,
    private readonly spares: Sparing
  ) {}

  onChunk(link: SimLink, to: SimHost, bytes: Uint8Array): void {
    const from = link.hosts[0] === to ? link.hosts[1] : link.hosts[0]
    const [here, there] = [this.endOf(link, to), this.endOf(link, from)]
    for (const message of messagesIn(bytes)) {
      // A paused host receives the request when it resumes.
      if ('w' in message) to.act(() => here.requests.noteAsk(message, (key) => here.reader.author(key)))
      if ('g' in message && !('t' in message)) {
        to.act(() => here.requests.noteAuditReceived(message, replicaOf(to.store).limits.skewMsMax, here.brought))
        there.requests.noteAuditSent(message, replicaOf(from.store).limits.skewMsMax, there.brought)
      }
      for (const change of here.reader.changes(message)) {
        this.checkChange(there, change, from, to)
        here.came.set(keyOf(change), latestExpiryOf(change.expire))
      }
    }
  }

  /**
   * Records which link delivered a change that `host` accepted.
   *
   * A change that the host already had does not count: the host may have sent it earlier. A later
   * delivery by another peer replaces the record.
   */
  onChange(host: SimHost, change: ChangeView, from: string | null): void {
    if (!this.joins.has(host.store)) this.joins.set(host.store, countJoins(host.store))
    const key = keyOf(change)
    const had = this.accepted.get(host.store) ?? new Set<string>()
    this.accepted.set(host.store, had)
    for (const link of this.network.links) {
      if (!link.hosts.includes(host)) continue
      const { came, brought } = this.endOf(link, host)
      const expire = came.get(key)
      const isNew = expire !== undefined && link.hosts.some(({ name }) => name === from) && (!had.has(key) || brought.has(key))
      if (isNew) brought.set(key, expire)
      else brought.delete(key)
    }
    had.add(key)
  }

  private checkChange(end: LinkEnd, change: WireChange, from: SimHost, to: SimHost): void {
    const expire = end.brought.get(keyOf(change))
    if (expire === undefined || this.spares(change) || (expire !== null && isMarkerKind(change.kind))) return
    if (hasLaterExpiry(expire, change, from) || end.requests.consume(change)) return
    const returns = end.returned.get(keyOf(change)) ?? 0
    end.returned.set(keyOf(change), returns + 1)
    if (latestExpiryOf(change.expire) !== null && returns <= (this.joins.get(from.store)?.get(change.name) ?? 0)) return
    this.faults.push(`${from.name} sent seq ${change.seq} of ${change.author} back to ${to.name}, from which it came`)
  }

  private endOf(link: SimLink, host: SimHost): LinkEnd {
    const ends = this.ends.get(link) ?? new Map<SimHost, LinkEnd>()
    this.ends.set(link, ends)
    const known = ends.get(host)
    if (known?.connection === link.connections) return known
    const other = [...ends.values()].find(({ connection }) => connection === link.connections)
    const made = new LinkEnd(link.connections, new MessageReader(other?.reader))
    ends.set(host, made)
    return made
  }
}

/**
 * Whether a change goes back with a later expiry, late enough that the peer may have dropped it.
 */
function hasLaterExpiry(expire: Expire, change: WireChange, { now, store }: SimHost): boolean {
  const known = latestExpiryOf(change.expire)
  const isOld = expire === null || now >= momentOf(expire) + replicaOf(store).limits.graceMs
  return isOld && known !== expire && latest(known, expire) === known
}

/** Counts from now on, by name, how often a store joins two uses. */
function countJoins(store: Store): Map<string, number> {
  const [joins, { lifetimes }] = [new Map<string, number>(), replicaOf(store)]
  const { onJoined } = lifetimes
  lifetimes.onJoined = (change) => {
    joins.set(change.name.text, (joins.get(change.name.text) ?? 0) + 1)
    onJoined?.(change)
  }
  return joins
}

function keyOf({ author, seq }: { author: string; seq: number }): string {
  return `${author} ${seq}`
}

/** Creates the check, which watches the network from now on. */
export function echoes(network: Network, spares: Sparing = none): Check {
  const all = new EchoCheck(network, spares)
  network.watch({
    chunk: (link, to, bytes) => all.onChunk(link, to, bytes),
    change: (host, change, from) => all.onChange(host, change, from)
  })
  return { faults: () => shortened(all.faults) }
}
