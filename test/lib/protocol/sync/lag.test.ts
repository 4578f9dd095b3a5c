/**
 * Tests that a peer's lag is exact, although it is counted without visiting all authors.
 */
import test from 'tape'
import { lagAfterGaps } from '../../../sim/stories.js'
import type { Peer } from '../../../../lib/protocol/sync/peer.js'
import { SeqSet } from '../../../../lib/protocol/log/seq-set.js'
import type { Log } from '../../../../lib/protocol/log/log.js'
import { Schedule } from '../../../sim/schedule.js'
import { seedsOf, toldOf } from '../../../sim/seeds.js'
import { fast, World } from '../../../sim/world.js'
import { slow } from '../../../support/slow.js'

/** What the peer lacks of every author. */
function whole(peer: Peer, log: Log): number {
  let lag = 0
  for (const author of log.everyAuthor())
    if (author.series.size > 0) lag += author.held.missing(peer.held(author), author.highest)
  return lag
}

test('reports a lag equal to the missing changes of all authors in random histories', slow, (t) => {
  const seeds = seedsOf(300, 30)
  const wrong: string[] = []
  let counted = 0
  for (const seed of seeds) {
    const world = new Schedule(seed, { kinds: seed % 2 === 0, liar: seed % 3 === 0, sweeps: seed % 4 === 0 })
    for (let i = 0; i < 80; i += 1) {
      world.step()
      world.clock.run(world.chance.pick([0, 1, 20, 400]))
      for (const { name, replica } of world.living) {
        for (const { peer } of replica.sessions) {
          if (peer === null || world.chance.odds(0.5)) continue
          counted += 1
          const [lag, all] = [peer.lag, whole(peer, replica.log)]
          if (lag !== all) wrong.push(`seed ${seed}, step ${i}: ${name} says ${lag} of ${peer.host}, which lacks ${all}`)
        }
      }
    }
  }
  t.comment(`${toldOf(seeds)}, ${counted} times`)
  t.deepEqual(wrong.slice(0, 5), [])
  t.ok(counted > 1_000)
  t.end()
})

test('counting the lag of a peer skips authors that the peer holds completely', (t) => {
  const world = new World()
  const [a, b] = [world.host('a'), world.host('b')]
  for (let i = 0; i < 500; i += 1) {
    a.increment('calls')
    a.restart()
  }
  world.link(a, b, fast)
  world.run(1_000)
  const peer = [...a.replica.sessions][0]?.peer as Peer
  t.equal(peer.lag, 0)
  const { missing } = SeqSet.prototype
  let counts = 0
  SeqSet.prototype.missing = function(...args) {
    counts += 1
    return missing.apply(this, args)
  }
  t.teardown(() => {
    SeqSet.prototype.missing = missing
  })
  a.increment('calls')
  t.deepEqual([peer.lag, counts], [1, 1])
  t.end()
})

test('shows no lag when a third writer has left many gaps', (t) => {
  for (const gaps of [10, 30, 32, 33, 100]) t.equal(lagAfterGaps(gaps), 0, `${gaps} gaps`)
  t.end()
})
