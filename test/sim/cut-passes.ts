/**
 * Plays histories in which a line is cut directly after the claim of a full pass, and checks what was
 * claimed. Audits are off, because they would hide faults.
 *
 * 1. The reader has each claimed change, or a later one of the same value.
 * 2. It has each value that has changed hands.
 * 3. In the end, all hosts agree.
 *
 * The relay has a journal in two of three histories. During a pass, one writer is restored from a backup, and forks.
 */
import { expiringRegister } from '../../addons/entries/kinds.js'
import { Network, type SimHost, type SimLink } from '../../addons/entries/sim.js'
import { agreement } from './checks/all.js'
import { cellsOf, replicaOf } from '../../addons/sim/checks/check.js'
import type { Shelf } from '../../addons/sim/journal.js'
import { HandOvers, stepMs } from './hand-overs.js'

export type CutPasses = { faults: string[]; claims: number; forksInPasses: number }

class History {
  readonly result: CutPasses = { faults: [], claims: 0, forksInPasses: 0 }
  readonly #network: Network
  readonly #relay: SimHost
  readonly #load: HandOvers
  /** For each name and part, the changes that the relay has stored, in order. */
  readonly #stored = new Map<string, { author: string; seq: number }[]>()

  constructor(seed: number) {
    const limits = { roundMs: 100, batchBytes: seed % 2 === 0 ? 1 : 1_000 }
    const hosts = { audit: false, kinds: [expiringRegister], limits }
    const network = this.#network = new Network({ seed, hosts, links: { latencyMs: stepMs } })
    this.#relay = network.add('relay', { journal: seed % 3 === 0 ? undefined : { writeMs: 1 } })
    for (const name of ['ann', 'carl']) network.link(network.add(name).name, 'relay')
    network.add('bob')
    this.#relay.store.on('change', ({ author, seq, name, part }) => {
      this.#stored.set(`${name} ${part}`, [...this.#stored.get(`${name} ${part}`) ?? [], { author, seq }])
    })
    this.#load = new HandOvers(network.chance, () => ['ann', 'carl'].map((name) => network.host(name).store), [
      'replaced',
      'left',
      'lock'
    ])
    network.link(network.add('dora', { journal: {} }).name, 'relay')
    this.#count(network.host('dora'))
    network.run(500)
  }

  play(): void {
    const network = this.#network
    const dora = network.host('dora')
    const backup = (dora.shelf as Shelf).copy()
    const line = network.link('relay', 'bob', { bytesPerMs: network.chance.pick([20, 30, 45]), windowBytes: 500 })
    network.watch({
      chunk: (_link, to, bytes) => {
        if (to.name === 'bob' && Buffer.from(bytes).includes('"y":"these"')) network.clock.soon(() => this.#afterClaim(line))
      }
    })
    for (let step = 0; step < 600; step += 1) {
      this.#load.step()
      this.#relay.store.counter('steps').increment()
      if (step % 20 === 0) this.#count(dora)
      if (step > 200 && dora.lives === 1 && this.#isInPass) this.#restore(dora, backup)
      network.run(stepMs)
    }
    network.run(10_000)
    this.result.faults.push(...agreement(network).faults())
  }

  /** Without a cut, the next pass continues where this one has ended. */
  #afterClaim(line: SimLink): void {
    if (this.#network.chance.odds(0.5)) line.cut()
    this.#checkClaim()
    line.heal()
  }

  /** Dora starts from a backup, and writes before she hears of the writes that it lacks. */
  #restore(dora: SimHost, backup: ReadonlyMap<string, string>): void {
    const network = this.#network
    const [link] = network.part(['dora'], ['relay'])
    network.crash('dora')
    dora.shelf?.putBack(backup, true)
    dora.start()
    for (let i = 0; i < 5; i += 1) this.#count(dora)
    dora.store.on('life', () => {
      if (this.#isInPass) this.result.forksInPasses += 1
    })
    link?.heal()
  }

  #count({ store }: SimHost): void {
    store.counter(`dora ${this.#network.chance.whole(1, 5)}`).increment()
  }

  get #isInPass(): boolean {
    return this.#network.between('bob')[0]?.sessions?.[0].sender.backlog['pass'] != null
  }

  #checkClaim(): void {
    const { store } = this.#network.host('bob')
    const faults = this.#load.missingIn(store).map((name) => `"${name}" is missing`)
    const { log } = replicaOf(store)
    const held = new Set([...cellsOf(store).values()].map(({ author, seq }) => `${author} ${seq}`))
    for (const [place, changes] of this.#stored) {
      const claimed = changes.findLastIndex(({ author, seq }) => seq <= (log.author(author)?.held.have ?? 0))
      if (claimed >= 0 && !changes.slice(claimed).some(({ author, seq }) => held.has(`${author} ${seq}`)))
        faults.push(`a change of "${place}" is claimed, but neither it nor a later one was sent`)
    }
    this.result.faults.push(...faults.map((fault) => `at ${this.#network.clock.now()} ms: ${fault}`))
    this.result.claims += 1
  }
}

export function cutPasses(seed: number): CutPasses {
  const history = new History(seed)
  history.play()
  return history.result
}
