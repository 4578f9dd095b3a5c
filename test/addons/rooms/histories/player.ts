/**
 * Performs the steps of a script in a world, and notes all that the checks must know of them.
 */
import type { Store } from '../../../../index.js'
import { isGossipError } from '../../../../lib/base/errors.js'
import { person } from '../../signed/hosts.js'
import { signedBy } from '../stories/story.js'
import { World, type Host, type HostOptions, type Wire } from '../world.js'
import type { Backup } from '../world/disk.js'
import { Ledger } from './ledger.js'
import type { Action, Script } from './script.js'

type Toggle = Action & { host: string; name: string }

/** A host, and what the history has done to it. */
export class Actor {
  held: { name: string; store: Store }[] = []
  backup: Backup | null = null
  /** Whether a backup was put back, and no start with `restored` has succeeded since. */
  isRestoring = false
  wasRestored = false
  hasDiskFailed = false
  /** How often the host had a reason to begin a new author. */
  losses = 0
  /** The rooms that the application has opened here. */
  readonly opened = new Set<string>()

  constructor(readonly host: Host) {}
}

export class Player {
  readonly world: World
  readonly faults: string[] = []
  readonly actors: ReadonlyMap<string, Actor>
  readonly ledgers: ReadonlyMap<string, Ledger>
  /** All wires that have existed. */
  readonly wires: Wire[] = []
  /** The latest wire of each route. */
  readonly #latest = new Map<number, Wire>()
  /** The rooms that a host does not want for now, or that no server allows it. */
  readonly #toggled = new Map<string, Toggle>()

  constructor(readonly script: Script) {
    const { seed, hosts, names, isSigned } = script
    this.world = new World(seed)
    this.ledgers = new Map(names.map((name) => [name, new Ledger(isSigned)]))
    this.actors = new Map(hosts.map((options) => [options.host, new Actor(this.#hostOf(options))]))
  }

  get hosts(): Host[] {
    return [...this.actors.values()].map(({ host }) => host)
  }

  isBanned(host: string, name: string): boolean {
    return this.script.ban.host === host && this.script.ban.name === name
  }

  async playSteps(): Promise<void> {
    for (const { host } of this.actors.values()) await host.start()
    this.reconnect()
    for (const step of this.script.steps) {
      this.#perform(step)
      await this.world.run(step.thenMs)
    }
  }

  /** Ends all faults. It cuts no wire that is up, and writes nothing: rooms must find what is left to send. */
  async heal(): Promise<void> {
    const actors = [...this.actors.values()]
    for (const actor of actors) this.#freeDisk(actor)
    await this.world.until(() => actors.every(({ host }) => host.isUp), 60_000)
    for (const toggle of [...this.#toggled.values()]) this.#toggle(toggle)
    this.reconnect()
  }

  /** Ends all stalls, and dials each route that has no wire. */
  reconnect(): void {
    this.script.routes.forEach((route, i) => {
      const [client, server] = [this.#actor(route.client).host, this.#actor(route.server).host]
      const latest = this.#latest.get(i)
      if (latest?.isUp === true) return latest.resume()
      if (!client.isUp || !server.isUp) return
      const want = (name: string): boolean => !this.#toggled.has(keyOf({ type: 'toggle want', host: client.name, name }))
      const wire = this.world.connect(client, server, { ...route.wire, client: { want } })
      this.#latest.set(i, wire)
      this.wires.push(wire)
    })
  }

  release(): void {
    for (const actor of this.actors.values()) this.#release(actor)
  }

  #hostOf(given: HostOptions): Host {
    const { isSigned } = this.script
    const keys = person(given.host)
    const host: Host = this.world.host({
      ...given,
      allow: (name, peer) =>
        !this.isBanned(host.name, name) && !this.#toggled.has(keyOf({ type: 'toggle right', host: peer, name })),
      options: () => (isSigned ? { signed: signedBy(keys, 'all') } : {})
    })
    return host
  }

  #actor(host: string): Actor {
    return this.actors.get(host) as Actor
  }

  #perform(action: Action): void {
    if (action.type === 'reconnect') return this.reconnect()
    if (action.type === 'cut') return this.#latest.get(action.route)?.cut(action.notice)
    if (action.type === 'stall') return this.#latest.get(action.route)?.stall()
    const actor = this.#actor(action.host)
    const { host } = actor
    switch (action.type) {
      case 'write':
      case 'read':
        return this.#whileUp(actor, () => this.#use(actor, action))
      case 'drop':
        return this.#whileUp(actor, () => this.#drop(actor, action.name))
      case 'restart':
        return this.#whileUp(actor, () => host.close().finally(() => this.#launch(actor)))
      case 'review':
        return void (host.isUp && host.rooms.review(action.name))
      case 'toggle right':
      case 'toggle want':
        return this.#toggle(action)
      case 'release':
        return this.#release(actor)
      case 'crash':
        // A restored room begins a new author at each load, until it has been closed once.
        if (actor.wasRestored) actor.losses += 1
        return this.#launch(actor)
      case 'lose power':
        host.losePower()
        this.#forsake(actor, this.script.names)
        return this.#launch(actor)
      case 'back up':
        return void (actor.backup = host.disk.backup())
      case 'restore':
        return this.#restore(actor, action.isNoticed)
      case 'fill disk':
        actor.hasDiskFailed = true
        return void (host.disk.fails = (name) => name === (action.only ?? name))
      case 'free disk':
        return this.#freeDisk(actor)
    }
  }

  #whileUp(actor: Actor, act: () => Promise<void>): void {
    if (actor.host.isUp) act().catch((error: unknown) => this.#failed(actor, error))
  }

  /** A call may fail only because its host closes, or because of its disk. */
  #failed({ host, hasDiskFailed }: Actor, error: unknown): void {
    const code = isGossipError(error) ? error.code : null
    if ((code === 'ERR_CLOSED' && !host.isUp) || (code === 'ERR_DISK' && hasDiskFailed)) return
    this.faults.push(`a call at ${host.name} failed: ${error instanceof Error ? error.stack : String(error)}`)
  }

  #launch(actor: Actor): void {
    actor.held = []
    actor.host.launch({ restored: actor.isRestoring }).then(() => void (actor.isRestoring = false), (error: unknown) => {
      this.#failed(actor, error)
      // A supervisor starts a failed process again.
      actor.host.process.after(1_000, () => this.#launch(actor))
    })
  }

  async #use(actor: Actor, action: Action & { name: string }): Promise<void> {
    const { host, host: { process } } = actor
    const { name } = action
    if (this.isBanned(host.name, name)) return
    actor.opened.add(name)
    const store = await host.rooms.open(name)
    if (action.type !== 'write' || !process.isRunning) return store.close()
    const ledger = this.ledgers.get(name) as Ledger
    try {
      ledger.write(store, host.name, process, action.extra)
    } catch (error) {
      this.#failed(actor, error)
    }
    if (action.isHeld) actor.held.push({ name, store })
    else await store.close().then(ledger.receipt())
  }

  async #drop(actor: Actor, name: string): Promise<void> {
    this.#forsake(actor, [name])
    try {
      await actor.host.rooms.drop(name)
    } catch (error) {
      // The room is open.
      if (!isGossipError(error) || error.code !== 'ERR_LOCKED') throw error
    }
  }

  #release(actor: Actor): void {
    for (const { store } of actor.held.splice(0)) store.close().catch((error: unknown) => this.#failed(actor, error))
  }

  #restore(actor: Actor, isNoticed: boolean): void {
    if (actor.backup === null) return
    actor.host.kill()
    actor.host.disk.putBack(actor.backup, { isNoticed })
    actor.isRestoring = actor.wasRestored = true
    this.#forsake(actor, this.script.names)
    this.#launch(actor)
  }

  #forsake(actor: Actor, names: readonly string[]): void {
    actor.losses += 1
    for (const name of names) this.ledgers.get(name)?.forsake(actor.host.name)
  }

  #freeDisk({ host }: Actor): void {
    host.disk.fails = () => false
  }

  #toggle(toggle: Toggle): void {
    const key = keyOf(toggle)
    if (!this.#toggled.delete(key)) this.#toggled.set(key, toggle)
    // Without a name, `review` leaves loaded rooms alone. Some histories use each form.
    const name = this.script.seed % 3 === 0 ? undefined : toggle.name
    const hosts = toggle.type === 'toggle want' ? [this.#actor(toggle.host).host] : this.hosts
    for (const host of hosts) if (host.isUp) host.rooms.review(name)
  }
}

function keyOf({ type, host, name }: Toggle): string {
  return `${type} ${host} ${name}`
}
