/**
 * Tests that a pipe without `onEnd` still says why it never reached its peer.
 */
import pull from 'pull-stream'
import test, { type Test } from 'tape'
import { createStore, type Duplex } from '../../../index.js'
import { replicate } from '../../../lib/adapters/stream/index.js'
import { createRooms } from '../../../lib/rooms/index.js'
import { broken } from '../../../lib/transport/connection.js'
import { Clock } from '../../support/clock.js'
import { scratchFolder } from '../../support/scratch.js'
import { FakePeer, storeAt } from '../../support/stores.js'

const errorOf = (code: string): Error => broken(Object.assign(new Error(`connect ${code}`), { code }))

/** Returns the warnings that `act` causes. */
async function warningsOf(t: Test, act: () => void): Promise<string[]> {
  const warnings: string[] = []
  const hear = ({ message }: Error): void => void warnings.push(message)
  process.on('warning', hear)
  t.teardown(() => void process.off('warning', hear))
  act()
  await new Promise(setImmediate)
  return warnings
}

function fail(stream: Duplex<unknown, unknown>, code: string): void {
  stream.sink(pull.error(errorOf(code)))
}

test('warns once when a store, rooms or replicate dial twice, and no server listens', async (t) => {
  const [store, rooms] = [createStore({ host: 'a' }), await createRooms({ host: 'b', journal: scratchFolder() })]
  const warnings = await warningsOf(t, () => {
    for (let i = 0; i < 2; i += 1) {
      fail(store.createStream(), 'ECONNREFUSED')
      fail(rooms.createStream({ want: true }), 'ECONNREFUSED')
      replicate(store, { source: pull.error(errorOf('ECONNREFUSED')), sink: pull.onEnd(() => {}) })
    }
  })
  t.deepEqual(warnings.map((warning) => /ECONNREFUSED.*Pass onEnd/.test(warning)), [true, true, true])
  await Promise.all([store.close(), rooms.close()])
})

test('names the codec as a possible cause when no hello arrives', async (t) => {
  const clock = new Clock()
  const warnings = await warningsOf(t, () => {
    new FakePeer(storeAt(clock, 'a').createStream())
    clock.run(11_000)
  })
  t.match(warnings.join(), /no hello.*another codec/)
})

test('does not warn when the caller listens or aborts, or a visitor drops its connection or has no key', async (t) => {
  const clock = new Clock()
  const warnings = await warningsOf(t, () => {
    fail(storeAt(clock, 'a').createStream({ onEnd() {} }), 'ECONNREFUSED')
    fail(storeAt(clock, 'b').on('error', () => {}).createStream(), 'ECONNREFUSED')
    fail(storeAt(clock, 'c').createStream(), 'ECONNRESET')
    // Other packages, such as stream-to-pull-stream, pass Node's error on as it is.
    for (const code of ['ECONNRESET', 'EPIPE']) {
      storeAt(clock, 'd').createStream().sink(pull.error(Object.assign(new Error(code), { code })))
    }
    storeAt(clock, 'e').createStream().source(new Error('enough'), () => {})
    new FakePeer(storeAt(clock, 'f', { key: 'sixteen bytes or more' }).createStream()).hello()
    clock.run(100)
  })
  t.deepEqual(warnings, [])
})
