/**
 * Tests budgets: spending, transfers of rights, expiry, and invalid calls.
 */
import { getEventListeners } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import test from 'tape'
import { createGossip, createStore, link, type Store, type StoreOptions } from '../../../index.js'
import { budget, type Budget } from '../../../addons/entries/kinds.js'
import { BudgetKeeper } from '../../../addons/kinds/budget/budget-keeper.js'
import { BudgetKind } from '../../../addons/kinds/budget/budget-kind.js'
import { Shelf } from '../../../addons/sim/journal.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Clock, runPromises } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'
import { codeOf, thrown } from '../../support/thrown.js'
import { hosts } from './budget-hosts.js'

test('keeps no request in memory when its budget has expired', (t) => {
  const { clock, stores, budgets: [alpha, beta] } = hosts('alpha', 'beta')
  link(...stores)
  alpha.grant(10, { expire: clock.date() + 2_000 })
  clock.run(500)
  beta.spend()
  clock.run(500)
  const requests = (): number => BudgetKeeper.of(stores[0].core, new BudgetKind())['requests'].size
  t.equal(requests(), 1)
  clock.run(2_000)
  t.equal(requests(), 0)
  t.end()
})

test('spends what was granted, and no more', (t) => {
  const { budgets: [alpha] } = hosts('alpha')
  t.equal(alpha.spend(), false, 'nothing was granted')
  t.deepEqual(alpha.grant(10).value, { available: 10, left: 10 })
  t.deepEqual([alpha.spend(7), alpha.spend(4), alpha.spend(3), alpha.spend()], [true, false, true, false])
  t.deepEqual(alpha.value, { available: 0, left: 0 })
  t.end()
})

test('transfers rights to a host that needs them, through hosts that do not know the kind', (t) => {
  const { clock, stores: [a, b], budgets: [alpha, beta] } = hosts('alpha', 'beta')
  const between = storeAt(clock, 'old')
  link(a, between)
  link(between, b)
  alpha.grant(100)
  clock.run(1_000)
  t.deepEqual(beta.value, { available: 0, left: 100 })
  t.equal(beta.spend(10), false, 'it has no rights yet')
  clock.run(1_000)
  t.deepEqual(beta.value, { available: 55, left: 100 }, 'what it lacked, and half of the rest')
  t.equal(beta.spend(10), true)
  t.equal(beta.spend(90), false)
  clock.run(1_000)
  t.equal(beta.spend(90), true, 'all that is left can be spent at one host')
  clock.run(1_000)
  t.deepEqual([alpha.value, alpha.spend()], [{ available: 0, left: 0 }, false])
  t.end()
})

test("spends each side's rights during a partition, and the rest anywhere afterwards", (t) => {
  const { clock, stores: [a, b], budgets: [alpha, beta] } = hosts('alpha', 'beta')
  const cut = link(a, b)
  alpha.grant(100)
  clock.run(1_000)
  beta.spend(1)
  clock.run(1_000)
  cut()
  let spent = 0
  for (let i = 0; i < 200; i += 1) for (const one of [alpha, beta]) if (one.spend(3)) spent += 3
  t.equal(spent, 96, 'of 50 and 50')
  link(a, b)
  clock.run(2_000)
  t.equal(beta.spend(4), false)
  clock.run(2_000)
  t.equal(beta.spend(4), true)
  clock.run(1_000)
  t.deepEqual([alpha.left, beta.left], [0, 0])
  t.end()
})

test('waits for rights when spend has options', async (t) => {
  const stores = ['alpha', 'beta'].map((host) => createStore({ host, kinds: [budget] })) as [Store, Store]
  const [alpha, beta] = stores.map((store) => store.use(budget, 'calls')) as [Budget, Budget]
  link(...stores)
  const early = beta.spend(3, { timeoutMs: 5_000 })
  alpha.grant(5)
  t.equal(await early, true, 'also for what is granted later')
  t.equal(await beta.spend(3, { timeoutMs: 20 }), false, 'there are not so many')
  t.equal(await beta.spend(2, { timeoutMs: 5_000 }), true)
  const stop = new AbortController()
  const stopped = beta.spend(1, { timeoutMs: 60_000, signal: stop.signal }).catch((reason: unknown) => reason)
  stop.abort('enough')
  t.equal(await stopped, 'enough')
  alpha.grant(1)
  t.equal(
    await beta.spend(1, { timeoutMs: 5_000, signal: new AbortController().signal }),
    true,
    'who stopped waiting has not spent it'
  )
  alpha.grant(1)
  t.equal(
    await alpha.spend(1, { timeoutMs: 0, signal: stop.signal }).catch((reason: unknown) => reason),
    'enough',
    'nor is anything spent after that'
  )
  t.deepEqual([await beta.spend(1, { timeoutMs: 5_000 }), beta.left], [true, 0])
  const signalled = beta.spend(1, { signal: new AbortController().signal })
  await setTimeout(50)
  alpha.grant(1)
  t.equal(await signalled, true, 'with a signal alone it waits until that is aborted')
  const late = await beta.spend(1, { signal: AbortSignal.timeout(20) }).catch((reason: unknown) => reason)
  t.equal((late as Error).name, 'TimeoutError')
  t.equal(await beta.spend(1, {} as never).catch(codeOf), 'ERR_OPTION', 'nobody says how long it is to wait')
  const never = beta.spend(1, { timeoutMs: 60_000 }).catch(codeOf)
  await Promise.all(stores.map((store) => store.close()))
  t.equal(await never, 'ERR_CLOSED')
})

test('resolves the spending wait, and no other, when a listener ends all waits during the spend', async (t) => {
  for (const closes of [false, true]) {
    const { clock, stores: [store], budgets: [rights] } = hosts('alpha')
    const stop = new AbortController()
    const spendings = [1, 2].map(() => rights.spend(5, { timeoutMs: 1_000, signal: stop.signal }).catch(codeOf))
    store.on('change', () => {
      if (rights.left === 20) return
      if (closes) void store.close()
      else stop.abort('enough')
    })
    rights.grant(20)
    clock.run(100)
    t.deepEqual([...await Promise.all(spendings), rights.left], [true, closes ? 'ERR_CLOSED' : 'enough', 15])
  }
})

for (const waits of [true, false]) {
  test(`gives the rights to one of several competing hosts when they ${waits ? 'wait' : 'keep asking'}`, async (t) => {
    for (const names of [['a', 'b'], ['a', 'b', 'c'], ['a', 'b', 'c', 'idle'], ['a', 'b', 'c', 'd', 'e']]) {
      const { clock, stores, budgets } = hosts(...names)
      stores.forEach((store, i) => stores.slice(0, i).forEach((other) => link(store, other)))
      const run = async (ms: number): Promise<void> => {
        for (let i = 0; i < ms; i += 1) {
          clock.run(1)
          await runPromises()
        }
      }
      const askers = budgets.filter((_, i) => names[i] !== 'idle')
      budgets[0]?.grant(90 + askers.length)
      await run(100)
      for (const one of askers) {
        void one.spend(1, { timeoutMs: 2_000 })
        await run(1_500)
      }
      const had = askers.map(({ available }) => available)
      let [paid, ms] = [0, 0]
      if (waits) {
        for (const one of askers)
          void one.spend(60, { timeoutMs: 2_000 }).then((yes) => {
            paid += Number(yes)
          })
      }
      for (; ms < 3_000 && paid === 0; ms += 50) {
        if (!waits) {
          for (const one of askers) paid += Number(one.spend(60))
        }
        await run(50)
      }
      t.ok(paid === 1 && ms <= 1_500, `of ${names.join(', ')}, which had ${had.join(', ')}, ${paid} got them in ${ms} ms`)
    }
  })
}

test('transfers rights from other hosts when the richest is gone', (t) => {
  const { clock, stores: [a, b, c], budgets: [alpha, beta, gamma] } = hosts('alpha', 'beta', 'gamma')
  const cut = link(a, b)
  link(b, c)
  alpha.grant(100)
  clock.run(500)
  beta.spend(1)
  clock.run(500)
  alpha.grant(100)
  clock.run(500)
  cut()
  t.ok(beta.available > 30 && alpha.available > beta.available)
  gamma.spend(5)
  clock.run(200)
  t.equal(gamma.available, 0, 'beta waits for alpha')
  clock.run(1_000)
  t.ok(gamma.spend(5))
  t.end()
})

test('waits no longer for the richest when two hosts request the same rights', (t) => {
  const { clock, stores: [first, a, b, rich], budgets: [ofFirst, ofA, ofB, ofRich] } = hosts('0', 'a', 'b', 'rich')
  link(a, first)
  link(a, b)
  const cut = link(a, rich)
  ofRich.grant(1_000)
  clock.run(500)
  ofA.spend(1)
  clock.run(500)
  ofRich.grant(1_000)
  clock.run(500)
  cut()
  t.equal(ofA.spend(600), false, 'it lacks what the richest has')
  t.equal(ofB.spend(600), false)
  clock.run(100)
  t.equal(ofFirst.spend(5), false)
  clock.run(1_000)
  t.ok(ofFirst.spend(5), `of the ${ofA.available} that a has`)
  t.end()
})

test('waits only for a round trip when hosts spend in turn', async (t) => {
  const { clock, stores, budgets } = hosts('a', 'b', 'c', 'd')
  for (const [i, store] of stores.entries()) for (const other of stores.slice(i + 1)) link(store, other)
  const [first] = budgets
  first.grant(100)
  clock.run(1_000)
  for (let i = 1; i <= 10; i += 1) {
    const spent = (budgets[i % 4] as Budget).spend(10, { timeoutMs: 1_000 })
    clock.run(20)
    t.equal(await spent, true, `after ${10 * i} of 100`)
  }
})

for (
  const [start, isHidden] of [
    ['without a journal', null],
    ['from a copy of its journal', false],
    ['from an old journal, and learns that from a peer', true]
  ] as const
) {
  test(`transfers no rights to an ended life when its host starts ${start}`, (t) => {
    const { clock, stores: [a, b], budgets: [alpha] } = hosts('alpha', 'beta')
    const shelf = new Shelf(new Chance(1))
    const open = (): Store =>
      storeAt(clock, 'gamma', { kinds: [budget], ...(isHidden === null ? {} : { journal: shelf.open(clock) }) })
    const cut = link(a, b)
    const gamma = open()
    const leave = link(b, gamma)
    alpha.grant(10)
    clock.run(1_000)
    cut()
    t.equal(gamma.use(budget, 'calls').spend(5), false, 'it wishes for rights that only alpha has')
    clock.run(1_000)
    const backup = shelf.copy()
    gamma.counter('later').increment()
    clock.run(1_000)
    leave()
    shelf.crash()
    if (isHidden !== null) shelf.putBack(backup, isHidden)
    link(b, open())
    clock.run(1_000)
    link(a, b)
    clock.run(5_000)
    t.equal(alpha.available, 10)
    t.end()
  })
}

for (const laterMs of [3_600_000, -3_600_000]) {
  test(`transfers rights only to the new life when a host restarts with its clock ${laterMs > 0 ? 'ahead' : 'behind'}`, (t) => {
    const { clock, stores: [a, b], budgets: [alpha] } = hosts('alpha', 'beta')
    const open = (aheadMs: number): [Store, Budget] => {
      const store = storeAt(clock, 'gamma', { kinds: [budget], now: () => clock.date() + aheadMs })
      return [store, store.use(budget, 'calls')]
    }
    const cut = link(a, b)
    const [first, before] = open(0)
    const crash = link(b, first)
    alpha.grant(100)
    clock.run(1_000)
    cut()
    t.equal(before.spend(10), false, 'it wishes for rights that only alpha has')
    clock.run(1_000)
    crash()
    const [second, after] = open(laterMs)
    link(b, second)
    clock.run(1_000)
    link(a, b)
    clock.run(2_000)
    t.equal(alpha.available, 100)
    t.equal(after.spend(100), false)
    clock.run(2_000)
    t.equal(after.spend(100), true)
    t.end()
  })
}

test('does not overspend when a listener spends during transfers to several hosts', (t) => {
  const { clock, stores: [a, b, c, between], budgets } = hosts('alpha', 'beta', 'gamma', 'between')
  const cut = link(a, between)
  for (const other of [b, c]) link(other, between)
  budgets[0].grant(10)
  clock.run(1_000)
  cut()
  for (const one of budgets.slice(1, 3)) one.spend(3)
  let spent = 0
  // Each host spends whatever it has, at the first moment at which it can.
  for (const [i, store] of [a, b, c].entries())
    store.on('change', ({ part }) => {
      const { available } = budgets[i] as Budget
      if (part.startsWith('>') && available > 0 && budgets[i]?.spend(available) === true) spent += available
    })
  clock.run(1_000)
  link(a, between)
  clock.run(5_000)
  t.deepEqual([spent, budgets[0].left], [10, 0])
  t.end()
})

test('keeps transfers and spending within the safe integers, so that no peer refuses them', (t) => {
  const { clock, stores, budgets: [alpha, beta] } = hosts('alpha', 'beta')
  const refusals: string[] = []
  for (const store of stores) store.on('refused', ({ code }) => refusals.push(code))
  link(...stores)
  const most = 2 ** 52
  alpha.grant(most)
  for (let i = 0; i < 10; i += 1) {
    const one = i % 2 === 0 ? beta : alpha
    if (one.available < most - 1) one.spend(most - 1)
    clock.run(2_000)
  }
  t.deepEqual([refusals, stores.map(({ coherent }) => coherent)], [[], [true, true]])
  t.equal(alpha.available + beta.available, most, 'nothing is lost on the way')
  const rich = alpha.available > beta.available ? alpha : beta
  t.ok(rich.spend(rich.available), 'and it can be spent where it is')
  t.end()
})

test('throws when a host has spent all that can be counted', (t) => {
  const { clock, stores: [a, b], budgets: [alpha, beta] } = hosts('alpha', 'beta')
  const refusals: string[] = []
  a.on('refused', ({ code }) => refusals.push(code))
  link(a, b)
  alpha.grant(Number.MAX_SAFE_INTEGER)
  clock.run(1_000)
  beta.spend(Number.MAX_SAFE_INTEGER)
  clock.run(1_000)
  t.ok(beta.spend(Number.MAX_SAFE_INTEGER))
  beta.grant(5)
  t.equal(thrown(() => beta.spend(5)), 'ERR_RANGE')
  clock.run(1_000)
  t.deepEqual([refusals, a.coherent, alpha.left, beta.left], [[], true, 5, 5])
  t.end()
})

test('keeps the expiry of the first grant', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'alpha', { kinds: [budget] })
  const end = clock.date() + 60_000
  const day = store.use(budget, 'day', { expire: end })
  day.grant(5)
  day.grant(5)
  t.equal(day.expire, end)
  t.equal(thrown(() => day.grant(5, { expire: end + 1 })), 'ERR_OPTION')
  t.equal(thrown(() => day.extend(end + 1)), 'ERR_OPTION')
  clock.run(60_000)
  t.deepEqual([day.value, day.spend()], [{ available: 0, left: 0 }, false])
  t.equal(thrown(() => day.grant(5, { expire: end + 120_000 })), 'ERR_EXPIRED', 'it is not revived')
  t.end()
})

test('accepts the current expiry in a later grant', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'alpha', { kinds: [budget] })
  const end = clock.date() + 60_000.5
  store.use(budget, 'part').grant(5, { expire: end })
  t.equal(store.use(budget, 'part').grant(5, { expire: end }).value.left, 10, 'also with a part of a millisecond')
  const plain = store.use(budget, 'plain')
  plain.grant(5)
  t.equal(thrown(() => plain.grant(5, { expire: end })), 'ERR_OPTION', 'a budget that was given no end never ends')
  t.equal(plain.grant(5, { expire: 'never' }).value.left, 10)
  t.end()
})

test('refuses invalid amounts, invalid kinds, and kinds that the host lacks', (t) => {
  const { stores: [store], budgets: [alpha] } = hosts('alpha')
  for (const n of [0, -1, 1.5, NaN, Infinity, 2 ** 53, '1', null, undefined]) {
    t.equal(thrown(() => alpha.grant(n as number)), 'ERR_OPTION', `grant(${String(n)})`)
    t.equal(thrown(() => alpha.spend(n as number)), 'ERR_OPTION', `spend(${String(n)})`)
  }
  alpha.grant(Number.MAX_SAFE_INTEGER)
  t.equal(thrown(() => alpha.grant(1)), 'ERR_RANGE')
  t.equal(alpha.spend(Number.MAX_SAFE_INTEGER), true)
  t.equal(thrown(() => store.use(budget, '')), 'ERR_OPTION')
  t.equal(thrown(() => createStore({ host: 'none' }).use(budget, 'calls')), 'ERR_OPTION')
  for (const kinds of [{}, [null], [{}], ['budget']])
    t.equal(thrown(() => createStore({ host: 'odd', kinds } as unknown as StoreOptions)), 'ERR_OPTION', JSON.stringify(kinds))
  const core = createGossip({ host: 'shared', kinds: [budget] })
  t.equal(createStore({ gossip: core }).use(budget, 'calls').grant(1).value.left, 1, 'stores of one core have its kinds')
  t.end()
})

test('gives contested rights to one host when each core has two stores', async (t) => {
  const clock = new Clock()
  const [a, b] = ['ann', 'bob'].map((host) => {
    const gossip = createGossip({ host, kinds: [budget], time: clock, now: clock.date })
    const [store] = [createStore({ gossip }), createStore({ gossip })]
    return store
  }) as [Store, Store]
  link(a, b)
  a.use(budget, 'x').grant(12)
  b.use(budget, 'x').grant(4)
  clock.run(2_000)
  let changes = 0
  // An endless exchange would never let the clock go on.
  a.on('change', () => {
    changes += 1
    if (changes === 100) void a.close()
  })
  const spent = [a, b].map((store) => store.use(budget, 'x').spend(16, { timeoutMs: 5_000 }).catch(codeOf))
  clock.run(6_000)
  t.deepEqual((await Promise.all(spent)).sort(), [false, true])
  t.ok(changes < 20, `${changes} changes`)
})

test('adds one listener to an AbortSignal when many readers and waits share it', async (t) => {
  const { clock, budgets: [alpha] } = hosts('alpha')
  const controller = new AbortController()
  const { signal } = controller
  const waits = Array.from({ length: 20 }, () => alpha.spend(1, { signal }).catch(() => 'aborted'))
  const readers = Array.from({ length: 20 }, () => alpha.changes({ signal }))
  t.equal(getEventListeners(signal, 'abort').length, 1)
  controller.abort()
  clock.run(10)
  t.deepEqual(new Set(await Promise.all(waits)), new Set(['aborted']))
  t.deepEqual(new Set(await Promise.all(readers.map(async (reader) => (await reader.next()).done))), new Set([true]))
  t.equal(getEventListeners(signal, 'abort').length, 0)
})
