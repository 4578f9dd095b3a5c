/**
 * Counts the signatures that peers can make a host verify in vain.
 */
import test from 'tape'
import type { Cryptography } from '../../lib/protocol/signed/cryptography.js'
import { Clock } from '../support/clock.js'
import { ann, bob, carl, eve, give, Hand, hostOf, meet, person, seal, type Host, type Sealed } from './hosts.js'

const author = `${ann.id}/a~1`
const count = (seq: number, name = 'n', by = ann): Sealed => seal(by, author, 'counter', [{ seq, name, body: seq }])
const copies = (length: number, message: Sealed): Sealed[] => Array.from({ length }, () => message)

/** A pub that follows Ann, and the number of seals that it has verified. */
function pubOf(clock: Clock) {
  const pub = hostOf(clock, bob, { follow: [ann] })
  const cryptography: Cryptography = pub.me['cryptography']
  const { verify } = { ...cryptography }
  const seen = { seals: 0 }
  cryptography.verify = (identity, text, ...rest) => {
    if (text.startsWith('pull-gossip seal')) seen.seals += 1
    verify(identity, text, ...rest)
  }
  return { pub, seen }
}

test('ends the session when the peer sends more than 100 wrong signatures', (t) => {
  const byeAfter = (wrong: number): string | null => {
    const clock = new Clock()
    return new Hand(clock, pubOf(clock).pub, eve).send(...copies(wrong, count(1, 'n', eve))).bye
  }
  t.deepEqual([100, 101].map(byeAfter), [null, 'frame'])
  t.end()
})

test('verifies about one wrong signature for each connect when the forger returns with new keys', (t) => {
  const clock = new Clock()
  const { pub, seen } = pubOf(clock)
  const forged = copies(256, count(1, 'n', eve))
  for (let i = 0; i < 20; i += 1) new Hand(clock, pub, person(`forger ${i}`)).send(...forged)
  t.ok(seen.seals < 150, `${seen.seals} verifications`)
  clock.run(10_000)
  t.equal(new Hand(clock, pub, eve).send(count(1, 'n', eve), count(2)).bye, null, 'a later mistake ends nothing')
  t.equal(pub.counter('n').value, 2)
  t.end()
})

test('gives strangers no new burst, and reads a member at once, when strangers replay and reconnect', (t) => {
  const clock = new Clock()
  const { pub, seen } = pubOf(clock)
  give(clock, pub, [count(2)])
  for (let i = 0; i < 20; i += 1) new Hand(clock, pub, person(`stranger ${i}`)).send(...copies(256, count(1))).stop()
  t.ok(seen.seals < 600, `${seen.seals} verifications`)
  new Hand(clock, pub, ann).send(count(3))
  t.equal(pub.counter('n').value, 3)
  t.end()
})

test('verifies nothing when a peer sends again what the host holds', (t) => {
  const clock = new Clock()
  const { pub, seen } = pubOf(clock)
  const messages = [1, 2, 3].map((seq) => count(seq, `n${seq}`))
  give(clock, pub, [...messages, ...messages])
  t.equal(seen.seals, 3)
  t.end()
})

/** Makes the waste of strangers as high as it gets. */
function flood(clock: Clock, pub: Host, message: Sealed): void {
  const hands = [1, 2, 3, 4, 5, 6].map((i) => new Hand(clock, pub, person(`stranger ${i}`)))
  for (const hand of hands) hand.send(...copies(256, message)).send(...copies(256, message))
  clock.run(5_010)
  for (const hand of hands) hand.stop()
}

test('serves a reader at once when other strangers have wasted all they can', (t) => {
  const clock = new Clock()
  const { pub } = pubOf(clock)
  give(clock, pub, [count(2)])
  flood(clock, pub, count(1))
  const reader = hostOf(clock, carl, { follow: [ann] })
  meet(clock, reader, pub, 100)
  t.equal(reader.counter('n').value, 2)
  t.end()
})

test('reads an unfollowed relay at once when its last changes were new, and other strangers waste', (t) => {
  const clock = new Clock()
  const { pub } = pubOf(clock)
  give(clock, pub, [count(2)])
  const relay = new Hand(clock, pub, carl).send(count(3))
  flood(clock, pub, count(1))
  relay.send(count(4))
  t.equal(pub.counter('n').value, 4)
  t.end()
})

test('keeps the session of a relay with one wrong signature when a stranger has sent too many', (t) => {
  const clock = new Clock()
  const { pub } = pubOf(clock)
  const relay = new Hand(clock, pub, ann)
  const forger = new Hand(clock, pub, eve).send(...copies(256, count(1, 'n', eve)))
  relay.send(count(1, 'n', eve), count(2))
  t.deepEqual([forger.bye, relay.bye, pub.counter('n').value], ['frame', null, 2])
  t.end()
})

test('reads an unfollowed relay at once when it brings 300 seals that do not fit a share', (t) => {
  const clock = new Clock()
  const phone = hostOf(clock, bob, { follow: [ann, eve], limits: { authorBytesMax: 1_000 } })
  const relay = new Hand(clock, phone, carl)
  for (const from of [0, 150]) relay.send(...Array.from({ length: 150 }, (_, i) => count(from + i + 1, `n${from + i}`)))
  relay.send(seal(eve, `${eve.id}/a~1`, 'counter', [{ seq: 1, name: 'news', body: 1 }]))
  t.equal(phone.counter('news').value, 1)
  t.end()
})
