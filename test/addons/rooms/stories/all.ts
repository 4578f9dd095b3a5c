/**
 * Lists the stories of rooms. Each file has those of one promise.
 */
import { backupStories } from './backups.js'
import { convergenceStories } from './convergence.js'
import { costStories } from './costs.js'
import { openStories } from './open-rooms.js'
import { raceStories } from './races.js'
import { reloadStories } from './reloads.js'
import { rightsStories } from './rights.js'

export const stories = {
  ...convergenceStories,
  ...openStories,
  ...raceStories,
  ...rightsStories,
  ...costStories,
  ...reloadStories,
  ...backupStories
}

export type StoryName = keyof typeof stories
