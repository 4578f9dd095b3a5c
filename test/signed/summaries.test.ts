/**
 * Tests what summaries save when two signed hosts connect.
 */
import test from 'tape'
import type { Frame } from '../../index.js'
import { summaryAuthorsMin } from '../../lib/protocol/signed/list-summaries.js'
import { Clock } from '../support/clock.js'
import { slow } from '../support/slow.js'
import { count, tapped } from './follow-stories.js'
import { ann, bob, eve, give, Hand, hostOf, seal, type Host } from './hosts.js'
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
  const lists = openingOf(clock, [count(phone, 1), pub]).filter((frame) => 'follow' in frame || 'digests' in frame)
  t.deepEqual([lists, pub.counter('n').value], [[], 1])
  t.end()
})

test('uses summaries only when both hosts know enough authors', slow, (t) => {
  const uses = [2, 1].map((fewer) => {
    const clock = new Clock()
    return openingOf(clock, equalHosts(clock, {}, summaryAuthorsMin - fewer)).some((frame) => 'summary' in frame)
  })
  t.deepEqual(uses, [false, true], "a host's own author counts")
  const clock = new Clock()
  const [newcomer, [, pub]] = [hostOf(clock, bob), equalHosts(clock)]
  t.notOk(openingOf(clock, [newcomer, pub]).some((frame) => 'summary' in frame))
  t.equal(newcomer.counter('old').value, summaryAuthorsMin)
  t.end()
})

test('ends the session when a summary is malformed, and ignores one that it did not ask for', (t) => {
  const clock = new Clock()
  const host = hostOf(clock, bob)
  const byes = [null, ['vector'], ['vector', 'short'], ['vector', ''], ['other', '']].map((summary) => {
    return new Hand(clock, host, ann).tell({ summary }).bye
  })
  t.deepEqual(byes, ['frame', 'frame', 'frame', null, null])
  t.end()
})
