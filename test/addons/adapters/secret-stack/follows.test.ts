/**
 * Tests how the plugin applies the follows and blocks of ssb-friends.
 */
import { randomBytes } from 'node:crypto'
import test from 'tape'
import { presence, records } from '../../../../addons/entries/records.js'
import { gossip } from '../../../../addons/entries/secret-stack.js'
import { followGraph, identityOf } from '../../../../addons/entries/signed.js'
import { sketchAuthorsMin } from '../../../../lib/protocol/sync/vectors/sketch.js'
import { ann, bob, carl, eve, person, type Person } from '../../signed/hosts.js'
import { codeOf } from '../../../support/thrown.js'
import { warningsIn } from '../../../support/warnings.js'
import { arrives, FakeFriends, Wire, World, type Opened } from './stand-ins.js'

/** A pub that holds a like of each person. */
async function pubWith(world: World, ...people: Person[]): Promise<Opened> {
  const pub = await world.open(person('pub'))
  for (const one of people) {
    const peer = await world.open(one)
    peer.store.register('like').write(true)
    const wire = world.dial(peer, pub)
    await world.run(1_000)
    wire.close()
  }
  return pub
}

function likers({ me, store }: Opened): string[] {
  return [bob, carl, eve].flatMap((
    { id },
    i
  ) => (me.by(store.register('like')).value.has(id) ? ['bob', 'carl', 'eve'][i] ?? [] : []))
}

/** Gives a peer the part of ssb-db2 that counts its scans of the log. */
function addDatabase(peer: Opened, scans = 0): void {
  Object.assign(peer, { db: { getIndexingActive: () => ({ value: scans }) } })
}

/** Ann follows Bob and Eve, and Bob follows Carl. */
async function circle(options = {}): Promise<{ world: World; friends: FakeFriends; a: Opened; pub: Opened }> {
  const world = new World()
  const friends = new FakeFriends(ann.id)
  const pub = await pubWith(world, bob, carl, eve)
  const a = await world.open(ann, { follow: { hops: 2 }, ...options }, friends)
  for (const [from, to] of [[ann, bob], [bob, carl], [ann, eve]] as const) friends.say(from, to, 1)
  world.dial(a, pub)
  await world.run(2_000)
  return { world, friends, a, pub }
}

test('drops whom a friend brought in when that friend is blocked, and gets them back after an unblock', async (t) => {
  const { world, friends, a } = await circle()
  t.deepEqual(likers(a), ['bob', 'carl', 'eve'])
  friends.say(ann, bob, -1)
  await world.run(1_000)
  t.deepEqual(likers(a), ['eve'])
  friends.say(ann, bob, 1)
  await world.run(1_000)
  t.deepEqual(likers(a), ['bob', 'carl', 'eve'])
})

test('drops nothing while a slow index replays an old unfollow', async (t) => {
  const { world, friends, a } = await circle()
  addDatabase(a)
  a.store.on('expire', () => t.fail('a name was dropped'))
  let changes = 0
  a.store.register('like').subscribe(() => (changes += 1))
  a.store.on('change', () => (changes += 1))
  const before = changes
  friends.reset()
  for (const [from, to, value] of [[ann, bob, 1], [ann, bob, -2], [ann, bob, 1], [bob, carl, 1], [ann, eve, 1]] as const) {
    friends.say(from, to, value)
    await world.run(10_000)
    t.deepEqual(likers(a), ['bob', 'carl', 'eve'])
  }
  friends.finish()
  await world.run(1_000)
  t.deepEqual([likers(a), changes], [['bob', 'carl', 'eve'], before])
})

for (
  const how of ['the graph changes before the answer', 'the database still indexes', 'the database is reset before the answer']
) {
  test(`drops nothing by an early answer when ${how}`, async (t) => {
    const { world, friends, a } = await circle()
    if (how.includes('database')) addDatabase(a, how.includes('indexes') ? 1 : 0)
    friends.hops = (done) => {
      if (how.includes('graph')) friends.say(ann, bob, 1)
      if (how.includes('reset')) friends.reset()
      done(null, { [ann.id]: 0 })
    }
    friends.reset()
    await world.run(2_000)
    t.deepEqual(likers(a), ['bob', 'carl', 'eve'])
  })
}

test('applies a follow and a block at once when the index never catches up with its log', async (t) => {
  const { world, friends, a } = await circle()
  addDatabase(a)
  friends.stall()
  friends.say(ann, bob, -1)
  await world.run(2)
  t.deepEqual(likers(a), ['eve'])
  friends.say(ann, carl, 1)
  await world.run(1_000)
  t.deepEqual(likers(a), ['carl', 'eve'])
})

test('says so when a rebuild has held up the follows for a minute', async (t) => {
  const { world, friends, a } = await circle()
  await world.run(120_000)
  friends.reset()
  await world.run(59_000)
  t.deepEqual(a.errors, [])
  await world.run(600_000)
  t.deepEqual(a.errors, ['ERR_TIMEOUT'])
})

test('reads the graph once for a burst of changes, and not while it rests', async (t) => {
  const { world, friends } = await circle()
  const { readings } = friends
  for (let i = 0; i < 1_000; i += 1) friends.say(eve, { id: `@${i}` }, 1)
  await world.run(600_000)
  t.equal(friends.readings, readings + 1)
})

test('follows the nearest, and says so, when more than followsMax are in reach', async (t) => {
  const atLimit = await circle({ limits: { followsMax: 4 } })
  t.deepEqual([likers(atLimit.a), atLimit.a.errors], [['bob', 'carl', 'eve'], []])
  const { world, friends, a } = await circle({ limits: { followsMax: 3 } })
  t.deepEqual([likers(a), a.errors], [['bob', 'eve'], ['ERR_FULL']])
  const warnings = t.capture(process, 'emitWarning')
  await world.open(ann, { follow: { hops: 2 }, limits: { followsMax: 3 } }, Object.assign(friends, { graphStream: undefined }))
  t.match(String(warnings()[0]?.args[0]), /ERR_FULL/, 'a start succeeds too')
})

test("keeps the application's own follow until ssb-friends blocks that identity", async (t) => {
  const { world, friends, a } = await circle({ follow: { hops: 1 } })
  a.me.follow(carl.id)
  friends.say(ann, eve, -2)
  await world.run(1_000)
  t.deepEqual(likers(a), ['bob', 'carl'])
  friends.say(ann, carl, -1)
  await world.run(1_000)
  t.deepEqual(likers(a), ['bob'])
})

test('closes at once, and rejects open(), when the follow graph has not loaded', async (t) => {
  const world = new World()
  const warnings = t.capture(process, 'emitWarning')
  for (const waitMs of [null, 61_000]) {
    const friends = new FakeFriends(ann.id)
    friends.reset()
    const peer = world.start(ann, { follow: { hops: 2 } }, friends)
    if (waitMs !== null) await world.run(waitMs)
    await new Promise<void>((resolve) => peer.close(resolve))
    t.match(await peer.open().then(() => '', String), /ERR_CLOSED/)
  }
  t.deepEqual([warnings().map(({ args }) => /ERR_\w+/.exec(String(args[0]))?.[0]), world.clock.pending], [['ERR_TIMEOUT'], 0])
})

for (const follow of ['all', { hops: 1 }] as const) {
  test(`withholds an author from a peer that it blocks when the pub follows ${JSON.stringify(follow)}`, async (t) => {
    const world = new World()
    const friends = new FakeFriends(carl.id)
    for (const member of [ann, bob, eve]) friends.say(carl, member, 1)
    const [pub, a, b, e] = [
      await world.open(carl, { follow }, friends),
      await world.open(ann),
      await world.open(bob),
      await world.open(eve)
    ]
    for (const peer of [a, b, e]) world.dial(peer, pub)
    t.ok(await arrives(world, b, e))
    friends.say(bob, eve, -1)
    t.deepEqual([await arrives(world, b, e, 60_000), await arrives(world, b, a)], [false, true])
    t.deepEqual([await arrives(world, a, e), await arrives(world, e, a)], [true, true], 'others are not affected')
    pub.store.register('motto').write('Soup')
    const settling = Promise.all([pub, e].map(({ store }) => store.settled({ timeoutMs: 900 })))
    await world.run(1_000)
    t.deepEqual((await settling).map((hosts) => hosts.length), [3, 1], 'acknowledgements go on')
    friends.say(bob, eve, -2)
    await world.run(5_000)
    t.equal(e.store.register(`${bob.id}/status`).value, b.store.register(`${bob.id}/status`).value)
  })
}

test('sends nothing before it knows the blocks', async (t) => {
  const world = new World()
  const friends = new FakeFriends(bob.id)
  friends.reset()
  friends.say(bob, eve, -1)
  const [b, e, a] = [await world.open(bob, {}, friends), await world.open(eve), await world.open(ann)]
  for (const peer of [a, e]) world.dial(b, peer)
  t.notOk(await arrives(world, b, e))
  t.deepEqual(b.store.doubts().map(({ host }) => host).sort(), [ann.id, eve.id].sort(), 'and names the peers that wait')
  friends.finish()
  t.deepEqual([await arrives(world, b, e), await arrives(world, b, a), b.store.coherent], [false, true, true])
})

test('replicates its own list when another plugin is named friends', async (t) => {
  const world = new World()
  const [a, b] = [await world.open(ann, {}, {} as FakeFriends), await world.open(bob)]
  world.dial(a, b)
  t.ok(await arrives(world, a, b))
})

/** Bob and Eve at a pub with ssb-db2. */
async function relay(): Promise<{ world: World; friends: FakeFriends; pub: Opened; b: Opened; e: Opened }> {
  const world = new World()
  const friends = new FakeFriends(carl.id)
  const [pub, b, e] = [await world.open(carl, {}, friends), await world.open(bob), await world.open(eve)]
  addDatabase(pub)
  for (const peer of [b, e]) world.dial(peer, pub)
  await world.run(1_000)
  return { world, friends, pub, b, e }
}

test('ends a block at once when the index never catches up, but not when a rebuild replays an old follow', async (t) => {
  const { world, friends, b, e } = await relay()
  friends.stall()
  for (const value of [-1, -2, -1] as const) {
    friends.say(bob, eve, value)
    t.equal(await arrives(world, b, e, 5_000), value !== -1)
  }
  friends.reset()
  await world.run(1)
  friends.say(bob, eve, 1)
  t.notOk(await arrives(world, b, e, 5_000))
  friends.finish()
  t.ok(await arrives(world, b, e, 5_000))
})

test('shows the gap, and keeps it short, when one block after another replaces a session', async (t) => {
  const { world, friends, pub, e } = await relay()
  for (let i = 0; i < 8; i += 1) {
    friends.say(person(`blocker ${i}`), eve, -1)
    await world.run(4)
    t.deepEqual([pub.store.coherent, e.store.coherent, await arrives(world, e, pub, 1_500)], [false, false, true])
  }
})

test('takes a follow graph, but not beside ssb-friends', async (t) => {
  const [world, graph] = [new World(), followGraph()]
  const pub = await pubWith(world, bob, carl)
  t.equal(await world.open(ann, { follow: graph }, new FakeFriends(ann.id)).catch(codeOf), 'ERR_OPTION')
  const a = await world.open(ann, { follow: graph })
  graph.follow(bob.id)
  world.dial(a, pub)
  await world.run(2_000)
  t.deepEqual(likers(a), ['bob'])
})

/** The texts that Eve has posted, as a peer has them. */
function postsAt({ store }: Opened): unknown[] {
  return store.set(`${eve.id}/posts`).values().sort()
}

for (const [what, follow] of [['all', 'all'], ['a list', [bob.id, eve.id]]] as const) {
  for (const route of ['directly', 'through another pub']) {
    test(`neither fetches nor relays a blocked person until the unblock when it follows ${what}, ${route}`, async (t) => {
      const world = new World()
      const friends = new FakeFriends(carl.id)
      const [pub, b, e] = [await world.open(carl, { follow }, friends), await world.open(bob), await world.open(eve)]
      const upstream = route === 'directly' ? e : await world.open(person('pub'))
      if (upstream !== e) world.dial(e, upstream)
      world.dial(upstream, pub)
      e.store.set(`${eve.id}/posts`).add('before')
      await world.run(1_000)

      friends.say(carl, eve, -1)
      e.store.set(`${eve.id}/posts`).add('during')
      world.dial(b, pub)
      await world.run(120_000)
      t.deepEqual([postsAt(pub), postsAt(b)], [['before'], []], 'what is stored stays, and is not passed on')
      t.deepEqual([await arrives(world, b, upstream), await arrives(world, pub, b)], [true, true], 'others are not affected')
      t.deepEqual([pub, b, e].map(({ store, errors }) => [store.coherent, errors]), [[true, []], [true, []], [true, []]])

      friends.say(carl, eve, -2)
      await world.run(5_000)
      t.deepEqual([postsAt(pub), postsAt(b)], [['before', 'during'], ['before', 'during']])
      t.ok(await arrives(world, e, b))
    })
  }
}

test('withholds both those whom it blocks and those who block the peer, from its start on', async (t) => {
  const world = new World()
  const friends = new FakeFriends(carl.id)
  friends.reset()
  friends.say(carl, eve, -1)
  friends.say(ann, bob, -1)
  const pub = await world.open(carl, {}, friends)
  const [a, b, e] = [await world.open(ann), await world.open(bob), await world.open(eve)]
  for (const peer of [a, b, e]) world.dial(peer, pub)
  friends.finish()
  await world.run(5_000)
  t.deepEqual([await arrives(world, e, pub), await arrives(world, a, b), await arrives(world, b, a)], [false, false, true])
  friends.say(carl, eve, -2)
  t.deepEqual([await arrives(world, e, b, 5_000), await arrives(world, a, b)], [true, false])
})

test("keeps the application's own block after an unblock in ssb-friends", async (t) => {
  const { world, friends, pub, e } = await relay()
  friends.say(carl, eve, -1)
  pub.me.block(eve.id)
  await world.run(1_000)
  friends.say(carl, eve, -2)
  t.notOk(await arrives(world, e, pub, 5_000))
})

test('keeps its sessions when it blocks a feed that is no identity, or when others block each other', async (t) => {
  const { world, friends, pub, b, e } = await relay()
  friends.say(carl, person('spammer'), -1)
  await world.run(5_000)
  pub.store.on('disconnect', () => t.fail('a session ended'))
  friends.say(carl, { id: 'ssb:feed/bendybutt-v1/abc' }, -1)
  friends.say(bob, ann, -1)
  t.ok(await arrives(world, e, b, 5_000))
})

for (const [what, follow] of [['all', 'all'], ['a list', [carl.id, eve.id]]] as const) {
  test(`syncs with a peer that follows ${what}, although it blocks more people than that peer's followsMax`, async (t) => {
    const world = new World()
    const friends = new FakeFriends(carl.id)
    for (let i = 0; i < 150; i += 1) friends.say(carl, { id: identityOf(randomBytes(32)) }, -1)
    friends.say(carl, eve, -1)
    const pub = await world.open(carl, {}, friends)
    const [b, e] = [await world.open(bob, { follow, limits: { followsMax: 100 } }), await world.open(eve)]
    world.dial(e, b)
    e.store.set(`${eve.id}/posts`).add('before')
    await world.run(1_000)
    const wire = world.dial(b, pub)
    t.deepEqual([await arrives(world, b, pub), await arrives(world, pub, b)], [true, true])
    e.store.set(`${eve.id}/posts`).add('during')
    await world.run(120_000)
    t.deepEqual([postsAt(pub), wire.calls, pub.errors, b.errors], [[], 1, [], []])
    t.deepEqual([pub, b].map(({ store }) => store.peers().every(({ synced, lag }) => synced && lag === 0)), [true, true])
    friends.say(carl, eve, -2)
    await world.run(5_000)
    t.deepEqual(postsAt(pub), ['before', 'during'])
  })
}

test('keeps its session when the peer holds the changes of more blocked people than followsMax allows', async (t) => {
  const world = new World()
  const [friends, limits] = [new FakeFriends(carl.id), { followsMax: 66 }]
  const [b, spammers] = [await world.open(bob, { limits }), [ann, eve, person('spammer')]]
  for (let i = 0; i < 64; i += 1) friends.say(carl, { id: identityOf(randomBytes(32)) }, -1)
  for (const one of spammers) {
    const spammer = await world.open(one)
    world.dial(spammer, b)
    await arrives(world, spammer, b)
    friends.say(carl, one, -1)
  }
  const pub = await world.open(carl, { limits }, friends)
  const wire = world.dial(b, pub)
  t.deepEqual([await arrives(world, b, pub, 120_000), wire.calls, pub.store.statistics().cells], [true, 1, 1])
})

for (const when of ['at its start', 'later']) {
  test(`names no privately blocked person to a peer when it follows all and blocks ${when}`, async (t) => {
    const world = new World()
    const friends = new FakeFriends(carl.id)
    const warnings = warningsIn(t)
    const block = (): void => [ann, eve].forEach((one) => friends.sayPrivately(one, -1))
    if (when !== 'later') {
      friends.stall()
      block()
    }
    const [pub, b, e] = [await world.open(carl, {}, friends), await world.open(bob), await world.open(eve)]
    friends.finish()
    const wire = world.dial(b, pub)
    world.dial(e, b)
    await world.run(1_000)
    if (when === 'later') block()
    t.deepEqual([await arrives(world, e, pub, 5_000), pub.me.usage().has(eve.id), wire.calls, pub.errors], [false, true, 1, []])
    t.deepEqual(warnings, [])
  })
}

test('hides all that a privately blocked person writes when it follows all, until the unblock', async (t) => {
  const world = new World()
  const friends = new FakeFriends(ann.id)
  const [a, e] = [await world.open(ann, {}, friends), await world.open(eve)]
  const [posts, here] = [records(a.store, 'post/'), presence(a.store, 'here/')]
  for (const one of [posts, here]) one.subscribe(() => {})
  presence(e.store, 'here/').here('Eve')
  world.dial(e, a)
  const seenAfter = async (text: string): Promise<unknown[]> => {
    await world.run(1_000)
    records(e.store, 'post/').insert({ text })
    e.store.set('tags').add(text)
    e.store.register(`${eve.id}/name`).write(text)
    await world.run(1_000)
    const { store } = a
    const name = store.register(`${eve.id}/name`).value
    return [posts.value.length, here.value.length, store.set('tags').size, name, store.names(eve.id).length > 0]
  }
  t.deepEqual(await seenAfter('a'), [1, 1, 1, 'a', true])
  friends.sayPrivately(eve, -1)
  t.deepEqual(await seenAfter('b'), [0, 0, 0, undefined, false])
  friends.sayPrivately(eve, -2)
  t.deepEqual(await seenAfter('c'), [3, 1, 3, 'c', true])
})

test('refuses an authorize that is no function', (t) => {
  for (const authorize of [null, false, 0, '', [], Promise.resolve()])
    t.throws(() => gossip({ net: 'a', follow: [], authorize: authorize as never }), /ERR_OPTION.*authorize/)
  t.end()
})

const brokenChecks: Record<string, (edge: unknown, done: (error: Error | null) => void) => void> = {
  fails: (_, done) => done(new Error('not implemented')),
  'has no result': (_, done) => done(null),
  throws: () => {
    throw new Error('not implemented')
  }
}

for (const [what, isBlocking] of Object.entries(brokenChecks)) {
  test(`replicates, and takes no block for public, when it follows all and isBlocking ${what}`, async (t) => {
    const world = new World()
    const warnings = warningsIn(t)
    const friends = new FakeFriends(carl.id)
    Object.assign(friends, { isBlocking })
    friends.say(carl, eve, -1)
    const [pub, b, e] = [await world.open(carl, {}, friends), await world.open(bob), await world.open(eve)]
    world.dial(b, pub)
    world.dial(e, b)
    friends.say(carl, ann, -1)
    t.deepEqual([await arrives(world, e, pub, 5_000), pub.me.usage().has(eve.id), pub.errors, warnings], [false, true, [], []])
  })
}

test('applies a private block when it follows a list, where peers cannot tell it from an unfollow', async (t) => {
  const world = new World()
  const friends = new FakeFriends(carl.id)
  const [pub, e] = [await world.open(carl, { follow: [eve.id] }, friends), await world.open(eve)]
  world.dial(e, pub)
  friends.sayPrivately(eve, -1)
  await world.run(1_000)
  t.deepEqual([await arrives(world, e, pub, 5_000), pub.errors], [false, []])
})

test('sends only the hash of its list at a reconnect when it blocks somebody whom it does not follow', async (t) => {
  const world = new World()
  const friends = new FakeFriends(carl.id)
  const follow = Array.from({ length: 500 }, () => identityOf(randomBytes(32)))
  friends.say(carl, eve, -1)
  const people = Array.from({ length: sketchAuthorsMin }, (_, i) => person(String(i)))
  const pub = await pubWith(world, ...people)
  const a = await world.open(carl, { follow: [...follow, ...people.map(({ id }) => id)] }, friends)
  const sent: number[] = []
  for (let i = 0; i < 3; i += 1) {
    let total = 0
    const wire = new Wire(world.clock, a, pub, (_from, bytes, arrive) => {
      total += bytes
      world.clock.after(1, arrive)
    })
    await world.run(1_000)
    wire.close()
    await world.run(1_000)
    sent.push(total)
  }
  t.equal(sent.map((bytes) => bytes > 10_000).at(-1), false, String(sent))
})
