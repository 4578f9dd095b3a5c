/**
 * Defines planted mistakes in which boxes a member tells its pub to forget.
 */
import type { Mistake } from './mistake.js'
import { replace } from './spots.js'

export const supersededMistakes: readonly Mistake[] = [
  {
    name: 'a box is named before the pub has its winner',
    story: 'keeps a box while the pub is too full for the write that has won',
    patches: [replace('whether a winner holds up the forgetting', () => () => false)]
  },
  {
    name: 'a deleted box is named only when the pub has its deletion',
    story: 'frees the space of a deleted value when the pub has none for the deletion',
    patches: [replace('whether a winner holds up the forgetting', () =>
      function({ author, seq }) {
        return this['session'].peer?.covers(author, seq) !== true
      })]
  },
  {
    name: 'a box is named although the other members refuse its winner',
    story: 'shows a new member the value of a register that a write with a refused stamp has beaten',
    patches: [replace('whether a winner is in the future', () => () => false)]
  },
  {
    name: 'an unconfirmed journal names what it drops',
    story: 'names no box that it has dropped while its journal was unconfirmed',
    patches: [replace('whether a superseded change may return', () => () => false)]
  },
  {
    name: 'boxes of a kind that a member lacks are named',
    story: 'keeps the boxes of a kind that a member lacks',
    patches: [replace('the kinds that members lack', () => () => new Set())]
  },
  {
    name: 'a member does not count its cells',
    story: 'forgets a value that was deleted offline, before a restart',
    patches: [replace('the count of cells for the pub', () => () => undefined as never)]
  },
  {
    name: 'a member counts wrongly',
    story: 'sends no box again when a member returns after the pub has forgotten',
    patches: [replace('the count of cells for the pub', () => () => [0, 0])]
  }
]
