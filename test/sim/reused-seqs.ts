/**
 * Plays one random history in which authors give one sequence number to two changes.
 *
 * Foes do so on purpose, or change the value in another author's change. Memory fails, so that a cell holds a value that nobody wrote. Meanwhile hosts write, links come
 * and go, and hosts are lost. In the end all hosts must hold the same, and what living hosts wrote must stand. No cell may go back. Where nothing was forged, audits may
 * find nothing.
 */
import { compared } from '../../lib/protocol/kinds/content-hash.js'
import type { Json } from '../../lib/base/json.js'
import type { Limits } from '../../lib/base/limits.js'
import { copyOf, type Change } from '../../lib/protocol/log/change.js'
import type { Replica } from '../../lib/protocol/replica/replica.js'
import type { Session } from '../../lib/protocol/sync/session.js'
import { keyOf, type Host } from './host.js'
import { History } from './history.js'
import { withIdleFaults } from './idle.js'
import { hello } from './world.js'
import { flip } from '../support/corrupt-cell.js'

const pingMs = 400
const graceMs = 4_000

/** After a write, until it is counted what is said in cells. */
const restMs = 4 * pingMs

/** Until all of that was counted anew, and what differs was found, from host to host. */
const mendMs = 150 * pingMs

/** What is wrong, in words; empty if nothing is. */
export function doubleHistory(seed: number): string[] {
  const town = new Town(seed)
  const { chance } = town
  const steps = chance.whole(20, 80)
  for (let i = 0; i < steps; i += 1) {
    town.step()
    town.look()
    town.run(chance.pick([0, 0, 1, 5, 20, 100, restMs]))
  }
  town.heal()
  town.run(restMs)
  const stale = town.stale()
  for (let i = 0; i < 5; i += 1) {
    town.run(mendMs / 5)
    town.look()
  }
  const faults = [...stale, ...town.differences(), ...town.miscounts(), ...town.uncounted(), ...town.stale(), ...town.faults]
  return withIdleFaults(faults, town)
}

class Town extends History {
  readonly faults: string[] = []
  /** Whether nobody forges anything, and memory holds. */
  private readonly peaceful: boolean
  /** Whether memory failed since it was counted anew what is said in cells. */
  private failed = false
  private foes = 0
  /** What each life saw last in its cells; one that is let go of and comes back is another. */
  private readonly seen = new WeakMap<Replica, Map<string, Change>>()

  constructor(seed: number) {
    super(seed, 1_000_000)
    const { chance } = this
    this.peaceful = chance.odds(0.3)
    const limits: Partial<Limits> = {
      pingMs,
      graceMs,
      skewMsMax: 400,
      timeoutMs: 60_000,
      haveMs: 20,
      roundMs: 150,
      askMs: 200,
      rangesMax: chance.pick([3, 32]),
      batchBytes: chance.pick([100, 65_536])
    }
    const count = chance.whole(2, 5)
    for (let i = 0; i < count; i += 1) {
      const host = this.host(`h${i}`, { limits })
      this.attend(host)
      if (i > 0) this.pairs.push([this.hosts[chance.whole(0, i - 1)] as Host, host])
    }
    if (count > 2 && chance.odds(0.5)) this.pairs.push([this.hosts[0] as Host, this.hosts[count - 1] as Host])
    this.heal()
  }

  step(): void {
    const { chance } = this
    const roll = chance.next()
    if (roll < 0.45) this.write(chance.pick(this.hosts))
    else if (roll < 0.55) chance.pick(this.links).cut([chance.pick([0, 50]), chance.pick([0, 50])])
    else if (roll < 0.65) this.heal()
    else if (roll < 0.67) this.restart(chance.pick(this.hosts))
    else if (this.peaceful) return
    else if (roll < 0.78) this.equivocate()
    else if (roll < 0.84) this.alter(chance.pick(this.hosts), chance.pick(this.hosts))
    else if (roll < 0.9) this.foresee(chance.pick(this.hosts), chance.pick(this.hosts))
    else this.flip(chance.pick(this.hosts))
  }

  /** Nobody is to be in doubt where nothing was forged. */
  look(): void {
    if (!this.peaceful) return
    for (const { name, replica } of this.hosts) {
      for (const { audit, name: peer } of replica.sessions)
        if (audit.doubt === 'differs') this.faults.push(`${name} thinks that ${peer} holds something else at ${this.clock.now()}`)
    }
  }

  private write(host: Host): void {
    const { chance } = this
    const [n, element] = [chance.whole(0, 3), `e${chance.whole(0, 2)}`]
    const ends = [null, 1_500_000, 1_500_000 + 1_000 * chance.whole(1, 9), 2_000_000]
    const act = chance.whole(0, 5)
    if (act < 2) host.increment(`n${n}`, chance.whole(1, 9))
    else if (act === 2) host.increment(`lease${n}`, chance.whole(1, 9), chance.pick(ends))
    else if (act === 3) host.assign(`n${n}`, chance.whole(0, 99))
    else if (act === 4) host.add(`n${n}`, element)
    else host.delete(`n${n}`, element)
  }

  private restart(host: Host): void {
    this.isolate(host)
    host.restart()
    this.attend(host)
  }

  /** Somebody gives one seq to two changes of one cell, and tells one host of the one and another of the other. */
  private equivocate(): void {
    const { chance } = this
    this.foes += 1
    const [kind, name, part] = chance.pick(
      [['counter', 'n0', ''], ['counter', 'lease1', ''], ['register', 'n1', ''], ['set', 'n2', '=e1']] as const
    )
    for (const host of chance.shuffled(this.hosts).slice(0, 2)) {
      this.tell(host, `foe${this.foes}~x`, {
        k: kind,
        q: [1],
        n: [name],
        p: [part],
        c: [this.other(kind, 1)],
        ...(chance.odds(0.3) ? { e: [chance.pick([null, 2_000_000])] } : {})
      })
    }
  }

  /** Tells a host of something that another holds, but with another body. */
  private alter(victim: Host, holder: Host): void {
    const cells = [...holder.replica.log.cells()]
    if (cells.length === 0) return
    const { author, seq, name, part, expire } = this.chance.pick(cells)
    this.tell(victim, author.id, {
      k: name.kind,
      q: [seq],
      n: [name.text],
      p: [part],
      e: [expire],
      c: [this.other(name.kind, seq)]
    })
  }

  /** Tells a host of what another is about to write, but with another body. */
  private foresee(victim: Host, by: Host): void {
    const [n, seq] = [this.chance.whole(0, 3), by.replica.nextSeq]
    if (victim !== by) this.tell(victim, by.id, { k: 'counter', q: [seq], n: [`n${n}`], c: [this.other('counter', seq)] })
    by.increment(`n${n}`, 1)
  }

  /** Memory fails: a cell says what it did not. Its own cells nobody can know better than their author. */
  private flip({ replica }: Host): void {
    const cells = [...replica.log.cells()].filter(({ author }) => author !== replica.own)
    if (cells.length === 0) return
    const change = this.chance.pick(cells)
    const before = change.body
    flip(change, replica.kind(change.name.kind).decode(this.other(change.name.kind, change.seq), change.part))
    // What cells take is counted with each change: it is to be as if this had come.
    replica.quota.count(replica.kind(change.name.kind), change.author, change.name.text, change.part, before, change.body)
    this.seen.get(replica)?.set(cellOf(change), copyOf(change))
    this.failed = true
  }

  private other(kind: string, seq: number): Json {
    const { chance } = this
    if (kind === 'counter') return [chance.whole(0, 999), chance.pick([0, 0, 5])]
    if (kind === 'register') return [chance.whole(1, 1_000_000), chance.pick(['forged', { by: 'a foe' }, [1, null]])]
    return [chance.pick([0, seq]), chance.pick([{}, { 'h0~l0': 1 }])]
  }

  private tell(host: Host, author: string, message: { q: readonly number[] } & Record<string, unknown>): void {
    this.visit(host, hello('foe'), { a: {}, u: 0 }, { s: [1, author], ...message })
  }

  /** Sees that no cell of a life of a host goes back. */
  private attend(host: Host): void {
    const { replica } = host
    const seen = new Map<string, Change>()
    this.seen.set(replica, seen)
    const { listener } = replica as unknown as {
      listener: { change: (change: Change) => void; differ: (session: Session, count: number) => void }
    }
    // A forgery can make a cell lose, and so be dropped. That cell may return once the forgery is replaced, or with another body.
    const dropped = new Set<string>()
    const drop = replica.drop.bind(replica)
    replica.drop = (change, isExpired) => {
      dropped.add(cellOf(change))
      drop(change, isExpired)
    }
    listener.change = (change) => {
      const [before, wasDropped] = [seen.get(cellOf(change)), dropped.delete(cellOf(change))]
      seen.set(cellOf(change), copyOf(change))
      if (before === undefined || change.seq > before.seq) return
      const isGreater = compared(replica.kind(change.name.kind), change.part, change, before) > 0
      if (change.seq === before.seq && (isGreater || (wasDropped && !this.peaceful))) return
      this.faults.push(`${host.name} held seq ${before.seq} at ${keyOf(change)}, then seq ${change.seq}`)
    }
    listener.differ = (session, count) => {
      if (this.peaceful)
        this.faults.push(`${host.name} found that ${session.name} holds something else in ${count} places at ${this.clock.now()}`)
    }
  }

  differences(): string[] {
    const [first, ...others] = this.hosts.map((host) => ({ host, cells: host.cells() })) as [
      { host: Host; cells: ReturnType<Host['cells']> }
    ]
    return others.flatMap(({ host, cells }: typeof first) =>
      [...new Set([...first.cells.keys(), ...cells.keys()])].flatMap((key) => {
        const [here, there] = [first.cells.get(key), cells.get(key)].map((
          cell
        ) => (cell === undefined ? 'nothing' : `${cell.body} of seq ${cell.seq}`))
        return here === there ? [] : [`${first.host.name} holds ${here} at ${key}, ${host.name} ${there}`]
      })
    )
  }

  /** What the present lives wrote is held in full, everywhere. */
  miscounts(): string[] {
    return this.hosts.flatMap((by) => [...(by.written.get(by.id) ?? [])].flatMap(([name, plus]) => this.hosts.flatMap((host) => {
      const body = host.cells().get(`${by.id} counter ${name} `)?.body
      return body === `[${plus},0]` ? [] : [`${by.name} wrote ${plus} to ${name} and ${host.name} holds ${body}`]
    })))
  }

  /** Who has not counted all that is said in cells. */
  uncounted(): string[] {
    return this.hosts.flatMap((
      { name, replica: { audits } }
    ) => (audits?.embodiesAll === true ? [] : [`${name} has not counted all that is said in cells`]))
  }

  /** Whose count of that is another than what is said. */
  stale(): string[] {
    const { failed } = this
    this.failed = false
    if (failed) return []
    return this.hosts.flatMap(({ name, replica: { log, audits } }) => {
      if (audits?.embodiesAll !== true) return []
      // What is counted, less what is said: in all, and in each span of those that end.
      const sums = new Map<unknown, number>()
      const add = (part: unknown, bodies: number): unknown => sums.set(part, ((sums.get(part) ?? 0) + bodies) | 0)
      for (const digest of audits.byFeature.values()) {
        add('all', digest.sumFrom(0).bodies)
        for (const span of digest.spans.values()) add(span, span.bodies)
      }
      for (const change of log.cells()) {
        const digest = audits.of(change.name.kind)
        const bodies = digest?.cell(change, true).bodies ?? 0
        for (const part of ['all', digest?.spans.get(digest.spanOf(change.name)) ?? 'buckets']) add(part, -bodies)
      }
      sums.delete('buckets')
      return [...sums.values()].every((sum) => sum === 0) ? [] : [`${name} counts what is said in cells as something else`]
    })
  }
}

/** Which cell it is. A name that was dropped and made anew has other cells. */
function cellOf({ name, part, author }: Change): string {
  return JSON.stringify([name.id, part, author.id])
}
