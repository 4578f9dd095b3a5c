/**
 * A model of the hosts that a store expects, by "Expected peers" in docs/guide/store.md.
 *
 * Where the manual leaves a choice, a host is in `possibly` but not in `surely`. A wait must not
 * end without the first sort, and must not wait for any host outside the second.
 */
import type { End } from './line.js'

export class Expected {
  /** The hosts of `expect`. */
  readonly named: Set<string>
  /** The hosts that `expect` or a stream's `host` has made expected. */
  readonly #lasting: Set<string>
  /** The streams whose `id` has made their peer expected, in the order of their hellos. */
  #byId: End[] = []
  /** The hosts that have said that they leave, while another stream to them was open. */
  readonly #leaving = new Set<string>()
  /** How often each host has stopped being surely expected by `forget` or `leave`. */
  readonly #drops = new Map<string, number>()

  constructor(private readonly ends: readonly End[], named: readonly string[]) {
    this.named = new Set(named)
    this.#lasting = new Set(named)
  }

  get surely(): string[] {
    const greeted = this.ends.filter(({ peer }) => peer !== null)
    return this.#with(this.#byId.filter((end) => endsLast(end, greeted))).filter((host) => !this.#leaving.has(host))
  }

  get possibly(): string[] {
    return this.#with(this.#byId.filter((end) => endsLast(end, this.#byId)))
  }

  get drops(): number {
    return [...this.#drops.values()].reduce((sum, count) => sum + count, 0)
  }

  dropsOf(host: string): number {
    return this.#drops.get(host) ?? 0
  }

  expect(host: string): void {
    this.named.add(host)
    this.#keep(host)
  }

  forget(host: string): void {
    this.named.delete(host)
    this.#drop(host)
  }

  created({ label, far }: End): void {
    if (label === 'host' && far !== null) this.#keep(far.name)
  }

  greeted(end: End, host: string): void {
    if (end.label === 'host' || this.named.has(host)) this.#keep(host)
    if (end.label === 'id') this.#byId.push(end)
  }

  left(host: string): void {
    if (!this.ends.some(({ isOpen, peer }) => isOpen && peer === host)) return this.#drop(host)
    this.#leaving.add(host)
    this.#drops.set(host, this.dropsOf(host) + 1)
  }

  #keep(host: string): void {
    this.#lasting.add(host)
    this.#leaving.delete(host)
  }

  #drop(host: string): void {
    this.#lasting.delete(host)
    this.#leaving.delete(host)
    this.#byId = this.#byId.filter(({ peer }) => peer !== host)
    this.#drops.set(host, this.dropsOf(host) + 1)
  }

  #with(ends: readonly End[]): string[] {
    return [...new Set([...this.#lasting, ...ends.flatMap(({ peer }) => peer ?? [])])]
  }
}

/** Whether a stream is open, or has outlasted the others with its id. */
function endsLast(end: End, others: readonly End[]): boolean {
  return !others.some(({ id, endedAt }) => id === end.id && endedAt > end.endedAt)
}
