/**
 * Drops the boxes of a group that another server has forgotten (protocol/sync/forget-boxes.ts).
 *
 * The log has no line for that. But the other server's compaction claims such a box, and lacks it.
 */
import { forEachInSteps, portionSteps, type Work } from '../../base/slices.js'
import { boxKind } from '../../protocol/kinds/json-body.js'
import type { Change } from '../../protocol/log/change.js'
import type { Replica } from '../../protocol/replica/replica.js'
import type { Row } from './row.js'
import type { StoredState } from './stored-state.js'

/** `rows` are the whole log, and the replica has read them. */
export function* dropForgottenBoxes(rows: readonly Row[], replica: Replica, stored: StoredState): Work {
  const inLog = new Set<string>()
  for (const { author, kind, lines } of rows.flatMap(({ runs }) => runs)) {
    if (kind === boxKind) yield* forEachInSteps(lines, 1, ([seq]) => inLog.add(`${author} ${seq}`))
  }
  const isForgotten = ({ author, seq, name }: Change): boolean =>
    name.kind === boxKind && !inLog.has(`${author.id} ${seq}`) && stored.heldOf(author).covers(seq)
  for (let passedTo = 0, isAll = inLog.size === 0; !isAll;) {
    const portion: Change[] = []
    isAll = replica.log.arrivals.after(passedTo, (change) => {
      passedTo = change.arrival
      return portion.push(change) < portionSteps
    })
    for (const box of portion.filter(isForgotten)) {
      const { name } = box
      replica.drop(box)
      replica.removeEmpty(name)
    }
    yield portion.length
  }
}
