/**
 * Tells the index and the rankings which names of the log were touched: written, dropped, extended
 * or expired.
 *
 * The log reports a name in the middle of a write. So the feed collects names, and passes them on
 * after the turn, or earlier if a reader calls `flush`.
 */
import type { Time } from '../../../base/time.js'
import type { LogWatcher } from '../../../protocol/log/log.js'
import { isMarkerKind } from '../../../protocol/log/marker-names.js'
import type { Name } from '../../../protocol/log/names.js'
import type { Replica } from '../../../protocol/replica/replica.js'

/** The names that are collected at most. They are then still in the processor's cache. */
const touchedMax = 128

export interface NameReader {
  /** Takes a name that may have changed. It must not write, and must not call listeners of users. */
  nameChanged(name: Name): void
}

export class NameChangeFeed implements LogWatcher {
  /** Rises whenever a name is touched, as long as the feed has a reader. */
  version = 0
  /** Replaced, never modified, so that a reader can leave while the list is iterated. */
  #readers: readonly NameReader[] = []
  #touched: Name[] = []
  #isDue = false

  constructor(private readonly replica: Replica, private readonly time: Time) {}

  add(reader: NameReader): void {
    this.#readers = [...this.#readers, reader]
    this.replica.log.watcher = this
  }

  /** Without readers, a write costs nothing again. */
  remove(reader: NameReader): void {
    this.#readers = this.#readers.filter((one) => one !== reader)
    if (this.#readers.length > 0) return
    this.replica.log.watcher = null
    this.#touched = []
  }

  touch(name: Name): void {
    this.version += 1
    const { length } = this.#touched
    if (length > 0 && this.#touched[length - 1] === name) return
    if (length === touchedMax) this.flush()
    this.#touched.push(name)
    if (this.#isDue) return
    this.#isDue = true
    this.time.soon(this.#endTurn)
  }

  /** Brings all readers up to date. A marker is passed on as its deleted name. */
  flush(): void {
    const touched = this.#touched
    if (touched.length === 0) return
    this.#touched = []
    for (const one of touched) {
      const name = isMarkerKind(one.kind) ? one.twin : one
      if (name !== undefined) { for (const reader of this.#readers) reader.nameChanged(name) }
    }
  }

  readonly #endTurn = (): void => {
    this.#isDue = false
    this.flush()
  }
}
