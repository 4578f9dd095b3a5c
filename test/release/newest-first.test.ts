/**
 * The option `newestFirst` beside hosts of the released version.
 */
import test from 'tape'
import * as Main from '../../index.js'
import { link, type Store, type StoreOptions } from '../../index.js'
import * as Signing from '../../addons/entries/signed.js'
import { Chance } from '../../addons/sim/chance.js'
import { net, person } from '../addons/signed/hosts.js'
import { seedsOf, toldOf } from '../sim/seeds.js'
import { Clock } from '../support/clock.js'
import { forEachRelease } from '../support/released.js'

type Create = (host: string, options: Partial<Omit<StoreOptions, 'host'>>) => Promise<Store>

function plainStores({ createStore }: typeof Main): Create {
  return async (host, options) => createStore({ ...options, host })
}

function signedStores({ createStore }: typeof Main, { signed }: typeof Signing): Create {
  return async (host, options) =>
    createStore({ ...options, net, signed: await signed({ keys: person(host).keys, follow: 'all' }) })
}

/** Connects two stores, and cuts the stream once `reader` has got so many frames. `write` is called before each. */
function visit(clock: Clock, reader: Store, peer: Store, frames: number, write: (store: Store) => void): void {
  const up = reader.createStream()
  const down = peer.createStream()
  let left = frames
  down.sink(up.source)
  up.sink((abort, done) => {
    left -= 1
    clock.after(1, () => {
      write(peer)
      down.source(left < 0 || abort, done)
    })
  })
  clock.run(100)
  up.source(true, () => {})
  clock.run(10)
}

/** Old and new hosts pass on the parts of cut catch-ups. Returns the hosts that lack a write in the end. */
async function history(seed: number, old: Create, today: Create): Promise<string[]> {
  const clock = new Clock()
  const chance = new Chance(seed)
  const options = { time: clock, now: clock.date, audit: false, limits: { batchBytes: 512 } }
  const hub = await old('hub', { ...options, newestFirst: seed % 2 === 0 })
  const others = await Promise.all(['a', 'b', 'c'].map((host) => today(host, { ...options, newestFirst: true })))
  others.push(await old('old', { ...options, newestFirst: true }))
  const stores = [hub, ...others].map((store) => store.on('error', () => {}))
  let count = 0
  const write = (store: Store): void => {
    count += 1
    store.register(`chat/${count}`).write(count)
    store.counter('messages').increment()
  }
  for (let i = 0; i < 450; i += 1) {
    const store = chance.pick(stores)
    write(store)
    if (chance.odds(0.05)) visit(clock, store, chance.pick(stores.filter((one) => one !== store)), chance.whole(3, 10), write)
  }
  for (const store of others) link(store, hub)
  clock.run(5_000)
  const isWhole = (store: Store): boolean => store.names().length === count + 1 && store.counter('messages').value === count
  return stores.filter((store) => !isWhole(store)).map(({ host }) => `${host} lacks writes`)
}

forEachRelease('newest first beside hosts', (project, version) => {
  for (const [sort, creatorOf] of Object.entries({ plain: plainStores, signed: signedStores })) {
    test(`loses nothing when ${sort} hosts of ${version} relay parts of catch-ups`, async (t) => {
      const old = creatorOf(await project.load<typeof Main>('.'), await project.load<typeof Signing>('./signed'))
      const seeds = seedsOf(30, 2)
      t.comment(toldOf(seeds))
      for (const seed of seeds) t.deepEqual(await history(seed, old, creatorOf(Main, Signing)), [], `seed ${seed}`)
    })
  }
})
