/**
 * Defines planted bugs in comparing a vector in parts, and the patch that lets small stores do that.
 */
import type { EntrySnapshot } from '../../../lib/protocol/sync/ack-sender.js'
import { summaryStories } from '../../signed/summary-stories.js'
import type { Mutation } from '../mutations.js'
import { partsStories } from '../parts-stories.js'
import { replace } from '../plant.js'

/** Makes every host offer sketches, so that the few authors of random histories have equal and differing entries. */
export const partsEverywhere = replace('whether a host offers sketches', () => () => true)

const stories = { ...partsStories, ...summaryStories }

function story(name: keyof typeof stories): () => boolean {
  return () => {
    try {
      stories[name]()
      return false
    } catch (error) {
      if (error instanceof TypeError) throw error
      return true
    }
  }
}

const fewWriters = story('sends only the new changes and the entries of their parts when a few writers have written')

export const partsMutations: readonly Mutation[] = [
  {
    name: 'a sum covers only which authors a part has',
    seed: 2,
    options: { audit: false },
    patches: [
      partsEverywhere,
      replace('the items of a sketch', (real) =>
        function(entries, lineOf) {
          real.call(this, entries, (entry) => lineOf({ ...entry as EntrySnapshot, have: 0, ranges: [] }))
        })
    ]
  },
  {
    name: 'a sum leaves out the ranges',
    story: story('fills a gap when two entries differ only in their ranges'),
    patches: [replace('the items of a sketch', (real) =>
      function(entries, lineOf) {
        real.call(this, entries, (entry) => lineOf({ ...entry as EntrySnapshot, ranges: [] }))
      })]
  },
  {
    name: 'an equal part acknowledges the changes that came after its sum',
    story: story('exchanges a write, and confirms it no sooner, when it is made at any moment of the opening'),
    patches: [
      replace("what follows the vector's sketch", (real) =>
        function(result) {
          real.call(this, { ...result, equal: result.equal.map((entry) => ({ ...entry, have: entry.author.held.have })) })
        })
    ]
  },
  {
    name: 'an equal part acknowledges nothing',
    story: fewWriters,
    patches: [replace("what follows the vector's sketch", (real) =>
      function(result) {
        real.call(this, { ...result, equal: [] })
      })]
  },
  {
    name: 'the differing parts are not sent',
    story: fewWriters,
    patches: [replace("what follows the vector's sketch", (real) =>
      function(result) {
        real.call(this, { ...result, differing: [] })
      })]
  },
  {
    name: 'sums do not wait for the journal',
    story: story('sends no sums while the journal lacks a change that they would acknowledge'),
    patches: [replace('whether a frame waits for the journal', (real) =>
      function(frame, more) {
        return 'sums' in frame ? frame : real.call(this, frame, more)
      })]
  },
  {
    name: 'sums have no salt',
    story: story('sends other sums of the same vector when the hello of the peer is another'),
    patches: [replace('the salt of the sums', () => () => 'A'.repeat(22))]
  },
  {
    name: 'the signed check begins before the catch-up has arrived',
    story: story('sends no digests when a new change takes a while to arrive'),
    patches: [replace('whether the digest comparison waits for the catch-up', () => () => false)]
  },
  {
    name: 'a peer that never claims puts the signed check off forever',
    story: story('finds two changes under one seq when the peer never claims'),
    patches: [replace('whether the digest comparison waits for the catch-up', (real) =>
      function() {
        return real.call(this, 0)
      })]
  }
]
