/**
 * Defines planted bugs in sketches, and in the follows that a host keeps of its peers.
 */
import type { EntrySnapshot } from '../../../lib/protocol/sync/vectors/ack-sender.js'
import { keptFollowStories } from '../../addons/signed/kept-follow-stories.js'
import { summaryStories } from '../../addons/signed/summary-stories.js'
import type { Mutation } from '../mutations.js'
import { sketchStories } from '../sketch-stories.js'
import { replace, type Patch } from '../plant.js'
import { sketchesEverywhere } from '../sketches-everywhere.js'

const stories = { ...sketchStories, ...summaryStories, ...keptFollowStories }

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

const fewWriters = story('sends only the new changes and their entries when a few writers have written')
const madeUp = story('doubles its symbols up to the length of its vector, and confirms nothing, when a peer makes its own up')
const malformed = story('ends no other session when symbols are cut, missing or not due')

/** Changes the number of symbols of each later round. A `next` of 0 would end the sketch. */
function growsBy(rule: (size: number, next: number) => number): Patch {
  return replace('how many symbols the next round has', (real) =>
    function(tally) {
      return rule(this['size'], real.call(this, tally))
    })
}

export const sketchMutations: readonly Mutation[] = [
  {
    name: 'a sketch covers only which authors a vector has',
    seed: 2,
    options: { audit: false },
    patches: [
      sketchesEverywhere,
      replace('the items of a sketch', (real) =>
        function(entries, lineOf) {
          real.call(this, entries, (entry) => lineOf({ ...entry as EntrySnapshot, have: 0, ranges: [] }))
        })
    ]
  },
  {
    name: 'a sketch leaves out the ranges',
    story: story('fills a gap when two entries differ only in their ranges'),
    patches: [replace('the items of a sketch', (real) =>
      function(entries, lineOf) {
        real.call(this, entries, (entry) => lineOf({ ...entry as EntrySnapshot, ranges: [] }))
      })]
  },
  {
    name: 'an equal entry acknowledges the changes that came after its sketch',
    story: story('exchanges a write, and confirms it no sooner, when it is made at any moment of the opening'),
    patches: [
      replace("what follows the vector's sketch", (real) =>
        function(result) {
          real.call(this, { ...result, equal: result.equal.map((entry) => ({ ...entry, have: entry.author.held.have })) })
        })
    ]
  },
  {
    name: 'an equal entry acknowledges nothing',
    story: fewWriters,
    patches: [replace("what follows the vector's sketch", (real) =>
      function(result) {
        real.call(this, { ...result, equal: [] })
      })]
  },
  {
    name: 'the differing entries are not sent',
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
    name: 'a peer that never claims puts the signed check off',
    story: story('finds two changes under one seq when the peer never claims'),
    patches: [replace("whether the peer's catch-up has stopped", () => () => false)]
  },
  {
    name: 'a sketch of digests covers only their authors',
    story: story('finds two changes under one seq when the vectors are equal'),
    patches: [replace('the items of a sketch', (real) =>
      function(items, lineOf) {
        real.call(this, items, (item) => (Array.isArray(item) ? String(item[0]) : lineOf(item)))
      })]
  },
  {
    name: 'a sketch that is given up acknowledges all entries',
    story: madeUp,
    patches: [replace("what follows the vector's sketch", (real) =>
      function(result) {
        real.call(this, result.equal.length > 0 ? result : { ...result, equal: result.differing })
      })]
  },
  {
    name: 'symbols count as a claim',
    story: story('is in sync only after a claim when the symbols are equal'),
    patches: [replace('how a have message is handled', (real) =>
      function(message, peer) {
        real.call(this, message.sketched === undefined ? message : { ...message, claim: 'all' }, peer)
      })]
  },
  {
    name: 'a cut symbol is padded',
    story: malformed,
    patches: [replace('how symbols are received', (real) =>
      function(sketched) {
        real.call(this, { ...sketched, sums: sketched.sums.padEnd(16, 'A') })
      })]
  },
  {
    name: 'symbols that are not due are ignored',
    story: malformed,
    patches: [replace('whether a have must have symbols', (real) =>
      function(sketched) {
        if (this.sketch.isWaiting) real.call(this, sketched)
      })]
  },
  {
    name: 'a vector is accepted while symbols are due',
    story: malformed,
    patches: [replace('whether a have must have symbols', (real) =>
      function(sketched) {
        if (sketched !== undefined) real.call(this, sketched)
      })]
  },
  { name: 'each round adds only eight symbols', story: madeUp, patches: [growsBy((size, next) => Math.min(next, size + 8))] },
  { name: 'symbols grow beyond the length of the list', story: madeUp, patches: [growsBy((size) => 2 * size)] },
  {
    name: "a negative key has this host's own number",
    seed: 1,
    history: 'opening',
    patches: [
      sketchesEverywhere,
      replace("which of the peer's numbers names an author", (real) =>
        function(entry) {
          return real.call(this, entry) === null ? null : -entry.author.number
        })
    ]
  },
  {
    name: "a forgotten author's entry overwrites that of the same id",
    story: story('acknowledges the changes of an identity when they return between a new follow and the next vector'),
    patches: [replace('which restated authors a vector lists', () =>
      function() {
        return [...this['restated']]
      })]
  },
  {
    name: 'later follows do not wait for the sketch',
    story: story('takes an acknowledgement back when a block comes between two rounds of symbols'),
    patches: [replace('whether follows wait for a sketch', () => () => false)]
  },
  {
    name: "a follow is lost between the own hash and the peer's list",
    story: story('gets the posts of an identity when a restarted phone follows it at any moment of the opening'),
    patches: [replace('how a session notes an own follow', (real) =>
      function(identity) {
        if (this.isKnown) real.call(this, identity)
      })]
  },
  {
    name: 'different follows have one hash',
    story: story('sees that it is not followed when two lists of one length differ'),
    patches: [replace('how the hashes of follows are compared', (real) =>
      function(_, peer) {
        real.call(this, { lists: [this['ours'].snapshot.hash, ''] }, peer)
      })]
  },
  {
    name: 'a kept list counts although its owner names another hash',
    story: story('serves the older list when a phone returns from a backup'),
    patches: [replace('how the hashes of follows are compared', (real) =>
      function({ lists: [own, kept] }, peer) {
        real.call(this, { lists: [this['kept'].of(peer.host)?.hash ?? own, kept && this['ours'].snapshot.hash] }, peer)
      })]
  },
  {
    name: 'a list is kept as it was at the start of its session',
    story: story('sends no list when a phone returns while its old session is half open'),
    patches: [replace('how the follows of a connected peer are kept', (real) =>
      function(host, follows) {
        real.call(this, host, follows)
        this.pack(host, follows)
      })]
  },
  {
    name: 'kept lists may take a fifth of bytesMax',
    story: story('keeps only the latest lists when all would take over a tenth of bytesMax'),
    patches: [replace('how many bytes the kept lists may take', (real) =>
      function() {
        return 2 * real.call(this)
      })]
  },
  {
    name: 'a list of any length is kept',
    story: story('lets a stranger send its list again when that is far longer than the store'),
    patches: [replace('whether a list is short enough to keep', () => () => true)]
  }
]
