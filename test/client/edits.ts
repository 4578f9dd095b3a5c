/**
 * Adds writes to sets, deletions and expiries to a random history (history.ts).
 *
 * A *probe* shows a repeat: as soon as a server shows its effect, that server undoes it. A *script*
 * shows the order: one page writes three names at random, and a model follows.
 */
import type { Client, Write } from '../../lib/entries/client.js'
import type { Store } from '../../lib/host/store/store.js'
import type { Server, World } from './world.js'

/** `mayBeLost`: the page was told that a write is unsure, or lost it with its memory. */
export type Tracked = { mayBeLost: boolean }

type Probe = Tracked & { name: string; kind: 'counter' | 'register' | 'set'; wasSeen: boolean; isUndone: boolean }

type Script = Tracked & { name: string; counter: number; register: number | undefined; set: Set<string> }

/** The set that all pages watch, and that probes add to. */
export const sharedSet = 'tags'

const dayMs = 86_400_000
const undoAmount = 1_000

export class Edits {
  readonly #probes: Probe[] = []
  readonly #scripts: Script[] = []
  readonly #current = new Map<Client, Script>()

  constructor(private readonly world: World) {}

  /** Makes one write. */
  write(client: Client): Tracked {
    return this.world.chance.odds(0.3) ? this.#probe(client) : this.#continue(client)
  }

  /** Starts new names for a page, because other pages may now send its writes, in any order. */
  endScript(client: Client): void {
    this.#current.delete(client)
  }

  /** Returns the probe or script of a write. */
  find(write: Write): Tracked[] {
    const name = write.kind === 'set' && write.name === sharedSet ? write.element : write.name
    return [...this.#probes, ...this.#scripts].filter((one) => one.name === name)
  }

  /** Undoes the probes that have arrived. */
  undo(): void {
    for (const { node: { store } } of this.#running) {
      for (const probe of this.#probes.filter((one) => !one.wasSeen && hasArrived(store, one))) {
        probe.wasSeen = true
        if (probe.kind === 'counter') store.counter(probe.name).increment(undoAmount)
        else if (probe.kind === 'register') store.register(probe.name).write(undoAmount)
        else store.set(sharedSet).delete(probe.name)
        store.replica.writer?.flush((error) => {
          probe.isUndone = error === null
        })
      }
    }
  }

  /** Returns the faults in a store, once all is calm. */
  faultsIn(store: Store, mayLoseAny: boolean): string[] {
    const faults: string[] = []
    for (const probe of this.#probes) {
      const { kind, name } = probe
      const isUndone = kind === 'set' ? !store.set(sharedSet).has(name) : Number(store[kind](name).value) >= undoAmount
      if (probe.isUndone && !isUndone) faults.push(`the ${kind} ${name} was written twice`)
      if (!probe.wasSeen && !probe.mayBeLost && !mayLoseAny && !hasArrived(store, probe)) faults.push(`${name} was lost`)
    }
    // Another server may lack an earlier write when it removes or deletes.
    if (mayLoseAny || this.world.servers.length > 1) return faults
    for (const { name, counter, register, set } of this.#scripts.filter(({ mayBeLost }) => !mayBeLost)) {
      const held = JSON.stringify([store.counter(name).value, store.register(name).value, store.set(name).values().sort()])
      const expected = JSON.stringify([counter, register, [...set].sort()])
      if (held !== expected) faults.push(`${name} is ${held}, not ${expected}`)
    }
    return faults
  }

  get #running(): Server[] {
    return this.world.servers.filter(({ isUp }) => isUp)
  }

  #probe(client: Client): Probe {
    const name = `probe/${this.#probes.length}`
    // Another server may lack the counter when its deletion arrives.
    const hasCounter = this.world.servers.length === 1
    const kind = this.world.chance.pick(hasCounter ? ['counter', 'register', 'set'] as const : ['register', 'set'] as const)
    if (kind === 'counter') client.counter(name).increment()
    if (kind === 'set') client.set(sharedSet).add(name)
    else client.delete({ kind, name })
    const probe = { name, kind, mayBeLost: false, wasSeen: false, isUndone: false }
    this.#probes.push(probe)
    return probe
  }

  #continue(client: Client): Script {
    const { chance } = this.world
    const script = this.#current.get(client) ??
      { name: `script/${this.#scripts.length}`, counter: 0, register: undefined, set: new Set<string>(), mayBeLost: false }
    if (!this.#current.has(client)) this.#scripts.push(script)
    this.#current.set(client, script)
    const { name, set } = script
    const [element, amount] = [chance.pick(['a', 'b']), chance.whole(1, 99)]
    const options = { expire: chance.odds(0.3) ? this.world.date() + 100 * dayMs : undefined }
    const kind = chance.pick(['counter', 'register', 'set', 'set'] as const)
    const isDeletion = chance.odds(0.3)
    if (kind === 'counter') script.counter = isDeletion ? 0 : script.counter + amount
    if (kind === 'register') script.register = isDeletion ? undefined : amount
    if (kind === 'set' && isDeletion) set.clear()
    if (isDeletion) client.delete({ kind, name })
    else if (kind === 'counter') client.counter(name).increment(amount, options)
    else if (kind === 'register') client.register(name).write(amount, options)
    else if (set.delete(element)) client.set(name).delete(element)
    else {
      set.add(element)
      client.set(name).add(element, options)
    }
    return script
  }
}

function hasArrived(store: Store, { kind, name }: Probe): boolean {
  return kind === 'set' ? store.set(sharedSet).has(name) : store.replica.log.names.find(kind, name)?.markers !== undefined
}
