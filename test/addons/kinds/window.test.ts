/**
 * Tests sliding windows: they count recent occurrences at all hosts, and leave nothing behind.
 */
import test from 'tape'
import { link, type Store } from '../../../index.js'
import { isSpan, partOf, spanOf, WindowKind, windowName } from '../../../addons/kinds/window/window-kind.js'
import { slidingWindow, type SlidingWindow } from '../../../addons/entries/kinds.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { storeAt } from '../../support/stores.js'
import { thrown } from '../../support/thrown.js'

const minute = 60_000

test('counts the occurrences at all hosts in the last minute, accurate to a second', (t) => {
  const clock = new Clock()
  const stores = ['alpha', 'beta'].map((host) => storeAt(clock, host, { kinds: [slidingWindow] })) as [Store, Store]
  const [alpha, beta] = stores.map((store) => store.use(slidingWindow, 'calls')) as [SlidingWindow, SlidingWindow]
  link(...stores)
  t.equal(alpha.add(2).value, 2)
  clock.run(30_000)
  t.equal(beta.add().value, 3)
  clock.run(28_900)
  t.equal(alpha.value, 3)
  clock.run(1_200)
  t.equal(alpha.value, 1, 'the first are a minute ago')
  clock.run(30_000)
  t.deepEqual([alpha.value, beta.value], [0, 0])
  t.end()
})

test('adds up the occurrences of one second when twenty hosts count', (t) => {
  const clock = new Clock()
  const hub = storeAt(clock, 'hub', { kinds: [slidingWindow] })
  const totals = Array.from({ length: 20 }, (_, i) => {
    const store = storeAt(clock, `host${i}`, { kinds: [slidingWindow] })
    store.use(slidingWindow, 'calls').add(2)
    link(store, hub)
    clock.run(1)
    return hub.use(slidingWindow, 'calls').value
  })
  t.deepEqual(totals, totals.map((_, i) => 2 * (i + 1)))
  t.end()
})

test('is wrong by at most one step, and uses bounded memory', slow, (t) => {
  const clock = new Clock(12_345)
  const store = storeAt(clock, 'alpha', { kinds: [slidingWindow] })
  const calls = store.use(slidingWindow, 'calls', { spanMs: 10 * minute })
  const at: number[] = []
  let most = 0
  for (let i = 0; i < 2_000; i += 1) {
    calls.add()
    at.push(clock.now())
    clock.run((i * 7_919) % 9_000)
    const since = (ms: number): number => at.filter((one) => one > clock.now() - ms).length
    const { value } = calls
    if (value > since(10 * minute) || value < since(10 * minute - 10_000)) t.fail(`${value} at ${clock.now()}`)
    most = Math.max(most, store.statistics().cells)
  }
  t.ok(most <= 6, `${most} cells at most, in ${Math.round(clock.now() / minute)} minutes`)
  t.deepEqual(store.names(), [{ kind: 'window', name: 'calls' }], 'it is one name')
  clock.run(60 * minute)
  t.deepEqual([store.statistics().cells, store.names()], [0, []], 'nothing stays')
  t.equal(calls.add().value, 1, 'and it can be written at any time')
  t.end()
})

test('uses the share of bytesMax that docs/guide/data-types.md states when a name is counted in every step', slow, (t) => {
  for (const [spanMs, minutes, kB] of [[minute, 60, 11], [10_000, 5, 23], [1_000, 3, 180]] as const) {
    const clock = new Clock()
    const store = storeAt(clock, 'alpha', { kinds: [slidingWindow] })
    const calls = store.use(slidingWindow, 'passed/ann', { spanMs })
    let most = 0
    for (let step = 0; step < (60 * minutes * minute) / spanMs; step += 1) {
      calls.add()
      clock.run(spanMs / 60)
      most = Math.max(most, store.statistics().bytes)
    }
    t.ok(Math.abs(most / 1_000 - kB) < Math.max(0.5, kB / 25), `${most} bytes for ${spanMs} ms`)
  }
  t.end()
})

test('drops a window at every host a minute after its end, and does not restore it from a host that was away', (t) => {
  const clock = new Clock()
  const [alpha, beta] = ['alpha', 'beta'].map((host) => storeAt(clock, host, { kinds: [slidingWindow] })) as [Store, Store]
  const cut = link(alpha, beta)
  alpha.use(slidingWindow, 'calls').add()
  clock.run(500)
  cut()
  beta.use(slidingWindow, 'calls').add()
  clock.run(2 * minute)
  t.deepEqual([alpha, beta].map((store) => store.statistics().cells), [1, 2], 'the clock of another host may be a minute behind')
  clock.run(minute)
  t.equal(alpha.statistics().cells, 0)
  const late = storeAt(clock, 'late', { kinds: [slidingWindow], limits: { skewMsMax: 10 * minute } })
  late.use(slidingWindow, 'calls').add()
  clock.run(4 * minute)
  link(late, alpha)
  clock.run(500)
  t.deepEqual([late, alpha].map((store) => store.statistics().cells), [1, 0])
  t.ok(late.coherent)
  t.end()
})

test('keeps windows with the same name and different spans apart', (t) => {
  const store = storeAt(new Clock(), 'alpha', { kinds: [slidingWindow] })
  const [short, long] = [store.use(slidingWindow, 'calls'), store.use(slidingWindow, 'calls', { spanMs: 2 * minute })]
  short.add(3)
  long.add(5)
  t.deepEqual([short.value, long.value], [3, 5])
  t.end()
})

test('counts to a sixtieth of its span, and tells when it has room, when the span is 1, 2, 5 or 10 seconds', (t) => {
  for (const spanMs of [1_000, 2_000, 5_000, 10_000]) {
    const clock = new Clock(12_345)
    const calls = storeAt(clock, 'alpha', { kinds: [slidingWindow] }).use(slidingWindow, 'calls', { spanMs })
    const at: number[] = []
    const since = (ms: number): number => at.filter((one) => one > clock.now() - ms).length
    const wrong: number[] = []
    for (let i = 0; i < 100; i += 1) {
      const ms = calls.msUntilRoom(10)
      clock.run(Math.max(0, ms - 1))
      if (ms > 0 && calls.value < 10) wrong.push(i)
      clock.run(Math.min(1, ms))
      at.push(clock.now())
      const { value } = calls.add()
      if (value > 10 || value > since(spanMs) || value < since((spanMs * 59) / 60)) wrong.push(i)
      clock.run((i * 7_919) % (spanMs / 8))
    }
    t.deepEqual(wrong, [], `${spanMs} ms`)
  }
  t.end()
})

test('keeps all spans under one name apart, also when their cells have the same part', (t) => {
  const clock = new Clock()
  const [alpha, beta] = ['alpha', 'beta'].map((host) => storeAt(clock, host, { kinds: [slidingWindow] })) as [Store, Store]
  link(alpha, beta)
  const spans = [1_000, 1_200, 2_000, 2_400, 3_000, 4_000, 4_200, 5_000, 5_400, 6_000, 10_000, 10_200, 12_000]
  const wrong: number[] = []
  for (let round = 0; round < 12; round += 1) {
    for (const spanMs of spans) alpha.use(slidingWindow, 'calls', { spanMs }).add(spanMs)
    clock.run(500)
    wrong.push(...spans.filter((spanMs) => beta.use(slidingWindow, 'calls', { spanMs }).value !== spanMs))
    clock.run(12_500)
  }
  t.deepEqual([wrong, beta.names()], [[], [{ kind: 'window', name: 'calls' }]])
  t.end()
})

test('stores each whole number of seconds in a cell that is valid, and that tells its span', (t) => {
  const kind = new WindowKind()
  const yearSeconds = 366 * 86_400
  const seconds = Array.from({ length: 200 }, (_, i) => [1 + i, yearSeconds - i]).flat()
  const wrong = [...seconds.map((n) => n * 1_000), 1_200, 1_260, 61_020].filter((spanMs) => {
    const part = partOf(spanMs)
    return !isSpan(spanMs) || kind.decode([], part) === undefined ||
      spanOf(windowName('a:b', 7 * spanMs, spanMs), part) !== spanMs
  })
  t.deepEqual([wrong, isSpan((yearSeconds + 1) * 1_000)], [[], false])
  t.end()
})

test('refuses an invalid count, span or name', (t) => {
  const store = storeAt(new Clock(), 'alpha', { kinds: [slidingWindow] })
  const calls = store.use(slidingWindow, 'calls')
  for (const n of [0, -1, 1.5, NaN, '1']) t.equal(thrown(() => calls.add(n as number)), 'ERR_OPTION', `add(${n})`)
  for (const spanMs of [0, -1_000, 500, 1_100, Infinity, 59, 60_001, 1_140, 367 * 86_400_000, NaN, '60000'])
    t.equal(thrown(() => store.use(slidingWindow, 'calls', { spanMs: spanMs as number })), 'ERR_OPTION', `${spanMs} ms`)
  t.equal(thrown(() => store.use(slidingWindow, 'n'.repeat(250))), 'ERR_OPTION')
  calls.add(Number.MAX_SAFE_INTEGER)
  t.equal(thrown(() => calls.add()), 'ERR_RANGE')
  t.equal(calls.value, Number.MAX_SAFE_INTEGER)
  const kind = new WindowKind()
  t.deepEqual(kind.encode(kind.decode([0, 1, 59, 2], '60000')), [0, 1, 59, 2])
  for (const body of [[1], [1, 0], [60, 1], [2, 1, 1, 1], [-1, 1], [1, 1.5], {}, 1])
    t.equal(kind.decode(body, '60000'), undefined, JSON.stringify(body))
  for (const part of ['', '060000', '60001', '1e5', 'x']) t.equal(kind.decode([], part), undefined, `part "${part}"`)
  t.end()
})

test('takes back only its own counts that are still in the window, newest first', (t) => {
  const clock = new Clock()
  const stores = ['alpha', 'beta'].map((host) => storeAt(clock, host, { kinds: [slidingWindow] })) as [Store, Store]
  const [alpha, beta] = stores.map((store) => store.use(slidingWindow, 'calls')) as [SlidingWindow, SlidingWindow]
  link(...stores)
  for (const n of [100, 2, 3]) {
    clock.run(40_000)
    alpha.add(n)
  }
  beta.add(10)
  clock.run(100)
  t.deepEqual([alpha.subtract(4).value, beta.subtract().value], [11, 14])
  clock.run(100)
  t.deepEqual([alpha.value, beta.value], [10, 10])
  clock.run(20_000)
  t.equal(beta.value, 9, 'the oldest count stayed, and has left now')
  t.deepEqual([alpha.subtract(5).value, thrown(() => alpha.subtract(0))], [9, 'ERR_OPTION'])
  t.end()
})

test('tells to the millisecond when it has room', (t) => {
  const clock = new Clock(12_345)
  const calls = storeAt(clock, 'alpha', { kinds: [slidingWindow] }).use(slidingWindow, 'calls')
  const wrong: number[] = []
  for (let i = 0; i < 100; i += 1) {
    const n = 1 + (i % 4)
    const ms = calls.msUntilRoom(10, n)
    clock.run(Math.max(0, ms - 1))
    if (ms > 0 && calls.value + n <= 10) wrong.push(i)
    clock.run(Math.min(1, ms))
    if (calls.add(n).value > 10) wrong.push(i)
    clock.run((i * 7_919) % 9_000)
  }
  t.deepEqual(wrong, [])
  t.deepEqual(
    [calls.msUntilRoom(1, 2), thrown(() => calls.msUntilRoom(0)), thrown(() => calls.msUntilRoom(5, 0.5))],
    [Infinity, 'ERR_OPTION', 'ERR_OPTION']
  )
  t.end()
})
