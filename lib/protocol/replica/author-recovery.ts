/**
 * Resumes a host's life after a restart, and begins a new life if the old one cannot continue.
 *
 * A *life* is one incarnation of a host. Each life is a separate author (`host~life`), whose seqs
 * start at 1. An author must never use one seq for two changes.
 *
 * After a restart, peers may hold changes of this host that its journal lacks. The journal may be
 * an old copy, or two copies of the host may run. So the life is *unconfirmed* until a peer's
 * version vector shows no such change. Meanwhile `UnconfirmedWrites` keeps the earlier content of
 * each written cell. A peer that does report such changes gets none of the new writes.
 *
 * If such a change arrives, a new life begins. The writes since the start are undone, and redone
 * under the new author. This happens at most once per start, so a lying peer cannot repeat it. An
 * audit (`answerForged` in conflict.ts) or a clock that was set back can begin a new life too.
 */
import type { Author } from '../log/author.js'
import { isLive } from '../log/change.js'
import { latest } from '../log/expire-time.js'
import type { Seq } from '../log/seq-set.js'
import { UnconfirmedWrites, type Written } from './unconfirmed-writes.js'
import type { Replica } from './replica.js'

/** Begins a new life. Peers learn of it once the whole journal is rewritten. */
export function beginNewLife(replica: Replica): void {
  const { own: before, eventBuffer } = replica
  const unconfirmed = replica.unconfirmed ?? new UnconfirmedWrites(before.held.have)
  const { from, since } = unconfirmed
  const written = unconfirmed.written(before)
  replica.unconfirmed = null
  replica.own = replica.log.meet(`${before.host}~${replica.nextLife()}`) as Author
  // Undo all changes before redoing any, because an old one could supersede a new one.
  const drafts = written.map((one) => prepareRedo(replica, one, before, since))
  eventBuffer?.beginAnew()
  for (const one of written) undo(replica, one)
  for (const issue of drafts) issue()
  eventBuffer?.renew(before, since)
  before.held.seen = from
  resetHeld(replica, before, from)
  replica.writer?.renew()
  replica.listener.life({ author: replica.own.id, before: before.id })
}

/**
 * Returns a function that writes a change again, under the new author. Call this before `undo`,
 * which changes the cell and may remove its name.
 */
function prepareRedo(replica: Replica, { change, was }: Written, { id }: Author, since: Seq): () => void {
  const { name: { kind: kindName, text }, part, expire, body } = change
  const kind = replica.kind(kindName)
  const until = latest(expire, replica.log.names.find(kindName, text)?.expiry?.expire ?? null)
  return () => {
    const again = kind.reissue?.(body, was?.body, replica.nextSeq, { author: id, upto: since }) ?? body
    if (kind.fleeting === true) replica.eventBuffer?.rewrite(change, (number) => replica.write(kind, text, number, until, again))
    else replica.write(kind, text, part, until, again)
  }
}

/**
 * Undoes one of this host's changes: restores the earlier content of its cell, or drops the cell.
 */
function undo(replica: Replica, { change, was }: Written): void {
  if (!isLive(change)) return
  if (was === undefined) return replica.drop(change)
  const { author, name, part } = change
  replica.put(replica.kind(name.kind), author, was.seq, name, part, was.expire, was.body, 0, change)
}

/** Makes peers resend the names that were dropped while the clock was ahead. See `ClockSetback`. */
export function recoverDroppedNames(replica: Replica): void {
  const { clockSetback, own } = replica
  const now = replica.clock()
  if (!clockSetback.isEarly(now)) return
  clockSetback.overAt = 0
  if (clockSetback.isEarly(now, own.lostAt)) replica.beginNewLife()
  for (const author of replica.log.everyAuthor()) if (clockSetback.isEarly(now, author.lostAt)) resetHeld(replica, author, 0)
  // Until a new session begins, peers assume that this host holds the dropped changes.
  replica.sessions.close()
}

/** Resets an author's vector entry to all seqs up to `upto`, plus the changes in the log. */
export function resetHeld(replica: Replica, author: Author, upto: Seq): void {
  author.held.forget()
  author.held.have = upto
  author.show(author.held, replica.limits.rangesMax)
  replica.moved(author)
}
