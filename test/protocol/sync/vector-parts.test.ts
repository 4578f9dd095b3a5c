/**
 * Tests how two hosts compare a long version vector in parts.
 */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import test from 'tape'
import { createStore as createPageStore } from '../../../lib/entries/browser.js'
import { Club } from '../../private/groups.js'
import type { Message } from '../../sim/link.js'
import { crowd, crowdedPair, crowdFrames, keysIn, partsStories } from '../../sim/parts-stories.js'
import { hello, made, World } from '../../sim/world.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { FakePeer, join, storeAt } from '../../support/stores.js'

for (const [name, story] of Object.entries(partsStories)) {
  test(name, (t) => {
    t.doesNotThrow(() => story())
    t.end()
  })
}

/** The part of an author, as the protocol page describes it. */
function partOf(id: string, parts: number): number {
  let h = id.length
  for (let i = 0; i < id.length; i += 2) {
    const isPair = i + 1 < id.length
    h = Math.imul(h ^ (id.charCodeAt(i) | (isPair ? id.charCodeAt(i + 1) << 16 : 0)), 0x9e3779b1)
    if (isPair) h ^= h >>> 15
  }
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b)
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35)
  return ((h ^ (h >>> 16)) >>> 0) % parts
}

/** The sums of a vector's entries, as the protocol page describes them. */
function sumsOf(entries: string[], hellos: Message[], parts: number): string {
  const hash = (lines: string[]): string => {
    const sorted = lines.map((line) => Buffer.from(`${line}\n`)).sort((a, b) => a.compare(b))
    return createHash('sha256').update(Buffer.concat(sorted)).digest('base64')
  }
  const salt = hash(hellos.map(({ x, nonce = '' }) => `${x as string} ${nonce as string}`)).slice(0, 22)
  return Array.from({ length: parts }, (_, i) => {
    return hash([salt, ...entries.filter((entry) => partOf(entry.split(' ')[0] ?? '', parts) === i)]).slice(0, 12)
  }).join('')
}

const crowdEntries = (count: number): string[] => Array.from({ length: count }, (_, i) => `writer-${i}~1 1`)

function offerOf(writers: number, batchBytes = 65_536): unknown {
  const world = new World({ hosts: { audit: false, limits: { batchBytes } } })
  const host = world.host('a')
  world.visit(host, ...crowdFrames(writers))
  return world.probe(host).hear()[0]?.['f']
}

test("offers parts from 256 authors on, of which the host's own is one", (t) => {
  t.deepEqual([254, 255, 510, 511].map((writers) => offerOf(writers)), [undefined, ['parts7'], ['parts7'], ['parts8']])
  t.end()
})

test('offers no more parts than fit into a frame, and 4,096 at most', slow, (t) => {
  t.deepEqual([offerOf(300, 768), offerOf(300, 767), offerOf(17_000, 200_000)], [['parts6'], ['parts5'], ['parts12']])
  t.end()
})

test('sends the sums of the lower offer, and the whole vector when the peer makes no valid offer', (t) => {
  const { world, a } = crowdedPair()
  const answers = [['parts0'], ['parts3'], ['parts12'], ['parts5', 'parts2'], ['parts13'], ['parts03'], []].map((f) => {
    const heard = world.probe(a).say(hello('c', 'other', { f })).hear()
    return [(heard[1]?.['sums'] as string | undefined)?.length, keysIn(heard).length]
  })
  const whole = [undefined, 300]
  t.deepEqual(answers, [[12, 0], [96, 0], [1_536, 0], [48, 0], whole, whole, whole])
  t.end()
})

test('computes the sums as the protocol page describes them, also with ranges and nonces', (t) => {
  let nonces = 0
  const lock = { keys: [new Uint8Array(16)], nonce: () => String(nonces += 1).padStart(32, '0') }
  const world = new World({ hosts: { lock } })
  const [a, b] = [world.host('a'), world.host('b')]
  const visit = (name: string, peer: typeof a): void => {
    const writer = world.host(name)
    writer.increment('x')
    const link = world.link(writer, peer)
    world.run(1)
    link.cut()
  }
  const names = Array.from({ length: 260 }, (_, i) => `é${i}`)
  for (const name of names) visit(name, a)
  const first = world.link(a, b)
  world.run(200)
  first.cut()
  b.increment('x')
  const link = world.link(a, b)
  world.run(200)
  const hellos = link.messages().filter((message) => 'v' in message)
  t.equal(link.messages(a).find(({ sums }) => sums)?.['sums'], sumsOf(names.map((name) => `${name}~1 1`), hellos, 128))

  const plain = crowdedPair()
  const seqs = Array.from({ length: 40 }, (_, i) => 3 + 2 * i)
  plain.world.visit(plain.a, hello('visitor'), made([1, 'writer-0~1'], seqs, seqs.map(String)))
  const theirs = hello('c', 'other', { f: ['parts2'] }) as Message
  const [ours = {}, have] = plain.world.probe(plain.a).say(theirs).hear()
  const entries = [`writer-0~1 1${seqs.map((seq) => ` ${seq}-${seq}`).join('')}`, ...crowdEntries(300).slice(1)]
  t.deepEqual(have, { a: {}, o: true, sums: sumsOf(entries, [ours, theirs], 4) })
  t.end()
})

test('has the right sums in the example of the protocol page', (t) => {
  const page = readFileSync(new URL('../../../docs/spec/protocol.md', import.meta.url), 'utf8')
  const sums = sumsOf(['α~1 2', 'β~2 3 5-6 9-9'], [{ x: 'YkeAkC4iLHmncJhAyLB8Yt' }, { x: '- 1' }], 2)
  t.ok(page.includes(`\`${sums}\``), sums)
  t.end()
})

test('answers with the golden frames when a peer sends its golden frames', (t) => {
  const text = readFileSync(new URL('../../golden/parts.ndjson', import.meta.url), 'utf8')
  const golden = text.trim().split('\n').map((line) => JSON.parse(line) as { from: string; text: string })
  const messagesOf = (host: string): Message[] => {
    return golden.filter(({ from }) => from === host).flatMap((line) => [JSON.parse(line.text) as Message].flat())
  }
  const { world, b } = crowdedPair()
  const probe = world.probe(b)
  const heard = [...probe.hear(), ...messagesOf('a').flatMap((message) => probe.say(message).hear())]
  const opening = (messages: Message[]): Message[] => messages.filter((message) => 'a' in message).slice(0, 2)
  t.deepEqual(opening(heard), opening(messagesOf('b')))
  t.deepEqual([b.read('y'), probe.session.synced, probe.session.peer?.lag, b.ends], [1, true, 0, [null]])
  t.end()
})

test('sends the differing parts in several messages when most writers have written', slow, (t) => {
  const { world, a, b } = crowdedPair(1_000)
  world.visit(a, hello('visitor'), ...Array.from({ length: 600 }, (_, i) => made([i, `writer-${i}~1`], [2], ['y'])))
  const link = world.link(a, b, { latencyMs: 10 })
  world.run(500)
  t.deepEqual([b.read('y'), link.changes(), link.left.synced, link.right.synced, link.left.peer?.lag], [600, 600, true, true, 0])
  t.end()
})

test('ends only the session of a peer whose sums are malformed, missing, repeated or not agreed on', (t) => {
  const { world, a, b } = crowdedPair()
  const link = world.link(a, b)
  const sums = 'A'.repeat(48)
  const have = (given: unknown): object => ({ a: {}, o: true, sums: given })
  const invalid = [null, 7, [sums], '', sums.slice(1), `${sums}A`, sums.repeat(2), `é${sums.slice(1)}`, undefined]
  const sessions: [features: string[], ...frames: object[]][] = [
    ...invalid.map((given): [string[], object] => [['parts2'], have(given)]),
    [['parts2'], have(sums), have(sums)],
    [[], have(sums)],
    [[], have('')]
  ]
  for (const [f, ...frames] of sessions) {
    const probe = world.probe(a).say(hello('c', 'other', { f }))
    probe.hear()
    t.deepEqual(probe.say(...frames).hear(), [{ b: 'frame' }], JSON.stringify(frames))
  }
  a.increment('y')
  world.run(200)
  t.deepEqual([b.read('y'), link.left.state], [1, 'open'])
  t.end()
})

test('sends its whole vector, and takes nothing as acknowledged, when a peer makes its sums up', (t) => {
  const { world, a } = crowdedPair()
  const probe = world.probe(a).say(hello('c', 'other', { f: ['parts2'] }))
  probe.hear()
  const heard = probe.say({ a: {}, o: true, sums: 'A'.repeat(48) }).hear()
  t.deepEqual([keysIn(heard).length, probe.session.peer?.lag], [300, 300])
  t.end()
})

test('loses no change when a peer echoes the sums, and claims what it does not hold', (t) => {
  const { world, a, b } = crowdedPair()
  b.increment('y')
  const liar = world.probe(a).say(hello('c', 'other', { f: ['parts7'] }))
  liar.say(liar.hear()[1], { a: { [b.id]: 1 }, y: true }).hear()
  world.link(a, b)
  world.run(200)
  t.equal(a.read('y'), 1)
  t.end()
})

test('makes no offer when the host is a member of a private group', slow, async (t) => {
  const club = await Club.open()
  const [ann, pub] = [club.member('ann'), club.pub()]
  for (let i = 0; i < 256; i += 1) {
    const member = club.member(`member-${i}`)
    member.register(`name/${i}`).write(i)
    const stream = member.createStream({ receive: false })
    join(stream, pub.createStream({ expected: false }))
    club.clock.run(20)
    stream.source(true, () => {})
  }
  club.visit(ann, pub)
  ann.counter('y').increment()
  const { sent, received, errors } = club.visit(ann, pub)
  t.deepEqual([sent, received].map(([first]) => first?.includes('"parts7"')), [false, true])
  t.deepEqual([ann.register('name/255').value, received.join().includes('"sums"'), errors], [255, false, [null]])
})

test("sends a digest and sums when the store is a page's, without a journal", (t) => {
  const clock = new Clock()
  const stores = [storeAt(clock, 'a'), createPageStore({ host: 'b', time: clock, now: clock.date })]
  const [server, page] = stores.map((store) => {
    const peer = new FakePeer(crowd(clock, store).createStream()).hello('c', { f: ['parts7'] })
    clock.run(10)
    return peer.heard.map((frame) => ('v' in frame ? frame.x : frame))
  })
  t.deepEqual([page, page?.length], [server, 2])
  t.end()
})

test('brings one write in 28 kB, and in 5 seconds at 32 kbit/s, when the hosts have 3,000 writers', slow, (t) => {
  const { world, a, b } = crowdedPair(3_000)
  a.increment('y')
  const link = world.link(a, b, { latencyMs: 50, bytesPerMs: 4 })
  world.run(5_000)
  t.equal(b.read('y'), 1)
  t.ok(link.bytes() <= 28_000, `${link.bytes()} bytes`)
  t.end()
})
