/**
 * Lets the first upgraded host of a mesh miss the expiry of a counter, beside two hosts of the released version.
 */
import test from 'tape'
import { createStore, type Store } from '../../index.js'
import { Fleet, type Host } from '../promises/expiry/fleet.js'
import { sorts, today, type Product } from '../promises/expiry/hosts.js'
import { modes } from '../promises/world/modes.js'
import { hour, minute, second } from '../promises/world/time.js'
import { faultsOfCutReturns } from '../sim/cut-returns.js'
import { forEachRelease, type Project } from '../support/released.js'

/** Only bob runs today's version. */
async function mixedMesh(t: test.Test, project: Project) {
  const released = { ...await project.load<object>('.'), ...await project.load<object>('./node') } as Product
  const [room = ''] = await modes.plain.rooms(1)
  const fleet = new Fleet(sorts.mesh, room, 1, (name) => ({ product: name === 'bob' ? today : released, aheadMs: 0 }))
  const [hub, ann, bob] = fleet.hosts as [Host, Host, Host]
  for (const host of fleet.hosts) await fleet.start(host)
  for (const host of [ann, bob]) fleet.connect(host)
  t.teardown(async () => {
    for (const host of fleet.hosts) await fleet.leave(host, 'stops')
  })
  const count = async (host: Host, amount: number): Promise<void> => {
    await fleet.use(host, (store: Store) => store.counter('hits').increment(amount, { expire: fleet.time.date() + hour }))
    await fleet.time.run(3 * second)
  }
  const totals = async (): Promise<number[]> => {
    const values: number[] = []
    for (const host of [bob, hub, ann]) await fleet.use(host, (store) => values.push(store.counter('hits').value))
    return values
  }
  return { fleet, hub, ann, bob, count, totals }
}

forEachRelease('sliding expiries beside hosts', (project, version) => {
  for (const absence of ['stops', 'is cut off', 'sleeps'] as const) {
    test(`has all counts at ready() when a host ${absence} while hosts of ${version} keep a counter alive`, async (t) => {
      const { fleet, hub, ann, bob, count, totals } = await mixedMesh(t, project)
      await count(bob, 100)
      await count(hub, 1_000)
      await fleet.leave(bob, absence)
      for (let i = 0; i < 4; i += 1) {
        await fleet.time.run(40 * minute)
        await count(ann, 1)
      }
      bob.machine.wake()
      if (bob.running === null) await fleet.start(bob)
      fleet.connect(bob)
      t.deepEqual(await totals(), [1_104, 1_104, 1_104])
      await count(bob, 1)
      t.deepEqual(await totals(), [1_105, 1_105, 1_105])
    })
  }

  test(`has all counts at ready() when a host was cut off while it asked hosts of ${version} for them`, async (t) => {
    const { fleet, hub, ann, bob, count, totals } = await mixedMesh(t, project)
    await count(hub, 1_000)
    // Otherwise bob would forget the hub's author, and get all its changes again.
    await fleet.use(hub, (store) => store.counter('lasting').increment())
    await fleet.time.run(second)
    const stores: Store[] = []
    await fleet.use(bob, (store) => stores.push(store))
    const counter = (stores[0] as Store).counter('hits')
    await fleet.leave(bob, 'is cut off')
    for (let i = 0; i < 4; i += 1) {
      await fleet.time.run(40 * minute)
      await count(ann, 1)
    }
    fleet.connect(bob)
    for (let i = 0; i < 1_000 && counter.value === 0; i += 1) await fleet.time.run(1)
    await fleet.leave(bob, 'is cut off')
    t.equal(counter.value, 4, 'only the new counts have arrived')
    fleet.connect(bob)
    t.deepEqual(await totals(), [1_004, 1_004, 1_004])
  })

  test(`sends a returning host of ${version} all counts, wherever its catch-up is cut`, async (t) => {
    const released = await project.load<{ createStore: typeof createStore }>('.')
    const createOf = (host: string): typeof createStore => (host === 'edge' ? released.createStore : createStore)
    t.deepEqual(faultsOfCutReturns({ kind: 'counter', createOf }), [])
    t.deepEqual(faultsOfCutReturns({ kind: 'counter', createOf, leaf: 'stays connected', awayMinutes: 70 }), [])
  })

  test(`gets ready while a host of ${version} keeps creating values with an expiry`, async (t) => {
    const { fleet, ann, bob, count } = await mixedMesh(t, project)
    await count(ann, 100)
    await fleet.time.run(2 * hour)
    await fleet.leave(bob, 'is cut off')
    const stores: Store[] = []
    for (const host of [ann, bob]) await fleet.use(host, (store) => stores.push(store))
    const [writer, reader] = stores as [Store, Store]
    fleet.connect(bob)
    for (let i = 0; i < 1_000 && !reader.coherent; i += 1) {
      writer.counter(`visitor ${i}`).increment(1, { expire: fleet.time.date() + hour })
      await fleet.time.run(1)
    }
    t.ok(reader.coherent)
  })

  for (const restarts of [false, true]) {
    test(`adds no expired count to a new use at ${version} when a host returns${restarts ? ' after a restart' : ''}`, async (t) => {
      const { fleet, ann, bob, count, totals } = await mixedMesh(t, project)
      await count(bob, 100)
      await fleet.leave(bob, 'is cut off')
      await fleet.time.run(3 * hour)
      await count(ann, 1)
      if (restarts) await fleet.stop(bob).then(() => fleet.start(bob))
      fleet.connect(bob)
      await fleet.time.run(minute)
      t.deepEqual(await totals(), [1, 1, 1])
    })
  }
})
