/**
 * Plays each story of rooms in a new world.
 */
import test from 'tape'
import { slow } from '../../support/slow.js'
import { stories } from './stories/all.js'
import type { Story } from './stories/story.js'
import { World } from './world.js'

for (const [name, story] of Object.entries<Story>(stories)) {
  test(name, story.isSlow ? slow : {}, async (t) => {
    t.deepEqual(await story.play(new World()), story.right)
  })
}
