/**
 * Plays a seeded random history of signed stores: honest hosts with several devices, journals and
 * backups, beside a lying relay and authors that sign anything (liar.ts).
 *
 * The promises that hold at all times are in witness.ts. At the end, connected followers must agree.
 */
import { AssertionError, ok } from 'node:assert'
import { createBus, isGossipError, type Bus, type Frame, type Source } from '../../../index.js'
import { slidingWindow } from '../../../addons/entries/kinds.js'
import type { Identity } from '../../../addons/entries/signed.js'
import { Chance } from '../../../addons/sim/chance.js'
import { idleFaults } from '../../sim/idle.js'
import { Clock } from '../../support/clock.js'
import { FakePeer } from '../../support/stores.js'
import { crowdOf } from './follow-stories.js'
import { ann, bob, carl, changesIn, Machine, type Host, type HostOptions, type Person } from './hosts.js'
import { crooks, Liar } from './liar.js'
import { contentOf, Witness } from './witness.js'

const honest = [ann, bob, carl]
const everyone = [...honest, ...crooks]
const pingMs = 200

/** A host that also follows these has the longer list, and so answers its peer's. */
const crowd = crowdOf(64)

type Player = {
  machine: Machine
  bus: Bus
  follows: Set<Identity>
  crowd: Person[]
  /** The journal has the calls of `follow` and `block`, so restoring it also restores the follows. */
  backup: { entries: ReadonlyMap<string, string>; follows: ReadonlySet<Identity> } | null
  /** Whether a quota has refused a change here. */
  isFull: boolean
}

type Pipe = { ends: [Player, Player]; cut: () => void }

/** Returns the broken promise, if there is one. */
export function signedHistory(seed: number): string[] {
  try {
    new History(seed).play()
    return []
  } catch (error) {
    if (error instanceof AssertionError) return [error.message]
    throw error
  }
}

class History {
  private readonly clock = new Clock()
  private readonly chance: Chance
  private readonly witness = new Witness()
  private readonly liar: Liar
  private readonly players: Player[]
  private readonly names: number
  private pipes: Pipe[] = []
  /** The increments of each identity's counter `total`, which is never deleted. */
  private readonly totals = new Map<Identity, number>()
  /** The identities that may have lost writes in a crash. */
  private readonly crashed = new Set<Identity>()
  private readonly errors: unknown[] = []

  constructor(seed: number) {
    const chance = this.chance = new Chance(seed)
    this.names = chance.whole(1, 5)
    this.liar = new Liar(this.clock, chance, (owner) => this.nameOf(owner))
    const share = chance.pick([{}, {}, { authorBytesMax: 6_000 }, { authorBytesMax: 15_000 }, { livesMax: 2 }])
    const limits = { pingMs, askMs: pingMs, skewMsMax: 500, graceMs: 500, batchBytes: chance.pick([2_000, 65_536]), ...share }
    this.players = Array.from({ length: chance.whole(3, 5) }, (_, i) => {
      const owner = honest[i % 3] as Person
      const follow = everyone.filter((one) => one === owner || chance.odds(0.8))
      const more = (seed + i) % 3 === 0 ? crowd : []
      const options: HostOptions = {
        limits,
        follow: [...follow, ...more],
        device: `d${i}`,
        kinds: [slidingWindow],
        random: () => chance.next()
      }
      const machine = new Machine(this.clock, owner, chance.odds(0.3) ? { ...options, slowMs: 1 } : options, chance)
      return this.started({ machine, follows: new Set(follow.map(({ id }) => id)), crowd: more, backup: null, isFull: false })
    })
  }

  play(): void {
    for (let steps = this.chance.whole(40, 160); steps > 0; steps -= 1) {
      this.step(this.chance.pick(this.players))
      this.clock.run(this.chance.pick([0, 1, 5, 20]))
      this.checkHost(this.chance.pick(this.players))
    }
    this.comeToRest()
    for (const player of this.players) this.checkHost(player)
    for (const { ends } of this.pipes) this.compare(...ends)
    for (const { ends: [a, b] } of this.pipes) {
      this.checkObstacle(a, b)
      this.checkObstacle(b, a)
    }
    for (const player of this.players) this.checkTotals(player)
    this.refollowAtRest()
    const idle = idleFaults({ clock: this.clock, stores: this.players.map(({ machine }) => machine.host) })
    ok(idle.length === 0, idle.join())
    ok(this.errors.length === 0, `no honest session fails: ${this.errors.join()}`)
  }

  private step(player: Player): void {
    const { chance } = this
    const [move, other] = [chance.whole(0, 99), chance.pick(this.players)]
    if (move < 45) { for (let n = chance.pick([1, 1, 3, 8]); n > 0; n -= 1) this.write(player) }
    else if (move < 70) this.liar.misbehave(player.machine.host, other.machine.host, other.machine.person)
    else if (move < 79) this.connect(player, other)
    else if (move < 82) this.cut((pipe) => pipe.ends.includes(player))
    else if (move < 87) this.refollow(player, chance.pick(everyone), chance.odds(0.6))
    else if (move < 93) this.clock.run(chance.whole(100, 900))
    else if (move < 96) this.backUp(player)
    else this.restart(player)
  }

  private nameOf({ id }: Person): string {
    return `${this.chance.pick([`${id}/`, '', ''])}n${this.chance.whole(1, this.names)}`
  }

  private write({ machine: { host, person }, bus }: Player): void {
    const { chance, witness } = this
    const [name, element, move] = [this.nameOf(person), String(chance.whole(0, 2)), chance.whole(0, 15)]
    const options = chance.odds(0.7) ? {} : { expire: 1_000 * (Math.floor(host.now() / 1_000) + chance.whole(2, 4)) }
    const kind = chance.pick(['counter', 'register', 'set'])
    try {
      if (move < 2) this.count(host)
      else if (move < 4) host.counter(name).increment(chance.pick([1, 2, -1]), options)
      else if (move < 6) host.register(name).write('x'.repeat(chance.whole(0, 300)), options)
      else if (move < 7) host.register(name).clear()
      else if (move < 10) host.set(name).add(element, options)
      else if (move < 11) {
        witness.noteRemoval(person.id, 'set', name, `=${element}`)
        host.set(name).delete(element)
      } else if (move < 12) {
        witness.noteRemoval(person.id, 'set', name)
        host.set(name).clear()
      } else if (move < 14) {
        witness.noteRemoval(person.id, kind, name)
        host.delete({ kind, name })
      } else if (move < 15) host.use(slidingWindow, name, { spanMs: 1_200 }).add()
      else bus.emit('topic')
    } catch (error) {
      if (!isGossipError(error) || !['ERR_FULL', 'ERR_OPTION'].includes(error.code)) throw error
    }
  }

  private count(host: Host): void {
    host.counter('total').increment()
    this.totals.set(host.me.identity, (this.totals.get(host.me.identity) ?? 0) + 1)
  }

  private refollow(player: Player, { id }: Person, isFollowed: boolean): void {
    const { host } = player.machine
    if (id === host.me.identity) return
    player.follows[isFollowed ? 'add' : 'delete'](id)
    host.me[isFollowed ? 'follow' : 'block'](id)
    if (!isFollowed) this.witness.forget(host)
  }

  /** Joins two hosts by a link with delay, whose frames the liar records. */
  private connect(a: Player, b: Player): void {
    if (a === b || this.pipes.some(({ ends }) => ends.includes(a) && ends.includes(b))) return
    const onEnd = (error: Error | null): unknown => error !== null && this.errors.push(error)
    const streams = [a, b].map(({ machine }) => machine.host.createStream({ onEnd }))
    const inputs = streams.map((stream) => new FakePeer(stream, { deaf: true }))
    const delayMs = this.chance.whole(1, 30)
    const carry = (source: Source<Frame>, to: FakePeer): void => source(null, (end, frame) => {
      if (end) return
      this.liar.archive.push(...changesIn([frame as Frame]))
      const text = JSON.stringify(frame)
      this.clock.after(delayMs, () => to.say(JSON.parse(text)))
      carry(source, to)
    })
    for (const [i, { source }] of streams.entries()) carry(source, inputs[1 - i] as FakePeer)
    this.pipes.push({ ends: [a, b], cut: () => streams.forEach(({ source }) => source(true, () => {})) })
  }

  private cut(isCut: (pipe: Pipe) => boolean): void {
    const cut = this.pipes.filter(isCut)
    this.pipes = this.pipes.filter((pipe) => !cut.includes(pipe))
    for (const pipe of cut) pipe.cut()
  }

  /** A backup with unconfirmed writes may count them twice, as in a store without timelines. */
  private backUp(player: Player): void {
    const backup = { entries: player.machine.backup(), follows: new Set(player.follows) }
    if (player.machine.host.replica.unconfirmed?.hasWrites !== true) player.backup = backup
  }

  /** Restarts a host: after a pause, in a crash, with lost seals, from a backup, or with nothing. */
  private restart(player: Player): void {
    const { chance } = this
    const { machine, machine: { shelf, person: { id } }, backup } = player
    const how = chance.pick(['clean', 'clean', 'crash', 'seals', 'backup', 'backup', 'empty'])
    this.cut(({ ends }) => ends.includes(player))
    if (how === 'backup' && backup !== null) player.follows = new Set(backup.follows)
    const { follows } = player
    machine.options = { ...machine.options, follow: [...everyone.filter((one) => follows.has(one.id)), ...player.crowd] }
    if (how !== 'crash') machine.backup()
    const [before, at] = [contentOf(machine.host, '@'), machine.host.now()]
    if (how === 'backup' && backup !== null) this.witness.forked.add(id)
    if (how === 'crash' || how === 'empty') this.crashed.add(id)
    machine.restart(() => {
      if (how === 'backup' && backup !== null) shelf.putBack(backup.entries, true)
      if (how === 'empty') shelf.putBack(new Map(), false)
      if (how === 'seals') shelf.lose((key) => key[0] === 'z' && chance.odds(0.3))
    })
    const isSame = (): boolean => withoutJustExpired(contentOf(machine.host, '@'), at) === withoutJustExpired(before, at)
    ok(how !== 'clean' || (isSame() && machine.host.now() === at), 'the journal has all cells')
    this.started(player)
    this.clock.run(10)
  }

  private started(player: Omit<Player, 'bus'>): Player {
    const { host, person } = player.machine
    this.witness.watch(host)
    host.on('life', () => this.witness.forked.has(person.id) || this.errors.push('a needless life'))
    host.on('error', (error) => this.errors.push(error))
    host.on('refused', ({ code, by, peer }) => {
      if (by === 'us' && (code === 'share' || code === 'authors')) player.isFull = true
      else if (by === 'us' && code !== 'skew' && !peer.host.endsWith('/hand')) this.errors.push(`refused as ${code}`)
    })
    return Object.assign(player, { bus: createBus({ gossip: host.core, bufferMax: 3, bufferTimeout: 2_000 }) })
  }

  private checkHost({ machine, follows }: Player): void {
    this.witness.check(machine.host, (identity) => follows.has(identity as Identity))
  }

  /** Writing stops. The honest hosts form a tree, and the liar goes on for a moment. */
  private comeToRest(): void {
    const { chance, clock, players } = this
    const hosts = (): Host[] => players.map(({ machine }) => machine.host)
    const requests = (): number => hosts().reduce((sum, host) => sum + host.statistics().differences, 0)
    this.cut(() => true)
    for (const host of hosts()) this.liar.bluff(host)
    this.liar.split(hosts().slice(0, 2))
    for (const [i, player] of players.entries()) if (i > 0) this.connect(player, players[chance.whole(0, i - 1)] as Player)
    clock.run(9_500 - clock.date() % 1_000)
    const before = requests()
    clock.run(2_000)
    ok(requests() === before || players.some(({ isFull }) => isFull), 'falls quiet')
  }

  private compare(a: Player, b: Player): void {
    if (a.isFull || b.isFull) return
    for (const identity of [...a.follows].filter((one) => b.follows.has(one))) {
      const [ours, theirs] = [a, b].map(({ machine }) => contentOf(machine.host, identity))
      ok(ours === theirs, `converges:\n${ours}\nand\n${theirs}`)
    }
    for (const { machine: { host } } of [a, b]) {
      const peers = host.peers().filter((peer) => !peer.host.endsWith('/hand'))
      ok(this.players.some(({ isFull }) => isFull) || peers.every(({ lag }) => lag === 0), 'acknowledges all that it follows')
    }
  }

  /** The peer holds each write, and has acknowledged it, or the writer sees why not. */
  private checkObstacle({ machine: { host } }: Player, peer: Player): void {
    const { host: name, replica: { log } } = peer.machine.host
    const { own } = host.replica
    const obstacle = host.peers().find((one) => one.host === name)?.obstacle
    ok((obstacle === 'unfollowed') !== peer.follows.has(host.me.identity), 'knows whether the peer follows it')
    own.series.after(0, ({ seq, name: { kind, text } }) => {
      const cells = host.explain(text).flatMap((one) => (one.kind === kind ? one.cells : []))
      const isAcknowledged = cells.some((cell) => cell.author === own.id && cell.seq === seq && cell.heldBy.includes(name))
      const isHeld = isAcknowledged && log.author(own.id)?.held.covers(seq) === true
      ok(isHeld || obstacle !== undefined, `sees why ${name} lacks the ${kind} ${text}`)
      return true
    })
  }

  /** Follows change on the open links. */
  private refollowAtRest(): void {
    const { chance, clock, players } = this
    for (let steps = 6; steps > 0; steps -= 1) {
      this.refollow(chance.pick(players), chance.pick(honest), chance.odds(0.6))
      clock.run(chance.pick([0, 5, 100]))
    }
    clock.run(3 * pingMs)
    for (const { ends: [a, b] } of this.pipes) {
      this.checkObstacle(a, b)
      this.checkObstacle(b, a)
    }
  }

  /** No count is doubled. None is lost either, if all devices of the identity are in sync. */
  private checkTotals(player: Player): void {
    const { host, person: { id } } = player.machine
    const totals = host.me.by(host.counter('total')).value
    for (const { id: one } of honest) ok((totals.get(one) ?? 0) <= (this.totals.get(one) ?? 0), 'counts nothing twice')
    const isAlone = this.players.filter(({ machine }) => machine.person.id === id).length === 1
    const isWhole = isAlone && !this.crashed.has(id) && !this.witness.forked.has(id)
    ok(!isWhole || totals.get(id) === this.totals.get(id), 'loses no count')
  }
}

/** Leaves out the cells that expired during the 50 ms of `Machine.backup`, because the journal may still lack their removal. */
function withoutJustExpired(content: string, now: number): string {
  const hasJustExpired = (cell: string): boolean => {
    const [, , , , , expire] = JSON.parse(cell) as unknown[]
    return typeof expire === 'number' && expire <= now && expire > now - 50
  }
  return content.split('\n').filter((cell) => cell !== '' && !hasJustExpired(cell)).join('\n')
}
