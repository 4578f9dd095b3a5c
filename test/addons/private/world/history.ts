/**
 * Plays a random history of a group in rooms. The pub lies for some minutes, and is then honest.
 */
import type { Store } from '../../../../index.js'
import { idleFaults } from '../../rooms/idle.js'
import type { Backup } from '../../rooms/world/disk.js'
import { minute, second, type Host } from '../../rooms/world.js'
import { codeOf } from '../../../support/thrown.js'
import { Circle } from './circle.js'
import { allLies, Liar, withholds } from './liar.js'
import { Model } from './model.js'

/** The lies of the pub in each sort of history. */
const lieSorts = { honest: [], withholding: withholds, lying: allLies } as const

export type Sort = keyof typeof lieSorts

/** Rooms are put away soon, and each host has a place for only one. */
const limits = { idleMs: 4 * second, openMax: 1 }

/** A crash loses the writes of so many milliseconds at most: of the process, and of the machine. */
const [killMs, blackoutMs] = [second, 10 * second]

/** Returns the faults of a history. */
export async function history(sort: Sort, seed: number): Promise<string[]> {
  const played = new History(await Circle.open(seed), sort)
  await played.begin()
  await played.act(140)
  await played.finish()
  return [...played.faults]
}

class History {
  readonly faults = new Set<string>()
  readonly #model: Model
  readonly #liar: Liar
  readonly #members: Host[] = []
  #pub!: Host
  /** The members that have moved to the next secret. */
  readonly #moved = new Set<Host>()
  #isMoving = false
  /** Whether members lose power, and come back from backups. Each time one of their lives ends. */
  #canEndLives = false
  readonly #held = new Map<Host, Store>()
  readonly #backups = new Map<Host, { files: Backup; at: number; hasMoved: boolean }>()

  constructor(private readonly circle: Circle, private readonly sort: Sort) {
    this.#model = new Model(circle.world)
    this.#liar = new Liar(circle.world, lieSorts[sort])
  }

  async begin(): Promise<void> {
    const { circle, circle: { world: { chance } } } = this
    this.#pub = await circle.pub('pub', { limits })
    this.#isMoving = chance.odds(0.3)
    this.#canEndLives = chance.odds(0.6)
    for (const name of ['ann', 'bob', 'cyd', 'dan'].slice(0, chance.whole(2, 4))) {
      this.#members.push(await circle.member(name, { limits, aheadMs: chance.odds(0.3) ? chance.whole(-25, 25) * second : 0 }))
    }
  }

  async act(steps: number): Promise<void> {
    const { world, world: { chance } } = this.circle
    for (let step = 0; step < steps; step += 1) {
      const member = chance.pick(this.#members)
      const x = chance.next()
      if (x < 0.62) await this.#write(member)
      else if (x < 0.9) await this.#changeLinks(member)
      else await this.#upset(member)
      await world.run(chance.odds(0.1) ? chance.whole(1, 12) * second : chance.whole(2, 150))
    }
  }

  async finish(): Promise<void> {
    const { circle, circle: { world } } = this
    const members = this.#members
    world.cut()
    for (const member of members) await this.#release(member)
    for (const member of members) await this.#move(member)
    // The liar mends its ways, or the members turn to an empty pub.
    if (world.chance.odds(0.5)) this.#pub = await circle.pub('honest', { limits })
    for (const member of members) await member.use(() => {}, this.#roomOf(member))
    await circle.meet(members, this.#pub)
    world.cut()
    await world.run(45 * minute)
    await this.#checkValues()
    const last = await circle.member('new', { limits })
    if (this.#isMoving) this.#moved.add(last)
    members.push(last)
    await last.use(() => {}, this.#roomOf(last))
    await circle.meet(members, this.#pub)
    await this.#checkValues()
    await this.#checkRest()
    if (circle.sent.includes('{"b":"frame"}')) this.faults.add('the liar made a frame that is not valid, and so was not heard')
    if (/SECRET|register|counter|anchor|"ascii":"/.test(circle.sent)) this.faults.add('a member sent something in clear')
    for (const { name, errors } of members) {
      // A loss of power may tear a journal.
      for (const error of errors)
        if (!this.#canEndLives || codeOf(error) !== 'ERR_JOURNAL') this.faults.add(`${name}: ${String(error)}`)
    }
  }

  #roomOf(member: Host): string {
    return this.circle.groups[this.#moved.has(member) ? 1 : 0].room
  }

  async #write(member: Host): Promise<void> {
    await member.use((store) => {
      for (const fault of this.#model.inventedIn(store)) this.faults.add(`${member.name}: ${fault}`)
      this.#model.write(store)
    }, this.#roomOf(member))
  }

  async #changeLinks(member: Host): Promise<void> {
    const { circle, circle: { world, world: { chance } } } = this
    const wires = world.wires.filter(({ client }) => client.name === member.name)
    const other = chance.pick(this.#members)
    if (wires.length === 0) circle.connect(member, this.#pub, { ...this.#liar.lies, latencyMs: chance.whole(1, 60) })
    else if (chance.odds(0.4)) chance.pick(wires).cut()
    else if (chance.odds(0.15) && other !== member && !this.#isMoving) circle.connect(member, other)
    else if (chance.odds(0.3)) await member.use((store) => store.counter('n').increment(), circle.groups[2].room)
    else if (this.#held.has(member)) await this.#release(member)
    else this.#held.set(member, await member.open(this.#roomOf(member)))
  }

  async #upset(member: Host): Promise<void> {
    const { circle, circle: { world: { chance, clock } } } = this
    const backup = this.#backups.get(member)
    const what = chance.pick([
      'restart',
      'kill',
      'pub',
      'move',
      'move',
      ...this.#canEndLives ? ['blackout', 'backup', 'backup'] : []
    ])
    if (what === 'move') return this.#move(member)
    if (what === 'pub') {
      if (chance.odds(0.5)) this.#pub.losePower()
      return this.#pub.start()
    }
    if (what === 'backup' && backup === undefined) {
      return void this.#backups.set(member, { files: member.disk.backup(), at: clock.now(), hasMoved: this.#moved.has(member) })
    }
    this.#held.delete(member)
    if (what === 'restart') return circle.restart(member)
    if (what === 'blackout') member.losePower()
    member.kill()
    this.#model.doubt(member.name, clock.now() - (what === 'blackout' ? blackoutMs : killMs))
    if (what !== 'backup' || backup === undefined) return member.start()
    this.#model.doubt(member.name, backup.at - killMs)
    if (!backup.hasMoved) this.#moved.delete(member)
    member.disk.putBack(backup.files)
    await member.start({ restored: true })
  }

  async #release(member: Host): Promise<void> {
    await this.circle.world.wait(this.#held.get(member)?.close() ?? Promise.resolve())
    this.#held.delete(member)
  }

  async #move(member: Host): Promise<void> {
    if (!this.#isMoving || this.#moved.has(member)) return
    const { world, groups: [first, next] } = this.circle
    await this.#release(member)
    if (member.rooms.has(first.room)) await world.wait(member.rooms.rename(first.room, next.room))
    this.#moved.add(member)
  }

  async #checkValues(): Promise<void> {
    const views = new Set<string | undefined>()
    for (const member of this.#members) {
      const seen = await member.stored((store) => {
        return { faults: this.#model.faultsIn(store), view: this.#model.viewOf(store) }
      }, this.#roomOf(member))
      for (const fault of seen?.faults ?? ['has no room']) this.faults.add(`${member.name}: ${fault}`)
      views.add(seen?.view)
    }
    if (views.size > 1) this.faults.add('members differ')
  }

  /** A life that has ended may lack its last anchor. Otherwise an idle group needs no session. */
  async #checkRest(): Promise<void> {
    const { circle } = this
    const [first] = this.#members as [Host]
    if ([...this.#members, this.#pub].some(({ disk }) => disk.loaded.length > 0)) this.faults.add('a room stays loaded')
    for (const fault of await idleFaults(circle.world, [...this.#members, this.#pub])) this.faults.add(fault)
    if (this.#canEndLives) return
    if (this.sort === 'honest' && circle.hasExchanged) this.faults.add('a member saw a difference at an honest pub')
    const wires = await circle.meet(this.#members, this.#pub)
    for (const { client, sessions } of wires) {
      if (sessions.includes(this.#roomOf(first))) this.faults.add(`${client.name} needs a session at an idle reconnect`)
    }
  }
}
