/**
 * Tests that no list shows a name that has expired before the sweep knows, as after a machine slept.
 */
import test from 'tape'
import type { Query, Store } from '../../../../index.js'
import { NameDirectory } from '../../../../cli/http/state/name-directory.js'
import { sceneOf } from '../../../addons/client/stories.js'
import { ann, hostOf } from '../../../addons/signed/hosts.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'

const queries: Query[] = [{ order: 'name' }, { order: 'value' }, { order: 'value', descending: true }]
  .map((order) => ({ kind: 'counter', prefix: 'n/', limit: 2, ...order }) as Query)

/** One counter lasts, and sorts in the middle by name and by value. */
function fill(store: Store, count: number): void {
  const expire = store.now() + 50_000
  for (let i = 0; i < count; i += 1) store.counter(`n/${i % 2 === 0 ? 'a' : 'z'}${i}`).increment(i % 2 === 0 ? 1 : 9, { expire })
  store.counter('n/lasts').increment(5)
}

const sorts: Record<string, (clock: Clock, now: () => number) => Store> = {
  'a store': (clock, now) => storeAt(clock, 'a', { now }),
  'a signed store': (clock, now) => hostOf(clock, ann, { now })
}

for (const [sort, create] of Object.entries(sorts)) {
  for (const [count, sleptMs] of [[2, 60_000], [2, 3_600_000], [1_500, 60_000]] as const) {
    test(`shows none of ${count} expired names of ${sort} when the clock has jumped by ${sleptMs} ms`, (t) => {
      const clock = new Clock()
      let aheadMs = 0
      const store = create(clock, () => clock.date() + aheadMs)
      fill(store, count)
      const pages = queries.map((query) => store.query(query))
      let calls = 0
      for (const page of pages) page.subscribe(() => calls += 1)
      clock.run(100)
      aheadMs = sleptMs
      calls = 0
      t.deepEqual(store.names('n/'), [{ kind: 'counter', name: 'n/lasts' }])
      const rows = [{ kind: 'counter', name: 'n/lasts', value: 5 }]
      for (const { coherent, value } of pages.map((page) => page.read())) {
        if (coherent || count === 2) t.deepEqual(value, { rows, next: null })
      }
      clock.run(100)
      t.deepEqual(pages.map(({ value }) => value.rows), [rows, rows, rows])
      t.ok(calls >= pages.length, 'the subscribers hear of it')
      t.end()
    })
  }
}

test('tells a subscriber at the first use of the clock when the machine has slept', (t) => {
  const clock = new Clock()
  let aheadMs = 0
  const store = storeAt(clock, 'a', { now: () => clock.date() + aheadMs })
  fill(store, 1)
  const expired: string[] = []
  store.on('expire', ({ name }) => expired.push(name))
  aheadMs = 3_600_000
  store.register('other').write(1)
  clock.run(100)
  t.deepEqual(expired, ['n/a0'])
  t.end()
})

test("counts no expired name in the program's lists when the clock has jumped", async (t) => {
  const clock = new Clock()
  let aheadMs = 0
  const store = storeAt(clock, 'a', { now: () => clock.date() + aheadMs })
  fill(store, 4)
  const directory = new NameDirectory(store)
  await directory.current()
  aheadMs = 60_000
  const { found, names } = await directory.list({ text: '', kind: null, isServer: true }, { prefix: '', offset: 0, limit: 9 })
  t.deepEqual([found, names.length, directory.size, directory.sizes()], [1, 1, 1, [['counter', 1]]])
})

test("gives a client no expired name when the server's clock has jumped", async (t) => {
  const { world, server: { node: { store } }, page, page: { client } } = await sceneOf()
  fill(store, 2)
  const watch = (limit: number): { value: { rows: readonly { name: string }[] } }[] =>
    queries.map((query) => page.watch(client.query({ ...query, kind: 'counter', limit })))
  const earlier = watch(5)
  await world.run(200)
  world.skippedMs = 60_000
  const later = watch(6)
  await world.run(200)
  const names = [...earlier, ...later].map(({ value }) => value.rows.map(({ name }) => name).join())
  t.deepEqual(names, Array<string>(6).fill('n/lasts'))
})

for (const sleptMs of [600_000, 86_400_000]) {
  test(`hides names again when a corrected clock has revived them, and the machine then sleeps for ${sleptMs} ms`, (t) => {
    const clock = new Clock()
    let aheadMs = 0
    const store = storeAt(clock, 'a', { now: () => clock.date() + aheadMs })
    const [guests, page] = [store.set('guests'), store.query({ kind: 'set' })]
    guests.add('carl', { expire: store.now() + 300_000 })
    for (const handle of [guests, page]) handle.subscribe(() => {})
    for (aheadMs of [300_000, 0]) clock.run(61_000)
    t.deepEqual([guests.value, page.value.rows.length], [['carl'], 1])
    aheadMs = sleptMs
    t.deepEqual(page.read().value.rows, [])
    if (sleptMs > 600_000) t.deepEqual(guests.add('dora') && guests.value, ['dora'])
    t.end()
  })
}
