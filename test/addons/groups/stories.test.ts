/**
 * Plays the stories of groups, with simulated tabs.
 */
import test from 'tape'
import { slow } from '../../support/slow.js'
import { stories } from './stories/index.js'
import { play, type Story } from './world/world.js'

for (const [name, story] of Object.entries<Story>(stories)) {
  test(
    name,
    story.isSlow ? slow : {},
    async (t) => t.error(await play(story).catch((error: unknown) => error), 'all checks of the story hold')
  )
}
