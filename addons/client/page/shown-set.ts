/**
 * Keeps the elements that a client shows for a set: the server's, with the unanswered writes on top.
 * A new write is applied by itself, and the array of all elements is built only when it is needed.
 */
import type { Row } from '../messages.js'
import type { Pending, Write } from './pending-writes.js'

export class ShownSet {
  /** Rises when the elements change. */
  version = 0
  private server = new Set<string>()
  /** The server's elements that writes have removed, and the elements that writes have added after the server's. */
  private removed = new Set<string>()
  private added = new Set<string>()
  /** The list of the last `update`, and how many of its writes are applied; null after rows of the server. */
  private writes: readonly Pending[] | null = null
  private applied = 0
  /** Whether `array` may differ from the elements. */
  private isStale = false

  constructor(private array: string[]) {}

  get size(): number {
    return this.server.size - this.removed.size + this.added.size
  }

  has(element: string): boolean {
    return this.added.has(element) || (this.server.has(element) && !this.removed.has(element))
  }

  /** Returns the same array until the elements change. */
  toArray(): string[] {
    if (this.isStale) this.rebuild()
    return this.array
  }

  /** Takes rows of the server, which list all elements or the changed ones. Call `update` before the next read. */
  receive(rows: readonly Row[], isWhole: boolean): void {
    this.toArray()
    this.writes = null
    if (isWhole) this.server.clear()
    for (const [, , added, removed] of rows) {
      if (removed === undefined) this.server.clear()
      for (const element of removed ?? []) this.server.delete(element)
      if (Array.isArray(added)) { for (const element of added) this.server.add(element as string) }
    }
  }

  /** Takes the list of `PendingWriteIndex.inOrder`. */
  update(writes: readonly Pending[]): void {
    const before = writes === this.writes ? null : this.toArray()
    if (before !== null) [this.writes, this.applied, this.removed, this.added] = [writes, 0, new Set(), new Set()]
    const { version } = this
    for (; this.applied < writes.length; this.applied += 1) this.apply(writes[this.applied]?.write as Write)
    if (before !== null) this.version = version + (this.rebuild() === before ? 0 : 1)
  }

  private apply(write: Write): void {
    const { size } = this
    const { element } = write as { element: string }
    if (write.action === 'delete') [this.removed, this.added] = [new Set(this.server), new Set()]
    else if (this.has(element) === (write.action === 'add')) return
    else if (write.action === 'add') this.added.add(element)
    else if (!this.added.delete(element)) this.removed.add(element)
    if (this.size === size) return
    this.version += 1
    this.isStale = true
  }

  private rebuild(): string[] {
    const { array, server, removed, added } = this
    const kept = removed.size === 0 ? [...server] : [...server].filter((element) => !removed.has(element))
    const fresh = kept.concat([...added])
    this.isStale = false
    return fresh.length === array.length && fresh.every((element, i) => element === array[i]) ? array : this.array = fresh
  }
}
