/**
 * The option `newestFirst` beside hosts of 0.6.0, which do not know it.
 */
import test from 'tape'
import type * as Main from '../../index.js'
import { link, type Store } from '../../index.js'
import { Chance } from '../../lib/sim/chance.js'
import { faultsIn, seedsOf, toldOf } from '../sim/seeds.js'
import { Clock } from '../support/clock.js'
import { lack } from '../support/lack.js'
import { openRelease } from '../support/released.js'
import { storeAt } from '../support/stores.js'

const { project, why } = openRelease('0.6.0')

/** Connects two stores, and cuts the stream once `reader` has got so many frames. */
function visit(clock: Clock, reader: Store, peer: Store, frames: number): void {
  const up = reader.createStream()
  const down = peer.createStream()
  let left = frames
  down.sink(up.source)
  up.sink((abort, done) => {
    left -= 1
    down.source(left < 0 || abort, done)
  })
  clock.run(100)
  up.source(true, () => {})
  clock.run(10)
}

/** Old and new hosts pass on the parts of cut catch-ups. Returns the hosts that lack a write in the end. */
function history(seed: number, createOld: typeof Main.createStore): string[] {
  const clock = new Clock()
  const chance = new Chance(seed)
  const options = { time: clock, now: clock.date, audit: false, limits: { batchBytes: 512 } }
  const hub = createOld({ host: 'hub', ...options })
  const others = ['a', 'b', 'c'].map((host) => storeAt(clock, host, { ...options, newestFirst: true }))
  others.push(createOld({ host: 'old', ...options }))
  const stores = [hub, ...others].map((store) => store.on('error', () => {}))
  const count = 600
  for (let i = 1; i <= count; i += 1) {
    const store = chance.pick(stores)
    store.register(`chat/${i}`).write(i)
    store.counter('messages').increment()
    if (chance.odds(0.05)) visit(clock, store, chance.pick(stores.filter((one) => one !== store)), chance.whole(3, 10))
  }
  for (const store of others) link(store, hub)
  clock.run(5_000)
  const isWhole = (store: Store): boolean => store.names().length === count + 1 && store.counter('messages').value === count
  return stores.filter((store) => !isWhole(store)).map(({ host }) => `${host} lacks writes`)
}

test('loses nothing when hosts of 0.6.0 relay parts of catch-ups', { skip: why !== null && lack(why) }, async (t) => {
  if (project === null) return
  const { createStore } = await project.load<typeof Main>('.')
  const seeds = seedsOf(30, 2)
  t.deepEqual(faultsIn(seeds, (seed) => history(seed, createStore)), [], toldOf(seeds))
})
