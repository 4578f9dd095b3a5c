/**
 * Models the documented promises: it lists all writes, and which hosts are certain to hold each.
 *
 * A write is certain at its author while that runs or has it in its journal. It is also certain at
 * a peer that acknowledged it, and at a host that imported it. Every certain write must be in the
 * final state. Other writes may be missing.
 */
/** A change as the event `change` tells it. */
export type Change = { cell: string; seq: number }

export type Write =
  & { id: number; host: string; at: number }
  & (
    | { kind: 'counter'; name: string; by: number }
    /** `over` is the write that was read just before; `value` is null if the register was cleared. */
    | { kind: 'register'; name: string; value: number | null; over: number | null }
    /** `change` is the change that came of it: its cell, and its place among those of its author. */
    | { kind: 'add'; name: string; element: string; change: Change }
    /** What of the element's adds the host had heard of since its start, or may have heard of before. */
    | { kind: 'delete'; name: string; element: string; seen: readonly number[]; perhaps: readonly number[] }
  )

type WithoutId<T> = T extends unknown ? Omit<T, 'id'> : never
/** Since when a host surely holds a write, and whether its journal has it. */
type Mark = { at: number; onDisk: boolean }

export class Model {
  readonly writes: Write[] = []
  private readonly marks = new Map<string, Map<number, Mark>>()
  private values = 0

  /** What to write to a register: no two writes are alike. */
  nextValue(): number {
    this.values += 1
    return this.values
  }

  write(write: WithoutId<Write>): Write {
    const one: Write = { ...write, id: this.writes.length + 1 }
    this.writes.push(one)
    this.confirm(write.host, [one.id], write.at, false)
    return one
  }

  /** All that a host surely holds. */
  heldBy(host: string): number[] {
    return [...this.of(host).keys()]
  }

  /** A host holds these from now on. */
  confirm(host: string, ids: readonly number[], at: number, onDisk: boolean): void {
    const marks = this.of(host)
    for (const id of ids) if (marks.get(id)?.onDisk !== true) marks.set(id, { at, onDisk })
  }

  /** A host lost its memory; of what its journal has that is left which was there at some moment. */
  lose(host: string, until: number): void {
    const marks = this.of(host)
    for (const [id, { at, onDisk }] of marks) if (!onDisk || at > until) marks.delete(id)
  }

  /** A host need not hold what it did of some names. */
  release(host: string, isReleased: (name: string) => boolean): void {
    const marks = this.of(host)
    for (const id of marks.keys()) if (isReleased(this.writes[id - 1]?.name ?? '')) marks.delete(id)
  }

  /** All that is surely somewhere. */
  sure(): Set<number> {
    return new Set([...this.marks.values()].flatMap((marks) => [...marks.keys()]))
  }

  private of(host: string): Map<number, Mark> {
    const marks = this.marks.get(host) ?? new Map<number, Mark>()
    this.marks.set(host, marks)
    return marks
  }
}
