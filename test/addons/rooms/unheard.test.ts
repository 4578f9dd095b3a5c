/**
 * Runs one program for each failure of rooms.
 */
import assert from 'node:assert/strict'
import { ignore } from '../../../lib/base/pull.js'
import type { Transport } from '../../../lib/transport/transport.js'
import { connectionOf, wire } from '../client/wire.js'
import { staysQuiet, warns, warnsUnlessHeard } from '../../support/unheard.js'
import { hour, minute, second, World } from './world.js'

const names = ['a', 'b', 'c']
const refused = Object.assign(new Error('no server'), { code: 'ECONNREFUSED' })
const nowhere: Transport = { listen: () => assert.fail(), connect: () => Promise.reject(refused) }

warnsUnlessHeard('a peer forbids rooms', /room "a".*forbidden.*allow/, async (ear) => {
  const world = new World()
  const [ann, pub] = [await world.start('ann'), await world.start({ host: 'pub', allow: () => false })]
  ear.on(ann.rooms, 'forbidden')
  for (const name of names) await ann.add(1, name)
  world.connect(ann, pub)
  await world.run(30 * second)
})

warnsUnlessHeard('a peer refuses the writes of rooms, which only this end reports', /refuses changes as "body"/, async (ear) => {
  const world = new World()
  const ann = await world.start('ann')
  const pub = await world.start({ host: 'pub', options: () => ({ limits: { bodyBytesMax: 1_000 } }) })
  ear.on(ann.rooms, 'stalled')
  for (const name of names) await ann.use((store) => store.register('r').write('x'.repeat(2_000)), name)
  world.connect(ann, pub)
  await world.run(50 * second)
})

warnsUnlessHeard('a peer has too many rooms', /limit.*raise.*roomsMax/, async (ear) => {
  const world = new World()
  const [ann, pub] = [await world.start('ann'), await world.start({ host: 'pub', limits: { roomsMax: 1 } })]
  ear.on(ann.rooms, 'stalled')
  for (const name of names) await ann.add(1, name)
  world.connect(ann, pub)
  await world.run(30 * second)
})

warnsUnlessHeard('the journals of rooms cannot be written', /room "a".*event "error"/, async (ear) => {
  const world = new World()
  const ann = await world.start('ann')
  ear.on(ann.rooms, 'error')
  const stores = []
  for (const name of names) stores.push(await ann.open(name))
  await world.run(second)
  ann.disk.fails = (name) => names.includes(name)
  for (const store of stores) store.counter('n').increment()
  await world.run(30 * second)
})

warnsUnlessHeard('clients ask for rooms that do not exist', /does not exist.*create: true/, async (ear) => {
  const world = new World()
  const { rooms } = await world.start('pub')
  ear.on(rooms, 'refused')
  for (const name of names) rooms.accept(name, connectionOf(wire(world.clock, () => 1)[0], { client: 'default' }))
  await world.run(second)
})

warnsUnlessHeard('history fills rooms', /room "a".*cellsMax/, async (ear) => {
  const world = new World()
  const ann = await world.start({ host: 'ann', options: () => ({ limits: { cellsMax: 100 } }) })
  ear.on(ann.rooms, 'filling')
  for (const room of names) {
    const store = await ann.open(room)
    for (let i = 0; i < 100; i += 1) store.counter(`n${i}`).increment(1, { expire: world.clock.date() + minute })
    for (const { name } of store.names()) store.delete({ kind: 'counter', name })
  }
  await world.run(second)
})

warnsUnlessHeard('the writes of a peer are dated far ahead', /ahead.*clocks/, async (ear) => {
  const world = new World()
  const [ann, pub] = [await world.start({ host: 'ann', aheadMs: hour }), await world.start('pub')]
  ear.on(pub.rooms, 'clock')
  for (const name of names) await ann.use((store) => store.register('r').write(1), name)
  world.connect(ann, pub)
  await world.run(30 * second)
})

warnsUnlessHeard('no server is at the address, and ready waits', /cannot connect.*Check the address/, async ({ callback }) => {
  const world = new World()
  const { rooms } = await world.start('ann')
  const connection = rooms.connect('tcp://typo:1', { transports: { tcp: nowhere } })
  if (callback !== undefined) connection.status.subscribe(callback)
  void connection.ready()
  await world.run(2 * minute)
})

staysQuiet('no server is at the address, and the timeout of ready reports that', async () => {
  const world = new World()
  const { rooms } = await world.start('ann')
  const connection = rooms.connect('tcp://typo:1', { transports: { tcp: nowhere } })
  await assert.rejects(world.wait(connection.ready({ timeoutMs: 2 * minute })), /no server/)
  connection.close()
})

warns("one visitor's codec changes a value in each of many rooms", /cannot repair.*codec/, async () => {
  const world = new World()
  const [ann, pub] = [await world.start('ann'), await world.start('pub')]
  for (const name of names) {
    ;(await pub.open(name)).register('name').write('Tea')
    await ann.open(name)
  }
  const [near, far] = [
    ann.rooms.createStream({ want: true, onEnd: ignore }),
    pub.rooms.createStream({ allow: true, onEnd: ignore })
  ]
  const changed = (frame: unknown): unknown => JSON.parse(JSON.stringify(frame).replaceAll('Tea', 'tea'))
  far.sink(near.source)
  near.sink((abort, cb) => far.source(abort, (end, frame) => (end ? cb(end) : cb(null, changed(frame)))))
  await world.run(5 * minute)
})
