/**
 * Sums up for the log the bus events that never arrived, or were dropped before delivery.
 *
 * A burst produces one line, and later lines are at least ten minutes apart. The metrics count
 * every event.
 */
import type { Time } from '../../lib/base/time.js'
import type { BusStream } from '../../lib/host/bus/stream.js'
import type { GossipNode } from '../../addons/node/node.js'
import { lossMs, steadyMs } from '../common/limits.js'

/** A number of lost events, and the hosts that emitted them. */
export type Loss = { events: number; hosts: string[] }

/** Accumulates losses until the next log line is due. */
class LossSum {
  private events = 0
  private readonly hosts = new Set<string>()
  private cancelTimer: (() => void) | null = null
  private reportedAt = -Infinity

  constructor(private readonly time: Time, private readonly report: (loss: Loss) => void) {}

  add(events: number, host: string): void {
    this.events += events
    this.hosts.add(host)
    const waitMs = Math.max(steadyMs, this.reportedAt + lossMs - this.time.now())
    this.cancelTimer ??= this.time.after(waitMs, () => this.flush(), true)
  }

  flush(): void {
    this.cancelTimer?.()
    this.cancelTimer = null
    if (this.events === 0) return
    this.reportedAt = this.time.now()
    this.report({ events: this.events, hosts: [...this.hosts] })
    this.events = 0
    this.hosts.clear()
  }
}

export class LostBusEvents {
  private readonly sums: LossSum[]

  constructor(node: GossipNode, stream: BusStream, missed: (loss: Loss) => void, dropped: (loss: Loss) => void) {
    const [gaps, drops] = [new LossSum(node.core.time, missed), new LossSum(node.core.time, dropped)]
    this.sums = [gaps, drops]
    stream.on('gap', ({ host, from, to }) => gaps.add(to - from + 1, host))
    // Before the first connection, no other host can miss a dropped event.
    node.once('connect', () => void stream.on('drop', (_, host) => drops.add(1, host)))
  }

  /** Reports the pending losses now. */
  flush(): void {
    for (const sum of this.sums) sum.flush()
  }
}
