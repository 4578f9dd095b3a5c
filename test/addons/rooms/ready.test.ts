/**
 * Tests how a room's `ready` ends when a new stream does not bring the room. test/sim/waits has the healthy streams.
 */
import test from 'tape'
import { limits } from '../../../lib/base/limits.js'
import { second, World } from './world.js'

/** A phone whose open room is in sync with its pub. */
async function inSync() {
  const world = new World()
  const [phone, pub, friend] = [await world.start('phone'), await world.start('pub'), await world.start('friend')]
  await pub.add(1)
  const room = await phone.open()
  world.connect(phone, pub)
  await world.wait(room.ready())
  const outcome = (timeoutMs: number): Promise<string> => world.wait(room.ready({ timeoutMs }).then(() => 'ready', String))
  return { world, phone, friend, room, outcome }
}

test('names a stream on which nothing answers, and is ready when that stream has timed out', async (t) => {
  const { phone, outcome } = await inSync()
  phone.rooms.createStream({ id: 'friend', want: true, onEnd: () => {} })
  t.match(await outcome(second), /Nothing has answered on the stream "friend"/)
  t.equal(await outcome(limits.helloMs), 'ready')
})

test('does not wait for a stream that does not want the room, or is created after the call', async (t) => {
  const { world, phone, friend, outcome } = await inSync()
  phone.rooms.createStream({ allow: true })
  phone.rooms.createStream({ want: (name) => name === 'dinner' })
  t.equal(await outcome(1), 'ready')
  world.connect(phone, friend)
  const waiting = outcome(second)
  phone.rooms.createStream({ want: true })
  t.equal(await waiting, 'ready')
})

test('is ready with its pub when a new stream is cut, refuses the room, or stops wanting it', async (t) => {
  for (const how of ['cut', 'refused', 'unwanted']) {
    const { world, phone, friend, outcome } = await inSync()
    let isWanted = true
    const wire = world.connect(phone, friend, { client: { want: () => isWanted }, server: { allow: () => how !== 'refused' } })
    const waiting = outcome(second)
    if (how === 'cut') wire.cut()
    if (how === 'unwanted') {
      wire.stall()
      isWanted = false
      phone.rooms.review()
    }
    t.equal(await waiting, 'ready', how)
  }
})

test('rejects ready and settled when the rooms close before a second pub has answered', async (t) => {
  for (const call of ['ready', 'settled'] as const) {
    const { world, phone, friend, room } = await inSync()
    const wire = world.connect(phone, friend)
    if (call === 'settled') await world.wait(room.ready())
    wire.stall()
    room.counter('salad').increment()
    const outcome = room[call]().then(() => 'resolved', ({ code }: { code: string }) => code)
    await world.wait(room.settled({ peers: 1 }))
    await world.wait(phone.rooms.close())
    t.equal(await outcome, 'ERR_CLOSED', call)
  }
})
