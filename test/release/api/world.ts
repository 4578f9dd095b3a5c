/**
 * Plays a history of hosts, links and faults in virtual time. At the end, it repairs all faults and
 * runs the checks.
 */
import { type Core, type Linkable } from '../../../index.js'
import { Cable } from './cable.js'
import { Chance } from './chance.js'
import { checkAll } from './checks.js'
import { isDeed, type Deed, type History, type Step } from './history.js'
import { Host, type Api, type Clock } from './host.js'
import { Model } from './model.js'
import { copy, fill, jump, lie, tear } from './faults.js'

/** `wholeSince` is when it was last made, cut or stalled: a link that stood still for a moment is healthy. */
type Link = { ends: [Host, Host]; starts: [number, number]; stalled: boolean; cut: () => void; cable: Cable<unknown> | null }

const names = ['alpha', 'beta', 'gamma']
const closeMsMax = 3_000

export class World {
  readonly faults: string[] = []
  readonly model = new Model()
  readonly hosts: Host[]
  readonly clock: Clock
  /** Whether clocks were wrong, or journals went back: then events need not all be told. */
  strange = false
  /** Whether a journal went back and its host then met somebody who knew nothing of that: docs/guide/storage.md says that counts can be lost so. */
  lossy = false
  private links: Link[] = []

  constructor(readonly api: Api, readonly history: History) {
    const chance = new Chance(history.seed ^ 0x5eed)
    this.clock = new api.VirtualClock()
    this.hosts = history.hosts.map((setup, i) =>
      new Host(api, names[i] ?? '', setup, history.bufferMax, this.clock, chance, this.model, (text) => this.fault(text))
    )
  }

  /** Plays all of it, and gives what was wrong. */
  async play(): Promise<string[]> {
    for (const host of this.hosts) {
      host.start()
      await this.pass(5)
    }
    for (const step of this.history.steps) {
      if (this.faults.length > 0) return this.faults
      await this.step(step)
      if (step.ms > 0) await this.pass(step.ms)
    }
    if (this.faults.length === 0) await this.mend()
    if (this.faults.length === 0) checkAll(this)
    return this.faults
  }

  fault(text: string): void {
    this.faults.push(`${Math.round(this.clock.now())} ms: ${text}`)
  }

  /** Lets time pass; promises are kept meanwhile. */
  async pass(ms: number): Promise<void> {
    const parts = Math.min(8, Math.ceil(ms / 20))
    for (let i = 0; i < parts; i += 1) {
      this.clock.run(ms / parts)
      await new Promise(setImmediate)
    }
    this.meet()
  }

  private async step(step: Step): Promise<void> {
    const { hosts } = this
    const host = hosts[step.host % hosts.length] as Host
    const other = hosts[(step.host + 1 + step.other % (hosts.length - 1)) % hosts.length] as Host
    if (step.do === 'start') {
      if (host.state === 'down') host.start()
      return
    }
    if (host.state !== 'up') return
    if (isDeed(step)) this.deed(host, other, step, step.other)
    else if (step.do === 'cut') this.between(host, other)?.cut()
    else if (step.do === 'stall') this.stall(host, other)
    else if (step.do === 'settle') this.settle(host)
    else if (step.do === 'store') this.store(host)
    else if (step.do === 'read') await this.read(host)
    else if (step.do === 'copy') await copy(this, host, other)
    else if (step.do === 'crash' || step.do === 'blackout') this.crash(host, step.do)
    else if (step.do === 'fill') fill(this, host)
    else if (step.do === 'lie') lie(this, host, other, step.other)
    else if (step.do === 'tear') await tear(this, host, step.other % 2 === 0)
    else if (step.do === 'clock') await jump(this, host, step.aheadMs)
    else if (step.do === 'listen') this.listen(host, other, step)
  }

  /** Something is done in a listener: of the store, or of the bus when it hears an event. */
  private listen(host: Host, other: Host, { event, deed, other: place }: Extract<Step, { do: 'listen' }>): void {
    const run = (): void => this.deed(host, other, deed, place)
    if (event === 'change' && place > 2 && host.bus !== null) host.bus.once('event', run)
    else (host.store as unknown as { once(event: string, run: () => void): void }).once(event, run)
  }

  private deed(host: Host, other: Host, deed: Deed, place: number): void {
    if (host.state !== 'up') return
    if (deed.do === 'close') this.close(host)
    else if (deed.do === 'link') this.link(host, other)
    else host.write(deed, place)
  }

  private between(host: Host, other: Host): Link | undefined {
    return this.links.find(({ ends, starts }) =>
      ends.includes(host) && ends.includes(other) && ends.every((end, i) => end.starts === starts[i])
    )
  }

  /** Whether a host has a link that works, to a peer in step. */
  healthy(host: Host): Host[] {
    if (host.core === null) return []
    const synced = new Set(
      host.core.peers().filter((peer) => peer.connected && peer.synced && !peer.silent).map((peer) => peer.host)
    )
    return this.hosts.filter((other) =>
      other !== host && other.state === 'up' && synced.has(other.name) && this.between(host, other)?.stalled === false
    )
  }

  link(host: Host, other: Host): void {
    if (
      host.core === null || other.core === null || other.state !== 'up' ||
      host.core.peers().some((peer) => peer.connected && peer.host === other.name)
    ) return
    this.between(host, other)?.cut()
    const link: Link = { ends: [host, other], starts: [host.starts, other.starts], stalled: false, cable: null, cut: () => {} }
    let cut: () => void = () => {}
    let isCut = false
    link.cut = () => {
      isCut = true
      cut()
      this.links = this.links.filter((one) => one !== link)
    }
    this.links.push(link)
    try {
      const [left, right]: [Linkable, Linkable] = [host.core, other.core]
      if (this.history.latencyMs === 0) cut = this.api.link(left, right)
      else {
        const cable = new Cable<unknown>(
          this.clock,
          this.history.latencyMs,
          left.createStream({ host: other.name }),
          right.createStream({ host: host.name })
        )
        link.cable = cable
        cut = () => cable.cut(true)
      }
      if (isCut) cut()
    } catch (error) {
      // A listener closed one of them meanwhile.
      if (!this.api.isGossipError(error) || error.code !== 'ERR_CLOSED') throw error
      link.cut()
    }
  }

  private stall(host: Host, other: Host): void {
    const link = this.between(host, other)
    if (link?.cable === undefined || link.cable === null) return
    link.stalled = !link.stalled
    if (link.stalled) link.cable.stall()
    else link.cable.flow()
  }

  settle(host: Host): void {
    const [ids, { starts }, since] = [[...host.mine], host, this.hosts.map((one) => one.starts)]
    host.core?.settled({ peers: 1, timeoutMs: 20_000 }).then((peers) => {
      if (host.starts !== starts) return
      const left = ids.filter((id) => host.mine.includes(id))
      this.hosts.forEach((peer, i) => {
        if (peers.includes(peer.name) && peer.starts === since[i] && peer.state !== 'down')
          this.model.confirm(peer.name, left, host.at, peer.disk !== null)
      })
    }, () => {})
  }

  store(host: Host): void {
    if (host.disk === null) return
    const [ids, { starts }] = [this.model.heldBy(host.name), host]
    host.core?.settled({ disk: true }).then(() => {
      if (host.starts === starts && host.state !== 'down')
        this.model.confirm(host.name, this.model.heldBy(host.name).filter((id) => ids.includes(id)), host.at, true)
    }, () => {})
  }

  /** Somebody closes a host in good order: what it wrote is with every peer that it has a working link to. */
  private close(host: Host): void {
    const { core, at } = host
    if (core === null) return
    const peers = this.healthy(host).map((peer) => ({ peer, starts: peer.starts, link: this.between(host, peer) }))
    let undelivered: readonly string[] = []
    ;(core as Core).once('undelivered', (names) => {
      undelivered = names
    })
    host.state = 'closing'
    let closed = false
    void core.close().then(() => {
      closed = true
      for (const { peer, starts: since, link } of peers) {
        if (peer.state !== 'up' || peer.starts !== since) continue
        const stood = link !== undefined && this.links.includes(link) && !link.stalled && peer.disk?.isSound !== false
        if (!undelivered.includes(peer.name)) this.model.confirm(peer.name, host.mine, host.at, peer.disk !== null)
        else if (stood) this.fault(`${host.name} closes and tells ${peer.name}, which is in step, as undelivered`)
      }
      if (host.disk !== null) this.model.confirm(host.name, this.model.heldBy(host.name), host.at, true)
      this.gone(host)
      this.clock.after(100, () => {
        const left = core.peers().filter((peer) => peer.connected).length
        if (left > 0) this.fault(`${host.name} is closed and has ${left} peers`)
      })
    }, (error: unknown) => {
      closed = true
      if ((error as { code?: string }).code !== 'ERR_DISK' || host.disk === null)
        this.fault(`close() of ${host.name} fails: ${String(error)}`)
      this.gone(host)
    })
    this.clock.after(closeMsMax, () => {
      if (!closed) this.fault(`close() of ${host.name}, called at ${Math.round(at)} ms, has not resolved`)
    })
  }

  private gone(host: Host): void {
    host.state = 'down'
    this.model.lose(host.name, host.disk === null ? -1 : Infinity)
  }

  crash(host: Host, how: 'crash' | 'blackout'): void {
    host.crash()
    for (const link of this.links.filter(({ ends }) => ends.includes(host))) link.cut()
    const isYoungLost = how === 'blackout' && host.setup.journal === 'batch'
    if (how === 'blackout') {
      host.disk?.blackout()
      this.strange = true
    }
    this.model.lose(host.name, host.disk === null ? -1 : isYoungLost ? host.at - 1_000 : Infinity)
  }

  /** One peer that answers is enough for a read that asks for one. */
  private async read(host: Host): Promise<void> {
    if (this.healthy(host).length === 0) return
    await this.pass(1_500)
    const peers = this.healthy(host)
    if (peers.length === 0 || host.state !== 'up' || this.strange) return
    let answered = false
    host.store.counter('a').read({ peers: 1, timeoutMs: 4_000 }).then(() => {
      answered = true
    }, () => {})
    await this.pass(2_000)
    if (!answered && host.state === 'up' && this.healthy(host).some((peer) => peers.includes(peer)))
      this.fault(`read({ peers: 1 }) of ${host.name} waits though ${peers[0]?.name} is in step`)
  }

  /** Who hears all events of whom, or is told of a gap; nobody, where clocks were wrong or journals went back. */
  listening(): [Host, Host][] {
    if (this.strange) return []
    const buses = this.hosts.filter(({ bus }) => bus !== null)
    return buses.flatMap((host) => buses.filter((other) => other !== host).map((other): [Host, Host] => [host, other]))
  }

  /** Notes who is in step with whom. */
  private meet(): void {
    for (const host of this.hosts)
      for (const peer of this.hosts) {
        if (host === peer || host.state !== 'up' || host.bus === null || peer.bus === null) continue
        const isInStep = this.healthy(host).includes(peer) && this.healthy(peer).includes(host)
        host.checker.meet(peer.emitter, isInStep ? this.between(host, peer) : null)
      }
  }

  /** Everybody runs, clocks are right, and all are linked: a host that was expected needs a stream of its own. */
  private async mend(): Promise<void> {
    for (let i = 0; i < 10 && this.hosts.some((host) => host.state === 'closing'); i += 1) await this.pass(500)
    for (const link of [...this.links]) {
      link.stalled = false
      link.cable?.flow()
    }
    const isWhole = (): boolean =>
      this.hosts.every((host) => host.core?.coherent === true) &&
      new Set(this.hosts.map((host) => JSON.stringify(host.view()))).size === 1 &&
      // Peers are asked for missing events every five seconds.
      this.listening().every(([host, other]) => host.checker.missing(other.emitter) <= 0)
    for (let i = 0; i < 30; i += 1) {
      for (const host of this.hosts) if (host.state === 'down') host.start()
      for (const [at, host] of this.hosts.entries()) for (const other of this.hosts.slice(at + 1)) this.link(host, other)
      await this.pass(1_000)
      if (i > 3 && isWhole()) return
    }
    await this.pass(60_000)
  }
}
