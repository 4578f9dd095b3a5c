/**
 * Short histories with dishonest relays and authors, each for one promise. A story throws if its
 * promise is broken. Planted bugs name the story that finds them.
 */
import { deepStrictEqual as same, doesNotMatch, ok } from 'node:assert'
import { createBus } from '../../../index.js'
import { sessionOptions } from '../../../lib/host/core/options.js'
import type { Frame } from '../../../lib/protocol/wire/message.js'
import { slidingWindow } from '../../../addons/entries/kinds.js'
import { Clock } from '../../support/clock.js'
import { join } from '../../support/stores.js'
import {
  ann,
  bob,
  carl,
  eve,
  give,
  Hand,
  hashOf,
  hostOf,
  link,
  Machine,
  meet,
  person,
  record,
  refusalsOf,
  seal
} from './hosts.js'
import type { Host, Sealed } from './hosts.js'

const evil = `${eve.id}/e~1`
const nobody = { follow: [], unfollow: [], all: false }

/** With these limits, the digest comparison needs about a second. */
const quick = { limits: { pingMs: 100, askMs: 100 } }

const authorOf = (host: Host): string => host.replica.own.id
const counts = (host: Host, names: string): number[] => [...names].map((name) => host.counter(name).value)
const counter = (seq: number, name: string, body = 1): Sealed => seal(eve, evil, 'counter', [{ seq, name, body }])

/** The rows of some messages that have this name. */
function only(messages: Sealed[], name: string): Sealed[] {
  return messages.flatMap((message) => {
    const i = message.n.indexOf(name)
    const seq = message.q.slice(0, i + 1).reduce((sum, step) => sum + step, 0)
    const pick = <Item>(column: Item[]): Item[] => column.slice(i, i + 1)
    return i < 0 ? [] : { ...message, q: [seq], n: [name], p: pick(message.p), e: pick(message.e), c: pick(message.c) }
  })
}

/** Connects two hosts. The first hides Bob from the second. Frames that are put into the result reach the first. */
function linkHidingBob(pub: Host, other: Host, before: string[] = []): Frame[] {
  const more: Frame[] = []
  const { source, sink } = other.createStream()
  const { stream } = pub.core.open({ ...sessionOptions({}), hidden: new Set([...before, bob.id]) }, {})
  join(stream, { source: (abort, done) => (more.length > 0 ? done(null, more.shift()) : source(abort, done)), sink })
  return more
}

export const stories = {
  'refuses a change when a relay has altered it'(clock = new Clock()): void {
    const [a, b] = [hostOf(clock, ann), hostOf(clock, bob)]
    a.counter('n').increment()
    const [real] = record(clock, a) as [Sealed]
    const [sig, hashes] = real.z as [string, string]
    const row = { seq: 1, name: 'n', body: 9 }
    const forged = [
      ...[{ c: [9] }, { q: [2] }, { n: ['m'] }, { e: [a.now() + 9_000] }, { k: 'other' }, { author: `${ann.id}/x~1` }],
      ...[undefined, [sig], [sig, ''], [sig.slice(1), hashes], [sig, `${hashes}x`], 'seal'].map((z) => ({ z })),
      seal(eve, real.author, 'counter', [row]),
      seal(ann, real.author, 'counter', [row], { inNet: 'another' }),
      seal(ann, 'plain~1', 'counter', [row])
    ].map((part) => ({ ...real, ...part }))
    const refused = refusalsOf(b)
    const hand = new Hand(clock, b, eve).send(...forged)
    same([refused, b.statistics().cells, b.statistics().authors, hand.bye], [{ signature: forged.length }, 0, 1, null])
    hand.send(real)
    const longer = hashes + hashOf(JSON.stringify([real.author, 2, 'counter', 'n', '', null, 9]))
    hand.send({ ...real, q: [2], c: [9], z: [sig, longer] })
    same(b.counter('n').value, 1)
  },

  'refuses a change that a relay has added to a signed message'(clock = new Clock()): void {
    const [a, b] = [hostOf(clock, ann), hostOf(clock, bob)]
    a.counter('n').increment()
    const [real] = record(clock, a) as [Sealed]
    const refused = refusalsOf(b)
    new Hand(clock, b, eve).send({ ...real, q: [1, 1], n: ['n', 'm'], p: ['', ''], e: [null, null], c: [1, 9] })
    same([counts(b, 'nm'), refused], [[1, 0], { signature: 1 }])
  },

  'sends nothing of a hidden identity, even on request'(clock = new Clock()): void {
    const [pub, b, e] = [hostOf(clock, carl), hostOf(clock, bob), hostOf(clock, eve)]
    link(pub, b)
    b.counter('b').increment()
    pub.counter('c').increment()
    clock.run(500)
    const more = linkHidingBob(pub, e)
    clock.run(500)
    e.me.block(bob.id)
    clock.run(500)
    e.me.follow(bob.id)
    b.counter('b').increment()
    clock.run(500)
    more.push({ w: { [authorOf(b)]: 0 } })
    clock.run(30_000)
    same([counts(e, 'bc'), pub.explain('b')[0]?.cells[0]?.pending.map(({ why }) => why)], [[0, 1], ['forbidden']])
  },

  'stores nothing of a hidden identity when the peer sends it unasked'(clock = new Clock()): void {
    const [pub, b, e] = [hostOf(clock, carl), hostOf(clock, bob), hostOf(clock, eve)]
    b.counter('b').increment()
    const more = linkHidingBob(pub, e)
    clock.run(500)
    const messages = [...record(clock, b), counter(1, 'e')]
    more.push(messages.map(({ author, ...message }, i) => ({ ...message, s: [i + 8, author] })) as Frame)
    clock.run(30_000)
    same(counts(pub, 'be'), [0, 1])
  },

  'declines a hidden identity that its first list had no place for'(clock = new Clock()): void {
    const [pub, b, e] = [hostOf(clock, carl), hostOf(clock, bob), hostOf(clock, eve)]
    b.counter('b').increment()
    meet(clock, b, e)
    linkHidingBob(pub, e, Array.from({ length: 64 }, (_, i) => person(String(i)).id))
    clock.run(1_000)
    same([counts(pub, 'b'), e.peers().map(({ synced, lag }) => [synced, lag])], [[0], [[true, 0]]])
    // A later claim of that peer must not cover what it has sent in vain.
    meet(clock, b, pub)
    e.counter('e').increment()
    clock.run(30_000)
    const claimable = [...pub.replica.sessions].flatMap(({ peer }) => [...peer?.vector.keys() ?? []])
    same([counts(pub, 'be'), claimable.map(({ id }) => id)], [[1, 1], [authorOf(e)]])
  },

  'leaves no peer waiting for the acknowledgement of a hidden identity'(clock = new Clock()): void {
    for (const options of [{}, { follow: [bob, eve] }]) {
      const [pub, b, e] = [hostOf(clock, carl, options), hostOf(clock, bob), hostOf(clock, eve)]
      b.counter('b').increment()
      meet(clock, b, e)
      linkHidingBob(pub, e)
      clock.run(1_000)
      same([pub, e].map((host) => host.peers().map(({ synced, lag }) => [synced, lag])), [[[true, 0]], [[true, 0]]])
    }
  },

  'keeps the expiry that the author signed when a relay knows a later one'(clock = new Clock()): void {
    const b = hostOf(clock, bob, { kinds: [slidingWindow] })
    const until = b.now() + 1_000
    const message = seal(eve, evil, 'window', [{
      seq: 1,
      name: `w:${until.toString(36)}`,
      part: '1200',
      expire: until,
      body: [0, 1]
    }])
    give(clock, b, [{ ...message, e: [[until, 0]] }])
    same(b.statistics().cells, 1)
    clock.run(62_000)
    same(b.statistics().cells, 0)
  },

  'refuses what an identity signs against another'(clock = new Clock()): void {
    const [a, b] = [hostOf(clock, ann), hostOf(clock, bob)]
    a.counter('n').increment()
    a.set('s').add('x')
    meet(clock, a, b)
    const [victim, until] = [authorOf(a), b.now() + 5_000]
    const refused = refusalsOf(b)
    give(clock, b, [
      seal(eve, evil, 'register', [{ seq: 1, name: `${ann.id}/name`, body: [1, 'Eve'] }]),
      seal(eve, evil, 'counter', [{ seq: 2, name: '_server/n', body: 1 }, { seq: 3, name: 'n', body: 0 }]),
      seal(eve, evil, 'set', [
        { seq: 4, name: 's', part: '=x', body: [0, { [victim]: 9 }] },
        { seq: 5, name: 's', body: [0, {}, { [victim]: [2] }] }
      ]),
      seal(eve, evil, '-counter', [
        { seq: 6, name: 'n', part: victim, body: [1, 0] },
        { seq: 7, name: 'n', part: evil, body: [0, 0, { [victim]: [1, 0] }] },
        { seq: 8, name: 'n', part: evil, expire: until, body: [0, 0] }
      ]),
      seal(eve, evil, 'event', [{ seq: 9, name: `t:${until.toString(36)}`, part: '1', expire: until + 1, body: [] }])
    ])
    same([refused, b.counter('n').value, b.set('s').values()], [{ right: 2, body: 6 }, 1, ['x']])
  },

  'ends the session when the peer lacks the key of its identity'(clock = new Clock()): void {
    const asked: unknown[] = []
    const b = hostOf(clock, bob, { authorize: ({ host, proven }) => asked.push([host, proven]) > 0 })
    b.on('error', () => {})
    b.counter('n').increment()
    const liar = new Hand(clock, b, ann, { signer: eve })
    same([liar.bye, liar.changes, asked], ['key', [], []])
    same([new Hand(clock, b, ann).bye, asked], [null, [[`${ann.id}/hand`, true]]])
  },

  'reverts no cell when a backup is restored'(clock = new Clock()): void {
    const [machine, b, c] = [new Machine(clock, ann, quick), hostOf(clock, bob, quick), hostOf(clock, carl)]
    machine.host.counter('x').increment()
    const backup = machine.backup()
    machine.host.counter('x').increment()
    meet(clock, machine.host, b)
    const a = machine.restore(backup)
    meet(clock, a, c)
    for (const name of 'abcd') a.counter(name).increment()
    give(clock, b, record(clock, a))
    same(b.counter('x').value, 2)
    const before = authorOf(a)
    meet(clock, a, b, 2_000)
    same([counts(a, 'xabcd'), counts(b, 'xabcd')], [[2, 1, 1, 1, 1], [2, 1, 1, 1, 1]])
    ok(authorOf(a) !== before, 'a new life')
  },

  'counts exactly when the first peer after a restore is no follower'(clock = new Clock()): void {
    const [machine, b, stranger] = [new Machine(clock, ann), hostOf(clock, bob), hostOf(clock, carl, { follow: [] })]
    machine.host.counter('x').increment()
    const backup = machine.backup()
    for (let i = 0; i < 3; i += 1) machine.host.counter('x').increment()
    meet(clock, machine.host, b)
    const a = machine.restore(backup)
    meet(clock, a, stranger)
    a.counter('x').increment()
    meet(clock, a, b)
    same([a.counter('x').value, b.counter('x').value], [5, 5])
  },

  'counts a write once when a relay asks for it before the journal is confirmed'(clock = new Clock()): void {
    const machine = new Machine(clock, ann, quick)
    machine.host.counter('x').increment()
    machine.backup()
    const a = machine.restart()
    a.counter('x').increment()
    const author = authorOf(a)
    for (const options of [{ follow: nobody }, { vector: { [author]: 9 } }]) {
      const hand = new Hand(clock, a, eve, options).tell({ w: { [author]: 0 }, n: [['counter', 'x']] })
      clock.run(50)
      for (const message of hand.changes) hand.send(message)
    }
    same([a.counter('x').value, authorOf(a)], [2, author])
  },

  'lists no change in a seal when the journal lacks it'(clock = new Clock()): void {
    const { host: a, shelf } = new Machine(clock, ann)
    a.counter('kept').increment()
    const hand = new Hand(clock, a, eve)
    clock.run(50)
    shelf.full = true
    a.counter('lost').increment()
    clock.run(50)
    const seals = [...hand.changes, ...record(clock, a)].map(({ z }) => (z as string[])[1]?.length)
    same(seals, [22, 22])
  },

  'loses nothing when old sparse seals would fill a share'(clock = new Clock()): void {
    const limits = { authorBytesMax: 16_000 }
    const [a, b] = [hostOf(clock, ann, { limits }), hostOf(clock, bob, { limits })]
    for (let i = 0; i < 24; i += 1) {
      a.counter(`cold${i}`).increment()
      for (let hot = 0; hot < 3; hot += 1) a.counter(`hot${hot}`).increment()
      give(clock, b, record(clock, a))
    }
    same(b.names('cold').length, 24)
  },

  'undoes no removal when devices exceed the share together'(clock = new Clock()): void {
    const limits = { authorBytesMax: 16_000 }
    const [laptop, phone, b] = [hostOf(clock, ann, { limits }), hostOf(clock, ann, { limits }), hostOf(clock, bob, { limits })]
    phone.set('friends').add('eve')
    const add = record(clock, phone)
    give(clock, laptop, add)
    laptop.set('friends').delete('eve')
    const removalBytes = laptop.me.usage().get(ann.id) ?? 0
    const refused = refusalsOf(b)
    for (const host of [laptop, phone]) {
      for (let i = 0; i < 25; i += 1) host.counter(`n${i}`).increment()
      give(clock, b, record(clock, host))
    }
    give(clock, b, add)
    same([b.set('friends').size, Object.keys(refused)], [0, ['share']])
    ok((b.me.usage().get(ann.id) ?? 0) - removalBytes <= limits.authorBytesMax, 'values keep to the share')
  },

  'frees a share when a relay has filled it with deleted values'(clock = new Clock()): void {
    const options = { limits: { ...quick.limits, authorBytesMax: 40_000 } }
    const [old, a, b] = [hostOf(clock, ann), hostOf(clock, ann), hostOf(clock, bob, options)]
    for (let i = 0; i < 5; i += 1) old.register(`big${i}`).write('x'.repeat(4_700))
    const values = record(clock, old)
    for (const host of [a, b]) give(clock, host, values)
    for (let i = 0; i < 5; i += 1) a.delete({ kind: 'register', name: `big${i}` })
    a.counter('x').increment()
    meet(clock, a, b, 2_000)
    same(b.names().map(({ name }) => name), ['x'])
  },

  'takes a value when the share is full of the value that it supersedes'(clock = new Clock()): void {
    const b = hostOf(clock, bob, { limits: { authorBytesMax: 700 } })
    give(clock, b, [1, 2].map((i) => seal(eve, `${eve.id}/d${i}~1`, 'register', [{ seq: 1, name: 'r', body: [i, i] }])))
    same(b.register('r').value, 2)
  },

  'takes a clear when the share is full of the elements that it removes'(clock = new Clock()): void {
    const b = hostOf(clock, bob, { limits: { authorBytesMax: 2_100 } })
    give(clock, b, [seal(eve, evil, 'set', [1, 2, 3, 4, 5].map((seq) => ({ seq, name: 's', part: `=${seq}`, body: [seq, {}] })))])
    same(b.set('s').size, 5)
    give(clock, b, [seal(eve, evil, 'set', [{ seq: 6, name: 's', body: [0, { [evil]: 5 }, {}] }])])
    same(b.set('s').size, 0)
  },

  'keeps no overwritten or deleted value in frames or in the journal'(clock = new Clock()): void {
    const [old, a, pub] = [hostOf(clock, ann), hostOf(clock, ann), new Machine(clock, bob)]
    for (const name of ['one', 'two', 'three']) old.register(name).write(`secret ${name}`)
    const first = record(clock, old)
    give(clock, pub.host, first)
    old.register('one').write('other')
    for (const host of [old, a]) meet(clock, host, pub.host)
    a.delete({ kind: 'register', name: 'two' })
    meet(clock, a, pub.host)
    clock.run(86_400_000)
    give(clock, pub.restart(), first)
    const held = JSON.stringify([record(clock, pub.host), [...pub.backup()]])
    doesNotMatch(held, /secret (one|two)/)
    ok(held.includes('secret three'))
  },

  'removes no unseen element when a false claim precedes a compaction'(clock = new Clock()): void {
    const [phone, laptop] = [hostOf(clock, ann, quick), hostOf(clock, ann, quick)]
    phone.set('s').add('hidden')
    phone.set('s').add('shown')
    const [message] = record(clock, phone) as [Sealed]
    const shown = { ...message, q: [2], n: ['s'], p: ['=shown'], e: [0], c: message.c.slice(1) }
    new Hand(clock, laptop, eve).send(shown).claim({ [authorOf(phone)]: 2 })
    ok(laptop.set('s').delete('shown'))
    for (let i = 0; i < 80; i += 1) for (const call of ['add', 'delete'] as const) laptop.set('s')[call](`e${i}`)
    ok(laptop.statistics().cells < 50, 'the set was compacted')
    meet(clock, phone, laptop, 2_000)
    same([phone, laptop].map((host) => host.set('s').values()), [['hidden'], ['hidden']])
  },

  'shows no older value when the newer one would expire first'(clock = new Clock()): void {
    const [old, a] = [hostOf(clock, ann), hostOf(clock, ann)]
    old.register('x').write('old', { expire: a.now() + 5_000 })
    meet(clock, old, a)
    a.register('x').write('new', { expire: a.now() + 1_000 })
    clock.run(2_000)
    same(a.register('x').value, 'new')
  },

  'finds a hidden change when the relay hands out old values slowly'(clock = new Clock()): void {
    const [a, b] = [hostOf(clock, ann, quick), hostOf(clock, bob, quick)]
    const old = Array.from({ length: 12 }, () => (a.counter('hot').increment(), record(clock, a)))
    for (const name of ['hidden', 'hot', 'top']) a.counter(name).increment()
    const liar = new Hand(clock, b, eve).send(...only(record(clock, a), 'top')).claim({ [authorOf(a)]: 99 })
    link(a, b)
    for (const messages of old) {
      liar.send(...messages)
      clock.run(100)
    }
    same([b.counter('hidden').value, b.counter('hot').value], [1, 13])
  },

  'agrees on all cells when an author signs several changes under one seq'(clock = new Clock()): void {
    const hosts = [ann, bob, carl].map((one) => hostOf(clock, one, quick)) as [Host, Host, Host]
    for (const [i, host] of hosts.entries()) give(clock, host, [counter(1, 'x', i + 1), counter(1, 'abc'.charAt(i))])
    link(hosts[0], hosts[1])
    link(hosts[1], hosts[2])
    clock.run(2_000)
    for (const host of hosts) same(counts(host, 'xabc'), [3, 1, 1, 1])
  },

  'asks seldom when an author equivocates all the time'(clock = new Clock()): void {
    const [a, b] = [hostOf(clock, ann, quick), hostOf(clock, bob, quick)]
    const hands = [a, b].map((host) => new Hand(clock, host, eve))
    link(a, b)
    for (let i = 0; i < 100; i += 1) {
      for (const [side, hand] of hands.entries()) hand.send(counter(1, `${'ab'.charAt(side)}${i % 10}`, 100 + i))
      clock.run(100)
    }
    const { differences } = a.statistics()
    ok(differences > 0 && differences <= 8, `${differences} requests`)
  },

  'finds each hidden change as quickly when the relay hides one after the other'(clock = new Clock()): void {
    const [a, b] = [hostOf(clock, ann), hostOf(clock, bob)]
    join(a.createStream({ delayMs: 1_000 }), b.createStream())
    clock.run(3_000)
    for (let i = 1; i <= 7; i += 1) {
      for (const name of ['hidden', 'top']) a.counter(name).increment()
      new Hand(clock, b, eve).send(...only(record(clock, a), 'top')).claim({ [authorOf(a)]: 2 * i }).stop()
      clock.run(5_000)
      same(b.counter('hidden').value, i - 1)
      clock.run(30_000)
      same(b.counter('hidden').value, i)
    }
  },

  'never asks when the cells of an author go one after the other'(clock = new Clock()): void {
    const [a, other, b] = [hostOf(clock, ann, quick), hostOf(clock, ann, quick), hostOf(clock, bob, quick)]
    for (let i = 0; i < 40; i += 1) a.register(`n${i}`).write(1)
    meet(clock, a, other)
    clock.run(30)
    join(other.createStream({ delayMs: 50 }), b.createStream())
    clock.run(1_000)
    for (let i = 0; i < 40; i += 1) {
      other.register(`n${i}`).write(2)
      clock.run(30)
    }
    same([other.statistics().differences, b.statistics().differences], [0, 0])
  },

  'finds a hidden change, and asks once, when other cells of its author expire all the time'(clock = new Clock()): void {
    for (const slow of [{}, { slowMs: 5 }]) {
      const [a, b] = [hostOf(clock, ann, quick), hostOf(clock, bob, { ...quick, ...slow, now: () => clock.date() + 300 })]
      a.counter('hidden').increment()
      for (let i = 0; i < 50; i += 1) a.counter(`n${i}`).increment(1, { expire: a.now() + 500 + 60 * i })
      const liar = new Hand(clock, b, eve, { follow: null, vector: null })
      clock.run(30)
      liar.tell({ follow: [], unfollow: [], all: true }).state({})
      liar.send(...only(record(clock, a), 'n49')).claim({ [authorOf(a)]: 1 })
      clock.run(30)
      link(a, b)
      clock.run(1_500)
      same(b.counter('hidden').value, 1)
      clock.run(3_000)
      same(b.statistics().differences, 1)
    }
  },

  'finds a hidden cell with an expiry when other cells of its author go all the time'(): void {
    for (const [aheadMs, startMs] of [[0, 0], [20_000, 10_000], [-20_000, 20_000]] as const) {
      const clock = new Clock()
      clock.run(startMs)
      const [a, b] = [hostOf(clock, ann), hostOf(clock, bob, { now: () => clock.date() + aheadMs })]
      a.counter('hidden').increment(1, { expire: a.now() + 3_600_000 })
      for (let i = 0; i < 50; i += 1) a.counter(`n${i}`).increment(1, { expire: a.now() + 1_000 + 3_000 * i })
      new Hand(clock, b, eve).send(...only(record(clock, a), 'n49')).claim({ [authorOf(a)]: 1 }).stop()
      link(a, b)
      clock.run(40_000)
      same(b.counter('hidden').value, 1, `with a clock that is ${aheadMs} ms ahead`)
      clock.run(200_000)
      same(b.statistics().differences, 1)
    }
  },

  'finds a hidden cell when pings are rare, WebCrypto hashes, and other cells go all the time'(): void {
    const every = (pingMs: number) => ({ limits: { pingMs, timeoutMs: 300_000 } })
    for (const [herPingMs, pingMs] of [[5_000, 10_000], [60_000, 60_000]] as const) {
      const clock = new Clock()
      clock.run(6_000)
      const [a, b] = [hostOf(clock, ann, every(herPingMs)), hostOf(clock, bob, { ...every(pingMs), slowMs: 5 })]
      a.counter('hidden').increment(1, { expire: a.now() + 3_600_000 })
      for (let i = 0; i < 50; i += 1) a.counter(`n${i}`).increment(1, { expire: a.now() + 1_000 + pingMs / 2 * i })
      const liar = new Hand(clock, b, eve)
      clock.run(50)
      liar.send(...only(record(clock, a), 'n49')).claim({ [authorOf(a)]: 1 }).stop()
      clock.run(50)
      link(a, b)
      clock.run(pingMs)
      same(b.counter('hidden').value, 0)
      clock.run(11 * pingMs)
      same(b.counter('hidden').value, 1, `with pingMs ${pingMs}`)
    }
  },

  'never asks when a cell expires earlier by the clock of the peer'(clock = new Clock()): void {
    const options = { limits: { ...quick.limits, skewMsMax: 1_000 } }
    const [a, b] = [hostOf(clock, ann, options), hostOf(clock, bob, { ...options, now: () => clock.date() + 900 })]
    for (const ms of [3_000, 6_000, 60_000]) a.counter(`n${ms}`).increment(1, { expire: a.now() + ms })
    meet(clock, a, b, 8_000)
    same([a.statistics().differences, b.statistics().differences, b.statistics().cells], [0, 0, 1])
  },

  'never asks when all hosts are honest'(clock = new Clock()): void {
    const options = { limits: { ...quick.limits, skewMsMax: 10 } }
    const [a, b] = [hostOf(clock, ann, options), hostOf(clock, bob, options)]
    const [busA] = [a, b].map((host, i) => createBus({ gossip: host.core, bufferMax: i === 0 ? 100 : 1 }))
    const slow = [a.createStream({ delayMs: 150 }), b.createStream()] as const
    join(...slow)
    for (let i = 0; i < 8; i += 1) {
      a.counter(`n${i}`).increment(1, { expire: a.now() + 1_050 })
      busA?.emit('typing', i)
      clock.run(800)
    }
    same([a.statistics().differences, b.statistics().differences], [0, 0])
  },

  'sends an identity without the digest comparison when the peer follows it again'(clock = new Clock()): void {
    const [a, b] = [hostOf(clock, ann), hostOf(clock, bob)]
    a.counter('x').increment()
    link(a, b)
    for (const call of ['block', 'follow'] as const) {
      clock.run(100)
      b.me[call](ann.id)
    }
    clock.run(100)
    same(b.counter('x').value, 1)
  },

  'sends an author that it meets late when the peer has blocked and followed it'(clock = new Clock()): void {
    const [a, b, c] = [hostOf(clock, ann), hostOf(clock, bob), hostOf(clock, carl)]
    a.counter('x').increment()
    meet(clock, a, b)
    const [left, right] = [b.createStream({ send: false }), c.createStream()]
    join(left, right)
    for (const call of ['block', 'follow'] as const) {
      clock.run(100)
      b.me[call](ann.id)
    }
    clock.run(100)
    meet(clock, a, c)
    same(b.counter('x').value, 1)
  },

  'hands on one signature for 32 changes when their author wrote slowly'(clock = new Clock()): void {
    const [a, pub] = [hostOf(clock, ann), hostOf(clock, bob)]
    link(a, pub)
    for (let i = 0; i < 64; i += 1) {
      a.counter(`n${i}`).increment()
      clock.run(10)
    }
    same(record(clock, pub).map(({ q }) => q.length), [32, 32])
  },

  'hands on one signature for 32 changes when their author started for each'(clock = new Clock()): void {
    const [writer, pub] = [new Machine(clock, ann), new Machine(clock, bob)]
    for (let i = 0; i < 96; i += 1) {
      writer.restart().register(`${ann.id}/post/${i}`).write(i)
      meet(clock, writer.host, pub.host, 200)
      // A database gives its entries in another order than they were written in.
      if (i % 20 === 0) pub.restore(new Map([...pub.backup()].reverse()))
    }
    const sent = record(clock, pub.host)
    same([new Set(sent.map(({ z }) => String(z))).size, sent.flatMap(({ q }) => q).length], [3, 96])
  },

  'stays coherent when a peer brings bad changes of a third identity'(clock = new Clock()): void {
    const b = hostOf(clock, bob, { expect: [`${carl.id}/hand`] })
    const hand = new Hand(clock, b, carl).send(counter(2, 'n'), { ...counter(3, 'm'), c: [2] }).claim({ [evil]: 3 })
    same(b.doubts(), [])
    hand.send({ ...counter(1, 'n'), author: `${carl.id}/hand~1` })
    same(b.doubts().map(({ why }) => why), ['refused'])
  }
}
