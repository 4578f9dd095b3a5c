/**
 * Lists all stories, by the names of their tests.
 */
import { compactions } from './compactions.js'
import { existence } from './existence.js'
import { expiry } from './expiry.js'
import { polls } from './polls.js'
import { restores } from './restores.js'
import { rollouts } from './rollouts.js'
import { searches } from './searches.js'
import { writes } from './writes.js'

export const stories = { ...writes, ...polls, ...restores, ...compactions, ...expiry, ...rollouts, ...existence, ...searches }
