/**
 * Plants bugs that confirm an unsent write. confirmations.ts finds them.
 */
import { SeqSet } from '../../../lib/protocol/log/seq-set.js'
import type { Mutation } from '../mutations.js'
import { replace } from '../plant.js'

export const confirmationMutations: readonly Mutation[] = [
  {
    name: 'a start that has lost cells counts none as held',
    seed: 6,
    patches: [replace('what the first vector says of an author', (real) =>
      function(held, rangesMax) {
        if (held !== this.held) real.call(this, held, rangesMax)
      })]
  },
  {
    name: 'the highest ranges always stand for the forgotten ones',
    seed: 45,
    patches: [replace('which seqs a peer must acknowledge', () => (author) => author.held)]
  }
]

/** crossed-claims.ts finds these. */
export const crossedClaimMutations: readonly Mutation[] = [
  {
    name: 'a lost acknowledgement is never asked for again',
    seed: 2,
    patches: [replace('what an answer without all acknowledgements leads to', () => () => {})]
  },
  {
    name: 'a peer that has dropped a write as expired is never asked again',
    seed: 13,
    patches: [replace('what an answer without all acknowledgements leads to', (real) =>
      function(peer, echoedTo) {
        const { obstacles, sender } = this['session']
        if (obstacles.hasLateWrite) sender.ackSender.ackRequest.takeAnswer(echoedTo)
        else real.call(this, peer, echoedTo)
      })]
  },
  {
    name: 'an answer acknowledges later writes too',
    patches: [replace('what an answer without all acknowledgements leads to', () =>
      function(peer) {
        const { log } = this['session'].replica
        for (const author of log.everyAuthor()) peer.held(author)?.raise(author.highest)
      })]
  },
  {
    name: 'a write that a later one has replaced needs no acknowledgement',
    patches: [replace('which seqs a peer must acknowledge', () => (author) => {
      const live = new SeqSet()
      author.show(live, Infinity)
      return live
    })]
  }
]
