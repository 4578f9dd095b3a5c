/**
 * Plants each mistake of private groups, and checks that its story finds it.
 */
import { inspect, isDeepStrictEqual } from 'node:util'
import test from 'tape'
import { plant } from '../../sim/plant.js'
import { slow } from '../../support/slow.js'
import { anchorMistakes } from './mistakes/anchors.js'
import { boxMistakes } from './mistakes/boxes.js'
import { repairMistakes } from './mistakes/repairs.js'
import { supersededMistakes } from './mistakes/superseded.js'
import { stories } from './stories/all.js'
import { Circle } from './world/circle.js'

/** A `TypeError` means that the mistake no longer fits the code. */
function failureOf(error: unknown): unknown {
  if (error instanceof TypeError) throw error
  return String(error)
}

for (const { name, story, patches } of [...boxMistakes, ...anchorMistakes, ...repairMistakes, ...supersededMistakes]) {
  test(`finds the planted mistake: ${name}`, slow, async (t) => {
    const { play, right } = stories[story]
    const undo = plant(patches)
    const seen: unknown = await Circle.open().then<unknown>(play).catch(failureOf).finally(undo)
    t.notOk(isDeepStrictEqual(seen, right), `"${story}" sees ${inspect(seen, { breakLength: Infinity })}`)
  })
}
