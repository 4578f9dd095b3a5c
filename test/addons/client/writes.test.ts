/**
 * Tests a client's writes to sets, its deletions and expiries, their rights, and watched sets.
 */
import test from 'tape'
import type { Write } from '../../../lib/protocol/sync/access/access.js'
import { slow } from '../../support/slow.js'
import { mayEdit } from './edit-stories.js'
import { fakeOf } from './fake-client.js'
import type { Storage } from './storage.js'
import { sceneOf } from './stories.js'
import { World, type Page } from './world.js'

function editAll({ client }: Page): void {
  client.set('s').add('e')
  client.counter('new').increment(1, { expire: client.now() + 60_000 })
  client.delete({ kind: 'counter', name: 'x' })
}

test('refuses sets, expiries and deletions, and takes them back, unless their right is granted', async (t) => {
  for (const options of [{}, { authorize: () => true }, { authorize: () => ({ ...mayEdit.authorize(), write: false }) }]) {
    const { world, server, page } = await sceneOf(options)
    const [set, counter] = [page.watch(page.client.set('s')), page.client.counter('x')]
    server.node.store.counter('x').increment(5)
    await world.run(200)
    editAll(page)
    t.deepEqual([set.value, set.has('e'), set.size, counter.value], [['e'], true, 1, 0], 'the page shows its writes at once')
    await world.run(1_000)
    t.deepEqual(page.events, ['refused s ERR_RIGHT', 'refused new ERR_RIGHT', 'refused x ERR_RIGHT'])
    t.deepEqual([set.value, counter.value, server.node.store.names().length], [[], 5, 1])
  }
})

test('tells write and the further right what a client wants', async (t) => {
  const asked: unknown[] = []
  const ask = (right: string) => (write: Write): boolean => asked.push([right, write]) > 0
  const rights = { write: ask('write'), sets: ask('sets'), expire: ask('expire'), delete: ask('delete') }
  const { world, page: { client } } = await sceneOf({ authorize: () => rights })
  client.set('s').add('e', { expire: 'never' })
  client.set('s').delete('e')
  client.delete({ kind: 'set', name: 's' })
  await world.run(200)
  const place = { kind: 'set', name: 's', author: 'client' }
  t.deepEqual(asked, [
    ...['sets', 'expire', 'write'].map((right) => [right, { ...place, action: 'add', element: 'e', expire: 'never' }]),
    ...['sets', 'write'].map((right) => [right, { ...place, action: 'remove', element: 'e' }]),
    ...['delete', 'write'].map((right) => [right, { ...place, action: 'delete' }])
  ])
})

test('judges a write and a deletion of one register apart when both wait to be sent', async (t) => {
  const { world, server: { node: { store } }, page, page: { client } } = await sceneOf({
    authorize: () => ({ write: ({ value }) => value !== 'forbidden', delete: ({ name }) => name === 'b' })
  })
  for (const name of ['a', 'b']) store.register(name).write('old')
  await world.run(200)
  client.register('a').write('new')
  for (const name of ['a', 'b']) client.delete({ kind: 'register', name })
  client.register('b').write('forbidden')
  await world.run(1_000)
  t.deepEqual([store.register('a').value, store.register('b').value], ['new', undefined])
  t.deepEqual(page.events, ['refused a ERR_RIGHT', 'refused b ERR_RIGHT'])
})

test('sends an unanswered write to a register again before the writes that were made after it', async (t) => {
  const values: unknown[] = []
  const { world, page, page: { client } } = await sceneOf({ authorize: () => ({ write: ({ value }) => values.push(value) > 0 }) })
  page.end.other.isHeld = true
  client.register('a').write('first')
  await world.run(300)
  client.reconnect()
  client.register('a').write('second')
  await world.run(1_000)
  t.deepEqual(values, ['first', 'second'])
})

test('refuses a deletion of a name for servers', async (t) => {
  const { world, page } = await sceneOf(mayEdit)
  page.client.delete({ kind: 'counter', name: '_server/x' })
  await world.run(200)
  t.deepEqual(page.events, ['refused _server/x ERR_RIGHT'])
})

test("checks the client's rights when it passes writes to another server", async (t) => {
  const world = new World()
  const [a, b] = [world.server('a', mayEdit), world.server('b')]
  a.node.store.counter('x').increment(5)
  await world.run(1_000)
  const [{ hello }, fake] = [await fakeOf(world, a), await fakeOf(world, b)]
  fake.send({ do: [hello.visit, hello.server, 0, 1, [['delete', 'x', 0, 'counter']]] })
  await world.run(500)
  t.deepEqual([fake.messages.at(-1), a.counter('x')], [{ did: [[hello.visit, 1, 'ERR_RIGHT']] }, 5])
})

test("lets names expire by the server's clock when the page's clock is wrong", async (t) => {
  const { world, server, page, page: { client } } = await sceneOf(mayEdit, () => ({ skewMs: -3_600_000 }))
  const handles = [page.watch(client.counter('c')), page.watch(client.register('r')), page.watch(client.set('s'))] as const
  const expire = client.now() + 5_000
  handles[0].decrement(2, { expire })
  handles[1].write('first', { expire })
  handles[1].write('second')
  handles[2].add('e', { expire })
  client.counter('late').increment(1, { expire: expire - 6_000 })
  await world.run(4_000)
  t.deepEqual([handles.map(({ value }) => value), page.events], [[-2, 'second', ['e']], ['refused late ERR_EXPIRED']])
  await world.run(3_000)
  t.deepEqual([handles.map(({ value }) => value), server.node.store.names()], [[0, undefined, []], []])
})

test('suggests Date.now() once when the server refuses an expiry that looks like a duration', async (t) => {
  const { world, page, page: { client } } = await sceneOf(mayEdit)
  const warnings = t.capture(process, 'emitWarning')
  for (const name of ['a', 'b']) client.counter(name).increment(1, { expire: 60_000 })
  await world.run(4_000)
  t.deepEqual(page.events, ['refused a ERR_EXPIRED', 'refused b ERR_EXPIRED'])
  t.deepEqual(warnings().map(({ args }) => String(args[0]).includes('Date.now() + 60000')), [true])
})

test('lets a lasting name expire only if the client may delete it', async (t) => {
  const { world, server: { node: { store } }, page } = await sceneOf({
    authorize: () => ({ expire: true, delete: ({ name }) => name === 'own' })
  })
  for (const name of ['own', 'other']) store.counter(name).increment()
  const expire = Math.floor(page.client.now()) + 9_000
  for (const name of ['own', 'other', 'new']) page.client.counter(name).increment(0, { expire })
  await world.run(500)
  t.deepEqual(['own', 'other', 'new'].map((name) => store.counter(name).expire), [expire, null, expire])
  t.deepEqual(page.events, ['refused other ERR_RIGHT'])
})

test('removes a deleted name from lists and from the store, and counts on from zero', async (t) => {
  const { world, server: { node: { store } }, page, page: { client } } = await sceneOf(mayEdit)
  for (const name of ['a', 'b']) store.counter(name).increment(5)
  store.register('r').write(1)
  store.set('s').add('e')
  const lists = [page.watch(client.list('', { kind: 'counter' })), page.watch(client.list(''))]
  await world.run(200)
  for (const name of ['a', 'b', 'never written']) client.delete({ kind: 'counter', name })
  for (const name of ['r', 'never written']) client.delete({ kind: 'register', name })
  client.delete({ kind: 'set', name: 's' })
  client.counter('b').increment()
  t.deepEqual(lists.map(({ value }) => value), [[['b', 1]], []], 'at once')
  await world.run(500)
  t.deepEqual(
    [lists.map(({ value }) => value), store.names().map(({ name }) => name), page.events],
    [[[['b', 1]], []], ['b'], []]
  )
})

test('throws at the call when an element, an expiry or a deletion is invalid', async (t) => {
  const { world, page, page: { client } } = await sceneOf(mayEdit)
  const calls = [
    () => client.set('s').add(1 as never),
    () => client.set('s').add('x'.repeat(4_097)),
    () => client.set('s').delete('\ud800'),
    () => client.counter('x').increment(1, { expire: new Date() as never }),
    () => client.counter('x').increment(1, { expire: NaN }),
    () => client.register('r').write(1, { ttl: 1 } as never),
    () => client.delete('x' as never),
    () => client.delete({ kind: 'budget' as never, name: 'x' }),
    () => client.delete({ kind: 'set', name: '' })
  ]
  for (const call of calls) t.throws(call, { code: 'ERR_OPTION' })
  t.equal(client.status.value.pending, 0)
  for (const length of [0, 255, 256, 4_096]) client.set('s').add('x'.repeat(length))
  await world.run(500)
  t.deepEqual(page.events, ['refused s ERR_OPTION', 'refused s ERR_OPTION'], "the server's limit is lower")
})

test('sends only the changed elements of a watched set, but the whole set to a client that does not ask for changes', async (t) => {
  const { world, server } = await sceneOf()
  const set = server.node.store.set('s')
  for (const element of ['a', 'b']) set.add(element)
  const [fake, old, topic] = [await fakeOf(world, server), await fakeOf(world, server), ['set', 's', 0]]
  fake.send({ want: topic, changes: true })
  old.send({ want: topic })
  await world.run(200)
  set.add('c')
  set.delete('a')
  await world.run(200)
  t.deepEqual(fake.messages.at(-1), { is: [[topic, false, [['s', 0, ['c'], ['a']]]]] })
  t.deepEqual(old.messages.at(-1), { is: [[topic, false, [['s', 0, ['b', 'c']]]]] })
})

test('shows a set as its server has it when it changes at random, expires, or may not be read for a time', slow, async (t) => {
  let canRead = true
  const { world, world: { chance }, server, page } = await sceneOf({ authorize: () => ({ read: () => canRead }) })
  const [{ store }, shown] = [server.node, page.watch(page.client.set('s'))]
  const [connection] = server.connections
  const wrong: number[] = []
  for (let step = 0; step < 300; step += 1) {
    const set = store.set('s', { expire: world.date() + 700 })
    canRead = chance.odds(0.9)
    if (connection !== undefined && chance.odds(0.2)) connection.isFull = true
    for (let i = chance.whole(0, 20); i > 0; i -= 1) set[chance.pick(['add', 'delete'] as const)](`${chance.whole(0, 60)}`)
    if (chance.odds(0.03)) store.delete({ kind: 'set', name: 's' })
    set.add(`last ${step}`)
    await world.run(chance.pick([20, 100, 100, 900]))
    if (!canRead || chance.odds(0.3)) continue
    connection?.drain()
    await world.run(150)
    if (shown.value.join() !== set.values().join()) wrong.push(step)
  }
  t.deepEqual(wrong, [])
})

test('sends a write that a page of 0.17.0 has kept as edit', async (t) => {
  const world = new World()
  const [server, storage] = [world.server('a', mayEdit), world.storage()]
  const page = world.page({ storage, route: () => undefined })
  page.client.set('s').add('e')
  await world.run(200)
  page.crash()
  storage.downgrade((one) => ({ ...one, write: { kind: 'counter', name: '', amount: 0 }, edit: one.write }))
  world.page({ storage })
  await world.run(500)
  t.deepEqual(server.node.store.set('s').values(), ['e'])
})

test('includes a kept increment in its first value when a slow line has yet to carry that write', async (t) => {
  const { world, server, page } = await sceneOf({}, (one) => ({ storage: one.storage() }))
  server.node.store.counter('x').increment(5)
  page.end.other.isHeld = true
  for (const name of ['a', 'b', 'c']) page.client.register(name).write('x'.repeat(9_000))
  page.client.counter('x').increment()
  await world.run(500)
  await page.hide('gone')
  await world.run(100)
  const next = Object.assign(world.page(page.options), { sendsLeft: 2 })
  const counter = next.watch(next.client.counter('x'))
  await world.run(500)
  t.deepEqual([server.counter('x'), counter.read()], [5, { coherent: true, value: 6 }])
})

test('sends its writes when IndexedDB does not open, and keeps later ones once it does', async (t) => {
  const world = new World()
  const [server, storage, held] = [world.server('a'), world.storage(), new Array<() => void>()]
  storage.heldOpens = held
  const page = world.page({ storage })
  page.watch(page.client.counter('x')).increment()
  await world.run(6_000)
  t.deepEqual(
    [server.counter('x'), page.client.status.value, page.told('error')],
    [1, { coherent: true, pending: 0 }, ['error ERR_DISK']]
  )
  for (const answer of held) answer()
  page.isOffline = true
  page.dispatch('offline')
  page.client.counter('x').increment()
  await world.run(200)
  t.equal(storage.records.size, 1)
})

test('reports no refusal for a kept write when a later write of its closed page was refused', async (t) => {
  const authorize = () => ({ write: ({ name }: Write) => name === 'x' })
  const { world, server, page } = await sceneOf({ authorize }, (world) => ({ storage: world.storage() }))
  const storage = page.options.storage as Storage
  page.end.isHeld = true
  page.client.counter('x').increment()
  await world.run(200)
  storage.fails = 'always'
  page.client.counter('forbidden').increment()
  await world.run(200)
  page.crash()
  storage.fails = 'never'
  const next = world.page({ storage })
  await world.run(1_000)
  t.deepEqual([server.counter('x'), next.events, storage.records.size], [1, [], 0])
})
