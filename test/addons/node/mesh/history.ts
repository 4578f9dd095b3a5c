/**
 * Plays a random history of a mesh: hosts write, join, crash, close and restart, links break, and
 * the network is cut. After each step, what each host says of its members must be true.
 */
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { IdleMeter } from '../../../sim/idle.js'
import { Fleet, uriOf, type Host } from './fleet.js'

/** One run of a host. It writes to a counter of its own. */
type Run = { host: Host; counter: string; writtenAt: number[]; endedAt: number; isClosed: boolean }

/** A member that is there was heard within this time, and what it wrote before has arrived. */
const freshMs = 15_500

/** After a cut, TCP delivers frames late. A host notices that only beyond this delay. */
const lateMs = 11_500

class History {
  readonly faults: string[] = []
  readonly #fleet: Fleet
  readonly #runs: Run[] = []
  /** The hosts on one side of the cut; empty without a cut. h1 is never among them. */
  #side = new Set<string>()
  #healedAt = -Infinity

  constructor(private readonly seed: number) {
    this.#fleet = new Fleet(seed)
  }

  async play(): Promise<void> {
    const fleet = this.#fleet
    for (let i = fleet.chance.whole(3, 12); i > 0; i -= 1) await this.#start(`h${fleet.hosts.size + 1}`)
    for (let step = 0; step < 30 && this.faults.length === 0; step += 1) {
      await this.#step()
      await fleet.run(fleet.chance.span(2_000))
      this.#check()
    }
    this.#heal()
    if (await fleet.until(fleet.isWhole, 120_000, 250) === Infinity) this.faults.push('the mesh does not become whole')
    await fleet.run(1_000)
    for (const { host, state } of fleet.node('h1').members()) if (state !== 'there') fleet.node('h1').remove(host)
    const isDone = (): boolean =>
      fleet.running.every(({ node }) => node.members().length === fleet.running.length && node.store.coherent)
    if (await fleet.until(isDone, 60_000, 250) === Infinity) this.faults.push(`after all removals: ${this.#doubts()}`)
    this.#check()
    // Ten minutes of a mesh cost more than its history.
    if (this.faults.length === 0 && this.seed % 10 === 2) await this.#checkRest()
    this.faults.push(...fleet.errors.map(String))
  }

  async #checkRest(): Promise<void> {
    const fleet = this.#fleet
    await fleet.run(180_000)
    const meter = new IdleMeter(fleet.clock, fleet.running.map(({ node }) => replicaOf(node.store)))
    await fleet.run(meter.periodMs)
    this.faults.push(...meter.faults())
  }

  #doubts(): string {
    return JSON.stringify(this.#fleet.running.map(({ name, node }) => [name, node.members().length, node.store.doubts()]))
  }

  /** h1 always runs and is never removed, so that the parts of a cut network have a member in common. */
  async #step(): Promise<void> {
    const fleet = this.#fleet
    const { chance } = fleet
    const running = this.#runs.filter(({ host }) => host.state === 'running')
    for (const run of running.filter(() => chance.odds(0.4))) {
      run.host.node.store.counter(run.counter).increment()
      run.writtenAt.push(fleet.clock.now())
    }
    const [run, other] = [chance.pick(running), chance.pick(running)]
    const { name } = run.host
    const stopped = [...fleet.hosts.values()].filter(({ state }) => state !== 'running')
    const removable = fleet.named(name, 'missing').filter((host) => host !== 'h1').slice(0, 1)
    const action = chance.pick(
      ['join', 'restart', 'restart', 'kill', 'power', 'close', 'leave', 'reset', 'cut', 'heal', 'remove'] as const
    )
    if (action === 'join') return this.#start(`h${fleet.hosts.size + 1}`)
    if (action === 'restart') return stopped.length === 0 ? undefined : this.#start(chance.pick(stopped).name)
    if (action === 'reset') return fleet.reset(name, other.host.name)
    if (action === 'heal') return this.#heal()
    if (action === 'cut') return this.#cut()
    if (action === 'remove') return void removable.map((host) => run.host.node.remove(host))
    if (name === 'h1') return
    run.isClosed = action === 'close'
    if (action === 'kill' || action === 'power') fleet.crash(name, action)
    else await fleet.close(name, action === 'leave')
    run.endedAt = fleet.clock.now()
  }

  /** Starts a host with the address of one running host, and waits until it knows the others. */
  async #start(name: string): Promise<void> {
    const fleet = this.#fleet
    const { chance, running } = fleet
    const known = running.length === 0 ? null : chance.pick(running)
    if (known !== null && this.#side.has(known.name)) this.#side.add(name)
    else this.#side.delete(name)
    fleet.start(name, {
      ...known === null ? {} : { connect: uriOf(known.machine) },
      ...chance.odds(0.3) ? { machine: 100 + this.#runs.length } : {},
      aheadMs: chance.pick([0, 0, 3_600_000, -3_600_000])
    })
    this.#runs.push({
      host: fleet.host(name),
      counter: `run${this.#runs.length}`,
      writtenAt: [],
      endedAt: Infinity,
      isClosed: false
    })
    const knowsOthers = (): boolean => known === null || fleet.named(name).includes(known.name)
    if (await fleet.until(knowsOthers, 30_000) === Infinity) this.faults.push(`${name} does not join`)
  }

  #cut(): void {
    const fleet = this.#fleet
    if (this.#side.size > 0) return
    this.#side = new Set(fleet.running.map(({ name }) => name).filter((name) => name !== 'h1' && fleet.chance.odds(0.5)))
    fleet.cut((a, b) => this.#side.has(a) !== this.#side.has(b))
  }

  #heal(): void {
    if (this.#side.size > 0) this.#healedAt = this.#fleet.clock.now()
    this.#side = new Set()
    this.#fleet.cut()
  }

  #check(): void {
    const now = this.#fleet.clock.now()
    const boundAt = now - freshMs - (now < this.#healedAt + freshMs ? lateMs : 0)
    for (const { name, node } of this.#fleet.running) {
      const holds = ({ counter, writtenAt }: Run, at: number): boolean => {
        return node.store.counter(counter).value >= writtenAt.filter((one) => one <= at).length
      }
      for (const { host, state } of node.members()) {
        const runs = this.#runs.filter((run) => run.host.name === host)
        const isTrue = state === 'missing' ||
          runs.some((
            run
          ) => (state === 'closed' ? run.isClosed && holds(run, now) : run.endedAt > boundAt && holds(run, boundAt)))
        if (!isTrue) this.faults.push(`at ${Math.round(now)} ms, ${name} wrongly calls ${host} ${state}`)
        if (state === 'missing' && node.store.coherent) this.faults.push(`${name} is coherent, although ${host} is missing`)
      }
    }
  }
}

/** Returns what went wrong in the history of a seed. */
export async function meshHistory(seed: number): Promise<string[]> {
  const history = new History(seed)
  await history.play()
  return history.faults
}
