/**
 * Implements `changes` of a list, a view or a window. It notes only which rows were touched, and reads each
 * when the reader asks for it. So a slow reader skips versions, and never gets a row that has gone since.
 */
import { turnOf } from '../../lib/base/turns.js'
import type { Row } from './row-reader.js'
import { noKey, type Wanted } from './row-selection.js'
import type { LiveRows, Source } from './rows.js'

/** A row that has come, changed or gone. */
export type ChangedRow<Fields> = {
  readonly id: string
  /** The row as it is now; undefined if it has gone. */
  readonly row: Row<Fields> | undefined
  /** The row that this iterator gave last for the ID; undefined if the row has come. */
  readonly previous: Row<Fields> | undefined
}

/** A reader that awaits nothing else would hold up the event loop. */
const rowsPerTurn = 200

/** @internal */
export class RowFeed<Fields> {
  /** The rows as the reader knows them. */
  readonly #told = new Map<string, Row<Fields>>()
  /** The IDs of the rows that may differ from those. */
  readonly #due = new Set<string>()
  /** Whether any row may: at first, in a window, and after more touches than the list and the reader have rows. */
  #isAllDue = true
  #window: Map<string, Row<Fields>> | null = null
  #compared = 0

  constructor(
    private readonly rows: LiveRows<Fields>,
    private readonly source: Source<Fields>,
    private readonly wanted: Wanted
  ) {}

  /** Calls `wake` whenever `take` may have more. Returns a function that ends this. */
  listen(wake: () => void): () => void {
    const { source: { list }, wanted, wanted: { selection, size } } = this
    const stop = selection.watchTouches((key) => {
      const isOverfull = this.#due.size > list.keys.size + this.#told.size
      if (isOverfull) this.#due.clear()
      this.#isAllDue ||= isOverfull || size !== null
      if (!this.#isAllDue && key !== noKey) this.#due.add(list.idAt(key))
      wake()
    })
    wake()
    return () => {
      // A store may close in the turn of a peer's change.
      selection.finder.catchUp(wanted)
      stop()
    }
  }

  /** Yields the rows that differ from what the reader knows, until none does. */
  async *take(): AsyncGenerator<ChangedRow<Fields>, void, undefined> {
    const { source: { list }, wanted, wanted: { selection: { finder } } } = this
    for (const ids = this.#due.values();;) {
      this.#compared += 1
      if (this.#compared % rowsPerTurn === 0) await turnOf(list.port.time)
      while (!finder.catchUp(wanted) || !finder.hasFound(wanted)) await finder.ready(wanted)
      if (this.#isAllDue) this.#addAll()
      const { value: id } = ids.next()
      if (id === undefined) return
      this.#due.delete(id)
      const [row, previous] = [this.#read(id), this.#told.get(id)]
      if (row === previous) continue
      if (row === undefined) this.#told.delete(id)
      else this.#told.set(id, row)
      yield { id, row, previous }
    }
  }

  #addAll(): void {
    const { source: { list }, wanted: { selection, size } } = this
    if (size !== null) this.#window = new Map(this.rows.valueSoFar.map((row) => [row.id, row]))
    const ids = this.#window?.keys() ?? Array.from(selection.keys.fromLast(), (key) => list.idAt(key)).reverse()
    for (const id of [...this.#told.keys(), ...ids]) this.#due.add(id)
    this.#isAllDue = false
  }

  #read(id: string): Row<Fields> | undefined {
    if (this.#window !== null) return this.#window.get(id)
    const { source: { list, reader }, wanted: { selection } } = this
    const stored = list.find(id)
    return stored?.key !== undefined && selection.keys.has(stored.key) ? reader.read(stored) : undefined
  }
}
