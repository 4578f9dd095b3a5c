/**
 * Tests each limit of dialling and accepting at its value and one above.
 */
import { GossipError, type GossipErrorCode } from '../../../lib/base/errors.js'
import { Record as Recorded } from './record.js'
import { edge } from '../../support/limits.js'

edge('inboundMax', 'so many links that others dialled are accepted; one more is refused, until one is gone', (t) => {
  const node = new Recorded('b', { inboundMax: 2 })
  const [first] = [node.accept(), node.accept()]
  t.equal(node.dial.accept(null, 0), 'inboundMax')
  node.end(first, 1)
  node.accept()
  t.equal(node.dial.accept(null, 0), 'inboundMax')
})

edge('inboundAddressMax', 'so many are accepted from one address; one more is refused, one from another is not', (t) => {
  const node = new Recorded('b', { inboundAddressMax: 1 })
  const first = node.accept('10.0.0.1')
  t.equal(node.dial.accept('10.0.0.1', 0), 'inboundAddressMax')
  node.accept('10.0.0.2')
  node.meet(first, 'a', 1)
  t.equal(node.dial.accept('10.0.0.1', 0), 'inboundAddressMax', 'a hello makes no room')
  node.end(first, 2)
  node.accept('10.0.0.1')
})

edge('pendingMax', 'so many are accepted of whom nothing was heard; one more is refused, until one said hello', (t) => {
  const node = new Recorded('b', { pendingMax: 1 })
  const first = node.accept()
  t.equal(node.dial.accept(null, 0), 'pendingMax')
  node.meet(first, 'a', 1)
  const second = node.accept()
  t.equal(node.dial.accept(null, 0), 'pendingMax')
  node.end(first, 2)
  t.equal(node.dial.accept(null, 0), 'pendingMax', 'one that had said hello makes no room')
  node.end(second, 3)
  node.accept()
})

edge(
  'pendingAddressMax',
  'so many of these are accepted from one address; one more is refused, one from another is not, until one said hello',
  (t) => {
    const node = new Recorded('b', { pendingAddressMax: 1 })
    const first = node.accept('10.0.0.1')
    t.equal(node.dial.accept('10.0.0.1', 0), 'pendingAddressMax')
    node.accept('10.0.0.2')
    node.meet(first, 'a', 1)
    const second = node.accept('10.0.0.1')
    t.equal(node.dial.accept('10.0.0.1', 0), 'pendingAddressMax')
    node.end(second, 2)
    node.accept('10.0.0.1')
  }
)

/** A session from an address ends by a code. */
function fault(node: Recorded, address: string, now: number, code: GossipErrorCode = 'ERR_FRAME'): void {
  node.end(node.accept(address, now), now, { error: new GossipError(code, 'a fault') })
}

edge(
  'faultsMax',
  'so many sessions from one address may end by a fault of the peer; after one more none is accepted from there',
  (t) => {
    const node = new Recorded('b', { faultsMax: 2, shunMs: 1_000 })
    for (let i = 0; i < 5; i += 1) fault(node, '10.0.0.1', 0, 'ERR_RESET')
    for (let i = 0; i < 2; i += 1) fault(node, '10.0.0.1', 0)
    node.end(node.accept('10.0.0.1', 0), 0)
    fault(node, '10.0.0.1', 0)
    t.equal(node.dial.accept('10.0.0.1', 1), 'faultsMax')
    node.accept('10.0.0.2', 1)
    const slow = new Recorded('b', { faultsMax: 2, shunMs: 1_000 })
    for (let i = 0; i < 9; i += 1) fault(slow, '10.0.0.1', i * 500)
    slow.accept('10.0.0.1', 4_500)
  }
)

edge('shunMs', 'an address is shunned for so long after the last fault, and no longer; a link that it has goes on', (t) => {
  const node = new Recorded('b', { faultsMax: 1, shunMs: 1_000 })
  const honest = node.accept('10.0.0.1')
  node.meet(honest, 'a', 0)
  node.dial.hear(honest, { choice: 1, keeps: true, uris: [] }, 0)
  for (const at of [100, 200]) fault(node, '10.0.0.1', at)
  t.equal(node.dial.accept('10.0.0.1', 1_199), 'faultsMax')
  node.accept('10.0.0.1', 1_200)
  t.equal(node.dial.link('a'), honest)
})

edge('outboundMax', 'so many hosts and addresses are kept; one more is refused at the call', (t) => {
  const node = new Recorded('b', { outboundMax: 2 })
  node.dial.connect(['m:1'], 0)
  t.notOk(node.dial.isFull)
  node.dial.keep('c', true, 0)
  t.ok(node.dial.isFull, 'the node refuses what comes then: node.test.ts')
})

edge('dialsMax', 'so many dials are under way at once; one more waits for its turn', (t) => {
  const node = new Recorded('b', { dialsMax: 2 })
  for (const uri of ['m:1', 'm:2', 'm:3']) node.dial.connect([uri], 0)
  t.deepEqual(node.calls.map(({ uri }) => uri), ['m:1', 'm:2'])
  const [first] = node.calls
  if (first !== undefined) node.dial.failed(first, null, 1)
  t.deepEqual(node.calls.map(({ uri }) => uri), ['m:1', 'm:2', 'm:3'])
})

edge('dialMs', 'a dial may take so long; then it is given up', (t) => {
  const node = new Recorded('b', { dialMs: 1_000 })
  node.dial.connect(['m:1'], 0)
  node.done()
  while (node.dial.deadlineAt < 999) node.dial.tick(node.dial.deadlineAt)
  node.dial.tick(999)
  t.deepEqual([node.done(), node.dial.deadlineAt], [[], 1_000])
  node.dial.tick(1_000)
  t.deepEqual(node.done(), ['hang up m:1', 'back off from m:1: 200 ms, 1'])
})

edge('probeMs', 'the link that stands has so long to answer; then the other takes its place', (t) => {
  const node = new Recorded('a', { probeMs: 1_000 })
  for (const at of [0, 10]) node.meet(node.accept(), 'b', at)
  node.done()
  node.dial.tick(1_009)
  t.deepEqual(node.done(), [])
  node.dial.tick(1_010)
  t.deepEqual(node.done(), ['close 1: timeout', 'say 2: 2'])
})

edge('backoffMsMin', 'the first wait is any below this, and no longer', (t) => {
  for (const [random, waitMs] of [[0.001, 1], [0.5, 500], [0.999, 999]] as const) {
    const node = new Recorded('b', { backoffMsMin: 1_000 }, () => random)
    node.dial.connect(['m:1'], 0)
    const [call] = node.calls
    if (call !== undefined) node.dial.failed(call, null, 0)
    t.equal(node.done().at(-1), `back off from m:1: ${waitMs} ms, 1`)
    node.dial.tick(waitMs - 1)
    t.equal(node.calls.length, 1)
    node.dial.tick(waitMs)
    t.equal(node.calls.length, 2)
  }
})

edge('backoffMsMax', 'no wait is longer than this, however often it failed', (t) => {
  const node = new Recorded('b', { backoffMsMin: 1_000, backoffMsMax: 3_000 }, () => 1)
  node.dial.connect(['m:1'], 0)
  const waits: (string | undefined)[] = []
  for (let i = 1; i <= 4; i += 1) {
    const call = node.calls.at(-1)
    if (call !== undefined) node.dial.failed(call, null, i * 10_000)
    waits.push(node.done().at(-1))
    node.dial.tick((i + 1) * 10_000 - 1)
  }
  t.deepEqual(waits, [1, 2, 3, 3].map((seconds, i) => `back off from m:1: ${seconds}000 ms, ${i + 1}`))
})

edge('stableMs', 'a link that stood for so long begins the waits anew; a millisecond less does not', (t) => {
  for (const [ms, failures] of [[999, 3], [1_000, 1]] as const) {
    const node = new Recorded('b', { stableMs: 1_000 })
    node.dial.connect(['m:1'], 0)
    for (let i = 0; i < 2; i += 1) {
      const call = node.calls.at(-1)
      if (call !== undefined) node.dial.failed(call, null, i * 10_000)
      node.dial.tick((i + 1) * 10_000)
    }
    const link = node.dialled()
    node.meet(link, 'c', 20_000)
    node.end(link, 20_000 + ms)
    t.match(node.done().at(-1) ?? '', new RegExp(`^back off from c: .* ms, ${failures}$`), `after ${ms} ms`)
  }
})
