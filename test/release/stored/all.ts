/**
 * Lists the samples that make up a release's set.
 */
import { positions } from './count.js'
import { goneGroup, groups, restoredPub } from './groups.js'
import { history } from './history.js'
import { image, journals } from './journals.js'
import { editors, records } from './records.js'
import { highestStamps, rooms } from './rooms.js'
import type { Sample } from './sample.js'
import { followGraph, frozenKey, signatures } from './signed.js'
import { exported, overwritten, restored } from './unconfirmed.js'
import { uses } from './uses.js'
import { members, relayed, renewed, values, visits } from './values.js'

export const samples: readonly Sample[] = [
  journals,
  image,
  values,
  uses,
  renewed,
  relayed,
  visits,
  members,
  exported,
  restored,
  overwritten,
  signatures,
  followGraph,
  frozenKey,
  history,
  records,
  editors,
  rooms,
  highestStamps,
  groups,
  restoredPub,
  goneGroup,
  positions
]
