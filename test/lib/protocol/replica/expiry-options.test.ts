/**
 * Tests which expiries can be set for a name, and which one applies.
 */
import * as fc from 'fast-check'
import test from 'tape'
import { link, type Store, type Until } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { holds } from '../../../support/property.js'
import { codeOf } from '../../../support/stores.js'
import { refuses, thrown } from '../../../support/thrown.js'
import {
  anyhow,
  cellsOf,
  chain,
  changes,
  ending,
  endOf,
  goTo,
  lifeMs,
  mortal,
  newMs,
  phaseOf,
  type Sort,
  sorts
} from './expiring-stores.js'
import { slow } from '../../../support/slow.js'

test('expires a name of each kind at every host, at the time set by a write or its handle', (t) => {
  for (const { kind, nothing, write, read, expire } of sorts) {
    for (const how of ['write', 'handle']) {
      const clock = new Clock()
      const stores = chain(clock, 'α', 'β')
      const end = clock.date() + lifeMs
      if (how === 'write') write(stores[0], { expire: end })
      else write(stores[0], undefined, { expire: end })
      goTo(clock, end - 1)
      const before = stores.map(read)
      t.deepEqual(stores.map(expire), [end, end], `${kind}, said by a ${how}`)
      goTo(clock, end)
      t.notOk(before.includes(nothing), 'it lives a millisecond before')
      t.deepEqual(stores.map(read), [nothing, nothing], 'and no more then')
    }
  }
  t.end()
})

test('prefers the expiry of a write to that of its handle, which applies to all other writes', (t) => {
  const clock = new Clock()
  const store = mortal(clock, 'α')
  const [early, late] = [clock.date() + lifeMs, clock.date() + 2 * lifeMs]
  const counter = store.counter('n', { expire: late })
  counter.increment(1, { expire: early })
  t.equal(counter.expire, early)
  counter.increment()
  t.equal(counter.expire, late)
  const set = store.set('s', { expire: late })
  store.set('s').add('x', { expire: early })
  store.set('s').add('y')
  set.delete('x')
  t.equal(set.expire, late, 'deletes too')
  t.end()
})

test('keeps a name for ever when it has no expiry, or the expiry never', (t) => {
  const clock = new Clock()
  const stores = chain(clock, 'α', 'β')
  const [a, b] = stores
  const timers = clock.pending
  a.counter('unsaid').increment()
  a.counter('never').increment(1, { expire: 'never' })
  b.counter('never').increment(1, { expire: clock.date() + lifeMs })
  clock.run(500)
  t.deepEqual(stores.map((store) => [store.counter('unsaid').expire, store.counter('never').expire]), [
    [null, 'never'],
    [null, 'never']
  ])
  clock.run(10 * newMs)
  t.equal(clock.pending, timers, 'nothing waits for an end that does not come')
  t.deepEqual(stores.map((store) => [store.counter('unsaid').value, store.counter('never').value]), [[1, 2], [1, 2]])
  t.end()
})

test('applies the latest expiry at all hosts, in any order of writes and arrivals', slow, async (t) => {
  const minutes = fc.integer({ min: 1, max: 9 }).map((n) => n * 60_000)
  const said = fc.oneof(minutes, fc.constant(undefined), fc.constantFrom('never' as const, undefined))
  const step = fc.record({ host: fc.nat(2), said, cut: fc.boolean(), sort: fc.constantFrom(...sorts) })
  await holds(
    t,
    'after cuts',
    fc.property(fc.array(step, { maxLength: 12 }), (steps) => {
      const clock = new Clock()
      const stores = ['α', 'β', 'γ'].map((host) => mortal(clock, host))
      const [a, b, c] = stores as [Store, Store, Store]
      link(a, b)
      let cut: (() => void) | null = null
      const greatest = new Map<Sort, number>()
      for (const { host, said, cut: isCut, sort } of steps) {
        if (cut === null) cut = link(b, c)
        if (isCut) {
          cut()
          cut = null
        }
        const until = typeof said === 'number' ? clock.date() + said : said
        sort.write(stores[host] as Store, until === undefined ? {} : { expire: until })
        if (until !== undefined) greatest.set(sort, Math.max(greatest.get(sort) ?? 0, until === 'never' ? Infinity : until))
        clock.run(100)
      }
      if (cut === null) link(b, c)
      clock.run(500)
      return sorts.every((sort) => {
        const end = greatest.get(sort) ?? null
        return stores.every((store) => sort.expire(store) === (end === Infinity ? 'never' : end))
      })
    }),
    150
  )
})

test('keeps the expiry of a name and of its cell when a write sets none', (t) => {
  for (const sort of sorts) {
    const { clock, stores, end } = ending(sort)
    const { kind, write, read, expire, nothing } = sort
    write(stores[1])
    write(stores[0])
    clock.run(500)
    const said = stores.map((store) =>
      store.explain('n')[0]?.cells.map((cell) => [cell.author.split('~')[0], cell.expire]).sort()
    )
    // Each cell tells until when its writer knew the name to be alive.
    const cells = kind === 'register' ? [['β', end]] : [['α', end], ['β', end]]
    t.deepEqual(said, [cells, cells], `${kind}: what each said`)
    t.deepEqual(stores.map(expire), [end, end])
    goTo(clock, end)
    t.deepEqual(stores.map(read), [nothing, nothing])
  }
  t.end()
})

test('never moves an expiry earlier', (t) => {
  for (const sort of sorts) {
    const { clock, stores, end } = ending(sort)
    const { kind, write, extend, expire } = sort
    for (const store of stores) {
      write(store, { expire: end - 1 })
      write(store, undefined, { expire: end - 1 })
      extend(store, end - 1)
    }
    clock.run(500)
    t.deepEqual(stores.map(expire), [end, end], kind)
  }
  t.end()
})

test('throws ERR_EXPIRED and changes nothing when an expiry is now or in the past', (t) => {
  for (const { kind, write, extend } of sorts) {
    const clock = new Clock()
    const store = mortal(clock, 'α')
    const told = changes(store)
    const codes = [clock.date(), clock.date() - 1, 1].flatMap((past) => [
      thrown(() => write(store, { expire: past })),
      thrown(() => write(store, undefined, { expire: past })),
      thrown(() => extend(store, past))
    ])
    t.deepEqual(codes, codes.map(() => 'ERR_EXPIRED'), kind)
    t.deepEqual([told.count, cellsOf(store), store.explain('n')], [0, [0], []])
    write(store, { expire: clock.date() + 1 })
    t.equal(phaseOf(store), 'live', 'a millisecond from now is taken')
  }
  t.end()
})

test('shows a past expiry as a date in the error', (t) => {
  const store = mortal(new Clock(), 'α')
  t.throws(
    () => store.counter('n').increment(1, { expire: Date.UTC(1970, 0, 1, 0, 0, 1) }),
    /ERR_EXPIRED: .*1970-01-01T00:00:01\.000Z/
  )
  t.end()
})

test('suggests Date.now() only when a past expiry looks like a duration', (t) => {
  const counter = mortal(new Clock(), 'α').counter('n')
  t.throws(() => counter.increment(1, { expire: 60_000 }), /ERR_EXPIRED: .*Date\.now\(\) \+ 60000/)
  t.throws(() => counter.increment(1, { expire: 30 * 86_400_000 }), /ERR_EXPIRED: .*Date\.now\(\) \+ 2592000000/)
  t.throws(() => counter.increment(1, { expire: 1_798_734_360 }), /ERR_EXPIRED: (?!.*Date\.now).*seconds.*1798734360 \* 1000/)
  t.throws(() => counter.increment(1, { expire: Date.UTC(2001, 0) }), /ERR_EXPIRED: (?!.*Date\.now).*2001-01-01/)
  t.end()
})

test('treats an expiry less than a millisecond ahead as past', (t) => {
  const clock = new Clock()
  const store = mortal(clock, 'α')
  refuses(t, () => store.counter('n').increment(1, { expire: clock.date() + 0.5 }), 'ERR_EXPIRED', 'half a millisecond')
  t.deepEqual(cellsOf(store), [0])
  t.end()
})

test('throws ERR_OPTION and changes nothing for an invalid expiry, wherever it is passed', (t) => {
  const clock = new Clock()
  const store = mortal(clock, 'α')
  const told = changes(store)
  const wrong: unknown[] = [
    NaN,
    -1,
    0,
    -0,
    0.5,
    Infinity,
    -Infinity,
    Number.MAX_SAFE_INTEGER + 1,
    '5',
    '',
    'Never',
    `${clock.date() + lifeMs}`,
    null,
    true,
    1n,
    [],
    {},
    new Date(clock.date() + lifeMs)
  ]
  for (const { kind, write, extend } of sorts) {
    const calls: ((until: Until) => void)[] = [
      (until) => write(store, { expire: until }),
      (until) => write(store, undefined, { expire: until }),
      (until) => extend(store, until)
    ]
    t.deepEqual(
      wrong.map((until) => calls.map((call) => `${String(until)}: ${thrown(() => call(anyhow(until)))}`)),
      wrong.map((until) => calls.map(() => `${String(until)}: ERR_OPTION`)),
      `${kind}: written, by a handle, extended`
    )
    refuses(t, () => extend(store, anyhow(undefined)), 'ERR_OPTION', 'extended until nothing')
  }
  t.deepEqual([told.count, cellsOf(store), store.names()], [0, [0], []])
  const set = store.set('n')
  set.add('x')
  const codes = wrong.map((until) => thrown(() => set.add('x', { expire: anyhow(until) })))
  t.deepEqual(codes, wrong.map(() => 'ERR_OPTION'), 'of what stands')
  t.equal(told.count, 1)
  t.end()
})

test('keeps an expiry up to horizonMs ahead, and caps a later one, own or received, at horizonMs', (t) => {
  const clock = new Clock()
  const horizonMs = 1_000_000
  const [a, b] = [mortal(clock, 'α', {}, { horizonMs }), mortal(clock, 'β')]
  link(a, b)
  clock.run(500)
  const far = clock.date() + horizonMs
  for (const [above, name] of [[0, 'at'], [1, 'above'], [Number.MAX_SAFE_INTEGER - far, 'greatest']] as const) {
    a.counter(name).increment(1, { expire: far + above })
    t.deepEqual([a.counter(name).expire, endOf(a, name)], [far, far], name)
  }
  b.counter('of others').increment(1, { expire: far + 5_000 })
  clock.run(500)
  t.deepEqual([a.counter('of others').expire, b.counter('of others').expire], [far + 500, far + 5_000])
  clock.run(5_000)
  t.equal(a.counter('of others').expire, far + 5_000, 'until it is near enough')
  t.end()
})

test('caps a default lifetime at horizonMs, without harm to any session', (t) => {
  const clock = new Clock()
  const [a, b] = [mortal(clock, 'α', { expireDefault: Number.MAX_SAFE_INTEGER }), mortal(clock, 'β')]
  const codes: string[] = []
  b.on('disconnect', (_, error) => codes.push(codeOf(error)))
  link(a, b)
  clock.run(500)
  a.counter('n').increment()
  clock.run(500)
  t.deepEqual([codes, b.counter('n').value], [[], 1])
  t.ok((endOf(a) as number) <= clock.date() + 316_224_000_000)
  t.end()
})

test('applies a default lifetime only when no expiry is passed and the name is new or absent', (t) => {
  for (const { kind, write, extend, expire, read, nothing } of sorts) {
    const clock = new Clock()
    const [a, b] = [mortal(clock, 'α', { expireDefault: lifeMs }), mortal(clock, 'β')]
    link(a, b)
    clock.run(500)
    const end = clock.date() + lifeMs
    write(a)
    t.equal(expire(a), end, `${kind}: new`)
    clock.run(1_000)
    write(a)
    t.equal(expire(a), end, 'alive')
    goTo(clock, end + 100)
    t.deepEqual([read(a), read(b)], [nothing, nothing])
    write(a)
    t.equal(expire(a), end + 100 + lifeMs, 'absent: revived by any write')
    write(a, { expire: end + 200 + lifeMs })
    clock.run(500)
    t.equal(expire(b), end + 200 + lifeMs, 'what the user says')
    extend(a, 'never')
    write(a)
    t.equal(expire(a), 'never', 'and a default changes nothing of that')
  }
  t.end()
})

test('applies no default lifetime to a name that other hosts keep for ever', (t) => {
  const clock = new Clock()
  const [a, b] = [mortal(clock, 'α', { expireDefault: lifeMs }), mortal(clock, 'β')]
  b.counter('n').increment()
  link(a, b)
  clock.run(500)
  a.counter('n').increment()
  clock.run(500)
  t.deepEqual([a.counter('n').expire, b.counter('n').expire], [null, null])
  refuses(t, () => mortal(clock, 'γ', { expireDefault: 0 }), 'ERR_OPTION', 'a default of nothing')
  t.end()
})
