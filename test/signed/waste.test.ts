/**
 * Counts the signatures that peers can make a host verify in vain.
 */
import test from 'tape'
import type { Cryptography } from '../../lib/protocol/signed/cryptography.js'
import { Clock } from '../support/clock.js'
import { ann, bob, eve, give, Hand, hostOf, person, seal, type Sealed } from './hosts.js'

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
