/**
 * Carries out the moves and renewals that the catalog has recorded. Each step can be repeated.
 *
 * 1. The catalog has the new secret, so a lost answer loses no group.
 * 2. The pub replaces the room. No other member can write to it from then on.
 * 3. This journal fetches all of it. It does not wait to send, because the room may be full.
 * 4. The catalog names the new room. Each journal then renames the old one. A renewal copies first.
 * 5. Once the new room is uploaded, the pub may delete the old one.
 */
import { GossipError } from '../../base/errors.js'
import { moveTo, newGroup, type Contents, type GroupRow, type Move } from '../catalog.js'
import type { Context } from '../context.js'
import type { GroupStore } from '../device.js'
import { invitationOf } from '../link.js'
import type { OwnJournal } from '../tabs/own-journal.js'
import type { Siblings } from '../tabs/siblings.js'
import { copyValues } from './copy.js'
import { refusalIn, type PubLink, type Visit } from './pub-link.js'
import { markSent, type SentWrites } from './sent-writes.js'

type Parts = { own: OwnJournal; pub: PubLink; siblings: Siblings; sent: SentWrites }

export class Moves {
  /** For each group, why the pub has refused its last move. */
  readonly refusals = new Map<string, Error>()
  /** The groups whose move runs. A renewal's copy can outlast its stream. */
  readonly #running = new Set<string>()

  constructor(private readonly context: Context, private readonly parts: Parts) {}

  failureOf({ move }: GroupRow): Error | null {
    return move === null ? null : this.parts.pub.visit?.jobs.failureOf(`move ${move.room}`) ?? null
  }

  /** @param isUploaded says whether the pub has all that the device has of a room */
  review(isUploaded: (room: string) => boolean): void {
    const { own: { journal }, pub: { visit } } = this.parts
    if (visit === null) return
    for (const group of this.context.catalog.value.groups) {
      const { id, room, move, replaced } = group
      if (move?.slot === journal.slot && journal.isReady(room) && !this.#running.has(id)) {
        visit.jobs.start(`move ${move.room}`, id, () => {
          this.#running.add(id)
          return this.#advance(visit, group, move).finally(() => this.#running.delete(id))
        })
      }
      if (replaced.length > 0 && isUploaded(room)) visit.jobs.start(`release ${id}`, id, () => this.#release(visit, group))
    }
  }

  async #advance(visit: Visit, group: GroupRow, move: Move): Promise<void> {
    const next = await invitationOf(move.secret)
    const refusal = await refusalIn(visit.requests.replace(group.room, next.ticket, move.how))
    if (refusal !== null) return this.#abandon(visit, group, move, refusal)
    const { journal } = this.parts.own
    if (!this.#isRecorded(move)) return
    await journal.use(group.room, (store) => this.fetch(visit, group, move, store))
    if (!this.#isRecorded(move)) return
    if (move.how === 'renew') return journal.use(group.room, (store) => this.#renew(group, move, store))
    await this.#finish(move, (row) => {
      row.replaced.push(row.room)
      moveTo(row, next)
    })
  }

  /** Only a session that begins after the replacement shows all that the room will ever hold. */
  private async fetch({ stream }: Visit, { id, room }: GroupRow, move: Move, store: GroupStore): Promise<void> {
    const { context, parts: { pub, siblings } } = this
    const isSibling = (peer: string): boolean => context.catalog.value.journals.some(({ host }) => host === peer)
    const fetchedFrom = () => store.peers().find(({ host, connected, synced }) => connected && synced && !isSibling(host))
    pub.restart(room)
    await context.until(() => {
      if (!pub.isOpen(stream)) throw new GossipError('ERR_RESET', 'the stream to the pub ended; the move goes on with the next.')
      if (!this.#isRecorded(move)) return true
      return fetchedFrom() !== undefined && (move.how === 'move' || siblings.coverage()(room))
    })
    // Waiting for invalid changes would let a member block the move.
    const codes = Object.keys(fetchedFrom()?.refused ?? {})
    if (codes.length === 0) return
    if (codes.includes('disk'))
      throw new GossipError('ERR_DISK', 'this device could not store the old room; the move is tried again.')
    const problem = `this device refuses changes of the old room as ${codes.join(' and ')}; only other members' copies keep them.`
    context.report(new GossipError('ERR_LOST', problem), id)
  }

  async #renew({ id }: GroupRow, move: Move, old: GroupStore): Promise<void> {
    const { own: { journal }, sent } = this.parts
    const next = await invitationOf(move.secret)
    const written = sent.writtenIn(old)
    const errors = await journal.fill(move, (fresh) => copyValues(old, fresh))
    await this.#finish(move, (row, { groups }) => {
      groups.push(newGroup({ ...next, isOwner: true, replaced: [...row.replaced, row.room] }))
      Object.assign(row, { gone: 'renewed', move: null, replaced: [] })
      if (errors.length === 0) markSent(row, written)
    })
    const [cause] = errors
    if (cause === undefined) return
    const problem = `the renewal has left ${errors.length} names behind, which stay readable in the old group.`
    this.context.report(new GossipError('ERR_OPTION', `${problem} ${cause.message}`, { cause }), id)
  }

  /** An earlier attempt may have succeeded, with a token that this tab lacks. The new secret must then stay. */
  async #abandon({ requests, answers }: Visit, { id, room }: GroupRow, move: Move, refusal: Error): Promise<void> {
    const { state } = await requests.check(move.how === 'move' ? id : move.room, move.room)
    if (state === 'current') throw refusal
    this.refusals.set(id, refusal)
    answers.delete(room)
    await this.#finish(move, (row, { journals }) => {
      row.move = null
      if (move.how === 'renew') journals[move.slot]?.drops.push(move.room)
    })
  }

  async #release({ requests }: Visit, { id, replaced }: GroupRow): Promise<void> {
    for (const room of replaced) {
      const refusal = await refusalIn(requests.release(room))
      if (refusal !== null) this.context.report(refusal, id)
    }
    await this.parts.own.update(({ groups }) => {
      for (const group of groups) group.replaced = group.replaced.filter((room) => !replaced.includes(room))
    })
  }

  #isRecorded({ room }: Move): boolean {
    return this.context.catalog.value.groups.some(({ move }) => move?.room === room)
  }

  /** Does nothing if the group was left meanwhile. */
  #finish({ room }: Move, change: (group: GroupRow, draft: Contents) => void): Promise<void> {
    return this.parts.own.update((draft) => {
      const group = draft.groups.find(({ move }) => move?.room === room)
      if (group !== undefined) change(group, draft)
    })
  }
}
