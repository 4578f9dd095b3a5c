/**
 * Tests that a confirmed read waits for the requested number of peers, and no more.
 */
import test, { type Test } from 'tape'
import { Network } from '../../../../addons/entries/sim.js'
import { warningsIn } from '../../../support/warnings.js'

/** A host with two peers, the second of which no longer answers; and whether a promise is kept within so much virtual time. */
function scene(t: Test): { network: Network; within: (ms: number, promise: Promise<unknown>) => Promise<unknown> } {
  const network = new Network({ links: { latencyMs: 5 } })
  for (const name of ['a', 'b', 'c']) network.add(name)
  network.link('a', 'b')
  const stalled = network.link('a', 'c')
  network.host('a').store.counter('calls').increment(5)
  network.run(1_000)
  t.equal(network.host('c').store.counter('calls').value, 5)
  stalled.silence(true, true)
  return {
    network,
    within: async (ms, promise) => {
      const state: { value: unknown } = { value: 'not yet' }
      void promise.then((value) => {
        state.value = value
      })
      for (let left = ms; left > 0 && state.value === 'not yet'; left -= 10) {
        network.run(10)
        await new Promise(setImmediate)
      }
      return state.value
    }
  }
}

test('resolves a read with peers: 1 when the first peer confirms', async (t) => {
  const { network, within } = scene(t)
  const calls = network.host('a').store.counter('calls')
  t.deepEqual(await within(100, calls.read({ peers: 1 })), { coherent: true, value: 5, confirmed: ['b'] })
  t.equal(await within(500, calls.read({ peers: 2 })), 'not yet', 'by two it waits')
})

test('asks a peer again when it gets the newest change late, while another peer does not answer', async (t) => {
  const { network, within } = scene(t)
  const calls = network.host('a').store.counter('calls')
  const reading = calls.read({ peers: 1 })
  calls.increment()
  t.deepEqual(await within(300, reading), { coherent: true, value: 6, confirmed: ['b'] })
})

test('warns once if reads need more peers than are connected', async (t) => {
  const [{ network }, warnings] = [scene(t), warningsIn(t)]
  for (const name of ['calls', 'visits']) void network.host('a').store.counter(name).read({ peers: 3 })
  network.run(25_000)
  await new Promise(setImmediate)
  t.equal(warnings.length, 1)
  t.match(warnings.join(), /read\(\{ peers \}\) of "a" is still waiting/)
})

test('warns when a read loses a peer that it needs only after a long wait', (t) => {
  const [{ network }, warnings] = [scene(t), warningsIn(t)]
  void network.host('a').store.counter('calls').read({ peers: 2 })
  network.run(25_000)
  t.equal(warnings.length, 0, 'the silent peer may only be slow')
  network.run(90_000)
  t.equal(warnings.length, 1)
  t.end()
})

test('asks a peer that connects while a read waits', async (t) => {
  const { network, within } = scene(t)
  const reading = network.host('a').store.counter('calls').read({ peers: 2 })
  t.equal(await within(300, reading), 'not yet')
  network.add('d')
  network.link('a', 'd')
  t.deepEqual(await within(1_000, reading), { coherent: true, value: 5, confirmed: ['b', 'd'] })
})
