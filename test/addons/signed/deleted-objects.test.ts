/**
 * Tests the deletion of a signed counter whose numbers are encoded as objects.
 */
import test from 'tape'
import type { Numbers } from '../../../index.js'
import { Clock } from '../../support/clock.js'
import { ann, bob, give, hostOf, link, refusalsOf, seal } from './hosts.js'

type Length = { mm: number }

const length: Numbers<Length> = {
  name: 'length',
  zero: { mm: 0 },
  add: (a, b) => ({ mm: a.mm + b.mm }),
  subtract: (a, b) => ({ mm: a.mm - b.mm }),
  compare: (a, b) => a.mm - b.mm,
  encode: ({ mm }) => ({ mm }),
  decode: (json) => {
    const { mm } = Object(json) as Partial<Length>
    return typeof mm === 'number' ? { mm } : undefined
  }
}

test('takes a marker whose totals are objects, unless it quotes another identity', (t) => {
  const clock = new Clock()
  const [hers, his] = [hostOf(clock, ann, { numbers: [length] }), hostOf(clock, bob, { numbers: [length] })]
  const refused = refusalsOf(his)
  link(hers, his)
  hers.counter('rope', length).increment({ mm: 500 })
  clock.run(100)
  hers.delete({ kind: 'counter:length', name: 'rope' })
  clock.run(100)
  t.deepEqual([his.counter('rope', length).value, refused], [{ mm: 0 }, {}])
  const [id, totals] = [`${ann.id}/a~1`, [{ mm: 1 }, { mm: 0 }]]
  const body = [...totals, { [`${bob.id}/b~1`]: totals }]
  give(clock, his, [seal(ann, id, '-counter:length', [{ seq: 1, name: 'rope', part: id, body }])])
  t.deepEqual(refused, { body: 1 })
  t.end()
})
