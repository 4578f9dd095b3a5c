/**
 * Handles received registers that are dated over `skewMsMax` ahead: raises the alarm `clock`, and
 * keeps this host's later writes above them.
 */
import { shown } from '../../../base/errors.js'
import { stampsPerMs } from '../../../protocol/kinds/hybrid-clock.js'
import { follows, registers, type RegisterWrite } from '../../../protocol/kinds/register.js'
import type { Change } from '../../../protocol/log/change.js'
import type { Name } from '../../../protocol/log/names.js'
import type { Incoming, StampWatcher } from '../../../protocol/replica/incoming.js'
import type { Core } from '../../core/core.js'
import { BeatenWrites } from './beaten-writes.js'
import { WritesAfterSkew } from './writes-after-skew.js'

/** The pause between two alarms. */
const quietMs = 3_600_000

export class FutureStamps implements StampWatcher {
  readonly beaten: BeatenWrites
  readonly #afterSkew: WritesAfterSkew
  #quietUntil = -Infinity

  constructor(private readonly core: Core) {
    this.beaten = new BeatenWrites(core.replica)
    this.#afterSkew = new WritesAfterSkew(core.replica)
  }

  refuse(change: Incoming, body: unknown): void {
    if (change.kind.kind !== registers.kind) return
    this.#alarm(change, body as RegisterWrite)
    this.#afterSkew.refuse(change)
  }

  prepare(change: Incoming, body: unknown, name: Name | undefined): boolean {
    if (change.kind.kind !== registers.kind) return false
    this.#alarm(change, body as RegisterWrite, name)
    if (name !== undefined && name.sole?.author !== change.author) this.beaten.noteArrival(change, body as RegisterWrite, name)
    return this.#afterSkew.repeatAbove(change, body as RegisterWrite, name)
  }

  overwrite(change: Change, dropped: readonly Change[]): void {
    if (change.name.kind === registers.kind) this.beaten.noteOverwritten(change, dropped)
  }

  /** A stamp does not show which clock is wrong. Groups compare theirs with the pub's instead. */
  #alarm({ author }: Incoming, { stamp }: RegisterWrite, name?: Name): void {
    const { core, core: { replica, time } } = this
    const ms = Math.round(stamp / stampsPerMs - replica.clock())
    if (ms <= replica.limits.skewMsMax || core.encryption !== undefined || time.now() < this.#quietUntil) return
    if (follows(stamp, name)) return
    this.#quietUntil = time.now() + quietMs
    const message = `A write of ${shown(author.host)} is dated ${Math.round(ms / 1_000)} seconds ahead of this host's clock. ` +
      'Edits may be lost, or take effect in the wrong order. Check both clocks.'
    time.soon(() => core.notify('clock', { aheadMs: -ms, message }))
  }
}
