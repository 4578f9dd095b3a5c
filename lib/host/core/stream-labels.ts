/**
 * Tracks the hosts that are expected because their stream had an `id` or a `host`.
 *
 * An id names one connection across reconnects, so it stands for the host that has last connected
 * under it. A host that no id stands for any more is *replaced*.
 */
import { LazyMap } from '../../base/lazy.js'

/** A host keeps only its latest ids, because some servers label each connection with its port. */
const idsMax = 8

/** With `isPermanent`, the host is also expected for a reason that no other host can replace. */
type Labels = { ids: string[]; isPermanent: boolean }

export class StreamLabels {
  readonly #byHost = new LazyMap<string, Labels>()
  readonly #hostById = new LazyMap<string, string>()

  has(host: string): boolean {
    return this.#byHost.has(host)
  }

  isReplaced(host: string): boolean {
    const labels = this.#byHost.get(host)
    return labels?.ids.length === 0 && !labels.isPermanent
  }

  /** Notes a stream to a host. Returns the other host that its `id` has stood for until now, if any. */
  add(host: string, id: string | null, isPermanent: boolean): string | undefined {
    const labels = this.#byHost.get(host) ?? { ids: [], isPermanent }
    this.#byHost.set(host, labels)
    labels.isPermanent ||= isPermanent || id === null
    if (id === null) return undefined
    const former = this.#release(id)
    this.#hostById.set(id, host)
    if (labels.ids.push(id) > idsMax) this.#release(labels.ids[0] as string)
    return former === host ? undefined : former
  }

  /** Call when a host is expected for another reason too. */
  makePermanent(host: string): void {
    const labels = this.#byHost.get(host)
    if (labels !== undefined) labels.isPermanent = true
  }

  delete(host: string): void {
    for (const id of this.#byHost.get(host)?.ids ?? []) this.#hostById.delete(id)
    this.#byHost.delete(host)
  }

  /** Takes an id from its host, and returns that host. */
  #release(id: string): string | undefined {
    const host = this.#hostById.get(id)
    const labels = this.#byHost.get(host ?? '')
    if (labels !== undefined) labels.ids = labels.ids.filter((one) => one !== id)
    this.#hostById.delete(id)
    return host
  }
}
