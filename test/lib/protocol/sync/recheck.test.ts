/**
 * Tests acknowledgements after a false claim has made a host forget an author's vector entries.
 */
import test from 'tape'
import { link, type Frame, type Store } from '../../../../index.js'
import { Process } from '../../../addons/rooms/world/process.js'
import { Wire, type WireEnd } from '../../../addons/rooms/world/wire.js'
import { Clock, doneIn } from '../../../support/clock.js'
import { FakePeer, storeAt, storesAt } from '../../../support/stores.js'

/** A message with changes of ann's earlier life. Each has its own counter. */
function changes(...seqs: number[]): object {
  const q = seqs.map((seq, i) => seq - (seqs[i - 1] ?? 0))
  return { s: [1, 'ann~old'], k: 'counter', q, n: seqs.map((seq) => `n${seq}`), c: seqs.map(() => 1) }
}

/** Gives a host the changes 3 and 5 with a claim of all five. Returns a function that disproves the claim. */
function mislead(store: Store): (seq: number) => void {
  const hand = new FakePeer(store.createStream()).hello().say({ a: {} }).say(changes(3, 5)).say({ a: { 1: 5 }, u: 2, y: true })
  return (seq) => void hand.say(changes(seq)).say({ b: 'close' })
}

function messagesOf({ heard }: FakePeer): object[] {
  return heard.flatMap((frame: Frame): object[] => [frame].flat())
}

test('is settled when it has itself forgotten what a peer holds of its earlier life', async (t) => {
  const clock = new Clock()
  const [ann, pub] = [storeAt(clock, 'ann', { audit: false }), storeAt(clock, 'pub', { audit: false })]
  new FakePeer(pub.createStream()).hello().say({ a: {} }).say(changes(2, 3, 5)).say({ a: { 1: 5 }, u: 3, y: true })
  const disprove = mislead(ann)
  clock.run(100)
  link(ann, pub)
  clock.run(1_000)
  disprove(2)
  clock.run(1_000)
  t.equal(ann.statistics().misled, 1)
  t.ok(await doneIn(clock, 100, ann.settled()))
  t.deepEqual(ann.peers().map(({ lag }) => lag), [0])
})

test('is settled after a false claim of a peer whose fast clock has dropped one of its writes', async (t) => {
  const clock = new Clock()
  const fast = storeAt(clock, 'fast', { now: () => clock.date() + 7_200_000 })
  const [old, bob] = storesAt(clock, 'ann', 'bob')
  old.counter('offer').increment(1, { expire: clock.date() + 2_000 })
  old.counter('calls').increment()
  for (const peer of [fast, bob]) link(old, peer)
  clock.run(1_000)
  void old.close()
  clock.run(2_000)

  // The claim of `fast` arrives first, and covers the offer. Then bob brings the offer.
  const ann = storeAt(clock, 'ann')
  const endOf = (store: Store): WireEnd => ({ name: store.host, process: new Process(clock), stream: store.createStream() })
  const wires = [fast, bob].map((peer, i) => new Wire(clock, endOf(ann), endOf(peer), { latencyMs: 10 + 5 * i }))
  clock.run(1_000)
  t.equal(ann.statistics().misled, 1)
  t.ok(await doneIn(clock, 100, ann.settled()))
  t.deepEqual([ann.peers().map(({ lag }) => lag), wires.map(({ isUp }) => isUp)], [[0, 0], [true, true]])
})

for (const seq of [1, 2]) {
  test(`is not settled by the acknowledgement of change ${seq} alone, when its vector has forgotten the others`, async (t) => {
    const clock = new Clock()
    const ann = storeAt(clock, 'ann', { audit: false })
    const disprove = mislead(ann)
    const pub = new FakePeer(ann.createStream()).hello('pub').say({ a: {}, y: true })
    clock.run(100)
    disprove(seq)
    clock.run(100)
    const confirmed = ann.settled()
    pub.say({ a: { '1~ann~old': 0 }, d: { '1~ann~old': [[seq, seq]] } })
    t.notOk(await doneIn(clock, 100, confirmed))
    pub.say({ a: { 1: 5 } })
    t.ok(await doneIn(clock, 100, confirmed))
  })
}

test('claims again when a peer that sends no changes has distrusted its claim', (t) => {
  const clock = new Clock()
  const [ann, pub] = [storeAt(clock, 'ann', { audit: false }), storeAt(clock, 'pub', { audit: false })]
  mislead(ann)
  const hand = new FakePeer(pub.createStream()).hello().say({ a: {} })
  const [ours, theirs] = [ann.createStream(), pub.createStream({ send: false })]
  ours.sink(theirs.source)
  theirs.sink(ours.source)
  clock.run(10)
  hand.say(changes(2))
  clock.run(1_000)
  const lag = (): number | undefined => ann.peers().find(({ host }) => host === 'pub')?.lag
  t.deepEqual([pub.statistics().misled, lag()], [1, 4])
  clock.run(30_000)
  t.equal(lag(), 0)
  t.end()
})

test('sends a change only twice more, and is not settled, when a peer answers but never acknowledges it', async (t) => {
  const clock = new Clock()
  const ann = storeAt(clock, 'ann', { audit: false })
  for (const name of ['first', 'second']) ann.counter(name).increment()
  const pub = new FakePeer(ann.createStream()).hello('pub').say({ a: { [`1~${ann.core.replica.own.id}`]: 1 }, y: true })
  const confirmed = ann.settled()
  for (let ms = 0, read = 0; ms < 60_000; ms += 100) {
    clock.run(100)
    for (const message of messagesOf(pub).slice(read)) {
      read += 1
      if ('t' in message) pub.say({ t: [ms + 1, (message.t as number[])[0], 0] }).say({ a: {}, y: true })
    }
  }
  t.equal(messagesOf(pub).filter((message) => 'c' in message).length, 3)
  t.notOk(await doneIn(clock, 0, confirmed))
})
