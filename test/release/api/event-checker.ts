/**
 * Checks the events that one life of a host receives: each once, in order, with gaps reported.
 *
 * `from` is the emitter's position when both hosts were first in sync. Later events must arrive or
 * be reported as a gap; for earlier ones, only the order is checked. A host that was never
 * disconnected since then must receive all later events.
 */
type Tale = { from: number | null; last: number; heard: number; isApart: boolean; link: unknown }
/** One start of a host that emits; numbers are counted from 1 at each start. */
export type Emitter = { host: string; id: string; emitted: number }

export class EventChecker {
  readonly faults: string[] = []
  private readonly tales = new Map<string, Tale>()
  private readonly gaps = new Map<string, number>()

  constructor(private readonly name: string) {}

  hear(id: string, n: number): void {
    const tale = this.of(id)
    if (n <= tale.last) this.faults.push(`${this.name} heard event ${n} of ${id} after ${tale.last}`)
    if (n > (tale.from ?? Infinity)) tale.heard += 1
    tale.last = n
  }

  gap(host: string, count: number): void {
    this.gaps.set(host, (this.gaps.get(host) ?? 0) + count)
  }

  /** Both are in step, over that link; or are not, if it is null. */
  meet({ id, emitted }: Emitter, link: unknown): void {
    const tale = this.of(id)
    if (tale.from !== null && link !== tale.link) tale.isApart = true
    if (link === null) return
    tale.from ??= emitted
    tale.link = link
  }

  /** How many events of an emitter that still runs, and is in step with this host, were neither heard nor told as a gap. */
  missing({ host, id, emitted }: Emitter): number {
    const { from, heard } = this.of(id)
    return from === null ? 0 : emitted - from - heard - (this.gaps.get(host) ?? 0)
  }

  check(emitter: Emitter): void {
    const missing = this.missing(emitter)
    const { from, heard, isApart } = this.of(emitter.id)
    if (from !== null && !isApart && heard < emitter.emitted - from)
      this.faults.push(
        `${this.name} heard ${heard} of the events ${
          from + 1
        }–${emitter.emitted} of ${emitter.id}, though both were in step all the time`
      )
    if (missing > 0)
      this.faults.push(
        `${this.name} heard ${heard} of the events ${
          (from ?? 0) + 1
        }–${emitter.emitted} of ${emitter.id}: ${missing} are lost silently`
      )
  }

  private of(id: string): Tale {
    const tale = this.tales.get(id) ?? { from: null, last: 0, heard: 0, isApart: false, link: null }
    this.tales.set(id, tale)
    return tale
  }
}
