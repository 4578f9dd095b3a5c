/**
 * Tests whom `Dial` keeps, expects and dials after a host has left.
 */
import test from 'tape'
import { Record } from './record.js'

test('stops expecting a host that leaves, and still dials its address', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:b'], 0)
  const link = a.dialled()
  a.meet(link, 'b', 0)
  a.dial.hear(link, { choice: 0, keeps: false, uris: [] }, 0)
  a.done()
  a.end(link, 1, { left: true })
  t.deepEqual([a.done(), a.dial.hosts()], [['forget b', 'disconnect b'], []])
  a.dial.tick(a.dial.deadlineAt)
  t.deepEqual(a.done(), ['dial m:b'])
  a.meet(a.dialled(), 'b', 1_000)
  t.deepEqual([a.done()[0], a.dial.keeps('b')], ['expect b', true])
  t.end()
})

/** Returns a node `a` that dialled `b` at `m:b`, after `b` has left. */
function afterLeave(bounds = {}): Record {
  const a = new Record('a', bounds)
  a.dial.connect(['m:b'], 0)
  const link = a.dialled()
  a.meet(link, 'b', 0)
  a.end(link, 1, { left: true })
  a.done()
  return a
}

test('keeps a host that left again when that host dials first', (t) => {
  const a = afterLeave()
  a.meet(a.accept(), 'b', 2)
  t.deepEqual([a.done()[0], a.dial.addresses('b')], ['expect b', ['m:b']])
  t.end()
})

test('stops dialling a host that left when the user disconnects it', (t) => {
  for (const end of [
    (a: Record) => a.dial.disconnect('b', 2),
    (a: Record) => a.dial.disconnect('m:b', 2),
    (a: Record) => a.dial.keep('b', false, 2)
  ]) {
    const a = afterLeave()
    end(a)
    t.equal(a.dial.deadlineAt, Infinity)
  }
  t.end()
})

test('gives the room of a host that left to a new address at outboundMax', (t) => {
  const a = afterLeave({ outboundMax: 1 })
  t.equal(a.dial.isFull, false)
  a.dial.connect(['m:c'], 2)
  a.dial.tick(1_000)
  t.deepEqual([a.done().filter((act) => act.startsWith('dial')), a.dial.isFull], [['dial m:c'], true])
  t.end()
})

test('still dials the other address of a host that left when a successor takes its first one', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:1', 'm:2'], 0)
  const link = a.dialled()
  a.meet(link, 'b', 0)
  a.end(link, 1, { left: true })
  a.dial.tick(1_000)
  a.dial.failed(a.calls.at(-1) as never, null, 1_000)
  a.dial.tick(2_000)
  a.meet(a.dialled(), 'c', 2_000)
  a.done()
  a.dial.tick(3_000)
  t.deepEqual([a.dial.addresses('c'), a.done()], [['m:1'], ['dial m:2']])
  t.end()
})

test('keeps a named host again when it is back, although a successor has taken its address', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:1'], 0)
  const link = a.dialled()
  a.meet(link, 'b', 0)
  a.dial.keep('b', true, 0)
  a.end(link, 1, { left: true })
  a.dial.tick(1_000)
  a.meet(a.dialled(), 'c', 1_000)
  a.meet(a.accept(null, 2_000), 'b', 2_000)
  t.deepEqual([a.dial.keeps('b'), a.dial.keeps('c')], [true, true])
  t.end()
})

test('goes on keeping a host when the hello of its new life overtakes the leave of its old one', (t) => {
  const a = new Record('a')
  const old = a.accept()
  a.meet(old, 'b', 0)
  a.dial.keep('b', true, 0)
  a.meet(a.accept(), 'b', 1, 'life2')
  a.done()
  a.end(old, 2, { left: true })
  t.deepEqual([a.dial.keeps('b'), a.done().includes('forget b')], [true, false])
  t.end()
})

test('dials an address of a service name again when its host is back in another life', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:service'], 0)
  const old = a.dialled('m:1')
  a.meet(old, 'b', 0)
  a.end(old, 1)
  a.dial.tick(500)
  a.meet(a.dialled('m:2'), 'b', 500, 'life2')
  a.dial.tick(2_000)
  t.deepEqual(a.resolvedToTry(['m:1', 'm:2']), ['m:1'], 'another host may have the old address')
  t.end()
})

test('goes on keeping a host that is back behind a service name when a late dial for it reaches another host', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:service'], 0)
  const old = a.dialled('m:1')
  a.meet(old, 'b', 0)
  a.end(old, 1)
  a.dial.tick(500)
  const late = a.dialled('m:1')
  a.dial.tick(2_000)
  a.meet(a.dialled('m:2'), 'b', 2_000, 'life2')
  a.meet(late, 'c', 2_001)
  t.deepEqual([a.dial.keeps('b'), a.dial.keeps('c')], [true, true])
  t.end()
})

test('reserves no room under peersMax for a host that left', (t) => {
  t.doesNotThrow(() => afterLeave({ peersMax: 1 }).accept())
  t.end()
})
