/**
 * Plants bugs in the follow graph, against the invariants of lib/signed/graph-signing.ts.
 */
import { FollowExchange } from '../../../lib/protocol/signed/follows.js'
import { GraphExchange, GraphSigning } from '../../../lib/signed/graph-signing.js'
import type { Mutation } from '../../sim/mutations.js'
import { replacerOf } from '../../sim/plant.js'
import { method } from '../../sim/spot.js'
import { postsAfterLateClaim } from './history.js'

const replace = replacerOf({
  'whether an identity may be dropped': method(GraphSigning, (it) => it['canDrop']),
  'how a load finds its follows': method(GraphSigning, (it) => it.loadFollows),
  'what sessions forget when the reach changes': method(GraphSigning, (it) => it['forgetAtSessions']),
  'whether a session carries an author': method(GraphExchange, (it) => it.has),
  'what a session does when the reach changes': method(GraphExchange, (it) => it.note)
})

export const graphMutations: Mutation[] = [
  {
    name: 'an identity is dropped when it leaves the reach',
    patches: [replace('whether an identity may be dropped', () => () => true)]
  },
  {
    name: 'a stray is dropped once a peer is connected',
    patches: [replace('whether an identity may be dropped', (real) =>
      function(this: GraphSigning, identity) {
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
  }
]
