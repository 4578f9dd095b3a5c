/**
 * Defines planted mistakes of anchors, and of the rules that a member's core follows.
 */
import { anchorName, bodyOf } from '../../../../addons/private/anchors/anchor.js'
import { anchorKind } from '../../../../lib/protocol/replica/name-visibility.js'
import type { Expire } from '../../../../lib/protocol/log/expire-time.js'
import { NameRules } from '../../../../lib/protocol/replica/name-rules.js'
import type { Cautions } from '../../../../lib/protocol/replica/replica-options.js'
import type { Mistake } from './mistake.js'
import { replace } from './spots.js'

const hole = 'fills a hole once the pub is honest, although the author is away'

function withOptions(cautions: Cautions): Mistake['patches'] {
  return [replace("the options of a member's core", (real) =>
    function(options) {
      return { ...real.call(this, options), ...cautions }
    })]
}

export const anchorMistakes: readonly Mistake[] = [
  {
    name: 'a request gets unconfirmed writes',
    story: 'counts once when a pub asks for unconfirmed writes, and sends them back',
    patches: withOptions({ resendsUnconfirmed: true })
  },
  {
    name: 'a copy of a journal moves its writes',
    story: 'counts once when a pub shows a restored member a false timeline',
    patches: withOptions({ movesCopiedWrites: true })
  },
  {
    name: 'an import moves the writes of an export',
    story: 'counts once when a member imports unconfirmed writes that a pub has sent with a false timeline',
    patches: withOptions({ movesCopiedWrites: true })
  },
  {
    name: 'an author moves its exported writes',
    story: 'counts once when a pub sends a member its exported writes with a false timeline',
    patches: withOptions({ movesCopiedWrites: true })
  },
  {
    name: 'a clear believes the vector',
    story: 'keeps a withheld element when its set is cleared',
    patches: [replace('how far a clear believes the vector', () => NameRules.prototype.completeUpto)]
  },
  {
    name: 'a clear believes an anchor about a set that expires',
    story: 'does not clear a withheld element of a set that expires within a minute',
    patches: [replace('how far a clear believes the vector', (real) =>
      function(_, author) {
        return real.call(this, undefined as never, author)
      })]
  },
  {
    name: 'a clear believes no anchor',
    story: 'compacts the removed elements of another author whose anchor has matched',
    patches: [replace('how far a clear believes the vector', () => () => 0)]
  },
  {
    name: 'markers expire',
    story: 'shows a new member no deleted counts of a name that was extended afterwards',
    patches: [replace('the expiry of markers', () => NameRules.prototype.markerExpiryOf as () => Expire)]
  },
  {
    name: 'no anchor is written',
    story: 'needs no session at a reconnect when members have dropped cells that the pub keeps',
    patches: [replace('the writing of an anchor', () => () => {}), replace('whether a member is settled', () => () => true)]
  },
  {
    name: 'no anchor is written at close',
    story: 'sends its anchor when it closes right after a write',
    patches: [replace('the anchor at close', () => () => {})]
  },
  {
    name: "an anchor does not name its author's last write",
    story: "fills a hole that only its author's anchor follows",
    patches: [replace('the writing of an anchor', () =>
      function({ holdings }) {
        const { replica } = this['core']
        const notes = { base: null, suspicion: null, resent: null, early: [], hasPartial: false }
        replica.write(replica.kind(anchorKind), anchorName, '', null, bodyOf(replica.nextSeq, 0, holdings, notes))
      })]
  },
  {
    name: 'an anchor does not name the last write of an author without one',
    story: 'brings a withheld deletion of the last write of an author that has crashed before its anchor',
    patches: [replace('the writing of an anchor', (real) =>
      function(found) {
        Object.assign(found.holdings, { unanchored: [] })
        real.call(this, found)
      })]
  },
  { name: 'checksums are not compared', story: hole, patches: [replace('the difference to an anchor', () => () => null)] },
  {
    name: 'names that expire are not compared',
    story: 'fills a hole in a name that expires in a week',
    patches: [replace('the difference to an anchor', (real) =>
      function(anchor) {
        return real.call(this, { ...anchor, ladder: null })
      })]
  },
  { name: 'a difference is not repaired', story: hole, patches: [replace('the exchange of all changes', () => () => false)] },
  {
    name: 'a session is done during an exchange',
    story: 'fills a hole when the room is idle before the answer arrives',
    patches: [replace('whether an exchange is under way', () => () => false)]
  },
  {
    name: 'a partial repair is not continued',
    story: 'brings back many names whose extension was withheld until they were dropped',
    patches: [replace('the differences of a session', (real) =>
      function(differences) {
        real.call(this, differences.map((one) => ({ ...one, residue: 1 })))
      })]
  },
  {
    name: 'a room with a difference has a digest',
    story: hole,
    patches: [replace('whether a member is settled', () => () => true)]
  },
  {
    name: 'an anchor that differs gets no answer',
    story: 'fills a hole of the pub, which only the author can',
    patches: [replace('whether an answer is owed', () => () => false), replace('the memory of a difference', () => () => {})]
  },
  {
    name: 'an anchor that differs is answered at each look',
    story: 'comes to rest although a member with a hole never returns',
    patches: [replace('whether an answer is owed', () =>
      function() {
        return this.differing.length > 0
      })]
  },
  {
    name: 'only writers write anchors',
    story: 'fills a hole whose author has crashed before its anchor, and never returns',
    patches: [replace('whether an anchor is lacking', () => () => false)]
  },
  {
    name: 'settled waits for anchors',
    story: 'is settled offline when it has written nothing but an anchor',
    patches: [replace('the last write that a user waits for', () =>
      function() {
        return this['replica'].own.held.have
      })]
  }
]
