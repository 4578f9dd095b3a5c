/**
 * Tests that a value of the wrong type is refused.
 */
import test from 'tape'
import { createStore } from '../../../../index.js'
import { withLimits } from '../../../../lib/base/limits.js'
import { budget, expiringCounter, slidingWindow } from '../../../../addons/entries/kinds.js'
import { tcp, ws } from '../../../../addons/entries/node.js'

test('throws, and writes nothing, when a number comes in quotes', (t) => {
  const store = createStore({ host: 'a', kinds: [budget, expiringCounter, slidingWindow] })
  t.teardown(() => store.close())
  const quoted = '60000' as never
  const calls = [
    () => createStore({ host: 'b', pingMs: quoted }),
    () => withLimits(quoted),
    () => store.counter('a').increment(quoted),
    () => store.counter('a').increment(1, { expire: quoted }),
    () => store.use(budget, 'a').grant(quoted),
    () => store.use(expiringCounter, 'a').increment(1, { ttlMs: quoted }),
    () => store.use(expiringCounter, 'a').increment(quoted, { ttlMs: 1 }),
    () => store.use(slidingWindow, 'a', { spanMs: quoted }),
    () => tcp({ lookup: quoted }),
    () => ws({ admit: quoted })
  ]
  for (const call of calls) t.throws(call, /ERR_OPTION/, String(call))
  t.deepEqual(store.names(), [])
  t.end()
})

test('does not print a key of the wrong type', (t) => {
  t.throws(() => createStore({ host: 'a', key: 1_234 as never }), /^(?!.*1234).*ERR_OPTION/)
  t.end()
})
