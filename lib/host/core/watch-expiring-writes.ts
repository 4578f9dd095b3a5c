/**
 * Reports the writes to registers that expire, whether or not this host's clock takes them for expired.
 */
import type { RegisterWrite } from '../../protocol/kinds/register.js'
import { latest, momentOf, type Expire } from '../../protocol/log/expire-time.js'
import type { Core } from './core.js'

/** `text` is the value as JSON; null for a clear. */
export type ExpiringWrite = { readonly text: string | null; readonly stamp: number; readonly expireAt: number }

/**
 * Calls `listener`, which must not throw, in the middle of each such write. A write that is not stored
 * is authentic and permitted, but it may come twice, or out of order.
 */
export function watchExpiringWrites(core: Core, listener: (name: string, write: ExpiringWrite, isStored: boolean) => void): void {
  const report = (name: string, body: unknown, expire: Expire, isStored: boolean): void => {
    if (body === undefined || momentOf(expire) === Infinity) return
    const { text, stamp } = body as RegisterWrite
    listener(name, { text, stamp, expireAt: momentOf(expire) }, isStored)
  }
  core.attach({
    change: ({ name, body, expire }) => {
      if (name.kind === 'register') report(name.text, body, latest(expire, name.expiry?.expire ?? null), true)
    }
  }, true)
  // A store may have two watchers, if a program loads both builds of the package.
  const { replica, replica: { signing, listener: { past } } } = core
  replica.listener.past = (change) => {
    past?.(change)
    const { author, kind, text, part, body, expire, known, permit } = change
    // A signed store calls a change past before it has checked the follows and the rights.
    if (kind.kind !== 'register' || signing?.wants(author.id) === false) return
    if (permit?.canSendChange(replica, change) === false) return
    report(text, kind.decode(body, part), signing === null ? latest(expire, known) : expire, false)
  }
}
