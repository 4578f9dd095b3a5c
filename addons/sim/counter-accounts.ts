/**
 * Records what each simulated host added to counters, and finds counters with a wrong value.
 */
import type { SimHost } from './host.js'
import type { Network } from './network.js'

/** The total of increments and the total of decrements. */
type Sum = readonly [plus: number, minus: number]

/** The totals of one life of a host, by counter name. `author` is null until the first write. */
type Account = { author: string | null; counted: Map<string, Sum> }

export class CounterAccounts {
  /** The account of each host's current life. */
  private readonly present = new Map<SimHost, Account>()
  /** The accounts of all lives, by author. */
  private readonly authors = new Map<string, Account>()

  constructor(private readonly network: Network) {
    network.watch({
      change: (host, { author }, from) => {
        if (from !== null || this.authors.has(author)) return
        const account = this.of(host)
        account.author = author
        this.authors.set(author, account)
      },
      start: (host) => {
        this.present.delete(host)
      }
    })
  }

  /** Records an increment or a decrement that `host` made. */
  add(host: SimHost, name: string, [up, down]: Sum): void {
    const { counted } = this.of(host)
    const [plus, minus] = counted.get(name) ?? [0, 0]
    counted.set(name, [plus + up, minus + down])
  }

  /**
   * Returns the number of wrong counters, added up over all running hosts.
   *
   * A counter must include all writes of running lives. It may lack writes of ended lives.
   */
  miscounted(): number {
    const { running } = this.network
    const names = new Set([...this.authors.values()].flatMap(({ counted }) => [...counted.keys()]))
    const lasting = new Set(running.map((host) => this.of(host)))
    let wrong = 0
    for (const host of running) for (const name of names) if (!this.holds(host, name, lasting)) wrong += 1
    return wrong
  }

  private holds({ store }: SimHost, name: string, lasting: ReadonlySet<Account>): boolean {
    const counter = store.explain(name).find(({ kind }) => kind === 'counter')
    const held = new Map(counter?.cells.map(({ author, body }) => [author, body as Sum]))
    let sum = 0
    for (const [author, [plus, minus]] of held) {
      const [up, down] = this.authors.get(author)?.counted.get(name) ?? [0, 0]
      if (plus > up || minus > down) return false
      sum += plus - minus
    }
    for (const { author, counted } of lasting) {
      const all = counted.get(name)
      if (all === undefined) continue
      const [plus, minus] = held.get(author ?? '') ?? [0, 0]
      if (plus !== all[0] || minus !== all[1]) return false
    }
    return store.counter(name).value === sum
  }

  private of(host: SimHost): Account {
    const known = this.present.get(host)
    if (known !== undefined) return known
    const account: Account = { author: null, counted: new Map() }
    this.present.set(host, account)
    return account
  }
}
