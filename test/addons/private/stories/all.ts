/**
 * Lists the stories of groups.
 */
import { constructionStories } from './construction.js'
import { costStories } from './costs.js'
import { forgeryStories } from './forgeries.js'
import { holeStories } from './holes.js'
import { honestStories } from './honest.js'
import { lifeStories } from './lives.js'
import { obstacleStories } from './obstacles.js'
import { supersededStories } from './superseded.js'
import { visitStories } from './visits.js'

export const stories = {
  ...honestStories,
  ...holeStories,
  ...visitStories,
  ...obstacleStories,
  ...costStories,
  ...lifeStories,
  ...supersededStories,
  ...forgeryStories,
  ...constructionStories
}
