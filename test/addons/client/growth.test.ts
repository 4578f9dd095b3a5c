/**
 * Tests that a client's work for a write does not grow with the writes before it, and that a set
 * shows the same as if all of them were applied again.
 */
import test from 'tape'
import type { Client } from '../../../addons/entries/client.js'
import { Chance } from '../../../addons/sim/chance.js'
import type { Page as Rows } from '../../../lib/base/query.js'
import { seed } from '../../support/seed.js'
import { visitsOf } from '../../support/work.js'
import { mayEdit } from './edit-stories.js'
import { World, type Page } from './world.js'

/** Returns a page that is back from the cache, and whose addition to the set `cart` another tab cannot send. */
async function returnedPage(world: World): Promise<Page> {
  const storage = world.storage()
  world.server('a', mayEdit)
  const page = world.page({ storage })
  await world.run(500)
  page.isOffline = true
  page.dispatch('offline')
  page.client.set('cart').add('tea')
  await page.hide('frozen')
  page.isOffline = false
  await world.run(100)
  world.page({ route: () => undefined, storage })
  await world.run(500)
  page.show()
  await world.run(500)
  return page
}

test('does as much for a write to a watched set after 1,000 offline writes as after 10', (t) => {
  const [few, many] = [10, 1_000].map((count) => {
    const page = new World().page({ route: () => undefined })
    const sets = [page.client.set('a'), page.client.set('b')]
    for (const set of sets) set.subscribe(() => [set.size, set.has('0')])
    for (let i = 0; i < count; i += 1) for (const set of sets) set.add(String(i))
    return visitsOf(() => {
      for (const set of sets) set.add('new')
      for (const set of sets) set.delete('0')
    })
  })
  t.equal(many, few)
  t.end()
})

test('does as much for a write to a watched query by name after 1,000 offline writes as after 100', (t) => {
  const [few = 0, many = 0] = [100, 1_000].map((count) => {
    const page = new World().page({ route: () => undefined })
    const query = page.watch(page.client.query({ kind: 'register', prefix: 'note/', limit: 2 }))
    for (let i = 0; i < count; i += 1) page.client.register(`note/${1_000 + i}`).write(i)
    const visits = visitsOf(() => page.client.register('note/0').write(0))
    t.deepEqual(query.value.rows.map(({ name }) => name), ['note/0', 'note/1000'])
    return visits
  })
  t.ok(many < 1.1 * few, `${few} and ${many} visits`)
  t.end()
})

test('does as much for a write to a watched query by value after 1,000 offline writes as after 100', async (t) => {
  for (const known of [[], ['a', 'b', 'c', 'd']]) {
    const visits: number[] = []
    for (const count of [100, 1_000]) {
      const world = new World()
      const [{ node: { store } }, page] = [world.server('a'), world.page()]
      for (const name of known) store.counter(name).increment(5_000)
      const query = page.watch(page.client.query({ kind: 'counter', order: 'value', descending: true, limit: 2 }))
      await world.run(500)
      page.isOffline = true
      page.dispatch('offline')
      for (let i = 1; i <= count; i += 1) page.client.counter(`n${i}`).increment(i)
      const [first, second] = query.value.rows.map(({ name }) => name)
      visits.push(visitsOf(() => page.client.counter(first as string).decrement(5_000)))
      t.deepEqual(query.value.rows.map(({ name }) => name), [second, known.length > 0 ? 'c' : `n${count - 2}`])
    }
    const [few = 0, many = 0] = visits
    t.ok(many < 1.5 * few, `${few} and ${many} visits beside ${known.length} counters of the server`)
  }
})

test('shows each page of a query by name, in both directions, when all its rows are unanswered writes', (t) => {
  const page = new World().page({ route: () => undefined })
  const names = [...'abcdefghi']
  for (const name of names) page.client.register(name).write(0)
  for (const descending of [false, true]) {
    const shown: string[] = []
    let after: string | null = null
    do {
      const { rows, next }: Rows = page.client.query({ kind: 'register', limit: 2, descending, after }).valueSoFar
      shown.push(...rows.map(({ name }) => name))
      after = next
    } while (after !== null)
    t.deepEqual(shown, descending ? names.toReversed() : names)
  }
  t.end()
})

test('does as much for a write that waits for another tab after 1,000 such writes as after 10', async (t) => {
  const visits: number[] = []
  for (const count of [10, 1_000]) {
    const page = await returnedPage(new World())
    const cart = page.client.set('cart')
    for (let i = 0; i < count; i += 1) cart.delete(String(i))
    await Promise.resolve()
    // The page sends in a microtask, which the count must include.
    const time = page.client.time as { soon: unknown }
    time.soon = (run: () => void) => run()
    visits.push(visitsOf(() => cart.delete('tea')))
    t.equal(page.client.status.value.pending, count + 2)
  }
  t.equal(visits[1], visits[0])
})

test('does as much for an answer that changes a list when 3,000 writes wait as when 1,000 do', async (t) => {
  const visits: number[] = []
  for (const count of [1_000, 3_000]) {
    const world = new World()
    world.server('a')
    const page = world.page()
    const list = page.watch(page.client.list('note/', { last: 5 }))
    await world.run(500)
    const { end, end: { onData } } = page
    let most = 0
    end.onData = (data) => most = Math.max(most, visitsOf(() => onData(data)))
    for (let i = 0; i < count; i += 1) page.client.register(`note/${1_000 + i}`).write(i)
    await world.run(5_000)
    visits.push(most)
    t.deepEqual([list.value.at(-1)?.[1], page.client.status.value.pending], [count - 1, 0])
  }
  const [few = 0, many = 0] = visits
  t.ok(many < 1.1 * few, `${few} and ${many} visits`)
})

/** Makes a random write to the set `x`, and returns what it does to the elements. */
function edit(client: Client, chance: Chance): (elements: Set<string>) => unknown {
  const [element, odds] = [String(chance.whole(1, 6)), chance.next()]
  if (odds < 0.05) client.delete({ kind: 'set', name: 'x' })
  else client.set('x')[odds < 0.6 ? 'add' : 'delete'](element)
  return (elements) => odds < 0.05 ? elements.clear() : elements[odds < 0.6 ? 'add' : 'delete'](element)
}

test(`shows each write to a set, and calls the listener exactly if the set has changed (SEED=${seed})`, async (t) => {
  const [world, chance] = [new World(), new Chance(seed)]
  const stored = world.server('a', mayEdit).node.store.set('x')
  const { client } = world.page()
  const set = client.set('x')
  const faults: string[] = []
  let told = set.initial
  set.subscribe(() => {
    if (String(set.value) === String(told)) faults.push(`a call for ${String(told)}`)
    told = set.value
  })
  for (let round = 0; round < 40; round += 1) {
    stored[chance.odds(0.6) ? 'add' : 'delete'](String(chance.whole(1, 6)))
    await world.run(200)
    if (String(told.toSorted()) !== String([...stored.value].sort())) faults.push(`${String(told)} after round ${round}`)
    const elements = new Set(told)
    for (let left = chance.whole(0, 8); left > 0; left -= 1) {
      edit(client, chance)(elements)
      const isRight = String(told) === String([...elements]) && told === set.value && set.size === elements.size &&
        set.has('1') === elements.has('1')
      if (!isRight) faults.push(`${String(told)} instead of ${String([...elements])}`)
    }
  }
  t.deepEqual(faults, [])
})
