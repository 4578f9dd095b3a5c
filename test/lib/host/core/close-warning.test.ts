/**
 * A close that cannot deliver to a peer rejects if no other copy of the local writes exists.
 */
import { MemoryLevel } from 'memory-level'
import test from 'tape'
import { createBus, createFlood, createGossip, link, type Store } from '../../../../index.js'
import { Client } from '../../../../addons/client/page/client.js'
import { openLevel } from '../../../../addons/entries/level.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Process } from '../../../addons/rooms/world/process.js'
import { Wire } from '../../../addons/rooms/world/wire.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { FakePeer, join, storeAt } from '../../../support/stores.js'
import { warningsIn, withLossReported } from '../../../support/warnings.js'

/** Connects a peer that greets, and then confirms nothing. */
function connectSlowPeer(host: Pick<Store, 'createStream'>, name = 'server'): void {
  new FakePeer(host.createStream()).hello(name).say({ a: {}, u: 0 })
}

/** A store that has only met peers in memory could not have saved a write, and so causes no error. */
function networked(store: Store): Store {
  new FakePeer(store.createStream()).hello('elsewhere').stop()
  return store
}

async function close(clock: Clock, host: Pick<Store, 'close'>): Promise<void> {
  clock.run(10)
  void withLossReported(host.close())
  clock.run(8_000)
  await new Promise(setImmediate)
}

test('rejects and names the peer and the remedy, when close gives up on unconfirmed writes', async (t) => {
  const [clock, warnings] = [new Clock(), warningsIn(t)]
  const store = storeAt(clock, 'client')
  for (const name of ['server', 'other']) connectSlowPeer(store, name)
  store.counter('calls').increment()
  await close(clock, store)
  t.equal(warnings.length, 1)
  t.match(warnings.join(), /"server".*"other".*settled\(\).*undelivered/)
})

test('rejects when close gives up on an expected peer that has not greeted yet', async (t) => {
  const [clock, warnings] = [new Clock(), warningsIn(t)]
  const store = storeAt(clock, 'client', { expect: ['server'] })
  new FakePeer(store.createStream())
  store.counter('calls').increment()
  await close(clock, store)
  t.match(warnings.join(), /"server".*settled\(\)/)
})

const refused = Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' })

/** Each prepares a store, and returns what happens once the close has begun. */
const losses: Record<string, [prepare: (store: Store) => () => void, cause: RegExp]> = {
  'an expected peer is away': [(store) => {
    store.expect('server')
    return () => {}
  }, /"server".*not connected/],
  'the peer of a stream with an id does not greet': [(store) => {
    new FakePeer(store.createStream('server'))
    return () => {}
  }, /"server".*Nothing has answered/],
  'a stream without an id finds no server': [(store) => {
    const peer = new FakePeer(store.createStream())
    return () => peer.stop(refused)
  }, /ECONNREFUSED/],
  'the last stream has found no server': [(store) => {
    new FakePeer(store.createStream({ onEnd() {} })).stop(refused)
    return () => {}
  }, /not connected.*ECONNREFUSED/],
  'it has called ready, and a proxy has hung up on a stream without an id': [(store) => {
    store.ready().catch(() => {})
    new FakePeer(store.createStream()).stop()
    return () => {}
  }, /its peer.*not connected/],
  'it has called ready, and its server has gone under two names': [(store) => {
    store.ready().catch(() => {})
    for (const name of ['old', 'server']) new FakePeer(store.createStream()).hello(name).stop()
    return () => {}
  }, /"server".*not connected.*expected: false/],
  'a peer has gone that did not wait for it': [(store) => {
    new FakePeer(store.createStream()).hello('server', { f: ['passive'] }).stop()
    return () => {}
  }, /"server".*not connected.*expected: false/],
  'a proxy has hung up, and no visitor has ever come': [(store) => {
    new FakePeer(store.createStream()).stop()
    return () => {}
  }, /its peer.*not connected/],
  'the connection of a stream without an id does not open': [(store) => {
    new FakePeer(store.createStream(), { deaf: true })
    return () => {}
  }, /its peer.*Nothing has answered/],
  'a proxy has hung up on a stream with an id': [(store) => {
    new FakePeer(store.createStream('server')).stop()
    return () => {}
  }, /"server".*not connected/],
  'a pair of one-way streams has ended': [(store) => {
    const peers = [{ receive: false }, { send: false }].map((way) => new FakePeer(store.createStream({ host: 'server', ...way })))
    for (const peer of peers.map((one) => one.hello('server'))) peer.stop()
    return () => {}
  }, /"server".*not connected/],
  'an expected peer has left': [(store) => {
    new FakePeer(store.createStream('link')).hello('server').say({ b: 'close', leave: true })
    return () => {}
  }, /"server".*not connected/],
  'the connection breaks meanwhile': [(store) => {
    const peer = new FakePeer(store.createStream()).hello('server')
    return () => peer.stop(new Error('the cable was pulled'))
  }, /"server".*the cable was pulled/]
}

for (const [when, [prepare, cause]] of Object.entries(losses)) {
  test(`rejects at close, with the cause, when ${when}`, async (t) => {
    const [clock, warnings] = [new Clock(), warningsIn(t)]
    const store = storeAt(clock, 'client')
    const meanwhile = prepare(store)
    clock.run(10)
    store.counter('calls').increment()
    void withLossReported(store.close())
    meanwhile()
    clock.run(8_000)
    await new Promise(setImmediate)
    t.equal(warnings.length, 1)
    t.match(warnings.join(), cause)
  })

  test(`emits undelivered instead of that error when ${when}`, async (t) => {
    const [clock, warnings, hosts] = [new Clock(), warningsIn(t), [] as string[]]
    const store = storeAt(clock, 'client').once('undelivered', (missing) => hosts.push(...missing))
    const meanwhile = prepare(store)
    clock.run(10)
    store.counter('calls').increment()
    void withLossReported(store.close())
    meanwhile()
    clock.run(8_000)
    await new Promise(setImmediate)
    t.deepEqual([hosts.length, warnings], [1, []])
  })
}

test('does not reject when two linked stores close together before the acknowledgement', async (t) => {
  const [clock, warnings] = [new Clock(), warningsIn(t)]
  const [alpha, beta] = [storeAt(clock, 'alpha'), storeAt(clock, 'beta')]
  link(alpha, beta)
  clock.run(1_000)
  alpha.counter('calls').increment()
  clock.run(1)
  for (const store of [beta, alpha]) void withLossReported(store.close())
  clock.run(8_000)
  await new Promise(setImmediate)
  t.deepEqual([beta.counter('calls').value, warnings], [1, []])
})

for (
  const [how, hasJournal, send] of [
    ['without a journal', false, true],
    ['with a journal', true, true],
    ['one-way', true, false]
  ] as const
) {
  test(`acknowledges what has just arrived when it closes ${how}`, async (t) => {
    const [clock, warnings] = [new Clock(), warningsIn(t)]
    const journal = hasJournal ? await openLevel(new MemoryLevel()) : undefined
    const [client, server] = [storeAt(clock, 'client'), storeAt(clock, 'server', { journal })]
    const run = async (): Promise<void> => {
      for (let i = 0; i < 10; i += 1) await new Promise(setImmediate).then(() => clock.run(5))
    }
    join(client.createStream('server'), server.createStream({ send }))
    await run()
    server.on('change', () => void server.close())
    client.counter('calls').increment()
    await run()
    t.deepEqual(client.peers().map(({ connected }) => connected), [false], 'the server does not wait for closeMs')
    await close(clock, client)
    t.deepEqual([server.counter('calls').value, warnings], [1, []])
  })
}

for (const hasLaterWrite of [false, true]) {
  test(`rejects, and blames the clocks, when its peer has dropped ${hasLaterWrite ? 'an earlier' : 'the last'} write as expired`, async (t) => {
    const [clock, warnings] = [new Clock(), warningsIn(t)]
    const store = storeAt(clock, 'client')
    link(store, networked(storeAt(clock, 'server', { now: () => clock.date() + 86_400_000 })))
    store.counter('offer').increment(1, { expire: clock.date() + 60_000 })
    if (hasLaterWrite) store.counter('calls').increment()
    await close(clock, store)
    t.match(warnings.join(), /"server".*may be lost.*check the clocks/)
  })
}

test('names a peer in undelivered that has gone after a call of ready, although its stream had no id', async (t) => {
  const [clock, warnings, hosts] = [new Clock(), warningsIn(t), [] as string[]]
  const store = storeAt(clock, 'client').on('undelivered', (missing) => hosts.push(...missing))
  store.ready().catch(() => {})
  new FakePeer(store.createStream()).hello('server').stop()
  store.counter('calls').increment()
  await close(clock, store)
  t.deepEqual([hosts, warnings], [['server'], []])
})

const visits: Record<string, (store: Store) => void> = {
  'one visitor has come and gone': (store) => new FakePeer(store.createStream()).hello().stop(),
  'several visitors have come and gone': (store) => {
    for (const name of ['ann', 'bob']) new FakePeer(store.createStream()).hello(name).stop()
  },
  'a visitor has gone that was not expected': (store) => new FakePeer(store.createStream({ expected: false })).hello().stop(),
  'a stream was never piped, because its visitor has not logged in': (store) => {
    new FakePeer(store.createStream()).hello().stop()
    store.createStream()
  },
  'health checks have hung up before and after a visitor': (store) => {
    for (const peer of [1, 2, 3].map(() => new FakePeer(store.createStream())).map((one, i) => (i === 1 ? one.hello() : one)))
      peer.stop()
  },
  'a visitor has gone that said it had dialled, although its stream had an id': (store) =>
    new FakePeer(store.createStream('ann')).hello('ann', { f: ['dials'] }).stop(),
  'a peer has gone that was to get nothing': (store) => new FakePeer(store.createStream({ send: false })).hello().stop(),
  'an expected peer has gone that was to get nothing': (store) =>
    new FakePeer(store.createStream({ id: 'source', send: false })).hello().stop(),
  'a dial that was to send nothing has found no server': (store) =>
    new FakePeer(store.createStream({ send: false, onEnd() {} })).stop(refused)
}

for (const [when, visit] of Object.entries(visits)) {
  test(`does not reject at the close of a server when ${when}`, async (t) => {
    const [clock, warnings] = [new Clock(), warningsIn(t)]
    const store = storeAt(clock, 'server')
    visit(store)
    clock.run(10)
    store.counter('calls').increment()
    await close(clock, store)
    t.deepEqual(warnings, [])
  })
}

for (const name of ['private', 'shared']) {
  for (const ending of ['cut', 'stall'] as const) {
    test(`${name === 'shared' ? 'tells' : 'says nothing'} of a ${name} write after a ${ending} of a filtered stream`, async (t) => {
      for (const id of ['uplink', undefined]) {
        const [clock, warnings] = [new Clock(), warningsIn(t)]
        const store = storeAt(clock, 'client', { authorize: () => ({ read: (what) => what.name.startsWith('shared') }) })
        const endOf = (one: Store, given?: string) => ({
          name: one.host,
          process: new Process(clock),
          stream: one.createStream(given)
        })
        const wire = new Wire(clock, endOf(store, id), endOf(networked(storeAt(clock, 'server'))), {})
        if (id === undefined) store.ready().catch(() => {})
        // The server's version vector has no room for so many gaps.
        for (let i = 0; i < 50; i += 1) for (const one of ['private', 'shared']) store.counter(one + i).increment()
        clock.run(1_000)
        wire[ending]()
        clock.run(100)
        if (id !== undefined) new FakePeer(store.createStream(id)).stop()
        store.counter(name).increment()
        await close(clock, store)
        t.equal(warnings.filter((text) => text.includes('may be lost')).length, name === 'shared' ? 1 : 0)
      }
    })
  }
}

/** Each lets peers come and go, and has the peers for which a later write is meant. */
const recipients: Record<string, [visit: (store: Store) => void, peers: string[]]> = {
  'two streams with ids were never answered': [(store) => {
    for (const id of ['east', 'west', 'west']) new FakePeer(store.createStream(id)).stop()
  }, ['east', 'west']],
  'a redial has failed under an id that is not the name of its server': [(store) => {
    new FakePeer(store.createStream('uplink')).hello('pod').stop()
    new FakePeer(store.createStream('uplink')).stop()
  }, ['pod']],
  'only one of two servers was sent writes': [(store) => {
    for (const id of ['sink', 'source']) new FakePeer(store.createStream(id, { send: id === 'sink' })).hello(id).stop()
  }, ['sink']],
  'only a server that gets no writes has answered': [(store) => {
    new FakePeer(store.createStream('sink')).stop()
    new FakePeer(store.createStream('source', { send: false })).hello('source').stop()
  }, ['sink']],
  'a host that was to get nothing has never answered': [(store) => {
    new FakePeer(store.createStream({ host: 'source', send: false })).stop()
  }, []],
  'a host that is to get nothing has not answered yet': [(store) => {
    new FakePeer(store.createStream({ host: 'source', send: false }))
  }, []],
  'a host that first got nothing is now sent all, and is slow': [(store) => {
    new FakePeer(store.createStream('server', { send: false })).hello('server').stop()
    connectSlowPeer(store)
  }, ['server']],
  'the program has forgotten a server that has left': [(store) => {
    new FakePeer(store.createStream('uplink')).hello('server').say({ b: 'close', leave: true })
    store.forget('server')
  }, []]
}

for (const [when, [visit, peers]] of Object.entries(recipients)) {
  test(`names the same ${peers.length} peers in the event and in the error when ${when}`, async (t) => {
    for (const listens of [true, false]) {
      const [clock, warnings, hosts] = [new Clock(), warningsIn(t), [] as string[]]
      const store = storeAt(clock, 'client')
      if (listens) store.on('undelivered', (missing) => hosts.push(...missing))
      visit(store)
      store.counter('calls').increment()
      await close(clock, store)
      t.deepEqual([...hosts, ...[...warnings.join().matchAll(/peer "(\w+)"/g)].map(([, name]) => name)], peers)
    }
  })
}

test('remembers only the last 100 ids that were never answered', async (t) => {
  for (const count of [100, 101]) {
    const [clock, hosts] = [new Clock(), [] as string[]]
    const store = storeAt(clock, 'client').on('undelivered', (missing) => hosts.push(...missing))
    for (let i = 1; i <= count; i += 1) new FakePeer(store.createStream(`id-${i}`)).stop()
    store.counter('calls').increment()
    await close(clock, store)
    t.deepEqual([hosts.length, hosts.at(-1)], [100, `id-${count}`])
  }
})

test('names none of many absent peers when their streams were to send nothing', async (t) => {
  const [clock, warnings] = [new Clock(), warningsIn(t)]
  const store = storeAt(clock, 'server')
  for (let i = 0; i < 101; i += 1) new FakePeer(store.createStream(`id-${i}`, { send: false })).hello(`sensor-${i}`).stop()
  store.counter('private').increment()
  await close(clock, store)
  t.deepEqual(warnings, [])
})

test('asks only the filters of the last 100 peers that have gone, and names the earlier peers', async (t) => {
  for (const count of [100, 101]) {
    const [clock, hosts, asked] = [new Clock(), [] as string[], new Set<string>()]
    const store = storeAt(clock, 'server', { authorize: ({ host }) => ({ read: () => !asked.add(host) }) })
    store.on('undelivered', (missing) => hosts.push(...missing))
    for (let i = 0; i < count; i += 1) new FakePeer(store.createStream(`id-${i}`)).hello(`user-${i}`).stop()
    store.counter('private').increment()
    await close(clock, store)
    t.deepEqual([asked.size, hosts], [100, count === 100 ? [] : ['user-0']])
  }
})

test('closes, and rejects, when the filter of a peer that has gone throws', async (t) => {
  const [clock, warnings] = [new Clock(), warningsIn(t)]
  const read = (): boolean => {
    throw new Error('the user has logged out')
  }
  const store = storeAt(clock, 'server', { authorize: () => ({ read }) })
  new FakePeer(store.createStream('ann')).hello('ann').stop()
  store.counter('calls').increment()
  await close(clock, store)
  t.match(warnings.join(), /"ann".*may be lost/)
})

test('calls the filters of absent peers at most a million times when it closes', slow, async (t) => {
  for (const count of [10_000, 10_001]) {
    const [clock, hosts] = [new Clock(), [] as string[]]
    let calls = 0
    const store = storeAt(clock, 'server', { authorize: () => ({ read: () => (calls += 1) < 0 }) })
    store.on('undelivered', (missing) => hosts.push(...missing))
    for (let i = 0; i < 100; i += 1) new FakePeer(store.createStream(`id-${i}`)).hello(`user-${i}`).stop()
    for (let i = 0; i < count; i += 1) store.counter(`private-${i}`).increment()
    await close(clock, store)
    t.deepEqual([calls, hosts.length], [1e6, count - 10_000])
  }
})

test('advises expected: false for a stream with an id only when a peer has answered on it', async (t) => {
  for (const [options, hasAnswered] of [[{ id: 'a' }, true], [{ id: 'a' }, false], [{ id: 'a', host: 'a' }, false]] as const) {
    const [clock, warnings] = [new Clock(), warningsIn(t)]
    const store = storeAt(clock, 'client')
    const peer = new FakePeer(store.createStream(options))
    if (hasAnswered) peer.hello('a')
    peer.stop()
    store.counter('calls').increment()
    const timeout = store.settled({ timeoutMs: 1 }).then(String, String)
    await close(clock, store)
    t.deepEqual([await timeout, ...warnings].map((text) => text.includes('expected: false')), [hasAnswered, hasAnswered])
  }
})

test('rejects when an expected peer takes no writes', async (t) => {
  const [clock, warnings] = [new Clock(), warningsIn(t)]
  const store = storeAt(clock, 'client')
  join(store.createStream('server'), networked(storeAt(clock, 'server')).createStream({ receive: false }))
  store.counter('calls').increment()
  await close(clock, store)
  t.match(warnings.join(), /"server".*may be lost.*receive: false/)
})

test('rejects for a write after a cut, unless the program closes both ends in one turn', async (t) => {
  for (const isTogether of [true, false]) {
    const [clock, warnings] = [new Clock(), warningsIn(t)]
    const [alpha, beta] = [storeAt(clock, 'alpha'), networked(storeAt(clock, 'beta'))]
    link(alpha, beta)()
    clock.run(1_000)
    alpha.counter('calls').increment()
    for (const store of isTogether ? [alpha, beta] : []) void withLossReported(store.close())
    await close(clock, alpha)
    t.equal(warnings.length, isTogether ? 0 : 1)
  }
})

test('rejects when it closes together with a linked store whose journal lacks the write', async (t) => {
  for (const isWriterFirst of [true, false]) {
    for (const isDelivered of [true, false]) {
      const [clock, warnings] = [new Clock(), warningsIn(t)]
      const journal = new Shelf(new Chance(1)).open(clock)
      const [writer, saver] = [storeAt(clock, 'writer'), storeAt(clock, 'saver', { journal })]
      link(writer, saver)
      clock.run(1_000)
      writer.counter('calls').increment()
      if (isDelivered) clock.run(1)
      for (const store of isWriterFirst ? [writer, saver] : [saver, writer]) void withLossReported(store.close())
      clock.run(8_000)
      await new Promise(setImmediate)
      t.deepEqual([saver.counter('calls').value, warnings.length], isDelivered ? [1, 0] : [0, 1])
    }
  }
})

test('rejects when its peer stops while it closes', async (t) => {
  const [clock, warnings] = [new Clock(), warningsIn(t)]
  const store = storeAt(clock, 'job')
  const server = new FakePeer(store.createStream()).hello('server').say({ a: {}, u: 0 })
  store.counter('calls').increment()
  store.close().catch(() => {})
  clock.run(100)
  server.say({ b: 'close' })
  await close(clock, store)
  t.match(warnings.join(), /"server".*may be lost/)
})

test('rejects at the close of a flood when its stream finds no server', async (t) => {
  const [clock, warnings] = [new Clock(), warningsIn(t)]
  const flood = createFlood({ host: 'client', time: clock, now: clock.date })
  const peer = new FakePeer(flood.createStream())
  flood.append('hello')
  void withLossReported(flood.close())
  peer.stop(refused)
  clock.run(10)
  await new Promise(setImmediate)
  t.match(warnings.join(), /may be lost.*ECONNREFUSED/)
})

const harmless: Record<string, (clock: Clock, store: Store) => void> = {
  'the store has a listener for undelivered': (_, store) => store.on('undelivered', () => {}).counter('calls').increment(),
  'another peer has the writes': (clock, store) => {
    link(store, storeAt(clock, 'other'))
    store.counter('calls').increment()
  },
  'the store has written nothing': () => {}
}

for (const [when, prepare] of Object.entries(harmless)) {
  test(`does not reject at close when ${when}`, async (t) => {
    const [clock, warnings] = [new Clock(), warningsIn(t)]
    const store = storeAt(clock, 'client')
    connectSlowPeer(store)
    prepare(clock, store)
    await close(clock, store)
    t.deepEqual(warnings, [])
  })
}

test('does not reject for a write that has expired, unless it was to end a lasting name', async (t) => {
  for (const wasLasting of [false, true]) {
    const [clock, warnings] = [new Clock(), warningsIn(t)]
    const [store, server] = [storeAt(clock, 'client'), networked(storeAt(clock, 'server'))]
    const cut = link(store, server)
    if (wasLasting) server.counter('tries').increment()
    clock.run(1_000)
    cut()
    store.counter('tries').increment(1, { expire: clock.date() + 1_000 })
    clock.run(2_000)
    await close(clock, store)
    t.equal(warnings.length, Number(wasLasting))
  }
})

test('does not reject at close when a journal has the writes', async (t) => {
  const [clock, warnings] = [new Clock(), warningsIn(t)]
  const store = storeAt(clock, 'client', { journal: await openLevel(new MemoryLevel()) })
  connectSlowPeer(store)
  store.counter('calls').increment()
  await close(clock, store)
  t.deepEqual(warnings, [])
})

test("does not reject at close when only a stranger's stream is open", async (t) => {
  const [clock, warnings] = [new Clock(), warningsIn(t)]
  const store = storeAt(clock, 'server')
  new FakePeer(store.createStream()).hello().stop()
  new FakePeer(store.createStream())
  store.counter('calls').increment()
  await close(clock, store)
  t.deepEqual(warnings, [])
})

test('rejects at the close of a bus only if it has no listener for undelivered', async (t) => {
  const [clock, warnings] = [new Clock(), warningsIn(t)]
  for (const listens of [true, false]) {
    const gossip = createGossip({ host: 'client', time: clock, now: clock.date })
    const bus = createBus({ gossip })
    if (listens) bus.stream.on('undelivered', () => {})
    connectSlowPeer(gossip)
    bus.emit('tick')
    await close(clock, gossip)
    t.equal(warnings.length, listens ? 0 : 1)
  }
})

test('warns at the close of a client only if it has no listener for unsure', async (t) => {
  const [clock, warnings] = [new Clock(), warningsIn(t)]
  class Unanswered extends EventTarget {
    binaryType = ''
    send(): void {}
    close(): void {}
  }
  for (const listens of [true, false]) {
    const client = new Client({ connect: 'ws://server.test', WebSocket: Unanswered as never }, globalThis, clock)
    if (listens) client.on('unsure', () => {})
    client.counter('calls').increment()
    await close(clock, client)
    await new Promise(setImmediate)
    t.equal(warnings.length, listens ? 0 : 1)
  }
})

test('names no peer as undelivered that has confirmed an overwrite, and has left before its marker', async (t) => {
  for (const pauseMs of [0, 5_000]) {
    const clock = new Clock()
    const [store, peer] = [storeAt(clock, 'client'), storeAt(clock, 'server')]
    const undelivered: string[] = []
    store.on('undelivered', (hosts) => undelivered.push(...hosts))
    link(store, peer)
    for (const writer of [peer, store]) {
      writer.register('title').write(writer.host)
      const settled = writer.settled()
      clock.run(100)
      await settled
    }
    void peer.close()
    clock.run(pauseMs)
    await close(clock, store)
    t.deepEqual(undelivered, [])
  }
})

test('shows the caller of close in the stack of its error', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'client')
  connectSlowPeer(store)
  store.counter('calls').increment()
  const stopTheJob = (): Promise<void> => store.close()
  const stack = stopTheJob().catch((error: Error) => error.stack)
  clock.run(8_000)
  t.match(String(await stack), /^GossipError: ERR_UNSENT: "client" has closed[^]*stopTheJob/)
})

test('waits only for closeMs when the write that its peer does not confirm has expired', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'client')
  connectSlowPeer(store)
  store.counter('tries').increment(1, { expire: clock.date() + 100 })
  clock.run(200)
  const closed = store.close().then(() => 'closed')
  clock.run(1_100)
  t.equal(await Promise.race([closed, new Promise(setImmediate)]), 'closed')
})
