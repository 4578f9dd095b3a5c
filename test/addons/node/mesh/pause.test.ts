/**
 * Tests what a node says of its members in the first turn after its process was paused.
 */
import test from 'tape'
import type { Time } from '../../../../lib/base/time.js'
import { Fleet, uriOf } from './fleet.js'

test('lists members as missing in the first turn after a pause, before it has read a frame', async (t) => {
  const fleet = new Fleet(1, { expect: 'all' })
  const { clock } = fleet
  let pausedMs = 0
  const time: Time = {
    now: () => clock.now() + pausedMs,
    soon: (run) => clock.soon(run),
    after: (ms, run) => clock.after(ms, run)
  }
  const node = fleet.start('paused', { time })
  fleet.start('near', { connect: uriOf(1) })
  fleet.start('far', { connect: uriOf(2) })
  await fleet.run(1_000)
  const statesAfter = (ms: number): string => {
    pausedMs = ms
    return node.members().map(({ host, state }) => `${host} ${state}`).join(', ')
  }
  t.equal(statesAfter(5_000), 'far there, near there, paused there', 'a short pause is no silence')
  t.equal(statesAfter(12_000), 'far there, near missing, paused there', 'the link is silent, the distant count still fresh')
  fleet.crash('far')
  t.equal(statesAfter(16_000), 'far missing, near missing, paused there')
  t.ok(node.remove('far'), 'what is listed as missing can be removed')
  await fleet.run(6_000)
  t.equal(statesAfter(pausedMs), 'near there, paused there')
})
