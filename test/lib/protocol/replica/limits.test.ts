/**
 * Tests each limit of what a host holds at its value and one above.
 */
import type { Test } from 'tape'
import type { Json } from '../../../../index.js'
import type { Limits } from '../../../../lib/base/limits.js'
import { met, one } from '../../../sim/world.js'
import { thrown } from '../../../support/thrown.js'
import { edge, heard, later, messages, unknownBytes, visited } from '../../../support/limits.js'

/** Says a change at a limit, which is kept, and one above, which is refused by its code and told, and ends nothing. */
function refuses(t: Test, bounds: Partial<Limits>, code: string, at: object, above: object): void {
  const { clock, store, hand, refused, ends } = visited(bounds)
  hand.say(at)
  clock.run(1_000)
  t.deepEqual([refused, store.statistics().cells], [[], 1], `${JSON.stringify(bounds)}: at the limit it is kept`)
  hand.say(above)
  clock.run(1_000)
  t.deepEqual(
    [refused, store.statistics().cells, ends],
    [[[code, 1, 'us']], 1, []],
    'one above it is refused, which ends nothing'
  )
  t.deepEqual(messages(hand.heard).filter(({ r }) => r !== undefined).map(({ r }) => r), [{ [code]: 1 }], 'and the peer is told')
}

edge(
  'authorsMax',
  'so many authors are known; those above are refused, and nothing that the session claims is believed any more',
  (t) => {
    const { b, probe } = met({ authorsMax: 3 })
    probe.say(one(2, 'x'), { ...one(1, 'x'), s: [2, 'c~1'] })
    t.deepEqual([b.refused, b.replica.log.authorsSize, b.read('x')], [[], 3, 2])
    probe.say({ ...one(1, 'x'), s: [3, 'd~1'] }, { a: { 1: 2 }, u: 3, y: true })
    t.deepEqual([b.refused, b.replica.log.authorsSize, b.read('x'), b.have('a~1')], [[['authors', 1, 'us']], 3, 2, 0])
    t.deepEqual(probe.hear().at(-1)?.r, { authors: 1 })
  }
)

edge('cellsMax', 'so many cells are held; one more is refused, and a cell that is there is still written', (t) => {
  const { clock, store, hand, refused } = visited({ cellsMax: 3 })
  store.counter('z').increment()
  hand.say(one(1, 'x')).say(one(2, 'y'))
  clock.run(100)
  t.deepEqual([refused, store.statistics().cells], [[], 3], 'at the limit')
  hand.say(one(3, 'w')).say(one(4, 'x', [9, 0]))
  clock.run(100)
  t.deepEqual(
    [refused, store.statistics().cells, store.counter('x').value],
    [[['room', 1, 'us']], 3, 9],
    'one above, from a peer'
  )
  const alone = visited({ cellsMax: 1 }).store
  t.equal(alone.counter('x').increment().value, 1)
  t.equal(thrown(() => alone.counter('y').increment()), 'ERR_FULL', 'one above, written here')
  t.equal(alone.counter('x').increment().value, 2)
})

/** Bytes that a counter of one letter is counted as, and a register of one letter that holds text of so many characters. */
const counterBytes = 402
const registerBytes = (characters: number): number => counterBytes + 64 + characters + 2

/** A register that `a` wrote, with text of so many characters. */
function written(seq: number, name: string, characters: number): object {
  return later(seq, name, [seq, 'x'.repeat(characters)], 'register')
}

edge(
  'bytesMax',
  'cells take so many bytes; more is refused, in a new cell or in one that is there, and what shrinks or goes makes room',
  (t) => {
    const { clock, store, hand, refused } = visited({ bytesMax: 2 * counterBytes + registerBytes(10), askMs: 100 })
    store.counter('z').increment()
    hand.say({ a: {}, u: 0 }).say(one(1, 'x')).say(written(2, 'r', 10))
    clock.run(100)
    t.deepEqual([refused, store.statistics().bytes], [[], 2 * counterBytes + registerBytes(10)], 'at the limit')
    hand.say(written(3, 'r', 11)).say(one(4, 'y')).say(one(5, 'x', [9, 9]))
    clock.run(100)
    t.deepEqual(
      [refused, store.statistics().cells],
      [[['room', 1, 'us'], ['room', 1, 'us']], 3],
      'one above, and a cell more; a counter goes on'
    )
    t.deepEqual([store.counter('x').value, store.register('r').value], [0, 'x'.repeat(10)])
    t.equal(thrown(() => store.counter('v').increment()), 'ERR_FULL', 'written here')
    t.equal(store.counter('z').decrement(3).value, -2)
    hand.say(written(6, 'r', 9))
    clock.run(200)
    t.equal(heard(hand, 'w'), 1, 'what shrinks makes room: what was refused is asked for')
    t.equal(store.statistics().bytes, 2 * counterBytes + registerBytes(9))
  }
)

edge(
  'authorBytesMax',
  'cells of one author take so many bytes; more of its are refused, while those of others are taken',
  (t) => {
    const { clock, store, hand, refused } = visited({ authorBytesMax: 2 * counterBytes })
    hand.say(one(1, 'x')).say(one(2, 'y'))
    clock.run(100)
    t.deepEqual([refused, store.statistics().cells], [[], 2], 'at the limit')
    hand.say(one(3, 'z')).say({ ...one(1, 'z'), s: [2, 'c~1'] })
    clock.run(100)
    t.deepEqual(
      [refused, store.statistics().cells, store.counter('z').value],
      [[['share', 1, 'us']], 3, 1],
      'one above; another author has a share of its own'
    )
    t.deepEqual(messages(hand.heard).filter(({ r }) => r !== undefined).map(({ r }) => r), [{ share: 1 }], 'and the peer is told')
    store.counter('v').increment()
    store.counter('w').increment()
    t.equal(thrown(() => store.counter('u').increment()), 'ERR_FULL', 'written here')
  }
)

edge('nameBytesMax', 'a name of so many bytes is kept; one byte above is refused, and so is an empty one', (t) => {
  refuses(t, { nameBytesMax: 4 }, 'name', one(1, 'éé'), one(2, 'ééx'))
  refuses(t, { nameBytesMax: 1 }, 'name', one(1, 'x'), one(2, ''))
  const { store } = visited({ nameBytesMax: 4 })
  t.equal(store.counter('éé').increment().value, 1)
  t.equal(thrown(() => store.counter('ééx')), 'ERR_OPTION', 'and written here')
})

edge('partBytesMax', 'a part of so many bytes is kept; one byte above is refused', (t) => {
  refuses(t, { partBytesMax: 4 }, 'part', { ...later(1, 'x', 1), p: ['éé'] }, { ...later(2, 'x', 1), p: ['ééx'] })
})

edge('bodyBytesMax', 'a body of so many bytes, of a kind not known, is kept; one byte above is refused', (t) => {
  refuses(t, { bodyBytesMax: 8 }, 'body', later(1, 'x', 'ééé'), later(2, 'x', 'éééx'))
})

edge('removedBytesMax', 'a change of a set names what it removes in so many bytes of JSON; one above is refused', (t) => {
  const remove = (seq: number, upto: number): object => ({ ...later(seq, 'x', [0, { 'host~1': upto }], 'set'), p: [`=${seq}`] })
  const removedBytesMax = JSON.stringify([0, { 'host~1': 7 }, {}]).length
  refuses(t, { removedBytesMax }, 'body', remove(1, 7), remove(2, 77))
  const { clock, store, hand } = visited({ removedBytesMax: JSON.stringify([0, { 'a~1': 1 }, {}]).length - 1 })
  hand.say({ ...later(1, 'x', [1, {}], 'set'), p: ['=e'] })
  clock.settle()
  t.equal(thrown(() => store.set('x').delete('e')), 'ERR_FULL', 'written here')
})

edge('digitsMax', 'a bigint of so many digits is kept; one digit more is refused', (t) => {
  const big = (seq: number, plus: string, minus: string): object => later(seq, 'x', [plus, minus], 'counter:bigint')
  refuses(t, { digitsMax: 3 }, 'body', big(1, '999', '999'), big(2, '1000', '0'))
  refuses(t, { digitsMax: 3 }, 'body', big(1, '0', '0'), big(2, '0', '1000'))
})

edge('unknownBytesMax', 'so many bytes of kinds not known are kept; one above is refused, and what shrinks makes room', (t) => {
  const body = 'x'.repeat(98)
  const { b, probe } = met({ unknownBytesMax: 2 * unknownBytes(body) })
  probe.say(later(1, 'x', body), later(2, 'y', body))
  t.deepEqual([b.refused, b.replica.log.size], [[], 2], 'at the limit')
  probe.say(later(3, 'y', body + 'x'), one(4, 'known'))
  t.deepEqual([b.refused, b.replica.log.size], [[['unknown', 1, 'us']], 3], 'one above; a known kind is not counted')
  probe.say(later(5, 'x', body.slice(1)), later(6, 'y', body + 'x'))
  t.deepEqual(
    [b.refused.length, b.replica.log.names.find('later', 'y')?.find(b.replica.log.meet('a~1') as never, '')?.seq],
    [1, 6]
  )
})

edge(
  'rangesMax',
  'so many ranges are remembered; of one more the lowest is forgotten, which costs a re-send and no change',
  (t) => {
    const { b, probe } = met({ rangesMax: 3 })
    probe.say(one(2, '2'), one(4, '4'), one(6, '6'))
    t.deepEqual(b.replica.log.author('a~1')?.held.ranges(), [[2, 2], [4, 4], [6, 6]])
    probe.say(one(8, '8'))
    t.deepEqual(b.replica.log.author('a~1')?.held.ranges(), [[4, 4], [6, 6], [8, 8]])
    probe.say(one(2, '2'))
    t.deepEqual([b.replica.log.size, b.refused, probe.session.counts.duplicates], [4, [], 1])
  }
)

edge('elementsMax', 'a set has so many cells; one more is refused, and what is in can be taken out', (t) => {
  const add = (seq: number, element: string): object => ({ ...later(seq, 'x', [seq, {}], 'set'), p: [`=${element}`] })
  refuses(t, { elementsMax: 1 }, 'elements', add(1, 'one'), add(2, 'two'))
  const { clock, store, hand } = visited({ elementsMax: 2 })
  const set = store.set('x')
  hand.say(add(1, 'one'))
  clock.settle()
  t.ok(set.add('two'))
  t.equal(thrown(() => set.add('three')), 'ERR_FULL', 'one above, written here')
  t.ok(set.delete('one'))
  t.deepEqual(set.values(), ['two'])
})

edge('depthMax', 'a value of so many levels is kept; one level deeper is refused', (t) => {
  const deep = (levels: number): Json => (levels === 0 ? 1 : [deep(levels - 1)])
  refuses(t, { depthMax: 3 }, 'body', later(1, 'x', deep(3)), later(2, 'x', deep(4)))
  refuses(t, {}, 'body', later(1, 'x', deep(64)), later(2, 'x', deep(65)))
  const register = visited({ depthMax: 3 }).store.register('x')
  t.deepEqual(register.write(deep(3)).value, deep(3))
  t.equal(thrown(() => register.write(deep(4))), 'ERR_OPTION', 'one above, written here')
  t.deepEqual(register.value, deep(3))
  const { clock, hand, ends } = visited({ depthMax: 3 })
  hand.say({ m: deep(3) })
  clock.run(10)
  t.deepEqual(ends, [], 'a packet of so many levels comes in')
  hand.say({ m: deep(4) })
  clock.run(10)
  t.deepEqual([ends, hand.heard.at(-1)], [['ERR_SIZE'], { b: 'size' }], 'one above ends the session')
})

edge('graceMs', 'a name can be revived for so long after its expire, and no longer', (t) => {
  const revived = (ms: number): number => {
    const { clock, store } = visited({ graceMs: 1_000 })
    const counter = store.counter('x')
    counter.increment(1, { expire: clock.date() + 500 })
    clock.run(500 + ms)
    t.deepEqual([counter.value, thrown(() => counter.increment())], [0, 'ERR_EXPIRED'], 'it is absent')
    counter.extend(clock.date() + 500)
    return counter.value
  }
  t.deepEqual([revived(999), revived(1_000)], [1, 0])
})

edge(
  'skewMsMax',
  'a stamp so far ahead of our clock is taken; one further ahead is refused, and asked for when its time has come',
  (t) => {
    const { clock, store, hand, refused } = visited({ skewMsMax: 300 })
    const written = (seq: number, aheadMs: number): object => later(seq, 'x', [(clock.date() + aheadMs) * 1_024, seq], 'register')
    hand.say({ a: {}, u: 0 }).say(written(1, 300)).say(written(2, 301))
    clock.settle()
    t.deepEqual([refused, store.register('x').value], [[['skew', 1, 'us']], 1])
    t.equal(heard(hand, 'w'), 0)
    clock.run(100)
    t.equal(heard(hand, 'w'), 1)
  }
)

edge('horizonMs', 'an expire so far ahead is taken as it is; one further ahead is taken as this far', (t) => {
  const { clock, store, hand, refused } = visited({ horizonMs: 1_000 })
  const [near, far] = [clock.date() + 1_000, clock.date() + 1_001]
  const expireOf = (name: string, expire: number): unknown => {
    store.counter(name).extend(expire)
    return store.counter(name).expire
  }
  t.deepEqual([expireOf('near', near), expireOf('far', far)], [near, near], 'as written here')
  hand.say({ ...one(1, 'x'), e: [near] }).say({ ...one(2, 'y'), e: [far] })
  clock.settle()
  t.deepEqual([store.counter('x').expire, store.counter('y').expire, refused], [near, near, []], 'and by a peer')
  clock.run(500)
  t.equal(store.counter('far').expire, near, 'what was written here stays so')
})
