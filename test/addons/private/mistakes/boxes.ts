/**
 * Defines planted mistakes of secrets, boxes and a member's stream.
 */
import { after } from '../../../../addons/private/cipher.js'
import type { Parsed } from '../../../../lib/protocol/wire/parse.js'
import type { Mistake } from './mistake.js'
import { replace } from './spots.js'

const nonces = 'uses another nonce when the place or the text differs'
const apart = 'keeps apart the kinds of one name, and the elements of one set'

function unbound(field: object): Mistake['patches'] {
  return [replace('the associated data', (real) =>
    function(place) {
      return real.call(this, { ...place, ...field })
    })]
}

/** Lets a session get the peer's own message of one type. */
function passing(type: Parsed['type']): Mistake['patches'] {
  return [replace('the message that a session gets', (real) =>
    function(message) {
      const rebuilt = real.call(this, message)
      return message.type === type ? message : rebuilt
    })]
}

export const boxMistakes: readonly Mistake[] = [
  {
    name: 'a box is not bound to its author',
    story: 'counts a box once when a pub repeats it under another author',
    patches: unbound({ author: '' })
  },
  {
    name: 'a box is not bound to its seq',
    story: 'keeps the newer value when a pub repeats an older box under a higher seq',
    patches: unbound({ seq: 0 })
  },
  {
    name: 'a box is not bound to its expiry',
    story: 'keeps a value when a pub gives its box an expiry',
    patches: unbound({ said: null })
  },
  {
    name: 'the hash of a name lacks the kind',
    story: apart,
    patches: [replace('the hash of a name', (real) =>
      function(_, name) {
        return real.call(this, '', name)
      })]
  },
  { name: 'parts have no hash', story: apart, patches: [replace('the hash of a part', () => () => '')] },
  {
    name: 'nonces are random',
    story: 'spends no second nonce when another pub asks for the same change',
    patches: [replace('the input of a nonce', () => () => String(Math.random()))]
  },
  { name: 'a nonce lacks the place', story: nonces, patches: [replace('the input of a nonce', () => (_, clear) => clear)] },
  { name: 'a nonce lacks the text', story: nonces, patches: [replace('the input of a nonce', () => (bound) => bound)] },
  {
    name: 'a secret has no check digits',
    story: 'opens no room for a secret with a typing error',
    patches: [replace('whether a secret is spelled right', () => async () => true)]
  },
  {
    name: 'one key serves two uses',
    story: 'has a key for each use, and each differs from the ticket',
    patches: [replace('the key for a use', (real) =>
      function(use) {
        return real.call(this, use === 'nonces' ? 'ticket' : use)
      })]
  },
  {
    name: 'a stream is not wrapped',
    story: 'sends no name or value in clear',
    patches: [replace('the encryption of a core', (real) =>
      function(core) {
        return { ...real.call(this, core), wrap: () => undefined as never }
      })]
  },
  {
    name: "the peer's known expiry is believed",
    story: 'keeps a value when a pub says that its name is known to expire',
    patches: [
      replace('the known expiries', () => (messages) => messages),
      replace('the message for one kind', (real) =>
        function(message, kind, changes) {
          return { ...real.call(this, message, kind, changes), expires: message.expires }
        })
    ]
  },
  {
    name: 'no expiry is known',
    story: 'gives a new member a name that another author has extended',
    patches: [replace('the known expiries', () => (messages) => messages)]
  },
  {
    name: 'changes in clear are accepted',
    story: 'stores no change that a pub sends in clear',
    patches: [replace('the changes in a message of boxes', (real) =>
      function(message) {
        return after(real.call(this, message), (opened) => (message.kind === 'box' ? opened : [message]))
      })]
  },
  {
    name: 'unlisted messages are sent',
    story: 'sends no message that a later version of the session may add',
    patches: [replace('the fields that are sent', (real) =>
      function(message) {
        return real.call(this, message) ?? Object.keys(message)
      })]
  },
  {
    name: 'unlisted fields are accepted',
    story: 'answers no request for a name, which would confirm a guess',
    patches: passing('ask')
  },
  { name: "the peer's leave is believed", story: 'is not coherent when its pub says that it leaves', patches: passing('bye') },
  {
    name: 'a bad box is skipped',
    story: 'stays connected, and is in doubt, when a box is damaged',
    patches: [replace('the messages for opened boxes', (real) =>
      function(message, changes) {
        return real.call(this, message, changes.filter(({ content }) => content !== null))
      })]
  },
  {
    name: 'a number can be given twice',
    story: "counts a box once when a pub gives its author's number to a second author",
    patches: [
      replace('whether a number is taken', () => () => false),
      replace('the message for one kind', (real) =>
        function(message, kind, changes) {
          return { ...real.call(this, message, kind, changes), id: null }
        })
    ]
  },
  {
    name: 'no timelines are sent',
    story: 'counts once when an honest pub reveals a backup that was started without restored',
    patches: [replace('the timeline that is sent', () => () => undefined)]
  }
]
