/**
 * Tests what sketches and kept follows save when two signed hosts connect.
 */
import test from 'tape'
import type { Frame } from '../../../index.js'
import { sketchAuthorsMin } from '../../../lib/protocol/sync/vectors/sketch.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { count, crowdOf, tapped } from './follow-stories.js'
import { ann, bob, eve, give, Hand, hostOf, meet, seal, type Host } from './hosts.js'
import { circle, equalHosts, summaryStories } from './summary-stories.js'

for (const [name, story] of Object.entries(summaryStories)) {
  test(name, slow, (t) => {
    t.doesNotThrow(() => story())
    t.end()
  })
}

/** The frames of both hosts, until the digest comparison has compared all authors. */
function openingOf(clock: Clock, hosts: [Host, Host]): Frame[] {
  const frames = tapped(...hosts)
  clock.run(20_000)
  return frames.flat()
}

const phones = {
  'follows the same': {},
  'follows fewer': { follow: [ann] },
  'has slow cryptography': { slowMs: 0.1 }
}

for (const [how, options] of Object.entries(phones)) {
  test(`connects in 2 kB when nothing is new, and the phone ${how}`, slow, (t) => {
    const clock = new Clock()
    const hosts = equalHosts(clock, options, 100)
    const { length } = JSON.stringify(openingOf(clock, hosts))
    t.ok(length < 2_000, `${length} bytes`)
    for (const host of hosts) t.deepEqual([host.coherent, host.peers()[0]?.lag, host.statistics().unknown], [true, 0, 0])
    t.end()
  })
}

test('lists no author when the pub has more, but only of identities that the phone does not follow', (t) => {
  const clock = new Clock()
  const [phone, pub] = equalHosts(clock, { follow: circle })
  pub.me.follow(eve.id)
  give(clock, pub, [seal(eve, `${eve.id}/a~1`, 'counter', [{ seq: 1, name: 'n', body: 1 }])])
  t.deepEqual([JSON.stringify(openingOf(clock, [phone, pub])).includes('/old~'), phone.coherent], [false, true])
  t.end()
})

test('sends neither follows nor digests when only a change is new', (t) => {
  const clock = new Clock()
  const [phone, pub] = equalHosts(clock)
  const lists = openingOf(clock, [count(phone, 1), pub]).filter((frame) =>
    'follow' in frame || ('digests' in frame && !('sums' in frame))
  )
  t.deepEqual([lists, pub.counter('n').value], [[], 1])
  t.end()
})

test('sketches the vector only when both hosts know enough authors', slow, (t) => {
  const uses = [2, 1].map((fewer) => {
    const clock = new Clock()
    return openingOf(clock, equalHosts(clock, {}, sketchAuthorsMin - fewer)).some((frame) => 'sums' in frame)
  })
  t.deepEqual(uses, [false, true], "a host's own author counts")
  const clock = new Clock()
  const [newcomer, [, pub]] = [hostOf(clock, bob), equalHosts(clock)]
  const sketched = openingOf(clock, [newcomer, pub]).filter((frame) => 'sums' in frame)
  t.deepEqual(sketched.map((frame) => 'digests' in frame), [true, true], 'a newcomer sketches only its digests')
  t.equal(newcomer.counter('old').value, sketchAuthorsMin)
  t.end()
})

test('ends the session when hashes of lists are malformed, or not due', (t) => {
  const clock = new Clock()
  const host = hostOf(clock, bob)
  const byes = [null, [''], ['', 'short'], ['', '']].map((lists) => new Hand(clock, host, ann).tell({ lists }).bye)
  t.deepEqual(byes, ['frame', 'frame', 'frame', 'frame'])
  t.end()
})

/** A phone, and a pub that follows the phone's circle but for Eve, and more. */
function differentHosts(clock: Clock): [Host, Host] {
  const [phone, pub] = equalHosts(clock, { follow: [...circle, eve] })
  for (const { id } of crowdOf(300)) pub.me.follow(id)
  meet(clock, phone, pub, 1_000)
  return [phone, pub]
}

test('sends no list when the peer has kept it', slow, (t) => {
  const clock = new Clock()
  const [phone, pub] = differentHosts(clock)
  const lists = openingOf(clock, [count(phone, 1), pub]).flatMap((frame) => ('follow' in frame ? [frame.follow] : []))
  t.deepEqual([lists, pub.counter('n').value, phone.coherent], [[[]], 1, true])
  t.end()
})

test('sends its list when it has changed since the peer kept it', slow, (t) => {
  const clock = new Clock()
  const [phone, pub] = differentHosts(clock)
  phone.me.block(ann.id)
  meet(clock, phone, pub, 1_000)
  phone.me.follow(ann.id)
  meet(clock, phone, pub, 1_000)
  t.equal(phone.counter('old').value, sketchAuthorsMin)
  t.end()
})
