/**
 * Tests that registers read their values back from a journal, which they split without parsing, and
 * that a page takes the bodies of the kinds that it does not read.
 */
import test from 'tape'
import { link, type Json } from '../../../../index.js'
import { bounds, createStore as createPageStore } from '../../../../addons/entries/browser.js'
import { expiringRegister } from '../../../../addons/entries/kinds.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { FakePeer, storeAt } from '../../../support/stores.js'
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

test('restores a value of millions of strings when bodyBytesMax allows it', slow, (t) => {
  const [pair, options] = [new Pair(), { limits: { bodyBytesMax: 16 << 20 } }]
  const value = [values, Array<string>(2_500_000).fill('')]
  pair.start(options).register('column').write(value)
  pair.clock.run(100)
  t.ok(JSON.stringify(pair.start(options).register('column').value) === JSON.stringify(value))
  t.end()
})

test('takes the largest register and a large clear when a page has handles for neither', (t) => {
  const [clock, limits] = [new Clock(), { bodyBytesMax: 100, depthMax: 3 }]
  const server = storeAt(clock, 'server', { limits })
  server.register('long').write('x'.repeat(98))
  server.register('deep').write([[[1]]])
  const adds = Array.from({ length: 20 }, (_, i) => ({
    s: [i, `page${i}~1`],
    k: 'set',
    q: [1],
    n: ['s'],
    p: [`=${i}`],
    c: [[1, {}]]
  }))
  new FakePeer(server.createStream()).hello().say(adds)
  clock.run(100)
  server.set('s').clear()
  const page = createPageStore({ time: clock, now: clock.date, limits, parts: { bounds } })
  link(server, page)
  clock.run(1_000)
  t.deepEqual([page.peers()[0]?.refused, page.peers()[0]?.changesIn, page.coherent], [{}, 3, true])
  t.end()
})
