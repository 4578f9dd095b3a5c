/**
 * Exchanges follows with signed hosts of the released version.
 */
import test from 'tape'
import { count, crowdOf, readAfterFollow, refollow, tapped } from '../addons/signed/follow-stories.js'
import { ann, bob, carl, hostOf, net, type Host, type Person } from '../addons/signed/hosts.js'
import { Clock } from '../support/clock.js'
import { forEachRelease } from '../support/released.js'

const members = [ann, bob, ...crowdOf(1_000)]

forEachRelease('follows beside hosts', (project, version) => {
  async function oldHostOf(clock: Clock, { keys }: Person, follow: Person[] | 'all'): Promise<Host> {
    const { createStore } = await project.load<typeof import('../../index.js')>('.')
    const { signed } = await project.load<typeof import('../../addons/entries/signed.js')>('./signed')
    const me = await signed({ keys, follow: follow === 'all' ? follow : follow.map(({ id }) => id) })
    return Object.assign(createStore({ signed: me, net, time: clock, now: clock.date }), { me })
  }

  test(`exchanges what both follow when the phone or the pub is of ${version}`, async (t) => {
    const clock = new Clock()
    const [oldPhone, oldPub] = [await oldHostOf(clock, bob, []), await oldHostOf(clock, carl, members)]
    t.doesNotThrow(() => refollow(clock, oldPhone, hostOf(clock, carl, { follow: members })))
    t.doesNotThrow(() => refollow(clock, hostOf(clock, bob, { follow: [] }), oldPub))
  })

  test(`replicates with a pub of ${version} when both lists need several messages`, async (t) => {
    const clock = new Clock()
    const follow = [...crowdOf(45_000), ann, bob]
    const [old, today] = [count(await oldHostOf(clock, ann, follow), 1), count(hostOf(clock, bob, { follow }), 2)]
    tapped(old, today)
    clock.run(5_000)
    t.deepEqual([old, today].map((host) => [host.counter('n').value, host.coherent]), [[3, true], [3, true]])
  })

  test(`is not coherent until a pub of ${version} has sent a followed identity`, async (t) => {
    const clock = new Clock()
    const pub = await oldHostOf(clock, carl, 'all')
    t.doesNotThrow(() => readAfterFollow(clock, hostOf(clock, bob, { follow: [], slowMs: 10 }), pub))
  })
})
