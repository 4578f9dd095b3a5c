/**
 * Defines what a mesh must survive. Each scenario returns what went wrong, and its figures.
 */
import { Fleet, service, uriOf, type HostOptions } from './fleet.js'

export type Outcome = { faults: string[]; figures: Record<string, number> }

export type Scenario = (size: number, seed: number) => Promise<Outcome>

/** At most this many hosts write, or are replaced. Each costs a frame on every link of the network. */
const activeMax = 30

/** Collects the outcome of one scenario. */
class Trial implements Outcome {
  readonly faults: string[] = []
  readonly figures: Record<string, number> = {}
  readonly fleet: Fleet

  constructor(seed: number) {
    this.fleet = new Fleet(seed)
  }

  /** Records how long it takes until a condition holds. */
  async within(what: string, msMax: number, holds: () => boolean): Promise<void> {
    const ms = await this.fleet.until(holds, msMax, this.fleet.hosts.size > 100 ? 500 : 50)
    this.figures[what] = ms
    this.must(ms <= msMax, `not within ${msMax} ms: ${what}`)
  }

  must(holds: boolean, fault: string): void {
    if (!holds && !this.faults.includes(fault)) this.faults.push(fault)
  }

  readonly isCoherent = (): boolean => this.fleet.running.every(({ node }) => node.store.coherent)

  /** Running hosts add 1 to a counter, and all must get the sum. */
  async countTogether(name: string): Promise<void> {
    const { running } = this.fleet
    const writers = running.slice(-activeMax)
    for (const { node } of writers) node.store.counter(name).increment(1)
    await this.within(
      `all hold all ${name}`,
      2_000,
      () => running.every(({ node }) => node.store.counter(name).value === writers.length)
    )
  }
}

/** Returns a scenario that begins with a settled mesh. */
function scenario(play: (trial: Trial, fleet: Fleet, size: number) => Promise<void>, options: HostOptions = {}): Scenario {
  return async (size, seed) => {
    const trial = new Trial(seed)
    const { fleet } = trial
    // More hosts than `pendingMax` at once have to dial again.
    fleet.startAll(size, options)
    await trial.within(
      'all know all',
      size > 100 || options.connect === service ? 30_000 : 1_000,
      () => fleet.isWhole() && trial.isCoherent()
    )
    await fleet.run(2_000)
    await play(trial, fleet, size)
    trial.must(fleet.errors.length === 0, `a node emitted ${String(fleet.errors[0])}`)
    return { faults: trial.faults, figures: trial.figures }
  }
}

function losePower(share: number, msMax: number): Scenario {
  return scenario(async (trial, fleet, size) => {
    const lost = fleet.chance.shuffled(fleet.running).slice(0, Math.min(size - 2, Math.round(size * share)))
    for (const { name } of lost) fleet.crash(name, 'power')
    await trial.within('nobody is coherent', 15_500, () => fleet.running.every(({ node }) => !node.store.coherent))
    await trial.within('one network', msMax, fleet.isConnected)
    await trial.within('the lost are missing', 20_000, fleet.isWhole)
    trial.must(
      fleet.running.every(({ name }) => fleet.named(name, 'missing').length === lost.length),
      'a lost host is not missing'
    )
    await trial.countTogether('writes')
  })
}

/** Replaces each host in turn. A new host connects to the host that was started before it. */
function rollingUpdate({ leave, isRenamed }: { leave: boolean; isRenamed: boolean }): Scenario {
  return scenario(async (trial, fleet, size) => {
    let written = 0
    let previous = size
    const replaced = Math.min(size, activeMax)
    for (let i = 1; i <= replaced; i += 1) {
      fleet.node(`h${i}`).store.counter('calls').increment(1)
      written += 1
      await fleet.close(`h${i}`, leave)
      const name = isRenamed ? `new${i}` : `h${i}`
      const node = fleet.start(name, { machine: i, connect: uriOf(previous) })
      previous = i
      const hasJoined = await fleet.until(
        () => {
          const isWrong = node.store.coherent && node.store.counter('calls').value !== written
          trial.must(!isWrong, `${name} is coherent, and lacks writes`)
          return node.store.coherent
        },
        5_000,
        size > 100 ? 100 : 5
      ) < Infinity
      trial.must(hasJoined, `${name} does not become coherent`)
    }
    await trial.within('exactly the new members', 20_000, () => fleet.isWhole() && trial.isCoherent())
    const closed = isRenamed && !leave ? replaced : 0
    trial.must(fleet.running.every(({ node }) => node.members().length === size + closed), 'old members are on a list')
    trial.must(fleet.running.every(({ name }) => fleet.named(name, 'closed').length === closed), 'old members are not closed')
    await trial.countTogether('writes')
  })
}

export const scenarios = {
  'stays together when the only known host is killed': scenario(async (trial, fleet) => {
    fleet.crash('h1')
    await trial.within('all know', 1_000, () => fleet.isWhole() && fleet.running.every(({ node }) => !node.store.coherent))
    await trial.countTogether('writes')
    fleet.node('h2').remove('h1')
    await trial.within('coherent after remove', 1_000, trial.isCoherent)
  }),

  'stays together when half lose power': losePower(0.5, 60_000),

  'comes together when 80 % lose power': losePower(0.8, 180_000),

  'heals a long partition without the address in connect': scenario(async (trial, fleet, size) => {
    await fleet.close('h1', true)
    const side = new Set(fleet.chance.shuffled(fleet.running).slice(0, (size - 1) >> 1).map(({ name }) => name))
    fleet.cut((a, b) => side.has(a) !== side.has(b))
    await trial.within('nobody is coherent', 15_500, () => fleet.running.every(({ node }) => !node.store.coherent))
    await fleet.run(size > 3 ? 70_000 : 600_000)
    trial.must(fleet.running.every(({ node }) => !node.store.coherent), 'a host is coherent during the partition')
    fleet.cut()
    await trial.within('healed', 45_000, () => fleet.isWhole() && trial.isCoherent())
    await trial.countTogether('writes')
  }),

  'finds itself again when all hosts restart': scenario(async (trial, fleet, size) => {
    for (const { name } of fleet.running) fleet.crash(name)
    await fleet.run(1_000)
    for (let i = size; i >= 1; i -= 1) {
      fleet.start(`h${i}`, i === 1 ? {} : { connect: uriOf(1) })
      await fleet.run(3_000 / size)
    }
    await trial.within('whole again', 20_000, () => fleet.isWhole() && trial.isCoherent())
  }),

  'takes a host back when it restarts with its clock an hour behind': scenario(async (trial, fleet) => {
    await fleet.close('h2')
    await fleet.run(500)
    fleet.start('h2', { connect: uriOf(1), aheadMs: -3_600_000, machine: 999 })
    await trial.within('back', 2_000, fleet.isWhole)
    await fleet.run(20_000)
    trial.must(fleet.isWhole(), 'the host went missing')
    fleet.crash('h2')
    await trial.within('missing', 1_000, fleet.isWhole)
  }),

  'calls nobody missing while idle': scenario(async (trial, fleet, size) => {
    for (const { node } of fleet.running) node.on('member', ({ state }) => trial.must(state === 'there', `a member was ${state}`))
    await fleet.run(8_000)
    const { bytes } = fleet
    await fleet.run(20_000)
    const rate = Math.round((fleet.bytes - bytes) / 20 / size)
    trial.figures['idle bytes a second and host'] = rate
    // docs/reference/benchmarks.md has these figures.
    trial.must(size > 30 || rate <= (size > 8 ? 2_500 : 550), `${rate} idle bytes a second`)
    const links = fleet.running.map(({ node }) => node.peers().length)
    trial.figures['links a host'] = Math.round(links.reduce((sum, one) => sum + one) / size)
    trial.must(Math.min(...links) >= Math.min(8, size - 1), 'a host has too few links')
  }),

  'calls no running host missing while hosts come and go': scenario(async (trial, fleet, size) => {
    const watch = (name: string): unknown => fleet.node(name).on('member', ({ host, state }) => {
      trial.must(state !== 'missing' || fleet.host(host).state !== 'running', `${name} called ${host} missing`)
    })
    for (const { name } of fleet.running) watch(name)
    for (let i = 0; i < 10; i += 1) {
      const { name } = fleet.chance.pick(fleet.running.slice(1))
      if (i % 3 === 0) await fleet.close(name)
      else fleet.crash(name, i % 3 === 1 ? 'kill' : 'power')
      fleet.start(`new${i}`, { connect: uriOf(1) })
      watch(`new${i}`)
      await fleet.run(Math.min(3_000, 100_000 / size))
    }
    await trial.within('whole again', 16_000, fleet.isWhole)
  }),

  'ends a rolling update behind the name of a service': scenario(async (trial, fleet, size) => {
    for (let i = 1; i <= Math.min(size, activeMax); i += 1) {
      const node = fleet.start(`new${i}`, { connect: service })
      trial.must(await fleet.until(() => node.store.coherent, 10_000) < Infinity, `new${i} does not become coherent`)
      await fleet.close(`h${i}`)
    }
    await trial.within('exactly the new members', 30_000, () => fleet.isWhole() && trial.isCoherent())
  }, { connect: service }),

  'ends a rolling update with old names': rollingUpdate({ leave: false, isRenamed: false }),
  'ends a rolling update with old names and leave': rollingUpdate({ leave: true, isRenamed: false }),
  'ends a rolling update with new names': rollingUpdate({ leave: false, isRenamed: true }),
  'ends a rolling update with new names and leave': rollingUpdate({ leave: true, isRenamed: true })
} satisfies Record<string, Scenario>
