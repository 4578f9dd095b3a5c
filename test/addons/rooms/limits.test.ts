/**
 * Tests each limit of rooms at its value, and one past it.
 */
import test from 'tape'
import { FrameSize } from '../../../lib/protocol/wire/size.js'
import { createSecret, openGroup, pubOptions } from '../../../addons/entries/private.js'
import { roomLimits } from '../../../addons/entries/rooms.js'
import { thrown } from '../../support/thrown.js'
import { alarmsOf, Hand, namesOf, pendingOf, rejection } from './hand.js'
import { minute, second, World, type HostOptions } from './world.js'
import { slow } from '../../support/slow.js'

const never = (): Promise<never> => new Promise(() => {})

async function pubOf(options: Omit<HostOptions, 'host'> = {}) {
  const world = new World()
  return { world, pub: await world.start({ host: 'pub', ...options }) }
}

test('refuses a room while openMax rooms have their turn, and makes way after turnMs', async (t) => {
  const { world, pub } = await pubOf({ limits: { openMax: 2, turnMs: 500 } })
  const hand = new Hand(pub).say('open', 1, 'a').say('open', 2, 'b')
  await world.until(() => pub.rooms.statistics().loads === 2, second)
  t.deepEqual(hand.heard('shut'), [], 'two fit')
  await world.run(490)
  t.deepEqual(hand.say('open', 3, 'c').heard('shut'), [[-3, false, 'busy']])
  await world.run(10)
  t.deepEqual(hand.say('open', 4, 'c').heard('shut').slice(1), [[-1, false]], 'the oldest goes')
  await world.run(100)
  t.deepEqual(pub.disk.loaded, ['b', 'c'])
  const { evictions, refusals } = pub.rooms.statistics()
  t.deepEqual([evictions, refusals], [1, 1])
})

test('opens more than openMax rooms, and puts the surplus away when they are closed', async (t) => {
  const { world, pub } = await pubOf({ limits: { openMax: 2 } })
  const stores = [await pub.open('a'), await pub.open('b'), await pub.open('c'), await pub.open('d')]
  t.equal(pub.rooms.statistics().held, 4)
  await world.wait(Promise.all(stores.map((store) => store.close())))
  t.equal(pub.rooms.statistics().loaded, 2)
})

test('reports a wanted room as busy when held rooms take all places', async (t) => {
  const { world, pub } = await pubOf()
  const ann = await world.start({ host: 'ann', limits: { openMax: 1 } })
  const alarms = alarmsOf(ann)
  await ann.add(1, 'a')
  const held = await ann.open('b')
  world.connect(ann, pub)
  await world.run(minute)
  t.deepEqual([pendingOf(ann), alarms], [['a busy'], ['stalled a busy']])
  await world.wait(held.close())
  await world.run(5 * second)
  t.deepEqual([pendingOf(ann), await pub.storedCount('a')], [[], 1])
})

test('puts rooms away when all loaded ones have more than loadedBytesMax', async (t) => {
  const fill = async (loadedBytesMax?: number) => {
    const { world, pub } = await pubOf({ limits: { loadedBytesMax } })
    for (const name of ['a', 'b', 'c']) await pub.use((store) => store.register('x').write('x'.repeat(10_000)), name)
    await world.run(second)
    return { pub, ...pub.rooms.statistics() }
  }
  const { bytes } = await fill()
  t.ok(bytes > 30_000)
  t.deepEqual((await fill(bytes)).pub.disk.loaded, ['a', 'b', 'c'])
  t.deepEqual((await fill(bytes - 1)).pub.disk.loaded, ['b', 'c'])
})

test('loads no room for a peer while held rooms exceed loadedBytesMax', async (t) => {
  const { world, pub } = await pubOf({ limits: { loadedBytesMax: 5_000 } })
  const store = await pub.open('big')
  store.register('x').write('x'.repeat(10_000))
  await world.run(1)
  t.deepEqual(new Hand(pub).say('open', 1, 'big').say('open', 2, 'other').heard('shut'), [[-2, false, 'busy']])
})

test('puts a room away idleMs after its last use', async (t) => {
  const { world, pub } = await pubOf()
  await pub.add(1)
  await world.run(roomLimits.idleMs - 1)
  t.equal(pub.rooms.statistics().loaded, 1)
  await world.run(1)
  t.equal(pub.rooms.statistics().loaded, 0)
})

test('gives up on options that take longer than optionsMs', async (t) => {
  const world = new World()
  const options = (name: string) => new Promise<object>((resolve) => world.clock.after(Number(name), () => resolve({})))
  const { rooms } = await world.start({ host: 'pub', options, limits: { optionsMs: 100 } })
  t.equal(await world.wait(rejection(rooms.open('99'))), null)
  t.equal(await world.wait(rejection(rooms.open('101'))), 'ERR_TIMEOUT')
  t.deepEqual(rooms.names(), ['99'])
})

test('refuses a stream when streamsMax are open', async (t) => {
  const { pub } = await pubOf({ limits: { streamsMax: 2 } })
  const [first] = [new Hand(pub), new Hand(pub)]
  t.equal(thrown(() => new Hand(pub)), 'ERR_PEERS')
  first.stream.source(true, () => {})
  t.equal(thrown(() => new Hand(pub)), null)
})

test('accepts sessionsMax sessions of a peer', async (t) => {
  const hand = new Hand((await pubOf()).pub)
  namesOf(33).forEach((name, i) => hand.say('open', i + 1, name))
  t.deepEqual(hand.heard('shut'), [[-33, false, 'busy']])
})

test('opens sessionsMax sessions at once', async (t) => {
  const { world, pub } = await pubOf({ limits: { sessionsMax: 3 } })
  for (const name of namesOf(4)) await pub.add(1, name)
  const hand = new Hand(pub, { want: true })
  await world.run(1)
  hand.say('seen', '!!!!')
  await world.run(second)
  t.equal(hand.heard('open').length, 3)
  t.deepEqual(pub.rooms.pending().map(({ reason }) => reason).sort(), ['due', 'syncing', 'syncing', 'syncing'])
})

test('watches wantsMax rooms for a peer, and another when one is no longer wanted', async (t) => {
  const { world, pub } = await pubOf()
  const hand = new Hand(pub)
  for (let i = 0; i < 10; i += 1) hand.want(...namesOf(1_000, `${i}/`))
  hand.want('more', '0/0').say('open', 1, 'more').say('want', ['0/0', 'more'], [null, ''])
  await world.run(1)
  t.deepEqual(hand.heard('seen').flat(), [...Array<string>(10).fill('!'.repeat(1_000)), '+!', '=!'])
  t.deepEqual(hand.heard('shut'), [[-1, null, 'limit']])
})

test('syncs the other rooms, and reports the one, when a client wants one more than wantsMax', async (t) => {
  const { world, pub } = await pubOf({ limits: { wantsMax: 2 } })
  const ann = await world.start('ann')
  const alarms = alarmsOf(ann)
  for (const name of namesOf(3)) await ann.add(1, name)
  world.connect(ann, pub)
  await world.run(minute)
  t.deepEqual([pub.rooms.names(), pendingOf(ann), alarms], [['r0', 'r1'], ['r2 limit'], ['stalled r2 limit']])
})

test('delays loads beyond a burst of loadsPerSecondMax, and refuses those that would wait too long', async (t) => {
  const { world, pub } = await pubOf({ limits: { loadsPerSecondMax: 2 } })
  const hand = new Hand(pub)
  namesOf(17).forEach((name, i) => hand.say('open', i + 1, name))
  t.deepEqual([pub.rooms.statistics().loaded, hand.heard('shut')], [10, [[-17, false, 'busy']]])
  await world.run(499)
  t.equal(pub.rooms.statistics().loaded, 10)
  await world.run(1)
  t.equal(pub.rooms.statistics().loaded, 11)
  t.deepEqual(new Hand(pub).say('open', 1, 'other').heard('shut'), [], 'another stream has its own pace')
  t.equal(pub.rooms.statistics().loaded, 12)
})

test('bounds the loads of all streams together by allLoadsPerSecondMax', async (t) => {
  const { world, pub } = await pubOf({ limits: { allLoadsPerSecondMax: 2 } })
  const hands = namesOf(17).map((name) => new Hand(pub).say('open', 1, name))
  t.deepEqual([pub.rooms.statistics().loaded, hands.flatMap((hand) => hand.heard('shut')).length], [10, 1])
  await world.wait(pub.rooms.open('own'))
  t.equal(pub.rooms.statistics().loaded, 11, 'the application is not paced')
})

test('stops reading while queuedMax bytes wait for a room, and reads on when they are gone', async (t) => {
  const sized = (bytes: number): object => {
    const frame = { t: [1, 0, 0] }
    FrameSize.note(frame, bytes)
    return frame
  }
  for (const [bytes, pongs] of [[4_999, 1], [5_000, 0]] as const) {
    const { world, pub } = await pubOf({ options: never, limits: { queuedMax: 10_000, optionsMs: 100 } })
    const hand = new Hand(pub).say('open', 1, 'slow').send({ $: 1 }).send(sized(5_000)).send(sized(bytes)).say('ping')
    await world.run(99)
    t.equal(hand.heard('pong').length, pongs)
    await world.run(1)
    t.deepEqual([hand.heard('pong').length, hand.heard('shut')], [1, [[-1, false, 'failed']]])
  }
})

test('ends a stream whose peer is silent for helloMs or timeoutMs', async (t) => {
  const { world, pub } = await pubOf()
  const [mute, silent] = [new Hand(pub, { allow: true }, { isMute: true }), new Hand(pub)]
  const ends = async (ms: number) => {
    await world.run(ms)
    return [mute.end, silent.end]
  }
  t.deepEqual(await ends(9_999), [undefined, undefined])
  t.deepEqual(await ends(1), ['ERR_HELLO', undefined])
  t.deepEqual(await ends(49_999), ['ERR_HELLO', undefined])
  t.deepEqual(await ends(1), ['ERR_HELLO', 'ERR_TIMEOUT'])
  t.deepEqual([silent.heard('ping').length, silent.heard('bye')], [11, [['timeout']]])
})

test('ends a stream whose peer asks without reading the answers', async (t) => {
  const { world, pub } = await pubOf()
  const hand = new Hand(pub, { allow: false }, { isDeaf: true })
  for (let i = 0; i < 4_000; i += 1) hand.want('a')
  await world.run(1)
  t.equal(hand.end, undefined)
  for (let i = 0; i < 400; i += 1) hand.want('a')
  await world.run(1)
  t.equal(hand.end, 'ERR_SIZE')
})

test("refuses a limit that is unknown, a store's, or not a whole number above zero", async (t) => {
  for (
    const limits of [{ nothing: 1 }, { bytesMax: 1 }, { openMax: 0 }, { idleMs: 1.5 }, { openMax: '1' }, { timeoutMs: 5_000 }]
  ) {
    t.equal(await rejection(pubOf({ limits: limits as never })), 'ERR_OPTION', JSON.stringify(limits))
  }
})

test("refuses a room whose frames could exceed the stream's frameBytesMax", async (t) => {
  const { world, pub } = await pubOf({ options: (name) => ({ limits: { frameBytesMax: Number(name) } }) })
  t.equal(await world.wait(rejection(pub.rooms.open('1048576'))), null)
  t.equal(await world.wait(rejection(pub.rooms.open('1048577'))), 'ERR_OPTION')
})

test('reports each waiting room when held rooms take all places', async (t) => {
  const { world, pub } = await pubOf()
  const ann = await world.start({ host: 'ann', limits: { openMax: 1 } })
  const alarms = alarmsOf(ann)
  for (const name of ['a', 'b']) await ann.add(1, name)
  await ann.open()
  await world.run(minute)
  world.connect(ann, pub)
  await world.run(minute)
  t.deepEqual(alarms.sort(), ['stalled a busy', 'stalled b busy'])
})

test('keeps keptMax sessions beside sessionsMax, and again after their stream has ended', async (t) => {
  const { world, pub } = await pubOf({ limits: { sessionsMax: 1, keptMax: 2 } })
  const ann = await world.start({ host: 'ann', limits: { sessionsMax: 1, keptMax: 9 } })
  for (const name of namesOf(4)) await ann.open(name)
  for (const round of ['first', 'second']) {
    world.cut()
    world.connect(ann, pub)
    await world.run(minute)
    t.deepEqual([pub.rooms.statistics().sessions, pendingOf(ann)], [3, []], round)
  }
})

for (const limits of [{ createdMax: 2 }, { roomsMax: 3 }]) {
  test(`refuses a new room, but serves an old one, beyond ${Object.keys(limits).join()}`, async (t) => {
    const { world, pub } = await pubOf({ limits })
    const ann = await world.start('ann')
    const alarms = alarmsOf(ann)
    await pub.add(1)
    for (const name of namesOf(3)) await ann.add(1, name)
    world.connect(ann, pub)
    await world.run(minute)
    await ann.add(4)
    await world.run(second)
    t.deepEqual([pub.rooms.names().length, await pub.storedCount()], [3, 5])
    t.match(alarms.join(), /^stalled r\d limit$/)
  })
}

test("keeps a group's room in memory for warmMs when it has a message every few minutes", slow, async (t) => {
  const group = await openGroup(await createSecret())
  const chat = async (given: HostOptions['limits'], text = 'soup?') => {
    const limits = { warmMs: undefined, ...given }
    const { world, pub } = await pubOf({ limits, options: () => pubOptions(group.ticket) })
    const ann = await world.start({ host: 'ann', limits, options: () => ({ group }) })
    world.connect(ann, pub)
    for (const post of namesOf(5)) {
      await ann.use((store) => namesOf(40, post).forEach((name) => store.register(name).write(text)), group.room)
      await world.run(4 * minute)
    }
    await world.run(roomLimits.warmMs - 3 * minute)
    t.deepEqual([ann.disk.loaded, pub.disk.loaded], [[], []])
    return [ann.disk.loads.length, pub.disk.loads.length]
  }
  t.deepEqual(await chat({}), [2, 2])
  t.deepEqual(await chat({}, 'x'.repeat(8_000)), [1, 1], 'a large room stays from the start')
  t.deepEqual(await chat({ warmMs: 3 * minute }), [5, 5])
  t.deepEqual(await chat({ idleMs: roomLimits.idleMs }), [5, 5], 'not with an explicit idleMs')
  t.deepEqual(await chat({ openMax: 1 }), [5, 5], 'not without free places')
})

test('keeps a chat in memory for warmMs when its messages expire, but not after a deletion', async (t) => {
  const { world, pub } = await pubOf({ limits: { warmMs: undefined } })
  for (const post of namesOf(15)) {
    await pub.use((store) => store.register(post).write('soup?', { expire: store.now() + 5 * minute }))
    await world.run(4 * minute)
  }
  t.deepEqual([pub.disk.loads.length, pub.disk.loaded.length], [2, 1])
  await pub.use((store) => store.delete({ kind: 'register', name: 'r14' }))
  await world.run(roomLimits.idleMs + second)
  t.deepEqual(pub.disk.loaded, [])
})
