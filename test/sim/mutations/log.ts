/**
 * Defines planted bugs of the log: in the sets of held seqs, and in the order of changes.
 */
import type { Mutation } from '../mutations.js'
import { replace } from '../plant.js'

export const logMutations: readonly Mutation[] = [
  {
    name: 'the index of an author is not sorted',
    seed: 5,
    patches: [replace('where a row is inserted into an index', () =>
      function(row, rank) {
        this['blocks'].at(-1)?.push(row, rank)
      })]
  },
  {
    name: 'excess ranges are joined to the prefix',
    seed: 69,
    options: { rangesMax: 2, audit: false },
    patches: [replace('how a range of seqs is added', (real) =>
      function(from, to, max) {
        const moved = real.call(this, from, to, Infinity)
        const ranges = this.ranges()
        if (ranges.length > max) this.raise((ranges[0] as [number, number])[1])
        return moved
      })]
  },
  {
    name: 'the highest ranges are forgotten instead of the lowest',
    seed: 5,
    history: 'network',
    patches: [replace('how a range of seqs is added', (real) =>
      function(from, to, max) {
        const moved = real.call(this, from, to, Infinity)
        const lowest = this.ranges().slice(0, max)
        this.reset(this.have)
        for (const range of lowest) real.call(this, ...range, Infinity)
        return moved
      })]
  },
  {
    name: 'a range that is forgotten immediately counts as news',
    seed: 1,
    history: 'misfortune',
    patches: [replace('how a range of seqs is added', (real) =>
      function(from, to, max) {
        const wasHeld = this.holds(from, to)
        return real.call(this, from, to, max) || !wasHeld
      })]
  },
  {
    name: 'the number of ranges has no limit',
    seed: 10,
    history: 'network',
    patches: [replace('how a range of seqs is added', (real) =>
      function(from, to) {
        return real.call(this, from, to, Infinity)
      })]
  }
]
