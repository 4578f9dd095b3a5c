/**
 * Plants bugs in the follow graph, against the invariants of addons/signed/graph-signing.ts.
 */
import { DeletionSender } from '../../../../lib/protocol/signed/deletion-sender.js'
import { FollowExchange } from '../../../../lib/protocol/signed/follow-exchange.js'
import { RefetchAllowance } from '../../../../lib/protocol/signed/refetch-allowance.js'
import { SignedSession } from '../../../../lib/protocol/signed/signed-session.js'
import { Backlog } from '../../../../lib/protocol/sync/backlog/backlog.js'
import { GraphSigning } from '../../../../addons/signed/graph-signing.js'
import { GraphExchange, StraySigning } from '../../../../addons/signed/stray-signing.js'
import { FollowReach } from '../../../../addons/signed/follow-reach.js'
import type { Mutation } from '../../../sim/mutations.js'
import { replacerOf } from '../../../sim/plant.js'
import { method } from '../../../sim/spot.js'
import { postsAfterLateClaim } from './history.js'
import { reachHistory } from './reach-history.js'
import { deletionHistory, postsAfterDeletion } from './stray-deletions.js'
import { doubtAfter, downloadAfter, toggleHistory } from './traffic.js'

const replace = replacerOf({
  'whether an identity may be dropped': method(StraySigning, (it) => it['canDrop']),
  'how a load finds its follows': method(GraphSigning, (it) => it.loadFollows),
  'what sessions forget when the reach changes': method(StraySigning, (it) => it['forgetAtSessions']),
  'whether a session carries an author': method(GraphExchange, (it) => it.has),
  'what a session does when the reach changes': method(GraphExchange, (it) => it.note),
  'whether a change is sent on request': method(Backlog, (it) => it['canResend']),
  'which changes of an author are sent': method(Backlog, (it) => it['serveAuthor']),
  'which repeats a follow excuses': method(RefetchAllowance, (it) => it.excuse),
  "what a session expects after the peer's follow": method(FollowExchange, (it) => it['expectStrays']),
  'what becomes of refusals after an unfollow': method(SignedSession, (it) => it['recountRefusals']),
  'which deletions a stray sends': method(DeletionSender, (it) => it.next),
  'what a host takes of a stray': method(StraySigning, (it) => it.deletionTestOf),
  'whether an edit of a list needs no walk': method(FollowReach, (it) => it.absorb)
})

const failsSome = (history: (seed: number) => string[]) => (): boolean =>
  Array.from({ length: 20 }, (_, i) => i + 1).some((seed) => history(seed).length > 0)

export const graphMutations: Mutation[] = [
  {
    name: 'an identity is dropped when it leaves the reach',
    patches: [replace('whether an identity may be dropped', () => () => true)]
  },
  {
    name: 'a stray is dropped once a peer is connected',
    patches: [replace('whether an identity may be dropped', (real) =>
      function(this: StraySigning, identity) {
        return real.call(this, identity) || this['replica'].sessions.size > 0
      })]
  },
  {
    name: 'a block drops nothing',
    patches: [replace('whether an identity may be dropped', () => () => false)]
  },
  {
    name: 'a load follows nobody',
    patches: [replace('how a load finds its follows', () => function*() {})]
  },
  {
    name: 'sessions send strays',
    patches: [replace('whether a session carries an author', () => FollowExchange.prototype.has)]
  },
  {
    name: "sessions keep a peer's vector of a stray",
    story: () => postsAfterLateClaim() < 3,
    patches: [replace('what sessions forget when the reach changes', () => () => {})]
  },
  {
    name: 'a stray that returns is not sent',
    patches: [replace('what a session does when the reach changes', () => FollowExchange.prototype.note)]
  },
  {
    name: 'a stray sends no deletions',
    story: failsSome(deletionHistory),
    patches: [replace('which deletions a stray sends', () => () => null)]
  },
  {
    name: "a host ignores a stray's deletions",
    story: () => postsAfterDeletion('offline').length > 1,
    patches: [replace('what a host takes of a stray', () => () => () => false)]
  },
  {
    name: 'a download goes on after a block',
    story: () => downloadAfter('block', 'connected').sent > 4,
    patches: [replace('whether a change is sent on request', () => () => true)]
  },
  {
    name: 'the newest changes of a requested author are skipped',
    patches: [replace('which changes of an author are sent', (real) =>
      function(this: Backlog, author, lack, batch) {
        return (lack.isLead && lack.asked !== null) || real.call(this, author, lack, batch)
      })]
  },
  {
    name: 'the answers to follows count as repeats',
    story: failsSome(toggleHistory),
    patches: [replace('which repeats a follow excuses', () => () => {})]
  },
  {
    name: 'a stray that returns at the peer counts as repeats',
    story: failsSome(toggleHistory),
    patches: [replace("what a session expects after the peer's follow", () => () => {})]
  },
  {
    name: 'the refused changes of a pruned identity stay a doubt',
    story: () => doubtAfter('prune', false).ms >= 1_000,
    patches: [replace('what becomes of refusals after an unfollow', () => () => {})]
  },
  {
    name: 'no unfollow of an identity in reach causes a walk',
    story: failsSome(reachHistory),
    patches: [replace('whether an edit of a list needs no walk', (real) =>
      function(this: FollowReach, edit) {
        return real.call(this, edit) || !edit.isAdded
      })]
  }
]
