/**
 * Plays each story of a group in a new world of rooms.
 */
import test from 'tape'
import { slowAmong } from '../../support/slow.js'
import { stories } from './stories/all.js'
import type { Story } from './stories/story.js'
import { Circle } from './world/circle.js'

const optionsOf = slowAmong(stories, [
  'finds no difference, and needs no session at a reconnect, after more events than a host keeps',
  'brings back many names whose extension was withheld until they were dropped',
  "brings back a member's counts when another has kept the counters alive in its absence",
  'fills a hole when the exchange takes longer than a room may be idle',
  'delivers events and a lasting write when the events would fill the room twice'
])

for (const [name, story] of Object.entries<Story>(stories)) {
  test(name, optionsOf(name), async (t) => {
    t.deepEqual(await story.play(await Circle.open()), story.right)
  })
}
