/**
 * Defines planted mistakes in what a member repairs, and in what it does about its pub's time and space.
 */
import { replace as replaceInSessions } from '../../../sim/plant.js'
import type { Mistake } from './mistake.js'
import { replace } from './spots.js'

const extended = 'repairs a name of two hours that was extended while a member was away'
const early = 'is not settled until the time of a write has come, when a reader refuses it'

export const repairMistakes: readonly Mistake[] = [
  {
    name: "a member's sketch has its own lives",
    story: 'keeps an early write unconfirmed when a reconnect stops after the sketch',
    patches: [replaceInSessions('how a hello is handled', (real) =>
      function(message) {
        Object.assign(this['session'].replica.cautions, { sketchesOwn: true })
        real.call(this, message)
      })]
  },
  {
    name: 'names that expire soon are not compared',
    story: 'repairs the last heartbeat before it expires when a pub has withheld it',
    patches: [replace('the difference to an anchor', (real) =>
      function(anchor) {
        return real.call(this, { ...anchor, ladder: null })
      })]
  },
  { name: 'each repair exchanges all', story: extended, patches: [replace('the names of a small exchange', () => () => [])] },
  {
    name: 'a member without a comparable anchor asks for nothing',
    story: 'repairs an extended name when no anchor can be compared',
    patches: [replace('the names of a small exchange', () => () => []), replace('the partial values to ask for', () => () => [])]
  },
  {
    name: 'an offline anchor has no base',
    story: 'fills a hole when each member writes a name of its own at each start',
    patches: [replace('the base of an anchor', () => () => null)]
  },
  {
    name: 'each estimate counts as exact',
    story: 'exchanges nothing when two members remove one element offline',
    patches: [replace('the names that a peer has changed', () => () => {})]
  },
  {
    name: 'only exact estimates count',
    story: 'fills a hole when all members write one name at each start',
    patches: [replace('the exchange after a visit', (real) =>
      function(estimate, anchors) {
        return estimate.isExact ? real.call(this, estimate, anchors) : null
      })]
  },
  {
    name: "other members' suspicions are not read",
    story: 'fills a hole at the first visit after another member has noticed it',
    patches: [replace('the exchange after a visit', (real) =>
      function(estimate) {
        return real.call(this, estimate, [])
      })]
  },
  {
    name: 'a write ends the memory of a difference',
    story: 'fills a hole after a write and a restart, although its author never returns',
    patches: [replace('the memory of a difference', () => () => {})]
  },
  {
    name: 'an absent member is served at each visit',
    story: 'stops sending all at each visit for a member with a hole that never returns',
    patches: [replace('whether an absent member is served', () => () => false)]
  },
  {
    name: 'a gap counts as a hole',
    story: 'tells the writer, and exchanges nothing, when its clock is ahead',
    patches: [replace('the gaps in a mark', () => () => [])]
  },
  { name: 'stamps are not checked', story: early, patches: [replace('whether a write is early', () => () => false)] },
  { name: 'an early write is settled', story: early, patches: [replace('the vector without a write', () => (entry) => entry)] },
  {
    name: "the pub's time alone refuses a write",
    story: "is settled when the pub's clock is behind, and is warned until a second member shows that",
    patches: [replace('whether a reader agrees', () => () => true)]
  },
  {
    name: 'an event replaces a recent one',
    story: 'delivers each event of a burst when the room is a third full',
    patches: [replace('whether a cell of a ring is free', () => () => true)]
  },
  {
    name: 'a pub tells no figures',
    story: 'tells writers and readers once when half of the room is used',
    patches: [replace("the pub's figures", () => () => {})]
  },
  {
    name: 'each event keeps a cell at the pub',
    story: 'delivers events and a lasting write when the events would fill the room twice',
    patches: [replace('the cell of an event', () => () => null)]
  },
  {
    name: 'all members answer at once',
    story: 'lets few readers answer when the writers of crossed writes have left',
    patches: [replace('the wait before an answer', () => () => 3_000)]
  },
  {
    name: 'each heartbeat gets an anchor',
    story: 'writes no anchor for ten minutes when members only repeat their heartbeats',
    patches: [replace('whether a change can wait', () => () => false)]
  },
  {
    name: 'no heartbeat gets an anchor',
    story: 'repairs the last heartbeat before it expires when a pub has withheld it',
    patches: [replace('the wait of transient writes', () => () => 600_000)]
  },
  {
    name: 'unknown kinds are compared',
    story: 'exchanges nothing when a member lacks a lasting kind, and the pub keeps all boxes',
    patches: [replace('whether kinds are equal', () => () => true)]
  },
  {
    name: 'a lone write leaves without its anchor',
    story: 'sends the anchor of a lone write with it, and no other later',
    patches: [replace('the anchor of a lone write', () => () => {})]
  }
]
