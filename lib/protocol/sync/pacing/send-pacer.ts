/**
 * Paces a session whose peer reads more slowly than values are overwritten.
 *
 * Backpressure begins only when all buffers are full, and a proxy's buffer can hold minutes. A value
 * in a buffer is delivered although it is outdated. In the store, a newer value replaces it. So the
 * sender pauses while the line has a queue.
 *
 * A *burst* is all that the sender has at one moment. It ends with an empty backlog, or with a full
 * pass. A *probe* is a ping behind a burst.
 *
 * 1. Probes begin only if values are being overwritten, and an acknowledgement is overdue. So a
 *    healthy line carries none.
 * 2. Late probes cause a pause after each burst (queue-pause.ts). A pause can spare only the changes of
 *    cells that are sent repeatedly, so the other changes do not lengthen it.
 * 3. No burst is limited in size, so bulk keeps its speed.
 * 4. A pause delays only changes and the vectors that state them, and keeps their order. It ends before
 *    it could lose a change (urgent-changes.ts).
 */
import { emptySet } from '../../../base/lazy.js'
import type { Author } from '../../log/author.js'
import type { Seq } from '../../log/seq-set.js'
import type { Ping } from '../../wire/message.js'
import { bytesOf, type Batch } from '../backlog/batch.js'
import { queueMs, QueuePause } from './queue-pause.js'
import type { Session } from '../session.js'
import { UrgentChanges } from './urgent-changes.js'

/** An acknowledgement may be this late, so that jitter causes no probes. */
const lateMs = 750

/** For so long after a queue, an acknowledgement may only be `queueMs` late. */
const waryMs = 10_000

/** After a needless probe, the next one waits this long. The peer may just be slow to acknowledge. */
const trustMs = 1_000

/**
 * A longer round trip was probably measured behind a queue. Pauses would empty a queue, so an older
 * session also believes a round trip of this share of its age.
 */
const roundTripMsMax = 1_000
const roundTripShare = 1 / 10

/** So many rows are remembered for each probe. Repeating a tenth of them causes the longest pause. */
const recentRowsMax = 4_096

/** Changes of up to this size fit into one packet, and form no queue. */
const packetBytes = 1_000

/**
 * A sent change, and how many cells were overwritten until then. It has only its author's id, so
 * that it keeps no forgotten author in memory.
 */
type Sample = { id: string; seq: Seq; overwrites: number }

export class SendPacer {
  isProbeDue = false
  /** Null until the first probe, which most sessions never send. */
  pause: QueuePause | null = null
  /** Null until a change waits for the current pause. */
  private urgent: UrgentChanges | null = null
  /** The time until the peer's first vector. Unlike a first ping, that vector waited behind no changes. */
  private greetingMs: number | null = null
  /** The size of the current burst, and of its changes whose cells were not sent recently. */
  private burstBytes = 0
  private newBytes = 0
  /** The rows that were sent since the last probe, and since the one before; null while the line has no queue. */
  private recent: { rows: Set<number>; earlierRows: ReadonlySet<number> } | null = null
  /** The change whose acknowledgement is checked at `checkAt`, and the bytes that were sent since. */
  private sample: Sample | null = null
  private checkAt = -Infinity
  private uncheckedBytes = 0
  /** The timestamp of the last probe that carried a checksum. */
  private checksumAt = -Infinity

  constructor(private readonly session: Session) {}

  /** Whether the sender pauses after its bursts. */
  get isActive(): boolean {
    return this.pause?.isActive === true
  }

  /** Call after each frame of changes. */
  sent(batch: Batch, endsBurst: boolean, now: number): void {
    const { pause } = this
    this.burstBytes += batch.bytes
    pause?.sent(batch.bytes)
    this.noteCells(batch)
    if (!endsBurst) return
    this.uncheckedBytes += this.burstBytes
    if (pause !== null) this.pace(pause, batch, now)
    else if (now >= this.checkAt) this.checkSample(batch, now)
    this.burstBytes = this.newBytes = 0
  }

  /** Returns the probe that is due. */
  probe(now: number): Ping {
    const ping = this.session.heartbeat.ping(now, true)
    this.isProbeDue = false
    this.pause ??= new QueuePause()
    this.recent = { rows: new Set(), earlierRows: this.recent?.rows ?? emptySet }
    this.pause.probed(ping.t[0], this.roundTripMs)
    this.addChecksum(ping, now)
    return ping
  }

  /** Call whenever changes wait for a pause. Shortens the pause if they cannot wait that long. */
  shortenIfUrgent(now: number): void {
    this.urgent ??= new UrgentChanges(this.session)
    this.pause?.endBy(now + this.urgent.check())
  }

  /**
   * Returns when to send a `have` that is due at `dueAt`, while changes wait. It waits with them, unless it is
   * urgent or acknowledges something. In a mesh, any `have` may acknowledge what came by another route.
   */
  delayHave(dueAt: number): number {
    const { pause, session, session: { sender, replica } } = this
    if (pause === null || dueAt === -Infinity || sender.ackSender.hasUnreported) return dueAt
    return replica.sessions.routes.has(session) ? dueAt : Math.max(dueAt, pause.until)
  }

  /** Call at each vector of the peer. */
  heard(): void {
    const { heartbeat } = this.session
    this.greetingMs ??= heartbeat.heardAt - heartbeat.steadyAt
    this.pause?.acknowledged(heartbeat.heardAt)
  }

  /** Call after the peer's changes were stored. `steps` has the differences between their seqs. */
  received(author: Author, steps: readonly number[]): void {
    const { pause, session: { replica } } = this
    if (pause?.isProbing !== true) return
    let seq = 0
    for (const step of steps) {
      seq += step
      const change = author.liveAt(seq)
      if (change === undefined) continue
      const { name, part, body } = change
      pause.received(name.text.length + part.length + replica.kind(name.kind).bytes(body))
    }
  }

  /**
   * Call at each ping of the peer. Returns whether the audit must ignore that ping, because it
   * answers a probe without a checksum. Otherwise each probe would start an audit.
   */
  echoed(now: number): boolean {
    const { pause } = this
    if (pause === null || this.session.heartbeat.echoedTo < pause.probedAt) return false
    const hadChecksum = pause.probedAt === this.checksumAt
    if (!pause.isActive) this.checkAt = now + trustMs
    pause.echoed(now)
    if (!pause.isActive) this.recent = null
    return !hadChecksum
  }

  /**
   * Gives a probe the audit's checksum, once in each `pingMs`. A ping in a pause can carry none,
   * because changes wait. And a peer that keeps answering probes sends no pings that ask for one.
   */
  private addChecksum(probe: Ping, now: number): void {
    const { audit, sender: { barrier }, replica: { limits } } = this.session
    if (now < this.checksumAt + limits.pingMs) return
    const sum = audit.checksum(probe.t[0], barrier?.isLogWritten !== false, now)
    if (sum === undefined) return
    probe.g = sum
    this.checksumAt = probe.t[0]
  }

  /** An event may reuse the row of a dropped one, but never replaces it. */
  private noteCells(batch: Batch): void {
    if (this.recent === null) return
    const { rows, earlierRows } = this.recent
    for (const { kind, changes } of batch.groups) {
      for (const change of changes) {
        if (kind.isEvent === true || !(rows.has(change.row) || earlierRows.has(change.row)))
          this.newBytes += bytesOf(change, kind)
        if (rows.size < recentRowsMax) rows.add(change.row)
      }
    }
  }

  /** Ends a burst of a session that has probed before. */
  private pace(pause: QueuePause, batch: Batch, now: number): void {
    if (pause.isActive) this.isProbeDue = !pause.isProbing
    else if (!pause.isProbing && now >= this.checkAt) this.checkSample(batch, now)
    pause.endBurst(this.burstBytes - this.newBytes, now)
    this.urgent = null
  }

  /** Makes a probe due if the sample is overdue, and takes the next sample. */
  private checkSample({ last }: Batch, now: number): void {
    if (this.uncheckedBytes <= packetBytes || last === null) return
    const { log } = this.session.replica
    const overwrites = log.end - log.size - log.drops
    const isWary = this.pause !== null && now < this.pause.queuedAt + waryMs
    this.isProbeDue = this.sample !== null && this.needsProbe(this.sample, overwrites)
    this.sample = { id: last.author.id, seq: last.top, overwrites }
    this.checkAt = now + this.roundTripMs + (isWary ? queueMs : lateMs)
    this.uncheckedBytes = 0
  }

  /** Whether the sample is unacknowledged, and a pause could spare changes. */
  private needsProbe(sample: Sample, overwrites: number): boolean {
    const { peer, replica: { log } } = this.session
    const author = log.author(sample.id)
    return overwrites > sample.overwrites && author !== undefined && (peer?.held(author)?.top ?? 0) < sample.seq
  }

  /** The round trip of the empty line. */
  private get roundTripMs(): number {
    const { rttMinMs, pulledAt, steadyAt } = this.session.heartbeat
    return Math.min(rttMinMs, this.greetingMs ?? Infinity, Math.max(roundTripMsMax, (pulledAt - steadyAt) * roundTripShare))
  }
}
