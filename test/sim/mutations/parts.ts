/**
 * Defines planted bugs in comparing a vector in parts, and the patch that lets small stores do that.
 */
import { summaryStories } from '../../signed/summary-stories.js'
import type { Mutation } from '../mutations.js'
import { partsStories } from '../parts-stories.js'
import { replace } from '../plant.js'

/** Makes every host offer 1 to 16 parts, so that the few authors of random histories have equal and differing ones. */
export const partsEverywhere = replace('how many parts a host offers', () =>
  function() {
    return Math.min(4, this['session'].replica.log.authorsSize - 1)
  })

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
      replace('the sum of a part', (real) =>
        function(entries, salt) {
          return real.call(this, entries.map(({ author }) => ({ author, have: 0, ranges: [] })), salt)
        })
    ]
  },
  {
    name: 'a sum leaves out the ranges',
    story: story('fills a gap when two entries differ only in their ranges'),
    patches: [replace('the sum of a part', (real) =>
      function(entries, salt) {
        return real.call(this, entries.map((entry) => ({ ...entry, ranges: [] })), salt)
      })]
  },
  {
    name: 'an equal part acknowledges the changes that came after its sum',
    story: story('exchanges a write, and confirms it no sooner, when it is made at any moment of the opening'),
    patches: [
      replace('what follows when a part is equal', (real) =>
        function(entries) {
          real.call(this, entries.map((entry) => ({ ...entry, have: entry.author.held.have })))
        })
    ]
  },
  {
    name: 'an equal part acknowledges nothing',
    story: fewWriters,
    patches: [replace('what follows when a part is equal', () => () => {})]
  },
  {
    name: 'the differing parts are not sent',
    story: fewWriters,
    patches: [replace('which authors follow the sums', (real) =>
      function(theirs) {
        return real.call(this, theirs).slice(0, 0)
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
    patches: [replace('the salt of the sums', () => () => '')]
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
