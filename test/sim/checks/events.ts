/**
 * Checks that each event is delivered once and in order, or is reported as a gap.
 *
 * At each host, delivered numbers and gaps must follow each other without a hole. At rest they must
 * reach the last event. Memory must stay bounded.
 *
 * The check covers the events that `Work` emits, which carry their author and number.
 */
import type { Bus } from '../../../lib/host/bus/bus.js'
import type { Gap } from '../../../lib/protocol/events/topic-readers.js'
import { startOf } from '../../../lib/protocol/log/author-age.js'
import type { Json } from '../../../lib/base/json.js'
import type { SimHost } from '../../../addons/sim/host.js'
import type { Network } from '../../../addons/sim/network.js'
import { shortened, replicaOf, groupsOf } from '../../../addons/sim/checks/check.js'
import type { Check } from '../../../addons/sim/checks/check.js'

export type EventBounds = {
  /**
   * Whether the limits are high enough for all events, so that any gap is a fault. Default false.
   */
  roomy?: boolean
}

const lookMs = 500

class DeliveryCheck {
  readonly faults = new Set<string>()
  /** For each life of a host: the last event number of each author, delivered or in a gap. */
  private readonly positions = new WeakMap<Bus, Map<string, number>>()

  constructor(private readonly roomy: boolean) {}

  onEvent(host: SimHost, args: readonly Json[]): void {
    const [author, number] = args
    if (typeof author !== 'string' || typeof number !== 'number') return
    this.advance(host, author, number, number, 'received')
  }

  onGap(host: SimHost, { author, from, to }: Gap): void {
    if (this.roomy) this.faults.add(`${host.name} reported a gap from ${from} to ${to} of ${author}, although all events fit`)
    this.advance(host, author, from, to, 'reported a gap at')
  }

  /** Checks that each host of a group at rest has reached the last event of every other host. */
  checkAtRest(group: readonly SimHost[]): void {
    for (const author of group) {
      const { own } = replicaOf(author.store)
      const last = author.store.core.replica.eventBuffer?.open('bus', 1).number ?? 0
      for (const host of group) {
        const known = this.positionsOf(host).get(own.id) ?? (this.isOlder(host, own.id) ? last : 0)
        if (host !== author && known !== last) {
          this.faults.add(`${author.name} emitted ${last} events, and ${host.name} received up to ${known}`)
        }
      }
    }
  }

  /** Checks the size of a host's event buffer. The number of events is checked only at rest. */
  checkBuffer(host: SimHost, isAtRest: boolean): void {
    const { eventBuffer, limits } = host.store.core.replica
    if (eventBuffer === null) return
    const { counted, max } = eventBuffer.open('bus', 1)
    if (isAtRest && counted > max) {
      this.faults.add(`${host.name} keeps ${counted} events, more than ${max}, although all were sent`)
    }
    if (eventBuffer.bytes > limits.bufferBytesMax) {
      this.faults.add(`${host.name} keeps more than ${limits.bufferBytesMax} bytes of events`)
    }
  }

  private advance(host: SimHost, author: string, from: number, to: number, what: string): void {
    const known = this.positionsOf(host)
    const before = known.get(author)
    const first = this.isOlder(host, author) ? from : 1
    const due = before === undefined ? first : before + 1
    if (from !== due) this.faults.add(`${host.name} ${what} event ${from} of ${author}, but event ${due} was next`)
    known.set(author, Math.max(to, before ?? 0))
  }

  /** Whether an author started before the host. The host then need not receive its first events. */
  private isOlder(host: SimHost, author: string): boolean {
    const known = replicaOf(host.store).log.author(author)
    return known === undefined || startOf(known) < startOf(replicaOf(host.store).own)
  }

  private positionsOf({ bus }: SimHost): Map<string, number> {
    const known = this.positions.get(bus) ?? new Map<string, number>()
    this.positions.set(bus, known)
    return known
  }
}

/** Creates the check, which watches the network from now on. */
export function events(network: Network, { roomy = false }: EventBounds = {}): Check {
  const check = new DeliveryCheck(roomy)
  network.watch({ hear: (host, _, args) => check.onEvent(host, args), gap: (host, gap) => check.onGap(host, gap) })
  const look = (): void => {
    for (const host of network.running) check.checkBuffer(host, false)
    network.clock.after(lookMs, look)
  }
  network.clock.after(lookMs, look)
  return {
    faults: () => {
      for (const group of groupsOf(network)) check.checkAtRest(group)
      for (const host of network.running) check.checkBuffer(host, true)
      return shortened([...check.faults])
    }
  }
}
