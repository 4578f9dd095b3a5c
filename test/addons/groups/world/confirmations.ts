/**
 * Plays a random history of one device whose clock steps both ways, and whose journal gets damaged.
 * The pub is sometimes full, and sometimes out of reach. Another member shows what the pub holds.
 *
 * 1. When the group is `saved`, or `ready`, `leave` or `erase` resolves, the pub has each item.
 * 2. When such a call times out, or the group is not `saved` after a rest, its `error` names the obstacle.
 * 3. Only a full pub, or a write that expires, keeps a connected group from `saved`. A wrong clock alone does not.
 */
import assert from 'node:assert/strict'
import type { GossipError } from '../../../../lib/base/errors.js'
import { ignore } from '../../../../lib/base/pull.js'
import { presence } from '../../../../addons/entries/records.js'
import type { Profile, SimTab } from './profile.js'
import type { World } from './world.js'

const actions = 30
const [minute, hour, day] = [60_000, 3_600_000, 86_400_000]
const clockErrorsMs = [0, 0, 5 * minute, -5 * minute, hour, -hour, day, -day]
const patience = { timeoutMs: 20_000 }

type Entries = Map<string, string>

export async function confirmations(world: World): Promise<void> {
  const { ann, id, link } = await world.family()
  ann.groups.on('filling', ignore).on('clock', ignore)
  const profile = await world.person('bob')
  const history = new Confirmations(world, id, link, ann, profile)
  await history.play().catch((cause: unknown) => {
    throw new Error(`after ${history.log.join(', ')}: ${String(cause)}`, { cause })
  })
}

class Confirmations {
  readonly log: string[] = []
  #tab: SimTab
  #clockErrorMs = 0
  #isPubFull = false
  #hasDrafts = false
  /** The items that the device has written, and that no damage has taken from its journal. */
  #items: string[] = []
  /** Earlier contents of the journal. Reading that stops at a damaged record gives one of them. */
  #earlier: Entries[] = []

  constructor(
    private readonly world: World,
    private readonly id: string,
    private readonly link: string,
    private readonly reader: SimTab,
    private readonly profile: Profile
  ) {
    this.#tab = this.#begin()
  }

  async play(): Promise<void> {
    const { world, world: { chance }, id, profile } = this
    await this.#join()
    const steps: Record<string, () => unknown> = {
      write: () => this.#write(),
      draft: () => this.#writeDraft(),
      presence: async () => presence((await this.#tab.groups.open(id)).on('error', ignore), 'here/').here('Bob'),
      clock: () => this.#stepClock(),
      restart: () => this.#restart(ignore),
      'restart with another clock': () => this.#restart(() => this.#stepClock()),
      damage: () => this.#restart(() => this.#damage()),
      offline: () => profile.setOnline(false),
      online: () => profile.setOnline(true),
      full: () => this.#setFull(true),
      space: () => this.#setFull(false),
      rest: () => this.#rest(),
      ready: () => this.#confirm(() => this.#tab.groups.ready(id, patience)),
      leave: () => this.#remove(() => this.#tab.groups.leave(id, patience)),
      erase: () => this.#remove(() => this.#tab.groups.erase(patience))
    }
    const leftOut = chance.pick<string[]>([[], ['draft'], ['draft', 'full']])
    const names = Object.keys(steps).filter((name) => !leftOut.includes(name))
    for (let i = 0; i < actions; i += 1) {
      const name = chance.pick([...names, 'write', 'write', 'write', 'online', 'rest', 'restart with another clock'])
      this.log.push(name)
      await steps[name]?.()
      await world.sleep(chance.pick([1, 100, 2_000]))
      if (this.#tab.row(id).state === 'saved') await this.#checkPub('saved')
    }
    await this.#finish()
  }

  readonly #now = (): number => this.world.clock.date() + this.#clockErrorMs

  get #entries(): Entries {
    return this.profile.storages[0]?.databases.get(this.id) ?? new Map()
  }

  #begin(): SimTab {
    const tab = this.profile.begin({ now: this.#now })
    tab.groups.on('filling', ignore).on('clock', ignore)
    return tab
  }

  async #join(): Promise<void> {
    this.profile.setOnline(true)
    await this.#tab.started
    await this.#tab.groups.join(this.link)
    this.#earlier = []
  }

  async #write(): Promise<void> {
    const item = `item ${this.log.length}`
    await this.#tab.add(this.id, item)
    // With presence, the room stays open, and the journal follows a moment later.
    await this.world.sleep(50)
    this.#items.push(item)
    this.#earlier.push(new Map(this.#entries))
  }

  /** A write that expires is not counted: by the pub's clock, its time may be over. */
  async #writeDraft(): Promise<void> {
    this.#hasDrafts = true
    const expire = this.#now() + this.world.chance.pick([minute, 2 * hour])
    const name = `draft ${this.log.length}`
    await this.#tab.use(this.id, (store) => store.register(name, { expire }).write('text'))
  }

  #setFull(isFull: boolean): Promise<void> {
    this.#isPubFull = isFull
    return this.world.pub.setQuota('ann', { bytesMax: isFull ? 1_000 : 1 << 20 })
  }

  #stepClock(): void {
    this.#clockErrorMs = this.world.chance.pick(clockErrorsMs)
    this.log.push(`${this.#clockErrorMs / minute} minutes`)
  }

  async #restart(meanwhile: () => void): Promise<void> {
    if (this.world.chance.odds(0.5)) await this.#tab.groups.close().catch(ignore)
    this.#tab.crash()
    meanwhile()
    this.#tab = this.#begin()
    await this.#tab.started
  }

  #damage(): void {
    const [storage] = this.profile.storages
    if (storage === undefined || !storage.databases.has(this.id)) return
    const entries = new Map(this.world.chance.pick([...this.#earlier.slice(-2), this.#entries]))
    storage.databases.set(this.id, entries)
    storage.damaged.add(entries)
    const keys = [...entries.keys()].join()
    this.#items = this.#items.filter((item) => keys.includes(`"${item}"`))
    this.#earlier = []
  }

  async #rest(): Promise<void> {
    this.profile.setOnline(true)
    await this.world.sleep(patience.timeoutMs)
    const { state, error } = this.#tab.row(this.id)
    if (state === 'saved') return
    assert.ok(error !== null, `the group stays ${state}, and names no obstacle`)
    assert.ok(this.#isPubFull || this.#hasDrafts, `the group stays ${state} without a reason: ${error.message}`)
  }

  /** Resolves with whether the call has confirmed the writes. */
  async #confirm(call: () => Promise<void>): Promise<boolean> {
    const { clock } = this.world
    const calledAt = clock.now()
    const error = await call().then(() => null, (reason: GossipError) => reason)
    if (error === null) await this.#checkPub('the call')
    else {
      assert.match(error.code, /^ERR_(TIMEOUT|UNSENT|FULL)$/, error)
      const { state, error: obstacle } = this.#tab.row(this.id)
      const hasWaited = clock.now() >= calledAt + patience.timeoutMs
      assert.ok(!hasWaited || obstacle !== null, `the group is ${state}, and names no obstacle`)
    }
    return error === null
  }

  async #remove(call: () => Promise<void>): Promise<void> {
    if (!await this.#confirm(call)) return
    await this.#restart(ignore)
    await this.#join()
  }

  /** The device is frozen meanwhile, so that it cannot make a false confirmation true. */
  async #checkPub(confirmer: string): Promise<void> {
    const { world, id, reader } = this
    this.#tab.thread.state = 'frozen'
    await reader.use(id, () => world.sleep(500))
    const held = await reader.items(id)
    this.#tab.thread.wake()
    assert.deepEqual(this.#items.filter((item) => !held.includes(item)), [], `${confirmer} has confirmed what the pub lacks`)
    assert.deepEqual(held, [...new Set(held)], 'writes are doubled')
  }

  async #finish(): Promise<void> {
    const { world, id, profile } = this
    this.log.push('all is right again')
    this.#clockErrorMs = 0
    await this.#setFull(false)
    profile.setOnline(true)
    await world.sleep(minute)
    await this.#tab.groups.ready(id, patience)
    await this.#checkPub('ready')
  }
}
