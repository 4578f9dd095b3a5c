/**
 * Bytes count as a sign of life, but a peer that trickles them gains neither time before its hello nor memory.
 */
import { MemoryLevel } from 'memory-level'
import test from 'tape'
import type { Store } from '../../../index.js'
import { replicate } from '../../../addons/entries/stream.js'
import { limits } from '../../../lib/base/limits.js'
import type { Source, SourceCallback } from '../../../lib/base/pull.js'
import { createRooms, journalsInLevel } from '../../../addons/entries/rooms.js'
import { Clock } from '../../support/clock.js'
import { codeOf, storeAt } from '../../support/stores.js'

const hosts = {
  'a store': (clock: Clock, host: string) => storeAt(clock, host),
  rooms: (clock: Clock, host: string) => createRooms({ host, time: clock, journal: journalsInLevel(new MemoryLevel()) })
}

for (const [sort, create] of Object.entries(hosts)) {
  const options = sort === 'rooms' ? { allow: true } : {}

  /** Connects a peer that sends what the test gives it, and discards what it gets. */
  const connect = async () => {
    const clock = new Clock()
    const [host, other] = [await create(clock, 'server'), await create(clock, 'peer')]
    const ends: string[] = []
    let read: SourceCallback<Uint8Array> = () => {}
    const source: Source<Uint8Array> = (abort, cb) => (abort ? cb(abort) : void (read = cb))
    const sink = (next: Source<unknown>): void => next(null, (end) => void (end || clock.soon(() => sink(next))))
    replicate(host as Store, { source, sink }, { ...options, onEnd: (error) => ends.push(codeOf(error)) })
    await new Promise(setImmediate)
    const send = (text: string, thenMs: number): void => {
      read(null, Buffer.from(text))
      clock.run(thenMs)
    }
    const greet = (): void => {
      other.createStream({ ...options, onEnd() {} }).source(null, (_, hello) => send(`${JSON.stringify(hello)}\n\n`, 0))
      clock.settle()
    }
    return { clock, ends, send, greet }
  }

  test(`${sort}: ends a stream after helloMs when its hello trickles`, async (t) => {
    const { clock, ends, send } = await connect()
    while (ends.length === 0 && clock.now() < limits.timeoutMs) send(' ', 1_000)
    t.deepEqual([ends, clock.now()], [['ERR_HELLO'], limits.helloMs])
  })

  test(`${sort}: waits while a frame trickles, until it exceeds frameBytesMax`, async (t) => {
    const { ends, send, greet } = await connect()
    greet()
    for (let i = 0; i < 64; i += 1) send('x'.repeat(limits.frameBytesMax / 64), limits.pingMs)
    t.deepEqual(ends, [])
    send('x', 0)
    t.deepEqual(ends, ['ERR_SIZE'])
  })

  test(`${sort}: ends a stream after timeoutMs when the trickle stops`, async (t) => {
    const { clock, ends, send, greet } = await connect()
    greet()
    send('[', 30_000)
    send('[', limits.timeoutMs - 1)
    t.deepEqual(ends, [])
    clock.run(1)
    t.deepEqual(ends, ['ERR_TIMEOUT'])
  })
}
