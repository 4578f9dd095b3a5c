/**
 * Tests which events and gaps each bus of a host receives, when a later bus joins the first.
 */
import test from 'tape'
import { createBus, createGossip, link, type BusOptions, type Json } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'

/** Links two hosts with a bus each. The first has emitted 1, 2 and 3. */
function afterThreeEvents(options: Pick<BusOptions, 'bufferMax'> = {}) {
  const clock = new Clock()
  const hostOf = (host: string) => createGossip({ host, time: clock, now: clock.date })
  const [a, b] = [hostOf('a'), hostOf('b')]
  const emitter = createBus({ gossip: a, ...options })
  const join = (replay: boolean): Json[] => {
    const heard: Json[] = []
    const bus = createBus({ gossip: b, replay, ...options }).on('n', (n) => heard.push(n))
    bus.stream.on('gap', ({ from, to }) => heard.push(`gap ${from}-${to}`))
    return heard
  }
  const emit = (...numbers: number[]): void => {
    for (const n of numbers) {
      emitter.emit('n', n)
      clock.run(1_000)
    }
  }
  const first = join(false)
  link(a, b)
  clock.run(100)
  emit(1, 2, 3)
  return { first, join, emit }
}

test('replays earlier events once, before new ones and without a gap, when all are held', (t) => {
  const { first, join, emit } = afterThreeEvents()
  const [replayed, fresh] = [join(true), join(false)]
  emit(4)
  t.deepEqual([first, replayed, fresh], [[1, 2, 3, 4], [1, 2, 3, 4], [4]])
  t.end()
})

test('reports exactly the dropped events as a gap when it replays', (t) => {
  const { join, emit } = afterThreeEvents({ bufferMax: 2 })
  const replayed = join(true)
  emit(4)
  t.deepEqual(replayed, ['gap 1-1', 2, 3, 4])
  t.end()
})
