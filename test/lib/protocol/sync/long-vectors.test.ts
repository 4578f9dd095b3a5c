/**
 * Tests what a long version vector may cost: at a stranger's symbols, at a newcomer, and while idle.
 */
import test from 'tape'
import { hashesOf, peel, symbolsOf } from '../../../../lib/protocol/sync/vectors/sketch-symbols.js'
import type { Message } from '../../../sim/link.js'
import { crowdedPair, crowdFrames, keysIn } from '../../../sim/sketch-stories.js'
import { hello, made, World } from '../../../sim/world.js'
import { slow } from '../../../support/slow.js'

const sumsIn = (messages: Message[]): string[] => messages.flatMap(({ sums }) => (typeof sums === 'string' ? [sums] : []))

/** Answers all symbols with made-up ones, and with the host's own tally, which makes the most rounds. */
function roundsOf(writers: number, limits = {}): { rounds: string[][]; stated: number } {
  const world = new World({ hosts: { audit: false, limits } })
  const host = world.host('a')
  world.visit(host, ...crowdFrames(writers))
  const probe = world.probe(host).say(hello('c', 'other', { f: ['sketch'] }))
  let heard = probe.hear()
  const tally = heard[1]?.['tally']
  const rounds: string[][] = []
  while (sumsIn(heard).length > 0) {
    rounds.push(sumsIn(heard))
    heard = probe.say(...sumsIn(heard).map(({ length }) => ({ a: {}, sums: 'B'.repeat(length), tally }))).hear()
  }
  return { rounds, stated: keysIn(heard).length }
}

test('doubles its symbols, and sends no more of them than it has writers, when a stranger makes symbols up', (t) => {
  const [below, at] = [127, 128].map((writers) => {
    const { rounds, stated } = roundsOf(writers)
    return [rounds.map((pieces) => pieces.join('').length / 16), stated]
  })
  t.deepEqual([below, at], [[[8, 8, 16, 32], 127], [[8, 8, 16, 32, 64], 128]])
  t.end()
})

test('sends no more symbols in a message than fit into batchBytes, and 512 at most', slow, (t) => {
  const runs = [roundsOf(300, { batchBytes: 768 }), roundsOf(300, { batchBytes: 767 }), roundsOf(2_048)]
  t.deepEqual(runs.map(({ rounds }) => Math.max(...rounds.flat().map(({ length }) => length / 16))), [48, 47, 512])
  t.end()
})

test('stops decoding when made-up symbols yield the same hash again and again', (t) => {
  const symbols = symbolsOf(hashesOf(['a~1 1\n'], 'A'.repeat(22)), 64)
  t.equal(peel(symbols, new Uint8Array(symbols.length))?.length, 1)
  t.equal(peel(symbols.fill(0, 12), new Uint8Array(symbols.length)), null)
  t.end()
})

test('sends its whole vector when the peer offers no sketch, or only unknown features', (t) => {
  const { world, a } = crowdedPair()
  for (const f of [[], ['parts7'], ['sketch2']]) {
    const heard = world.probe(a).say(hello('c', 'other', { f })).hear()
    t.deepEqual([sumsIn(heard), keysIn(heard).length], [[], 300])
  }
  t.end()
})

test("acknowledges by the peer's number only when the peer offers sketches, and the entry has no news", (t) => {
  const keys = [['sketch'], []].map((f) => {
    const world = new World({ hosts: { audit: false } })
    const host = world.host('a')
    const probe = world.probe(host, { send: false }).say(hello('c', 'other', { f }), { a: {} })
    probe.hear()
    probe.say(made([7, 'w~1'], [1], ['x']))
    world.run(1_000)
    const first = probe.hear()
    // By now the peer may have forgotten the author, and would ignore its number.
    world.visit(host, hello('visitor'), made([1, 'w~1'], [2], ['y']))
    world.run(1_000)
    return keysIn([...first, ...probe.hear()])
  })
  t.deepEqual(keys, [['-7', '2~w~1'], ['2~w~1', '2']])
  t.end()
})

test('visits no writer at a ping when the connection is idle', (t) => {
  const { world, a, b } = crowdedPair()
  a.increment('y')
  const { log } = world.link(a, b).left.replica
  world.run(20_000)
  let visits = 0
  for (const author of log.everyAuthor()) {
    const { series } = author
    const get = (): typeof series => {
      visits += 1
      return series
    }
    if (author.host !== 'a') Object.defineProperty(author, 'series', { get })
  }
  world.run(60_000)
  t.equal(visits, 0)
  t.end()
})
