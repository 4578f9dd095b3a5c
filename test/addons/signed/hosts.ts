/**
 * Signed stores in virtual time, and the keys, seals and frames of a peer that is played by hand.
 *
 * The seals are made here from the protocol's description, without the code under test.
 */
import { createHash, createPrivateKey, createPublicKey, sign, type KeyObject } from 'node:crypto'
import { createStore, type Frame, type Store, type StoreOptions } from '../../../index.js'
import type { Time } from '../../../lib/base/time.js'
import type { Cryptography } from '../../../lib/protocol/signed/cryptography.js'
import { Follows } from '../../../lib/protocol/signed/follows.js'
import { identityOf, type Identity } from '../../../addons/entries/signed.js'
import { nodeCryptography } from '../../../addons/signed/node-crypto.js'
import { Signed } from '../../../addons/signed/signed.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Shelf } from '../../../addons/sim/journal.js'
import type { Clock } from '../../support/clock.js'
import { FakePeer, join } from '../../support/stores.js'

export const net = 'here'

export type Person = { id: Identity; keys: { secretKey: Uint8Array }; secret: KeyObject }

export function personFrom(seed: Uint8Array): Person {
  const key = Buffer.concat([Buffer.from('302e020100300506032b657004220420', 'hex'), seed])
  const secret = createPrivateKey({ key, format: 'der', type: 'pkcs8' })
  const open = createPublicKey(secret).export({ format: 'der', type: 'spki' }).subarray(-32)
  return { id: identityOf(open), keys: { secretKey: Buffer.concat([seed, open]) }, secret }
}

/** The same name always gives the same keys. */
export function person(name: string): Person {
  return personFrom(createHash('sha256').update(name).digest())
}

export const [ann, bob, carl, eve] = ['ann', 'bob', 'carl', 'eve'].map(person) as [Person, Person, Person, Person]

export type Host = Store & { me: Signed }

export type HostOptions = Partial<Omit<StoreOptions, 'host'>> & { follow?: Person[]; device?: string; slowMs?: number }

/**
 * A store of that person, which by default follows everybody. It is made without `signed()`, so that
 * histories need no promises. With `slowMs`, its cryptography answers late, as WebCrypto does.
 */
export function hostOf(clock: Clock, { id, secret }: Person, { follow, device, slowMs, ...more }: HostOptions = {}): Host {
  const follows = new Follows(follow === undefined)
  for (const one of [id, ...follow?.map((followed) => followed.id) ?? []]) follows.set(one, true)
  const real = nodeCryptography(secret.export({ format: 'der', type: 'pkcs8' })) as Cryptography
  const me = new Signed(id, slowMs === undefined ? real : delayed(real, more.time ?? clock, slowMs), follows, device)
  return Object.assign(createStore({ time: clock, now: clock.date, ...more, signed: me, net: more.net ?? net }), { me })
}

function delayed(real: Cryptography, time: Time, ms: number): Cryptography {
  return {
    hash: (...args) => void time.after(ms, () => real.hash(...args)),
    sign: (...args) => void time.after(ms, () => real.sign(...args)),
    verify: (...args) => void time.after(ms, () => real.verify(...args))
  }
}

/** A journal in memory, and the host that runs on it. */
export class Machine {
  readonly shelf: Shelf
  host: Host
  #isRunning = { value: true }

  constructor(private readonly clock: Clock, readonly person: Person, public options: HostOptions = {}, chance = new Chance(1)) {
    this.shelf = new Shelf(chance)
    this.host = this.#start()
  }

  /** Kills the process, and starts another. `meanwhile` may change the journal. */
  restart(meanwhile = (): void => {}): Host {
    this.#isRunning.value = false
    this.shelf.crash()
    meanwhile()
    this.#isRunning = { value: true }
    return this.host = this.#start()
  }

  /** Returns the journal's entries, once it has everything. */
  backup(): ReadonlyMap<string, string> {
    this.clock.run(50)
    return this.shelf.copy()
  }

  /** Restarts from a backup, which the journal takes for its original. */
  restore(backup: ReadonlyMap<string, string>): Host {
    return this.restart(() => this.shelf.putBack(backup, true))
  }

  #start(): Host {
    const { clock } = this
    const isRunning = this.#isRunning
    const unlessKilled = (run: () => void) => (): void => {
      if (isRunning.value) run()
    }
    const time: Time = {
      now: () => clock.now(),
      soon: (run) => clock.soon(unlessKilled(run)),
      after: (ms, run) => clock.after(ms, unlessKilled(run))
    }
    return hostOf(clock, this.person, { ...this.options, time, journal: this.shelf.open(time) })
  }
}

/** Connects two hosts. Returns a function that cuts the link. */
export function link(a: Store, b: Store): () => void {
  const [left, right] = [a.createStream(), b.createStream()]
  join(left, right)
  return () => left.source(true, () => {})
}

/** Connects two hosts for some time. A minute is enough for the digest comparison. */
export function meet(clock: Clock, a: Store, b: Store, ms = 500): void {
  const cut = link(a, b)
  clock.run(ms)
  cut()
  clock.run(10)
}

export type Row = { seq: number; name: string; part?: string; expire?: number | null; body: unknown }

/** A message of changes. `Hand.send` gives the author a number. */
export type Sealed = { author: string; k: string; q: number[]; n: string[]; p: string[]; e: unknown[]; c: unknown[]; z: unknown }

export function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('base64').slice(0, 22)
}

function netstrings(fields: readonly string[]): string {
  return fields.map((field) => `${Buffer.byteLength(field)}:${field},`).join('')
}

export function signature({ secret }: Person, text: string): string {
  return sign(null, Buffer.from(text), secret).toString('base64')
}

/** Seals rows of one author with a person's key. `more` are further hashes for the seal. */
export function seal(by: Person, author: string, kind: string, rows: Row[], { inNet = net, more = '' } = {}): Sealed {
  const hashes = rows.map(({ seq, name, part = '', expire = null, body }) => {
    return hashOf(JSON.stringify([author, seq, kind, name, part, expire, body]))
  }).join('') + more
  return {
    author,
    k: kind,
    q: rows.map(({ seq }, i) => seq - (rows[i - 1]?.seq ?? 0)),
    n: rows.map(({ name }) => name),
    p: rows.map(({ part = '' }) => part),
    e: rows.map(({ expire = null }) => expire),
    c: rows.map(({ body }) => body),
    z: [signature(by, `pull-gossip seal 1\n${netstrings([inNet])}${hashes}`), hashes]
  }
}

type Hello = { v: number; h: string; i: string; net: string; x: string; f?: string[]; nonce: string }

function fieldsOf({ v, h, i, net: itsNet, x, f = [], nonce }: Hello): string[] {
  return [String(v), h, i, itsNet, x, netstrings(f), nonce]
}

/** What a proof of a key or of an identity covers. */
export function provenText(of: 'key' | 'hello', own: unknown, peers: unknown): string {
  return netstrings([`pull-gossip ${of} 1`, ...fieldsOf(own as Hello), ...fieldsOf(peers as Hello)])
}

/** The `sig` of a proof, for the signer's hello and its peer's. */
export function proofOf(signer: Person, own: unknown, peers: unknown): string {
  return signature(signer, provenText('hello', own, peers))
}

export type HandOptions = { signer?: Person; follow?: object | null; vector?: object | null; features?: string[]; proof?: object }

/** A peer that proves a person's identity, and then says what the test tells it to. */
export class Hand extends FakePeer {
  readonly #numbers = new Map<string, number>()
  #sent = 0

  constructor(private readonly clock: Clock, host: Pick<Store, 'createStream'>, as: Person, options: HandOptions = {}) {
    super(host.createStream())
    const { signer = as, follow = { follow: [], unfollow: [], all: true }, vector = {} } = options
    const f = ['signed', ...options.features ?? []]
    const hello: Hello = { v: 1, h: `${as.id}/hand`, i: '1', net, x: '-', f, nonce: '0'.repeat(32) }
    this.tell(hello)
    // A host with a journal greets once that is written.
    while (this.heard.length === 0) clock.run(1)
    this.tell({ proof: [], sig: proofOf(signer, hello, this.heard[0]), follows: 0, ...options.proof })
    if (follow !== null) this.tell(follow)
    if (vector !== null) this.tell({ a: vector })
  }

  tell(frame: unknown): this {
    this.say(frame)
    this.clock.run(1)
    return this
  }

  /** Sends messages in one frame. */
  send(...messages: Sealed[]): this {
    return this.tell(messages.map(({ author, ...message }) => {
      const number = this.#numbers.get(author) ?? this.#numbers.size + 1
      this.#numbers.set(author, number)
      this.#sent += message.q.length
      return { ...message, s: [number, author] }
    }))
  }

  /** Sends a version vector that claims nothing. */
  state(vector: Record<string, number>): this {
    return this.tell({ a: vector, u: this.#sent })
  }

  /** Claims that the host holds these authors up to these seqs. */
  claim(vector: Record<string, number>): this {
    return this.tell({ a: vector, u: this.#sent, y: true })
  }

  /** The code of the host's bye; null while the session is open. */
  get bye(): string | null {
    return this.heard.find((frame) => 'b' in frame)?.b ?? null
  }

  /** The messages of changes that the host has sent. */
  get changes(): Sealed[] {
    return changesIn(this.heard)
  }
}

export function changesIn(frames: readonly Frame[]): Sealed[] {
  return frames.flat().flatMap((message) => {
    if (!('c' in message)) return []
    const { s, k, q, n, p = n.map(() => ''), e = n.map(() => null), c, z } = message
    return structuredClone({ author: (s as [number, string])[1], k, q, n, p, e, c, z })
  })
}

/** Everything that a host would send to a newcomer: what a relay can record and replay. */
export function record(clock: Clock, host: Store): Sealed[] {
  const hand = new Hand(clock, host, eve)
  clock.run(50)
  hand.stop()
  return hand.changes
}

/** Gives messages to a host, as a relay that then leaves. */
export function give(clock: Clock, host: Store, messages: readonly Sealed[]): void {
  const hand = new Hand(clock, host, eve)
  for (const message of messages) hand.send(message)
  clock.run(10)
  hand.stop()
  clock.run(1)
}

/** Counts the changes that a host refuses from now on, by code. */
export function refusalsOf(host: Store): Record<string, number> {
  const counts: Record<string, number> = {}
  host.on('refused', ({ code, count, by }) => {
    if (by === 'us') counts[code] = (counts[code] ?? 0) + count
  })
  return counts
}
