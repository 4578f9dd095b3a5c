/**
 * Stories about verifications that store nothing, which throw if a promise is broken. Planted bugs
 * name the story that finds them.
 */
import { deepEqual, equal, ok } from 'node:assert/strict'
import type { Cryptography } from '../../../lib/protocol/signed/cryptography.js'
import { Clock } from '../../support/clock.js'
import { ann, bob, carl, eve, give, Hand, hostOf, meet, person, seal, type Host, type HostOptions, type Sealed } from './hosts.js'

const author = `${ann.id}/a~1`
export const count = (seq: number, name = 'n', by = ann): Sealed => seal(by, author, 'counter', [{ seq, name, body: seq }])
export const copies = (length: number, message: Sealed): Sealed[] => Array.from({ length }, () => message)

/** A pub that follows Ann, and the number of seals that it has verified. */
export function pubOf(clock: Clock, options: HostOptions = {}) {
  const pub = hostOf(clock, bob, { follow: [ann], ...options })
  const cryptography: Cryptography = pub.me['cryptography']
  const { verify } = { ...cryptography }
  const seen = { seals: 0 }
  cryptography.verify = (identity, text, ...rest) => {
    if (text.startsWith('pull-gossip seal')) seen.seals += 1
    verify(identity, text, ...rest)
  }
  return { pub, seen }
}

/** Makes the waste of strangers as high as it gets. */
function flood(clock: Clock, pub: Host, message: Sealed): void {
  const hands = [1, 2, 3, 4, 5, 6].map((i) => new Hand(clock, pub, person(`stranger ${i}`)))
  for (const hand of hands) hand.send(...copies(256, message)).send(...copies(256, message))
  clock.run(5_010)
  for (const hand of hands) hand.stop()
}

export const wasteStories = {
  'gives strangers no new burst, and reads a member at once, when strangers replay and reconnect'(clock = new Clock()): void {
    const { pub, seen } = pubOf(clock)
    give(clock, pub, [count(2)])
    for (let i = 0; i < 20; i += 1) new Hand(clock, pub, person(`stranger ${i}`)).send(...copies(256, count(1))).stop()
    ok(seen.seals < 600, `${seen.seals} verifications`)
    new Hand(clock, pub, ann).send(count(3))
    equal(pub.counter('n').value, 3)
  },

  'serves a reader at once when other strangers have wasted all they can'(clock = new Clock()): void {
    const { pub } = pubOf(clock)
    give(clock, pub, [count(2)])
    flood(clock, pub, count(1))
    const reader = hostOf(clock, carl, { follow: [ann] })
    meet(clock, reader, pub, 100)
    equal(reader.counter('n').value, 2)
  },

  'reads an unfollowed relay at once when its last changes were new, and other strangers waste'(clock = new Clock()): void {
    const { pub } = pubOf(clock)
    give(clock, pub, [count(2)])
    const relay = new Hand(clock, pub, carl).send(count(3))
    flood(clock, pub, count(1))
    relay.send(count(4))
    equal(pub.counter('n').value, 4)
  },

  'keeps the session of a relay with one wrong signature when a stranger has sent too many'(clock = new Clock()): void {
    const { pub } = pubOf(clock)
    const relay = new Hand(clock, pub, ann)
    const forger = new Hand(clock, pub, eve).send(...copies(256, count(1, 'n', eve)))
    relay.send(count(1, 'n', eve), count(2))
    deepEqual([forger.bye, relay.bye, pub.counter('n').value], ['frame', null, 2])
  }
}
