/**
 * Tests the calls of a follow graph, and its life across stores.
 */
import test from 'tape'
import { createStore, link, type Store } from '../../../../index.js'
import { createStore as createPageStore } from '../../../../addons/entries/browser.js'
import { records } from '../../../../addons/entries/records.js'
import { createRooms } from '../../../../addons/entries/rooms.js'
import { followGraph, signed, type FollowGraph } from '../../../../addons/entries/signed.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { realTime } from '../../../../lib/base/time.js'
import { until } from '../../../support/deadline.js'
import { scratchFolder } from '../../../support/scratch.js'
import { slow } from '../../../support/slow.js'
import { thrown } from '../../../support/thrown.js'
import { ann, bob, carl, net, type Person } from '../hosts.js'

async function storeOf({ keys }: Person, follow: FollowGraph | [], shelf?: Shelf): Promise<Store> {
  return createStore({ signed: await signed({ keys, follow }), net, journal: shelf?.open(realTime) })
}

test('refuses wrong options', (t) => {
  const wrong = [{ hops: 0 }, { hops: '2' }, { reachMax: -1 }, { onWarning: true }, { hop: 2 }]
  for (const options of wrong) t.equal(thrown(() => followGraph(options as object)), 'ERR_OPTION', JSON.stringify(options))
  t.end()
})

test('takes a pasted identity, and publishes no invalid or own one', async (t) => {
  const graph = followGraph()
  const store = await storeOf(ann, graph)
  for (const call of ['follow', 'unfollow', 'block', 'unblock'] as const) {
    const codes = ['text', bob.id.slice(1), ann.id, null].map((one) => thrown(() => graph[call](one as string)))
    t.deepEqual([...new Set(codes)], ['ERR_OPTION'], call)
  }
  t.deepEqual(store.names(), [])
  t.deepEqual([graph.follow(` ${bob.id}\r\n`), graph.follow(bob.id), graph.value.get(bob.id)], [true, false, 1])
  t.deepEqual([graph.block(bob.id), graph.unblock(bob.id), graph.unfollow(bob.id)], [true, true, false])
  await store.close()
})

test('refuses follow and block of signed, a mesh, and a second open store', async (t) => {
  const graph = followGraph()
  const [me, other] = [await signed({ keys: ann.keys, follow: graph }), await signed({ keys: ann.keys, follow: graph })]
  t.equal(thrown(() => createStore({ signed: me, net, expect: 'all' })), 'ERR_OPTION')
  const store = createStore({ signed: me, net })
  const calls = [() => me.follow(bob.id), () => me.block(bob.id), () => createStore({ signed: other, net })]
  t.deepEqual(calls.map(thrown), ['ERR_OPTION', 'ERR_OPTION', 'ERR_OPTION'])
  await store.close()
})

test('works in a page that has not listed the kind set', async (t) => {
  const graph = followGraph()
  const store = createPageStore({ signed: await signed({ keys: ann.keys, follow: graph }), net })
  graph.follow(bob.id)
  t.equal(graph.value.get(bob.id), 1)
  await store.close()
})

test('keeps its value and its subscribers from one store to the next', async (t) => {
  const [graph, shelf] = [followGraph(), new Shelf(new Chance(1))]
  const { subscribe } = graph
  const sizes: number[] = []
  subscribe(() => sizes.push(graph.value.size))
  t.deepEqual(
    [graph.valueSoFar, ...[() => graph.value, () => graph.strays(), () => graph.follow(bob.id), () => graph.prune()].map(thrown)],
    [new Map(), 'ERR_CLOSED', 'ERR_CLOSED', 'ERR_CLOSED', 'ERR_CLOSED']
  )
  const first = await storeOf(ann, graph, shelf)
  await graph.ready
  await until('the first call', () => sizes.length === 1)
  graph.follow(bob.id)
  const { value } = graph
  t.throws(() => (value as Map<string, number>).delete(bob.id), TypeError, 'a change in place would unfollow without a write')
  await first.close()
  t.deepEqual([graph.value === value, thrown(() => graph.follow(carl.id))], [true, 'ERR_CLOSED'])
  const second = await storeOf(ann, graph, shelf)
  t.equal(graph.value, value)
  graph.follow(carl.id)
  t.deepEqual(sizes, [1, 2, 3])
  await second.close()
})

test('reports the error of a subscriber, and lets another one write', async (t) => {
  const graph = followGraph()
  const store = await storeOf(ann, graph)
  const errors: unknown[] = []
  store.on('error', (error) => errors.push(error))
  const stop = graph.subscribe(() => {
    stop()
    throw new Error('of a subscriber')
  })
  graph.subscribe(() => graph.follow(carl.id))
  graph.follow(bob.id)
  t.deepEqual([errors.map(String), graph.value.get(carl.id)], [['Error: of a subscriber'], 1])
  await store.close()
})

test('runs the graph of a room that nobody opens, also after a review and a restart', async (t) => {
  const [phone, laptop, journal] = [followGraph(), followGraph(), scratchFolder()]
  const pub = await createRooms({
    host: 'pub',
    journal: scratchFolder(),
    options: async () => ({ signed: await signed({ keys: carl.keys, follow: 'all' }), net })
  })
  const hub = await pub.open('feed')
  const stores = [await storeOf(ann, phone), await storeOf(bob, [])]
  for (const store of stores) link(store, hub)
  records(stores[1] as Store, 'post/').insert({ text: 'hello' })
  for (const [call, distance, count] of [['follow', 1, 1], ['unfollow', undefined, 0], ['block', -1, 0]] as const) {
    const options = async () => ({ signed: await signed({ keys: ann.keys, follow: laptop }), net })
    const rooms = await createRooms({ host: 'laptop', journal, options })
    if (!rooms.has('feed')) await (await rooms.open('feed')).close()
    const [served, wanting] = [pub.createStream({ allow: () => true }), rooms.createStream({ want: true })]
    served.sink(wanting.source)
    wanting.sink(served.source)
    rooms.review()
    phone[call](bob.id)
    await until('the distance', () => laptop.value.get(bob.id) === distance)
    const posts = records(await rooms.open('feed'), 'post/')
    await until('the feed', () => posts.value.length === count)
    t.deepEqual([...laptop.strays().keys()], call === 'unfollow' ? [bob.id] : [], call)
    await rooms.close()
  }
  await Promise.all([...stores, pub].map((one) => one.close()))
})

test("acts on the open room when a room's options make a new graph at a review", async (t) => {
  const graphs: FollowGraph[] = []
  const sizes: number[] = []
  const options = async () => {
    const graph = followGraph()
    graphs.push(graph)
    if (graphs.length === 2) graph.subscribe(() => sizes.push(graph.value.size))
    return { signed: await signed({ keys: ann.keys, follow: graph }), net }
  }
  const rooms = await createRooms({ host: 'laptop', journal: scratchFolder(), options })
  await rooms.open('feed')
  rooms.review()
  await until('the second graph', () => sizes.splice(0).includes(1))
  const [first, second] = graphs as [FollowGraph, FollowGraph]
  await second.ready
  const stop = second.subscribe(() => sizes.push(-second.value.size))
  second.follow(bob.id)
  stop()
  first.follow(carl.id)
  t.deepEqual([sizes, second.value, second.strays(), second.prune()], [[2, -2, 3], first.value, new Map(), []])
  await rooms.close()
  t.deepEqual([second.value.size, thrown(() => second.unfollow(bob.id))], [3, 'ERR_CLOSED'])
  const store = await storeOf(ann, second)
  t.deepEqual([first.value.size, second.value.size], [3, 1], 'until it has a store of its own')
  await store.close()
})

test('keeps a room with a stray pending on a stream with whole, names the remedy, and finishes after it', slow, async (t) => {
  for (const remedy of ['follow', 'prune'] as const) {
    const graph = followGraph()
    const roomsOf = ({ keys }: Person, follow: FollowGraph | 'all') =>
      createRooms({
        host: 'any',
        journal: scratchFolder(),
        options: async () => ({ signed: await signed({ keys, follow }), net })
      })
    const [laptop, pub, bobs] = [await roomsOf(ann, graph), await roomsOf(carl, 'all'), await storeOf(bob, [])]
    const room = await laptop.open('feed')
    graph.follow(bob.id)
    bobs.set('s').add('x')
    link(bobs, room)
    await until('the write', () => room.set('s').has('x'))
    await bobs.close()
    graph.unfollow(bob.id)

    const [served, wanting] = [pub.createStream({ allow: true }), laptop.createStream({ want: true, whole: true })]
    served.sink(wanting.source)
    wanting.sink(served.source)
    await until('the reason', () => laptop.pending()[0]?.error instanceof Error)
    t.match(laptop.pending()[0]?.error?.message ?? '', /does not follow.*prune\(\)/)
    if (remedy === 'follow') graph.follow(bob.id)
    else graph.prune()
    await until('the handover', () => laptop.pending().length === 0)
    t.equal((await pub.open('feed')).set('s').has('x'), remedy === 'follow', remedy)
    await Promise.all([laptop.close(), pub.close()])
  }
})
