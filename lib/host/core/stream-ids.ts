/**
 * Tracks the hosts that are expected because their stream had an `id` or a `host`.
 *
 * An id names one connection across reconnects. It stands for the hosts that are connected under it,
 * or else for the one that has left last. A host that no id stands for any more is *replaced*.
 */
import { LazyMap } from '../../base/lazy.js'

/** A host keeps only its latest ids, because some servers label each connection with its port. */
const idsMax = 8

/** With `isPermanent`, the host is also expected for a reason that no other host can replace. */
type Labels = { readonly ids: Set<string>; isPermanent: boolean }

/** With `isAway`, there is one host, which has no stream with this id any more. */
type Holders = { readonly hosts: Set<string>; isAway: boolean }

export class StreamIds {
  readonly #byHost = new LazyMap<string, Labels>()
  readonly #byId = new LazyMap<string, Holders>()

  has(host: string): boolean {
    return this.#byHost.has(host)
  }

  isReplaced(host: string): boolean {
    const labels = this.#byHost.get(host)
    return labels?.ids.size === 0 && !labels.isPermanent
  }

  /** Notes a stream to a host. Returns the other host that has thereby lost this `id`, if any. */
  add(host: string, id: string | null, isPermanent: boolean): string | undefined {
    const labels = this.#byHost.get(host) ?? { ids: new Set(), isPermanent }
    this.#byHost.set(host, labels)
    labels.isPermanent ||= isPermanent || id === null
    if (id === null) return undefined
    const before = this.#byId.get(id)
    const [former] = before?.isAway === true ? before.hosts : []
    if (former !== undefined) this.#release(former, id)
    this.#byId.set(id, { hosts: (before?.hosts ?? new Set<string>()).add(host), isAway: false })
    const [oldest = id] = labels.ids.add(id)
    if (labels.ids.size > idsMax) this.#release(host, oldest)
    return former === host ? undefined : former
  }

  /** Call when a host's last stream with this `id` has ended. */
  ended(host: string, id: string): void {
    const holders = this.#byId.get(id)
    if (holders?.hosts.has(host) !== true) return
    if (holders.hosts.size > 1) this.#release(host, id)
    else holders.isAway = true
  }

  /** Call when a host is expected for another reason too. */
  makePermanent(host: string): void {
    const labels = this.#byHost.get(host)
    if (labels !== undefined) labels.isPermanent = true
  }

  delete(host: string): void {
    for (const id of this.#byHost.get(host)?.ids ?? []) this.#release(host, id)
    this.#byHost.delete(host)
  }

  #release(host: string, id: string): void {
    const hosts = this.#byId.get(id)?.hosts
    this.#byHost.get(host)?.ids.delete(id)
    hosts?.delete(host)
    if (hosts?.size === 0) this.#byId.delete(id)
  }
}
