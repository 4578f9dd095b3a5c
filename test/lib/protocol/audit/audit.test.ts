/**
 * Tests that audits compare the content of two hosts and repair missing changes, even when the
 * version vectors are wrong.
 */
import test from 'tape'
import { integer, type Numbers } from '../../../../index.js'
import type { Audit } from '../../../../lib/protocol/audit/audit.js'
import { ChecksumComparison } from '../../../../lib/protocol/audit/checksum-comparison.js'
import { Network, type SimHost } from '../../../../addons/entries/sim.js'
import { cellsOf, replicaOf } from '../../../../addons/sim/checks/check.js'
import type { Change } from '../../../../lib/protocol/log/change.js'
import { entriesIn } from '../../../sim/checks/peer-cost-bounds.js'
import type { Message } from '../../../sim/link.js'
import type { Host } from '../../../sim/host.js'
import { met } from '../../../sim/world.js'
import { slow } from '../../../support/slow.js'
import { brisk, line } from './audited-hosts.js'

/** A host loses cells, and its version vector still says that it holds them. */
function lose({ store }: SimHost, share = 1, kinds: readonly string[] = ['counter', 'register', 'set']): Change[] {
  const { log } = replicaOf(store)
  const lost = [...log.cells()].filter(({ name }, i) => kinds.includes(name.kind) && i % Math.round(1 / share) === 0)
  for (const change of lost) log.drop(change)
  return lost
}

function equal(hosts: readonly SimHost[]): boolean {
  const [first, ...others] = hosts.map(({ store }) =>
    [...cellsOf(store)].map(([key, { seq, body }]) => `${key} ${seq} ${JSON.stringify(body)}`).sort().join('\n')
  )
  return others.every((one) => one === first)
}

for (const [count, share] of [[1, 1], [10, 0.5], [200, 0.01], [200, 1], [3_000, 0.001], [3_000, 0.2], [3_000, 1]] as const) {
  test(
    `a host that lost ${
      share === 1 ? 'all' : `one in ${Math.round(1 / share)}`
    } of ${count} names recovers them, and no host is in doubt afterwards`,
    slow,
    (t) => {
      const { network, hosts } = line('ab')
      const [a, b] = hosts as [SimHost, SimHost]
      for (let i = 0; i < count; i += 1) {
        a.store.counter(`calls-${i}`).increment()
        if (i % 10 === 0) b.store.set(`members-${i}`).add('x')
        if (i % 7 === 0) b.store.register(`motd-${i}`).write(i)
      }
      network.run(20_000)
      t.ok(equal(hosts) && a.store.coherent && b.store.coherent, 'before')
      const lost = lose(b, share)
      t.notOk(equal(hosts), `${lost.length} cells are lost`)
      const found: number[] = []
      for (const { store } of hosts) store.on('differs', ({ count: places }) => found.push(places))
      network.run(10_000)
      t.ok(equal(hosts), 'after')
      t.deepEqual(hosts.map(({ store }) => store.doubts()), [[], []])
      t.comment(`${found.join(' and ')} found; ${JSON.stringify(a.store.statistics())}`)
      t.end()
    }
  )
}

/** How many bytes a second each end of a link receives. */
function bytesPerSecond(network: Network, [a, b]: readonly [SimHost, SimHost], seconds: number): number[] {
  const bytes = new Map<SimHost, number>([[a, 0], [b, 0]])
  network.watch({ chunk: (_, to, chunk) => bytes.set(to, (bytes.get(to) ?? 0) + chunk.length) })
  network.run(seconds * 1_000)
  return [...bytes.values()].map((sum) => sum / seconds)
}

test('an idle link uses fewer than 100 bytes per second each way, and starts no audit', (t) => {
  const network = new Network({ seed: 1, links: { streams: [{ expected: true }, { expected: true }] } })
  const [a, b] = ['a', 'b'].map((name) => network.add(name)) as [SimHost, SimHost]
  network.link('a', 'b')
  for (let i = 0; i < 100; i += 1) a.store.counter(`calls-${i}`, i % 2 === 0 ? {} : { expire: a.now + 86_400_000 }).increment()
  network.run(30_000)
  const { audits, rounds } = a.store.statistics()
  const idle = bytesPerSecond(network, [a, b], 100)
  t.ok(Math.max(...idle) < 100, `${idle.join(' and ')} bytes a second`)
  t.equal(a.store.statistics().audits, audits)
  t.ok(a.store.statistics().rounds >= rounds + 20, 'while sums are compared')
  t.end()
})

/** When checksums last proved to a session that both hosts hold the same. */
const provenAt = new WeakMap<ChecksumComparison, number>()
const { receive } = ChecksumComparison.prototype
ChecksumComparison.prototype.receive = function(...args) {
  const isEqual = receive.apply(this, args)
  if (isEqual) provenAt.set(this, args[4])
  return isEqual
}

/** For each peer of a host: how long ago a checksum last proved that both hold the same. */
function provenMsAgo({ store }: SimHost, network: Network): number[] {
  const best = new Map<string, number>()
  for (const { peer, audit } of replicaOf(store).sessions) {
    if (peer !== null)
      best.set(peer.host, Math.max(best.get(peer.host) ?? -Infinity, provenAt.get((audit as Audit)['verdict']) ?? -Infinity))
  }
  return [...best.values()].map((at) => network.clock.now() - at)
}

test('idle hosts prove equal content within two pings when they reconnect after random partitions', slow, (t) => {
  const late: string[] = []
  for (let seed = 1; seed <= 60; seed += 1) {
    const { network, hosts } = line('abcd', seed)
    const { chance } = network
    for (let i = 0; i < 30; i += 1) {
      const { store } = chance.pick(hosts)
      store.counter(`calls-${chance.whole(0, 9)}`, chance.odds(0.3) ? { expire: network.clock.date() + 100_000 } : {}).increment()
      if (chance.odds(0.3)) store.set('members').add(store.host)
      if (chance.odds(0.1)) network.part(['a', 'b'], ['c', 'd'], chance.pick(['both', 'none'] as const))
      if (chance.odds(0.2)) network.heal()
      network.run(chance.whole(0, 800))
    }
    network.heal()
    // Links are dialled again, and what is missing goes from end to end.
    network.run(1_500)
    network.run(2 * brisk.pingMs)
    const proven = hosts.flatMap((host) => provenMsAgo(host, network))
    if (hosts.some(({ store }) => !store.coherent) || proven.length !== 6 || proven.some((ms) => ms > brisk.pingMs + 100))
      late.push(`seed ${seed}: ${proven.join()}`)
  }
  t.deepEqual(late, [])
  t.end()
})

test('stores stay coherent while both ends of slow links write continuously', slow, (t) => {
  const network = new Network({
    seed: 1,
    hosts: { limits: brisk },
    links: { latencyMs: 300, streams: [{ expected: true }, { expected: true }] }
  })
  const hosts = [...'abc'].map((name) => network.add(name))
  network.link('a', 'b')
  network.link('b', 'c')
  network.run(3_000)
  const told: string[] = []
  for (const { name, store } of hosts)
    store.on('incoherent', (doubts) => told.push(`${name} ${doubts.map(({ why }) => why).join()}`))
  for (let i = 0; i < 3_000; i += 1) {
    for (const { name, store } of hosts) store.counter(`calls-${name === 'a' ? i % 7 : i}`).increment()
    network.run(20)
  }
  t.deepEqual([told, hosts.map(({ store }) => store.coherent)], [[], [true, true, true]])
  network.run(600 + 2 * brisk.pingMs)
  t.ok(
    hosts.every((host) => host.store.coherent && provenMsAgo(host, network).every((ms) => ms <= brisk.pingMs + 300)),
    'once nobody writes, they are proven to hold the same'
  )
  t.end()
})

for (
  const [what, lie, doubt] of [
    ['sends no checksums', () => undefined, 'unproven'],
    ['sends checksums of something else', (sum: [number, string]) => [sum[0], `0000${sum[1].slice(4)}`], 'differs'],
    ['sends checksums of other values', (sum: [number, string]) => [...sum, '00000000'], 'differs']
  ] as const
) {
  test(`an idle peer that ${what} is in doubt as ${doubt} until it sends correct checksums`, (t) => {
    const { network, hosts } = line('ab')
    const [a, b] = hosts as [SimHost, SimHost]
    a.store.counter('calls').increment()
    const [session] = replicaOf(b.store).sessions
    if (session === undefined) return t.fail('b has a session')
    const real = session.audit.checksum.bind(session.audit)
    session.audit.checksum = (...args) => {
      const sum = real(...args)
      return sum === undefined ? undefined : lie([sum[0], sum[1]]) as never
    }
    network.run(1_000)
    t.ok(a.store.coherent, 'not at once')
    network.run(2_000)
    t.deepEqual(a.store.doubts().map(({ host, why, count }) => [host, why, count]), [[
      'b',
      doubt,
      doubt === 'differs' ? 0 : undefined
    ]])
    t.ok(b.store.coherent, 'b has nothing to doubt: the checksum of a is the same')
    session.audit.checksum = real
    network.run(2 * brisk.pingMs)
    t.ok(a.store.coherent)
    t.end()
  })
}

/** Two hosts, a minute after `fill` wrote at the first. The second has options of its own. */
function pair(
  fill: (host: SimHost) => void,
  second: Parameters<Network['add']>[1],
  streams = [{}, {}]
): { network: Network; a: SimHost; b: SimHost; told: string[] } {
  const network = new Network({
    seed: 1,
    hosts: { limits: brisk },
    links: { streams: streams.map((one) => ({ expected: true, ...one })) as [object, object] }
  })
  const [a, b] = [network.add('a'), network.add('b', second)]
  network.link('a', 'b')
  const told: string[] = []
  for (const { name, store } of [a, b]) store.on('differs', ({ count }) => told.push(`${name} ${count}`))
  fill(a)
  network.run(60_000)
  return { network, a, b, told }
}

const ten = ({ store }: SimHost): void => {
  for (let i = 0; i < 10; i += 1) store.counter(`calls-${i}`).increment()
}

test('reports refused changes as refused, not as a difference, and audits them less and less often', slow, (t) => {
  const { network, a, b, told } = pair(ten, { limits: { ...brisk, cellsMax: 4 } })
  t.deepEqual([...a.store.doubts(), ...b.store.doubts()].map(({ host, why }) => `${host} ${why}`), ['b refused', 'a refused'])
  t.deepEqual(told, [])
  const before = a.store.statistics().audits
  network.run(80_000)
  const audits = a.store.statistics().audits - before
  t.ok(audits > 5 && audits <= 12, `${audits} audits in 160 rounds`)
  b.core.limits.cellsMax = 100
  replicaOf(b.store).askAgain()
  network.run(60_000)
  t.ok(equal([a, b]) && a.store.coherent && b.store.coherent, 'until there is room')
  t.end()
})

/** A writer of `count` counters, and a peer that refuses them for as long as `isAllowed` is false. */
function refusing(count: number, isAllowed: (b: SimHost) => boolean): { network: Network; a: SimHost; b: SimHost } {
  const network = new Network()
  const a = network.add('a')
  const b: SimHost = network.add('b', { authorize: () => ({ write: ({ name }) => name === 'ticks' || isAllowed(b) }) })
  for (let i = 0; i < count; i += 1) a.store.counter(`calls-${i}`).increment()
  network.link('a', 'b')
  return { network, a, b }
}

const sentBy = ({ store }: SimHost): number =>
  [...replicaOf(store).sessions].reduce((sum, { counts }) => sum + counts.changesOut, 0)

for (const count of [1_000, 4_000]) {
  test(`does not resend ${count} refused changes at every ping while writes go on`, slow, (t) => {
    const { network, a, b } = refusing(count, () => false)
    const tick = (times: number): void => {
      for (let i = 0; i < times; i += 1) {
        a.store.counter('ticks').increment()
        network.run(3_000)
      }
    }
    tick(60)
    const before = sentBy(a)
    tick(100)
    t.ok(sentBy(a) - before < 10_000, `${sentBy(a) - before} changes in five minutes`)
    t.equal(b.store.counter('ticks').value, 160)
    t.end()
  })
}

test('resends refused changes at about one a second while both hosts are idle', slow, (t) => {
  const { network, a } = refusing(600, () => false)
  network.run(1_800_000)
  const before = sentBy(a)
  network.run(1_800_000)
  t.ok(sentBy(a) - before < 2_400, `${sentBy(a) - before} changes in 1,800 seconds`)
  t.end()
})

test('soon brings changes that were refused for an hour when a role in the store allows them', slow, (t) => {
  const { network, b } = refusing(600, ({ store }) => store.set('editors').has('a'))
  network.run(3_600_000)
  b.store.set('editors').add('a')
  network.run(120_000)
  t.equal(b.store.statistics().cells, 601)
  t.end()
})

test('soon repairs a lost cell beside one refused counter that is written all the time', slow, (t) => {
  const network = new Network()
  const [a, b] = [network.add('a', { authorize: () => ({ write: ({ name }) => name !== 'refused' }) }), network.add('b')]
  network.link('a', 'b')
  b.store.register('motd').write('hello')
  for (let i = 0; i < 14_000; i += 1) {
    b.store.counter('refused').increment()
    network.run(25)
  }
  t.equal(lose(a).length, 1)
  network.run(20_000)
  t.equal(a.store.register('motd').value, 'hello')
  t.end()
})

for (const refuser of ['a', 'b']) {
  test(
    `rarely resends the values that expire with a change that ${refuser} refuses, and still repairs others soon`,
    slow,
    (t) => {
      const network = new Network()
      const authorize = () => ({ write: ({ name }: { name: string }) => name !== 'refused', expire: true })
      const [reader, writer] = [
        network.add(refuser, { authorize, limits: { repeatsMax: 10 } }),
        network.add(refuser === 'a' ? 'b' : 'a', { limits: { repeatsMax: 10 } })
      ]
      const expire = replicaOf(writer.store).clock() + 86_400_000
      for (let i = 0; i < 2_000; i += 1) writer.store.counter(`calls-${i}`, { expire }).increment()
      writer.store.counter('refused', { expire }).increment()
      writer.store.register('motd').write('hello')
      network.link('a', 'b')
      const told: string[] = []
      for (const { store } of [reader, writer])
        store.on('differs', () => told.push('differs')).on('disconnect', () => told.push('end'))
      const tick = (seconds: number): void => {
        for (let i = 0; i < seconds; i += 1) {
          writer.store.counter('ticks').increment()
          network.run(1_000)
        }
      }
      tick(120)
      const before = sentBy(writer)
      tick(300)
      t.ok(sentBy(writer) - before < 7_000, `${sentBy(writer) - before} changes in five minutes`)
      const { log } = replicaOf(reader.store)
      for (const change of [...log.cells()]) if (change.name.text === 'motd') log.drop(change)
      tick(20)
      t.deepEqual([reader.store.register('motd').value, told], ['hello', []])
      t.end()
    }
  )
}

test('soon brings thousands of refused changes when the rule begins to allow them, without reauthorize', slow, (t) => {
  let isAllowed = false
  const { network, b } = refusing(4_000, () => isAllowed)
  network.run(20_000)
  isAllowed = true
  network.run(60_000)
  t.equal(b.store.statistics().cells, 4_000)
  t.end()
})

for (const bounds of [{ bytesMax: 2_000 }, { authorBytesMax: 2_000 }]) {
  test(`reports changes beyond ${Object.keys(bounds)} as refused`, (t) => {
    const { network, a, b, told } = pair(ten, { limits: { ...brisk, ...bounds } })
    t.deepEqual([...a.store.doubts(), ...b.store.doubts()].map(({ host, why }) => `${host} ${why}`), ['b refused', 'a refused'])
    t.deepEqual([told, b.store.statistics().cells], [[], 4])
    Object.assign(b.core.limits, { bytesMax: 1e9, authorBytesMax: 1e9 })
    replicaOf(b.store).askAgain()
    network.run(60_000)
    t.ok(equal([a, b]) && a.store.coherent && b.store.coherent, 'until there is room')
    t.end()
  })
}

for (const [what, streams] of [['sends nothing', [{ send: false }, {}]], ['takes nothing', [{}, { receive: false }]]] as const) {
  test(`does not audit a session when one end ${what}`, (t) => {
    const { a, b, told } = pair(ten, {}, [...streams])
    const { rounds, audits } = a.store.statistics()
    t.deepEqual([told, rounds, audits, equal([a, b])], [[], 0, 0, false])
    t.end()
  })
}

const money: Numbers<number> = {
  ...integer,
  name: 'money',
  decode: (json) => (typeof json === 'number' && json >= 0 ? json : undefined),
  encode: (n) => n
}

test('compares counters of a number kind only when both hosts know that kind', (t) => {
  for (const knows of [false, true]) {
    const network = new Network({ seed: 1, hosts: { limits: brisk } })
    const a = network.add('a', { numbers: [money] })
    const b = network.add('b', knows ? { numbers: [money] } : {})
    network.link('a', 'b')
    a.store.counter('fees', money).increment(3)
    network.run(5_000)
    const lost = lose(b, 1, ['counter:money'])
    network.run(10_000)
    t.deepEqual([lost.length, cellsOf(b.store).size, a.store.statistics().differences], knows ? [1, 1, 1] : [1, 0, 0])
  }
  t.end()
})

test('a relay sends a change after an audit when it withheld the change by mistake', (t) => {
  const { network, hosts } = line('abc')
  const [a, b, c] = hosts as [SimHost, SimHost, SimHost]
  const session = [...replicaOf(b.store).sessions].find(({ peer }) => peer?.host === 'c')
  if (session === undefined) return t.fail('b has a session with c')
  const { sender: { backlog } } = session
  const lacks = backlog.lacks.bind(backlog)
  backlog.lacks = (change) => change.name.text !== 'secret' && lacks(change)
  a.store.counter('secret').increment()
  a.store.counter('calls').increment()
  network.run(600)
  t.deepEqual([c.store.counter('secret').value, c.store.counter('calls').value], [0, 1])
  network.run(3_000)
  t.equal(c.store.counter('secret').value, 1)
  t.ok(equal(hosts))
  t.end()
})

test('restores cells that a journal lost silently', (t) => {
  const network = new Network({ seed: 1, hosts: { limits: brisk }, links: { redialMs: 20 } })
  const [a, b] = [network.add('a'), network.add('b', { journal: {} })]
  network.link('a', 'b')
  for (let i = 0; i < 50; i += 1) {
    a.store.counter(`calls-${i}`).increment()
    b.store.set('members').add(`m${i}`)
  }
  network.run(5_000)
  network.crash('b')
  const gone = [...b.shelf?.copy().keys() ?? []].filter((key) => key.startsWith('c') && !key.includes('"b~')).filter((_, i) =>
    i % 5 === 0
  )
  b.shelf?.lose((key) => gone.includes(key))
  network.restart('b')
  network.run(500)
  t.ok(gone.length === 10 && !equal([a, b]), `${gone.length} cells of another are lost, and the vector says that they are held`)
  network.run(5_000)
  t.ok(equal([a, b]))
  t.equal(b.lives, 2)
  t.equal([...replicaOf(b.store).log.everyAuthor()].length, 2, 'in the same life')
  t.end()
})

test('restores the value and expiry of a name that one host dropped too early', (t) => {
  const { network, hosts } = line('ab')
  const [a, b] = hosts as [SimHost, SimHost]
  a.store.counter('lease', { expire: a.now + 100_000 }).increment(2)
  b.store.counter('lease').increment(3)
  network.run(2_000)
  lose(b)
  network.run(500)
  t.equal(b.store.counter('lease').value, 0)
  network.run(5_000)
  t.deepEqual(
    hosts.map(({ store }) => [store.counter('lease').value, store.counter('lease').expire]),
    Array(2).fill([5, a.store.counter('lease').expire])
  )
  t.end()
})

test('repairs a chain of hosts one by one when only the first still holds everything', (t) => {
  const { network, hosts } = line('abcd')
  const [a] = hosts as [SimHost]
  for (let i = 0; i < 30; i += 1) a.store.counter(`calls-${i}`).increment()
  network.run(2_000)
  for (const host of hosts.slice(1)) lose(host)
  network.run(15_000)
  t.ok(equal(hosts) && hosts.every(({ store }) => store.coherent))
  t.end()
})

/** How many checksums, lists and requests a host answers to a message of an audit, once all that it holds is quiet. */
function answered(limits: object, fill: (host: Host) => void, question: object): number[] {
  const { world, b, probe } = met({ pingMs: 500, ...limits }, { f: ['h'] })
  fill(b)
  probe.say({ a: {}, y: true })
  for (let i = 0; i < 10; i += 1) {
    const pings = probe.hear() as (Message & { t?: number[] })[]
    probe.say({ t: [world.now, pings.at(-1)?.t?.[0] ?? 0, 0] })
    world.run(500)
  }
  probe.hear()
  const replies = probe.say({ g: [0, 7], ...question }).hear() as Record<string, unknown[] | undefined>[]
  return ['n', 'p'].map((field) => replies.reduce((sum, reply) => sum + (reply[field]?.length ?? 0), 0))
}

test('a reply has no more entries than a peer accepts', (t) => {
  // All 64 buckets under one address differ, and so does another bucket.
  const question = { n: [['A', 'junk-'.repeat(64)]], p: [['BB', 'placed']] }
  t.deepEqual(answered({ auditEntriesMax: 3 }, () => {}, question), [0, 3])
  t.end()
})

test('keeps no more when a peer requests ever new spans in one audit', (t) => {
  const { world, probe } = met({}, { f: ['h'] })
  probe.say({ a: {}, y: true }).hear()
  const sizes = Array.from({ length: 10 }, (_, round) => {
    const replies = probe.say({ g: [0, 7], p: Array.from({ length: 200 }, (_, i) => [`${200 * round + i}.`, '']) }).hear()
    t.ok(replies.some((reply) => 'd' in reply))
    world.run(10)
    probe.hear()
    return entriesIn(probe.session)
  })
  t.ok((sizes.at(-1) as number) < 2 * (sizes[0] as number), sizes.join())
  t.end()
})
