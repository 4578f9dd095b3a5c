/**
 * All stories of groups. Each throws if a promise is broken.
 */
import { linkStories } from './links.js'
import { moveStories } from './moves.js'
import { obstacleStories } from './obstacles.js'
import { tabStories } from './tabs.js'

export const stories = { ...linkStories, ...moveStories, ...obstacleStories, ...tabStories }
