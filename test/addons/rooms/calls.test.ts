/**
 * Tests the public calls of rooms, and that an open room behaves like any store.
 */
import test from 'tape'
import { createBus } from '../../../index.js'
import { distinct, expiringCounter, slidingWindow } from '../../../addons/entries/kinds.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { createKeys, signed } from '../../../addons/entries/signed.js'
import { thrown } from '../../support/thrown.js'
import { pendingOf, rejection } from './hand.js'
import { minute, second, World, type HostOptions } from './world.js'

/** Two phones, each connected to a pub. */
async function trio(options?: (host: string) => HostOptions['options']) {
  const world = new World()
  const start = (host: string) => world.start({ host, options: options?.(host) })
  const [ann, bob, pub] = [await start('ann'), await start('bob'), await start('pub')]
  for (const phone of [ann, bob]) world.connect(phone, pub)
  return { world, ann, bob, pub }
}

test('refuses invalid options and names', async (t) => {
  for (const options of [undefined, {}, { host: 'a' }, { host: 'a', journal: '' }, { host: 'a', journal: 'x', allow: true }]) {
    t.equal(await rejection(createRooms(options as never)), 'ERR_OPTION', JSON.stringify(options))
  }
  const { rooms } = await new World().start('pub')
  for (const name of ['', 'x'.repeat(65), ' a', 'a ', 'a\n', 'ä', 7, null, undefined]) {
    t.equal(await rejection(rooms.open(name as string)), 'ERR_OPTION', JSON.stringify(name))
    t.equal(rooms.has(name as string), false)
  }
  for (const options of [
    undefined,
    'peer',
    {},
    { id: 'a' },
    { allow: ['a'] },
    { want: true, host: 'a' },
    { allow: true, whole: true }
  ]) {
    t.equal(thrown(() => rooms.createStream(options as never)), 'ERR_OPTION', JSON.stringify(options))
  }
})

test('lists its rooms in sorted pages, and says which exist', async (t) => {
  const world = new World()
  const { rooms } = await world.start('pub')
  await world.wait(Promise.all(['c', 'a', 'B', 'd'].map((name) => rooms.open(name))))
  t.deepEqual([await rooms.list(), await rooms.list({ after: 'B', limit: 2 })], [['B', 'a', 'c', 'd'], ['a', 'c']])
  t.deepEqual([await rooms.exists('a'), await rooms.exists('A')], [true, false])
  for (const options of [{ limit: 0 }, { after: '\0' }, 'a']) t.equal(await rejection(rooms.list(options as never)), 'ERR_OPTION')
})

test('gives each caller its own store of one room, which stays open when another is closed', async (t) => {
  const world = new World()
  const pub = await world.start('pub')
  const [first, second] = await world.wait(Promise.all([pub.rooms.open('a'), pub.rooms.open('a')]))
  first.counter('n').increment()
  t.equal(thrown(() => first.close({ leave: true })), 'ERR_OPTION')
  await world.wait(Promise.all([first.close(), first.close()]))
  t.equal(thrown(() => first.counter('n').increment()), 'ERR_CLOSED')
  await world.run(5 * minute)
  second.counter('n').increment()
  t.deepEqual([second.counter('n').value, pub.disk.loads], [2, ['a']])
})

test('keeps a write when the process is killed after close of its store has resolved', async (t) => {
  const world = new World()
  const pub = await world.start('pub')
  const store = await pub.open()
  store.counter('n').increment()
  await world.wait(store.close())
  pub.kill()
  t.equal(await pub.storedCount(), 1)
})

test('drops a room only while it is closed, and opens an empty one right after', async (t) => {
  const world = new World()
  const pub = await world.start('pub')
  const store = await pub.open('a')
  store.counter('n').increment()
  t.equal(await rejection(pub.rooms.drop('a')), 'ERR_LOCKED')
  void store.close()
  const dropped = pub.rooms.drop('a')
  t.deepEqual([pub.rooms.has('a'), pub.rooms.names()], [false, []])
  t.equal((await pub.open('a')).counter('n').value, 0)
  await world.wait(Promise.all([dropped, pub.rooms.drop('unknown')]))
  t.deepEqual([pub.rooms.names(), pub.disk.overlaps], [['a'], []])
})

test('replicates a renamed room under its new name only', async (t) => {
  const { world, ann, pub } = await trio()
  await ann.add(1, 'old')
  await ann.add(4, 'taken')
  await world.run(second)
  for (const [from, to] of [['old', 'taken'], ['none', 'new'], ['old', 'old']] as const) {
    t.equal(await world.wait(rejection(ann.rooms.rename(from, to))), 'ERR_OPTION')
  }
  await world.wait(ann.rooms.rename('old', 'new'))
  await ann.add(16, 'new')
  await pub.add(64, 'old')
  await world.run(minute)
  t.deepEqual([ann.rooms.names().sort(), await pub.storedCount('new'), await pub.storedCount('old')], [['new', 'taken'], 17, 65])
})

test('refuses to rename a room whose last writes are only in memory', async (t) => {
  const world = new World()
  const pub = await world.start('pub')
  await pub.use((store) => {
    store.counter('n').increment()
    pub.disk.fails = (name) => name === 'old'
  }, 'old')
  await world.run(second)
  t.equal(await world.wait(rejection(pub.rooms.rename('old', 'new'))), 'ERR_DISK')
  pub.disk.fails = () => false
  await world.run(minute)
  t.equal(await pub.storedCount('old'), 1)
})

test('closes open stores, loading rooms and streams, and then refuses calls', async (t) => {
  const world = new World()
  const pub = await world.start({ host: 'pub', options: (name) => (name === 'hangs' ? new Promise(() => {}) : {}) })
  const { rooms } = pub
  const store = await pub.open('a')
  const ends: unknown[] = []
  rooms.createStream({ allow: true, onEnd: (error) => void ends.push(error) })
  const opening = [rejection(rooms.open('hangs')), rejection(rooms.open('loads'))]
  await world.run(1)
  const closing = rooms.close()
  t.deepEqual([rooms.close() === closing, thrown(() => store.counter('n').increment())], [true, 'ERR_CLOSED'])
  await world.wait(Promise.all([closing, store.close()]))
  const calls = [rooms.open('a'), rooms.drop('a'), rooms.rename('a', 'b')].map(rejection)
  t.deepEqual(await Promise.all([...opening, ...calls]), Array<string>(5).fill('ERR_CLOSED'))
  t.equal(thrown(() => rooms.createStream({ allow: true })), 'ERR_CLOSED')
  t.deepEqual([ends, pub.disk.loaded, pub.process.timers, pub.errors], [[null], [], 0, []])
})

test('closes all other rooms, and rejects, when one journal fails at the close', async (t) => {
  const world = new World()
  const pub = await world.start('pub')
  for (const name of ['bad', 'good']) await pub.add(1, name)
  pub.disk.fails = (name) => name === 'bad'
  t.equal(await world.wait(rejection(pub.close())), 'ERR_DISK')
  t.deepEqual([pub.disk.loaded, await pub.storedCount('good')], [[], 1])
})

test('loads a room again when the application has closed its core', async (t) => {
  const { world, ann, pub } = await trio()
  const store = await world.wait(ann.rooms.open('a'))
  store.counter('n').increment()
  await world.wait(store.gossip.close())
  await ann.add(4, 'a')
  await world.run(minute)
  t.equal(await pub.storedCount('a'), 5)
})

test('emits change for a closed room, and lists it as pending until it has arrived', async (t) => {
  const { world, ann, bob } = await trio()
  await bob.use(() => {})
  await world.run(2 * minute)
  const changed: string[] = []
  bob.rooms.on('change', (name) => void changed.push(name))
  await ann.add(1)
  t.deepEqual(pendingOf(ann), ['lunch syncing'])
  await world.run(second)
  t.deepEqual([changed, pendingOf(ann), pendingOf(bob)], [['lunch'], [], []])
})

for (const isSigned of [false, true]) {
  test(`replicates kinds, deletions and expiry, and answers queries, in a ${isSigned ? 'signed' : 'plain'} room`, async (t) => {
    const keys = new Map([['ann', await createKeys()], ['bob', await createKeys()], ['pub', await createKeys()]])
    const kinds = isSigned ? [slidingWindow] : [slidingWindow, distinct, expiringCounter]
    const signer = async (host: string) => signed({ keys: keys.get(host) as never, follow: 'all' })
    const { world, ann, bob } = await trio((host) => async () => ({ kinds, ...isSigned && { signed: await signer(host) } }))
    await bob.use(() => {})
    await ann.use((store) => {
      for (const name of ['score/a', 'score/b', 'gone']) store.counter(name).increment(name.length)
      store.register('title').write('Läuft')
      store.register('here').write(true, { expire: store.now() + 3 * minute })
      store.set('tags').add('soup')
      store.use(slidingWindow, 'calls', { spanMs: 60 * minute }).add(2)
      if (!isSigned) store.use(distinct, 'guests').add('ann')
    })
    await world.run(2 * minute)
    await ann.use((store) => store.delete({ kind: 'counter', name: 'gone' }))
    await world.run(2 * minute)
    world.cut()
    const store = await bob.open()
    const query = store.query({ prefix: 'score/', kind: 'counter' })
    await world.wait(query.ready())
    t.deepEqual(query.value?.rows.map(({ name }) => name), ['score/a', 'score/b'])
    t.deepEqual(
      [store.counter('gone').value, store.register('here').value, store.register('title').value],
      [0, undefined, 'Läuft']
    )
    t.deepEqual([store.set('tags').has('soup'), store.use(slidingWindow, 'calls', { spanMs: 60 * minute }).value], [true, 2])
    if (!isSigned) t.equal(store.use(distinct, 'guests').value, 1)
  })
}

test('gives new names of a room its expireDefault', async (t) => {
  const world = new World()
  const pub = await world.start({ host: 'pub', options: () => ({ expireDefault: minute }) })
  await pub.add(1)
  await world.run(2 * minute)
  t.equal(await pub.use((store) => store.counter('n').value), 0)
})

test('delivers the events of a bus once and in order, also those that came while its room was closed', async (t) => {
  const { world, ann, bob } = await trio()
  const heard: unknown[] = []
  const join = async (host: typeof ann) => {
    const store = await world.wait(host.rooms.open('chat'))
    const bus = createBus({ gossip: store.gossip })
    if (host === bob) bus.on('said', (text: unknown) => void heard.push(text))
    await world.run(second)
    return { bus, leave: () => world.wait(bus.end().then(() => store.close())) }
  }
  const [speaker, listener] = [await join(ann), await join(bob)]
  for (const text of [1, 2]) speaker.bus.emit('said', text)
  await world.run(second)
  t.deepEqual(heard, [1, 2])
  await listener.leave()
  await world.run(2 * minute)
  speaker.bus.emit('said', 3)
  await world.run(2 * minute)
  await join(bob)
  speaker.bus.emit('said', 4)
  await world.run(second)
  t.deepEqual(heard, [1, 2, 3, 4])
})

test('keeps the rooms of a stream with whole pending when it ends, until another has brought them to the peer', async (t) => {
  const world = new World()
  const [phone, pub] = [await world.start('phone'), await world.start('pub')]
  const write = async (name: string): Promise<void> => {
    const room = await world.wait(phone.rooms.open(name))
    room.register('monday').write('rain')
    await world.wait(room.close())
  }
  const connect = (want: (name: string) => boolean) => world.connect(phone, pub, { client: { want, whole: true } })
  for (const name of ['diary', 'notes', 'secret']) await write(name)
  connect((name) => name === 'notes').cut()
  connect((name) => name.startsWith('diary')).cut()
  await world.run(second)
  await write('diary 2')
  t.deepEqual(pendingOf(phone), ['diary 2 disconnected', 'diary disconnected', 'notes disconnected'])
  connect((name) => name.startsWith('diary'))
  await world.run(minute)
  t.deepEqual([pendingOf(phone), pub.rooms.names().sort()], [['notes disconnected'], ['diary', 'diary 2']])
  await world.wait(phone.rooms.drop('notes'))
  t.deepEqual(pendingOf(phone), [])
})
