/**
 * Tells what the users of a follow graph expect: no post is lost, devices agree, and limits speak.
 */
import test from 'tape'
import { records } from '../../../../addons/entries/records.js'
import { slow } from '../../../support/slow.js'
import { thrown } from '../../../support/thrown.js'
import { ann, bob, carl, eve, Hand, person } from '../hosts.js'
import { madeUp, World, type Device, type DeviceOptions } from './world.js'

const dayMs = 86_400_000

type Village = { world: World; anns: Device; bobs: Device; eves: Device }

/** Ann follows Bob, who follows Eve. Only Ann has met Eve, who has five posts. */
function village(options: DeviceOptions = {}): Village {
  const world = new World()
  const anns = world.device(ann, options)
  const [bobs, eves] = [bob, eve].map((one) => world.device(one, { follow: [], limits: { batchMessages: 1 } })) as [
    Device,
    Device
  ]
  eves.post(5)
  bobs.post()
  bobs.friends.add(ann.id)
  bobs.friends.add(eve.id)
  anns.graph.follow(bob.id)
  world.meet(anns, bobs)
  world.meet(anns, eves)
  return { world, anns, bobs, eves }
}

function pubOf(world: World, ...visitors: Device[]): Device {
  const pub = world.device(person('pub'), { follow: 'all' })
  for (const one of visitors) world.meet(one, pub)
  return pub
}

const distancesOf = ({ graph }: Device): (number | undefined)[] => [ann, bob, eve].map(({ id }) => graph.value.get(id))

test('shows friends of friends, and stores only the two sets', (t) => {
  const { anns } = village()
  anns.graph.block(carl.id)
  t.deepEqual([distancesOf(anns), anns.shown(bob), anns.shown(eve)], [[0, 1, 2], 1, 5])
  t.deepEqual(anns.store.names(ann.id), ['blocks', 'friends'].map((name) => ({ kind: 'set', name: `${ann.id}/${name}` })))
  t.deepEqual([anns.friends.value, anns.store.set(`${ann.id}/blocks`).value], [[bob.id], [carl.id]])
  t.end()
})

test('hides posts before unfollow returns, and shows them again offline', (t) => {
  const { world, anns } = village()
  anns.graph.unfollow(bob.id)
  t.deepEqual([anns.shown(bob), anns.shown(eve)], [0, 0])
  t.deepEqual([...anns.graph.strays().keys()], [bob.id, eve.id])
  world.clock.run(1_000)
  anns.restart()
  t.deepEqual([anns.shown(bob), anns.shown(eve), anns.held().length], [0, 0, 6], 'also after a restart')
  anns.graph.follow(bob.id)
  t.deepEqual([anns.shown(bob), anns.shown(eve), anns.graph.strays().size], [1, 5, 0])
  t.end()
})

test('keeps the last copy when a friend unfollows by mistake for two days, and hands it on afterwards', (t) => {
  const { world, anns, bobs } = village()
  bobs.friends.delete(eve.id)
  world.meet(anns, bobs)
  world.clock.run(2 * dayMs)
  const pub = pubOf(world, anns)
  t.deepEqual([anns.shown(eve), pub.shown(eve)], [0, 0])
  bobs.friends.add(eve.id)
  world.link(anns, pub)
  world.meet(bobs, pub)
  t.deepEqual([anns.shown(eve), pub.shown(eve)], [5, 5])
  t.end()
})

test('keeps a stray although a peer holds it, or says so', (t) => {
  const { world, anns } = village()
  const pub = pubOf(world, anns)
  world.link(anns, pub)
  anns.graph.unfollow(bob.id)
  const hand = new Hand(world.clock, anns.store, carl)
  hand.claim(Object.fromEntries([bob, eve].map(({ id }) => [`${id}/d1~1`, 100])))
  world.clock.run(120_000)
  t.equal(anns.held().length, 6)
  t.end()
})

test('loses nothing when a sync is cut within a clear and new adds', (t) => {
  for (const frames of [1, 2, 3, 4]) {
    const { world, anns, bobs } = village({ newestFirst: frames % 2 === 0 })
    bobs.friends.clear()
    for (const { id } of [ann, carl, eve]) bobs.friends.add(id)
    world.meet(anns, bobs, { frames })
    anns.restart()
    world.meet(anns, bobs)
    t.equal(anns.shown(eve), 5, `after ${frames} frames`)
  }
  t.end()
})

test('keeps everybody when a start has fewer hops, or an application had its own list', (t) => {
  const { world, anns, eves } = village()
  anns.restart({ graph: {} })
  world.clock.run(dayMs)
  anns.restart({})
  t.equal(anns.shown(eve), 5)
  const carls = world.device(carl, { follow: [eve] })
  world.meet(carls, eves)
  carls.restart({})
  pubOf(world, carls)
  carls.graph.follow(eve.id)
  t.equal(carls.shown(eve), 5)
  t.end()
})

test('hides the others at a start with a list, and shows them again when a later list has them', (t) => {
  const { world, anns, eves } = village()
  const carls = world.device(carl, { follow: [eve] })
  world.meet(carls, eves)
  carls.restart({})
  world.clock.run(1_000)
  for (const one of [anns, carls]) {
    one.restart({ follow: [] })
    t.equal(one.shown(eve), 0)
    world.clock.run(1_000)
    one.restart({ follow: [eve] })
    t.equal(one.shown(eve), 5)
  }
  t.end()
})

test('restores all hops and the strays from an export, and no blocked identity', async (t) => {
  const { world, anns, bobs } = village()
  const carls = world.device(carl, { follow: [] })
  carls.post(2)
  anns.graph.follow(carl.id)
  world.meet(anns, carls)
  anns.graph.unfollow(carl.id)
  let text = ''
  await world.finish(anns.store.exportTo({ write: (chunk, done) => done(void (text += chunk)), end: (done) => done() }))
  const [phone, laptop] = [world.device(ann), world.device(ann)]
  laptop.graph.block(eve.id)
  t.deepEqual((await world.finish(phone.store.importFrom(text))).refused, {})
  t.equal(phone.shown(carl), 0, 'a stray never shows')
  t.deepEqual((await world.finish(laptop.store.importFrom(text))).refused, { unfollowed: 5 })
  world.link(phone, bobs)
  world.clock.run(1_000)
  phone.restart()
  t.deepEqual([phone.shown(bob), phone.shown(eve), phone.shown(carl), phone.held(carl.id).length], [1, 5, 0, 2])
  t.end()
})

test('shows what a stray has edited and deleted meanwhile once it returns, and revives nothing at a peer', (t) => {
  const { world, anns, eves } = village()
  anns.graph.unfollow(bob.id)
  const posts = records<{ text: string }>(eves.store, 'post/')
  const [first, second] = posts.value.map(({ id }) => id) as [string, string]
  posts.delete(first)
  posts.update(second, { text: 'edited' })
  const pub = pubOf(world, eves)
  world.link(anns, pub)
  world.clock.run(1_000)
  anns.graph.follow(bob.id)
  world.clock.run(1_000)
  for (const { store } of [anns, pub]) t.deepEqual(records(store, 'post/').value.filter(({ $by }) => $by === eve.id), posts.value)
  t.end()
})

test('keeps the session, and sends nothing twice, when a friend comes and goes again and again', slow, (t) => {
  for (const holder of ['pub', 'phone'] as const) {
    const limits = { repeatsMax: 1 }
    const { world, anns, eves } = village({ limits })
    const ends = { pub: world.device(person('pub'), { follow: 'all', limits }), phone: anns }
    eves.post(50)
    world.meet(eves, ends[holder])
    world.link(anns, ends.pub)
    world.clock.run(1_000)
    const { sentChanges } = anns.store.statistics()
    for (let i = 0; i < 12; i++) {
      anns.graph[i % 2 === 0 ? 'unfollow' : 'follow'](bob.id)
      world.clock.run(2_000)
    }
    t.deepEqual([anns.store.peers().length, anns.store.statistics().sentChanges - sentChanges], [1, 12], holder)
  }
  t.end()
})

test('writes and fetches nothing at a start', (t) => {
  const { world, anns } = village()
  const pub = pubOf(world, anns)
  anns.restart()
  world.meet(anns, pub)
  const { recvChanges, sentChanges } = anns.store.statistics()
  t.deepEqual([distancesOf(anns), recvChanges, sentChanges], [[0, 1, 2], 0, 0])
  t.end()
})

test('stops fetching a spammer whom the friend has blocked', (t) => {
  const { world, anns, bobs, eves } = village()
  world.link(anns, eves)
  bobs.store.set(`${bob.id}/blocks`).add(eve.id)
  world.meet(anns, bobs)
  eves.post(50)
  world.clock.run(1_000)
  t.deepEqual([distancesOf(anns), anns.held(eve.id).length, anns.shown(eve)], [[0, 1, undefined], 5, 0])
  t.end()
})

test('drops a blocked identity on all devices, and only unblock ends that', (t) => {
  const { world, anns, eves } = village()
  const laptop = world.device(ann)
  world.meet(anns, laptop)
  anns.graph.block(eve.id)
  t.equal(anns.held(eve.id).length, 0)
  t.equal(thrown(() => anns.graph.follow(eve.id)), 'ERR_OPTION')
  world.clock.run(60_000)
  laptop.graph.follow(eve.id)
  laptop.graph.unfollow(eve.id)
  laptop.graph.follow(eve.id)
  world.meet(anns, laptop)
  laptop.restart()
  world.meet(laptop, eves)
  t.deepEqual([distancesOf(laptop), laptop.held(eve.id).length], [[0, 1, -1], 0])
  laptop.graph.unblock(eve.id)
  world.meet(laptop, eves)
  t.equal(laptop.shown(eve), 5)
  t.end()
})

test('shows no stray to a listener while the blocks of another device drop it', (t) => {
  const { world, anns } = village()
  const laptop = world.device(ann)
  const counts = new Set<number>()
  anns.graph.unfollow(bob.id)
  anns.store.on('expire', () => counts.add(anns.shown(bob) + anns.shown(eve)))
  for (const { id } of [bob, eve]) laptop.graph.block(id)
  world.meet(anns, laptop)
  t.deepEqual([[...counts], anns.held()], [[0], []])
  t.end()
})

test('drops a blocked identity at the start when a crash came before the walk', (t) => {
  const { world, anns } = village()
  anns.store.set(`${ann.id}/blocks`).add(eve.id)
  world.clock.run(40)
  t.equal(anns.held(eve.id).length, 5)
  anns.restart()
  t.deepEqual([distancesOf(anns), anns.held(eve.id).length], [[0, 1, -1], 0])
  t.end()
})

test('brings everything back after many blocks and unfollows on one link', slow, (t) => {
  const { world, anns } = village()
  const [pub, laptop] = [pubOf(world, anns), world.device(ann)]
  for (const one of [anns, laptop]) world.link(one, pub, { lagMs: 30 })
  for (let i = 0; i < 20; i++) {
    anns.graph[i % 2 === 0 ? 'unfollow' : 'block'](bob.id)
    world.clock.run(20 * i)
    anns.graph.unblock(bob.id)
    anns.graph.follow(bob.id)
    world.clock.run(17 * i)
  }
  world.clock.run(3_000)
  t.deepEqual([anns, laptop].map((one) => [one.shown(bob), one.shown(eve)]), [[1, 5], [1, 5]])
  t.end()
})

test('counts no likes of strays, and tells the listeners', (t) => {
  const { world, anns, eves } = village()
  for (const { store } of [anns, eves]) store.register('like').write(true)
  world.meet(anns, eves)
  const likes = anns.me.by(anns.store.register('like'))
  const sizes = [likes.size]
  likes.subscribe(() => sizes.push(likes.size))
  for (const what of ['unfollow', 'follow'] as const) {
    anns.graph[what](bob.id)
    world.clock.run(10)
  }
  t.deepEqual(sizes, [2, 1, 2])
  t.equal(likes.value, likes.value)
  t.end()
})

test('tells the subscribers of a list when a friend of a friend leaves the reach', (t) => {
  const { world, anns, bobs } = village()
  const posts = records(anns.store, 'post/')
  const lengths = [posts.value.length]
  posts.subscribe(() => lengths.push(posts.value.length))
  bobs.friends.delete(eve.id)
  world.meet(anns, bobs)
  t.deepEqual(lengths, [6, 1])
  t.end()
})

test('is coherent on a new device only once every hop has arrived', (t) => {
  const { world, anns } = village()
  const pub = pubOf(world, anns)
  const laptop = world.device(ann, { expect: [pub.store.host] })
  const counts: number[] = []
  laptop.store.on('coherent', () => counts.push(laptop.held().length))
  world.link(laptop, pub, { lagMs: 99 })
  world.clock.run(5_000)
  t.deepEqual(counts, [6])
  t.end()
})

test('keeps follows and blocks beyond expireDefault, and notices when the list of a friend expires', (t) => {
  const { world, anns, bobs } = village({ expireDefault: dayMs })
  anns.graph.block(madeUp(1))
  bobs.friends.add(carl.id, { expire: bobs.store.now() + dayMs })
  world.meet(anns, bobs)
  t.equal(anns.graph.value.get(carl.id), 2)
  world.clock.run(2 * dayMs)
  t.deepEqual([bob.id, madeUp(1), carl.id].map((id) => anns.graph.value.get(id)), [1, -1, undefined])
  t.end()
})

test('ignores what is no identity in the list of a friend', (t) => {
  const { world, anns, bobs } = village()
  for (const text of ['', 'pasted text', `${carl.id} `, bob.id]) bobs.friends.add(text)
  bobs.store.set(`${bob.id}/blocks`).add(ann.id)
  world.meet(anns, bobs)
  t.deepEqual([...anns.graph.value], [[ann.id, 0], [bob.id, 1], [eve.id, 2]])
  t.end()
})

test('says what strays take when the store is full, and goes on after prune', slow, (t) => {
  const { world, anns, bobs, eves } = village({ limits: { bytesMax: 100_000 } })
  eves.post(200, 'x'.repeat(500))
  const pub = pubOf(world, eves)
  world.link(anns, pub)
  world.clock.run(2_000)
  t.match(anns.warnings.map(({ limit, message }) => `${limit}: ${message}`).join('\n'), /^full: .*block.*$/)
  bobs.friends.delete(eve.id)
  bobs.post(1, 'y'.repeat(2_000))
  world.meet(bobs, pub, { ms: 60_000 })
  const bytes = anns.graph.strays().get(eve.id) ?? 0
  t.deepEqual([anns.warnings.length, bytes > 90_000, anns.shown(bob)], [2, true, 1])
  t.match(anns.warnings[1]?.message ?? '', new RegExp(` ${bytes} .*prune\\(\\)`))
  t.deepEqual(anns.graph.prune(), [eve.id])
  world.clock.run(60_000)
  t.deepEqual([anns.held(eve.id).length, anns.shown(bob), anns.warnings.length, anns.store.coherent], [0, 2, 2, true])
  anns.restart()
  t.equal(anns.held(eve.id).length, 0)
  t.end()
})

test('no longer calls the store full once a block on another device has made space', slow, (t) => {
  const { world, anns, eves } = village({ limits: { bytesMax: 100_000 } })
  eves.post(200, 'x'.repeat(500))
  world.meet(anns, eves)
  const laptop = world.device(ann)
  laptop.graph.block(eve.id)
  world.meet(anns, laptop)
  anns.graph.unfollow(bob.id)
  t.deepEqual([anns.warnings.length, [...anns.graph.strays().keys()]], [1, [bob.id]])
  t.end()
})

test('calls the store full only while it refuses changes, also after posts have expired', slow, (t) => {
  const { world, anns, eves } = village({ limits: { bytesMax: 100_000 } })
  const fill = (round: number): void => {
    const expire = eves.store.now() + dayMs
    for (let i = 0; i < 200; i++) eves.store.register(`${round}/${i}`).write('x'.repeat(500), { expire })
    world.meet(anns, eves)
    world.clock.run(2 * dayMs)
  }
  fill(1)
  fill(2)
  t.equal(anns.warnings.length, 2, 'warns each time')
  anns.graph.unfollow(bob.id)
  t.deepEqual(anns.warnings.filter(({ message }) => message.includes('prune')), [])
  t.end()
})

test('can unfollow in a full share, where a block throws and changes nothing', (t) => {
  const { anns } = village({ limits: { authorBytesMax: 40_000 } })
  while (thrown(() => anns.graph.follow(madeUp(anns.friends.size))) === null);
  t.deepEqual([thrown(() => anns.graph.block(bob.id)), distancesOf(anns), anns.shown(bob)], ['ERR_FULL', [0, 1, 2], 1])
  t.deepEqual([anns.graph.unfollow(bob.id), anns.shown(bob)], [true, 0])
  t.end()
})

test('warns once above reachMax, and not at it', (t) => {
  const { world, anns, bobs } = village({ graph: { hops: 2, reachMax: 3 } })
  const seen = [1, 2, 3, 4].map((i) => {
    bobs.friends.add(madeUp(i))
    world.meet(anns, bobs)
    return [anns.graph.value.size - 2, anns.warnings.map(({ limit }) => limit).join()]
  })
  t.deepEqual(seen, [[2, ''], [3, ''], [3, 'reachMax'], [3, 'reachMax']])
  t.end()
})

test("warns when a friend's list exceeds followsMax, and throws when the own one would", (t) => {
  const { world, anns, bobs } = village({ limits: { followsMax: 4 } })
  for (const i of [1, 2]) {
    t.equal(anns.warnings.length, 0)
    bobs.friends.add(madeUp(i))
    world.meet(anns, bobs)
  }
  t.deepEqual([anns.graph.value.size, anns.warnings.map(({ limit }) => limit)], [4, ['followsMax']])
  t.deepEqual([3, 4, 5].map((i) => thrown(() => anns.graph.follow(madeUp(i)))), [null, null, 'ERR_FULL'])
  t.deepEqual([...anns.graph.value.values()], [0, 1, 1, 1])
  t.end()
})

test('lets lists take turns beyond reachMax, each from behind the own identity, on all devices alike', (t) => {
  const world = new World()
  const lists = [0, 100].map((from) => Array.from({ length: 40 }, (_, i) => madeUp(from + i)))
  const friends = [bob, carl].map((one) => world.device(one, { follow: [] }))
  friends.forEach((one, i) => lists[i]?.forEach((id) => one.friends.add(id)))
  const expected = lists.flatMap((list) => {
    const sorted = [...list].sort()
    return [...sorted.filter((id) => id > ann.id), ...sorted].slice(0, 5)
  })
  for (const order of [friends, [...friends].reverse()]) {
    const anns = world.device(ann, { graph: { hops: 2, reachMax: 10 } })
    for (const one of order) {
      anns.graph.follow(one.id)
      world.meet(anns, one)
    }
    t.deepEqual([...anns.graph.value].filter(([, hops]) => hops === 2).map(([id]) => id).sort(), expected.sort())
  }
  t.end()
})

test('walks a large graph in slices, and at once for a read', slow, (t) => {
  const { world, anns, bobs } = village({ graph: { hops: 2, reachMax: 20_000 } })
  for (let i = 0; i < 6_000; i++) bobs.friends.add(madeUp(i))
  world.meet(anns, bobs, { ms: 30_000 })
  anns.graph.unfollow(bob.id)
  world.clock.run(100)
  let calls = 0
  anns.graph.subscribe(() => calls += 1)
  anns.graph.follow(bob.id)
  t.deepEqual([calls, anns.graph.value.size], [0, 6_003])
  world.clock.run(10)
  t.deepEqual([calls, anns.shown(eve)], [1, 5])
  t.end()
})
