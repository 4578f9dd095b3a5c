/**
 * All stories of groups. Each throws if a promise is broken.
 */
import { clockStories } from './clocks.js'
import { linkStories } from './links.js'
import { logoutStories } from './logouts.js'
import { lostPubStories } from './lost-pubs.js'
import { moveStories } from './moves.js'
import { obstacleStories } from './obstacles.js'
import { removalStories } from './removals.js'
import { restoreStories } from './restores.js'
import { tabStories } from './tabs.js'

export const stories = {
  ...clockStories,
  ...linkStories,
  ...logoutStories,
  ...lostPubStories,
  ...moveStories,
  ...obstacleStories,
  ...removalStories,
  ...restoreStories,
  ...tabStories
}
