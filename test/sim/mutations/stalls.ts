/**
 * Plants bugs that stop replication without a sign.
 */
import { followStories } from '../../addons/signed/follow-stories.js'
import type { Mutation } from '../mutations.js'
import { replace } from '../plant.js'
import { stallStories } from '../stall-stories.js'

function stalls(name: keyof typeof stallStories): () => boolean {
  return () => stallStories[name]().length > 0
}

function fails(name: keyof typeof followStories): () => boolean {
  return () => {
    try {
      followStories[name]()
      return false
    } catch (error) {
      if (error instanceof TypeError) throw error
      return true
    }
  }
}

export const stallMutations: readonly Mutation[] = [
  {
    name: 'a writer sees no obstacle',
    story: stalls('the peer is full'),
    patches: [replace('why a peer does not get the writes', () => () => null)]
  },
  {
    name: 'a write that arrives expired is not reported',
    story: stalls('the clock of the peer is a day ahead'),
    patches: [replace('what follows when a change comes too late', () => () => {})]
  },
  {
    name: 'a superseded change is not acknowledged',
    story: stalls('the peer removes an element of a writer that receives nothing'),
    patches: [replace('where an acknowledgement ends', () => (author) => author.told)]
  },
  {
    name: 'the stream of an ended session stays open',
    story: stalls('both hosts time out'),
    patches: [replace('how a session ends with an error', (real) =>
      function(error) {
        this.onWake(() => {})
        real.call(this, error)
      })]
  },
  {
    name: 'authors beyond the list of refusals are forgotten',
    story: fails('asks again for every author when more were refused than it can list'),
    patches: [replace('how an author beyond the list of refusals is recorded', () => () => {})]
  },
  {
    name: 'an earlier claim counts after a follow',
    story: fails('is not coherent until the changes have arrived when it follows an identity'),
    patches: [replace('what follows when a follow is sent', () => () => {})]
  },
  {
    name: 'the digits of an answer mean nothing',
    story: fails('exchanges what both follow when both lists are long'),
    patches: [replace('which follows the digits of an answer mean', () => () => [])]
  },
  {
    name: 'the longer list ignores what the peer follows later',
    story: fails('exchanges what both follow when a pub lists whom it follows'),
    patches: [replace('what the longer list answers to later follows', () => () => {})]
  }
]
