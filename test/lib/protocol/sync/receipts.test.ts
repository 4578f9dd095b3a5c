/**
 * Tests that a host acknowledges changes that it does not keep. Their sender would wait for good.
 */
import test from 'tape'
import { Clock } from '../../../support/clock.js'
import { FakePeer, storeAt } from '../../../support/stores.js'

test('acknowledges a write to each peer that sends it when a deletion supersedes it', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  store.register('r').write('newer')
  store.delete({ kind: 'register', name: 'r' })
  for (const host of ['first', 'second']) {
    const peer = new FakePeer(store.createStream()).hello(host).say({ a: {} })
    clock.run(1_000)
    const before = peer.heard.length
    peer.say({ s: [1, 'writer~1'], k: 'register', q: [1], n: ['r'], c: [[1, 'older']] })
    clock.run(1_000)
    const entries = peer.heard.slice(before).flat().flatMap((message) => ('a' in message ? Object.entries(message.a) : []))
    t.deepEqual(entries.filter(([author]) => author.endsWith('~writer~1')).map(([, seq]) => seq), [1], host)
  }
  t.equal(store.register('r').value, undefined)
  t.end()
})
