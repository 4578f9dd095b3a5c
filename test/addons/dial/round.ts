/**
 * Plays a random round of two or three hosts, with simultaneous dials, half-open links, restarts,
 * and changes of who keeps whom. Sometimes an impostor claims the name and life of a host.
 *
 * After a quiet time, both ends of each kept pair must hold the same single link. Only an injected
 * fault may end a link. Rounds without faults, or with one half-open link, have stricter checks.
 */
import { Chance } from '../../../addons/sim/chance.js'
import { VirtualClock } from '../../../addons/sim/clock.js'
import { limits } from '../../../lib/base/limits.js'
import { Party, Spoofer, World, type End } from './party.js'

const troubleMs = 20_000
const quietMs = 200_000

/** The result of a round. `wrong` lists the violations. */
export type Outcome = { wrong: string[]; dials: number }

class Round {
  private readonly chance: Chance
  private readonly clock = new VirtualClock()
  private readonly world: World
  private readonly names: string[]
  private readonly parties: Party[]
  private readonly lives = new Map<string, number>()
  /** The pairs "i j" in which host i currently keeps host j by `connect`. */
  private readonly kept = new Set<string>()
  private troubles = 0
  private readonly wrong: string[] = []

  constructor(seed: number) {
    this.chance = new Chance(seed)
    this.world = new World(this.clock, () => this.chance.next(), this.chance.pick([1, 50, 1_000]))
    this.names = this.chance.odds(0.8) ? ['a', 'b'] : ['a', 'b', 'c']
    this.parties = this.names.map((name) => new Party(this.world, name, 'life1', `m:${name}`))
  }

  run(): Outcome {
    const { chance, clock } = this
    // Both hosts dial at once, or there are three random dials.
    if (chance.odds(0.7)) this.both()
    else for (let n = 0; n < 3; n += 1) this.connect(...this.two())
    const mode = chance.next()
    if (mode > 0.5) {
      for (let n = chance.whole(1, 8); n > 0; n -= 1)
        clock.after(Math.round(troubleMs * chance.next() * chance.next()), () => this.trouble())
    }
    clock.run(troubleMs)
    if (mode < 0.35) this.spoof()
    if (mode <= 0.5) this.checkCalm()
    if (mode < 0.25) this.halfOpen()
    clock.run(quietMs)
    return { wrong: [...this.wrong, ...this.judge()], dials: this.world.dials }
  }

  /** An impostor dials repeatedly, and may close with `leave`. The real link must be unaffected. */
  private spoof(): void {
    const { clock, world, chance } = this
    const [i, j] = this.two()
    const [victim, host] = [this.party(i), this.names[j] as string]
    if (victim.dial.link(host) === null) return
    const addresses = victim.dial.addresses(host).join()
    const check = (): void => {
      const now = victim.dial.addresses(host).join()
      if (now !== addresses) this.wrong.push(`${victim.host} would dial ${host} at "${now}"`)
    }
    const spoofer = new Spoofer(world, host, this.party(j).life, null)
    spoofer.handle({ type: 'connect', uris: [`m:${victim.host}`] })
    clock.run(chance.pick([100, 1_000, 30_000]))
    check()
    if (chance.odds(0.5)) spoofer.leave()
    else spoofer.crash(1)
    clock.run(10 * world.delayMs)
    check()
  }

  private party(i: number): Party {
    return this.parties[i] as Party
  }

  private two(): [number, number] {
    const i = this.chance.whole(0, this.parties.length - 1)
    return [i, (i + this.chance.whole(1, this.parties.length - 1)) % this.parties.length]
  }

  private both(): void {
    this.connect(0, 1)
    this.connect(1, 0)
  }

  private connect(i: number, j: number): void {
    this.kept.add(`${i} ${j}`)
    const uris = [`m:${this.names[j]}`, ...(this.chance.odds(0.1) ? [`m:${this.names[i]}`] : [])]
    this.party(i).handle({ type: 'connect', uris })
  }

  private restart(i: number): void {
    const host = this.names[i] as string
    const life = (this.lives.get(host) ?? 1) + 1
    this.lives.set(host, life)
    const how = this.chance.next()
    if (how > 0.3 && how < 0.7) this.party(i).leave()
    else this.party(i).crash(how < 0.5 ? 1 : 60_000)
    this.clock.after(this.chance.whole(0, 3_000), () => {
      this.parties[i] = new Party(this.world, host, `life${life}`, `m:${host}`)
      for (const pair of this.kept) if (pair.startsWith(`${i} `)) this.connect(i, Number(pair.slice(2)))
    })
  }

  private trouble(): void {
    const { chance, names, world } = this
    const [i, j] = this.two()
    const party = this.party(i)
    if (party.gone) return
    const host = names[j] as string
    const half = chance.whole(0, 60_000)
    const what = chance.next()
    // A restart or a disconnect ends all links of a pair, and there may be two for a while.
    this.troubles += what >= 0.3 && what < 0.7 ? 2 : 1
    if (what < 0.3) this.connect(i, j)
    else if (what < 0.4) this.restart(i)
    else if (what < 0.5) party.handle({ type: 'keep', host, isKept: true })
    else if (what < 0.7) {
      this.kept.delete(`${i} ${j}`)
      party.handle(what < 0.6 ? { type: 'keep', host, isKept: false } : { type: 'disconnect', hostOrUri: host })
    } else {
      const wires = [...world.wires]
      if (wires.length > 0) chance.pick(wires).die(chance.odds(0.5) ? 1 : half, chance.odds(0.5) ? 1 : half)
    }
  }

  /** Without faults, no host may lose a link, however many were dialled at once. */
  private checkCalm(): void {
    for (const { host, events } of this.parties) {
      if (events.length !== new Set(events).size || events.some((event) => !event.startsWith('connect')))
        this.wrong.push(`${host}, without faults: ${events.join(', ')}`)
    }
  }

  /**
   * Breaks a link so that only one end notices. The other must accept the new link after a probe.
   */
  private halfOpen(): void {
    const { chance, clock, world } = this
    const wire = [...world.wires].find(({ left, right }) => !left.ended && !right.ended && this.bothDial(left.party, right.party))
    if (wire === undefined) return
    const [left, right] = [wire.left.party, wire.right.party]
    this.troubles += 1
    if (chance.odds(0.5)) wire.die(1, 60_000)
    else wire.die(60_000, 1)
    clock.run(limits.backoffMsMin + limits.probeMs + 10 * world.delayMs + 100)
    this.wrong.push(...pairFaults(left, right).map((what) => `half open: ${what}`).filter((what) => !what.includes('links')))
    if (left.dial.link(right.host) === wire.left.link || right.dial.link(left.host) === wire.right.link)
      this.wrong.push(`${left.host}–${right.host} still uses a dead link`)
  }

  private bothDial(a: Party, b: Party): boolean {
    return a.dial.addresses(b.host).length > 0 && b.dial.addresses(a.host).length > 0
  }

  private judge(): string[] {
    const wrong: string[] = []
    for (const a of this.parties) {
      for (const b of this.parties) if (a.host < b.host) wrong.push(...pairFaults(a, b))
      for (const [link, end] of a.ends) {
        if (link.peer === null) wrong.push(`${a.host} has a link without a hello`)
        else if (end.peer?.ended === true) wrong.push(`${a.host} has a link whose other end is over`)
      }
      wrong.push(...eventFaults(a, this.troubles))
    }
    return wrong
  }
}

export function runRound(seed: number): Outcome {
  return new Round(seed).run()
}

/**
 * Checks that both ends hold the same single link, if either keeps the other and has its address.
 */
export function pairFaults(a: Party, b: Party): string[] {
  const [left, right] = [endsTo(a, b), endsTo(b, a)]
  const kept = a.dial.addresses(b.host).length > 0 || b.dial.addresses(a.host).length > 0
  const pair = `${a.host}–${b.host}`
  if (!kept)
    return left.length === right.length && left.length <= 1
      ? []
      : [`${pair} is dialled by neither, and has ${left.length} and ${right.length} links`]
  if (left.length !== 1 || right.length !== 1) return [`${pair} has ${left.length} and ${right.length} links`]
  if (left[0]?.peer !== right[0]) return [`${pair} is not one link`]
  const chosen = a.dial.link(b.host) === left[0]?.link && b.dial.link(a.host) === right[0]?.link
  return chosen ? [] : [`${pair} did not both choose the link they have`]
}

function endsTo(a: Party, b: Party): End[] {
  return [...a.ends.values()].filter(({ link }) => link?.peer?.host === b.host)
}

/** Checks that events alternate and match the final state, and that only faults ended links. */
export function eventFaults(a: Party, troubles: number): string[] {
  const there = new Map<string, boolean>()
  const lost = new Map<string, number>()
  for (const event of a.events) {
    const [what = '', host = ''] = event.split(' ')
    if (what === 'backoff') continue
    if ((what === 'connect') === (there.get(host) === true))
      return [`${a.host} emitted an impossible ${what} of ${host}: ${a.events.join(', ')}`]
    if (what !== 'connect') lost.set(host, (lost.get(host) ?? 0) + 1)
    there.set(host, what !== 'disconnect')
  }
  for (const [host, is] of there)
    if (is !== (a.dial.link(host) !== null)) return [`${a.host} wrongly reported ${host} as ${is ? 'connected' : 'gone'}`]
  for (const [host, count] of lost)
    if (count > troubles) return [`${a.host} lost ${host} ${count} times, after ${troubles} faults`]
  return []
}
