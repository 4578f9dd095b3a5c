/**
 * Knows whether the pub has all of a group, also offline and after a restart.
 *
 * 1. While the pub answers, only its word on this stream counts. It may have lost data since the last.
 * 2. Otherwise the receipts count. They cover this device's writes, since all others came from the pub.
 * 3. Once the pub is seen to lack older data, the catalog says `isLacking`. The receipts then count
 *    for nothing, until the pub has the whole copy again.
 *
 * A room is *measured* to find this device's last writes. That loads the room only for a removal, or
 * if its receipt is not complete.
 *
 * Who has what? *Data* leaves out events and transient writes. "Here" is this tab's journal.
 *
 * | question | who | has | by whose word | who asks |
 * |---|---|---|---|---|
 * | `Survey.isDelivered` | the pub | all data that is here | this stream | receipts, `isSent`, `isUploaded` |
 * | `RoomsPeer.isReceived` | here | all that the peer has | the running session | `ready`, `isCovered` |
 * | `Survey.isInSync` | both | all data and events of the other | this stream | `saved` |
 * | `RoomsPeer.isEqual` | both | the same changes, in all rooms | this stream | a journal's collection |
 * | `isCovered` (`SiblingJournals.coverage`) | here | all that the device's other journals have | the tabs' links | `saved`, moves, `copy` |
 * | `isUploaded` (`ActiveTab`) | the pub | a new room as it was after the move | this stream | the old room's release |
 * | `isRecorded` | the pub | this device's writes | the receipts on the disk | `saved`, `hasUnsent`, `isSent` |
 * | `isSent` | the pub | all data that is here | this stream, with the receipts for later writes | `leave`, `erase` |
 */
import { reportable } from '../../../lib/base/errors.js'
import { AsyncQueue } from '../../common/async-queue.js'
import { readAuthor } from '../../../lib/protocol/log/author.js'
import type { Survey } from '../../rooms/port/peer.js'
import type { Measure, Vector } from '../../rooms/port/port.js'
import type { GroupRow } from '../group-row.js'
import type { GroupsContext } from '../context.js'
import type { OwnJournal } from '../tabs/own-journal.js'
import type { SiblingJournals } from '../tabs/sibling-journals.js'
import type { PubLink } from './pub-link.js'
import { AckReceipts, type Receipt } from './ack-receipts.js'

export class SentWrites {
  readonly #measures = new Map<string, Measure>()
  /** For each room, the last stream on which the pub had all of it. */
  readonly #deliveredOn = new Map<string, PubLink['connection']>()
  /** The rooms whose ended session has shown a loss that the catalog does not have yet. */
  readonly #endedLacking = new Set<string>()
  readonly #receipts: AckReceipts
  /** One room is loaded at a time. */
  readonly #loads = new AsyncQueue()

  constructor(
    private readonly context: GroupsContext,
    private readonly own: OwnJournal,
    private readonly pub: PubLink,
    private readonly siblings: SiblingJournals
  ) {
    this.#receipts = new AckReceipts(context, own.journal)
    pub.onSessionEnd = (room, lacking) => this.#noteSessionEnd(room, lacking)
    own.journal.rooms.on('change', (room) => {
      this.#measures.delete(room)
      this.#measureIfLoaded(room)
    })
  }

  /** This device's last writes to a room; undefined while they are not known. */
  writtenTo(room: string): Vector | undefined {
    return (this.own.journal.port.measure(room, this.#isOwnHost) ?? this.#measures.get(room))?.written
  }

  /** Whether the disk says that the pub has all of a group, which is known offline too. */
  isRecorded(group: GroupRow): boolean {
    if (group.isLacking) return false
    const measure = this.#measures.get(group.room)
    if (measure === undefined) return this.#receipts.of(group.room)?.isComplete ?? false
    return this.#receipts.confirm(group, measure.written)
  }

  /** Whether the pub is known to lack a part of a group. False until its room is measured. */
  hasUnsent(group: GroupRow): boolean {
    const isKnown = this.#receipts.isRead && this.#measures.has(group.room)
    return group.isLacking ?? (isKnown && !this.isRecorded(group))
  }

  /** Whether this journal has no data of a group. Call `examine` first. */
  private isEmpty({ room }: GroupRow): boolean {
    return this.#measures.get(room)?.isEmpty ?? false
  }

  /** Whether this journal's copy can be deleted without a loss. Call `examine` first. */
  isSent(group: GroupRow, survey: Survey): boolean {
    const { room } = group
    if (this.isEmpty(group)) return true
    if (!this.pub.serves(room)) return false
    if (survey.isDelivered(room)) return true
    const wasDelivered = this.#deliveredOn.get(room) === this.pub.connection
    return wasDelivered && this.#measures.has(room) && this.isRecorded(group) && !this.#isSeenLacking(group)
  }

  /** Finds out all that `isSent` needs. Resolves with the error of each room that cannot be read. */
  async examine(groups: GroupRow[]): Promise<Map<string, Error>> {
    const failures = new Map<string, Error>()
    await this.#receipts.read()
    for (const { room } of groups) await this.#load(room).catch((error: unknown) => failures.set(room, reportable(error)))
    return failures
  }

  /** Why the pub's word about a group cannot be recorded; null if it can. */
  failureOf({ room }: GroupRow): Error | null {
    const { jobs } = this.own
    return jobs.failureOf(`measure ${room}`) ?? jobs.failureOf('record')
  }

  review(): void {
    const { jobs, journal } = this.own
    const receipts = this.#receipts
    if (!receipts.isRead) return jobs.start('record', null, () => receipts.read())
    for (const known of [this.#measures, this.#deliveredOn, this.#endedLacking]) {
      for (const room of known.keys()) if (!journal.isReady(room)) known.delete(room)
    }
    const survey = this.pub.survey()
    for (const { id, room, isLacking } of this.#groups) {
      if (isLacking) this.#endedLacking.delete(room)
      if (!this.#measures.has(room)) this.#measureIfLoaded(room)
      if (!this.#measures.has(room) && !receipts.of(room)?.isComplete) jobs.start(`measure ${room}`, id, () => this.#load(room))
      if (!survey.isDelivered(room)) continue
      this.#endedLacking.delete(room)
      this.#deliveredOn.set(room, this.pub.connection)
    }
    const lacks = this.#dueLacks(survey)
    const due = this.#dueReceipts(survey)
    if (lacks.size + due.size + receipts.outdated.length > 0) jobs.start('record', null, () => this.#record(lacks, due))
  }

  /** Brings the records up to date now, before the groups close, or one ends. */
  async flush(): Promise<void> {
    if (!this.#receipts.isRead) await this.#receipts.read()
    for (const { room } of this.#groups) this.#measureIfLoaded(room)
    const survey = this.pub.survey()
    await this.#record(this.#dueLacks(survey), this.#dueReceipts(survey))
  }

  get #groups(): GroupRow[] {
    return this.context.catalog.value.groups.filter(({ room }) => this.own.journal.isReady(room))
  }

  readonly #isOwnHost = (host: string | undefined): boolean =>
    this.context.catalog.value.journals.some((row) => row.host === host)

  #measureIfLoaded(room: string): void {
    const measure = this.own.journal.port.measure(room, this.#isOwnHost)
    if (measure !== null) this.#measures.set(room, measure)
  }

  /** Measures a room, and loads it if it has no measure. */
  #load(room: string): Promise<void> {
    const { journal } = this.own
    const isCurrent = (): boolean => this.#groups.some((one) => one.room === room)
    return this.#loads.run(async () => {
      this.#measureIfLoaded(room)
      if (this.#measures.has(room) || !isCurrent()) return
      await journal.use(room, () => this.#measureIfLoaded(room)).catch((error: unknown) => {
        if (isCurrent()) throw error
      })
    })
  }

  #noteSessionEnd(room: string, lacking: Vector): void {
    const group = this.context.catalog.value.groups.find((one) => one.room === room)
    if (group?.gone !== null || group.isLacking || !this.#isLoss(group, lacking)) return
    this.#endedLacking.add(room)
    this.context.reviewIn(0)
  }

  /** Whether the pub lacks the room, or has lost a part of it. */
  #isSeenLacking(group: GroupRow): boolean {
    const { room } = group
    if (this.pub.lacksAdmission(room) || this.#endedLacking.has(room)) return true
    return this.#isLoss(group, this.pub.connection?.peer.lacking(room) ?? {})
  }

  /** Whether the pub lacks a write of another device, or a write that it has confirmed before. */
  #isLoss(group: GroupRow, lacking: Vector): boolean {
    return Object.entries(lacking).some(([author, seq]) => {
      return !this.#isOwnHost(readAuthor(author)?.host) || this.#receipts.confirm(group, { [author]: seq })
    })
  }

  /** The rooms whose `isLacking` must change, each with the new value. */
  #dueLacks(survey: Survey): Map<string, boolean> {
    const isCovered = this.siblings.coverage()
    const due = new Map<string, boolean>()
    for (const group of this.#groups) {
      const { room, isLacking } = group
      const isDelivered = survey.isDelivered(room)
      if (isLacking && isDelivered && isCovered(room)) due.set(room, false)
      if (!isLacking && !isDelivered && this.#isSeenLacking(group)) due.set(room, true)
    }
    return due
  }

  #dueReceipts(survey: Survey): Map<string, Receipt> {
    const due = new Map<string, Receipt>()
    for (const group of this.#groups) {
      const receipt = this.#nextReceipt(group, survey)
      if (receipt !== null) due.set(group.room, receipt)
    }
    return due
  }

  /** Null if the stored receipt can stay. After a write, it is complete again only when the room leaves memory. */
  #nextReceipt(group: GroupRow, survey: Survey): Receipt | null {
    const { room } = group
    const sent = this.#measures.get(room)?.written
    if (sent === undefined) return null
    const stored = this.#receipts.of(room)
    const isResting = this.context.isClosed || !this.own.journal.port.isInMemory(room)
    if (this.#receipts.confirm(group, sent)) {
      const isDue = stored === undefined || (isResting && !stored.isComplete)
      return isDue ? { sent, isComplete: true } : null
    }
    if (survey.isDelivered(room)) return { sent, isComplete: isResting }
    return stored?.isComplete ? { ...stored, isComplete: false } : null
  }

  async #record(lacks: Map<string, boolean>, receipts: Map<string, Receipt>): Promise<void> {
    if (lacks.size > 0) await this.pub.recordLacks(lacks)
    await this.#receipts.write(receipts)
  }
}

export function isWithin(written: Vector, bound: Vector): boolean {
  return Object.entries(written).every(([author, seq]) => seq <= (bound[author] ?? 0))
}
