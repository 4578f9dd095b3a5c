/**
 * Defines what all subscriptions of a client have in common, and implements that to a single name.
 */
import type { Visitor } from '../../../lib/host/store/query/ranking-cache.js'
import type { KindView, Subscriber } from './kind-view.js'

/** What a subscription needs of its client. */
export interface RowReader {
  /** Whether the client may read some names that begin with `_server/`. */
  readonly isServer: boolean
  /** Clients of one address are one visitor. A client without an address is a visitor of its own. */
  readonly visitor: Visitor
  canRead(kind: string, name: string): boolean
  /** The subscription has something to send. */
  markDue(subscription: Feed): void
  /** Tells the client that the server cannot serve a subscription. */
  refuse(subscription: Feed, code: string): void
}

/** Rows as JSON, and whether they replace all earlier ones. */
export type Taken = { isWhole: boolean; rows: string[] }

/** What a client's connection needs of a subscription. */
export interface Feed {
  /** The topic as JSON. */
  readonly key: string
  readonly isList: boolean
  /** Returns the rows to send; null if they are not known yet. */
  take(): Taken | null
  /** Makes the next message carry all rows. */
  resend(): void
  end(): void
}

export class NameSubscription implements Feed, Subscriber {
  readonly isList = false
  #isWhole = true

  constructor(
    readonly key: string,
    private readonly name: string,
    private readonly view: KindView,
    private readonly reader: RowReader
  ) {
    view.byName.join(name, this)
    this.resend()
  }

  update(): void {
    this.reader.markDue(this)
  }

  resend(): void {
    this.#isWhole = true
    this.update()
  }

  end(): void {
    this.view.byName.leave(this.name, this)
  }

  take(): Taken {
    const { name, view } = this
    const isWhole = this.#isWhole
    this.#isWhole = false
    return { isWhole, rows: this.reader.canRead(view.kind, name) ? [view.row(name)] : [] }
  }
}
