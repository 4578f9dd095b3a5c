/**
 * Tests that strangers, bad rooms and failing functions of the user harm nothing else, and that no
 * room stalls without a word.
 */
import test from 'tape'
import { createRooms, type RoomOptions } from '../../../addons/entries/rooms.js'
import { join } from '../../support/stores.js'
import { codeOf } from '../../support/thrown.js'
import { alarmsOf, Hand, namesOf, pendingOf } from './hand.js'
import { minute, second, World, type Host } from './world.js'

function errorsOf({ rooms }: Pick<Host, 'rooms'>): string[] {
  const errors: string[] = []
  rooms.on('error', (error, name) => void errors.push(`${name} ${(error as Error).name === 'Error' ? 'own' : codeOf(error)}`))
  return errors
}

function fail(): never {
  throw new Error('the database is down')
}

test('sends a stranger the same frames, and loads nothing, whether or not the rooms exist', async (t) => {
  const play = async (exists: boolean) => {
    const world = new World()
    const pub = await world.start('pub')
    if (exists) await pub.add(1, 'closed')
    await world.run(minute)
    const store = exists ? await pub.open('loaded') : null
    const loads = pub.disk.loads.length
    const hand = new Hand(pub, { allow: (name) => name === 'public' })
    hand.want('closed', 'loaded').say('open', 1, 'closed').say('open', 2, 'loaded').say('wake', ['closed']).say('again')
    hand.say('want', ['closed', 'loaded'], [null, null])
    store?.counter('n').increment()
    for (const name of exists ? ['closed', 'loaded'] : []) pub.rooms.review(name)
    await world.run(20 * second)
    return [hand.frames.slice(1), pub.disk.loads.length - loads]
  }
  const [frames, loads] = await play(true)
  t.deepEqual([frames, loads], await play(false))
  t.equal(loads, 0)
})

test('tells an allowed peer no name that it has not asked for when a room is reviewed', async (t) => {
  const world = new World()
  const pub = await world.start('pub')
  await pub.add(1, 'unlisted')
  const hand = new Hand(pub, { allow: (name) => name !== 'no' }).want('no')
  pub.rooms.review('unlisted')
  await world.run(second)
  t.doesNotMatch(JSON.stringify(hand.frames), /unlisted/)
})

test('reports a forbidden room once, also while it is closed, until it is allowed', async (t) => {
  const world = new World()
  let isAllowed = false
  const [ann, pub] = [await world.start('ann'), await world.start({ host: 'pub', allow: () => isAllowed })]
  const alarms = alarmsOf(ann)
  await ann.add(1)
  await world.run(minute)
  world.connect(ann, pub, { client: { want: true, id: 'home' } })
  t.deepEqual(pendingOf(ann), ['lunch comparing'])
  await world.run(second)
  t.deepEqual([alarms, ann.disk.loaded], [['forbidden lunch forbidden'], []])
  await ann.add(1)
  pub.rooms.review()
  await world.run(minute)
  t.deepEqual([ann.rooms.pending(), alarms.length], [[{ name: 'lunch', stream: 'home', reason: 'forbidden', error: null }], 1])
  for (const [answer, pending] of [[true, []], [false, ['lunch forbidden']], [true, []]] as const) {
    isAllowed = answer
    pub.rooms.review('lunch')
    await world.run(minute)
    t.deepEqual(pendingOf(ann), pending)
  }
  t.deepEqual([alarms.length, await pub.storedCount()], [2, 2])
})

for (const [how, answer, code] of [['throws', fail, 'own'], ['returns a promise', async () => fail(), 'ERR_OPTION']] as const) {
  for (const option of ['allow', 'want'] as const) {
    test(`reports it, and syncs other rooms, when ${option} ${how}`, async (t) => {
      const world = new World()
      const [ann, pub] = [await world.start('ann'), await world.start('pub')]
      const [errors] = [errorsOf(option === 'want' ? ann : pub), alarmsOf(ann)]
      for (const name of ['bad', 'good']) await ann.add(1, name)
      const rule = { [option]: (name: string) => name === 'good' || answer() }
      const wire = world.connect(ann, pub, option === 'want' ? { client: rule } : { server: rule })
      await world.run(minute)
      t.deepEqual([pub.rooms.names(), errors, wire.isUp], [['good'], [`bad ${code}`], true])
    })
  }
}

const badOptions: Record<string, [options: () => unknown, code: string]> = {
  'throws': [fail, 'own'],
  'rejects': [async () => fail(), 'own'],
  'hangs': [() => new Promise(() => {}), 'ERR_TIMEOUT'],
  'returns no object': [() => 'yes', 'ERR_OPTION'],
  'returns an unknown option': [() => ({ keys: 'a' }), 'ERR_OPTION'],
  'returns a journal': [() => ({ journal: 'data' }), 'ERR_OPTION'],
  'returns a short key': [() => ({ key: 'a' }), 'ERR_OPTION']
}
for (const [how, [bad, code]] of Object.entries(badOptions)) {
  test(`reports it at both ends, syncs other rooms, and recovers when options ${how}`, async (t) => {
    const world = new World()
    let isBad = true
    const options = (name: string) => (isBad && name === 'bad' ? bad() : {}) as RoomOptions
    const [ann, pub] = [await world.start('ann'), await world.start({ host: 'pub', options })]
    const [errors, alarms] = [errorsOf(pub), alarmsOf(ann)]
    for (const name of ['bad', 'good']) await ann.add(1, name)
    world.connect(ann, pub)
    await world.run(second)
    t.equal(await pub.storedCount('good'), 1)
    await world.run(5 * minute)
    t.deepEqual([pub.rooms.names(), [...new Set(errors)], alarms], [['good'], [`bad ${code}`], ['stalled bad failed']])
    t.ok(errors.length < 25, `${errors.length} attempts`)
    isBad = false
    await world.run(2 * minute)
    t.deepEqual([await pub.storedCount('bad'), pendingOf(ann)], [1, []])
  })
}

test('reports a room whose journal does not open, and opens others meanwhile', async (t) => {
  const world = new World()
  const { disk, process: time } = world.host('pub')
  const journals = disk.journalsOf(time)
  const open = (name: string) => time.sleep(name === 'slow' ? minute : 0).then(() => journals.open(name))
  const rooms = await world.wait(createRooms({ host: 'pub', journal: { ...journals, open }, time, now: world.clock.date }))
  const errors = errorsOf({ rooms })
  const slow = rooms.open('slow')
  await world.wait(rooms.open('other'))
  await world.run(40 * second)
  t.deepEqual(errors, ['slow ERR_TIMEOUT'])
  t.equal((await world.wait(slow)).host, 'pub', 'the load goes on')
})

test('replicates a room with a key, and names the error when the key is wrong', async (t) => {
  const world = new World()
  const key = 'the key of the lunch group'
  const pub = await world.start({ host: 'pub', options: () => ({ key }) })
  const ann = await world.start({ host: 'ann', options: (name) => ({ key: name === 'right' ? key : `not ${key}` }) })
  const alarms = alarmsOf(ann)
  for (const name of ['right', 'wrong']) await ann.add(1, name)
  world.connect(ann, pub)
  await world.run(minute)
  t.deepEqual([await pub.storedCount('right'), await pub.storedCount('wrong') ?? 0, alarms], [1, 0, ['stalled wrong failed']])
  t.deepEqual(ann.rooms.pending().map(({ error }) => error?.code), ['ERR_KEY'])
})

test('reports a closed room as unfinished when the peer refuses its changes', async (t) => {
  const world = new World()
  const [ann, pub] = [await world.start('ann'), await world.start({ host: 'pub', options: () => ({ limits: { cellsMax: 8 } }) })]
  const alarms = alarmsOf(ann)
  await ann.use((store) => namesOf(20).forEach((name) => store.counter(name).increment()))
  world.connect(ann, pub)
  await world.run(10 * minute)
  t.deepEqual([pendingOf(ann), alarms], [['lunch unfinished'], ['stalled lunch unfinished']])
})

test('ends only its channel when a frame of a session is invalid', async (t) => {
  const world = new World()
  const hand = new Hand(await world.start('pub')).say('open', 1, 'a').say('open', 2, 'b').send({ $: 1 }).send({ v: 1, h: 7 })
  await world.run(second)
  t.deepEqual([hand.heard('shut'), hand.end], [[[-1, false, 'failed']], undefined])
})

test('goes on when onEnd or a listener throws, or ends its stream', async (t) => {
  const world = new World()
  const [ann, pub] = [await world.start('ann'), await world.start('pub')]
  const errors = errorsOf(ann)
  await ann.add(1)
  const { client } = world.connect(ann, pub, { client: { want: true, onEnd: fail }, server: { allow: false } })
  ann.rooms.on('forbidden', () => {
    client.stream.source(true, () => {})
    fail()
  })
  const hand: Hand = new Hand(pub, { allow: () => (hand.stream.source(true, () => {}), true) })
  hand.say('open', 1, 'a')
  world.connect(ann, pub)
  await world.run(minute)
  t.deepEqual([errors, pub.rooms.names(), pub.rooms.statistics().streams], [['null own', 'null own'], ['lunch'], 1])
})

test('warns once a minute, with the name of the room, when nothing listens', async (t) => {
  const world = new World()
  const { disk, process: time } = world.host('ann')
  const ann = await world.wait(createRooms({ host: 'ann', journal: disk.journalsOf(time), time, now: world.clock.date }))
  const { rooms: pub } = await world.start('pub')
  const warnings: string[] = []
  const { emitWarning } = process as { emitWarning: unknown }
  t.teardown(() => void Object.assign(process, { emitWarning }))
  Object.assign(process, { emitWarning: (text: string) => warnings.push(text) })
  join(ann.createStream({ want: true }) as never, pub.createStream({ allow: false }) as never)
  for (const name of ['a', 'b', 'c']) {
    await world.wait(ann.open(name))
    await world.run(40 * second)
  }
  t.deepEqual(warnings.map((text) => /room "(.)".*forbidden/.exec(text)?.[1]), ['a', 'c'])
})
