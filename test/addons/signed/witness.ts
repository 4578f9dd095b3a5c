/**
 * Records what honest identities did in a random history, and checks each host's cells against that.
 */
import { ok } from 'node:assert'
import { RegisterWrite } from '../../../lib/protocol/kinds/register.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import { weightOf } from '../../../lib/protocol/replica/quota.js'
import { isRemoval } from '../../../lib/protocol/signed/memory-footprints.js'
import { sentBodyOf } from '../../../lib/protocol/signed/seals.js'
import { hashOf, type Host } from './hosts.js'
import { crooks } from './liar.js'

type Seen = { seq: number; endsAt: number; identity: string; place: string; part: string; stamp: number; isGone: boolean }

const identityOf = (text: string): string => text.slice(0, 53)
const isHonest = (id: string): boolean => !crooks.some((crook) => id.startsWith(crook.id))

function textOf({ replica }: Host, { author, seq, name, part, expire, body }: Change): string {
  return JSON.stringify([author.id, seq, name.kind, name.text, part, expire, sentBodyOf(replica.kind(name.kind), body, part)])
}

/** Whether one cell of a register has taken the place of another life's cell. */
function overwrites(one: Seen, other: Seen): boolean {
  return one !== other && one.place === other.place && one.stamp >= other.stamp && one.endsAt >= other.endsAt
}

/** The cells of an identity at a host, without events. */
export function contentOf(host: Host, identity: string): string {
  const cells = [...host.replica.log.cells()].filter(({ author, name }) =>
    author.id.startsWith(identity) && name.kind !== 'event'
  )
  return cells.map((cell) => textOf(host, cell)).sort().join('\n')
}

export class Witness {
  /** The identities of which a journal was put back. Their branches may undo each other. */
  readonly forked = new Set<string>()
  readonly #written = new Set<string>()
  readonly #tops = new Map<string, number>()
  /** What each identity has removed: `identity kind name`, perhaps with a part. */
  readonly #removed = new Set<string>()
  /** The last state of each honest cell at each host. */
  readonly #seen = new WeakMap<Host, Map<string, Seen>>()

  /** Records the writes of a host from now on. */
  watch(host: Host): void {
    const { replica } = host
    const put = replica.put.bind(replica)
    replica.put = (...args) => {
      const change = put(...args)
      if (change.author === replica.own && change.from === 0) {
        this.#written.add(textOf(host, change))
        this.#tops.set(change.author.id, Math.max(change.seq, this.#tops.get(change.author.id) ?? 0))
      }
      return change
    }
  }

  noteRemoval(identity: string, kind: string, name: string, part = ''): void {
    this.#removed.add(`${identity} ${kind} ${name}${part}`)
  }

  /** Call when a host may rightly have dropped cells. */
  forget(host: Host): void {
    this.#seen.delete(host)
  }

  check(host: Host, follows: (identity: string) => boolean): void {
    const { log, limits } = host.replica
    const seen = this.#seen.get(host) ?? new Map<string, Seen>()
    this.#seen.set(host, seen)
    const missing = new Set(seen.values())
    for (const cell of log.cells()) {
      ok(follows(identityOf(cell.author.id)), 'holds only what it follows')
      this.#checkCell(host, cell)
      if (isHonest(cell.author.id) && cell.name.kind !== 'event') missing.delete(this.#checkProgress(host, cell, seen))
    }
    for (const one of missing) {
      if (one.isGone || one.endsAt <= host.now() || this.forked.has(one.identity)) continue
      const isRemoved = [one.place, one.place + one.part].some((place) => this.#removed.has(place))
      ok(
        isRemoved || [...seen.values()].some((other) => overwrites(other, one)),
        `only its identity removes a cell: ${one.place}${one.part}`
      )
      one.isGone = true
    }
    const values = [...seen.values()].filter((one) => one.stamp >= 0 && !missing.has(one))
    ok(!values.some((one) => values.some((other) => other.stamp > one.stamp && overwrites(other, one))), 'keeps no old value')
    for (const { id, held } of log.everyAuthor())
      ok(!isHonest(id) || held.top <= (this.#tops.get(id) ?? 0), 'notes no unsigned seq')
    for (const [identity, bytes] of host.me.usage()) {
      const valueBytes = [...log.cells()].filter(({ author }) => author.id.startsWith(identity)).reduce((sum, cell) => {
        const kind = host.replica.kind(cell.name.kind)
        return isRemoval(kind, cell.body) ? sum : sum + weightOf(kind, cell)
      }, 0)
      const isWithin = valueBytes <= limits.authorBytesMax && bytes <= 4 * limits.authorBytesMax
      ok(identity === host.me.identity || isWithin, 'keeps to the share')
    }
    this.#checkMemory(host)
  }

  #checkCell(host: Host, cell: Change): void {
    const { author, name: { kind, text }, expire } = cell
    const [identity, line] = [identityOf(author.id), textOf(host, cell)]
    ok(!isHonest(identity) || this.#written.has(line), `authentic: ${line}`)
    ok(text[0] !== '@' || text.startsWith(identity), 'only the owner writes a name')
    ok(!['event', 'window'].includes(kind) || text.endsWith(`:${expire?.toString(36)}`), 'ends when its name says')
    ok(kind === 'window' || (expire || Infinity) > host.now() - 10, 'drops what has expired')
    const seal = host.replica.signing?.seals.at(cell)
    ok(identity === host.me.identity || seal?.field?.[1].includes(hashOf(line)), 'can forward each cell')
  }

  #checkProgress(host: Host, { author, seq, name: { kind, text }, part, expire, body }: Change, seen: Map<string, Seen>): Seen {
    const [identity, key] = [identityOf(author.id), `${author.id} ${kind} ${text} ${part}`]
    const before = seen.get(key)
    const endsAt = expire || Infinity
    if (before !== undefined && !this.forked.has(identity)) {
      ok(seq >= before.seq + (before.isGone ? 1 : 0), `nothing comes back: ${key}`)
      ok(
        endsAt >= before.endsAt || before.isGone || before.endsAt <= host.now() || kind === 'set',
        `no expiry moves earlier: ${key}`
      )
    }
    // A set's clear and a register's marker may be replaced by those of another life.
    const place = `${identity} ${kind.replace('-', '')} ${text}`
    const stamp = kind === 'register' && body instanceof RegisterWrite ? body.stamp : NaN
    const now = Object.assign(before ?? {}, { seq, endsAt, identity, place, part, stamp, isGone: false })
    seen.set(key, now)
    if (kind === 'set' && part === '') this.#removed.add(`${place}#clear`)
    if (kind === 'set' && part === '') now.part = '#clear'
    return now
  }

  /** Seals are the only memory outside the shares, and each needs a cell. */
  #checkMemory(host: Host): void {
    const { cells, bytes } = host.statistics()
    const shares = [...host.me.usage().values()].reduce((sum, one) => sum + one, 0)
    const seals = [...host.replica.signing?.seals ?? []]
    const blocked = [...host.replica.log.names].filter(({ isEmpty }) => isEmpty).length
    ok(seals.length <= cells && bytes - shares <= 1_024 * seals.length + 500 * blocked, 'bounded memory')
    const sealBytes = [...host.me.shares().values()].reduce((sum, one) => sum + one.sealBytes, 0)
    ok(sealBytes === seals.reduce((sum, { size }) => sum + 300 + 22 * size, 0), 'counts each seal for its identity')
  }
}
