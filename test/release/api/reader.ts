/**
 * Reads a store's old and new changes slowly, and sums them. The final sums must equal the store's
 * counters.
 */
import { type Store, type Time } from '../../../index.js'

const pauseMs = 7

export class Reader {
  /** Of each counter what each author added and took away, as its newest change says. */
  private readonly counts = new Map<string, Map<string, number>>()

  constructor(store: Store, time: Time) {
    const read = store.changes({ old: true, live: true })
    const next = (): void => read(null, (end, change) => {
      if (end !== null && end !== false) return
      if (change?.kind === 'counter') {
        const authors = this.counts.get(change.name) ?? new Map<string, number>()
        const [plus, minus] = change.body as [number, number]
        this.counts.set(change.name, authors.set(change.author, plus - minus))
      }
      time.after(pauseMs, next)
    })
    next()
  }

  value(name: string): number {
    return [...this.counts.get(name)?.values() ?? []].reduce((sum, count) => sum + count, 0)
  }
}
