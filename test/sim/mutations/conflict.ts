/**
 * Defines planted bugs in resolving two bodies with one seq, and in the checksums of values.
 */
import { servesTrueAfterForged } from '../frame-stories.js'
import type { Mutation } from '../mutations.js'
import { replace } from '../plant.js'
import { afterForged, clearedTwice, forgedUnder } from '../forgery-stories.js'

export const conflictMutations: readonly Mutation[] = [
  {
    name: 'each host keeps its own body when two bodies have one seq',
    seed: 1,
    history: 'double',
    patches: [replace('which of two bodies under one seq wins', () => () => false)]
  },
  {
    name: 'the last body to arrive wins when two bodies have one seq',
    seed: 1,
    history: 'double',
    patches: [replace('which of two bodies under one seq wins', (real) =>
      function(kind, held, change) {
        return (held?.seq === change.seq && held.author !== this['replica'].own) || real.call(this, kind, held, change)
      })]
  },
  {
    name: 'one host keeps the smaller body when two bodies have one seq',
    seed: 1,
    history: 'double',
    patches: [replace('which of two bodies under one seq wins', (real) =>
      function(kind, held, change) {
        const { own } = this['replica']
        const wins = real.call(this, kind, held, change)
        return own.host === 'h1' && held?.seq === change.seq && held.author !== own ? !wins : wins
      })]
  },
  {
    name: 'an own cell is not reissued when peers hold another body for it',
    seed: 1,
    history: 'double',
    patches: [replace('which of two bodies under one seq wins', (real) =>
      function(kind, held, change) {
        return held?.author !== this['replica'].own && real.call(this, kind, held, change)
      })]
  },
  {
    name: 'a greater body replaces an own cell like any other cell',
    seed: 1,
    history: 'double',
    patches: [replace('which of two bodies under one seq wins', (real) =>
      function(...args) {
        const replica = this['replica']
        const own = replica.own
        replica.own = replica.log.meet('nobody~0') as typeof own
        try {
          return real.apply(this, args)
        } finally {
          replica.own = own
        }
      })]
  },
  {
    name: 'a forged own change that peers hold is refused, but never overwritten',
    story: () => forgedUnder(100).some(([here, there]) => here !== there),
    patches: [replace('how a forged own change is answered', () => () => false)]
  },
  {
    name: 'a forged clear is answered by an empty clear, which another clear supersedes',
    story: () => afterForged('a clear of a cleared set', 50).values.flat().length < 3,
    patches: [replace('what overwrites a forged cell of a set', () => () => undefined)]
  },
  {
    name: 'a forged value of a deleted register is answered by a clear that the deletion supersedes',
    story: () => afterForged('a value of a deleted register', 50).values.includes('forged'),
    patches: [replace('what overwrites a forged cell of a register', () => () => undefined)]
  },
  {
    name: 'a forgery under a used seq is refused for ever when its answer is superseded',
    story: () => afterForged('a removal beside a clear of future adds', 2).doubts > 0,
    patches: [replace('how a forged own change is answered', (real) =>
      function(change) {
        return change.kind.kind !== 'set' && real.call(this, change)
      })]
  },
  {
    name: 'bodies are never compared while seqs differ',
    story: () => clearedTwice() > 0,
    patches: [replace('whether an audit starts', (real) =>
      function(ours, theirs, now) {
        const bodies = real.call(this, ours, theirs, now)
        return ours.text === theirs.text ? bodies : bodies === null ? null : false
      })]
  },
  {
    name: 'a peer that sends a forged change counts as holding the real change with that seq',
    story: () => !servesTrueAfterForged(),
    patches: [
      replace('how a received change is handled', (real) =>
        function(...args) {
          const outcome = real.apply(this, args)
          return outcome === 'lacked' ? 'kept' : outcome
        })
    ]
  },
  {
    name: 'the value of an overwritten cell stays in the checksum',
    seed: 3,
    history: 'double',
    patches: [replace('how a cell is subtracted from the checksums', (real) =>
      function(change) {
        return real.call(this, change, false)
      })]
  },
  {
    name: 'the value of a cell is subtracted before it was counted',
    seed: 5,
    history: 'double',
    patches: [replace('how a cell is subtracted from the checksums', (real) =>
      function(change) {
        return real.call(this, change, true)
      })]
  },
  {
    name: 'the values of a name stay in the old span when its expiry is extended',
    seed: 12,
    history: 'double',
    patches: [replace('what an expiring name adds to the checksums', (real) =>
      function(expiry) {
        const sum = real.call(this, expiry)
        sum.bodies = 0
        return sum
      })]
  },
  {
    name: 'values are compared before all of them are counted',
    seed: 84,
    history: 'double',
    patches: [replace('whether all values are counted', () => () => true)]
  },
  {
    name: 'values are never counted again',
    seed: 1,
    history: 'double',
    patches: [replace('when values are counted again', () => () => undefined)]
  }
]
