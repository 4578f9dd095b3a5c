/**
 * Tests the network key: a peer without it can neither read nor write, even after eavesdropping.
 *
 * The proof is implemented here a second time with node:crypto, as an independent implementation
 * would do.
 */
import { createHmac } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { runInNewContext } from 'node:vm'
import * as fc from 'fast-check'
import test, { type Test } from 'tape'
import { createStore, type Frame, type Store, type StoreOptions } from '../../../../index.js'
import { Handshake } from '../../../../lib/protocol/sync/access/handshake.js'
import { hmac, isSameCode } from '../../../../lib/base/hmac.js'
import { Clock } from '../../../support/clock.js'
import { holds } from '../../../support/property.js'
import { codeOf, FakePeer, join } from '../../../support/stores.js'
import type { Mutation } from '../../../sim/mutations.js'
import { plant, replace } from '../../../sim/plant.js'
import { thrown } from '../../../support/thrown.js'

const key = 'the key of this network'
const other = 'the key of another one'
const encoder = new TextEncoder()

type Hello = { v: number; h: string; i: string; x: string; net?: string; nonce?: string; f?: string[] }

const netstring = (text: string): string => `${Buffer.byteLength(text)}:${text},`

const fields = ({ v, h, i, net = '', x, f = [], nonce = '' }: Hello): string[] => [
  String(v),
  h,
  i,
  net,
  x,
  f.map(netstring).join(''),
  nonce
]

/** What proves to the verifier that the prover knows a key. */
function proofOf(secret: string, prover: Hello, verifier: Hello): string {
  return createHmac('sha256', secret).update(
    ['pull-gossip key 1', ...fields(prover), ...fields(verifier)].map(netstring).join('')
  ).digest('hex')
}

/** A keyed host that holds a secret, and all that its peers do. */
class Fort {
  readonly clock: Clock
  readonly store: Store
  readonly errors: string[] = []
  readonly connected: string[] = []
  readonly ends: string[] = []

  constructor(options: Partial<StoreOptions> = {}, clock = new Clock()) {
    this.clock = clock
    const given: StoreOptions = { host: 'fort', key, time: this.clock, now: this.clock.date, ...options }
    if (given.key === undefined) delete given.key
    this.store = createStore(given)
    this.store.counter('secret').increment(7)
    this.store.on('error', (error) => this.errors.push(codeOf(error)))
    this.store.on('disconnect', (_, error) => this.ends.push(codeOf(error)))
    this.store.on('connect', ({ host }) => this.connected.push(host))
  }

  /** Somebody connects. */
  hand(): FakePeer {
    const hand = new FakePeer(this.store.createStream())
    this.clock.run(10)
    return hand
  }

  /** Lets time pass, and gives what somebody was told. */
  told({ heard }: FakePeer): Record<string, unknown>[] {
    this.clock.run(200)
    return heard.flat()
  }

  /** That nothing is shown to somebody, nothing taken from it, and that nobody is told of it as of a peer. */
  holdsOut(t: Test, hand: FakePeer, code: string, why: string): void {
    hand.say(change).say({ a: {}, u: 1 }).say({ w: {}, n: [['counter', 'secret']] })
    const told = this.told(hand)
    t.deepEqual(
      told.filter((message) => !('v' in message) && !('proof' in message)),
      [{ b: code }],
      `${why}: nothing but hello, proof and bye is said`
    )
    t.deepEqual(
      [this.store.counter('planted').value, this.connected, this.store.statistics().authors],
      [0, [], 1],
      `${why}: nothing is taken`
    )
    t.deepEqual(this.errors, [`ERR_${code.toUpperCase()}`], `${why}: it is told here`)
  }
}

const nonce = '0123456789abcdef0123456789abcdef'
const change = { s: [1, 'guest~1'], k: 'counter', q: [1], n: ['planted'], c: [[1, 0]] }
const guest: Hello = { v: 1, h: 'guest', i: '1', x: 'none', nonce }

function helloOf({ heard }: FakePeer): Hello {
  return heard.flat()[0] as Hello
}

function proofIn(told: readonly Frame[]): string[] {
  return told.flat().flatMap((message) => ('proof' in message ? message.proof : []))
}

test('computes HMAC-SHA-256 like RFC 4231 and the platform, for any key and input', async (t) => {
  t.equal(
    hmac(encoder.encode('Jefe'), encoder.encode('what do ya want for nothing?')),
    '5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843'
  )
  const long = new Uint8Array(131).fill(0xaa)
  t.equal(
    hmac(long, encoder.encode('Test Using Larger Than Block-Size Key - Hash Key First')),
    '60e431591ee0b67f0d8a26aacbf5b77f8e0bc6213728c5140546040f0ee37f54'
  )
  const bytes = fc.uint8Array({ maxLength: 300 })
  await holds(
    t,
    'as the platform has it',
    fc.property(bytes, bytes, (secret, text) => hmac(secret, text) === createHmac('sha256', secret).update(text).digest('hex'))
  )
})

test('compares all characters of two codes, and accepts only equal codes', async (t) => {
  const codes = fc.stringMatching(/^[0-9a-f]{0,8}$/)
  await holds(t, 'alike when they are', fc.property(codes, codes, (a, b) => isSameCode(a, b) === (a === b) && isSameCode(a, a)))
  for (const wrong of ['x', 'bcdef', 'abcdex', 'abcdef']) {
    let looks = 0
    const counting = { length: 6, charCodeAt: (i: number) => (looks += 1, wrong.charCodeAt(i)) } as unknown as string
    isSameCode(counting, 'abcdef')
    t.equal(looks, 6, `${wrong}: all six are looked at`)
  }
})

test('replicates as usual between two hosts that know the key', (t) => {
  const { clock, store } = new Fort()
  const guest = createStore({ host: 'guest', key: encoder.encode(key), time: clock, now: clock.date, expect: ['fort'] })
  guest.counter('secret').increment(1)
  join(store.createStream(), guest.createStream())
  clock.run(500)
  t.deepEqual(
    [store.counter('secret').read(), guest.counter('secret').read()],
    [{ coherent: true, value: 8 }, { coherent: true, value: 8 }]
  )
  t.end()
})

test('exchanges proofs with a fake peer that follows spec/access.md', (t) => {
  const fort = new Fort({ net: 'nét' })
  const hand = fort.hand()
  const hello = helloOf(hand)
  t.match(hello.nonce ?? '', /^[0-9a-f]{32}$/)
  const ours: Hello = { ...guest, net: 'nét', f: ['later', 'ünknown'] }
  hand.say(ours)
  t.deepEqual(
    fort.told(hand).slice(1),
    [{ proof: [proofOf(key, hello, ours)] }],
    'our hello is answered by a proof, and nothing else'
  )
  hand.say({ proof: [proofOf(key, ours, hello)] }).say({ a: {}, u: 0 }).say(change)
  const told = fort.told(hand)
  t.ok(told.some((message) => 'c' in message), 'then all is shown')
  t.deepEqual([fort.store.counter('planted').value, fort.errors, fort.connected], [1, [], ['guest']], 'and taken')
  t.end()
})

test('has correct proofs in the golden session with a key, and in spec/access.md', (t) => {
  const text = readFileSync(new URL('../../../golden/session-4.ndjson', import.meta.url), 'utf8')
  const said = text.trimEnd().split('\n').map((line) =>
    JSON.parse((JSON.parse(line) as { text: string }).text) as Hello & { proof?: string[] }
  )
  const [β, α] = said as [Hello, Hello]
  t.deepEqual(said[2]?.proof, [proofOf('the key of the example', α, β)])
  t.deepEqual(said[3]?.proof, ['the key to come: 2', 'the key of the example'].map((secret) => proofOf(secret, β, α)))
  const page = readFileSync(new URL('../../../../spec/access.md', import.meta.url), 'utf8')
  t.ok(page.includes(`\n${said[2]?.proof?.[0] ?? '?'}\n`))
  t.ok(page.includes(`> ${JSON.stringify(α)}\n< ${JSON.stringify(β)}\n`), 'the page shows both hellos')
  const input = /^17:pull-gossip key 1,\n.*\n.*/m.exec(page)?.[0].replaceAll('\n', '') ?? ''
  t.equal(createHmac('sha256', 'the key of the example').update(input).digest('hex'), said[2]?.proof?.[0], 'and the input')
  t.end()
})

test('exchanges no data with a peer that has no key, a wrong key, or sends no proof', (t) => {
  for (
    const [why, code, say] of [
      ['no nonce', 'key', (hand: FakePeer) => hand.say({ ...guest, nonce: undefined })],
      ['no proof', 'key', (hand: FakePeer) => hand.say(guest)],
      ['a wrong key', 'key', (hand: FakePeer) => hand.say(guest).say({ proof: [proofOf(other, guest, helloOf(hand))] })],
      ['a proof of nothing', 'frame', (hand: FakePeer) => hand.say(guest).say({ proof: [] })],
      ['a short proof', 'frame', (hand: FakePeer) => hand.say(guest).say({ proof: [''] })],
      [
        'many proofs',
        'frame',
        (hand: FakePeer) => hand.say(guest).say({ proof: Array.from({ length: 3 }, () => '0'.repeat(64)) })
      ],
      ['a ping in its place', 'key', (hand: FakePeer) => hand.say(guest).say({ t: [1, 0, 0] })],
      ['a proof before the hello', 'hello', (hand: FakePeer) => hand.say({ proof: ['0'.repeat(64)] })],
      ['all in one frame', 'key', (hand: FakePeer) => hand.say([guest, change, { a: {}, u: 1 }])],
      ['two hellos', 'frame', (hand: FakePeer) => hand.say(guest).say(guest)]
    ] as const
  ) {
    const fort = new Fort()
    const hand = fort.hand()
    say(hand)
    fort.holdsOut(t, hand, code, why)
  }
  t.end()
})

test('disconnects a peer without a proof after helloMs, and sends it no data', (t) => {
  const fort = new Fort({ limits: { helloMs: 1_000 } })
  const hand = fort.hand().say(guest)
  fort.clock.run(2_000)
  t.deepEqual([hand.heard.flat().at(-1), fort.errors, fort.connected], [{ b: 'hello' }, ['ERR_HELLO'], []])
  t.end()
})

test('ends the session with a reason at both ends when only one host has a key', (t) => {
  const fort = new Fort()
  const open = new Fort({ host: 'open', key: undefined }, fort.clock)
  join(fort.store.createStream(), open.store.createStream())
  fort.clock.run(500)
  t.deepEqual([fort.errors, open.errors, fort.connected, open.connected], [['ERR_KEY'], ['ERR_KEY'], [], []])
  const hand = open.hand().say(guest)
  t.deepEqual(open.told(hand).at(-1), { b: 'key' })
  t.end()
})

test('refuses a proof that is replayed from another session', (t) => {
  const fort = new Fort({ random: undefined })
  const first = fort.hand()
  const proof = { proof: [proofOf(key, guest, helloOf(first))] }
  first.say(guest).say(proof)
  t.equal(fort.told(first).filter((message) => 'a' in message).length > 0, true, 'it was good once')
  first.stop()
  fort.clock.run(100)
  fort.connected.length = 0
  const second = fort.hand().say(guest).say(proof)
  fort.holdsOut(t, second, 'key', 'said again')
  t.end()
})

test('refuses its own proof when a peer reflects it, after any hello', (t) => {
  const fort = new Fort()
  const hand = fort.hand()
  hand.say({ ...guest, nonce: helloOf(hand).nonce })
  fort.told(hand)
  hand.say({ proof: proofIn(hand.heard) })
  fort.holdsOut(t, hand, 'key', 'in one session')

  const two = new Fort()
  const [first, second] = [two.hand(), two.hand()]
  first.say({ ...guest, nonce: helloOf(second).nonce })
  second.say({ ...guest, nonce: helloOf(first).nonce })
  two.told(first)
  two.told(second)
  first.say({ proof: proofIn(second.heard) })
  two.holdsOut(t, first, 'key', 'across two sessions')
  t.end()
})

test('refuses the proof when any field of a hello was changed in transit', (t) => {
  const changes: [string, (hello: Hello) => Hello][] = [
    ['host', (hello) => ({ ...hello, h: `${hello.h}x` })],
    ['life', (hello) => ({ ...hello, i: `${hello.i}0` })],
    ['digest', (hello) => ({ ...hello, x: 'another' })],
    ['net', (hello) => ({ ...hello, net: 'b' })],
    ['features', (hello) => ({ ...hello, f: ['mute'] })],
    ['version', (hello) => ({ ...hello, v: 2 })],
    ['nonce', (hello) => ({ ...hello, nonce: 'f'.repeat(32) })]
  ]
  for (const [what, changed] of changes) {
    const fort = new Fort(what === 'net' ? { net: 'b' } : {})
    const hand = fort.hand()
    hand.say(changed(guest)).say({ proof: [proofOf(key, guest, helloOf(hand))] })
    fort.holdsOut(t, hand, 'key', `the prover's ${what}`)
    const second = new Fort()
    const caught = second.hand()
    caught.say(guest).say({ proof: [proofOf(key, guest, changed(helloOf(caught)))] })
    second.holdsOut(t, caught, 'key', `the verifier's ${what}`)
  }
  t.end()
})

test('keeps two networks with one key apart when a relay swaps their names', (t) => {
  const clock = new Clock()
  const [a, b] = [new Fort({ host: 'a', net: 'a' }, clock), new Fort({ host: 'b', net: 'b' }, clock)]
  const [left, right] = [a.store.createStream(), b.store.createStream()]
  const renamed = (from: string, to: string, read: typeof left.source): typeof left.source => (abort, cb) =>
    read(abort, (end, frame) => {
      cb(
        end,
        frame === undefined ? frame : JSON.parse(JSON.stringify(frame).replace(`"net":"${from}"`, `"net":"${to}"`)) as Frame
      )
    })
  left.sink(renamed('b', 'a', right.source))
  right.sink(renamed('a', 'b', left.source))
  clock.run(500)
  t.ok(a.errors.includes('ERR_KEY') || b.errors.includes('ERR_KEY'))
  t.deepEqual([a.connected, b.connected], [[], []])
  t.end()
})

test('rotates keys without downtime or a restart', (t) => {
  const [old, fresh] = ['the key until now', 'the key from now on'] as const
  const meets = (left: Store, right: Store, clock: Clock): boolean => {
    const [a, b] = [left.createStream(), right.createStream()]
    join(a, b)
    clock.run(200)
    const met = left.peers().some(({ host, connected }) => host === right.host && connected)
    a.source(true, () => {})
    clock.run(2_000)
    return met
  }
  const stages: (readonly [string, string] | string)[] = [old, [old, fresh], [fresh, old], fresh]
  for (const [i, left] of stages.entries()) {
    for (const [j, right] of stages.entries()) {
      const clock = new Clock()
      const [a, b] = [new Fort({ host: 'a', key: left }, clock), new Fort({ host: 'b', key: right }, clock)]
      t.equal(meets(a.store, b.store, clock), !(i === 0 && j === 3) && !(i === 3 && j === 0), `stage ${i} meets stage ${j}`)
    }
  }
  const clock = new Clock()
  const [a, b] = [new Fort({ host: 'a', key: old }, clock), new Fort({ host: 'b', key: fresh }, clock)]
  t.notOk(meets(a.store, b.store, clock))
  a.store.rekey([old, fresh])
  t.ok(meets(a.store, b.store, clock))
  t.equal(thrown(() => a.store.rekey('short')), 'ERR_OPTION')
  t.ok(meets(a.store, b.store, clock), 'what is no key changes nothing')
  t.equal(thrown(() => createStore({ host: 'open' }).rekey(old)), 'ERR_OPTION', 'a network without a key is not given one so')
  t.end()
})

/** Lets the guest prove these keys, and returns it with the codes that either end would send for a key. */
function admitted(
  fort: Fort,
  ...keys: string[]
): { hand: FakePeer; ours: (key: string) => string; its: (key: string) => string } {
  const hand = fort.hand()
  const its = (one: string): string => proofOf(one, guest, helloOf(hand))
  hand.say(guest).say({ proof: keys.map(its) }).say({ a: {}, u: 0 })
  fort.told(hand)
  return { hand, its, ours: (one) => proofOf(one, helloOf(hand), guest) }
}

/** Whether a peer that has only a withdrawn key still gets a new write. */
function readsWithWithdrawnKey(): boolean {
  const fort = new Fort()
  const { hand } = admitted(fort, key)
  fort.store.rekey(other)
  fort.store.counter('news').increment()
  return JSON.stringify(fort.told(hand)).includes('news')
}

test('ends the session of a peer when the only key that it has proved is withdrawn', (t) => {
  t.notOk(readsWithWithdrawnKey())
  const fort = new Fort({ key: [key, other] })
  const { hand } = admitted(fort, key)
  fort.store.rekey(other)
  t.deepEqual(
    [fort.told(hand.say(change)).at(-1), fort.ends, fort.store.counter('planted').value],
    [{ b: 'key' }, ['ERR_KEY'], 0]
  )
  t.end()
})

test('detects the bug: a proof is not checked again when the keys change', (t) => {
  const checked = new WeakSet<object>()
  const undo = plant([replace('whether a key proof is accepted', (real) =>
    function(proofs) {
      const isAccepted = checked.has(this) || real.call(this, proofs)
      checked.add(this)
      return isAccepted
    })])
  t.ok(readsWithWithdrawnKey())
  undo()
  t.end()
})

test('exchanges rekey with a fake peer that follows spec/access.md', (t) => {
  const fort = new Fort()
  const { hand, ours, its } = admitted(fort, key)
  fort.store.rekey([key, other])
  fort.told(hand.say({ rekey: [its(key), its(other)] }))
  fort.store.rekey(other)
  const sent = fort.told(hand.say(change)).filter((message) => 'rekey' in message)
  t.deepEqual(sent, [{ rekey: [ours(key), ours(other)] }, { rekey: [ours(other)] }])
  t.deepEqual([fort.ends, fort.store.counter('planted').value], [[], 1])
  t.deepEqual(
    [fort.told(hand.say({ rekey: [its(key)] })).at(-1), fort.ends],
    [{ b: 'key' }, ['ERR_KEY']],
    'the old codes are gone'
  )
  t.end()
})

test('takes no rekey in place of a proof, and none with the codes of this host', (t) => {
  const fort = new Fort()
  const early = fort.hand()
  fort.holdsOut(t, early.say(guest).say({ rekey: [proofOf(key, guest, helloOf(early))] }), 'key', 'before the proof')
  const second = new Fort()
  const { hand, ours } = admitted(second, key)
  second.store.rekey([key, other])
  t.deepEqual(second.told(hand.say({ rekey: [ours(other)] })).at(-1), { b: 'key' })
  t.end()
})

test('applies new keys to a handshake that is under way', (t) => {
  for (const hasSaidHello of [false, true]) {
    const [strict, rotating] = [new Fort(), new Fort()]
    const [former, current] = [strict.hand(), rotating.hand()]
    for (const [fort, hand, keys] of [[strict, former, other], [rotating, current, [key, other]]] as const) {
      if (hasSaidHello) fort.told(hand.say(guest))
      fort.store.rekey(keys)
      if (!hasSaidHello) hand.say(guest)
      fort.told(hand)
      hand.say({ proof: [proofOf(key, guest, helloOf(hand))] })
    }
    strict.holdsOut(t, former, 'key', 'a withdrawn key')
    const codes = rotating.told(current).flatMap((message) => (message['proof'] ?? message['rekey'] ?? []) as string[])
    t.deepEqual([rotating.connected, codes.at(-1)], [['guest'], proofOf(other, helloOf(current), guest)], 'the new key is proved')
  }
  t.end()
})

test('keeps a stream through a rotation, whichever end begins each step', (t) => {
  for (const turns of ['abab', 'abba']) {
    const clock = new Clock()
    const [a, b] = [new Fort({ host: 'a' }, clock), new Fort({ host: 'b' }, clock)]
    join(a.store.createStream(), b.store.createStream())
    for (const [step, turn] of turns.split('').entries()) {
      clock.run(200)
      const { store } = turn === 'a' ? a : b
      store.rekey(step < 2 ? [key, other] : other)
      store.counter('n').increment()
    }
    clock.run(200)
    t.deepEqual([a.ends, b.ends, a.store.counter('n').value, b.store.counter('n').value], [[], [], 4, 4], turns)
  }
  t.end()
})

test('requires one or two keys of at least 16 bytes, and shows no key in errors', (t) => {
  const refusal = (given: unknown): string => {
    try {
      void createStore({ host: 'a', key: given as string }).close()
      return 'none'
    } catch (error) {
      return String(error)
    }
  }
  const foreign: unknown = runInNewContext('new Uint8Array(16)') // As Jest with jsdom has from Node.
  for (const good of ['é'.repeat(8), new Uint8Array(16), foreign, ['0123456789abcdef', new Uint8Array(1_000)]])
    t.equal(refusal(good), 'none')
  const secret = 'sesame'
  for (const bad of [
    secret,
    `${secret}56789abcde`.slice(0, 15),
    new Uint8Array(15),
    [],
    ['0123456789abcdef', secret],
    Array(3).fill('0123456789abcdef'),
    5,
    null,
    {}
  ]) {
    const told = refusal(bad)
    t.match(told, /ERR_OPTION/)
    t.notOk(told.includes(secret), 'and says nothing of it')
  }
  t.end()
})

test('keeps its key when the caller wipes the Buffer', (t) => {
  const given = Buffer.from(key)
  const alpha = new Fort({ host: 'alpha', key: given })
  const beta = new Fort({ host: 'beta' }, alpha.clock)
  given.fill(0)
  join(alpha.store.createStream(), beta.store.createStream())
  alpha.clock.run(200)
  t.deepEqual([alpha.connected, beta.connected, alpha.errors], [['beta'], ['alpha'], []])
  t.end()
})

test('does not pass the key to debug', (t) => {
  const lines: unknown[] = []
  const fort = new Fort({
    debug: (...args) => {
      lines.push(args)
    }
  })
  const guest = createStore({ host: 'guest', key, time: fort.clock, now: fort.clock.date })
  join(fort.store.createStream(), guest.createStream())
  fort.clock.run(500)
  t.ok(lines.length > 3)
  t.notOk(JSON.stringify(lines).includes(key))
  t.end()
})

/** Whether somebody without the key gets in by one of the ways that were tried above. */
function isBroken(): boolean {
  const ways: ((fort: Fort, hand: FakePeer) => void)[] = [
    (_, hand) => hand.say(guest).say(change),
    (_, hand) => hand.say(guest).say({ proof: [proofOf(other, guest, helloOf(hand))] }).say(change),
    (fort, hand) => {
      hand.say(guest)
      fort.told(hand)
      hand.say({ proof: proofIn(hand.heard) }).say(change)
    },
    (fort, hand) => {
      const before = fort.hand()
      before.say(guest).say({ proof: proofsSeen(fort, before) })
      hand.say(guest).say({ proof: proofsSeen(fort, before) }).say(change)
    }
  ]
  return ways.some((way) => {
    const fort = new Fort()
    const hand = fort.hand()
    way(fort, hand)
    const told = fort.told(hand)
    return fort.store.counter('planted').value > 0 || told.some((message) => 'c' in message || 'a' in message) ||
      fort.connected.includes('impostor')
  })
}

/** The proofs that a host with the key sent in an earlier session. The code under test makes them, so planted bugs affect them. */
const seen = new WeakMap<FakePeer, string[]>()
function proofsSeen(fort: Fort, hand: FakePeer): string[] {
  const known = seen.get(hand)
  if (known !== undefined) return known
  const theirs = new Handshake({ keys: [encoder.encode(key)], nonce: () => nonce })
  const { v, h, i, x, f, nonce: its = null } = helloOf(hand)
  theirs.ours = { version: 1, host: 'guest', life: '1', net: null, digest: 'none', features: new Set(), nonce }
  theirs.theirs = { version: v, host: h, life: i, net: null, digest: x, features: new Set(f), nonce: its }
  const proofs = theirs.prove()?.proof ?? []
  seen.set(hand, proofs)
  fort.clock.run(10)
  return proofs
}

const mutations: Mutation[] = [
  {
    name: 'a proof does not cover the nonces',
    patches: [replace('what a key proof covers', (real) =>
      function(prover, verifier) {
        return real.call(this, { ...prover, nonce: null }, { ...verifier, nonce: null })
      })]
  },
  {
    name: 'a proof does not cover the nonce of the verifier',
    patches: [replace('what a key proof covers', (real) =>
      function(prover, verifier) {
        return real.call(this, prover, { ...verifier, nonce: null })
      })]
  },
  {
    name: 'a proof is the same for prover and verifier',
    patches: [replace('what a key proof covers', (real) =>
      function(prover, verifier) {
        const [first, second] = prover.host < verifier.host ? [prover, verifier] : [verifier, prover]
        return real.call(this, first, second)
      })]
  },
  {
    name: 'any proof is accepted',
    patches: [replace('whether a key proof is accepted', () => () => true)]
  },
  {
    name: 'a peer is admitted at its hello, before its proof',
    patches: [replace('how a hello is handled', (real) =>
      function(message) {
        real.call(this, message)
        if (this['session'].peer === null) this['greet'](message)
      })]
  }
]

for (const mutation of mutations) {
  test(`detects the bug: ${mutation.name}`, (t) => {
    t.notOk(isBroken(), 'no intruder gets in without the bug')
    const undo = plant(mutation.patches)
    t.ok(isBroken(), 'an intruder gets in with the bug')
    undo()
    t.end()
  })
}

/** Whether two hosts with these keys come to hold the same. */
function doJoin(ours: NonNullable<StoreOptions['key']>, theirs: NonNullable<StoreOptions['key']>): boolean {
  const { store, clock } = new Fort({ key: ours })
  const guest = createStore({ host: 'guest', key: theirs, time: clock, now: clock.date })
  join(store.createStream(), guest.createStream())
  clock.run(1_000)
  return guest.counter('secret').value === 7
}

test('joins a host with the bare key when the key is the content of a key file', (t) => {
  const texts = [`${key}\n`, `\ufeff${key}\r\n`, `# since May\n ${key}\n\n`]
  for (const content of [...texts, Buffer.from(`${key}\n`), Buffer.from(`\ufeff${key}\r\n`, 'utf16le')]) {
    t.ok(doJoin(content, key), JSON.stringify(String(content)))
  }
  t.ok(doJoin([`${key}\n`, `${other}\n`], key), 'also during a rotation')
  t.ok(doJoin(Buffer.from(`\ufeff${key}\r\n`, 'utf16le').swap16(), key), 'in UTF-16 of the other order')
  t.ok(doJoin(Buffer.from(`# Schlüssel\r\n${key}`, 'latin1'), key), 'below a comment in Windows-1252')
  t.throws(() => new Fort({ key: `${other}\n${key}\n` }), /ERR_OPTION.*two keys/)
  t.notOk(doJoin(`${other}\n${key}\n${key}\n`, other), 'one of several lines is no key')
  const binary = (last: number): Buffer => Buffer.from([...Buffer.from('#a b'), ...Array<number>(16).fill(0xfc), last])
  t.deepEqual([doJoin(binary(0x80), binary(0x80)), doJoin(binary(0x80), binary(0x81))], [true, false], 'bytes are not decoded')
  t.notOk(doJoin(`${key}\n`, `${other}\n`))
  t.end()
})

test('names the encoding when a key file in UTF-16 was read as UTF-8', (t) => {
  const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')
  for (const file of [utf16(`\ufeff${key}\r\n`), utf16(`\ufeff${key}`).swap16(), utf16(key)])
    for (const given of [String(file), [key, String(file)] as const])
      t.throws(() => new Fort({ key: given }), /ERR_OPTION.*UTF-16/)
  t.end()
})

test('throws when the content of a key file is long enough only by its comments', (t) => {
  const comment = '# Put the key of the network on the next line.\n'
  for (const content of [comment, `${comment}changeme\n`, ' '.repeat(16), Buffer.from(`\ufeff${comment}`, 'utf16le')])
    t.throws(() => new Fort({ key: content }), /ERR_OPTION.*openssl rand/, JSON.stringify(String(content)))
  for (const end of ['', '\r\n'])
    t.throws(() => new Fort({ key: Buffer.from(`# Hier den Schlüssel eintragen${end}`, 'latin1') }), /ERR_OPTION.*openssl rand/)
  t.ok(doJoin('#0123456789abcdef', '#0123456789abcdef'), 'a bare key may begin with #')
  t.end()
})
