/**
 * Defines planted bugs of counters, registers and sets.
 */
import type { RegisterWrite } from '../../../lib/protocol/kinds/register.js'
import { clearPart } from '../../../lib/protocol/kinds/set.js'
import { Removal } from '../../../lib/protocol/kinds/set-body.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import { tooFarAhead } from '../stories.js'
import type { Mutation } from '../mutations.js'
import { replace } from '../plant.js'

export const kindMutations: readonly Mutation[] = [
  {
    name: 'all cells of an element are dropped once it is removed',
    seed: 1,
    options: { kinds: true },
    patches: [replace('which cells of a set are superseded', () =>
      function({ name, part }) {
        return part === clearPart || this.has(name, part.slice(1)) ? [] : [...name.cells()].filter((cell) => cell.part === part)
      })]
  },
  {
    name: 'a clear covers the remove of an add that it has not seen',
    seed: 9,
    options: { kinds: true },
    patches: [replace('which cells of a set are superseded', (real) =>
      function(change) {
        const cleared = [...change.name.cells()].some(({ part }) => part === clearPart)
        const removes = [...change.name.cells()].filter(({ part, body }) => cleared && part !== clearPart && body === 0)
        return [...new Map([...real.call(this, change), ...removes].map((one) => [one.row, one])).values()]
      })]
  },
  {
    name: 'a clear covers only the held prefix of each author',
    seed: 35,
    options: { kinds: true },
    patches: [replace('what a clear of a set covers', (real) =>
      function(...args) {
        const { removed } = real.apply(this, args) as Removal
        return new Removal(0, removed, new Map())
      })]
  },
  {
    name: 'an element that is added again forgets what its author removed',
    seed: 4,
    options: { kinds: true },
    patches: [replace('what an add to a set writes', () => (_, seq) => seq)]
  },
  {
    name: 'the first write to arrive wins when two writes of a register have one stamp',
    seed: 48,
    options: { kinds: true },
    patches: [replace('which cells of a register are superseded', (real) =>
      function(change) {
        const stampOf = ({ body }: Change): number => (body as RegisterWrite).stamp
        const isTie = change.name.cells().some((cell) => cell.author !== change.author && stampOf(cell) === stampOf(change))
        return isTie ? [change] : real.call(this, change)
      })]
  },
  {
    name: 'a clear removes concurrent adds that it has not seen',
    seed: 1,
    options: { kinds: true },
    patches: [replace('what a clear of a set covers', (real) =>
      function(name, holding, own) {
        return real.call(this, name, { ...holding, have: (author) => holding.have(author) + 3 }, own)
      })]
  },
  {
    name: 'a stamp is accepted however far it is ahead',
    story: tooFarAhead,
    patches: [replace('how far a stamp is ahead', () => () => 0)]
  },
  {
    name: 'decrements are subtracted from the total of increments',
    seed: 2,
    history: 'network',
    patches: [replace('how the totals of a counter are stored', (real) =>
      function(plus, minus) {
        return real.call(this, Math.max(0, plus - minus), 0)
      })]
  },
  {
    name: 'a sweep of a set removes present elements',
    seed: 5,
    options: { kinds: true, sweeps: true },
    patches: [replace('what a sweep of a set covers', () =>
      function(name, holding, own) {
        return this.kind.clear(name, holding, own)
      })]
  },
  {
    name: 'a sweep of a set covers adds that this host does not hold yet',
    seed: 5,
    options: { kinds: true, sweeps: true },
    patches: [replace('what a sweep of a set covers', (real) =>
      function(name, holding, own) {
        const body = real.call(this, name, holding, own)
        if (!(body instanceof Removal)) return body
        const removed = new Map([...body.removed].map(([author, seq]) => [author, Math.max(seq, holding.have(author)) + 3]))
        return new Removal(0, removed, body.seen, body.reach)
      })]
  }
]
