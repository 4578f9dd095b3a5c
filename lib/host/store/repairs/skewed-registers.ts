/**
 * Rewrites registers that peers refuse because this host's clock was ahead when it wrote them.
 *
 * Otherwise peers would accept such a register hours later, when their clocks reach its timestamp.
 * It would replace newer values, and no host would be coherent until then.
 *
 * The repair starts once the local clock is corrected: this host's own timestamp is then in the
 * future. The register is written again with a current timestamp. If another host has written to it
 * in the meantime, that host's value wins, unless it is older than an overwritten one.
 *
 * The marker of a deletion and the entry of an expiring kind have stamps too. These are retracted.
 */
import type { Core } from '../../core/core.js'
import type { CoreSubscriber } from '../../core/subscriber.js'
import { restMs } from '../../core/sweeper.js'
import type { Replica } from '../../../protocol/replica/replica.js'
import type { Stamp } from '../../../protocol/kinds/hybrid-clock.js'
import type { Kind } from '../../../protocol/kinds/kind.js'
import type { Change } from '../../../protocol/log/change.js'
import type { Name } from '../../../protocol/log/names.js'
import { latest } from '../../../protocol/log/expire-time.js'
import { highestStamp, registers, RegisterWrite, type RegisterKind } from '../../../protocol/kinds/register.js'
import type { Json } from '../../../base/json.js'
import type { StoreKind } from '../added-kinds.js'
import { FutureStamps } from './future-stamps.js'
import { register as plain, type Register, type RegisterOptions } from '../handles/register.js'

/** The pause between two scans of all names, while peers refuse registers of this host. */
const scanMs = 45_000

/** The names that are scanned in one turn. */
const namesPerTurn = 1_000

/** Creates the reader that rewrites a host's registers. */
export function skewedRegisters(core: Core): CoreSubscriber {
  const { replica, time } = core
  replica.stampWatcher ??= new FutureStamps(core)
  /**
   * Cancels the next step; null if none is scheduled. `close` leaves it set, so that no more steps
   * start.
   */
  let cancel: (() => void) | null = null

  /** Schedules the next step, which runs only while peers refuse registers. */
  const schedule = (ms: number, steps: Iterator<number, never>): void => {
    cancel = time.after(ms, () => {
      cancel = null
      if ([...replica.sessions].some(({ refusedByPeer }) => refusedByPeer.has('skew'))) schedule(steps.next().value, steps)
    }, true)
  }
  return {
    notify: (event: string, ..._: unknown[]) => {
      if (event === 'refused' && cancel === null) schedule(0, repair(replica))
    },
    close: () => {
      cancel?.()
      cancel = () => {}
    }
  }
}

/**
 * Scans all names repeatedly, and rewrites this host's registers that are ahead of its clock. Each
 * step yields the pause that follows it.
 */
function* repair(replica: Replica): Generator<number, never> {
  const kind = replica.kind(registers.kind) as RegisterKind
  for (;;) {
    let dropped = 0
    let scanned = 0
    for (const name of replica.log.names) {
      // A register's new stamp exceeds that of its marker, so the marker comes first.
      dropped += retract(replica, name.markers ?? name)
      if (name.kind === kind.kind) dropped += rewrite(replica, kind, name)
      scanned += 1
      if (scanned % namesPerTurn === 0) yield restMs
    }
    // This host cannot overwrite the changes of its earlier lives, so it dropped them. Peers still
    // remember refusing them, and forget that only when they reconnect.
    if (dropped > 0) replica.sessions.close()
    yield scanMs
  }
}

/** The cells of all this host's lives whose stamps are too far ahead. */
function cellsAhead({ own, clock }: Replica, kind: Kind, name: Name): Change[] {
  return name.cells().filter(({ author, body }) =>
    author.host === own.host && (kind.aheadMs?.(body, clock(), name.text) ?? 0) > 0
  )
}

/** Like `rewrite`, for a kind that has a `retraction`. */
function retract(replica: Replica, name: Name): number {
  const kind = replica.kind(name.kind)
  if (kind.retraction === undefined) return 0
  const ahead = cellsAhead(replica, kind, name)
  if (ahead.length === 0) return 0
  const expire = ahead.map((change) => change.expire).reduce(latest)
  const earlier = ahead.filter(({ author }) => author !== replica.own)
  for (const change of earlier) replica.clockSetback.takeOver(replica, change)
  replica.write(kind, name.text, '', expire, kind.retraction(replica.clock()))
  return earlier.length
}

/** Rewrites a register if this host's cells are ahead. Returns how many cells of earlier lives it dropped. */
function rewrite(replica: Replica, kind: RegisterKind, name: Name): number {
  const { own, nameRules } = replica
  const now = replica.clock()
  const ahead = cellsAhead(replica, kind, name)
  if (ahead.length === 0) return 0
  const text = kind.latest(nameRules.ours(name))
  const rival = rivalStamp(name, ahead, own.host)
  const beaten = (replica.stampWatcher as FutureStamps).beaten.take(name.text, highestStamp(ahead))
  // Dropping a name's last change would lose its expiry.
  const expire = ahead.reduce((until, change) => latest(until, change.expire), name.expiry?.expire ?? null)
  const earlier = ahead.filter(({ author }) => author !== own)
  for (const change of earlier) replica.clockSetback.takeOver(replica, change)
  // The value loses against a newer one. In a signed store, it must still replace its identity's older ones.
  const stamp = rival === 0 ? kind.issue(name, own, now) : Math.min(rival - 1, kind.stamps.issue(now, 0))
  // Hosts that accepted this host's stamp have dropped that write for good, so it is written again.
  const body = beaten !== undefined && beaten.stamp >= rival
    ? new RegisterWrite(beaten.stamp + 1, beaten.text)
    : new RegisterWrite(stamp, text)
  replica.write(kind, name.text, '', expire, body)
  return earlier.length
}

/**
 * The stamp of the latest write besides the cells `ahead`; 0 if their writer may have seen it.
 *
 * A journal does not keep the order of arrival, so a restored cell counts as seen, unless its
 * stamp is higher.
 */
function rivalStamp(name: Name, ahead: Change[], host: string): Stamp {
  const others = name.cells().filter(({ author }) => ahead.every((one) => one.author !== author))
  const seen = others.filter(({ author, from, arrival }) =>
    author.host === host || from === 0 || ahead.some((one) => arrival < one.arrival)
  )
  const stamp = highestStamp(others)
  return stamp > Math.min(highestStamp(seen), highestStamp(ahead)) ? stamp : 0
}

/** Registers with this repair. Stores of the main entry have them built in: `store.register(name)`. */
export const register: StoreKind<Register, RegisterOptions<Json>> = {
  ...plain,
  open: (store, kind) => ({ ...plain.open(store, kind), subscriber: skewedRegisters(store.core) })
}
