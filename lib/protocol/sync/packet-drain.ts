/**
 * Holds back the bye of a closing session until the peer has acknowledged its packets.
 */
import type { Frame } from '../wire/message.js'
import type { Parsed } from '../wire/parse.js'
import type { Session } from './session.js'

/** The messages that a closing session still handles while its packets await acknowledgement. */
const handled: ReadonlySet<Parsed['type']> = new Set<Parsed['type']>(['ping', 'packet', 'bye'])

export class PacketDrain {
  private isGivenUp = false

  constructor(private readonly session: Session) {}

  /** Whether the bye waits, because packets are not acknowledged yet. */
  get isUnderWay(): boolean {
    const { state, extension } = this.session
    return state === 'closing' && !this.isGivenUp && extension?.idle === false
  }

  /** A session that has failed waits for nothing. */
  giveUp(): void {
    this.isGivenUp = true
  }

  handles({ type }: Parsed): boolean {
    return this.isUnderWay && handled.has(type)
  }

  /** Returns an accepted packet, or a ping that is due; null if there is neither. */
  next(now: number): Frame | null {
    const { extension, heartbeat, sender } = this.session
    const packet = this.isUnderWay ? extension?.next(now) ?? null : null
    return packet ?? (this.isUnderWay && now >= heartbeat.dueAt ? sender.ping(now) : null)
  }
}
