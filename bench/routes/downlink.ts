/**
 * Limits the rate at which a simulated host receives. Its connections share that rate, and take
 * turns packet by packet. The simulator's own pipes each have a rate to themselves.
 */
import type { Source } from '../../lib/base/pull.js'
import type { VirtualClock } from '../../addons/sim/clock.js'

const packetBytes = 1_400

export class Downlink {
  private freeAt = 0

  constructor(private readonly clock: VirtualClock, private readonly bytesPerMs: number) {}

  /** Delays each chunk of one connection until its last packet has passed. */
  throttle(read: Source<Uint8Array>): Source<Uint8Array> {
    return (abort, cb) => read(abort, (end, chunk) => this.carry(chunk?.length ?? 0, () => cb(end, chunk)))
  }

  private carry(bytes: number, done: () => void): void {
    if (bytes <= 0) return done()
    const now = this.clock.now()
    this.freeAt = Math.max(this.freeAt, now) + Math.min(bytes, packetBytes) / this.bytesPerMs
    this.clock.after(this.freeAt - now, () => this.carry(bytes - packetBytes, done))
  }
}
