/**
 * The model of one room in a random history: writes to it, and says what a copy must and may show.
 *
 * Write k adds 4^k to a counter, so each write is one digit: 0 is lost, 1 is right, and more is counted twice.
 */
import type { Store } from '../../../../index.js'
import { hour, second } from '../world.js'
import type { Process } from '../world/process.js'
import type { Extra } from './script.js'

/** The digits that a counter holds exactly. */
const digitsMax = 24

/** A fleeting value has expired when a history is checked. */
export const fleetingMs = 5 * second

type Write = {
  host: string
  process: Process
  extra: Extra
  /** Whether the host has said that the write is on its disk. */
  isStored: boolean
  /** Whether the host has since dropped the room, lost power, or been restored. */
  isForsaken: boolean
  /** The writes that have removed this one's element or name. */
  removals: Write[]
}

/** What one copy of the room shows. */
export type View = { digits: number[]; items: string[]; title: unknown; authors: string[] }

export class Ledger {
  readonly #writes: Write[] = []

  /** In a signed room, a host can remove only what it has written. */
  constructor(private readonly isSigned: boolean) {}

  get hasFleeting(): boolean {
    return this.#writes.some(({ extra }) => extra === 'add fleeting')
  }

  /** Writes, and notes it. If the store throws, the write counts as one that may be lost. */
  write(store: Store, host: string, process: Process, extra: Extra): void {
    const k = this.#writes.length
    const write: Write = { host, process, extra, isStored: false, isForsaken: true, removals: [] }
    this.#writes.push(write)
    store.counter(counterOf(k)).increment(4 ** (k % digitsMax))
    if (extra === 'overwrite') store.register('title').write(k)
    if (extra === 'add element') store.set('elements').add(itemOf(k))
    if (extra === 'add name') store.register(itemOf(k)).write(k)
    if (extra === 'add lasting') store.register(itemOf(k)).write(k, { expire: store.now() + 24 * hour })
    if (extra === 'add fleeting') store.register(itemOf(k)).write(k, { expire: store.now() + fleetingMs })
    if (extra === 'remove') this.#removeOldest(store, write)
    write.isForsaken = false
  }

  /** Returns a function that notes that the latest write is on its host's disk. */
  receipt(): () => void {
    const write = this.#writes.at(-1)
    return () => void (write !== undefined && (write.isStored = true))
  }

  /** Notes that a host may have lost its writes so far. They survive only if a peer has them. */
  forsake(host: string): void {
    for (const write of this.#writes) if (write.host === host) write.isForsaken = true
  }

  view(store: Store): View {
    const digitOf = (k: number): number => Math.floor(store.counter(counterOf(k)).value / 4 ** (k % digitsMax)) % 4
    const authors = store.explain(counterOf(0)).flatMap(({ cells }) => cells.map(({ author }) => author))
    return {
      digits: this.#writes.map((_, k) => digitOf(k)),
      items: this.#writes.map((_, k) => itemOf(k)).filter((item) => shows(store, item)),
      title: store.register('title').value,
      authors: [...new Set(authors)].sort()
    }
  }

  /** The view of a room without any write. */
  get emptyView(): View {
    return { digits: this.#writes.map(() => 0), items: [], title: undefined, authors: [] }
  }

  /** Returns what is wrong with a copy that has converged with the hosts of `group`. */
  faultsOf({ digits, items }: View, group: ReadonlySet<string>): string[] {
    const isDue = ({ host, process, isStored, isForsaken }: Write): boolean => {
      return group.has(host) && !isForsaken && (isStored || process.isRunning)
    }
    return this.#writes.flatMap((write, k) => {
      const [digit = 0, isShown] = [digits[k], items.includes(itemOf(k))]
      const isKept = ['add element', 'add name', 'add lasting'].includes(write.extra) && write.removals.length === 0
      const what = `write ${k} of ${write.host}`
      if (digit > 1) return `${what} is counted ${digit} times`
      if (digit === 0 && isDue(write)) return `${what} is lost`
      if (!isShown && isKept && isDue(write)) return `the value of ${what} is lost`
      if (isShown && write.removals.some(isDue)) return `the value of ${what} was removed, and is back`
      if (isShown && write.extra === 'add fleeting') return `the value of ${what} has not expired`
      return []
    })
  }

  #removeOldest(store: Store, removal: Write): void {
    const k = this.#writes.findIndex(({ host }, i) => (!this.isSigned || host === removal.host) && shows(store, itemOf(i)))
    const write = this.#writes[k]
    if (write === undefined) return
    write.removals.push(removal)
    if (write.extra === 'add element') store.set('elements').delete(itemOf(k))
    else store.delete({ kind: 'register', name: itemOf(k) })
  }
}

function counterOf(k: number): string {
  return `count-${Math.floor(k / digitsMax)}`
}

function itemOf(k: number): string {
  return `item-${k}`
}

function shows(store: Store, item: string): boolean {
  return store.set('elements').has(item) || store.register(item).value !== undefined
}
