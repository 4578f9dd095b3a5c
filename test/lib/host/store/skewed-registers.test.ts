/**
 * Tests that registers written with a clock that was ahead reach the peers as soon as it is
 * corrected.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import type { RegisterKind } from '../../../../lib/protocol/kinds/register.js'
import { register } from '../../../../addons/entries/kinds.js'
import { createSmallStore } from '../../../../addons/node/browser/create-small.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { wire } from '../../protocol/kinds/registers.js'
import { ann, bob, hostOf as signedAt, Machine } from '../../../addons/signed/hosts.js'
import { Clock, doneIn } from '../../../support/clock.js'
import { storeAt as plainAt } from '../../../support/stores.js'
import { slow } from '../../../support/slow.js'

const hour = 3_600_000

const near = { stamps: 'near' } as const
const storeAt: typeof plainAt = (clock, host, options) => plainAt(clock, host, { ...near, ...options })
const hostOf: typeof signedAt = (clock, person, options) => signedAt(clock, person, { ...near, ...options })

/** A host whose clock is two hours ahead, and a peer that refuses the register which that host writes. */
class Pair {
  readonly clock = new Clock()
  aheadMs = 2 * hour
  readonly web: Store
  readonly peer: Store

  constructor() {
    this.web = storeAt(this.clock, 'web', { now: () => this.clock.date() + this.aheadMs, expect: ['peer'] })
    this.peer = storeAt(this.clock, 'peer', { expect: ['web'] })
    link(this.web, this.peer)
    this.clock.run(1_000)
  }

  /** The value at both, and whether both are coherent. */
  get state(): unknown[] {
    return [this.web, this.peer].flatMap((store) => [store.register('tariff').value, store.coherent])
  }
}

test('rewrites the registers of a page that uses pull-gossip/kinds', (t) => {
  const clock = new Clock()
  let aheadMs = 2 * hour
  const page = createSmallStore({ host: 'page', time: clock, now: () => clock.date() + aheadMs, kinds: [register], ...near }, {})
  const site = storeAt(clock, 'site')
  link(page, site)
  const tariff = page.use(register, 'tariff')
  tariff.write('low')
  clock.run(1_000)
  aheadMs = 0
  clock.run(70_000)
  t.deepEqual(
    [tariff.read(), site.register('tariff').read()],
    [{ coherent: true, value: 'low' }, { coherent: true, value: 'low' }]
  )
  t.end()
})

test('keeps a value that another host wrote in the meantime', (t) => {
  const pair = new Pair()
  const { clock, web, peer } = pair
  web.register('tariff').write('low')
  clock.run(1_000)
  peer.register('tariff').write('high')
  clock.run(1_000)
  pair.aheadMs = 0
  clock.run(70_000)
  t.deepEqual(pair.state, ['high', true, 'high', true])
  t.end()
})

test('keeps a value that another host wrote after an offline deletion', (t) => {
  const clock = new Clock()
  let aheadMs = 2 * hour
  const [web, peer] = [storeAt(clock, 'web', { now: () => clock.date() + aheadMs }), storeAt(clock, 'peer')]
  web.register('tariff').write('low')
  web.delete({ kind: 'register', name: 'tariff' })
  clock.run(1_000)
  peer.register('tariff').write('high')
  link(web, peer)
  clock.run(5_000)
  aheadMs = 0
  clock.run(70_000)
  t.deepEqual([web, peer].map((store) => store.register('tariff').value), ['high', 'high'])
  t.end()
})

test('keeps an overwrite when a write arrives in the meantime that is older than the overwritten one', (t) => {
  const pair = new Pair()
  const { clock, web, peer } = pair
  const away = storeAt(clock, 'away')
  away.register('tariff').write('oldest')
  clock.run(1_000)
  peer.register('tariff').write('seen')
  clock.run(1_000)
  web.register('tariff').write('edited')
  link(away, peer)
  clock.run(1_000)
  pair.aheadMs = 0
  clock.run(70_000)
  t.deepEqual(pair.state, ['edited', true, 'edited', true])
  t.end()
})

test('does not bring an overwritten value back when two fast clocks are corrected in turn', (t) => {
  const pair = new Pair()
  const { clock, web, peer } = pair
  let aheadMs = hour
  const away = storeAt(clock, 'away', { now: () => clock.date() + aheadMs })
  away.register('tariff').write('concurrent')
  peer.register('tariff').write('seen')
  clock.run(1_000)
  web.register('tariff').write('edited')
  link(away, peer)
  clock.run(1_000)
  aheadMs = 0
  clock.run(70_000)
  pair.aheadMs = 0
  clock.run(70_000)
  t.deepEqual(pair.state, ['edited', true, 'edited', true])
  t.end()
})

test('keeps an overwrite, or a write that arrives after a restart, in whichever order the journal is read', async (t) => {
  for (let seed = 1; seed <= 8; seed += 1) {
    const clock = new Clock()
    const shelf = new Shelf(new Chance(seed))
    const peer = storeAt(clock, 'peer')
    const fast = storeAt(clock, 'web', { now: () => clock.date() + hour, journal: shelf.open(clock) })
    const names = ['tariff', 'note']
    const cut = wire(fast, peer)
    for (const name of names) peer.register(name).write('seen')
    clock.run(1_000)
    cut()
    for (const name of names) fast.register(name).write('edited')
    await doneIn(clock, 5_000, fast.close())
    peer.register('note').write('later')
    const web = storeAt(clock, 'web', { journal: shelf.open(clock) })
    link(web, peer)
    clock.run(70_000)
    for (const store of [web, peer]) t.deepEqual(names.map((name) => store.register(name).value), ['edited', 'later'])
  }
})

for (const [when, size, restarts] of [['after a restart', 1, 2], ['of over 1,000 registers', 1_001, 0]] as const) {
  test(
    `keeps the overwrites ${when} when the host has forgotten the author of the old values`,
    size > 1 ? slow : {},
    async (t) => {
      const clock = new Clock()
      const shelf = new Shelf(new Chance(1))
      let aheadMs = 7 * 24 * hour
      const start = (): Store => plainAt(clock, 'web', { now: () => clock.date() + aheadMs, journal: shelf.open(clock) })
      let web = start()
      const peer = plainAt(clock, 'peer')
      const names = Array.from({ length: size }, (_, i) => `door${i}`)
      const cut = wire(web, peer)
      for (const name of names) peer.register(name).write('old')
      clock.run(1_000)
      cut()
      for (const name of [...names, 'note']) web.register(name).write('edited')
      clock.run(hour)
      peer.register('note').write('later')
      for (let i = 0; i < restarts; i += 1) {
        await doneIn(clock, 5_000, Promise.all([web.compact().catch(() => {}), web.close()]))
        web = start()
      }
      aheadMs = 0
      link(web, peer)
      clock.run(70_000)
      link(web, peer)
      clock.run(70_000)
      for (const store of [web, peer]) {
        t.deepEqual(names.filter((name) => store.register(name).value !== 'edited'), [])
        t.equal(store.register('note').value, 'later')
      }
    }
  )
}

test('keeps an edit when the write that it follows had lost before the clock went wrong', (t) => {
  const clock = new Clock()
  let aheadMs = 0
  const [web, peer] = [storeAt(clock, 'web', { now: () => clock.date() + aheadMs }), storeAt(clock, 'peer')]
  peer.register('tariff').write('lost')
  clock.run(1_000)
  web.register('tariff').write('won')
  const cut = wire(web, peer, { send: false })
  clock.run(1_000)
  cut()
  aheadMs = 2 * hour
  clock.run(hour)
  web.register('tariff').write('edited')
  aheadMs = 0
  link(web, peer)
  clock.run(70_000)
  t.deepEqual([web, peer].map((store) => store.register('tariff').value), ['edited', 'edited'])
  t.end()
})

test('keeps that value when an early expiry has started a new life', (t) => {
  const pair = new Pair()
  const { clock, web, peer } = pair
  pair.aheadMs = 0
  web.counter('calls', { expire: clock.date() + hour }).increment()
  clock.run(1_000)
  pair.aheadMs = 2 * hour
  web.register('tariff').write('low')
  clock.run(120_000)
  const { id } = web.replica.own
  pair.aheadMs = 0
  clock.run(70_000)
  t.notEqual(web.replica.own.id, id)
  for (let i = 0; i < 2; i += 1) {
    link(web, peer)
    clock.run(70_000)
  }
  t.deepEqual(pair.state, ['low', true, 'low', true])
  t.end()
})

test('changes nothing at peers when the clock is wrongly set back', (t) => {
  const pair = new Pair()
  const { clock, web } = pair
  pair.aheadMs = 0
  web.register('tariff').write('low')
  clock.run(1_000)
  const { have } = web.replica.own.held
  pair.aheadMs = -2 * hour
  clock.run(120_000)
  t.equal(web.replica.own.held.have, have)
  t.end()
})

test('keeps the expiry of a register that a new life rewrites', (t) => {
  const pair = new Pair()
  const { clock, web, peer } = pair
  const expire = clock.date() + 10 * hour
  pair.aheadMs = 0
  web.counter('calls', { expire: clock.date() + hour }).increment()
  clock.run(1_000)
  pair.aheadMs = 2 * hour
  web.register('tariff').write('low', { expire })
  clock.run(120_000)
  pair.aheadMs = 0
  clock.run(70_000)
  for (let i = 0; i < 2; i += 1) {
    link(web, peer)
    clock.run(70_000)
  }
  t.deepEqual([web, peer].map((store) => store.register('tariff').expire), [expire, expire])
  t.end()
})

test("rewrites a clear, and not another identity's value, in a signed store", (t) => {
  const clock = new Clock()
  let aheadMs = 0
  const [hers, his] = [hostOf(clock, ann, { now: () => clock.date() + aheadMs }), hostOf(clock, bob)]
  link(hers, his)
  for (const host of [hers, his]) host.register('like').write(host === hers ? 'Ann' : 'Bob')
  clock.run(1_000)
  aheadMs = 2 * hour
  hers.register('like').clear()
  clock.run(1_000)
  aheadMs = 0
  clock.run(50_000)
  t.deepEqual([hers, his].map((host) => [...host.me.by(host.register('like')).value]), [[[bob.id, 'Bob']], [[bob.id, 'Bob']]])
  t.end()
})

test("replaces the identity's older value, but not a newer one of another, in a signed store", (t) => {
  const clock = new Clock()
  let aheadMs = 0
  const [laptop, phone] = [hostOf(clock, ann), hostOf(clock, ann, { now: () => clock.date() + aheadMs })]
  const his = hostOf(clock, bob)
  for (const host of [laptop, phone]) link(host, his)
  laptop.register('vote').write('old')
  clock.run(1_000)
  aheadMs = 2 * hour
  phone.register('vote').write('new')
  clock.run(1_000)
  his.register('vote').write('his')
  clock.run(1_000)
  aheadMs = 0
  clock.run(50_000)
  for (const host of [laptop, phone, his]) {
    const vote = host.register('vote')
    t.deepEqual([vote.value, host.me.by(vote).value.get(ann.id)], ['his', 'new'])
  }
  t.end()
})

test('keeps the expiry of a signed register when the clock is corrected between two starts', (t) => {
  const clock = new Clock()
  const expire = clock.date() + 10 * hour
  const machine = new Machine(clock, ann, { ...near, now: () => clock.date() + 2 * hour })
  const his = hostOf(clock, bob)
  machine.host.register('post').write('Soup?', { expire })
  clock.run(1_000)
  machine.options = { ...near, restored: true }
  machine.restart()
  for (let i = 0; i < 2; i += 1) {
    link(machine.host, his)
    clock.run(1_000)
  }
  t.deepEqual([his.register('post').value, his.register('post').expire], ['Soup?', expire])
  t.end()
})

test('scans and rewrites only some names in each turn', slow, (t) => {
  const pair = new Pair()
  const { clock, web, peer } = pair
  const count = 5_000
  for (let i = 0; i < count; i += 1) web.register(`tariff ${i}`).write('low')
  clock.run(120_000)
  const kind = web.replica.kind('register') as RegisterKind
  const { aheadMs } = kind
  const most = { looks: 0, writes: 0 }
  const looked = new Set<unknown>()
  kind.aheadMs = (...args) => {
    looked.add(args[0])
    return aheadMs.apply(kind, args)
  }
  t.teardown(() => Object.assign(kind, { aheadMs }))
  pair.aheadMs = 0
  for (let ms = 0; ms < 70_000; ms += 1) {
    const { have } = web.replica.own.held
    looked.clear()
    clock.run(1)
    most.looks = Math.max(most.looks, looked.size)
    most.writes = Math.max(most.writes, web.replica.own.held.have - have)
  }
  t.ok(most.looks <= 1_000 && most.writes <= 1_000, `${most.looks} looked at, ${most.writes} written`)
  t.equal(peer.names().length, count, 'and all come to the peer')
  t.end()
})

test('keeps the edit of a slow host when that has refused over 10,000 registers', slow, (t) => {
  const pair = new Pair()
  const { clock, web, peer } = pair
  web.on('clock', () => {})
  pair.aheadMs = -hour
  peer.register('tariff').write('older')
  for (let i = 0; i < 10_001; i += 1) peer.register(`row/${i}`).write(i)
  clock.run(1_000)
  web.register('tariff').write('newer')
  clock.run(1_000)
  pair.aheadMs = 0
  clock.run(70_000)
  t.deepEqual(pair.state, ['newer', true, 'newer', true])
  t.end()
})

test('lets each refused write win when it has followed an edit of the slow host', (t) => {
  const pair = new Pair()
  const { clock, web, peer } = pair
  web.on('clock', () => {})
  pair.aheadMs = -hour
  for (const [store, name] of [[peer, 'a'], [web, 'a'], [web, 'b'], [peer, 'b'], [peer, 'c'], [web, 'c']] as const) {
    store.register(name).write(store.host)
    clock.run(1_000)
  }
  pair.aheadMs = 0
  clock.run(70_000)
  for (const store of [web, peer]) t.deepEqual(['a', 'b', 'c'].map((name) => store.register(name).value), ['web', 'peer', 'web'])
  t.end()
})
