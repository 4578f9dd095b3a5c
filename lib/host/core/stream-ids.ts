/**
 * Tracks the hosts that are expected because their stream had an `id` or a `host`.
 *
 * An id names one connection across reconnects. It stands for the hosts that are connected under it,
 * or else for the one that has left last. A host that no id stands for any more is *replaced*.
 *
 * Two mistakes bring one warning each: one id for several peers, and a new id for each visitor.
 */
import { shown } from '../../base/errors.js'
import { LazyMap, LazySet } from '../../base/lazy.js'
import { warn } from '../../base/warn.js'
import type { Session } from '../../protocol/sync/session.js'

/** So many absent hosts with ids are a server's visitors, and no fleet. */
const visitorsMin = 10_000

/** A host keeps only its latest ids, because some servers name each connection after its port. */
const idsMax = 8

/** With `isPermanent`, the host is also expected for a reason that no other host can replace. */
type Entry = { readonly ids: Set<string>; isPermanent: boolean }

/** With `isAway`, there is one host, which has no stream with this id any more. */
type Holders = { readonly hosts: Set<string>; isAway: boolean }

export class StreamIds {
  readonly #byHost = new LazyMap<string, Entry>()
  readonly #byId = new LazyMap<string, Holders>()
  /** The absent hosts that are expected only through ids; null after the warning about them. */
  #absent: LazySet<string> | null = new LazySet()
  #hasWarnedOfSharing = false

  has(host: string): boolean {
    return this.#byHost.has(host)
  }

  hasId(id: string): boolean {
    return this.#byId.has(id)
  }

  isReplaceable(host: string): boolean {
    return this.#byHost.get(host)?.isPermanent === false
  }

  isReplaced(host: string): boolean {
    const entry = this.#byHost.get(host)
    return entry?.ids.size === 0 && !entry.isPermanent
  }

  /** Notes a stream to a host. Returns the other host that has thereby lost this `id`, if any. */
  add(host: string, id: string | null, isPermanent: boolean): string | undefined {
    if (id !== null && !this.has(host) && !this.hasId(id)) this.#warnIfVisitor(id)
    const entry = this.#byHost.get(host) ?? { ids: new Set(), isPermanent }
    this.#byHost.set(host, entry)
    entry.isPermanent ||= isPermanent || id === null
    if (id === null) return undefined
    const before = this.#byId.get(id)
    const [former] = before?.isAway === true ? before.hosts : []
    if (former !== undefined) this.#release(former, id)
    this.#byId.set(id, { hosts: (before?.hosts ?? new Set<string>()).add(host), isAway: false })
    const [oldest = id] = entry.ids.add(id)
    if (entry.ids.size > idsMax) this.#release(host, oldest)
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
    const entry = this.#byHost.get(host)
    if (entry !== undefined) entry.isPermanent = true
  }

  delete(host: string): void {
    for (const id of this.#byHost.get(host)?.ids ?? []) this.#release(host, id)
    this.#byHost.delete(host)
    this.#absent?.delete(host)
  }

  setAbsent(host: string, isAbsent: boolean): void {
    if (isAbsent) this.#absent?.add(host)
    else this.#absent?.delete(host)
  }

  /**
   * Call with the last session of a replaced host. Warns if it was no predecessor, but a second peer.
   * A predecessor says goodbye, or answers beside its successor for less than `timeoutMs`.
   */
  warnIfShared({ name, byeCode, heartbeat, options: { id }, replica: { limits, own, sessions } }: Session): void {
    const isBeside = ({ heardAt, steadyAt }: Session['heartbeat']): boolean =>
      Math.min(heardAt, heartbeat.heardAt) - Math.max(steadyAt, heartbeat.steadyAt) >= limits.timeoutMs
    if (this.#hasWarnedOfSharing || id === null || byeCode === 'close' || !isBeside(heartbeat)) return
    const other = [...this.#byId.get(id)?.hosts ?? []].find((host) => sessions.with(host).some((one) => isBeside(one.heartbeat)))
    if (other === undefined) return
    this.#hasWarnedOfSharing = true
    warn(
      `"${own.host}" no longer waits for peer ${shown(name)}, which was cut off, ` +
        `because peer ${shown(other)} has the same stream id ${shown(id)}. ` +
        'Give each peer its own id, or name them in `expect`. For visitors, pass `expected: false`.'
    )
  }

  /** Only a newcomer brings this warning, so a large fleet may disconnect all at once. */
  #warnIfVisitor(id: string): void {
    if (this.#absent === null || this.#absent.size + 1 < visitorsMin) return
    this.#absent = null
    warn(
      `${visitorsMin} peers are kept in memory, and awaited after they have left, because their streams had ids ` +
        `such as ${shown(id)}. For a server's visitors, pass no id to createStream, or add \`expected: false\`.`
    )
  }

  #release(host: string, id: string): void {
    const hosts = this.#byId.get(id)?.hosts
    this.#byHost.get(host)?.ids.delete(id)
    hosts?.delete(host)
    if (hosts?.size === 0) this.#byId.delete(id)
  }
}
