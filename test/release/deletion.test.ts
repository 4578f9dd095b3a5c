/**
 * Deletes names beside hosts of the versions before 0.4.0, which forward markers without knowing them.
 */
import test from 'tape'
import type * as Main from '../../index.js'
import type * as Nodes from '../../lib/entries/node.js'
import { budget } from '../../lib/entries/kinds.js'
import { link } from '../../index.js'
import { Chance } from '../../lib/sim/chance.js'
import { Shelf } from '../../lib/sim/journal.js'
import { Fleet, uriOf } from '../node/mesh/fleet.js'
import { deletionHistory } from '../sim/deletions.js'
import { find } from '../sim/mutations.js'
import { deletionMutations } from '../sim/mutations/deletion.js'
import { faultsIn, seedsOf, testOnce, toldOf } from '../sim/seeds.js'
import { Clock } from '../support/clock.js'
import { forEachRelease, isAtLeast } from '../support/released.js'
import { storeAt } from '../support/stores.js'

const minute = 60_000

forEachRelease('deletion beside hosts', (project, version) => {
  // That version deletes too: see expiring-markers.test.ts.
  if (isAtLeast(version, '0.4.0')) return

  test(`deletes exactly, and all hosts go on replicating, when some run ${version}`, async (t) => {
    const { createStore: createOld } = await project.load<typeof Main>('.')
    const seeds = seedsOf(40, 2)
    t.deepEqual(faultsIn(seeds, (seed) => deletionHistory(seed, { createOld, expires: seed % 2 === 0 })), [], toldOf(seeds))
  })

  testOnce(`forwards an extended counter's markers only when ${version} is connected at the earlier expiry`, async (t) => {
    const { createStore } = await project.load<typeof Main>('.')
    for (const isConnected of [true, false]) {
      const clock = new Clock()
      const [today, guest] = [storeAt(clock, 'today'), storeAt(clock, 'guest')]
      const old = createStore({ host: 'old', time: clock, now: clock.date })
      const cut = link(today, old)
      today.counter('votes').increment(10, { expire: clock.date() + minute })
      today.delete({ kind: 'counter', name: 'votes' })
      clock.run(1_000)
      today.counter('votes').increment(1, { expire: clock.date() + 60 * minute })
      clock.run(isConnected ? minute : 1_000)
      cut()
      clock.run(40 * minute)
      link(guest, old)
      clock.run(1_000)
      t.equal(guest.counter('votes').value, isConnected ? 1 : 11)
      link(guest, today)
      clock.run(minute)
      t.deepEqual([guest, today].map((store) => store.counter('votes').value), [1, 1])
    }
  })

  testOnce(`reconnects once, and is coherent, when a register is deleted beside a node of ${version}`, async (t) => {
    const { createNode } = await project.load<typeof Nodes>('./node')
    const fleet = new Fleet(1, {})
    fleet.start('h1', { connect: uriOf(2) })
    fleet.start('h2', { connect: uriOf(1), create: createNode })
    const [today, old] = [fleet.node('h1'), fleet.node('h2')]
    old.store.register('motd').write('hello')
    await fleet.run(20_000)
    let ends = 0
    today.store.on('disconnect', () => (ends += 1))
    t.ok(today.store.delete({ kind: 'register', name: 'motd' }))
    await fleet.run(30_000)
    const before = ends
    await fleet.run(90_000)
    t.deepEqual([before > 0, ends - before], [true, 0])
    t.deepEqual([old.store.register('motd').value, today.store.doubts(), old.store.doubts()], [undefined, [], []])
  })

  testOnce(`shows the deletions that a host of ${version} has stored when it is upgraded`, async (t) => {
    const old = await project.load<typeof Main>('.')
    const [clock, shelf] = [new Clock(), new Shelf(new Chance(1))]
    const before = old.createStore({ host: 'a', time: clock, now: clock.date, journal: shelf.open(clock) })
    const deleter = storeAt(clock, 'b')
    link(deleter, before)
    before.counter('votes').increment(10)
    before.register('motd').write('a secret')
    clock.run(1_000)
    t.equal(await deleter.deleteAll({ prefix: 'votes' }) + await deleter.deleteAll({ prefix: 'motd' }), 2)
    clock.run(1_000)
    shelf.crash()
    const after = storeAt(clock, 'a', { journal: shelf.open(clock) })
    clock.run(2_000)
    t.deepEqual([after.names(), after.counter('votes').increment().value], [[], 1])
    t.notOk(JSON.stringify([...shelf.copy()]).includes('a secret'))
  })

  if (version !== '0.3.0') return

  testOnce(`goes on auditing other kinds with ${version} when a register is deleted`, async (t) => {
    const old = await project.load<typeof Main>('.')
    const oldKinds = await project.load<{ budget: typeof budget }>('./kinds')
    const clock = new Clock()
    const today = storeAt(clock, 'a', { kinds: [budget], expect: ['b'] })
    const other = old.createStore({ host: 'b', time: clock, now: clock.date, kinds: [oldKinds.budget], expect: ['a'] })
    today.register('motd').write('hello')
    today.delete({ kind: 'register', name: 'motd' })
    link(today, other)
    clock.run(120_000)
    t.deepEqual([today.doubts(), other.doubts(), other.statistics().rounds > 0], [[], [], true])
  })

  for (const mutation of deletionMutations.filter(({ needs }) => needs?.includes('old hosts'))) {
    testOnce(`finds the planted bug: ${mutation.name}`, async (t) => {
      const { createStore: createOld } = await project.load<typeof Main>('.')
      const play = (seed: number): string[] =>
        deletionHistory(seed, { createOld, expires: mutation.needs?.includes('expiry') === true })
      const found = find(mutation, 200, play)
      t.ok(typeof found === 'number' && play(found).length === 0, `seed ${found} fails only with the bug`)
    })
  }
})
