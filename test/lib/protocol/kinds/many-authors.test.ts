/**
 * Tests names with many authors, which keep summaries of their cells: reads stay exact, and visit few
 * cells.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import { budget, distinct, expiringCounter, expiringRegister, slidingWindow } from '../../../../addons/entries/kinds.js'
import { Cell } from '../../../../lib/protocol/log/cells.js'
import { Name } from '../../../../lib/protocol/log/names.js'
import { bigint } from '../../../../lib/protocol/kinds/bigint.js'
import { BudgetKind } from '../../../../addons/kinds/budget/budget-kind.js'
import { DistinctKind, markOf } from '../../../../addons/kinds/distinct/distinct-kind.js'
import { SetKind } from '../../../../lib/protocol/kinds/set.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { faultsIn, from, seedsOf, toldOf } from '../../../sim/seeds.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { storeAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'
import { visitsOf } from '../../../support/work.js'

const kinds = [budget, distinct, expiringCounter, expiringRegister, slidingWindow]
const sets = new SetKind({ elementsMax: 3, removedBytesMax: 1_000 })
const ttl = { ttlMs: 3_600_000 }

/** Runs `run` while a getter of a class is replaced. */
function withGetter<T>(prototype: object, key: string, get: (real: () => unknown) => unknown, run: () => T): T {
  const real = Object.getOwnPropertyDescriptor(prototype, key) as PropertyDescriptor
  Object.defineProperty(prototype, key, {
    get(this: object): unknown {
      return get(() => real.get?.call(this))
    }
  })
  try {
    return run()
  } finally {
    Object.defineProperty(prototype, key, real)
  }
}

/** Stores the next change of an author, as if a peer had sent it. */
function learn(store: Store, id: string, kind: string, text: string, part: string, body: unknown, expire: number | null): void {
  const replica = replicaOf(store)
  const author = replica.log.meet(id)
  if (author === null) throw new Error(`${id} is no author`)
  const seq = author.held.have + 1
  replica.learn({
    author,
    seq,
    kind: replica.kind(kind),
    text,
    part,
    expire,
    known: null,
    body,
    from: 0,
    repairs: null,
    permit: null
  })
}

function readAll(store: Store): string {
  const window = store.use(slidingWindow, 'x')
  const { value, granted } = store.use(budget, 'x')
  const expiring = [store.use(expiringCounter, 'x'), store.use(expiringRegister, 'x')]
  const shares = replicaOf(store).log.names.find('budget', 'x')
  const set = replicaOf(store).log.names.find('set', 'x')
  const accounts = shares && [...new BudgetKind().shares(shares)]
  return JSON.stringify([
    [store.counter('x').value, store.counter('x').exists, String(store.counter('x', bigint).value), store.register('x').value],
    [value, granted, accounts?.map(([id, { rights, received, lacks }]) => [id, rights, received, lacks].join()).sort()],
    [window.value, window.msUntilRoom(50), store.use(distinct, 'x').value, expiring.map((one) => [one.value, one.expire])],
    set && ['=a', '=b', '=c'].map((part) => sets.standing(set, part).map(({ author }) => author.id).sort()),
    [set?.size, sets.exceedsLimit(set, '=new', 1)],
    [store.counter('undeleted').value, store.names()]
  ])
}

/** One change of any kind by one of 90 authors. Cells are written, overwritten, superseded and dropped. */
function receive(store: Store, chance: Chance, now: number): void {
  const idOf = (): string => `h${chance.whole(1, 30)}~${chance.whole(1, 3)}`
  const amount = (): number => (chance.odds(0.01) ? Number.MAX_SAFE_INTEGER - chance.whole(0, 9) : chance.whole(0, 9))
  const put = (kind: string, part: string, body: unknown, expire = chance.odds(0.05) ? now + 20_000 : null, text = 'x'): void =>
    learn(store, idOf(), kind, text, part, body, expire)
  const [stamp, endsAt] = [(now - chance.whole(0, 20_000)) * 1_024, now + chance.whole(1, 30_000)]
  const floor = chance.odds(0.02) ? stamp - 1 : 0
  const until = now - now % 60_000 + 120_000
  const mark = `${chance.whole(0, 9)}${chance.whole(0, 9)}${chance.whole(1, 9)}`
  const seq = chance.whole(1, 40)
  chance.pick([
    () => put('counter', '', [amount(), amount()]),
    () => put('counter', '', [amount(), amount()], undefined, 'undeleted'),
    () => put('counter:bigint', '', [String(amount()), String(amount())]),
    () => chance.odds(0.3) && put('-counter', chance.odds(0.1) ? '' : idOf(), [amount(), amount()], null),
    () => put('register', '', chance.odds(0.2) ? [stamp] : [stamp, amount()]),
    () => chance.odds(0.05) && put('-register', '', [stamp], null),
    () => put('budget', '', [amount(), amount(), amount()]),
    () => put('budget', `${chance.pick(['<', '>'])}${idOf()}`, amount()),
    () =>
      put(
        'window',
        chance.pick(['60000', '120000']),
        [chance.whole(0, 59), chance.whole(1, 3)],
        until,
        `x:${until.toString(36)}`
      ),
    () => put('distinct', '', mark),
    () => put('set', '', [0, { [idOf()]: seq, [idOf()]: chance.whole(1, 40) }, chance.odds(0.2) ? { [idOf()]: [seq] } : {}]),
    () => put('expiring-counter', '', [stamp, floor, endsAt, amount()], endsAt),
    () => put('expiring-register', '', [stamp, floor, endsAt, amount()], endsAt)
  ].concat(() =>
    put('set', `=${chance.pick(['a', 'b', 'c'])}`, [chance.odds(0.2) ? 0 : seq, chance.odds(0.3) ? { [idOf()]: seq } : {}])
  ))()
}

function write(store: Store, chance: Chance): void {
  chance.pick<() => unknown>([
    () => store.counter('x').increment(chance.whole(-9, 9)),
    () => store.register('x').write(chance.whole(0, 9)),
    () => store.delete({ kind: chance.pick(['counter', 'counter:bigint', 'register']), name: 'x' }),
    () => store.use(budget, 'x').spend(1),
    () => store.use(slidingWindow, 'x').add(),
    () => store.use(distinct, 'x').add(String(chance.next())),
    () => store.use(expiringCounter, 'x').increment(1, { ttlMs: 20_000 })
  ])()
}

/** Plays the same history at two stores. One of them treats no name as crowded, and so keeps no summary. */
function history(seed: number, steps = 2_500): string[] {
  const play = (): string[] => {
    const [clock, chance] = [new Clock(), new Chance(seed)]
    const store = storeAt(clock, 'h1', { kinds, random: () => chance.next(), limits: { graceMs: 1_000, skewMsMax: 1_000 } })
    const readings: string[] = []
    for (let step = 0; step < steps; step += 1) {
      if (chance.odds(0.04)) thrown(() => write(store, chance))
      else receive(store, chance, Math.floor(clock.date()))
      if (chance.odds(0.03)) clock.run(chance.odds(0.02) ? 30_000 : chance.whole(0, 2_000))
      if (chance.odds(0.1)) readings.push(`${step}: ${readAll(store)}`)
    }
    return readings
  }
  const [kept, plain] = [play(), withGetter(Name.prototype, 'isCrowded', () => false, play)]
  const at = kept.findIndex((reading, i) => reading !== plain[i])
  return at < 0 ? [] : [`${kept[at]} instead of ${plain[at]}`]
}

test('reads the same as without summaries when cells of many authors come and go', slow, (t) => {
  const seeds = seedsOf(20)
  t.deepEqual(faultsIn(seeds, history), [], toldOf(seeds))
  t.end()
})

test('reads the same as without summaries when the history is short', slow, (t) => {
  t.deepEqual(history(from, 900), [], `seed ${from}`)
  t.end()
})

/** The sizes and the last cells of a large set, whose element `hot` has many writers, and whose clears remove little. */
function largeSetHistory(seed: number): string[] {
  const [clock, chance] = [new Clock(), new Chance(seed)]
  const store = storeAt(clock, 'host')
  const { log } = replicaOf(store)
  const idOf = (count: number): string => `h${chance.whole(1, count)}~1`
  const seqOf = (id: string): number => (log.meet(id)?.held.have ?? 0) + 1
  const part = (id: string, share: number): object => ({ [id]: chance.whole(1, Math.ceil(share * seqOf(id))) })
  const readings: string[] = []
  for (let step = 0; step < 3_000; step += 1) {
    const [busy, rare] = [idOf(4), idOf(40)]
    const put = (id: string, at: string, body: unknown): void => learn(store, id, 'set', 'x', at, body, null)
    const isRepeat = busy === 'h1~1' && step > 2_000 && chance.odds(0.05)
    const wantsHot = step % 1_000 < 500
    // A clear leaves such a cell, unless it names that author too.
    const other = chance.odds(0.1) ? { 'gone~1': 1 } : {}
    if (chance.odds(0.7)) put(busy, `=${chance.whole(1, 2_000)}`, [isRepeat ? chance.whole(1, 200) : seqOf(busy), other])
    else if (chance.odds(0.2)) learn(store, busy, 'counter', `c${step}`, '', 1, null)
    else if (chance.odds(0.25)) put(rare, '', [0, { ...part(busy, 0.3), ...other }, {}])
    else put(rare, '=hot', [wantsHot ? seqOf(rare) : 0, chance.odds(0.5) ? part(idOf(40), 1) : {}])
    readings.push(`${store.statistics().cells} ${store.set('x').has('hot')}`)
  }
  return [...readings, ...log.names.find('set', 'x')?.cells().map(({ author, seq }) => `${author.id} ${seq}`).sort() ?? []]
}

test('drops the same cells of a large set as a comparison with all cells does', slow, (t) => {
  const seeds = seedsOf(20)
  const faults = faultsIn(seeds, (seed) => {
    const [found, plain] = [
      largeSetHistory(seed),
      withGetter(Name.prototype, 'isCrowded', () => false, () => largeSetHistory(seed))
    ]
    const at = plain.findIndex((reading, i) => reading !== found[i])
    return at < 0 ? [] : [`step ${at}: ${found[at]} instead of ${plain[at]}`]
  })
  t.deepEqual(faults, [], toldOf(seeds))
  t.end()
})

function sketchOf(texts: readonly string[]): string {
  return new DistinctKind().with(undefined, texts.map(markOf))
}

/** The cells of a distinct count after each sketch. Most sketches are small, and some cover many others. */
function distinctHistory(seed: number): string[] {
  const [clock, chance] = [new Clock(), new Chance(seed)]
  const store = storeAt(clock, 'host', { kinds })
  return Array.from({ length: 400 }, () => {
    const count = chance.odds(0.004) ? 2_500 : chance.pick([0, 1, 2, 3, 3, 3, 3, 40])
    const texts = Array.from({ length: count }, (_, i) => String(count > 40 ? 100 + i : chance.whole(1, 150)))
    const expire = chance.odds(0.1) ? Math.floor(clock.date()) + 20_000 : null
    learn(store, `h${chance.whole(1, 200)}~1`, 'distinct', 'x', '', sketchOf(texts), expire)
    return String(replicaOf(store).log.names.find('distinct', 'x')?.cells().map(({ author }) => author.id).sort())
  })
}

test('drops the same cells of a distinct count as a comparison with all cells does', slow, (t) => {
  const seeds = seedsOf(10)
  const faults = faultsIn(seeds, (seed) => {
    const found = distinctHistory(seed)
    const plain = withGetter(Name.prototype, 'isCrowded', () => false, () => distinctHistory(seed))
    const at = plain.findIndex((cells, i) => cells !== found[i])
    return at < 0 ? [] : [`step ${at}: ${found[at]} instead of ${plain[at]}`]
  })
  t.deepEqual(faults, [], toldOf(seeds))
  t.end()
})

test('compares a new sketch with few cells when 1,000 jobs have added to a distinct count', slow, (t) => {
  const store = storeAt(new Clock(), 'host', { kinds })
  const sketches = Array.from({ length: 1_010 }, (_, job) => sketchOf(['regular', `${job}a`, `${job}b`]))
  const receive = (job: number): void => learn(store, `job${job}~1`, 'distinct', 'x', '', sketches[job], null)
  for (let job = 0; job < 1_000; job += 1) receive(job)
  const visits = visitsOf(() => {
    for (let job = 1_000; job < 1_010; job += 1) receive(job)
  })
  t.ok(visits / 10 < 1_000, `${visits / 10} visits for each`)
  t.end()
})

/** For each kind: a write that also reads. Earlier processes have made it too. */
const calls: Record<string, (store: Store, serial: number) => unknown> = {
  counter: (store) => store.counter('x').increment(),
  'deleted counter': (store) => [store.counter('deleted').increment(), store.counter('deleted').exists],
  register: (store, serial) => store.register('x').write(serial),
  'deleted register': (store, serial) => store.register('deleted').write(serial),
  budget: (store) => [store.use(budget, 'x').grant(2), store.use(budget, 'x').spend(1)],
  window: (store) => [store.use(slidingWindow, 'x', { spanMs: 86_400_000 }).add()],
  'expiring counter': (store) => store.use(expiringCounter, 'x', ttl).increment(),
  'expiring register': (store, serial) => store.use(expiringRegister, 'x', ttl).write(serial),
  distinct: (store, serial) => [store.use(distinct, 'x').add(String(serial)), store.use(distinct, 'x').value]
}

/** How often each call reads a cell's body, at its own host and at a peer, after so many earlier processes. */
function looksAfter(processes: number): number[] {
  const clock = new Clock()
  const [store, peer] = ['store', 'peer'].map((host) => storeAt(clock, host, { kinds })) as [Store, Store]
  store.register('deleted').write(0)
  store.delete({ kind: 'register', name: 'deleted' })
  clock.run(10)
  const pod = storeAt(clock, 'pod', { kinds })
  for (const call of Object.values(calls)) call(pod, 0)
  const { log } = replicaOf(pod)
  for (let i = 0; i < processes; i += 1) {
    for (const { name: { kind, text }, part, body, expire } of log.cells()) {
      learn(store, `pod${i}~1`, kind, text, part, replicaOf(pod).kind(kind).encode(body, part), expire)
    }
  }
  store.delete({ kind: 'counter', name: 'deleted' })
  link(store, peer)
  clock.run(1_000)
  return Object.values(calls).map((call) => {
    let looks = 0
    const play = (): void => {
      for (let serial = 1; serial <= 10; serial += 1) {
        call(serial % 2 === 0 ? store : peer, serial + looks)
        clock.run(5)
      }
    }
    play()
    return withGetter(Cell.prototype, 'body', (real) => (looks += 1, real()), () => (play(), looks))
  })
}

test('reads about as many cells in a call when 500 earlier processes have written the name as when 6 have', slow, (t) => {
  const [few, many] = [looksAfter(6), looksAfter(500)]
  Object.keys(calls).forEach((kind, i) => t.ok(Number(many[i]) <= 3 * Number(few[i]), `${kind}: ${many[i]} against ${few[i]}`))
  t.end()
})
