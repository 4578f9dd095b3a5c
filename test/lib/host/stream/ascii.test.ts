/**
 * Tests that text beyond ASCII crosses pull-json-doubleline, whose parser splits characters.
 */
import published from 'pull-json-doubleline'
import pull from 'pull-stream'
import test from 'tape'
import { createBus, createGossip, createStore, type Duplex, type Frame, type Store } from '../../../../index.js'
import { memory, type Transport } from '../../../../addons/entries/node.js'
import { doubleline } from '../../../../lib/protocol/wire/codec.js'
import { Clock } from '../../../support/clock.js'
import { listening, memberOf, until } from '../../../support/nodes.js'
import { slow } from '../../../support/slow.js'
import { codeOf, FakePeer, storeAt } from '../../../support/stores.js'

type Codec = { parse(): unknown; stringify(): unknown }
type Through = pull.Through<unknown, unknown>

const codecs = { published, ours: doubleline }

function split(frame: string | Uint8Array, chunkBytes: number): Buffer[] {
  const bytes = Buffer.from(frame)
  const length = Math.ceil(bytes.length / chunkBytes)
  return Array.from({ length }, (_, i) => bytes.subarray(i * chunkBytes).subarray(0, chunkBytes))
}

/** Joins two streams, each with its codec, in chunks of `chunkBytes`. Returns the frames as they were sent. */
function connect(ends: [Store, Codec][], chunkBytes: number): string[] {
  const texts: string[] = []
  const chunksOf = (frame: string | Uint8Array): Buffer[] => {
    texts.push(Buffer.from(frame).toString())
    return split(frame, chunkBytes)
  }
  const [near, far] = ends.map(([store, codec]) => ({ codec, stream: store.createStream() })) as [End, End]
  for (const [from, to] of [[near, far], [far, near]] as const) {
    const bytes = (from.codec.stringify() as Through)(from.stream.source) as pull.Source<string>
    to.stream.sink((to.codec.parse() as Through)(pull(bytes, pull.map(chunksOf), pull.flatten())))
  }
  return texts
}

type End = { codec: Codec; stream: Duplex<Frame, unknown> }

test('carries 20,000 names, values and elements in chunks of 1,448 bytes', slow, (t) => {
  const clock = new Clock()
  const [writer, reader] = [storeAt(clock, 'writer'), storeAt(clock, 'reader')]
  const texts = Array.from({ length: 6_667 }, (_, i) => `größe/価格/🧊${i}`)
  for (const [i, text] of texts.entries()) {
    writer.counter(text).increment(7)
    writer.register(`r${i}`).write({ [text]: text })
    writer.set('all').add(text)
  }
  const contentOf = (store: Store): string =>
    JSON.stringify([
      store.names().length,
      texts.map((text, i) => [store.counter(text).value, store.register(`r${i}`).value]),
      [...store.set('all').value].sort()
    ])
  const written = contentOf(writer)
  connect([[writer, published], [reader, published]], 1_448)
  clock.run(1_000)
  t.equal(reader.names().length, 2 * texts.length + 1)
  t.deepEqual([writer, reader].map((store) => [contentOf(store) === written, store.coherent]), [[true, true], [true, true]])
  t.end()
})

for (const [name, codec] of Object.entries(codecs)) {
  test(`carries host names, keys and events byte by byte when the peer's codec is ${name}`, (t) => {
    const clock = new Clock()
    const hosts = ['köln', '東京'].map((host) => {
      const gossip = createGossip({ host, net: 'nät', key: 'k'.repeat(32), time: clock, now: clock.date })
      const [store, bus, heard] = [createStore({ gossip }), createBus({ gossip }), [] as unknown[]]
      bus.on('grüße', (text) => heard.push(text))
      store.register(host).write({ 'clé': 1 })
      return { store, bus, heard }
    })
    connect(hosts.map(({ store }, i) => [store, i === 0 ? published : codec]), 1)
    clock.run(100)
    for (const { bus } of hosts) bus.emit('grüße', '🧊\ufffd')
    clock.run(100)
    for (const [i, { store, heard }] of hosts.entries()) {
      const other = i === 0 ? '東京' : 'köln'
      t.deepEqual([store.peers()[0]?.host, store.register(other).value, heard.at(-1)], [other, { 'clé': 1 }, '🧊\ufffd'])
      t.equal(heard.length, hosts[0]?.heard.length)
    }
    t.end()
  })
}

test('carries the packets of nodes in chunks of 1,448 bytes when the peer asks for ASCII', async (t) => {
  // A node always uses our codec. This stage stands for a peer that parses with the published one.
  const reparsed = (read: unknown) =>
    pull(
      pull(read as pull.Source<Uint8Array>, pull.map((bytes) => split(bytes, 1_448)), pull.flatten()),
      published.parse() as Through,
      pull.map((frame) => ('v' in (frame as object) ? { ...frame as object, ascii: true } : frame)),
      doubleline.stringify() as Through
    ) as never
  const network = memory()
  const foreign: Transport = {
    ...network,
    async connect(uri, signal) {
      const connection = await network.connect(uri, signal)
      return { ...connection, source: reparsed(connection.source), sink: (read) => connection.sink(reparsed(read)) }
    }
  }
  const [a, b] = [memberOf(t, foreign, 'a'), memberOf(t, network, 'b')]
  await listening(a, b)
  a.connect('memory://b')
  await a.ready()
  const packets = Array.from({ length: 20 }, (_, i) => ({ [`größe${i}`]: '価格🧊'.repeat(500 + i) }))
  const heard: unknown[] = []
  b.on('message', (host, packet) => b.send(host, packet))
  a.on('message', (_host, packet) => heard.push(packet))
  for (const packet of packets) a.send('b', packet)
  await until('all came back', () => heard.length === packets.length)
  t.ok(JSON.stringify(heard) === JSON.stringify(packets), 'the text is unchanged')
})

test("packs no frame that is ASCII, and none that this package's codec reads", (t) => {
  const packedOf = (name: string, codec: Codec): number => {
    const clock = new Clock()
    const [writer, reader] = [storeAt(clock, 'writer'), storeAt(clock, 'reader')]
    writer.counter(name).increment()
    const texts = connect([[writer, published], [reader, codec]], 1_448)
    clock.run(100)
    t.equal(reader.counter(name).value, 1)
    return texts.filter((text) => /"ascii": ?"/.test(text)).length
  }
  t.deepEqual([packedOf('size', published), packedOf('größe', doubleline), packedOf('größe', published)], [0, 0, 1])
  t.end()
})

test('ends the session when a packed frame is invalid, or too deep', (t) => {
  const endOf = (ascii: unknown): string => {
    let code = ''
    const store = storeAt(new Clock(), 'α', { limits: { frameDepthMax: 100 } })
    new FakePeer(store.createStream({ onEnd: (error) => code = codeOf(error) })).hello().say({ ascii })
    return code
  }
  const nested = (levels: number): string => btoa(`{"z":${'['.repeat(levels - 1)}${']'.repeat(levels - 1)}}`)
  t.deepEqual([1, '*', btoa('{'), btoa('"\xff"'), btoa('1')].map(endOf), Array(5).fill('ERR_FRAME'))
  t.deepEqual([nested(100), nested(101)].map(endOf), ['', 'ERR_SIZE'])
  t.end()
})
