/**
 * Exchanges follows with signed hosts of 0.4.0, which name identities by prefixes, and never wait
 * for the peer's list.
 */
import test from 'tape'
import { count, crowdOf, ignoreLookalike, lookalike, readAfterFollow, refollow, tapped } from '../signed/follow-stories.js'
import { ann, bob, carl, hostOf, link, net, type Host, type Person } from '../signed/hosts.js'
import { giveLives } from '../signed/summary-stories.js'
import { Clock } from '../support/clock.js'
import { lack } from '../support/lack.js'
import { openRelease } from '../support/released.js'

const { project, why } = openRelease('0.4.0')
const options = { skip: why !== null && lack(why) }
const members = [ann, bob, ...crowdOf(1_000)]

async function oldHostOf(clock: Clock, { keys }: Person, follow: Person[] | 'all'): Promise<Host> {
  if (project === null) throw new Error(why)
  const { createStore } = await project.load<typeof import('../../index.js')>('.')
  const { signed } = await project.load<typeof import('../../lib/entries/signed.js')>('./signed')
  const me = await signed({ keys, follow: follow === 'all' ? follow : follow.map(({ id }) => id) })
  return Object.assign(createStore({ signed: me, net, time: clock, now: clock.date }), { me })
}

test('exchanges what both follow when the phone or the pub is of 0.4.0', options, async (t) => {
  const clock = new Clock()
  const [oldPhone, oldPub] = [await oldHostOf(clock, bob, []), await oldHostOf(clock, carl, members)]
  t.doesNotThrow(() => refollow(clock, oldPhone, hostOf(clock, carl, { follow: members })))
  t.doesNotThrow(() => refollow(clock, hostOf(clock, bob, { follow: [] }), oldPub))
})

test('spares a phone of 0.4.0 the list of the pub', options, async (t) => {
  const clock = new Clock()
  const [phone, pub] = [count(await oldHostOf(clock, bob, [ann]), 1), hostOf(clock, carl, { follow: members })]
  const [, down] = tapped(phone, pub)
  clock.run(500)
  t.deepEqual([pub.counter('n').value, phone.coherent, phone.statistics().unknown], [1, true, 0])
  t.ok(JSON.stringify(down).length < 1_000)
})

test('replicates with a pub of 0.4.0 when both lists need several messages', options, async (t) => {
  const clock = new Clock()
  const follow = [...crowdOf(45_000), ann, bob]
  const [old, today] = [count(await oldHostOf(clock, ann, follow), 1), count(hostOf(clock, bob, { follow }), 2)]
  tapped(old, today)
  clock.run(5_000)
  t.deepEqual([old, today].map((host) => [host.counter('n').value, host.coherent]), [[3, true], [3, true]])
})

test('keeps getting an identity from a host of 0.4.0 when a lookalike is followed and blocked', options, async (t) => {
  for (const follows of [{ follow: [ann] }, {}]) {
    const clock = new Clock()
    const hers = await oldHostOf(clock, ann, 'all')
    t.doesNotThrow(() => ignoreLookalike(clock, hers, hostOf(clock, bob, follows)))
  }
})

test('gets the changes that it ignored from a host of 0.4.0 when it followed a lookalike first', options, async (t) => {
  const clock = new Clock()
  const his = hostOf(clock, bob, { follow: [lookalike] })
  link(count(await oldHostOf(clock, ann, 'all'), 1), his)
  clock.run(500)
  his.me.follow(ann.id)
  clock.run(500)
  t.equal(his.counter('n').value, 1)
})

test('is not coherent until a pub of 0.4.0 has sent a followed identity', options, async (t) => {
  const clock = new Clock()
  const pub = await oldHostOf(clock, carl, 'all')
  t.doesNotThrow(() => readAfterFollow(clock, hostOf(clock, bob, { follow: [], slowMs: 10 }), pub))
})

test('replicates without summaries when it offers them to a host of 0.4.0', options, async (t) => {
  const clock = new Clock()
  const hosts: [Host, Host] = [count(await oldHostOf(clock, bob, 'all'), 1), count(hostOf(clock, carl), 2)]
  giveLives(clock, hosts, 32)
  const [, down] = tapped(...hosts)
  clock.run(20_000)
  t.ok(down.some((frame) => 'summaries' in frame))
  for (const host of hosts) t.deepEqual([host.counter('n').value, host.coherent, host.statistics().unknown], [3, true, 0])
})
