/**
 * Runs the hubs of a history behind their load balancer, and knows when a write must have reached them all.
 */
import type { NodeOptions } from '../../../../addons/entries/node.js'
import type { Process } from '../../rooms/world/process.js'
import type { End } from '../wire.js'
import { Hub, type HubContext, type Line } from './hub.js'
import type { Entry } from './ledger.js'
import type { Stage } from './stage.js'

/** Hubs that are all connected have each other's writes after this time. */
const spreadMs = 2_000

export class Fleet implements HubContext {
  readonly hubs: Hub[] = []
  /** The hubs that have left permanently. */
  readonly retired: Hub[] = []
  /** The users who may only read, if they connect now. */
  readonly readers = new Set<string>()
  /** Whether a hub has failed in any way, or was cut off. A clean close is no failure. */
  wasTroubled = false
  lostDataAt = -Infinity
  #arrivals = 0
  #troubledAt = 0
  #apartUntil = -Infinity
  /** Whether a hub that is behind has lacked a peer. It may then have given up waiting, and serve old data. */
  #mayServeOldData = false
  #peerLines: (Line & { from: Process })[] = []
  #backup: { hub: Hub; at: number; putBack(): void } | null = null

  constructor(private readonly stage: Stage) {}

  /** Whether there has only ever been one hub. */
  get isSingle(): boolean {
    return this.hubs.length + this.retired.length === 1
  }

  /** For how long all hubs have been up, and connected with each other. */
  get calmMs(): number {
    return this.stage.now - this.#troubledAt
  }

  /** Users may write all but values with the word "forbidden". Readers may only show their presence. */
  readonly authorize: NonNullable<NodeOptions['authorize']> = ({ host, id = '' }) => {
    if (host !== 'client') return true
    const isReader = this.readers.has(String(id))
    return {
      sets: true,
      expire: true,
      delete: true,
      write: (asked) => {
        const isAllowed = !JSON.stringify(asked).includes('forbidden') && (!isReader || asked.name.startsWith('online/'))
        this.#noteArrival(this.stage.ledger.find(asked), String(id), isAllowed)
        return isAllowed
      }
    }
  }

  start(): void {
    const { hubs, lacksJournal } = this.stage.script
    for (let i = 1; i <= hubs; i += 1) this.hubs.push(new Hub(this.stage, this, `hub${i}`, i < hubs || !lacksJournal))
    for (const hub of this.hubs) this.#start(hub)
  }

  dialPeer({ process: from }: Hub, host: string): End | null {
    const hub = this.stage.now < this.#apartUntil ? undefined : this.hubs.find((one) => one.host === host)
    const line = hub?.dial(this.stage.script.peerMs) ?? null
    if (line !== null) this.#peerLines = [...this.#peerLines.filter(({ near }) => !near.isClosed), { ...line, from }]
    return line?.near ?? null
  }

  /** Stops a hub, and starts it again after `downMs`. */
  restart(hub: Hub, how: 'close' | 'crash' | 'power', downMs: number): void {
    if (!this.#canStop(hub, !hub.hasJournal)) return
    this.stage.say(`${hub.host} stops by a ${how}, for ${downMs} ms`)
    const startLater = (): void => {
      if (!hub.hasJournal) this.#forget(hub, -Infinity)
      this.stage.after(downMs, () => this.#start(hub))
    }
    this.wasTroubled ||= how !== 'close'
    if (how === 'close') void hub.close().then(startLater)
    else {
      hub.kill(how === 'power')
      startLater()
    }
    this.review()
  }

  /** Makes a backup of a hub. If there is one, the hub crashes, and starts from it after `downMs`. */
  restore(hub: Hub, downMs: number): void {
    const [{ stage }, backup] = [this, this.#backup]
    if (!hub.hasJournal || !this.#canStop(hub, true)) return
    stage.say(backup?.hub === hub ? `${hub.host} is restored, and down for ${downMs} ms` : `${hub.host} is backed up`)
    if (backup?.hub !== hub) return void (this.#backup = { hub, at: stage.now, putBack: hub.backUp() })
    hub.kill()
    backup.putBack()
    this.wasTroubled = true
    this.#forget(hub, backup.at)
    stage.after(downMs, () => this.#start(hub, true))
    this.review()
  }

  /** Starts an empty hub under a new name, as the first half of a deploy. */
  add(): void {
    if (this.stage.script.isRoom || !this.#isSettled || this.hubs.length + this.retired.length >= 6) return
    const hub = new Hub(this.stage, this, `hub${this.hubs.length + this.retired.length + 1}`, true)
    this.stage.say(`${hub.host} is added`)
    hub.isBehind = true
    this.hubs.push(hub)
    this.#start(hub)
    this.review()
  }

  /** Closes a hub permanently, as the second half of a deploy. */
  retire(hub: Hub): void {
    if (this.hubs.length <= this.stage.script.hubs || !this.hubs.includes(hub) || !this.#isSettled) return
    this.stage.say(`${hub.host} retires`)
    this.retired.push(...this.hubs.splice(this.hubs.indexOf(hub), 1))
    void hub.close()
    this.review()
  }

  /** Separates all hubs from each other. Their lines break, or only fall silent. */
  partition(ms: number, isSilent: boolean): void {
    if (this.#isRetiring) return
    const ends = this.#peerLines.flatMap(({ near }) => [near, near.other])
    this.wasTroubled = true
    this.#apartUntil = Math.max(this.#apartUntil, this.stage.now + ms)
    for (const end of ends) {
      if (isSilent) end.isHeld = true
      else end.reset()
    }
    this.stage.after(ms, () => ends.forEach((end) => end.release()))
    this.review()
  }

  fillDisk(hub: Hub, ms: number): void {
    if (!this.#canStop(hub, false)) return
    this.wasTroubled = true
    hub.fillDisk(ms)
    this.review()
  }

  /** Brings `spreadAt` of the writes up to date. Call it at least every second. */
  review(): void {
    const { hubs, stage: { now, ledger } } = this
    const lacks = (hub: Hub): boolean => hub.state !== 'up' || now < hub.fullUntil
    const isApart = now < this.#apartUntil
    if (isApart || this.#isRetiring || hubs.some((hub) => lacks(hub) || !this.#isLinked(hub))) this.#troubledAt = now
    if (this.calmMs > spreadMs) hubs.forEach((hub) => hub.isBehind = this.#mayServeOldData = false)
    this.#mayServeOldData ||= hubs.some((hub) => hub.isBehind && (isApart || hubs.some((other) => other !== hub && lacks(other))))
    for (const entry of ledger.all) {
      if (this.#mayServeOldData) entry.spreadAt = Infinity
      else if (this.isSingle) entry.spreadAt = entry.confirmedAt
      else if (entry.spreadAt === Infinity && Math.min(this.calmMs, now - entry.confirmedAt) > spreadMs) entry.spreadAt = now
      entry.hasSpread ||= entry.spreadAt <= now
    }
  }

  get #isRetiring(): boolean {
    return this.retired.some(({ state }) => state !== 'down')
  }

  get #isSettled(): boolean {
    return this.calmMs > spreadMs
  }

  /** No fault takes the last copy of a write that has spread, or the peers of a hub that retires. */
  #canStop(hub: Hub, losesData: boolean): boolean {
    if (hub.state !== 'up' || this.#isRetiring) return false
    return !losesData || this.hubs.every((other) => other === hub || !other.isBehind)
  }

  #isLinked(hub: Hub): boolean {
    const working = this.#peerLines.filter(({ near, openedAt }) =>
      [near, near.other].every((end) => !end.isClosed && !end.isHeld) && openedAt < this.stage.now - 500
    )
    const joins = (other: Hub): boolean =>
      working.some(({ from, process }) => [hub, other].every((one) => one.process === from || one.process === process))
    return this.hubs.every((other) => other === hub || joins(other))
  }

  #start(hub: Hub, restored = false): void {
    if (this.stage.now <= hub.fullUntil) return this.stage.after(1_000, () => this.#start(hub, restored))
    const peers = this.hubs.filter((other) => other !== hub).map(({ host }) => host)
    hub.start(peers, restored).catch((error: unknown) => this.stage.fail('error', `${hub.host} cannot start: ${String(error)}`))
  }

  #forget(hub: Hub, backupAt: number): void {
    hub.isBehind = true
    this.lostDataAt = this.stage.now
    this.stage.ledger.forget(backupAt, this.stage.now, this.hubs.length > 1)
  }

  #noteArrival(alike: readonly Entry[], user: string, isAllowed: boolean): void {
    const [[only], [hub]] = [alike.length === 1 ? alike : [], this.hubs]
    if (only?.hasArrived === false && isAllowed && this.isSingle && hub?.fullUntil === -Infinity)
      only.arrival = { process: hub.process, order: this.#arrivals += 1 }
    for (const entry of alike) {
      entry.hasArrived = true
      entry.wasDenied ||= !isAllowed
      entry.isFleeting ||= this.hubs.length === 1 && hub?.hasJournal === false
    }
    if (alike.length > 0 && alike.every((entry) => (entry.user ?? user) !== user))
      this.stage.fail('login', `${alike.join()} of ${alike[0]?.user} arrives under the login of ${user}`)
  }
}
