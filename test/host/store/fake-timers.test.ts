/**
 * Tests that linked stores work under the fake timers of test frameworks.
 */
import { mock } from 'node:test'
import test from 'tape'
import { createStore, link } from '../../../index.js'

test('replicates, expires names and closes while all timers are fake', async (t) => {
  const begun = Date.parse('2030-01-01')
  mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'setImmediate', 'Date'], now: begun })
  t.teardown(() => mock.timers.reset())
  const [alpha, beta] = [createStore({ host: 'alpha' }), createStore({ host: 'beta' })]
  link(alpha, beta)
  alpha.counter('calls').increment(2, { expire: begun + 60_000 })
  await alpha.settled()
  t.equal(beta.counter('calls').value, 2)
  const late = alpha.settled({ peers: 2, timeoutMs: 60_000 }).catch((error: unknown) => error)
  mock.timers.tick(60_000)
  t.match(String(await late), /ERR_TIMEOUT/)
  t.equal(beta.counter('calls').value, 0)
  await Promise.all([alpha.close(), beta.close()])
})

test('keeps working when the timers and the clock become fake after the link was made', async (t) => {
  const [alpha, beta] = [createStore({ host: 'alpha' }), createStore({ host: 'beta' })]
  link(alpha, beta)
  alpha.counter('calls').increment()
  await alpha.settled()
  // The fake clock of Jest begins at 0.
  const { mock: clock } = mock.method(performance, 'now', () => 0)
  mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'setImmediate', 'Date'], now: Date.now() })
  t.teardown(() => {
    mock.timers.reset()
    clock.restore()
  })
  alpha.counter('calls').increment()
  t.deepEqual(await alpha.settled(), ['beta'])
  t.equal(beta.counter('calls').value, 2)
  await Promise.all([alpha.close(), beta.close()])
})
