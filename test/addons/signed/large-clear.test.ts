/**
 * Tests what a signed store does just after a large set was cleared.
 */
import pull from 'pull-stream'
import test from 'tape'
import type { Store } from '../../../index.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { thrown } from '../../support/thrown.js'
import { ann, bob, eve, Hand, hostOf, link, Machine, record, refusalsOf, seal, type Host, type Row } from './hosts.js'

const size = 2_560
const evil = `${eve.id}/e~1`
const cellsOf = (store: Store): number => store.statistics().cells

function fill(store: Store, prefix: string, expire?: number): void {
  for (let i = 0; i < size; i += 1) store.set('s').add(`${prefix}${i}`, { expire })
}

const clearOf = (seq: number, upto: number, expire = 0): Row => ({ seq, name: 's', expire, body: [0, { [evil]: upto }, {}] })

/** Lets a stranger fill a set at a host. */
function filledBy(clock: Clock, host: Host, expire = 0): Hand {
  const hand = new Hand(clock, host, eve)
  for (let from = 1; from <= size; from += 32) {
    const seqs = Array.from({ length: 32 }, (_, i) => from + i)
    hand.send(seal(eve, evil, 'set', seqs.map((seq) => ({ seq, name: 's', part: `=${seq}`, expire, body: [seq, {}] }))))
  }
  return hand
}

test('neither sends nor exports a cleared element', async (t) => {
  const clock = new Clock()
  const a = hostOf(clock, ann)
  const hand = new Hand(clock, a, eve)
  fill(a, 'secret')
  a.set('s').clear()
  let text = ''
  await a.exportTo(pull.drain((chunk: string) => void (text += chunk)))
  t.deepEqual([a.set('s').values(), a.me.by(a.set('s')).value.size], [[], 0])
  clock.run(100)
  t.deepEqual([text.includes('secret'), text.includes('"name":"s"')], [false, true])
  t.deepEqual([hand.changes.map(({ p }) => p), cellsOf(a)], [[['']], 1])
})

test('gives a cleared element the expiry of its new add', slow, (t) => {
  const clock = new Clock()
  const [a, b] = [hostOf(clock, ann), hostOf(clock, bob)]
  link(a, b)
  fill(a, 'e')
  a.set('s').add('brief', { expire: clock.date() + 2_000 })
  fill(a, 'f')
  clock.run(100)
  a.set('s').clear()
  a.set('s').add('e7', { expire: clock.date() + 2_000 })
  a.set('s').add('brief')
  clock.run(100)
  t.deepEqual(b.set('s').values(), ['e7', 'brief'])
  clock.run(3_000)
  t.deepEqual([a, b].map((host) => [host.set('s').values(), cellsOf(host)]), [[['brief'], 2], [['brief'], 2]])
  t.end()
})

test('has the whole share at once, also at a peer, when a set that filled it is cleared', slow, (t) => {
  const clock = new Clock()
  const limits = { authorBytesMax: 1_500_000 }
  const [a, b] = [hostOf(clock, ann, { limits }), hostOf(clock, bob, { limits: { authorBytesMax: 1_130_000 } })]
  const refused = refusalsOf(b)
  link(a, b)
  fill(a, 'e')
  clock.run(100)
  a.set('s').clear()
  const write = (i: number): unknown => a.register(`r${i}`).write('x'.repeat(10_000))
  let count = 0
  const fillShare = (): void => {
    for (;; count += 1) write(count)
  }
  t.equal(thrown(fillShare), 'ERR_FULL')
  clock.run(100)
  t.equal(thrown(() => write(count)), 'ERR_FULL', 'no more fits later')
  t.deepEqual([cellsOf(b), refused], [count + 1, {}])
  t.end()
})

test('brings no element back when a stranger replaces its clear with one that removes less', slow, (t) => {
  const clock = new Clock()
  const host = hostOf(clock, bob)
  const hand = filledBy(clock, host)
  hand.send(seal(eve, evil, 'set', [clearOf(size + 1, size)]), seal(eve, evil, 'set', [clearOf(size + 2, 1)]))
  t.equal(host.set('s').size, 0)
  clock.run(100)
  t.deepEqual([host.set('s').size, cellsOf(host)], [0, 1])
  t.end()
})

for (const how of ['expires', 'is blocked']) {
  test(`removes the name, and emits expire once, when the clear of a large set ${how}`, slow, (t) => {
    const clock = new Clock()
    const host = hostOf(clock, bob)
    const expire = clock.date() + 1_000
    const hand = filledBy(clock, host, expire)
    const expired: string[] = []
    host.on('expire', ({ name }) => expired.push(name))
    hand.send(seal(eve, evil, 'set', [clearOf(size + 1, size, expire)]))
    if (how === 'expires') clock.run(expire - clock.date())
    else host.me.block(eve.id)
    clock.run(100)
    t.deepEqual([expired, cellsOf(host), [...host.replica.log.names].length, host.statistics().bytes], [['s'], 0, 0, 0])
    t.end()
  })
}

test('keeps the cells that come again when an identity is blocked and followed meanwhile', slow, (t) => {
  const clock = new Clock()
  const [a, b] = [hostOf(clock, ann), hostOf(clock, bob)]
  link(a, b)
  fill(a, 'old')
  clock.run(100)
  a.set('s').clear()
  b.once('change', () => {
    b.me.block(ann.id)
    b.me.follow(ann.id)
  })
  fill(a, 'new')
  clock.run(1_000)
  t.deepEqual([b.set('s').size, cellsOf(b)], [size, size + 1])
  t.end()
})

test('drops the rest, and can forward what stays, when a journal has a clear and its cells', slow, (t) => {
  const clock = new Clock()
  const machine = new Machine(clock, bob)
  const hand = filledBy(clock, machine.host)
  // Earlier releases dropped such cells in slices, and could stop in between.
  machine.host.replica.dropSuperseded = () => {}
  hand.send(seal(eve, evil, 'set', [clearOf(size + 1, size - 1)]))
  machine.backup()
  t.ok(cellsOf(machine.host) > 1_000, 'the cells are still there')
  const host = machine.restart()
  t.deepEqual(host.set('s').values(), [String(size)])
  t.deepEqual(record(clock, host).flatMap(({ p }) => p).sort(), ['', `=${size}`])
  t.deepEqual([cellsOf(host), [...machine.backup().keys()].filter((key) => /^[cz]/.test(key)).length], [2, 4])
  t.end()
})
