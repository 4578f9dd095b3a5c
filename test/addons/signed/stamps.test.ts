/**
 * Tests that one identity's clock does not reach the stamps of another.
 */
import test from 'tape'
import { Clock } from '../../support/clock.js'
import { ann, bob, eve, hostOf, link, Machine, meet } from './hosts.js'

const status = `${ann.id}/status`
const offBy = (clock: Clock, ms: number) => ({ now: () => clock.date() + ms })

for (const way of ['reads', 'overwrites', 'overwrites, and then restarts beside'] as const) {
  test(`gets a write to a slow pub at once when the writer ${way} a stamp that is almost too far ahead`, (t) => {
    const clock = new Clock()
    const [machine, fast] = [new Machine(clock, ann), hostOf(clock, eve, offBy(clock, 59_900))]
    const pub = hostOf(clock, bob, { ...offBy(clock, -5_000), follow: [ann] })
    fast.register('topic').write('hers')
    meet(clock, machine.host, fast)
    if (way !== 'reads') t.equal(machine.host.register('topic').write('mine').value, 'mine')
    clock.run(50)
    if (way.includes('restarts')) machine.restart()
    machine.host.register(status).write('here')
    meet(clock, machine.host, pub)
    t.equal(pub.register(status).value, 'here')
    t.end()
  })
}

test('shows the last write when it follows a value of a faster device that is gone', (t) => {
  const clock = new Clock()
  const [fast, slow] = [hostOf(clock, ann, offBy(clock, 30_000)), hostOf(clock, ann)]
  fast.register(status).write('first')
  meet(clock, fast, slow)
  for (const value of ['second', 'third']) slow.register(status).write(value)
  link(fast, slow)
  clock.run(100)
  t.deepEqual([fast, slow].map((host) => host.register(status).value), ['third', 'third'])
  t.end()
})
