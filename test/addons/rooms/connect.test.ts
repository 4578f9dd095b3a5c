/**
 * Tests `rooms.connect`: in virtual time over a network in memory, and over real sockets.
 */
import { setImmediate as turn } from 'node:timers/promises'
import { MemoryLevel } from 'memory-level'
import test, { type Test } from 'tape'
import { createStore } from '../../../index.js'
import { replicate } from '../../../addons/entries/stream.js'
import { createCore } from '../../../lib/host/core/create.js'
import { tcp, tls, ws, type Transport } from '../../../addons/entries/node.js'
import { createSecret, openGroup, pubOptions } from '../../../addons/entries/private.js'
import {
  createRooms,
  journalsInFolder,
  journalsInLevel,
  type RoomsConnection,
  type RoomsOptions
} from '../../../addons/entries/rooms.js'
import { processNetwork } from '../../../addons/rooms/nodejs-network.js'
import { startRooms } from '../../../addons/rooms/start.js'
import { Authority, skip as noOpenssl } from '../../support/certificates.js'
import { Clock } from '../../support/clock.js'
import { frozen } from '../../support/nodes.js'
import { slow } from '../../support/slow.js'
import { codeOf, thrown } from '../../support/thrown.js'

type Rooms = Awaited<ReturnType<typeof createRooms>>

function roomsOf(host: string, more: Partial<RoomsOptions> = {}): Promise<Rooms> {
  return createRooms({ host, journal: journalsInLevel(new MemoryLevel()), ...more })
}

/** A phone and a pub, which listens at `net://pub` and allows all rooms but `secret`. */
class Pair {
  readonly network = frozen()
  readonly options = { transports: { net: this.network } }
  accepted = 0

  private constructor(readonly clock: Clock, readonly phone: Rooms, readonly pub: Rooms) {}

  static async start(atPhone: Partial<RoomsOptions> = {}, atPub: Partial<RoomsOptions> = {}): Promise<Pair> {
    const time = new Clock()
    const pair = new Pair(time, await roomsOf('phone', { time, ...atPhone }), await roomsOf('pub', { time, ...atPub }))
    await pair.network.listen('net://pub', (connection) => {
      pair.accepted += 1
      replicate(pair.pub, connection, { allow: (name) => name !== 'secret', onEnd() {} })
    })
    return pair
  }

  /** Runs timers and promises in turn. */
  async pass(ms: number): Promise<void> {
    for (let step = 0; step < 100; step += 1) {
      this.clock.run(ms / 100)
      await turn()
    }
  }
}

function stateOf({ status: { value: { connected, synced, error } } }: RoomsConnection): string {
  return `${synced ? 'synced' : connected ? 'connected' : 'away'}${error === null ? '' : ` ${codeOf(error)}`}`
}

test('tells of a silent peer, dials until it is back, and delivers the writes of that time', async (t) => {
  const pair = await Pair.start()
  const connection = pair.phone.connect('net://pub', pair.options)
  const states = [stateOf(connection)]
  connection.status.subscribe(() => states.push(stateOf(connection)))
  const [here, there] = [await pair.phone.open('lunch'), await pair.pub.open('lunch')]
  await pair.pass(1_000)
  t.deepEqual([states[0], states.at(-1)], ['away', 'synced'])
  const { value } = connection.status
  await pair.pass(60_000)
  t.deepEqual([connection.status.value === value, pair.accepted], [true, 1], 'keeps an idle connection and its state')

  pair.network.freeze(true)
  here.counter('soup').increment()
  const late = connection.ready({ timeoutMs: 20_000 }).then(
    () => 'ready',
    (error: Error) => `${codeOf(error)} ${codeOf(error.cause)}`
  )
  await pair.pass(1_000)
  t.equal(stateOf(connection), 'connected')
  await pair.pass(20_000)
  t.deepEqual([stateOf(connection), await late], ['away ERR_TIMEOUT', 'ERR_TIMEOUT ERR_TIMEOUT'])
  pair.network.thaw()
  await pair.pass(35_000)
  t.deepEqual([stateOf(connection), there.counter('soup').value, pair.accepted], ['synced', 1, 2])
})

test('is in sync between the writes of a group that is never quiet', async (t) => {
  const group = await openGroup(await createSecret())
  const pair = await Pair.start({ options: () => ({ group }) }, { options: () => pubOptions(group.ticket) })
  const connection = pair.phone.connect('net://pub', pair.options)
  const soup = (await pair.phone.open(group.room)).counter('soup')
  await pair.pass(5_000)
  const states = new Set<string>()
  for (let i = 0; i < 4; i += 1) {
    soup.increment()
    await pair.pass(500)
    states.add(`${stateOf(connection)}, ${pair.phone.pending().length} pending`)
  }
  t.deepEqual([...states], ['synced, 0 pending'])
})

test('is not in sync while the peer refuses a wanted room', async (t) => {
  const pair = await Pair.start()
  pair.phone.on('forbidden', () => {})
  const secret = await pair.phone.open('secret')
  secret.counter('n').increment()
  const closed = secret.close()
  await pair.pass(60_000)
  await closed
  const all = pair.phone.connect('net://pub', pair.options)
  const others = pair.phone.connect('net://pub', { ...pair.options, want: (name) => name !== 'secret' })
  await pair.pass(1_000)
  t.deepEqual([stateOf(all), stateOf(others)], ['connected ERR_RIGHT', 'synced'])
  t.match(String(all.status.value.error), /"secret"/)
})

test('asks a function for the address at each dial, also after it has failed or hung', async (t) => {
  const pair = await Pair.start()
  const answers = [
    () => Promise.reject(new Error('no token')),
    () => new Promise<string>(() => {}),
    () => 'pub',
    () => 'net://pub'
  ]
  const connection = pair.phone.connect(() => answers.shift()?.() ?? '', pair.options)
  const errors: string[] = []
  connection.status.subscribe(() => errors.push(String(connection.status.value.error)))
  await pair.pass(100)
  await pair.pass(15_000)
  t.equal(stateOf(connection), 'synced')
  t.match(errors.join(), /no token/)
})

test('says so when the peer is a single store, and shows no token', async (t) => {
  const pair = await Pair.start()
  const store = createStore({ host: 'single', time: pair.clock })
  await pair.network.listen('net://single?token=abc', (connection) => void replicate(store, connection, { onEnd() {} }))
  const connection = pair.phone.connect('net://single?token=abc', pair.options)
  const late = connection.ready({ timeoutMs: 900 }).catch(String)
  await pair.pass(1_000)
  t.equal(stateOf(connection), 'away ERR_HELLO')
  t.doesNotMatch(String(await late), /abc/)
})

test('replaces a dead connection within seconds of a wake, and keeps a living one', async (t) => {
  const pair = await Pair.start()
  let wake = (): void => {}
  const onWake = (call: () => void): () => void => (wake = call, () => {})
  const platform = { network: { ...processNetwork, onWake }, journalsIn: journalsInFolder, createCore, createStore }
  const page = await startRooms({ host: 'page', journal: journalsInLevel(new MemoryLevel()), time: pair.clock }, platform)
  const connection = page.connect('net://pub', pair.options)
  await pair.pass(1_000)
  wake()
  await pair.pass(4_000)
  t.equal(pair.accepted, 1)
  pair.network.freeze()
  wake()
  await pair.pass(4_000)
  t.deepEqual([pair.accepted, stateOf(connection)], [2, 'synced'])
})

test('warns once when nobody watches a connection that keeps failing', async (t) => {
  const pair = await Pair.start()
  const warnings: string[] = []
  const onWarning = ({ message }: Error): void => void warnings.push(message)
  process.on('warning', onWarning)
  t.teardown(() => void process.off('warning', onWarning))
  pair.phone.connect('net://nobody', pair.options)
  pair.phone.connect('net://watched', pair.options).status.subscribe(() => {})
  await pair.pass(600_000)
  t.deepEqual(warnings.map((message) => /net:\S+\w/.exec(message)?.[0]), ['net://nobody'])
})

test('stops dialling when it or its rooms are closed', async (t) => {
  const pair = await Pair.start()
  const [first, second] = [pair.phone.connect('net://pub', pair.options), pair.phone.connect('net://pub', pair.options)]
  await pair.pass(1_000)
  first.close()
  await pair.pass(1_000)
  t.deepEqual([stateOf(first), stateOf(second), pair.pub.statistics().streams], ['away', 'synced', 1])
  const waiting = [first, second].map((one) => one.ready().catch(codeOf))
  await Promise.all([pair.phone.close(), pair.pass(60_000)])
  t.deepEqual(await Promise.all(waiting), ['ERR_CLOSED', 'ERR_CLOSED'])
  t.deepEqual([pair.accepted, pair.pub.statistics().streams], [2, 0])
  t.equal(thrown(() => pair.phone.connect('net://pub', pair.options)), 'ERR_CLOSED')
})

test('throws ERR_OPTION at the call for a wrong address or option', async (t) => {
  const { phone, options } = await Pair.start()
  for (const address of ['pub', 'http://127.0.0.1:1', 'tls://127.0.0.1:1', undefined, ['net://pub']])
    t.equal(thrown(() => phone.connect(address as string, options)), 'ERR_OPTION', String(address))
  for (const wrong of [{ want: ['lunch'] }, { wants: true }, { transports: { net: {} } }, { want: false }])
    t.equal(thrown(() => phone.connect('net://pub', { ...options, ...wrong } as object)), 'ERR_OPTION', JSON.stringify(wrong))
})

async function syncsOver(t: Test, uri: string, listening: Transport, transports: Record<string, Transport> = {}): Promise<void> {
  const [phone, pub] = [await roomsOf('phone'), await roomsOf('pub')]
  const listener = await listening.listen(uri, (connection) => void replicate(pub, connection, { allow: true }))
  const connection = phone.connect(listener.uri, { transports })
  const [here, there] = [await phone.open('lunch'), await pub.open('lunch')]
  await connection.ready()
  here.counter('soup').increment()
  await connection.ready()
  t.equal(there.counter('soup').value, 1, 'ready waits for the last write')
  here.counter('soup').increment()
  await phone.close()
  t.equal(there.counter('soup').value, 2, 'close sends the last write')
  listener.close()
  await pub.close()
}

test('syncs over TCP', (t) => syncsOver(t, 'tcp://127.0.0.1:0', tcp()))

test('syncs over a WebSocket', (t) => syncsOver(t, 'ws://127.0.0.1:0/rooms', ws()))

test('syncs over TLS', { ...slow, skip: noOpenssl }, (t) => {
  const authority = new Authority()
  return syncsOver(t, 'tls://127.0.0.1:0', tls(authority.of('pub')), { tls: tls(authority.of('phone')) })
})

test('dials at the same times when it has the same random', async (t) => {
  const play = async (): Promise<number[]> => {
    const time = new Clock()
    const phone = await roomsOf('phone', { time, random: () => 0.25 })
    const times: number[] = []
    phone.connect(() => {
      times.push(time.now())
      throw new Error('offline')
    }).status.subscribe(() => {})
    while (times.length < 5) {
      await turn()
      time.run(100)
    }
    await phone.close()
    return times
  }
  t.deepEqual(await play(), await play())
})

test('has the cause in its status while the peer is too full for an open room', async (t) => {
  const pair = await Pair.start({}, { options: () => ({ limits: { cellsMax: 8 } }) })
  const { status } = pair.phone.on('stalled', () => {}).connect('net://pub', pair.options)
  pair.pub.on('filling', () => {})
  const store = await pair.phone.open('lunch')
  for (let i = 0; i < 20; i += 1) store.counter(`dish/${i}`).increment()
  await pair.pass(5_000)
  t.equal(status.value.synced, false)
  t.match(status.value.error?.message ?? '', /"lunch".*the peer refuses changes for lack of space/)
})
