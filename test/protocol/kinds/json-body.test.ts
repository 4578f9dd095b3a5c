/**
 * Tests that registers read their values back from a journal, which they split without parsing.
 */
import test from 'tape'
import type { Json } from '../../../index.js'
import { expiringRegister } from '../../../lib/entries/kinds.js'
import { Pair } from '../lives/pair.js'

const values: Json[] = [null, 0, -1.5e-7, '', ']', '"],[', '\\', '\\"]', 'é😀\n', [], [[1], [2, [3]]], { ']': { '{': ['}'] } }]

test('restores each value when it has brackets, quotes and escapes, or was cleared', (t) => {
  const pair = new Pair()
  const [options, ttl] = [{ kinds: [expiringRegister] }, { ttlMs: 60_000 }]
  const before = pair.start(options)
  for (const [i, value] of [...values, 'cleared'].entries()) {
    for (const handle of [before.register(`r${i}`), before.use(expiringRegister, `e${i}`, ttl)]) {
      handle.write(value)
      if (value === 'cleared') handle.clear()
    }
  }
  pair.clock.run(100)
  const after = pair.start(options)
  const expected = [...values, undefined]
  t.deepEqual(expected.map((_, i) => after.register(`r${i}`).value), expected)
  t.deepEqual(expected.map((_, i) => after.use(expiringRegister, `e${i}`, ttl).value), expected)
  t.end()
})
