/**
 * Plays the stories of groups, with simulated tabs.
 */
import test from 'tape'
import { slow } from '../support/slow.js'
import { stories } from './stories/index.js'
import { play } from './world/world.js'

const long = /hundred reloads|six windows|the last group|each damaged link|has filled|without a pause/

for (const [name, story] of Object.entries(stories)) {
  test(
    name,
    long.test(name) ? slow : {},
    async (t) => t.error(await play(story).catch((error: unknown) => error), 'all checks of the story hold')
  )
}
