/**
 * Tests that nodes send stored values without parsing them, and that users see ordinary frames.
 */
import { isDeepStrictEqual } from 'node:util'
import test, { type Test } from 'tape'
import { expiringRegister } from '../../../addons/entries/kinds.js'
import { memory, type GossipNode, type NodeOptions } from '../../../addons/entries/node.js'
import { listening, nodeOf, until } from '../../support/nodes.js'
import { FakePeer } from '../../support/stores.js'

const mark = 'a marked value'
const value = { mark, texts: ['é😀', '"\\\n\n', '\ud800'], list: [1.5, null, { '': true }] }

/** Three nodes in a line. They do not audit, because an audit parses values to hash them. */
async function lineOf(t: Test, options: Partial<NodeOptions> = {}): Promise<[writer: GossipNode, reader: GossipNode]> {
  const shared = { transports: { memory: memory() }, kinds: [expiringRegister], audit: false }
  await listening(nodeOf(t, 'relay', { ...shared, listen: 'memory://relay' }))
  const writer = nodeOf(t, 'writer', { ...shared, connect: 'memory://relay', ...options })
  const reader = nodeOf(t, 'reader', { ...shared, connect: 'memory://relay' })
  await Promise.all([writer.ready(), reader.ready()])
  return [writer, reader]
}

/** Writes values of three kinds in one turn, and waits until the reader holds them. */
async function writeAll({ store }: GossipNode, reader: GossipNode, written = value): Promise<void> {
  const { cells } = reader.store.statistics()
  store.counter(`counter ${cells}`).increment()
  store.register(`first ${cells}`).write(written)
  store.register(`second ${cells}`).write(written, { expire: Date.now() + 600_000 })
  store.use(expiringRegister, `third ${cells}`).write(written, { ttlMs: 600_000 })
  await until('the reader holds all', () => reader.store.statistics().cells === cells + 4)
}

test('stringifies a value once at each host, and parses it once at each receiver', async (t) => {
  const [writer, reader] = await lineOf(t)
  const { parse, stringify } = JSON
  const counts = { parsed: 0, stringified: 0 }
  const marksIn = (text: string | undefined): number => (text ?? '').split(mark).length - 1
  t.teardown(() => Object.assign(JSON, { parse, stringify }))
  JSON.parse = (text): unknown => {
    counts.parsed += marksIn(text)
    return parse(text)
  }
  JSON.stringify = (given: unknown): string => {
    counts.stringified += marksIn(stringify(given))
    return stringify(given)
  }
  await writeAll(writer, reader)
  t.deepEqual(counts, { parsed: 3 * 2, stringified: 3 * 3 })
  const { store } = reader
  const read = [store.register('first 0').value, store.register('second 0').value, store.use(expiringRegister, 'third 0').value]
  t.deepEqual(read, [value, value, value])
  t.end()
})

test('gives plain frames to debug', async (t) => {
  const frames: unknown[] = []
  const [writer, reader] = await lineOf(t, { debug: (...args) => void frames.push(args.at(-1)) })
  await writeAll(writer, reader)
  checkPlain(t, frames)
  t.end()
})

test('gives plain frames to a stream when a link of the node sends the same changes', async (t) => {
  const [writer, reader] = await lineOf(t)
  const peer = new FakePeer(writer.store.createStream()).hello().say({ a: {}, u: 0, y: true })
  for (const count of [3, 6]) {
    // A frame with a lone surrogate would be packed for this peer, which may use a binary codec.
    await writeAll(writer, reader, { ...value, texts: value.texts.slice(0, 2) })
    await until('the peer has heard all', () => JSON.stringify(peer.heard).split(mark).length > count)
  }
  checkPlain(t, peer.heard)
  peer.stop()
  t.end()
})

function checkPlain(t: Test, frames: readonly unknown[]): void {
  const marked = frames.filter((frame) => JSON.stringify(frame).includes(mark))
  t.ok(marked.length > 0)
  t.deepEqual(marked.filter((frame) => !isDeepStrictEqual(frame, JSON.parse(JSON.stringify(frame)))), [])
}
