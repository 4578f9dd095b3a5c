/**
 * Decides which rows one client is sent of one topic: first all of them, then only the changes.
 *
 * The server does not remember the names that a client has of a list. It remembers only their
 * number and the lowest one.
 */
import { lastMax, type Topic } from '../../protocol/wire/client-messages.js'
import type { KindView, Subscriber, Update } from './kind-view.js'

/** What a subscription needs of its client. */
export interface RowReader {
  canRead(kind: string, name: string): boolean
  /** The subscription has something to send. */
  markDue(subscription: Feed): void
}

/** What a client's connection needs of a subscription. */
export type Feed = Pick<Subscription, 'key' | 'isList' | 'take' | 'resend' | 'end'>

export class Subscription implements Subscriber {
  /** The changes to send, by round, and their number; null if the client must get all rows. */
  #updates: (readonly Update[])[] | null = null
  #count = 0
  #isDue = false
  /** For a list: the client has the `#size` readable names from `#from` on. */
  #from = ''
  #size = 0

  /** `key` is the topic as JSON. */
  constructor(readonly key: string, readonly topic: Topic, private readonly view: KindView, private readonly reader: RowReader) {
    ;(this.isList ? view.byPrefix : view.byName).join(topic[1], this)
    this.resend()
  }

  get isList(): boolean {
    return this.topic[2] > 0
  }

  update(updates: readonly Update[]): void {
    this.#count += updates.length
    // A slow client gets all rows instead, so that no changes pile up for it.
    if (this.#count > lastMax) this.#updates = null
    else if (updates.length > 0) this.#updates?.push(updates)
    this.#markDue()
  }

  /** Makes the next message carry all rows. */
  resend(): void {
    this.#updates = null
    this.#markDue()
  }

  end(): void {
    ;(this.isList ? this.view.byPrefix : this.view.byName).leave(this.topic[1], this)
  }

  /** Returns the rows to send as JSON, and whether they replace all earlier ones. */
  take(): { isWhole: boolean; rows: string[] } {
    const updates = this.#updates
    const [, name] = this.topic
    this.#updates = []
    this.#count = 0
    this.#isDue = false
    if (!this.isList) return { isWhole: updates === null, rows: this.#canRead(name) ? [this.view.row(name)] : [] }
    if (updates !== null) return { isWhole: false, rows: this.#changedRows(updates.flat()) }
    this.#size = 0
    return { isWhole: true, rows: this.#fill((other) => other < name || other.startsWith(name)) }
  }

  #markDue(): void {
    if (!this.#isDue) this.reader.markDue(this)
    this.#isDue = true
  }

  #changedRows(updates: readonly Update[]): string[] {
    const from = this.#from
    const names = new Set<string>()
    for (const { name, added } of updates) {
      if (name < from || !this.#canRead(name)) continue
      names.add(name)
      this.#size += added
    }
    const rows = Array.from(names, (name) => this.view.row(name))
    return rows.concat(this.#size > this.topic[2] ? this.#trim() : this.#fill((name) => name < from))
  }

  /** Returns the rows of earlier names, until the list is full. */
  #fill(isBefore: (name: string) => boolean): string[] {
    const [, prefix, last] = this.topic
    const rows: string[] = []
    if (this.#size === last) return rows
    for (const name of this.view.names.before(isBefore)) {
      if (!name.startsWith(prefix)) break
      if (!this.#canRead(name)) continue
      rows.push(this.view.row(name))
      this.#from = name
      this.#size += 1
      if (this.#size === last) return rows
    }
    this.#from = prefix
    return rows
  }

  /** Returns rows that remove the lowest names, until the list is no longer too long. */
  #trim(): string[] {
    const [, prefix, last] = this.topic
    const rows: string[] = []
    for (const name of this.view.names.from(this.#from)) {
      if (!name.startsWith(prefix)) break
      if (!this.#canRead(name)) continue
      this.#from = name
      if (this.#size === last) break
      rows.push(JSON.stringify([name, 0]))
      this.#size -= 1
    }
    return rows
  }

  #canRead(name: string): boolean {
    return this.reader.canRead(this.topic[0], name)
  }
}
