/**
 * Tests what becomes of the rights of a host that closes, crashes or starts from a journal.
 */
import { setTimeout } from 'node:timers/promises'
import test from 'tape'
import { createStore, link, type Store, type StoreOptions } from '../../../index.js'
import { budget, type Budget } from '../../../addons/entries/kinds.js'
import { Shelf } from '../../../addons/sim/journal.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Network, type SimHost } from '../../../addons/entries/sim.js'
import { Clock, doneIn, runPromises } from '../../support/clock.js'
import { next, nodeOf } from '../../support/nodes.js'
import { storeAt } from '../../support/stores.js'
import { slow } from '../../support/slow.js'
import { warningsIn } from '../../support/warnings.js'
import { hosts } from './budget-hosts.js'

test('transfers its rights to a peer when a host without a journal closes, and gets them back', async (t) => {
  const alpha = createStore({ host: 'alpha', kinds: [budget] })
  const beta = createStore({ host: 'beta', kinds: [budget] })
  link(alpha, beta)
  alpha.use(budget, 'calls').grant(10)
  await alpha.settled()
  await alpha.close()
  t.equal(beta.use(budget, 'calls').available, 10)
  const again = createStore({ host: 'alpha', kinds: [budget] })
  link(again, beta)
  t.equal(await again.use(budget, 'calls').spend(10, { timeoutMs: 5_000 }), true)
  await Promise.all([again.close(), beta.close()])
})

test('keeps 1.4 kB of bytesMax in each budget for a host that left', slow, (t) => {
  const clock = new Clock()
  const pods: Store[] = []
  const begin = (i: number): void => {
    const pod = storeAt(clock, `pod-${i}`, { kinds: [budget] })
    for (const other of pods) link(other, pod)
    pods.push(pod)
    clock.run(1_000)
    for (let n = 0; n < 2; n += 1) {
      pod.use(budget, 'calls').spend()
      clock.run(1_000)
    }
  }
  for (let i = 0; i < 3; i += 1) begin(i)
  pods[0]?.use(budget, 'calls').grant(1_000_000)
  const bytes = (): number => pods[0]?.statistics().bytes ?? 0
  const rollOut = (from: number): void => {
    for (let i = from; i < from + 15; i += 1) {
      begin(i)
      void pods.shift()?.close({ leave: true })
      clock.run(1_500)
    }
  }
  rollOut(3)
  const before = bytes()
  rollOut(18)
  const each = (bytes() - before) / 15
  t.ok(Math.abs(each / 1_400 - 1) < 0.1, `${each} bytes for each`)
  t.equal(pods[0]?.use(budget, 'calls').spend(300_000), true, 'what it could spend went to others')
  t.end()
})

test('loses no rights when a host closes right after its request', async (t) => {
  for (const waitMs of [0, 2, 20]) {
    const alpha = nodeOf(t, 'alpha', { listen: 'tcp://127.0.0.1:0', kinds: [budget] })
    const [uri] = await next(alpha, 'listening')
    const beta = nodeOf(t, 'beta', { connect: uri, kinds: [budget] })
    await beta.ready()
    const [here, there] = [alpha, beta].map(({ store }) => store.use(budget, 'calls')) as [Budget, Budget]
    here.grant(100)
    await alpha.store.settled()
    t.equal(there.spend(10), false)
    await setTimeout(waitMs)
    await beta.close()
    t.deepEqual(here.value, { available: 100, left: 100 }, `closed after ${waitMs} ms`)
  }
})

test('transfers rights from a host without audits to a peer that used the budget', async (t) => {
  const clock = new Clock()
  const stores = ['alpha', 'beta'].map((host) => storeAt(clock, host, { kinds: [budget], audit: false })) as [Store, Store]
  const [alpha, beta] = stores.map((store) => store.use(budget, 'calls')) as [Budget, Budget]
  link(...stores)
  alpha.grant(100)
  clock.run(1_000)
  beta.spend(10)
  clock.run(1_000)
  t.ok(await doneIn(clock, 1_000, stores[0].close()))
  t.deepEqual(beta.value, { available: 100, left: 100 })
})

test('transfers rights from a host without audits to an auditing peer that never used the budget', async (t) => {
  const clock = new Clock()
  const [page, site] = [storeAt(clock, 'page', { kinds: [budget], audit: false }), storeAt(clock, 'site', { kinds: [budget] })]
  link(page, site)
  page.use(budget, 'calls').grant(100)
  clock.run(1_000)
  t.ok(await doneIn(clock, 1_000, page.close()))
  t.deepEqual(site.use(budget, 'calls').value, { available: 100, left: 100 })
})

test('transfers no rights on close to a peer that may not write to the budget', async (t) => {
  const clock = new Clock()
  const authorize = ({ host }: { host: string }): boolean | { write: boolean } => host !== 'page' || { write: false }
  const [page, alpha, beta] = ['page', 'alpha', 'beta'].map((host) => storeAt(clock, host, { kinds: [budget], authorize })) as [
    Store,
    Store,
    Store
  ]
  for (const other of [page, beta]) link(alpha, other)
  alpha.use(budget, 'calls').grant(100)
  clock.run(1_000)
  t.ok(await doneIn(clock, 1_000, alpha.close()))
  t.deepEqual([page, beta].map((store) => store.use(budget, 'calls').available), [0, 100])
})

test('transfers rights to the remaining host when the others close at the same moment', async (t) => {
  for (const stays of [0, 1, 2]) {
    const { clock, stores, budgets } = hosts('alpha', 'beta', 'gamma')
    stores.forEach((store, i) => stores.slice(0, i).forEach((other) => link(store, other)))
    for (const one of budgets) one.grant(100)
    clock.run(1_000)
    const closing = stores.filter((_, i) => i !== stays).map((store) => store.close())
    t.ok(await doneIn(clock, 1_000, Promise.all(closing)))
    t.deepEqual(budgets[stays]?.value, { available: 300, left: 300 }, `${stores[stays]?.host} stays`)
  }
})

test('transfers rights to the remaining host when the others leave within milliseconds', slow, async (t) => {
  for (let seed = 1; seed <= 60; seed += 1) {
    const network = new Network({ seed, links: { latencyMs: { mean: 2 } } })
    const names = ['a', 'b', 'c', 'd', 'e']
    for (const [i, name] of names.entries()) {
      network.add(name, { kinds: [budget] })
      for (const other of names.slice(0, i)) network.link(other, name)
    }
    network.run(1_000)
    for (const { store } of network.hosts) store.use(budget, 'calls').grant(100)
    network.run(1_000)
    const [stays, ...others] = network.chance.shuffled(network.hosts) as [SimHost, ...SimHost[]]
    let left = 0
    for (const host of others)
      network.clock.after(5 * network.chance.next(), () =>
        void host.stop(true).then(() => {
          left += 1
        }))
    for (let i = 0; i < 1_000 && left < others.length; i += 1) {
      network.run(1)
      await runPromises()
    }
    const { value } = stays.store.use(budget, 'calls')
    if (value.available !== 500) t.deepEqual(value, { available: 500, left: 500 }, `seed ${seed}, ${stays.name} stays`)
  }
  t.pass('all of them')
})

test('does not pass rights around until the timeout when all hosts close at the same moment', async (t) => {
  const alpha = nodeOf(t, 'alpha', { listen: 'tcp://127.0.0.1:0', kinds: [budget] })
  const [uri] = await next(alpha, 'listening')
  const beta = nodeOf(t, 'beta', { connect: uri, kinds: [budget] })
  await beta.ready()
  for (const { store } of [alpha, beta]) store.use(budget, 'calls').grant(100)
  await Promise.all([alpha.store.settled(), beta.store.settled()])
  await Promise.all([alpha.close(), beta.close()])
  const { recvChanges, sentChanges } = alpha.store.statistics()
  t.ok(recvChanges + sentChanges < 20, `${recvChanges + sentChanges} changes`)
})

test('withdraws its request when a host with a journal closes', async (t) => {
  const clock = new Clock()
  const [alpha, beta] = [
    storeAt(clock, 'alpha', { kinds: [budget] }),
    storeAt(clock, 'beta', { kinds: [budget], journal: new Shelf(new Chance(1)).open(clock) })
  ]
  link(alpha, beta)
  alpha.use(budget, 'calls').grant(100)
  clock.run(1_000)
  beta.use(budget, 'calls').spend(10)
  const closing = beta.close()
  await doneIn(clock, 500, closing)
  t.ok(await doneIn(clock, 500, closing))
  t.deepEqual(alpha.use(budget, 'calls').value, { available: 100, left: 100 })
})

test('reclaims rights only once when a listener reclaims them too', (t) => {
  const { clock, stores: [bank] } = hosts('bank')
  const open = (): [Store, Budget, () => void] => {
    const store = storeAt(clock, 'shop', { kinds: [budget] })
    return [store, store.use(budget, 'calls'), link(bank, store)]
  }
  for (let life = 0; life < 2; life += 1) {
    const [, rights, crash] = open()
    rights.grant(10)
    clock.run(1_000)
    crash()
  }
  const [shop, rights] = open()
  clock.run(1_000)
  shop.on('change', () => {
    rights.reclaim()
  })
  rights.reclaim()
  t.deepEqual(rights.value, { available: 20, left: 20 })
  t.end()
})

test('warns, and names reclaim, when a spend fails only because an ended life holds the rights', async (t) => {
  const warnings = warningsIn(t)
  const { clock, stores: [a, b], budgets: [alpha, beta] } = hosts('alpha', 'beta')
  const cut = link(a, b)
  alpha.grant(10)
  beta.grant(5)
  clock.run(1_000)
  cut()
  const next = storeAt(clock, 'alpha', { kinds: [budget] })
  link(next, b)
  clock.run(1_000)
  const again = next.use(budget, 'calls')
  t.deepEqual([again.spend(16), again.spend(5), warnings.length], [false, false, 0], 'too much is asked, or a peer has enough')
  clock.run(2_000)
  t.deepEqual([again.spend(6), beta.spend(6)], [false, false])
  t.deepEqual(warnings.map((text) => /^10 of the budget "calls".*reclaim\(\).*"alpha"/.test(text)), [true, true])
})

test('reclaims the rights of a crashed life', (t) => {
  const { clock, stores: [a, b], budgets: [alpha, beta] } = hosts('alpha', 'beta')
  const cut = link(a, b)
  alpha.grant(10)
  alpha.spend(4)
  clock.run(1_000)
  cut()
  const next = storeAt(clock, 'alpha', { kinds: [budget] })
  link(next, b)
  clock.run(1_000)
  const again = next.use(budget, 'calls')
  t.deepEqual(
    [again.value, again.spend(), beta.reclaim()],
    [{ available: 0, left: 6 }, false, 0],
    'only its own host takes it back'
  )
  t.deepEqual([again.reclaim(), again.reclaim(), again.value], [6, 0, { available: 6, left: 6 }])
  clock.run(1_000)
  t.equal(beta.spend(6), false)
  clock.run(1_000)
  t.equal(beta.spend(6), true)
  t.end()
})

test('transfers rights to a host that is back on its journal after it reclaimed them without it', (t) => {
  for (const between of [1, 2, 3]) {
    const { clock, stores: [a], budgets: [alpha] } = hosts('alpha')
    const shelf = new Shelf(new Chance(1))
    const start = (options: Partial<StoreOptions>): { account: Budget; cut: () => void } => {
      const store = storeAt(clock, 'beta', { kinds: [budget], ...options })
      const cut = link(a, store)
      clock.run(1_000)
      return { account: store.use(budget, 'calls'), cut }
    }
    alpha.grant(1_000)
    const spend = ({ account }: { account: Budget }): boolean => {
      const n = account.available + 1
      if (account.spend(n)) return true
      clock.run(3_000)
      return account.spend(n)
    }
    const first = start({ journal: shelf.open(clock) })
    t.equal(spend(first), true)
    first.cut()
    shelf.crash()
    for (let i = 0; i < between; i += 1) {
      const bare = start({})
      bare.account.reclaim()
      t.equal(spend(bare), true, `start ${i + 1} without the journal`)
      bare.cut()
    }
    const again = start({ journal: shelf.open(clock) })
    t.equal(spend(again), true, `with the journal, after ${between} without`)
    again.cut()
    const last = start({})
    t.equal(spend(last), true, 'and without it once more')
    last.cut()
  }
  t.end()
})

test('restores rights from a journal, but not from a copy of it', (t) => {
  const clock = new Clock()
  const shelf = new Shelf(new Chance(1))
  const start = (): Budget => storeAt(clock, 'alpha', { kinds: [budget], journal: shelf.open(clock) }).use(budget, 'calls')
  const first = start()
  first.grant(10)
  first.spend(4)
  clock.run(1_000)
  const backup = shelf.copy()
  shelf.crash()
  t.deepEqual(start().value, { available: 6, left: 6 })
  shelf.putBack(backup, false)
  t.deepEqual(start().value, { available: 0, left: 6 })
  t.end()
})

test('closes quickly when all hosts without journals close at the same moment', slow, (t) => {
  for (const size of [2, 3, 8]) {
    const network = new Network({ seed: size, links: { latencyMs: 1 }, hosts: { kinds: [budget] } })
    const stores = Array.from({ length: size }, (_, i) => network.add(`h${i}`).store)
    for (const [i, { host }] of stores.entries()) for (const other of stores.slice(0, i)) network.link(host, other.host)
    for (const [i, store] of stores.entries()) store.use(budget, 'x').grant(10 + i)
    network.run(2_000)
    for (const host of network.hosts) void host.stop()
    network.run(20)
    t.deepEqual(stores.flatMap((store) => store.peers().filter(({ connected }) => connected)), [], `${size} hosts`)
  }
  t.end()
})
