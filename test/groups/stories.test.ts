/**
 * Plays the stories of groups, with simulated tabs.
 */
import test from 'tape'
import { stories } from './stories/index.js'
import { play } from './world/world.js'

for (const [name, story] of Object.entries(stories)) {
  test(name, async (t) => t.error(await play(story).catch((error: unknown) => error), 'all checks of the story hold'))
}
