/**
 * Plants bugs that confirm an unsent write. confirmations.ts finds them.
 */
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
