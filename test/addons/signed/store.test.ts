/**
 * Tests signed stores among honest hosts: names, follows, `by`, expiry and deletion.
 */
import test from 'tape'
import { createBus, createStore } from '../../../index.js'
import { budget, slidingWindow } from '../../../addons/entries/kinds.js'
import { signed } from '../../../addons/entries/signed.js'
import { Clock, doneIn } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { join, storeAt } from '../../support/stores.js'
import { thrown } from '../../support/thrown.js'
import { ann, bob, carl, eve, give, Hand, hostOf, link, meet, net, record, type Host } from './hosts.js'

test('replicates every kind through a relay when all are followed', (t) => {
  const clock = new Clock()
  const kinds = [slidingWindow]
  const [a, pub, b] = [hostOf(clock, ann, { kinds }), hostOf(clock, carl), hostOf(clock, bob, { kinds })]
  link(a, pub)
  link(pub, b)
  a.counter('n').increment(5)
  b.counter('n').decrement(2)
  a.register(`${ann.id}/name`).write({ first: 'Änn' })
  a.set('tags').add('x')
  a.use(slidingWindow, 'calls').add(3)
  a.use(slidingWindow, 'calls', { spanMs: 5_000 }).add(4)
  clock.run(500)
  t.equal(b.use(slidingWindow, 'calls', { spanMs: 5_000 }).value, 4)
  t.deepEqual(
    [b.counter('n').value, b.register(`${ann.id}/name`).value, b.set('tags').values(), b.use(slidingWindow, 'calls').value],
    [3, { first: 'Änn' }, ['x'], 3]
  )
  t.equal(a.counter('n').value, 3)
  t.match(a.host, /^@.{44}\.ed25519\/[0-9a-z]{10}$/)
  t.deepEqual([...b.me.usage().keys()].sort(), [ann.id, bob.id].sort())
  t.deepEqual([...b.me.by(b.use(slidingWindow, 'calls')).value], [[ann.id, 3]])
  t.end()
})

test('delivers the events of a bus when it is signed', async (t) => {
  const clock = new Clock()
  const busOf = async ({ keys } = ann) =>
    createBus({ signed: await signed({ keys, follow: 'all' }), channel: net, time: clock, now: clock.date })
  const [a, b] = [await busOf(ann), await busOf(bob)]
  const heard: unknown[] = []
  b.on('typing', (...args) => heard.push(args[0]))
  join(a.createStream(), b.createStream())
  clock.run(100)
  for (const key of 'abc') a.emit('typing', key)
  clock.run(100)
  t.deepEqual(heard, ['a', 'b', 'c'])
})

test('throws and writes nothing when another identity owns the name', (t) => {
  const a = hostOf(new Clock(), ann)
  t.equal(thrown(() => a.register(`${bob.id}/name`).write('x')), 'ERR_RIGHT')
  t.equal(thrown(() => a.counter(`${bob.id}/n`).increment()), 'ERR_RIGHT')
  t.equal(thrown(() => a.set(`${bob.id}/s`).add('x')), 'ERR_RIGHT')
  t.equal(a.statistics().cells, 0)
  t.end()
})

test('sends only what the peer follows, also when its follows change', (t) => {
  const clock = new Clock()
  const [a, c, pub] = [hostOf(clock, ann), hostOf(clock, carl), hostOf(clock, eve)]
  const b = hostOf(clock, bob, { follow: [ann] })
  for (const host of [a, c, b]) link(host, pub)
  a.counter('n').increment(1)
  c.counter('n').increment(10)
  clock.run(500)
  t.deepEqual([b.counter('n').value, b.statistics().recvChanges], [1, 1])
  t.deepEqual(pub.peers().map(({ lag }) => lag), [0, 0, 0])
  const heard: number[] = []
  b.counter('n').on('change', (value) => heard.push(value))
  for (const step of [() => b.me.follow(carl.id), () => b.me.block(ann.id), () => b.me.follow(ann.id)]) {
    step()
    clock.run(200)
  }
  t.deepEqual(heard, [11, 10, 11])
  b.me.block(ann.id)
  b.me.follow(ann.id)
  clock.run(200)
  t.equal(b.counter('n').value, 11, 'a block and a follow in one turn')
  t.deepEqual(pub.peers().map(({ lag }) => lag), [0, 0, 0])
  t.end()
})

test('gets changes back from the host that brought them when it follows again', (t) => {
  const clock = new Clock()
  const [a, b, c] = [hostOf(clock, ann), hostOf(clock, bob), hostOf(clock, carl)]
  a.set('s').add('x')
  meet(clock, a, b)
  link(b, c)
  clock.run(200)
  b.me.block(ann.id)
  t.deepEqual([b.set('s').values(), b.names(), [...b.me.usage()], b.statistics().bytes], [[], [], [], 0])
  clock.run(200)
  b.me.follow(ann.id)
  clock.run(200)
  t.deepEqual(b.set('s').values(), ['x'])
  t.end()
})

test('lists no author in its vector when the peer does not follow it', (t) => {
  const clock = new Clock()
  const a = hostOf(clock, ann, { device: 'a' })
  a.counter('n').increment()
  const hand = new Hand(clock, a, eve, { follow: { follow: [], unfollow: [], all: false } })
  clock.run(11_000)
  t.doesNotMatch(JSON.stringify(hand.heard.slice(1)), /ed25519/)
  t.end()
})

test('settles only with peers that follow this host', async (t) => {
  const clock = new Clock()
  const [a, b] = [hostOf(clock, ann), hostOf(clock, bob, { follow: [] })]
  link(a, b)
  a.counter('n').increment()
  clock.run(100)
  t.ok(await doneIn(clock, 100, a.settled({ peers: 'connected' })))
  const settled = a.settled()
  t.notOk(await doneIn(clock, 1_000, settled))
  b.me.follow(ann.id)
  clock.run(1_000)
  t.deepEqual(await settled, [b.host])
})

test('counts one like for each identity when it has several devices', (t) => {
  const clock = new Clock()
  const [laptop, phone, b] = [hostOf(clock, ann), hostOf(clock, ann), hostOf(clock, bob)]
  link(laptop, b)
  link(phone, b)
  const likes = b.me.by(b.register('likes/7'))
  let calls = 0
  likes.subscribe(() => calls += 1)
  for (const host of [laptop, phone, b]) host.register('likes/7').write(true)
  clock.run(200)
  const before = likes.value
  t.deepEqual(before, new Map([[ann.id, true], [bob.id, true]]))
  t.equal(likes.value, before, 'the same object until it changes')
  calls = 0
  phone.register('likes/7').clear()
  clock.run(200)
  t.deepEqual([[...likes.value.keys()], calls, b.register('likes/7').value], [[bob.id], 1, true])
  b.register('likes/7').clear()
  t.deepEqual([likes.value.size, b.register('likes/7').value], [0, undefined])
  t.end()
})

test('shows counters and sets by identity when identities share the name', (t) => {
  const clock = new Clock()
  const [a, b] = [hostOf(clock, ann), hostOf(clock, bob)]
  a.counter('n').increment(2)
  b.counter('n').increment(3)
  for (const element of 'xy') a.set('s').add(element)
  b.set('s').add('y')
  meet(clock, a, b)
  t.deepEqual(a.me.by(a.counter('n')).value, new Map([[ann.id, 2], [bob.id, 3]]))
  t.deepEqual(a.me.by(a.set('s')).value, new Map([[ann.id, ['x', 'y']], [bob.id, ['y']]]))
  t.deepEqual([a.set('s').values(), a.counter('n').value], [['x', 'y'], 5])
  t.equal(thrown(() => a.me.by(b.counter('n'))), 'ERR_OPTION')
  t.end()
})

test('keeps an element when another identity removes it or clears the set', (t) => {
  const clock = new Clock()
  const [a, b] = [hostOf(clock, ann), hostOf(clock, bob)]
  link(a, b)
  for (const element of 'xy') a.set('s').add(element)
  clock.run(100)
  t.deepEqual([b.set('s').delete('x'), b.set('s').add('y'), b.set('s').add('z')], [false, true, true])
  t.ok(b.set('s').delete('y'))
  b.set('s').clear()
  clock.run(100)
  t.deepEqual([a.set('s').values(), b.set('s').values()], [['x', 'y'], ['x', 'y']])
  t.end()
})

test('deletes only its own data when a name is shared, and for good', async (t) => {
  const clock = new Clock()
  const [old, a, b] = [hostOf(clock, ann), hostOf(clock, ann), hostOf(clock, bob)]
  for (const [host, word] of [[b, 'stays'], [old, 'secret']] as const) {
    host.counter('n').increment(word.length)
    host.register('r').write(word)
    host.set('s').add(word)
    clock.run(5)
  }
  old.register(`${ann.id}/post`).write('secret')
  const first = record(clock, old)
  meet(clock, old, a)
  link(a, b)
  clock.run(100)
  t.notOk(b.delete({ kind: 'register', name: `${ann.id}/post` }))
  t.deepEqual(['counter n', 'register r', 'set s'].map((one) => a.delete({ kind: one.slice(0, -2), name: one.slice(-1) })), [
    true,
    true,
    true
  ])
  t.equal(await a.deleteAll({ prefix: `${ann.id}/` }), 1)
  clock.run(3_600_000)
  give(clock, b, first)
  t.deepEqual([b.counter('n').value, b.register('r').value, b.set('s').values()], [5, 'stays', ['stays']])
  t.deepEqual(b.names().map(({ name }) => name), ['n', 'r', 's'])
  t.deepEqual([...b.me.by(b.counter('n')).value.keys()], [bob.id])
  t.doesNotMatch(JSON.stringify(record(clock, b)), /secret/)
})

test('drops each cell at its own expiry when identities share a name', (t) => {
  const clock = new Clock()
  const [a, b] = [hostOf(clock, ann), hostOf(clock, bob)]
  link(a, b)
  const [values, ended] = [[] as number[], [] as string[]]
  a.counter('n').increment(1, { expire: a.now() + 1_000 })
  b.counter('n').increment(10, { expire: a.now() + 2_000 })
  clock.run(100)
  const first = record(clock, a)
  b.counter('n').on('change', (value) => values.push(value))
  b.on('expire', ({ name }) => ended.push(name))
  clock.run(1_000)
  t.deepEqual([values, ended], [[10], []])
  clock.run(1_000)
  give(clock, b, first)
  t.deepEqual([values, ended, b.statistics().cells], [[10, 0], ['n'], 0])
  a.counter('n').increment()
  clock.run(100)
  t.equal(b.counter('n').value, 1, 'the name is writable at once')
  t.end()
})

test('lets no write expire before the cells that it replaces', (t) => {
  const clock = new Clock()
  const [old, a] = [hostOf(clock, ann), hostOf(clock, ann)]
  const at = a.now()
  old.register('r').write('old', { expire: at + 5_000 })
  old.set('s').add('x', { expire: at + 5_000 })
  old.register('kept').write(1)
  meet(clock, old, a)
  const first = record(clock, old)
  a.register('r').write('new', { expire: at + 2_000 })
  a.set('s').clear({ expire: at + 2_000 })
  t.equal(thrown(() => a.register('kept').write(2, { expire: at + 2_000 })), 'ERR_OPTION')
  clock.run(3_000)
  give(clock, a, first)
  t.deepEqual([a.register('r').value, a.register('r').expire, a.set('s').size], ['new', at + 5_000, 0])
  clock.run(3_000)
  t.deepEqual(a.names().map(({ name }) => name), ['kept'])
  t.end()
})

test('reports each name when many expire at once, and the listener reads a large set', slow, (t) => {
  const clock = new Clock()
  const a = hostOf(clock, ann)
  for (let i = 0; i < 100; i += 1) a.set('s').add(String(i))
  for (let i = 0; i < 3_000; i += 1) a.counter(`c${i}`).increment(1, { expire: a.now() + 1_000 })
  const [sizes, errors] = [[] as number[], [] as unknown[]]
  a.on('expire', () => sizes.push(a.set('s').size))
  a.on('error', (error) => errors.push(error))
  clock.run(2_000)
  t.deepEqual([sizes.length, errors.length], [3_000, 0])
  t.end()
})

test('counts from zero when its cell has expired and no timer has run yet', (t) => {
  let aheadMs = 0
  const clock = new Clock()
  const a = hostOf(clock, ann, { now: () => clock.date() + aheadMs, expireDefault: 1_000 })
  a.counter('n').increment(5)
  aheadMs = 1_000
  t.equal(a.counter('n').increment().value, 1)
  t.equal(a.counter('n').expire, a.now() + 1_000)
  t.end()
})

test('ends the elements of a large set one by one, also before a timer has run', (t) => {
  let aheadMs = 0
  const clock = new Clock()
  const a = hostOf(clock, ann, { now: () => clock.date() + aheadMs })
  const [set, at] = [a.set('s'), a.now()]
  for (let i = 1; i <= 100; i += 1) set.add(String(i), { expire: at + 100 * i })
  const sizes = [set.size]
  clock.run(1_050)
  sizes.push(set.size)
  for (aheadMs of [1_000, 60_000]) sizes.push(set.size)
  t.deepEqual(sizes, [100, 90, 80, 0])
  t.end()
})

test('throws ERR_OPTION when a signed store is asked for what it lacks', async (t) => {
  const clock = new Clock()
  const me = await signed({ keys: ann.keys, follow: [] })
  const base = { signed: me, net, time: clock }
  const wrong = [
    { kinds: [budget] },
    { audit: true },
    { host: 'a' },
    { net: undefined },
    { expect: 'all' },
    { signed: Promise.resolve(me) }
  ]
  for (const more of wrong)
    t.equal(thrown(() => createStore({ ...base, ...more } as never)), 'ERR_OPTION', Object.keys(more).join())
  const a = createStore(base)
  t.equal(thrown(() => createStore(base)), 'ERR_OPTION', 'a second store')
  a.counter('n').increment(1, { expire: a.now() + 60_000 })
  const calls = [
    () => a.counter('n').extend('never'),
    () => a.delete({ kind: 'counter', name: 'n' }),
    () => me.block(ann.id),
    () => me.follow('bob' as never)
  ]
  for (const call of calls) t.equal(thrown(call), 'ERR_OPTION')
  for (const asked of [a.prove('n'), a.counter('n').read({ peers: 1 })])
    t.equal(await asked.catch(({ code }) => code), 'ERR_OPTION')
})

test('ends the session with ERR_NET when only one end signs', (t) => {
  const clock = new Clock()
  const [a, plain] = [hostOf(clock, ann), storeAt(clock, 'plain', { net })]
  const codes: unknown[] = []
  for (const host of [a, plain]) host.on('error', (error) => codes.push((error as { code?: string }).code))
  plain.counter('n').increment()
  meet(clock, a, plain)
  t.ok(codes.includes('ERR_NET'), codes.join())
  t.equal(a.statistics().cells, 0)
  t.end()
})

test('keeps a stream through a rotation of the network key, and ends that of a peer with the old key', (t) => {
  const [old, fresh] = ['the key until now', 'the key from now on']
  // With `slowMs`, signatures take time, so the first keys change during the handshake.
  for (const slowMs of [undefined, 50]) {
    const clock = new Clock()
    const [a, b, former] = [ann, bob, eve].map((who) => hostOf(clock, who, { key: old, ...slowMs && { slowMs } })) as [
      Host,
      Host,
      Host
    ]
    const ends: unknown[] = []
    for (const peer of [b, former])
      join(a.createStream({ onEnd: (error) => ends.push(error?.code) }), peer.createStream({ onEnd() {} }))
    clock.run(20)
    for (const key of [[old, fresh], fresh] as const) {
      for (const host of [a, b]) host.rekey(key)
      clock.run(1_000)
    }
    a.counter('n').increment()
    clock.run(1_000)
    t.deepEqual([b.counter('n').value, former.counter('n').value, ends], [1, 0, ['ERR_KEY']])
  }
  t.end()
})

test('needs the network key too when the hosts have one', (t) => {
  const clock = new Clock()
  const key = 'sixteen bytes or more'
  const [a, b] = [hostOf(clock, ann, { key }), hostOf(clock, bob, { key })]
  const others = [hostOf(clock, carl), hostOf(clock, eve, { key: `another ${key}` })]
  a.counter('n').increment()
  for (const host of [a, ...others]) host.on('error', () => {})
  for (const host of [b, ...others]) meet(clock, a, host)
  t.deepEqual([b, ...others].map((host) => host.counter('n').value), [1, 0, 0])
  t.end()
})

test('holds the same cells of a window as its peer when one arrives after its own expiry', (t) => {
  const clock = new Clock()
  const kinds = [slidingWindow]
  const [a, b] = [hostOf(clock, ann, { kinds }), hostOf(clock, bob, { kinds })]
  for (const host of [a, b]) {
    host.use(slidingWindow, 'calls', { spanMs: 12_000 }).add()
    clock.run(20_000)
  }
  meet(clock, a, b)
  t.deepEqual([a, b].map((host) => host.statistics().cells), [2, 2])
  t.end()
})
