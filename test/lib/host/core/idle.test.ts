/**
 * Measures the work of an idle host. It counts in virtual time, because real time depends on the
 * machine.
 */
import test from 'tape'
import { link } from '../../../../index.js'
import type { Change } from '../../../../lib/protocol/log/change.js'
import { limits } from '../../../../lib/base/limits.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { storeAt } from '../../../support/stores.js'

const { pingMs } = limits

/** Counts the timers that ran. */
class CountingClock extends Clock {
  rung = 0

  override after(ms: number, run: () => void): () => void {
    return super.after(ms, () => {
      this.rung += 1
      run()
    })
  }
}

test('hashes at most 2,500 values a round when idle, and usually has hashed all', slow, (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  link(store, storeAt(clock, 'b'))
  clock.run(1_000)
  const { audits } = replicaOf(store)
  let hashed = 0
  for (const digest of audits?.byFeature.values() ?? []) {
    const { embody } = digest
    digest.embody = (change: Change) => {
      hashed += 1
      embody.call(digest, change)
    }
  }
  const cells = 9_000
  for (let i = 0; i < cells; i += 1) store.counter(`calls-${i}`).increment()
  let [most, all, complete] = [0, 0, 0]
  const rounds = 100
  for (let round = 0; round < rounds; round += 1) {
    clock.run(pingMs)
    most = Math.max(most, hashed)
    all += hashed
    hashed = 0
    if (audits?.embodiesAll === true) complete += 1
  }
  t.equal(most, 2_500, 'in one round')
  t.ok(all >= 2 * cells, `each value is hashed anew now and then: ${all} in ${rounds} rounds`)
  t.ok(complete > 0.75 * rounds, `all values are hashed in ${complete} of ${rounds} rounds`)
  t.end()
})

test('uses one ping each way and two timers a round on an idle link, even right after a write', slow, (t) => {
  const clock = new CountingClock()
  const hub = storeAt(clock, 'hub')
  const peers = Array.from({ length: 20 }, (_, i) => storeAt(clock, `peer ${i}`))
  for (const peer of peers) link(hub, peer)
  clock.run(1_000)
  for (let i = 0; i < 1_000; i += 1) hub.counter(`calls-${i}`).increment()
  clock.run(pingMs)
  const frames = (): number =>
    [...replicaOf(hub).sessions].reduce((sum, { counts }) => sum + counts.framesIn + counts.framesOut, 0)
  for (const rounds of [12, 100]) {
    const before = frames()
    clock.rung = 0
    clock.run(rounds * pingMs)
    const most = 2 * rounds * peers.length
    t.ok(
      frames() - before <= most && clock.rung <= most,
      `${frames() - before} frames and ${clock.rung} timers in ${rounds} rounds of ${peers.length} links`
    )
  }
  t.end()
})
