/**
 * Rewrites registers that peers refuse because this host's clock was ahead when it wrote them.
 *
 * Otherwise peers would accept such a register hours later, when their clocks reach its timestamp.
 * It would replace newer values, and no host would be coherent until then.
 *
 * The repair starts once the local clock is corrected: this host's own timestamp is then in the
 * future. The register is written again with a current timestamp. If another host has written to it
 * in the meantime, that host's value wins.
 */
import type { Core } from '../../core/core.js'
import type { CoreSubscriber } from '../../core/subscriber.js'
import { restMs } from '../../core/sweeper.js'
import type { Replica } from '../../../protocol/replica/replica.js'
import { registers, Written, type RegisterKind } from '../../../protocol/kinds/register.js'
import type { Json } from '../../../base/json.js'
import type { StoreKind } from '../added-kinds.js'
import { register as plain, type Register, type RegisterOptions } from './register.js'

/** The pause between two scans of all names, while peers refuse registers of this host. */
const scanMs = 45_000

/** The names that are scanned in one turn. */
const namesPerTurn = 1_000

/** Creates the reader that rewrites a host's registers. The caller must attach it to the core. */
export function skewedRegisters(core: Core): CoreSubscriber {
  const { replica, time } = core
  /**
   * Cancels the next step; null if none is scheduled. `close` leaves it set, so that no more steps
   * start.
   */
  let cancel: (() => void) | null = null

  /** Schedules the next step, which runs only while peers refuse registers. */
  const schedule = (ms: number, steps: Iterator<number, never>): void => {
    cancel = time.after(ms, () => {
      cancel = null
      if (core.peers().some(({ refusedByPeer }) => refusedByPeer['skew'] !== undefined)) schedule(steps.next().value, steps)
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
      const { own } = replica
      const now = replica.clock()
      const cells = name.kind === kind.kind ? name.cells() : []
      const ahead = cells.filter(({ author, body }) => author.host === own.host && kind.aheadMs(body, now) > 0)
      if (ahead.length > 0) {
        const text = kind.latest(name)
        const isReplaced = cells.some(({ author, arrival }) => (
          author.host !== own.host && ahead.every((change) => arrival > change.arrival)
        ))
        // Dropping a name's last change would lose its expiry.
        const expire = name.expiry?.expire ?? null
        const earlier = ahead.filter(({ author }) => author !== own)
        for (const change of earlier) replica.drop(change)
        dropped += earlier.length
        // A timestamp of 0 loses against every other value.
        replica.write(kind, name.text, '', expire, new Written(isReplaced ? 0 : kind.issue(name, own, now), text))
      }
      scanned += 1
      if (scanned % namesPerTurn === 0) yield restMs
    }
    // This host cannot overwrite the changes of its earlier lives, so it dropped them. Peers still
    // remember refusing them, and forget that only when they reconnect.
    if (dropped > 0) replica.sessions.close()
    yield scanMs
  }
}

/**
 * Registers with this repair, for stores in browsers, whose clocks are often wrong. Stores of the
 * main entry have registers built in: `store.register(name)`.
 */
export const register: StoreKind<Register, RegisterOptions<Json>> = {
  ...plain,
  open: (store, kind) => ({ ...plain.open(store, kind), reader: skewedRegisters(store.core) })
}
