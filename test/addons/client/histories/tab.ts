/**
 * Runs one page of a history, and enters into the ledger what its client says about each write.
 */
import type { Client, Write } from '../../../../addons/entries/client.js'
import { Chance } from '../../../../addons/sim/chance.js'
import type { Connection } from '../../../../lib/transport/connection.js'
import { codeOf } from '../../../support/thrown.js'
import type { Storage } from '../storage.js'
import type { End } from '../wire.js'
import type { Page } from '../world.js'
import type { Hub, Line } from './hub.js'
import type { Deed, Entry } from './ledger.js'
import { spanMsMax } from './scenes.js'
import type { Stage } from './stage.js'

/** A browser. Its tabs share the login, the clock and the storage of `keep`. */
export type Device = {
  readonly name: string
  readonly storage: Storage | undefined
  /** The two people who use the device, and the one who is logged in. */
  readonly users: readonly string[]
  user: string
  aheadMs: number
  offlineUntil: number
  hasChangedUser: boolean
  /** Until when IndexedDB has last failed. */
  failsUntil: number
  /** A record of `keep` may be outdated for the writes up to this time, because a page could not store an answer. */
  repeatsUntil: number
  /** Whether anything has happened to its pages or their lines. */
  isTroubled: boolean
}

/** `silentSince` is the time since when nothing can reach the page. */
type Link = Line & { user: string; troubledUntil: number; silentSince: number }

export class Tab {
  readonly name: string
  readonly page: Page
  readonly client: Client
  /** The hubs that have served this page. */
  readonly hubs = new Set<Hub>()
  /** How many messages with writes the page has sent, and how many with answers it was sent. */
  readonly traffic = { writes: 0, answers: 0 }
  /** Whether a line of the page has ever fallen silent. */
  hasLostLine = false
  /** The newest connection. */
  link: Link | null = null
  /** When the page last began to run. */
  awakeAt: number
  /** When the page has ended, or closed its client. */
  endedAt = Infinity
  /** Since when the page may have a wrong idea of the hubs' time; null if it must know that time. */
  timeLostAt: number | null = null
  hasConnected = false
  /** Whether the page says that its user is online, and since when that is so. */
  readonly presence = { isOn: false, since: 0, end: (): void => {} }
  /** The login that the client has heard of from its hub, unless it may have changed. */
  #user: string | undefined
  #isStorageOpen = false
  readonly #chance: Chance

  constructor(private readonly stage: Stage, readonly device: Device) {
    const { storage } = device
    const number = stage.tabs.push(this)
    this.name = `page${number}`
    this.#chance = new Chance(stage.script.seed + 100_000 * number)
    this.awakeAt = stage.now
    const route = () => ({ dial: (more?: Partial<Connection>) => this.#dial(more) })
    this.page = stage.world.page({
      route,
      skewMs: device.aheadMs,
      canFreeze: stage.script.isChromium,
      hidden: false,
      ...storage && { storage }
    })
    this.client = this.page.client
      .on('coherent', () => this.#onCoherent())
      .on('refused', (write, code) => this.#onRefused(write, code))
      .on('unsure', (writes) => writes.forEach((write) => this.#onUnsure(write)))
      .on('error', (error) => {
        if (codeOf(error) !== 'ERR_DISK' || device.failsUntil === -Infinity)
          stage.fail('error', `${this.name} emits ${String(error)}`)
      })
    this.client.status.subscribe(() => this.#noteTaken())
    stage.say(`${this.name} opens on ${device.name}`)
  }

  get isRunning(): boolean {
    return this.page.state === 'running' && this.endedAt === Infinity
  }

  /** For how long the page has been running, with a line that works, to a hub that works. */
  get liveMs(): number {
    const { link, stage: { now } } = this
    if (link === null || link.near.isClosed || link.near.other.isClosed || link.hub.state !== 'up' || !this.isRunning) return 0
    return now - Math.max(link.openedAt, link.troubledUntil, link.hub.fullUntil, this.awakeAt)
  }

  /** Makes a write by `call`, and follows it. */
  write(deed: Deed, call: (client: Client) => unknown): Entry {
    const { stage, client } = this
    const entry = stage.ledger.add(stage.now, this, deed)
    entry.user = this.#user
    entry.isUndated = !this.hasConnected
    entry.isMisdated = stage.now < stage.repeatsUntil || (this.hasConnected ? !this.knowsTime : this.timeLostAt !== null)
    stage.say(String(entry))
    call(client)
    client.settled().then(() => entry.isAside || this.#confirm(entry, 'settled()'), () => {})
    return entry
  }

  get knowsTime(): boolean {
    return Math.abs(this.client.now() - this.stage.hubsDate) <= this.stage.ledger.slackMs
  }

  /** Notes that a clock has jumped, or that a hello may be late. Writes without a date may then get a wrong one. */
  loseTime(): void {
    this.timeLostAt = this.stage.now
    for (const entry of this.#entries) entry.isMisdated ||= entry.isUndated && entry.state !== 'confirmed'
  }

  /** Whether the client promises that a hub has `first` when it applies `second`. */
  keepsOrder(first: Entry, second: Entry): boolean {
    // Only IndexedDB can tell a page what another tab has done with its write.
    if (first.leftAfter < second.id && first.at <= this.device.failsUntil) return false
    if (first.isAside && (first.user === undefined || first.user !== second.user)) return false
    return this.stage.fleet.isSingle || !first.isFleeting
  }

  reconnect(): void {
    this.#user = undefined
    this.client.reconnect()
  }

  togglePresence(): void {
    const { presence } = this
    presence.isOn = !presence.isOn
    presence.since = this.stage.now
    if (presence.isOn) presence.end = this.client.here('online/', this.name)
    else presence.end()
  }

  /** Holds back what is sent on the page's line, and returns that line. After `ms`, it all arrives. */
  silenceLink(what: 'answers' | 'both', ms = Infinity): Link | null {
    const { link, stage } = this
    if (link === null || link.near.isClosed) return null
    const ends = what === 'both' ? [link.near, link.near.other] : [link.near]
    for (const end of ends) end.isHeld = this.hasLostLine = true
    link.silentSince = Math.min(link.silentSince, stage.now)
    link.troubledUntil = Math.max(link.troubledUntil, stage.now + ms)
    if (ms === Infinity) return link
    this.loseTime()
    stage.after(ms, () => {
      if (stage.now < link.troubledUntil) return
      link.silentSince = Infinity
      for (const end of ends) end.release()
    })
    return link
  }

  /** Takes the client's status at its word. */
  review(): void {
    const { now, script } = this.stage
    this.#isStorageOpen ||= now > this.awakeAt + 3 * script.storageMs
    if (this.client.status.value.pending === 0) this.#confirmOwn('pending')
    this.#confirmLeft()
  }

  /** Stops all of the page's code for a while, as a sleep or a frozen tab does. */
  pause(ms: number): void {
    this.page.state = 'frozen'
    this.#resumeAfter(ms, () => this.page.wake())
  }

  /** Moves the page into the back/forward cache for a while. */
  async cache(ms: number): Promise<void> {
    await this.page.hide('frozen')
    if (this.device.storage !== undefined) this.#leaveWrites(false)
    this.#isStorageOpen = false
    this.#resumeAfter(ms, () => this.page.show())
  }

  /** Leaves the page permanently. `listeners` are its listeners of `pagehide`. */
  async leave(isSameOrigin: boolean, ...listeners: (() => unknown)[]): Promise<void> {
    this.page.isSwapped = isSameOrigin
    await this.page.hide('gone', ...listeners)
    this.#leaveWrites(false)
    this.endedAt = this.stage.now
  }

  crash(): void {
    this.page.crash()
    this.#leaveWrites(true)
    this.endedAt = this.stage.now
  }

  /** Closes the client, and checks that it then holds nothing. */
  close(): void {
    const { stage, page, device: { storage } } = this
    this.endedAt = stage.now
    if (storage !== undefined) this.#leaveWrites(false)
    const closing = this.client.close()
    // A closing client reports each write that is neither kept nor confirmed.
    void closing.then(() => this.#confirmOwn('close()'))
    void closing.then(() => stage.after(1_500 + 4 * stage.script.storageMs, () => {
      const sockets = page.ends.filter(({ isClosed }) => !isClosed).length
      const held = { ...page.holdings, sockets, locks: storage?.locksOf(page) ?? 0 }
      if (Object.values(held).some(Boolean)) stage.fail('leak', `${this.name} is closed, and has ${JSON.stringify(held)}`)
    }))
  }

  get #entries(): Entry[] {
    return this.stage.ledger.all.filter(({ tab }) => tab === this)
  }

  #dial(more: Partial<Connection> = {}): End | null {
    const { stage: { now, fleet, script }, device: { user, offlineUntil } } = this
    const line = now < offlineUntil ? null : this.#chance.pick(fleet.hubs).dial(script.lineMs, { ...more, user })
    if (line === null) return null
    this.stage.say(`${this.name} dials ${line.hub.host} as ${user}`)
    if (user !== this.#user) this.#user = undefined
    this.link = { ...line, user, troubledUntil: -Infinity, silentSince: Infinity }
    this.hubs.add(line.hub)
    watch(line.near, '"do"', () => this.traffic.writes += 1)
    watch(line.near.other, '"did"', () => this.traffic.answers += 1)
    return line.near
  }

  #onCoherent(): void {
    const { link, stage: { now, ledger } } = this
    if (link !== null && now > link.openedAt + ledger.slackMs) this.loseTime()
    this.#user = link?.user
    this.hasConnected = true
  }

  #resumeAfter(ms: number, resume: () => void): void {
    this.loseTime()
    this.stage.after(ms, () => {
      this.awakeAt = this.timeLostAt = this.stage.now
      this.stage.say(`${this.name} runs again`)
      resume()
    })
  }

  /** Without `keep`, or before IndexedDB has them, no design can save the open writes of a page that ends. */
  #leaveWrites(hasCrashed: boolean): void {
    const { device, stage: { now, script, ledger } } = this
    const isKept = ({ at }: Entry): boolean =>
      device.storage !== undefined && this.#isStorageOpen &&
      (!hasCrashed || Math.max(at, this.awakeAt) < now - 12 * script.storageMs)
    if (hasCrashed || !this.#isStorageOpen) device.repeatsUntil = Math.max(device.repeatsUntil, now)
    for (
      const entry of ledger.all.filter(({ tab, state }) => tab?.device === device && state !== 'confirmed' && state !== 'refused')
    ) {
      const isOwn = entry.tab === this && entry.leftAfter === Infinity
      if (isOwn) entry.leftAfter = ledger.all.length
      if ((isOwn && !isKept(entry)) || (entry.isLeft && entry.at <= device.failsUntil)) entry.state = 'unsure'
    }
  }

  #noteTaken(): void {
    if (this.client.status.value.pending === 0) return
    for (const entry of this.stage.ledger.all)
      if (entry.tab?.device === this.device && entry.isLeft && entry.state === 'open') entry.takers.add(this)
  }

  #confirmOwn(by: string): void {
    for (const entry of this.#entries) if (!entry.isLeft) this.#confirm(entry, by)
  }

  /** A write that was left has its answer when neither a record nor a page of the device holds a write. */
  #confirmLeft(): void {
    const { device, device: { storage }, stage: { tabs, ledger } } = this
    if (storage === undefined || storage.hasWrites || storage.isBusy) return
    const pages = tabs.filter((tab) => tab.device === device && tab.page.state !== 'gone')
    if (pages.some(({ client }) => client.status.value.pending > 0)) return
    for (const entry of ledger.all) if (entry.tab?.device === device && entry.isLeft) this.#confirm(entry, 'the storage')
  }

  #confirm(entry: Entry, by: string): void {
    const { stage } = this
    if (entry.state !== 'open' || this.page.state === 'gone') return
    // A later write may replace a write to a register.
    if (entry.deed.kind !== 'register' && !entry.hasArrived)
      stage.fail('settled', `${by} of ${this.name} says that a hub has ${entry}`)
    // A tab whose storage fails may still hold a write that was left, and get its refusal.
    if (entry.isLeft && entry.at <= this.device.failsUntil) return
    entry.confirm(stage.now)
    stage.say(`#${entry.id} is confirmed`)
  }

  #onRefused(write: Write, code: string): void {
    const isExpired = code === 'ERR_EXPIRED' && write.expire !== undefined
    const hasCause = isExpired || this.#alike(write).some((entry) => entry.wasDenied || this.#mayBeForeign(entry))
    if (!hasCause) this.stage.fail('refusal', `${this.name} emits refused for ${JSON.stringify(write)} with ${code}`)
    this.#enter(write, 'refused')
  }

  #onUnsure(write: Write): void {
    const alike = this.#alike(write)
    if (alike.some((entry) => this.#mayGiveUp(entry))) return this.#enter(write, 'unsure')
    if (!alike.some((entry) => this.#mayBeForeign(entry)))
      this.stage.fail('unsure', `${this.name} gives up ${JSON.stringify(write)}`)
    this.#enter(write, this.device.storage === undefined ? 'unsure' : 'aside')
  }

  #mayGiveUp(entry: Entry): boolean {
    const { device, stage, stage: { fleet, script } } = this
    // A page may sleep, and then still send a write on its old connection.
    const isForgotten = script.hasSmallTable || entry.at < Math.max(fleet.lostDataAt, stage.skippedDayAt) + spanMsMax + 20_000
    // A hub that refuses a write to a register cannot know whether another hub has made it.
    const isRefusedRepeat = entry.deed.kind === 'register' && !fleet.isSingle && entry.wasDenied
    // A removal waits only for a minute until its hub has the page's additions. It asks for them every 30 seconds.
    const mayLag = Math.min(fleet.calmMs, this.liveMs) < 35_000 || fleet.lostDataAt > -Infinity || fleet.retired.length > 0
    const isHeldTooLong = entry.isRemoval && entry.deed.kind !== 'register' && !fleet.isSingle && fleet.wasTroubled && mayLag
    const isDropped = this.endedAt < Infinity && (device.storage === undefined || entry.at <= device.failsUntil)
    return isForgotten || isRefusedRepeat || isHeldTooLong || isDropped ||
      this.#followsStuckWrite(entry)
  }

  /** Whether a write may belong to another user than the one of this page's connection. */
  #mayBeForeign({ user }: Entry): boolean {
    return this.device.hasChangedUser && user !== this.link?.user
  }

  /** Whether a write is a minute old, and undoes one that was left before it and still has no answer. */
  #followsStuckWrite({ id, at, deed, isRemoval }: Entry): boolean {
    const { ledger, now } = this.stage
    return deed.kind !== 'register' && at <= now - 60_000 &&
      ledger.of(deed.name).some((first) =>
        first.tab?.device === this.device && first.leftAfter < id && first.isRemoval !== isRemoval && first.state !== 'confirmed'
      )
  }

  /** Returns the writes of this device that an event may mean. */
  #alike(write: Write): Entry[] {
    return this.stage.ledger.find(write).filter(({ tab }) => tab?.device === this.device)
  }

  /** If several open writes are alike, nobody knows which one the event means. */
  #enter(write: Write, state: 'refused' | 'unsure' | 'aside'): void {
    const { device, stage } = this
    stage.say(`${this.name} emits ${state} for ${JSON.stringify(write)}`)
    const alike = this.#alike(write)
    const meant = alike.filter((one) => (one.state === 'open' || one.state === 'unsure') && (one.tab === this || one.isLeft))
    if (meant.length === 0 && !alike.some(({ at }) => at <= device.repeatsUntil))
      stage.fail('event', `${this.name} emits ${state} for ${JSON.stringify(write)}, which is no open write: ${alike.join()}`)
    for (const entry of meant) {
      if (state === 'aside') entry.isAside = true
      else entry.state = meant.length > 1 || entry.state === 'unsure' ? 'unsure' : state
    }
  }
}

/** Calls `onSend` whenever an end sends a message with this text. */
function watch(end: End, text: string, onSend: () => void): void {
  const send = end.send.bind(end)
  end.send = (data) => {
    if (Buffer.from(data).includes(text)) onSend()
    send(data)
  }
}
