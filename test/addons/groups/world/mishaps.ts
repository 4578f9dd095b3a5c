/**
 * Plays a random history of one group through moves, renewals, copies, lost pubs and wrong clocks.
 * The owner has two devices. The removed member Eve has a token. People follow the advice of errors.
 *
 * 1. No saved write is lost while its device lives, and no write is doubled.
 * 2. A device that has all tickets brings the same group back, unless Eve came first.
 * 3. In any other case, the error advises a copy, and that works.
 * 4. No device that has left Eve's rooms follows her link, and the owner's return closes those rooms.
 */
import assert from 'node:assert/strict'
import type { GossipError } from '../../../../lib/base/errors.js'
import { ignore } from '../../../../lib/base/pull.js'
import { roomOf } from '../../../../addons/entries/private.js'
import { byHand, forge } from './by-hand.js'
import { Profile, type SimTab } from './profile.js'
import type { Backup, World } from './world.js'

const actions = 16
const clockErrorsMs = [0, -300_000, 300_000, -86_400_000, 86_400_000]

type Device = {
  tab: SimTab
  isOwners: boolean
  /** The items that the device has written to the present group. */
  written: string[]
  /** The tickets of the present group that the device has had. */
  tickets: Set<string>
}

export async function mishaps(world: World): Promise<void> {
  const { ann, id } = await world.family()
  const deviceOf = (tab: SimTab, isOwners: boolean): Device => ({ tab, isOwners, written: [], tickets: new Set() })
  const history = new Mishaps(world, id, deviceOf(ann, true), [
    deviceOf(await new Profile(world, 'tablet', ann.profile.options).tab(), true),
    deviceOf(await (await world.person('bob')).tab(), false),
    deviceOf(await (await world.person('cem')).tab(), false)
  ])
  await history.play().catch((cause: unknown) => {
    throw new Error(`after ${history.log.join(', ')}: ${String(cause)}`, { cause })
  })
}

class Mishaps {
  readonly log: string[] = []
  readonly #devices: Device[]
  readonly #backups: Backup[] = []
  /** The items that the leader or the pub must have. */
  #saved = ['milk']
  /** The tickets of the present group, oldest first. */
  #tickets: string[] = []
  #ticketsOfEve: string[] = []
  #wasEveFirst = false
  #wasPubLost = false

  /** @param leader is the owner's device that has made the latest link */
  constructor(private readonly world: World, private id: string, private leader: Device, others: Device[]) {
    this.#devices = [leader, ...others]
  }

  async play(): Promise<void> {
    const { world, world: { chance } } = this
    await this.leader.tab.use(this.id, (store) => store.register('note of milk').write(true))
    await this.#begin(this.id)
    const steps: Record<string, (device: Device) => unknown> = {
      write: (device) => this.#write(device),
      save: (device) => this.#follow(device).then(() => this.#write(device)).then(() => this.#follow(device)),
      offline: ({ tab }) => tab.profile.setOnline(false),
      clock: (device) => this.#restart(device, chance.pick(clockErrorsMs)),
      backup: () => this.#backups.push(world.backUp()),
      move: (device) => this.#move(device),
      'lose the pub': () => this.#losePub(),
      'lose the pub in a move': () => this.#interrupt(chance.odds(0.7) ? 'move' : 'renew'),
      'renew or copy': () => (chance.odds(0.6) ? this.#renew() : this.#copy()),
      forge: () => this.#forge()
    }
    for (let i = 0; i < actions; i += 1) {
      const name = chance.pick([...Object.keys(steps), 'write', 'save', 'move', 'move', 'lose the pub'])
      const device = chance.pick(this.#devices)
      this.log.push(`${name} (${device.tab.profile.name})`)
      await steps[name]?.(device)
      await world.sleep(chance.pick([1, 50, 1_000]))
    }
    for (const device of this.#devices) await this.#follow(device)
    await this.#checkItems(await world.member('dan', this.#link))
    assert.doesNotMatch(world.heard, /secret1-|item \d/)
  }

  get #link(): string {
    return this.leader.tab.row(this.id).link
  }

  async #begin(id: string): Promise<void> {
    this.id = id
    this.#tickets = []
    this.#ticketsOfEve = []
    this.#wasEveFirst = false
    this.#wasPubLost = false
    for (const device of this.#devices) device.written = []
    this.#noteRoom()
    await this.#checkItems(this.leader.tab)
    for (const device of this.#devices) if (this.world.chance.odds(0.8)) await this.#follow(device)
  }

  #noteRoom(): void {
    const { ticket } = this.leader.tab.row(this.id)
    this.#tickets.push(ticket)
    this.leader.tickets.add(ticket)
  }

  async #write({ tab, written }: Device): Promise<void> {
    if (!tab.groups.list.value.some(({ id }) => id === this.id)) return
    const item = `item ${this.log.length}`
    await tab.use(this.id, (store) => {
      store.counter(item).increment()
      store.register(`note of ${item}`).write(true)
      written.push(item)
    }).catch((error: GossipError) => assert.equal(error.code, 'ERR_RIGHT'))
  }

  async #restart(device: Device, clockErrorMs: number): Promise<void> {
    device.tab.crash()
    device.tab = await device.tab.profile.tab({ now: () => this.world.clock.date() + clockErrorMs })
    device.tab.groups.on('clock', ignore)
  }

  async #follow(device: Device): Promise<void> {
    const { tab, tab: { groups } } = device
    await this.#connect(device)
    await groups.join(this.#link).catch(async (error: GossipError) => {
      assert.ok(this.#wasPubLost, error)
      assert.match(error.message, /copy/)
      assert.deepEqual(await tab.savedItems(await groups.copy(this.id)), await tab.items(this.id))
      await groups.leave(this.id, { discard: true })
      device.written = []
      device.tickets.clear()
      await groups.join(this.#link)
    })
    await groups.ready(this.id)
    device.tickets.add(tab.row(this.id).ticket)
    this.#saved.push(...device.written)
  }

  async #connect({ tab }: Device): Promise<void> {
    tab.profile.setOnline(true)
    await this.world.sleep(500)
  }

  async #move(device: Device): Promise<void> {
    const mover = device.isOwners ? device : this.leader
    await this.#follow(mover)
    this.leader = mover
    if (this.#ticketsOfEve.length === 0 || this.world.chance.odds(0.3)) this.#ticketsOfEve = [...this.#tickets]
    await mover.tab.groups.move(this.id)
    this.#noteRoom()
    await this.#checkItems(mover.tab)
  }

  async #renew(): Promise<void> {
    this.leader.tab.profile.setOnline(true)
    await this.#begin(await this.leader.tab.groups.renew(this.id))
  }

  async #copy(): Promise<void> {
    const { tab } = this.leader
    this.#saved = await tab.items(this.id)
    const id = await tab.groups.copy(this.id)
    await this.#connect(this.leader)
    await this.#begin(id)
  }

  async #losePub(): Promise<void> {
    this.#saved = await this.leader.tab.items(this.id)
    await this.#replacePub()
    if (this.#ticketsOfEve.length > 0 && this.world.chance.odds(0.3)) {
      this.#wasEveFirst = true
      await this.#forge()
    }
    await this.#connect(this.world.chance.pick(this.#devices))
    await this.#bringBack()
  }

  async #replacePub(): Promise<void> {
    const { world } = this
    for (const { tab } of this.#devices) tab.profile.setOnline(false)
    await world.losePub(world.chance.pick([undefined, ...this.#backups]))
    this.#wasPubLost = true
  }

  /** Loses the pub at some step after the catalog has recorded the call. */
  async #interrupt(call: 'move' | 'renew'): Promise<void> {
    const { world, leader, leader: { tab } } = this
    await this.#follow(leader)
    this.#saved = await tab.items(this.id)
    const before = tab.groups.list.value
    tab.groups[call](this.id).catch(ignore)
    await world.sleep(world.chance.whole(15, 200))
    await this.#replacePub()
    await this.#connect(leader)
    await world.sleep(3_000)
    const next = tab.groups.list.value.find(({ link }) => before.every((row) => row.link !== link))
    assert.ok(next, `the ${call} is forgotten`)
    if (call === 'renew') return this.#begin(next.id)
    this.#noteRoom()
    await this.#bringBack()
  }

  async #bringBack(): Promise<void> {
    const { world, id, leader } = this
    await this.#connect(leader)
    const error = await leader.tab.groups.ready(id).then(() => null, (reason: GossipError) => reason)
    if (error !== null) {
      assert.ok(this.#wasEveFirst || this.#tickets.some((ticket) => !leader.tickets.has(ticket)), error)
      assert.equal(error.cause, 'stranded', error)
      return this.#copy()
    }
    await this.#checkItems(leader.tab)
    await byHand(world, 'eve', async (requests) => {
      for (const ticket of this.#ticketsOfEve) {
        const { state } = await requests.check(id, await roomOf(ticket))
        assert.notEqual(state, 'current', "Eve's room is open")
      }
    })
  }

  async #forge(): Promise<void> {
    const { world, id } = this
    const tickets = this.#ticketsOfEve.slice(0, 9)
    const [first] = tickets
    if (first === undefined) return
    const forged = await forge(this.#link)
    await byHand(world, 'eve', async (requests) => {
      if (world.chance.odds(0.5)) return requests.replay([...tickets, forged.ticket])
      await requests.admit(first)
      return requests.replace(id, forged.ticket, 'move')
    }).catch((error: GossipError) => assert.equal(error.code, 'ERR_RIGHT', error))
    for (const device of this.#devices) {
      const row = device.tab.groups.list.value.find((one) => one.id === id)
      if (row === undefined || (this.#wasEveFirst && tickets.includes(row.ticket))) continue
      await this.#connect(device)
      await assert.rejects(device.tab.groups.join(forged.link), { code: 'ERR_LINK' }, 'a forged link is followed')
    }
  }

  async #checkItems(tab: SimTab): Promise<void> {
    const items = await tab.savedItems(this.id)
    const noted = await tab.use(this.id, (store) => items.filter((item) => store.register(`note of ${item}`).value))
    assert.deepEqual(this.#saved.filter((item) => !noted.includes(item)), [], 'writes are lost')
    assert.deepEqual(items, [...new Set(items)], 'writes are doubled')
  }
}
