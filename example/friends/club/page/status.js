/**
 * Keeps this path working for apps of version 0.9.0. New apps import `pull-gossip/club`.
 */
import { formerExports } from 'pull-gossip/club'
import { sentenceOf } from './words.js'

const { clubSummaryOf, nodeSummaryOf } = formerExports.status
const pairOf = (summary, { converting }) => [summary.tone, sentenceOf({ ...summary, converting })]

/** Returns a tone, which is `good`, `waiting` or `bad`, and a sentence. */
export const wordsOf = (status, isLoaded) => pairOf(nodeSummaryOf(status, isLoaded), status)

/** Like `wordsOf`. A member is up to date only if the pub also has all their photos. */
export function clubWordsOf(status, isLoaded, membership, uploads) {
  return pairOf(clubSummaryOf(status, isLoaded, membership, uploads), status)
}
