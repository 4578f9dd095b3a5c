/**
 * Tests the waits of a store whose peers are usually away.
 */
import test from 'tape'
import { createStore, link, type Store } from '../../../../index.js'
import { replicate, stayConnected } from '../../../../addons/entries/stream.js'
import { codeOf } from '../../../support/thrown.js'

const dialOf = (store: Store) => (): MessagePort => {
  const { port1, port2 } = new MessageChannel()
  replicate(store, port2, { onEnd() {} })
  return port1
}

test('is ready, settled and coherent with one friend while another that is not expected sleeps', async (t) => {
  const [ann, bob] = [createStore({ host: 'ann' }), createStore({ host: 'bob' })]
  bob.counter('calls').increment()
  stayConnected(ann, () => Promise.reject(new Error('asleep')), { id: 'cat', expected: false, onBackoff() {} })
  stayConnected(ann, dialOf(bob), { id: 'bob', expected: false, onBackoff() {} })
  await ann.ready({ timeoutMs: 20_000 })
  t.deepEqual([ann.counter('calls').value, ann.coherent], [1, true])
  ann.counter('calls').increment()
  t.deepEqual(await ann.settled({ timeoutMs: 20_000 }), ['bob'])
  await Promise.all([ann.close(), bob.close()])
})

test('still expects a host of the option expect when a link that does not expect it stops', async (t) => {
  const [ann, bob] = [createStore({ host: 'ann', expect: ['bob'] }), createStore({ host: 'bob' })]
  const stop = stayConnected(ann, dialOf(bob), { expected: false })
  await ann.ready({ timeoutMs: 20_000 })
  stop()
  t.deepEqual(ann.doubts().map(({ host }) => host), ['bob'])
  await Promise.all([ann.close(), bob.close()])
})

test('is ready with one of two expected peers when it asks for only one', async (t) => {
  const [ann, bob] = [createStore({ host: 'ann', expect: ['bob', 'cat'] }), createStore({ host: 'bob' })]
  bob.counter('calls').increment()
  const ready = ann.ready({ peers: 1, timeoutMs: 20_000 })
  link(ann, bob)
  await ready
  t.deepEqual([ann.counter('calls').value, ann.coherent], [1, false])
  t.match(await ann.ready({ peers: 2, timeoutMs: 50 }).then(String, String), /Only 1 of 2 peers.*"cat"/)
  t.equal(await ann.ready({ peers: 'all', timeoutMs: 50 }).catch(codeOf), 'ERR_TIMEOUT')
  t.equal(await ann.ready({ peers: 0 }).catch(codeOf), 'ERR_OPTION')
  await Promise.all([ann.close(), bob.close()])
})
