/**
 * Describes a received change of a set by what it does to the elements, for the rights of a visitor (change-content.ts).
 *
 * A store also writes removals that nobody has asked for, to keep a set small. Those leave all elements in the
 * set, and so do not count as removals. But one that reaches adds which this host lacks may remove anything.
 */
import { addedOf, elementOf, isClearPart, removedOf, seenOf } from '../kinds/set-body.js'
import { clearedIn, survives } from '../kinds/set-removal-lookup.js'
import { includes, type SetKind } from '../kinds/set.js'
import { planned, type Change } from '../log/change.js'
import type { Name } from '../log/names.js'
import type { Seq } from '../log/seq-set.js'
import { startIn } from '../log/tags.js'
import { outlasts, startOf } from '../log/uses.js'
import type { Incoming } from '../replica/incoming.js'
import type { Replica } from '../replica/replica.js'
import type { Content } from './access/access.js'

/** `before` is the body that the change replaces. */
export function setContents(replica: Replica, change: Incoming, body: unknown, before: unknown): Content[] {
  if (isClearPart(change.part)) return [{ action: 'remove' }]
  const element = elementOf(change.part)
  if (addedOf(body) === 0) return [{ action: 'remove', element }]
  const isPlain = removedOf(body).size + removedOf(before).size + addedOf(before) === 0 ||
    replacesAdds(replica, change, body, before)
  return isPlain ? [{ action: 'add', element }] : [{ action: 'remove', element }, { action: 'add', element }]
}

/** Whether an add takes the place of those that it removes or overwrites, or that its cell has removed, so that the element stays. */
function replacesAdds(replica: Replica, change: Incoming, body: unknown, before: unknown): boolean {
  const { author, seq, text, part, expire } = change
  const name = replica.log.names.find('set', text)
  if (name === undefined || addedOf(body) !== seq) return false
  const cell = planned(author, name, part, expire, body)
  return (removedOf(body).size === 0 || outlasts(cell, startOf(name) ?? Infinity)) && survives(cell, clearedIn(name)) &&
    [...removedOf(before).keys()].every((id) => removedOf(body).has(id)) &&
    [...removedOf(body)].every(([id, upto]) =>
      id === author.id ? upto < seq : upto <= Math.max(removedOf(before).get(id) ?? 0, knownUpto(replica, name, id))
    )
}

/**
 * Returns a removal for each element that a clear takes from the set, and so none for a compaction. Returns null if
 * this host cannot tell. Unless its host has written an element of the set, the visitor must be able to read the set
 * (`canRead`), and must not reach back to an ended use, whose elements would return.
 */
export function removalsOf(replica: Replica, { kind, author, text, part, body }: Incoming, canRead: boolean): Content[] | null {
  const name = isClearPart(part) && replica.knowsKind('set') ? replica.log.names.find('set', text) : undefined
  const clear = name && kind.decode(body, part)
  if (name === undefined || name.isEmpty || clear === undefined) return null
  // The clear that it overwrites may have replaced the removals of others, which a peer that is away still needs.
  const earlier = name.find(author, part)
  if (earlier !== undefined && !includes(clear, earlier)) return null
  // A host need not have sent the own adds that it has removed again.
  const isItsOwn = (id: string): boolean => id.startsWith(`${author.host}~`) && id !== replica.own.id
  const isKnown = (id: string, seq: Seq): boolean => isItsOwn(id) || seq <= knownUpto(replica, name, id)
  const areAllKnown = [...removedOf(clear)].every(([id, seq]) => isKnown(id, seq)) &&
    [...seenOf(clear)].every(([id, seqs]) => isKnown(id, seqs.at(-1) as Seq))
  const isHarmless = canRead && startIn(part) >= (startOf(name) ?? Infinity)
  const isOwnElement = (cell: Change): boolean => cell.author.host === author.host && !isClearPart(cell.part)
  if (!areAllKnown || (!isHarmless && name.someCells(1, isOwnElement).length === 0)) return null
  return [...(kind as SetKind).elementsRemovedBy(name, clear)].map((element) => ({ action: 'remove', element }))
}

/** The seq up to which no add of an author is still to come. */
function knownUpto({ log }: Replica, name: Name, id: string): Seq {
  return Math.max(log.author(id)?.held.have ?? 0, clearedIn(name).uptoOf(id))
}
