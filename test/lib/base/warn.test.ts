/**
 * Holds that a warning reaches its reader, and never disturbs the code that gives it.
 */
import { mock } from 'node:test'
import test from 'tape'
import { warn } from '../../../lib/base/warn.js'

test('warns on the console when process.emitWarning throws', (t) => {
  const emitWarning = mock.method(process, 'emitWarning', () => {
    throw new Error('not supported in this runtime')
  })
  const printed = mock.method(console, 'warn', () => {})
  t.teardown(() => [emitWarning, printed].forEach((one) => one.mock.restore()))
  warn('a write is lost')
  t.deepEqual(printed.mock.calls.map((call) => call.arguments), [['pull-gossip: a write is lost']])
  t.end()
})
