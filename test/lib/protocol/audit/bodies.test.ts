/**
 * Tests audits of values. Idle hosts detect that they hold one change with different values, and
 * agree on one value.
 */
import * as fc from 'fast-check'
import test from 'tape'
import type { Json } from '../../../../lib/base/json.js'
import { canonical, compared, hashOf, hashSaid } from '../../../../lib/protocol/kinds/content-hash.js'
import type { Said } from '../../../../lib/protocol/kinds/content-hash.js'
import { CounterKind } from '../../../../lib/protocol/kinds/counter.js'
import type { Kind } from '../../../../lib/protocol/kinds/kind.js'
import { bigint } from '../../../../lib/protocol/kinds/bigint.js'
import { integer } from '../../../../lib/protocol/kinds/numbers.js'
import { RegisterKind } from '../../../../lib/protocol/kinds/register.js'
import { SetKind } from '../../../../lib/protocol/kinds/set.js'
import { limits } from '../../../../lib/base/limits.js'
import type { Change } from '../../../../lib/protocol/log/change.js'
import type { Expire } from '../../../../lib/protocol/log/expire-time.js'
import { StampClock } from '../../../../lib/protocol/kinds/hybrid-clock.js'
import { Network } from '../../../../addons/entries/sim.js'
import type { SimHost } from '../../../../addons/entries/sim.js'
import { foes } from '../../../../addons/sim/adversaries/foes.js'
import { cellsOf, replicaOf } from '../../../../addons/sim/checks/check.js'
import { holds } from '../../../support/property.js'
import { doubleHistory } from '../../../sim/reused-seqs.js'
import { faultsIn, seedsOf, testOnce, toldOf } from '../../../sim/seeds.js'
import { flip } from '../../../support/corrupt-cell.js'
import { slow } from '../../../support/slow.js'

const brisk = { pingMs: 500, timeoutMs: 4_000, helloMs: 2_000, graceMs: 4_000, skewMsMax: 400 }

/** Long enough to count all values twice, and to find what differs in quiet parts. */
const mendMs = 40 * brisk.pingMs

/** Hosts in a line, that expect their neighbours. */
function line(names: string): { network: Network; hosts: SimHost[]; found: string[] } {
  const network = new Network({ seed: 1, hosts: { limits: brisk }, links: { streams: [{ expected: true }, { expected: true }] } })
  const hosts = [...names].map((name) => network.add(name))
  for (let i = 1; i < hosts.length; i += 1) network.link(names[i - 1] as string, names[i] as string)
  const found: string[] = []
  for (const { name, store } of hosts) store.on('differs', ({ peer, count }) => found.push(`${name} ${peer.host} ${count}`))
  network.run(1_000)
  return { network, hosts, found }
}

/** A host's memory fails: it now holds another value of an author's change. */
function forget({ store }: SimHost, by: string, text: string, body: Json): Change {
  const replica = replicaOf(store)
  const change = [...replica.log.cells()].find(({ name, author }) => name.text === text && author.host === by)
  if (change === undefined) throw new Error(`${store.host} holds nothing of ${by} in ${text}`)
  flip(change, replica.kind(change.name.kind).decode(body, change.part))
  return change
}

function bodies(hosts: readonly SimHost[], text: string): (string | undefined)[] {
  return hosts.map(({ store }) =>
    [...cellsOf(store).values()].filter(({ name }) => name === text).map(({ body }) => JSON.stringify(body)).sort().join()
  )
}

for (const expire of [undefined, 1_000_000]) {
  testOnce(
    `all hosts keep the greater of two values of one change when its author is gone, ${
      expire === undefined ? 'without' : 'with'
    } expiry`,
    (t) => {
      const { network, hosts, found } = line('abcd')
      const [, b, c] = hosts as [SimHost, SimHost, SimHost]
      const lost = network.add('lost')
      network.link('lost', 'b')
      lost.store.counter('calls', expire === undefined ? {} : { expire: lost.now + expire }).increment(5)
      lost.store.counter('other').increment(5)
      network.run(2_000)
      network.crash('lost')
      forget(b, 'lost', 'calls', [3, 0])
      forget(c, 'lost', 'other', [7, 0])
      network.run(mendMs)
      t.deepEqual([bodies(hosts, 'calls'), bodies(hosts, 'other')], [Array(4).fill('[5,0]'), Array(4).fill('[7,0]')])
      t.ok(found.length > 0, found.join('; '))
      t.deepEqual(hosts.flatMap(({ store }) => store.doubts().filter(({ host }) => host !== 'lost')), [])
      t.end()
    }
  )
}

testOnce('a connected author rewrites its own value, whatever other hosts hold', (t) => {
  const { network, hosts, found } = line('abc')
  const [a, b, c] = hosts as [SimHost, SimHost, SimHost]
  a.store.counter('calls').increment(5)
  network.run(2_000)
  forget(b, 'a', 'calls', [9, 0])
  forget(c, 'a', 'calls', [9, 0])
  network.run(mendMs)
  t.deepEqual(bodies(hosts, 'calls'), Array(3).fill('[5,0]'))
  t.equal(replicaOf(a.store).own.held.have, 2, 'once')
  t.comment(found.join('; '))
  t.end()
})

testOnce('the journal saves the value that hosts agreed on, and the value that its host rewrote', (t) => {
  const { network, hosts: [a] } = line('a')
  const lost = network.add('lost')
  const [b, c] = [network.add('b', { journal: {} }), network.add('c')]
  for (const name of ['lost', 'a', 'c']) network.link(name, 'b')
  b.store.counter('ours').increment(2)
  lost.store.counter('calls').increment(5)
  network.run(2_000)
  network.crash('lost')
  for (const host of [c, a as SimHost]) {
    forget(host, 'lost', 'calls', [7, 0])
    forget(host, 'b', 'ours', [1, 0])
  }
  network.run(mendMs)
  network.part(['a', 'c'], ['b'])
  network.restart('b')
  network.run(100)
  t.deepEqual([b.lives, b.store.counter('calls').value, b.store.counter('ours').value], [2, 7, 2])
  t.deepEqual([...cellsOf(b.store).values()].map(({ author, seq }) => `${author.slice(0, 1)} ${seq}`).sort(), ['b 2', 'l 1'])
  t.end()
})

testOnce('two hosts are in doubt as differs while one of them refuses the greater value', (t) => {
  const { network, hosts: [a] } = line('a')
  const [lost, b] = [network.add('lost'), network.add('b', { limits: { ...brisk, bodyBytesMax: 20 } })]
  for (const name of ['lost', 'b']) network.link(name, 'a')
  lost.store.register('motd').write('short')
  network.run(2_000)
  network.crash('lost')
  forget(a as SimHost, 'lost', 'motd', [2 ** 50, 'longer than b takes'])
  network.run(mendMs)
  t.deepEqual([a as SimHost, b].map(({ store }) => store.register('motd').value), ['longer than b takes', 'short'])
  t.deepEqual(
    [b, a as SimHost].map(({ store }) =>
      store.doubts().filter(({ host }) => host !== 'lost').map(({ host, why }) => `${host} ${why}`)
    ),
    [['a differs'], ['b differs']]
  )
  const before = a?.store.statistics().audits ?? 0
  network.run(160 * brisk.pingMs)
  const audits = (a?.store.statistics().audits ?? 0) - before
  t.ok(audits > 4 && audits <= 12, `${audits} audits in 160 rounds`)
  b.core.limits.bodyBytesMax = 100
  network.run(20 * brisk.pingMs)
  t.deepEqual([b.store.register('motd').value, b.store.doubts()], ['longer than b takes', []])
  t.end()
})

testOnce('a duplicate with another value changes nothing, unless it is a repair from an audit', (t) => {
  const { network, hosts } = line('ab')
  const [a, b] = hosts as [SimHost, SimHost]
  a.store.counter('calls').increment(5)
  network.run(600)
  const hand = foes(network, []).hand('b')
  hand.say({ s: [1, replicaOf(a.store).own.id], k: 'counter', q: [1], n: ['calls'], c: [[900, 0]] })
  network.run(600)
  t.deepEqual([b.store.counter('calls').value, replicaOf(b.store).sessions.size], [5, 2])
  t.end()
})

const json = fc.jsonValue({ maxDepth: 4 }) as fc.Arbitrary<Json>

/** The same value with its keys in another order. */
function turned(value: Json): Json {
  if (Array.isArray(value)) return (value as readonly Json[]).map(turned)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value as Record<string, Json>).reverse().map(([key, item]) => [key, turned(item)]))
}

testOnce('a hash of JSON depends on the value, and not on the order of keys', slow, async (t) => {
  await holds(
    t,
    'turned',
    fc.property(json, (value) => hashOf(value) === hashOf(turned(value)) && canonical(value) === canonical(turned(value))),
    2_000
  )
  await holds(
    t,
    'another',
    fc.property(json, json, (a, b) => (canonical(a) === canonical(b)) === (hashOf(a) === hashOf(b))),
    5_000
  )
  t.equal(
    canonical({ b: [1, null], 9: '"', 10: {}, a: -0 }),
    '{"10":{},"9":"\\"","a":0,"b":[1,null]}',
    'also keys that engines put first'
  )
  t.equal(hashOf([-0, 0]), hashOf([0, -0]), 'JSON knows one zero')
  const alike: Json[] = [
    null,
    false,
    true,
    0,
    1,
    -1,
    2 ** 32,
    2 ** 32 + 1,
    -(2 ** 32),
    2 ** 53 - 1,
    0.5,
    1e300,
    '',
    '0',
    '1',
    'null',
    [],
    [[]],
    [0],
    [1],
    [0, 0],
    [0, 1],
    [1, 0],
    [[0], 1],
    [0, [1]],
    {},
    [{}],
    { a: 0 },
    { a: 1 },
    { b: 0 },
    { a: 0, b: 1 },
    { a: 1, b: 0 },
    { a: {}, b: [] },
    { a: [], b: {} },
    { a: null },
    { a: { b: 0 } },
    { a: 'b' },
    { b: 'a' }
  ]
  t.equal(new Set(alike.map(hashOf)).size, alike.length)
  const numbers = new Set(Array.from({ length: 100_000 }, (_, i) => hashOf([i % 1_000, Math.floor(i / 1_000)])))
  t.ok(numbers.size >= 99_990, `${numbers.size} of 100,000 pairs differ`)
})

const kinds: readonly Kind[] = [
  new CounterKind(integer),
  new CounterKind(bigint),
  new SetKind(limits),
  new RegisterKind(new StampClock(limits), limits)
]
const count = fc.oneof(fc.nat(3), fc.maxSafeNat())
const wire: fc.Arbitrary<{ kind: Kind; body: Json; part: string }> = fc.oneof(
  fc.tuple(count, count).map((body) => ({ kind: kinds[0] as Kind, body, part: '' })),
  fc.tuple(count, count).map((body) => ({ kind: kinds[1] as Kind, body: body.map(String), part: '' })),
  fc.tuple(count, fc.constantFrom({}, { 'a~1': 3 })).map((body) => ({ kind: kinds[2] as Kind, body, part: '=x' })),
  fc.constantFrom({}, { 'a~1': 3 }).map((removed) => ({ kind: kinds[2] as Kind, body: [0, removed, {}], part: '' })),
  fc.tuple(count, json).map((body) => ({ kind: kinds[3] as Kind, body, part: '' }))
)
const ends: fc.Arbitrary<Expire> = fc.constantFrom(null, 0, 1, 2, 2 ** 40)

function kept({ kind, body, part }: { kind: Kind; body: Json; part: string }, expire: Expire): Change & Said {
  return { body: kind.decode(body, part), part, expire } as unknown as Change & Said
}

testOnce('the hash of a value is that of its wire form, however its kind stores it', async (t) => {
  await holds(
    t,
    'as given',
    fc.property(wire, (one) => {
      const change = kept(one, null)
      return change.body !== undefined && hashSaid(one.kind, change) === hashOf(one.kind.encode(change.body, one.part))
    }),
    1_000
  )
  await holds(
    t,
    'and of the end that came with it',
    fc.property(
      wire,
      ends,
      ends,
      (one, a, b) => (hashSaid(one.kind, kept(one, a)) === hashSaid(one.kind, kept(one, b))) === (a === b)
    ),
    500
  )
})

testOnce('all hosts order any two values of a cell the same way', async (t) => {
  const among = fc.constantFrom(...kinds.keys()).chain((i) =>
    fc.tuple(...[1, 2, 3].map(() => fc.tuple(wire.filter(({ kind, part }) => kind === kinds[i] && part !== '=x'), ends)))
  )
  await holds(
    t,
    'an order',
    fc.property(among, (three) => {
      const { kind, part } = (three[0] as [{ kind: Kind; part: string }, Expire])[0]
      const [a, b, c] = three.map(([one, end]) => kept(one, end)) as [Change, Change, Change]
      const order = (one: Change, other: Change): number => Math.sign(compared(kind, part, one, other))
      const isSame = hashSaid(kind, a) === hashSaid(kind, b)
      return order(a, b) === 0 - order(b, a) && (order(a, b) === 0) === isSame &&
        (order(a, b) <= 0 || order(b, c) <= 0 || order(a, c) > 0)
    }),
    2_000
  )
  const [counter] = kinds as [Kind]
  const of = (body: Json, expire: Expire): Change => kept({ kind: counter, body, part: '' }, expire)
  t.ok(
    compared(counter, '', of([1, 0], 5), of([9, 0], null)) > 0 && compared(counter, '', of([1, 0], 0), of([9, 0], 5)) > 0,
    'a later end is greater'
  )
  t.ok(
    compared(counter, '', of([10, 0], null), of([9, 0], null)) > 0 &&
      compared(counter, '', of([9, 1], null), of([9, 0], null)) > 0,
    'then the longer text, then the later'
  )
})

test('hosts converge after random histories with conflicting values, and connected authors keep their own values', slow, (t) => {
  const seeds = seedsOf(80)
  t.deepEqual(faultsIn(seeds, doubleHistory), [], toldOf(seeds))
  t.end()
})

testOnce('counts values when a host is idle, not while changes flow', slow, (t) => {
  const { network, hosts: [a] } = line('ab')
  if (a === undefined) return t.fail('there is a host')
  const { audits } = replicaOf(a.store)
  for (let i = 0; i < 100; i += 1) a.store.counter(`calls-${i}`).increment()
  let hashed = 0
  for (const digest of audits?.byFeature.values() ?? []) {
    const { embody, subtract } = digest
    Object.assign(digest, {
      embody: (change: Change) => {
        hashed += 1
        embody.call(digest, change)
      },
      subtract: (change: Change, embodied: boolean) => {
        hashed += Number(embodied)
        subtract.call(digest, change, embodied)
      }
    })
  }
  for (let i = 0; i < 400; i += 1) {
    a.store.counter(`calls-${i % 10}`).increment()
    network.run(25)
  }
  t.deepEqual([hashed, audits?.embodiesAll], [0, false], 'in twenty rounds')
  network.run(3 * brisk.pingMs)
  t.deepEqual([hashed, audits?.embodiesAll], [100, true])
  for (let i = 0; i < 50; i += 1) a.store.counter('calls-1').increment()
  t.equal(hashed, 101, 'a cell that is written to often is taken out once')
  network.run(3 * brisk.pingMs)
  t.equal(hashed, 102)
  t.end()
})
