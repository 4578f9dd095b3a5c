/**
 * Asks a peer for all cells and markers of some values (lib/host/store/repairs/refused-restarts.ts).
 *
 * If a session ends before the answers, the next one repeats its requests.
 */
import { markerKindOf } from '../../log/marker-names.js'
import type { Frame } from '../../wire/message.js'
import type { Session } from '../session.js'

export class WholeValueRequests {
  /** The values that this session has listed, by kind and name. */
  private readonly listed = new Map<string, [kind: string, name: string]>()
  private readonly unsent: [kind: string, name: string][] = []
  /** The timestamp of the ping behind the last request. */
  private pingAt = 0

  add(kind: string, text: string): void {
    const key = `${kind} ${text}`
    if (this.listed.has(key)) return
    this.listed.set(key, [kind, text])
    this.unsent.push([kind, text], [markerKindOf(kind), text])
  }

  /** Handles a claim, and returns whether it follows all the answers. */
  claimed(echoedTo: number): boolean {
    return this.unsent.length === 0 && echoedTo >= this.pingAt
  }

  /** Returns the same requests for another session. */
  again(): WholeValueRequests {
    const requests = new WholeValueRequests()
    for (const value of this.listed.values()) requests.add(...value)
    return requests
  }

  next({ heartbeat, repeats, replica: { limits } }: Session, now: number): Frame | null {
    if (this.unsent.length === 0) return null
    // JSON may need six bytes for each byte of a name.
    const count = Math.min(limits.asksMax, Math.floor(limits.frameBytesMax / 8 / limits.nameBytesMax))
    const ping = heartbeat.ping(now, true)
    this.pingAt = ping.t[0]
    repeats.allowResend()
    return [{ w: {}, n: this.unsent.splice(-Math.max(count, 1)) }, ping]
  }
}
