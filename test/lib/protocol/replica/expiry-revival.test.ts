/**
 * Tests that a later expiry revives an expired name completely, while its changes are kept.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import { distinct } from '../../../../addons/entries/kinds.js'
import { meet } from '../../../addons/signed/hosts.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { refuses } from '../../../support/thrown.js'
import { cellsOf, chain, endOf, goTo, graceMs, lifeMs, mortal, phaseOf, type Sort, sorts } from './expiring-stores.js'

/** Ways to say a later end in the grace, for a host with a cell and for one without. */
const means: [what: string, revive: (sort: Sort, store: Store, until: number) => void][] = [
  ['an extension', ({ extend }, store, until) => extend(store, until)],
  ['one for ever', ({ extend }, store) => extend(store, 'never')]
]

test('revives the whole name at all hosts by each way of setting a later expiry within the grace', slow, (t) => {
  for (const sort of sorts) {
    for (const [what, revive] of means) {
      for (const late of [0, graceMs - 1]) {
        const clock = new Clock()
        const stores = chain(clock, 'α', 'β', 'γ')
        sort.write(stores[0], { expire: clock.date() + lifeMs })
        clock.run(500)
        sort.write(stores[1])
        clock.run(500)
        const before = sort.read(stores[0])
        for (const reviver of [stores[1], stores[2]]) {
          const end = endOf(stores[0])
          if (end === 'never') break
          goTo(clock, (end as number) + late)
          const absent = stores.map(sort.read)
          revive(sort, reviver, clock.date() + lifeMs)
          clock.run(500)
          const after = stores.map(sort.read)
          const wasAbsent = absent.every((value) => value === sort.nothing)
          const isBack = wasAbsent && after.every((value) => value === after[0] && holdsAll(value, before))
          t.ok(isBack, `${sort.kind}, ${late} ms late, ${what} by ${reviver.host}: ${String(before)}, now ${after.join(' ')}`)
        }
      }
    }
  }
  t.end()
})

/** Whether what is read now holds all that was read before: a later word of a register takes its place. */
function holdsAll(now: unknown, before: unknown): boolean {
  if (typeof now === 'string') return now === before || now.includes(String(before)) || ['β', 'γ'].includes(now)
  return (now as number | bigint) >= (before as number | bigint)
}

test('restores exactly the earlier content when a name is only extended', (t) => {
  for (const { kind, write, read, extend } of sorts) {
    const clock = new Clock()
    const stores = chain(clock, 'α', 'β', 'γ')
    const end = clock.date() + lifeMs
    write(stores[0], { expire: end })
    clock.run(100)
    write(stores[1])
    clock.run(100)
    const before = stores.map(read)
    goTo(clock, end + graceMs - 1)
    extend(stores[2], clock.date() + lifeMs)
    clock.run(500)
    t.deepEqual(stores.map(read), before, kind)
  }
  t.end()
})

test('starts an expired name anew when a write has a default lifetime', (t) => {
  for (const sort of sorts) {
    const clock = new Clock()
    const [a, b] = [mortal(clock, 'α'), mortal(clock, 'β', { expireDefault: lifeMs })]
    link(a, b)
    sort.write(a, { expire: clock.date() + lifeMs })
    clock.run(lifeMs + graceMs - 1)
    t.deepEqual([sort.read(a), sort.read(b)], [sort.nothing, sort.nothing])
    sort.write(b)
    clock.run(500)
    t.deepEqual(
      [a, b].map((store) => String(sort.read(store))),
      Array(2).fill(sort.kind.startsWith('counter') ? '1' : 'β'),
      sort.kind
    )
  }
  t.end()
})

test('counts both writes when two hosts start an expired counter anew at the same time', (t) => {
  const clock = new Clock()
  const [a, b] = [mortal(clock, 'α', { expireDefault: lifeMs }), mortal(clock, 'β', { expireDefault: lifeMs })]
  link(a, b)
  a.counter('n').increment(50)
  clock.run(lifeMs + 1)
  t.deepEqual([a, b].map((store) => store.counter('n').increment().value), [1, 1])
  clock.run(500)
  t.deepEqual([a, b].map((store) => store.counter('n').value), [2, 2])
  t.end()
})

/** A phone has counted 50 and left. The servers have started that counter anew, and the phone has dropped it. */
function afterAbsence(clock: Clock, ...hosts: string[]): { phone: Store; servers: Store[] } {
  const storeOf = (host: string): Store => mortal(clock, host, { expireDefault: lifeMs })
  const [phone, servers] = [storeOf('phone'), hosts.map(storeOf)]
  phone.counter('n').increment(50)
  for (const server of servers) meet(clock, server, phone)
  clock.run(lifeMs)
  for (const server of servers) {
    server.counter('n').increment()
    server.counter('n').extend(server.now() + 10 * (lifeMs + graceMs))
  }
  clock.run(4 * graceMs + lifeMs)
  return { phone, servers }
}

test('hides and loses no new counts of a host that was away while others started its counter anew', (t) => {
  for (const [count, hosts] of [[3, ['α']], [50, ['α']], [60, ['α']], [60, ['α', 'β']]] as const) {
    const clock = new Clock()
    const { phone, servers } = afterAbsence(clock, ...hosts)
    const values = (): number[] => [...new Set([phone, ...servers].map((store) => store.counter('n').value))]
    t.equal(phone.counter('n').increment(count).value, count)
    for (const server of servers) link(server, phone)
    clock.run(500)
    t.deepEqual(values(), [count + servers.length])
    phone.counter('n').increment(10)
    clock.run(500)
    t.deepEqual(values(), [count + servers.length + 10])
  }
  t.end()
})

test('keeps a deletion when the host that has counted was away, and has given the counter an expiry meanwhile', (t) => {
  const clock = new Clock()
  const [server, phone] = [mortal(clock, 'α'), mortal(clock, 'β')]
  phone.counter('n').increment(50)
  meet(clock, server, phone)
  server.counter('n').extend(server.now() + lifeMs)
  server.delete({ kind: 'counter', name: 'n' })
  const expire = server.now() + 100 * graceMs
  server.counter('n').increment(1, { expire })
  clock.run(5 * graceMs)
  phone.counter('n').increment(1, { expire })
  meet(clock, server, phone)
  t.deepEqual([server, phone].map((store) => store.counter('n').value), [2, 2])
  t.end()
})

test('refuses a write with a default lifetime when a distinct count has just expired', (t) => {
  const clock = new Clock()
  const callers = mortal(clock, 'α', { expireDefault: lifeMs, kinds: [distinct] }).use(distinct, 'n')
  callers.add('ann')
  clock.run(lifeMs + 1)
  refuses(t, () => callers.add('bob'), 'ERR_EXPIRED', 'because it cannot remove the old strings')
  t.equal(callers.value, 0)
  t.end()
})

test('does not restore elements that were removed from a set before its expiry', (t) => {
  const clock = new Clock()
  const [a, b] = chain(clock, 'α', 'β')
  const end = clock.date() + lifeMs
  for (const element of ['x', 'y', 'z']) a.set('n').add(element, { expire: end })
  clock.run(500)
  b.set('n').delete('x')
  a.set('n').delete('y')
  clock.run(500)
  goTo(clock, end + 100)
  b.set('n').extend(clock.date() + lifeMs)
  b.set('n').add('new')
  clock.run(500)
  t.deepEqual([a, b].map((store) => store.set('n').values().sort()), [['new', 'z'], ['new', 'z']])
  goTo(clock, endOf(a) as number)
  clock.run(100)
  a.set('n').extend('never')
  clock.run(500)
  t.deepEqual([a, b].map((store) => store.set('n').values().sort()), [['new', 'z'], ['new', 'z']])
  t.end()
})

test('gives a remove the expiry of the add that it removes, and frees the add’s cell', (t) => {
  const clock = new Clock()
  const [a, b] = chain(clock, 'α', 'β')
  for (const element of ['x', 'y']) a.set('n').add(element, { expire: clock.date() + lifeMs })
  clock.run(500)
  b.set('n').delete('x')
  clock.run(500)
  t.deepEqual(cellsOf(a, b), [2, 2])
  b.set('n').clear({ expire: clock.date() + 1_000 })
  clock.run(500)
  t.deepEqual(cellsOf(a, b), [1, 1], 'also one that is told an earlier end')
  t.end()
})

test('revives a name that is already dying at another host when the extension arrives', (t) => {
  for (const { kind, write, read, extend } of sorts) {
    const clock = new Clock()
    const [a, b] = chain(clock, 'α', 'β')
    const c = mortal(clock, 'γ')
    let cut = link(b, c)
    const end = clock.date() + lifeMs
    write(a, { expire: end })
    clock.run(100)
    write(c)
    clock.run(500)
    const before = read(a)
    cut()
    goTo(clock, end + graceMs - 1)
    extend(a, end + 3 * graceMs)
    goTo(clock, end + 2 * graceMs)
    t.deepEqual([phaseOf(a), phaseOf(c)], ['live', 'dying'], kind)
    cut = link(b, c)
    clock.run(500)
    t.deepEqual([a, b, c].map(read), [before, before, before], 'with the share of each')
    cut()
  }
  t.end()
})
