/**
 * Counts the signatures that peers can make a host verify in vain.
 */
import test from 'tape'
import { ignore } from '../../../lib/base/pull.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { ann, bob, carl, eve, give, Hand, hostOf, person, seal, type Sealed } from './hosts.js'
import { copies, count, pubOf, wasteStories } from './waste-stories.js'

for (const [name, story] of Object.entries(wasteStories)) {
  test(name, slow, (t) => {
    t.doesNotThrow(() => story())
    t.end()
  })
}

test('ends the session when the peer sends more than 100 wrong signatures', (t) => {
  const byeAfter = (wrong: number): string | null => {
    const clock = new Clock()
    return new Hand(clock, pubOf(clock).pub, eve).send(...copies(wrong, count(1, 'n', eve))).bye
  }
  t.deepEqual([100, 101].map(byeAfter), [null, 'frame'])
  t.end()
})

test('verifies about one wrong signature for each connect when the forger returns with new keys', slow, (t) => {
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

test('verifies nothing when a peer sends again what the host holds', (t) => {
  const clock = new Clock()
  const { pub, seen } = pubOf(clock)
  const messages = [1, 2, 3].map((seq) => count(seq, `n${seq}`))
  give(clock, pub, [...messages, ...messages])
  t.equal(seen.seals, 3)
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

test('counts the waste when strangers hang up before WebCrypto has answered', (t) => {
  const clock = new Clock()
  const { pub, seen } = pubOf(clock, { slowMs: 2 })
  const visit = (name: string, messages: Sealed[], stayMs: number): void => {
    const stream = pub.createStream()
    const hand = new Hand(clock, { createStream: () => stream }, person(name))
    clock.run(20)
    hand.send(...messages)
    clock.run(stayMs)
    stream.source(true, ignore)
    clock.run(5)
  }
  visit('relay', [count(2)], 10)
  for (let i = 0; i < 5; i += 1) visit(`stranger ${i}`, copies(256, count(1)), 0)
  t.ok(seen.seals > 256 && seen.seals < 600, `${seen.seals} verifications`)
  t.end()
})
