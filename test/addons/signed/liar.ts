/**
 * Plays a dishonest relay, and authors that sign anything, in the random histories of history.ts.
 *
 * The relay has a session with each host. It keeps every message that any host ever sent.
 */
import type { Chance } from '../../../addons/sim/chance.js'
import type { Clock } from '../../support/clock.js'
import { changesIn, eve, Hand, hashOf, person, seal, type Host, type Person, type Row, type Sealed } from './hosts.js'

export const crooks = [eve, person('mallory')]

const kinds = ['counter', 'register', 'set', '-counter', '-register', '-set', 'event', 'window', 'strange']

export class Liar {
  readonly archive: Sealed[] = []
  readonly #hands = new WeakMap<Host, Hand>()

  constructor(
    private readonly clock: Clock,
    private readonly chance: Chance,
    /** Returns a name that an identity might write. */
    private readonly nameOf: (owner: Person) => string
  ) {}

  /** Does something dishonest to `host`, perhaps in the name of `victim`, who is `owner`'s host. */
  misbehave(host: Host, victim: Host, owner: Person): void {
    const { chance } = this
    const [hand, crook, move] = [this.#handAt(host), chance.pick(crooks), chance.whole(0, 15)]
    const [life, old] = [victim.replica.own.id, this.archive.length > 0 ? chance.pick(this.archive) : null]
    if (move < 4) this.#equivocate(crook, host, victim, owner)
    else if (move === 4) hand.send(this.#wild(crook, life, life, owner))
    else if (move === 5) hand.send(this.#wild(owner, life, life, owner, 'another'))
    else if (move < 8) this.bluff(host)
    else if (move === 8) hand.tell({ w: { [host.replica.own.id]: 0 } })
    else if (old === null) return
    else if (move < 11) hand.send(this.#altered(old))
    else for (let n = chance.whole(1, 4); n > 0; n -= 1) hand.send(this.#some(chance.pick(this.archive)))
  }

  /** Claims that the host holds everything. */
  bluff(host: Host): void {
    this.#handAt(host).claim(Object.fromEntries([...host.replica.log.everyAuthor()].map(({ id }) => [id, 500])))
  }

  /** Gives two hosts different bodies under one seq. */
  split(hosts: readonly Host[]): void {
    for (const [i, host] of hosts.entries()) {
      this.#handAt(host).send(seal(eve, `${eve.id}/late~1`, 'counter', [{ seq: 1, name: 'split', body: i + 1 }]))
    }
  }

  /** The session with a host. It may follow nobody, or pretend to hold more than the host wrote. */
  #handAt(host: Host): Hand {
    const known = this.#hands.get(host)
    if (known !== undefined) this.archive.push(...changesIn(known.heard.splice(1)))
    if (known?.ended === null) return known
    const follow = { follow: [], unfollow: [], all: this.chance.odds(0.7) }
    const hand = new Hand(this.clock, host, eve, { follow, vector: this.chance.odds(0.5) ? { [host.replica.own.id]: 999 } : {} })
    this.#hands.set(host, hand)
    return hand
  }

  #equivocate(crook: Person, host: Host, other: Host, owner: Person): void {
    const author = `${crook.id}/e~${this.chance.whole(0, 2)}`
    for (const to of [host, other]) {
      const message = this.#wild(crook, author, other.replica.own.id, owner)
      this.archive.push(message)
      this.#handAt(to).send(message)
    }
  }

  /** Any content: used seqs, the names and adds of others, any expiry, stamps ahead, long seals. */
  #wild(signer: Person, author: string, victim: string, owner: Person, inNet?: string): Sealed {
    const { chance, clock } = this
    const kind = chance.pick(kinds)
    const second = (): number => 1_000 * (Math.floor(clock.date() / 1_000) + chance.whole(-1, 4))
    const target = (): string => (chance.odds(0.7) ? `${signer.id}/e~${chance.whole(0, 2)}` : victim)
    const stamp = (): number => 1_024 * (clock.date() + chance.whole(0, 1_500))
    let seq = 0
    const rows = Array.from({ length: chance.whole(1, 4) }, (): Row => {
      seq += chance.whole(1, 3)
      const [name, until] = [this.nameOf(chance.odds(0.8) ? signer : owner), second()]
      const row = { seq, name, expire: chance.odds(kind[0] === '-' ? 0.1 : 0.3) ? until : null }
      const timed = { seq, name: `t:${until.toString(36)}`, expire: chance.odds(0.8) ? until : second() }
      if (kind === 'event') return { ...timed, part: String(seq), body: [] }
      if (kind === 'window') return { ...timed, part: '1200', body: [0, chance.whole(1, 9)] }
      if (kind === 'register') return { ...row, body: [stamp(), 'y'.repeat(chance.whole(0, 400))] }
      if (kind === '-register') return { ...row, body: [stamp()] }
      if (kind === '-counter') return { ...row, part: target(), body: [chance.whole(0, 99), 0] }
      if (kind !== 'set') return { ...row, body: kind === '-set' ? 0 : chance.whole(1, 9) }
      const removed = chance.odds(0.5) ? {} : { [target()]: chance.whole(1, 99) }
      return chance.odds(0.3) ? { ...row, body: [0, removed, {}] } : { ...row, part: '=0', body: [seq, removed] }
    })
    const more = 'A'.repeat(22 * chance.pick([0, 0, 0, 3, 32]))
    return seal(signer, author, kind, rows, inNet === undefined ? { more } : { more, inNet })
  }

  /** A genuine seal with altered changes, under another life, or with a hash appended. */
  #altered(old: Sealed): Sealed {
    const { chance } = this
    const q = old.q.map((step, i) => (i === 0 ? step + 50 : step))
    const [signature, hashes] = old.z as [string, string]
    const more = hashOf(JSON.stringify([old.author, q[0], old.k, old.n[0], old.p[0], old.e[0], old.c[0]]))
    return {
      ...old,
      ...chance.pick([
        { q },
        { q, z: [signature, hashes.slice(0, 31 * 22) + more] },
        { e: old.e.map((expire) => (expire ? null : 2e12)) },
        { n: old.n.map(() => 'other') },
        { author: old.author.replace(/~.*/, '~0') }
      ])
    }
  }

  /** A message without some of its first changes. */
  #some(old: Sealed): Sealed {
    const from = this.chance.whole(0, old.q.length - 1)
    const first = old.q.slice(0, from + 1).reduce((sum, step) => sum + step)
    return {
      ...old,
      q: [first, ...old.q.slice(from + 1)],
      n: old.n.slice(from),
      p: old.p.slice(from),
      e: old.e.slice(from),
      c: old.c.slice(from)
    }
  }
}
