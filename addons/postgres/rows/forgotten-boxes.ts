/**
 * Drops the boxes of a group that another server, or an earlier load, has forgotten (protocol/sync/forget-boxes.ts).
 *
 * A row names such a box in its field `forgotten`. The next compaction claims the box, and lacks it.
 */
import { forEachInSteps, portionSteps, type Work } from '../../../lib/base/slices.js'
import { boxKind } from '../../../lib/protocol/kinds/json-body.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { boxKeyOf, dropBox, findBox, type BoxId } from '../../../lib/protocol/sync/forget-boxes.js'
import type { Row } from './row.js'
import type { StoredState } from './stored-state.js'

/** Call before the lines of these rows are read, so that those of forgotten boxes are skipped. */
export function* takeForgottenBoxes(rows: readonly Row[], replica: Replica, stored: StoredState): Work {
  const news = new Map<string, BoxId>()
  for (const { runs, forgotten = [] } of rows) {
    for (const { author, lines } of stored.forgotten.size > 0 ? runs : []) {
      // A later line means that a member has sent the box again.
      yield* forEachInSteps(lines, 1, ([seq, text, part]) => {
        const key = boxKeyOf(author, seq, text, part)
        if (stored.forgotten.delete(key)) replica.forgottenBoxes.delete(key)
      })
    }
    yield* forEachInSteps(forgotten, 1, (id) => {
      const key = boxKeyOf(...id)
      stored.forgotten.add(key)
      news.set(key, id)
    })
  }
  yield* forEachInSteps(news, 5, ([key, id]) => {
    if (!stored.forgotten.has(key) || replica.forgottenBoxes.has(key)) return
    replica.forgottenBoxes.add(key)
    const box = findBox(replica.log, id)
    if (box !== undefined) dropBox(replica, box)
  })
}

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
    for (const box of portion.filter(isForgotten)) dropBox(replica, box)
    yield portion.length
  }
}
