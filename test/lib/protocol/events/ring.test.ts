/**
 * Sends many events through a ring of hosts. All are delivered once and in order, and the number of
 * held events does not grow.
 */
import test from 'tape'
import { createBus } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { ring } from '../../../support/ring.js'
import { slow } from '../../../support/slow.js'
import { FakePeer } from '../../../support/stores.js'

test(
  'delivers 50,000 events through a ring of three hosts once, in order, in constant memory',
  { ...slow, timeout: 60_000 },
  async (t) => {
    const { heard, faults, keptMax } = await ring(50_000)
    t.deepEqual([heard, faults], [[50_000, 50_000], []])
    t.ok(keptMax <= 3_000, `at most ${keptMax} were kept`)
  }
)

test('acknowledges many events at once when a peer may have got them by another route', (t) => {
  const clock = new Clock()
  const bus = createBus({ host: 'a', time: clock, now: clock.date })
  const peers = ['b', 'c'].map((host) => new FakePeer(bus.createStream()).hello(host).say({ a: {}, u: 0, y: true }))
  clock.run(10)
  for (const { heard } of peers) heard.length = 0
  for (let n = 0; n < 600; n += 1) bus.emit('n', n)
  clock.run(10)
  t.deepEqual(peers.map(({ heard }) => heard.flat().flatMap((one) => ('a' in one ? Object.values(one.a) : []))), [[600], [600]])
  t.end()
})
