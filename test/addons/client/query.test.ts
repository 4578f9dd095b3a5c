/**
 * Tests the queries and lists of a client, in virtual time.
 */
import test from 'tape'
import type { Authorize, Page, Store } from '../../../index.js'
import { slow } from '../../support/slow.js'
import { thrown } from '../../support/thrown.js'
import { fakeOf } from './fake-client.js'
import { sceneOf } from './stories.js'

const top = { kind: 'counter', prefix: 'v/', order: 'value', descending: true } as const

const codeOf = (promise: Promise<unknown>): Promise<unknown> => promise.catch((error: { code: string }) => error.code)
const pairsOf = ({ rows }: Page): string => rows.map(({ name, value }) => `${name}=${JSON.stringify(value)}`).join(' ')

function fill(store: Store, prefix: string, count: number, from = 1): void {
  for (let i = 0; i < count; i += 1) store.counter(`${prefix}${i}`).increment(from + i)
}

test('shows own counts in a ranking at once, and follows the server', async (t) => {
  const { world, server: { node: { store } }, page, page: { client } } = await sceneOf()
  fill(store, 'v/', 5)
  const best = page.watch(client.query({ ...top, limit: 2 }))
  t.ok(best === client.query({ limit: 2, ...top }) && best.value.rows.length === 0)
  await world.run(200)
  t.deepEqual(best.read(), { coherent: true, value: store.query({ ...top, limit: 2 }).value }, 'also the cursors are equal')
  client.counter('v/3').increment(2)
  client.counter('v/0').increment(6)
  t.equal(pairsOf(best.value), 'v/3=6 v/4=5', 'the count of a name that the client lacks waits for the server')
  await world.run(200)
  t.equal(pairsOf(best.value), 'v/0=7 v/3=6')
  const rest = client.query({ ...top, after: best.value.next }).ready()
  store.delete({ kind: 'counter', name: 'v/1' })
  await world.run(200)
  t.deepEqual([pairsOf(await rest), (await rest).next], ['v/4=5 v/2=3', null])
})

test('says whether a list is cut, and calls its listener when only that changes', async (t) => {
  const { world, server: { node: { store } }, page, page: { client } } = await sceneOf()
  for (let i = 0; i < 1_000; i += 1) store.counter(`v/${1_000 + i}`).increment()
  const list = client.list('v/', { kind: 'counter' })
  const same = page.watch(client.query({ kind: 'counter', prefix: 'v/', descending: true, limit: 1_000 }))
  const seen: unknown[] = []
  list.subscribe(() => seen.push([list.value.length, list.read().more]))
  await world.run(200)
  store.counter('v/0').increment()
  await world.run(200)
  t.deepEqual([same.value.rows.length, same.value.next !== null], [1_000, true])
  store.delete({ kind: 'counter', name: 'v/0' })
  await world.run(200)
  t.deepEqual(seen, [[1_000, false], [1_000, true], [1_000, false]])
})

test('leaves out the names that a client may not read before the limit, however many they are', slow, async (t) => {
  let isOpen = false
  const authorize: Authorize = () => ({ read: ({ name }) => isOpen || !name.startsWith('v/b') })
  const { world, server: { node: { store } }, page, page: { client } } = await sceneOf({ authorize })
  fill(store, 'v/a', 2)
  fill(store, 'v/b', 12_000, 100)
  fill(store, 'v/c', 1, 50)
  store.counter('_server/calls').increment(1_000_000)
  const handles = [{ ...top, prefix: '' }, { kind: 'counter', prefix: 'v/' } as const].map((query) =>
    page.watch(client.query({ ...query, limit: 3 }))
  )
  const pages = async (): Promise<unknown> => {
    await world.run(1_000)
    return handles.map(({ value }) => `${pairsOf(value)}${value.next === null ? '' : ' …'}`)
  }
  t.deepEqual(await pages(), ['v/c0=50 v/a1=2 v/a0=1', 'v/a0=1 v/a1=2 v/c0=50'])
  fill(store, 'v/aa', 2, 3)
  t.deepEqual(await pages(), ['v/c0=50 v/aa1=4 v/aa0=3 …', 'v/a0=1 v/a1=2 v/aa0=3 …'])
  isOpen = true
  store.reauthorize()
  t.deepEqual(await pages(), ['v/b11999=12099 v/b11998=12098 v/b11997=12097 …', 'v/a0=1 v/a1=2 v/aa0=3 …'])
})

test('refuses a ranking beyond rankingsMax, and keeps the connection and the rankings of the server', async (t) => {
  const { world, server, page, page: { client } } = await sceneOf({ limits: { rankingsMax: 2 } })
  const other = world.page()
  for (const one of [page, other]) for (const limit of [1, 2]) one.watch(one.client.query({ ...top, limit }))
  await world.run(500)
  const refused = codeOf(client.query({ ...top, limit: 3 }).ready())
  other.watch(other.client.query({ ...top, limit: 4 }))
  const ready = other.client.ready()
  await world.run(200)
  await ready
  t.deepEqual([await refused, page.events, other.events], ['ERR_FULL', [], ['error ERR_FULL']])
  t.deepEqual((await server.node.store.query(top).ready()).rows, [])
  for (let limit = 3; limit <= 8; limit += 1) page.watch(client.query({ ...top, limit }))
  t.equal(thrown(() => page.watch(client.query({ ...top, limit: 9 }))), 'ERR_FULL', 'a client has at most 8')
})

test('answers a refused ranking when the server has room again, with only the readable rows', async (t) => {
  const rights: ReturnType<Authorize>[] = [{ read: ({ name }) => !name.startsWith('v/secret') }]
  const authorize: Authorize = () => rights.shift() ?? true
  const { world, server: { node: { store } }, page } = await sceneOf({ authorize, limits: { rankingsMax: 2 } })
  fill(store, 'v/', 1)
  fill(store, 'v/secret', 600, 100)
  const [other, third] = [world.page(), world.page()]
  other.watch(other.client.query({ ...top, limit: 2 }))
  const stop = third.client.query({ ...top, limit: 3 }).subscribe(() => {})
  await world.run(500)
  const best = page.watch(page.client.query({ ...top, limit: 2 }))
  await world.run(65_000)
  t.deepEqual([best.read().coherent, page.events], [false, ['error ERR_FULL']], 'it needs a ranking of its own')
  stop()
  await world.run(31_000)
  t.deepEqual([best.read().coherent, pairsOf(best.value), page.events.length], [true, 'v/0=1', 1])
})

test('takes a ranking from the visitor with the most when another has no room', async (t) => {
  for (const address of [undefined, '192.0.2.7']) {
    const { world, server: { node: { store } }, page } = await sceneOf({ limits: { rankingsMax: 4 } })
    fill(store, 'v/', 1)
    const pages = address === undefined ? [world.page()] : [1, 2, 3, 4].map(() => world.page({ address }))
    const first = [1, 2, 3, 4].map((limit) => {
      const one = pages[limit % pages.length] as typeof page
      return one.watch(one.client.query({ ...top, limit }))
    })
    await world.run(500)
    const later = [5, 6, 7].map((limit) => page.watch(page.client.query({ ...top, limit })))
    await world.run(500)
    store.counter('v/0').increment()
    await world.run(65_000)
    const live = (queries: typeof first): string[] =>
      queries.filter((one) => one.read().coherent).map(({ value }) => pairsOf(value))
    t.deepEqual([live(first), live(later)], [['v/0=2', 'v/0=2'], ['v/0=2', 'v/0=2']], 'each keeps half')
    t.deepEqual(pages.flatMap(({ events }) => events), ['error ERR_FULL', 'error ERR_FULL'], 'each loss is told once')
    t.deepEqual(page.events, ['error ERR_FULL'])
  }
})

test('keeps a shared ranking when the visitor that began it loses one', async (t) => {
  const { world, server: { node: { store } }, page } = await sceneOf({ limits: { rankingsMax: 3 } })
  const [greedy, late] = [world.page(), world.page()]
  for (const limit of [1, 2, 3]) greedy.watch(greedy.client.query({ ...top, limit }))
  await world.run(500)
  const shared = page.watch(page.client.query({ ...top, limit: 3 }))
  await world.run(500)
  const own = late.watch(late.client.query({ ...top, limit: 4 }))
  await world.run(500)
  fill(store, 'v/', 1)
  await world.run(500)
  t.deepEqual([pairsOf(shared.value), pairsOf(own.value), page.events, late.events], ['v/0=1', 'v/0=1', [], []])
})

test('throws at a malformed query, and ends the connection that sends one', async (t) => {
  const { world, server, page: { client } } = await sceneOf()
  for (
    const query of [{}, { kind: 'set' }, { ...top, after: 'v/1' }, { ...top, prefix: 'x'.repeat(257) }, { ...top, limit: 1_001 }]
  ) {
    t.equal(thrown(() => client.query(query as typeof top)), 'ERR_OPTION')
  }
  const order = { order: 'value', descending: true, after: null }
  const wrong: unknown[] = [
    ['register', '', 1, order],
    ['counter', '', 0, order],
    ['counter', '', 1_002, order],
    ['counter', '', 1, null]
  ]
  wrong.push(...[{ after: 'v/1' }, { descending: 1 }, { more: 1 }].map((more) => ['counter', '', 1, { ...order, ...more }]))
  const sent = [...wrong.map((topic) => [topic]), Array.from({ length: 9 }, (_, i) => ['counter', `${i}`, 1, order])]
  const byes: unknown[] = []
  for (const topics of sent) {
    const fake = await fakeOf(world, server)
    fake.send(...topics.map((want) => ({ want })))
    await world.run(300)
    byes.push(fake.messages.at(-1))
  }
  t.deepEqual(byes, [...wrong.map(() => ({ b: 'frame' })), { b: 'size' }])
})

test('shows the readable rows of the store in every order after random changes', async (t) => {
  const seed = Number(process.env['SEED'] ?? 1)
  t.comment(`seed ${seed}`)
  const canRead = (name: string): boolean => !name.endsWith('3')
  const authorize: Authorize = () => ({ read: ({ name }) => canRead(name) })
  const { world, world: { chance }, server: { node: { store } }, page, page: { client } } = await sceneOf(
    { authorize },
    undefined,
    seed
  )
  fill(store, 'v/', 20)
  const queries = (['name', 'value'] as const).flatMap((order) => [false, true].flatMap((descending) => {
    const query = { ...top, order, descending }
    return [null, store.query({ ...query, limit: 4 }).value.next].map((after) => ({ ...query, after }))
  }))
  const handles = queries.map((query) => page.watch(client.query({ ...query, limit: 6 })))
  const faults: string[] = []
  for (let round = 0; round < 60; round += 1) {
    for (let i = chance.whole(1, 12); i > 0; i -= 1) {
      const name = `v/${chance.whole(0, 29)}`
      if (chance.whole(0, 59) < Math.abs(30 - round) * 2) store.counter(name).increment(chance.whole(-9, 9))
      else store.delete({ kind: 'counter', name })
      store.register(`v/${chance.whole(0, 29)}`).write(1)
    }
    await world.run(200)
    queries.forEach((query, i) => {
      const rows = store.query(query).value.rows.filter(({ name }) => canRead(name))
      const { value } = handles[i] as { value: Page }
      const isRight = pairsOf(value) === pairsOf({ rows: rows.slice(0, 6), next: null }) &&
        (value.next !== null) === rows.length > 6
      if (!isRight) faults.push(`round ${round}, query ${i}`)
    })
  }
  t.deepEqual(faults, [])
})
