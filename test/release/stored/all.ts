/**
 * Lists the samples that make up a release's set.
 */
import { positions } from './count.js'
import { goneGroup, groups } from './groups.js'
import { history } from './history.js'
import { image, journals } from './journals.js'
import { records } from './records.js'
import { highestStamps, rooms } from './rooms.js'
import type { Sample } from './sample.js'
import { followGraph, signatures } from './signed.js'
import { exported, overwritten, restored } from './unconfirmed.js'
import { relayed, renewed, values, visits } from './values.js'

export const samples: readonly Sample[] = [
  journals,
  image,
  values,
  renewed,
  relayed,
  visits,
  exported,
  restored,
  overwritten,
  signatures,
  followGraph,
  history,
  records,
  rooms,
  highestStamps,
  groups,
  goneGroup,
  positions
]
