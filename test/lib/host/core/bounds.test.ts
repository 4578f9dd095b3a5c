/**
 * Tests the fixed limits at and above their values, and combinations of limits. The files
 * limits.test.ts of each folder test each configurable limit alone.
 */
import test, { type Test } from 'tape'
import type { Message } from '../../../sim/link.js'
import { hello, met, one, World } from '../../../sim/world.js'
import { slow } from '../../../support/slow.js'

/** Says something at a limit, which is kept, and one above, which is refused by its code and harms nothing. */
function bounded(t: Test, code: string, at: object, above: object): void {
  const { b, probe } = met()
  probe.say(at)
  t.deepEqual([b.refused, b.replica.log.size], [[], 1], 'at the limit')
  probe.say(above)
  t.deepEqual([b.refused, b.replica.log.size, probe.session.state], [[[code, 1, 'us']], 1, 'open'], 'one above')
}

test("accepts only non-negative safe integers in a counter's body", (t) => {
  bounded(
    t,
    'body',
    one(1, 'x', [Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER]),
    one(2, 'x', [Number.MAX_SAFE_INTEGER + 1, 0])
  )
  bounded(t, 'body', one(1, 'x', Number.MAX_SAFE_INTEGER), one(2, 'x', Number.MAX_SAFE_INTEGER + 1))
  for (const body of [[-1, 0], [0, -1], [0.5, 0], ['1', '0'], [1], [1, 0, 0], null, -1, 0.5, '1', true, {}]) {
    bounded(t, 'body', one(1, 'x'), one(2, 'x', body))
  }
  t.end()
})

test('keeps a peer connected when it knows more authors than this host has room for', (t) => {
  const { b, probe } = met({ authorsMax: 2 })
  for (let i = 1; i <= 5; i += 1) probe.say({ ...one(1, 'x'), s: [i, `host ${i}~1`] })
  t.deepEqual([b.ends, probe.session.state, b.read('x')], [[], 'open', 1])
  t.end()
})

test('sends no more messages in a frame than a peer with the same limits accepts', slow, (t) => {
  const world = new World()
  const [a, b] = [world.host('a'), world.host('b')]
  const probe = world.probe(a).say(hello('c'))
  for (let i = 0; i < 5_000; i += 1) probe.say({ s: i === 0 ? [1, 'c~1'] : 1, k: `k${i}`, q: [i + 1], n: ['x'], c: [1] })
  world.link(a, b)
  world.run(1_000)
  t.deepEqual([b.ends, b.replica.log.size], [[], 5_000])
  t.end()
})

test('splits a large version vector over several frames, and serves it when it is complete', (t) => {
  const world = new World()
  const [a, b] = [world.host('a'), world.host('b')]
  for (const host of [a, b]) {
    const probe = world.probe(host).say(hello('z'))
    for (let i = 0; i < 600; i += 1) probe.say({ s: [i, `n${i}~1`], k: 'counter', q: [1], n: ['x'], c: [[1, 0]] })
  }
  a.increment('x')
  // Without the features of their hellos, the hosts do not compare their vectors in parts.
  const [left, right] = [world.probe(a), world.probe(b)]
  const fromA: Message[] = []
  for (let step = 0; step < 10; step += 1, world.run(20)) {
    const [forth, back] = [left.hear(), right.hear()]
    fromA.push(...forth)
    right.say(...forth.map((message) => ({ ...message, f: undefined })))
    left.say(...back.map((message) => ({ ...message, f: undefined })))
  }
  const changes = left.session.counts.changesOut + right.session.counts.changesOut
  t.deepEqual([changes, b.read('x'), left.session.synced, right.session.synced], [1, 601, true, true])
  t.deepEqual(fromA.filter((message) => message.o === true).length, 2)
  t.end()
})
