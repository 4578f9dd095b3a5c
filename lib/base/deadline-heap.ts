/**
 * Orders entries by deadline, in a binary heap. The deadline of an entry can be changed.
 */

/** An entry with a deadline. It can be in only one heap at a time. */
export type Due = {
  /** The deadline, in milliseconds since 1970. */
  at: number
  /** The index in the heap; -1 if the entry is not in a heap. */
  heapIndex: number
}

export class DeadlineHeap<D extends Due> {
  readonly #heap: D[] = []
  readonly #isBefore: (a: D, b: D) => boolean

  /** @param isBefore a custom order, for example to break ties between equal deadlines */
  constructor(isBefore: (a: D, b: D) => boolean = (a, b) => a.at < b.at) {
    this.#isBefore = isBefore
  }

  /** The entry that is due first; undefined if the heap is empty. */
  get first(): D | undefined {
    return this.#heap[0]
  }

  /** Returns the entries whose deadline is at or before a time, in no order. */
  dueAt(now: number): D[] {
    const due = this.#heap.slice(0, 1).filter(({ at }) => at <= now)
    for (const { heapIndex } of due) {
      for (const child of this.#heap.slice(2 * heapIndex + 1, 2 * heapIndex + 3)) if (child.at <= now) due.push(child)
    }
    return due
  }

  /** Sets the deadline of an entry, and adds the entry if it is not in the heap. */
  set(due: D, at: number): void {
    due.at = at
    if (due.heapIndex < 0) {
      due.heapIndex = this.#heap.length
      this.#heap.push(due)
    }
    this.#sift(due)
  }

  /** Removes an entry; does nothing if the entry is not in the heap. */
  remove(due: D): void {
    if (due.heapIndex < 0) return
    const last = this.#heap.pop() as D
    if (last !== due) {
      this.#put(last, due.heapIndex)
      this.#sift(last)
    }
    due.heapIndex = -1
  }

  #sift(due: D): void {
    let i = due.heapIndex
    for (let parent = (i - 1) >> 1; i > 0 && this.#isBefore(due, this.#heap[parent] as D); parent = (i - 1) >> 1) {
      this.#put(this.#heap[parent] as D, i)
      i = parent
    }
    for (;;) {
      let child = 2 * i + 1
      if (child + 1 < this.#heap.length && this.#isBefore(this.#heap[child + 1] as D, this.#heap[child] as D)) child += 1
      if (child >= this.#heap.length || !this.#isBefore(this.#heap[child] as D, due)) break
      this.#put(this.#heap[child] as D, i)
      i = child
    }
    this.#put(due, i)
  }

  #put(due: D, heapIndex: number): void {
    this.#heap[heapIndex] = due
    due.heapIndex = heapIndex
  }
}
