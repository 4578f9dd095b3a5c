/**
 * Reconnects today's hosts, which offer to compare long version vectors in parts, to released ones.
 */
import test, { type Test } from 'tape'
import * as Main from '../../index.js'
import type * as Signing from '../../lib/entries/signed.js'
import { bob, carl, hostOf, meet, net } from '../signed/hosts.js'
import { giveLives } from '../signed/summary-stories.js'
import { crowd } from '../sim/parts-stories.js'
import { Clock } from '../support/clock.js'
import { forEachRelease, isAtLeast } from '../support/released.js'

const writers = 260

/** Lets both hosts count while they are apart, twice. The second visit lasts until a signed check is over. */
function reconnect(t: Test, clock: Clock, hosts: [Main.Store, Main.Store], name: string): void {
  for (const [visits, ms] of [[1, 500], [2, 20_000]] as const) {
    const sent = (): number => hosts.reduce((sum, host) => sum + host.statistics().sentChanges, 0)
    const before = sent()
    for (const host of hosts) host.counter(name).increment()
    meet(clock, ...hosts, ms)
    t.deepEqual(
      [...hosts.map((host) => host.counter(name).value), sent() - before],
      [writers + 2 * visits, writers + 2 * visits, 2]
    )
  }
}

forEachRelease('reconnects to hosts with long vectors', (project, version) => {
  test(`exchanges only the new changes with a host of ${version} when the vector is long`, async (t) => {
    const clock = new Clock()
    const versions = [await project.load<typeof Main>('.'), Main]
    const hosts = versions.map(({ createStore }, i) =>
      crowd(clock, createStore({ host: `h${i}`, time: clock, now: clock.date }), writers)
    )
    reconnect(t, clock, hosts as [Main.Store, Main.Store], 'x')
  })
  if (!isAtLeast(version, '0.4.0')) return

  test(`exchanges only the new changes with a signed host of ${version} when the vector is long`, async (t) => {
    const clock = new Clock()
    const [{ createStore }, { signed }] = [await project.load<typeof Main>('.'), await project.load<typeof Signing>('./signed')]
    const me = await signed({ keys: bob.keys, follow: 'all' })
    const [old, today] = [
      Object.assign(createStore({ signed: me, net, time: clock, now: clock.date }), { me }),
      hostOf(clock, carl)
    ]
    giveLives(clock, [old, today], writers)
    reconnect(t, clock, [old, today], 'old')
    t.deepEqual([old, today].map((host) => host.statistics().differences), [0, 0])
  })
})
