/**
 * Tests how much of a store `statistics()` calls history, and the alarm before history fills it.
 */
import test from 'tape'
import { link, type Filling, type Store, type StoreOptions } from '../../../../index.js'
import { budget } from '../../../../addons/entries/kinds.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { storeAt } from '../../../support/stores.js'
import { visitsOf } from '../../../support/work.js'

/** Starts a host without a journal, lets it write, and stops it. */
function visit(clock: Clock, store: Store, write: (guest: Store) => void, options: Partial<StoreOptions> = {}): void {
  const guest = storeAt(clock, 'web', options)
  link(guest, store)
  clock.run(100)
  write(guest)
  void guest.close({ leave: true })
  clock.run(2_000)
}

function countIn(store: Store, names: number, options = {}): void {
  for (let i = 0; i < names; i += 1) store.counter(`calls/${i}`).increment(1, options)
}

test('counts past authors, deleted names and removals as history, and no live value', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  const live = (): number => store.statistics().cells - store.statistics().historyCells
  countIn(store, 10)
  store.register('motd').write('hello')
  for (const tag of ['x', 'y', 'z']) store.set('tags').add(tag)
  t.deepEqual([live(), store.statistics().historyCells, store.statistics().historyBytes], [14, 0, 0])
  for (let i = 0; i < 3; i += 1) visit(clock, store, (guest) => countIn(guest, 10))
  t.deepEqual([live(), store.statistics().historyCells], [14, 30])
  store.delete({ kind: 'counter', name: 'calls/0' })
  store.delete({ kind: 'register', name: 'motd' })
  visit(clock, store, (guest) => guest.set('tags').delete('x'))
  t.equal(live(), 11)
  const { bytes, historyBytes, cells, historyCells } = store.statistics()
  t.ok(Math.abs(historyBytes / bytes - historyCells / cells) < 0.1, 'the bytes have about the share of the cells')
  t.end()
})

test('counts the transfers of a budget as history', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { kinds: [budget] })
  store.use(budget, 'ann').grant(100)
  for (let i = 0; i < 3; i += 1) visit(clock, store, (guest) => guest.use(budget, 'ann').grant(5), { kinds: [budget] })
  const { cells, historyCells } = store.statistics()
  t.deepEqual([cells > 4, cells - historyCells], [true, 1])
  t.end()
})

test('counts names that will expire as history only when they are extended past the cells of old authors', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  const writeAll = (host: Store): void => countIn(host, 10, { expire: clock.date() + 60_000 })
  for (let i = 0; i < 3; i += 1) visit(clock, store, writeAll)
  t.deepEqual([store.statistics().cells, store.statistics().historyCells], [30, 0])
  for (let i = 0; i < 3; i += 1) {
    clock.run(30_000)
    writeAll(store)
  }
  t.ok(store.statistics().historyCells > 20)
  t.end()
})

test('estimates the history of a large store within 3 % when its names follow a regular pattern', slow, (t) => {
  for (const period of [2, 5, 16]) {
    const store = storeAt(new Clock(), 'a')
    for (let i = 0; i < 16_000; i += 1) {
      store.register(`r/${i}`).write(i)
      if (i % period === 0) store.register(`r/${i}`).clear()
    }
    const { cells, historyCells } = store.statistics()
    t.ok(Math.abs(historyCells - 16_000 / period) <= 0.03 * cells, `${historyCells} of ${cells}, one in ${period}`)
  }
  t.end()
})

/** Each plays one day of a store that a limit ends within 100 days. */
const days: [Filling['limit'], number, (clock: Clock, store: Store, day: number) => void][] = [
  ['cellsMax', 500, (clock, store) => visit(clock, store, (guest) => countIn(guest, 10))],
  ['bytesMax', 2_000_000, (clock, store) => visit(clock, store, (guest) => countIn(guest, 150))],
  ['authorBytesMax', 400_000, (clock, store, day) => {
    for (let i = 0; i < 10; i += 1) store.register(`${day}/${i}`).write(i)
    for (let i = 0; i < 10; i += 1) store.delete({ kind: 'register', name: `${day}/${i}` })
    clock.run(100)
  }],
  ['authorsMax', 50, (clock, store) => visit(clock, store, (guest) => countIn(guest, 1))]
]

for (const [limit, max, play] of days) {
  test(`raises the alarm about halfway to ${limit}, and a few times later, when history grows`, slow, (t) => {
    const clock = new Clock()
    const store = storeAt(clock, 'a', { limits: { [limit]: max } })
    const alarms: (Filling & { day: number })[] = []
    let [day, isFull] = [0, false]
    store.on('filling', (alarm) => alarms.push({ ...alarm, day })).on('refused', () => (isFull = true))
    for (; !isFull && day < 100; day += 1) {
      try {
        play(clock, store, day)
      } catch (error) {
        t.match(String(error), /ERR_FULL.*expire.*journal.*renew/)
        isFull = true
      }
    }
    const [first] = alarms
    t.ok(isFull && first !== undefined && first.day > 0.4 * day && first.day < 0.6 * day, `day ${first?.day} of ${day}`)
    t.deepEqual([first?.limit, first?.max], [limit, max])
    t.match(first?.message ?? '', /history.*expire.*journal.*renew/)
    t.ok(alarms.length > 3 && alarms.length <= 11, `${alarms.length} alarms`)
    t.end()
  })
}

test('raises the alarm when the names expire only in a year, and not when they expire in a month', (t) => {
  const alarmsAt = (days: number): number => {
    const clock = new Clock()
    const store = storeAt(clock, 'a', { limits: { cellsMax: 100 } })
    const expire = clock.date() + days * 86_400_000
    let alarms = 0
    store.on('filling', () => (alarms += 1))
    for (let i = 0; i < 6; i += 1) visit(clock, store, (guest) => countIn(guest, 10, { expire }))
    return alarms
  }
  t.deepEqual([alarmsAt(365), alarmsAt(31)], [1, 0])
  t.end()
})

test('raises the alarm again when a burst has caused an earlier one, and has expired', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { limits: { cellsMax: 200, graceMs: 1_000, skewMsMax: 1_000 } })
  const used: number[] = []
  store.on('filling', (alarm) => used.push(alarm.used))
  for (let i = 0; i < 2; i += 1) visit(clock, store, (guest) => countIn(guest, 10))
  for (let i = 0; i < 175; i += 1) store.register(`session/${i}`).write(i, { expire: clock.date() + 1_000 })
  clock.run(120_000)
  for (let i = 0; i < 9; i += 1) visit(clock, store, (guest) => countIn(guest, 10))
  t.deepEqual(used, [195, 110])
  t.end()
})

test('raises no alarm when live data fills a store', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { limits: { cellsMax: 200 } })
  let alarms = 0
  store.on('filling', () => (alarms += 1))
  countIn(store, 200)
  clock.run(100)
  t.deepEqual([store.statistics().cells, alarms], [200, 0])
  t.end()
})

test('raises the alarm when deletions take a store of expiring names beyond its limit', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { limits: { cellsMax: 100 } })
  const used: number[] = []
  store.on('filling', (alarm) => used.push(alarm.used))
  countIn(store, 100, { expire: clock.date() + 60_000 })
  clock.run(100)
  for (const { name } of store.names()) store.delete({ kind: 'counter', name })
  clock.run(100)
  t.deepEqual(used, [200])
  t.end()
})

test('emits a process warning when the alarm has no listener', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'unwatched', { limits: { cellsMax: 100 } })
  const warned = new Promise<Error>((resolve) => {
    const hear = (warning: Error): void => void (warning.message.includes('unwatched') && resolve(warning))
    process.on('warning', hear)
    t.teardown(() => void process.off('warning', hear))
  })
  for (let i = 0; i < 6; i += 1) visit(clock, store, (guest) => countIn(guest, 10))
  t.equal((await warned).name, 'PullGossipWarning')
})

test('estimates the history once when a start or a burst of writes fills most of a limit in one turn', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { limits: { authorBytesMax: 400_000 } })
  countIn(store, 700)
  const visits = visitsOf(() => clock.run(1))
  t.ok(visits < 30 * 700, `${visits} visits`)
  t.end()
})
