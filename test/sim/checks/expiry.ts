/**
 * Checks that names expire on time and stay expired.
 *
 * - No name reads as live after its expiry, by the reader's clock.
 * - No host keeps a name much longer than the name can be extended.
 * - No earlier change brings a dropped name back.
 *
 * The check watches every change, and inspects all names periodically.
 */
import { latest, momentOf } from '../../../lib/protocol/log/expire-time.js'
import type { Expire } from '../../../lib/protocol/log/expire-time.js'
import { viewOf, type ChangeView } from '../../../lib/host/core/change-view.js'
import type { Store } from '../../../lib/host/store/store.js'
import type { SimHost } from '../../../addons/sim/host.js'
import type { Network } from '../../../addons/sim/network.js'
import { shortened, replicaOf, none } from '../../../addons/sim/checks/check.js'
import type { Check, Sparing } from '../../../addons/sim/checks/check.js'

/** The interval between inspections. */
const lookMs = 500
/** How late a sweep may be. After a clock jumps ahead, the sweep may be later by that jump. */
const lateMs = 200

/**
 * A name's latest replicated expiry since its last creation, and how often it was created again.
 */
type SharedExpiry = { until: Expire; generation: number }

/** An expiry that only its author knows yet. It is lost if that host loses its state. */
type LocalExpiry = { until: Expire; by: SimHost; store: Store }

/** A store's view of a name: its `id`, and whether the store has received an expiry for it. */
type NameView = { id: number | null; generation: number; mortal: boolean }

class ExpiryCheck {
  readonly faults = new Set<string>()
  private readonly shared = new Map<string, SharedExpiry>()
  private readonly local = new Map<string, Map<string, LocalExpiry>>()
  private readonly written = new Map<string, number>()
  private readonly held = new WeakMap<object, Map<string, NameView>>()

  constructor(
    private readonly network: Network,
    private readonly spares: Sparing
  ) {}

  onChange(host: SimHost, change: ChangeView, from: string | null): void {
    const key = JSON.stringify([change.kind, change.name])
    if (from === null) this.write(host, change, key)
    const known = this.heldBy(host)
    const before = known.get(key)
    const name = replicaOf(host.store).log.names.find(change.kind, change.name)
    const id = name?.id ?? null
    if (from !== null) this.markShared(host, key, name?.expiry?.expire ?? null)
    const { generation } = this.sharedOf(key)
    const mortal = change.expire !== null || (before?.id === id && before?.mortal === true)
    known.set(key, { id, generation, mortal })
    if (from !== null && before !== undefined && before.id !== id) this.checkRevival(host, change, key, before)
  }

  /** Watches for the repeated adds of a host's present life. They can set an expiry, but the store reports no change for them. */
  watchRepeats(host: SimHost): void {
    const { replica } = host.core
    host.core.attach({
      change: (change) => {
        if (change.from !== 0 || replica.repeats.originOf(change) === undefined) return
        this.write(host, viewOf(replica, change), JSON.stringify([change.name.kind, change.name.text]))
      }
    })
  }

  inspect(): void {
    for (const host of this.network.running) {
      for (const { kind, name } of host.store.names()) {
        if (!this.spares({ author: '', kind, name })) this.checkLive(host, kind, name)
      }
      this.checkDropped(host)
    }
  }

  /** Records a local write. If the name is old enough to be dropped, a new generation starts. */
  private write(host: SimHost, { author, seq, expire }: ChangeView, key: string): void {
    const until = expire === 'never' ? 0 : expire
    const { until: sharedUntil, generation } = this.sharedOf(key)
    const isRecreated = host.now >= momentOf(this.untilOf(key)) + this.keptMs(host)
    const local = this.local.get(key) ?? new Map<string, LocalExpiry>()
    this.local.set(key, local.set(`${author} ${seq}`, { until, by: host, store: host.store }))
    this.shared.set(key, isRecreated ? { until: null, generation: generation + 1 } : { until: sharedUntil, generation })
    this.written.set(`${author} ${seq}`, this.sharedOf(key).generation)
  }

  /**
   * Marks the expiries up to `known` as replicated, because a host other than the author knows
   * them.
   *
   * An expiry arrives with the change that set it, or with any change of the name, even a
   * duplicate.
   */
  private markShared({ store }: SimHost, key: string, known: Expire): void {
    const local = this.local.get(key) ?? new Map<string, LocalExpiry>()
    for (const [change, { until, store: by }] of local) {
      if (by === store || latest(until, known) !== known) continue
      const shared = this.sharedOf(key)
      this.shared.set(key, { until: latest(shared.until, until), generation: shared.generation })
      local.delete(change)
    }
  }

  private sharedOf(key: string): SharedExpiry {
    return this.shared.get(key) ?? { until: null, generation: 0 }
  }

  /** Returns the latest expiry of a name that any host or journal knows. */
  private untilOf(key: string): Expire {
    const local = [...(this.local.get(key)?.values() ?? [])]
      .filter(({ by, store }) => (by.running && by.store === store) || by.shelf !== null)
    return local.reduce<Expire>((until, one) => latest(until, one.until), this.sharedOf(key).until)
  }

  /** Checks a dropped name that exists again. Only a change written since may have created it. */
  private checkRevival(host: SimHost, { author, seq, kind, name }: ChangeView, key: string, before: NameView): void {
    const made = this.written.get(`${author} ${seq}`)
    const over = this.sharedOf(key).generation > before.generation || host.now >= momentOf(this.untilOf(key)) + this.keptMs(host)
    if (made === undefined || !over || made > before.generation || this.spares({ author, kind, name })) return
    this.faults.add(`${host.name} dropped ${kind} ${name}, and it came back by seq ${seq} of ${author}, an older write`)
  }

  private checkLive(host: SimHost, kind: string, name: string): void {
    const key = JSON.stringify([kind, name])
    this.markShared(host, key, replicaOf(host.store).log.names.find(kind, name)?.expiry?.expire ?? null)
    const pastMs = host.now - momentOf(this.untilOf(key))
    if (pastMs < 0 || this.heldBy(host).get(key)?.mortal !== true) return
    this.faults.add(`${kind} ${name} has expired, but reads as live at ${host.name}`)
  }

  private checkDropped(host: SimHost): void {
    for (const name of replicaOf(host.store).log.names) {
      const { kind, text, expiry, size } = name
      if (size === 0 || this.spares({ author: '', kind, name: text })) continue
      const lateFor = host.now - momentOf(expiry?.expire ?? null) - this.keptMs(host)
      const { limits } = replicaOf(host.store)
      if (lateFor > lateMs + 2 * limits.skewMsMax && isAwake(host)) {
        this.faults.add(`${host.name} still holds ${kind} ${text}, long after its expiry`)
      }
    }
  }

  private heldBy({ store }: SimHost): Map<string, NameView> {
    const known = this.held.get(store) ?? new Map<string, NameView>()
    this.held.set(store, known)
    return known
  }

  private keptMs({ store }: SimHost): number {
    const { graceMs, skewMsMax } = replicaOf(store).limits
    return 2 * graceMs + skewMsMax
  }
}

/** Creates the check, which watches the network from now on. */
export function ends(network: Network, spares: Sparing = none): Check {
  const check = new ExpiryCheck(network, spares)
  for (const host of network.hosts) check.watchRepeats(host)
  network.watch({ start: (host) => check.watchRepeats(host), change: (host, change, from) => check.onChange(host, change, from) })
  const look = (): void => {
    check.inspect()
    network.clock.after(lookMs, look)
  }
  network.clock.after(lookMs, look)
  return {
    faults: () => {
      check.inspect()
      return shortened([...check.faults])
    }
  }
}

/** Whether a host is neither paused nor crashed. */
export function isAwake(host: SimHost): boolean {
  let awake = false
  host.act(() => {
    awake = true
  })
  return awake
}
