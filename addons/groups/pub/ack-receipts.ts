/**
 * Keeps *receipts*: how far the pub has acknowledged this device's writes to each room.
 *
 * Each message changes one, so they stand beside the catalog, in a small record for each journal and
 * room. A receipt may lag, or be lost or damaged. It is never ahead, and has no secret.
 */
import { isObject } from '../../../lib/base/json.js'
import { isCount } from '../../../lib/base/limits.js'
import { AsyncQueue } from '../../common/async-queue.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { ignore } from '../../../lib/base/pull.js'
import type { Vector } from '../../rooms/port/port.js'
import type { GroupRow } from '../group-row.js'
import type { GroupsContext } from '../context.js'
import type { Device } from '../device.js'
import type { HeldJournal } from '../tabs/held-journal.js'

/** `isComplete` says that the journal had no further writes, so that a start need not look. No deletion relies on it. */
export type Receipt = { readonly sent: Vector; readonly isComplete: boolean }

/** Receipts to store, by their keys. Null removes one. */
type Changes = Map<string, Receipt | null>

const blank: Receipt = { sent: {}, isComplete: false }

export class AckReceipts {
  isRead = false
  #stored = new Map<string, Receipt>()
  readonly #queue = new AsyncQueue()

  constructor(private readonly context: GroupsContext, private readonly journal: HeldJournal) {}

  /** This journal's receipt for a room. */
  of(room: string): Receipt | undefined {
    return this.#stored.get(keyOf(this.journal.slot, room))
  }

  /** Whether the catalog, or any journal's receipt, confirms each of these writes. */
  confirm({ room, sent }: GroupRow, written: Vector): boolean {
    const { journals } = this.context.catalog.value
    const bounds = [sent, ...journals.map((_, slot) => (this.#stored.get(keyOf(slot, room)) ?? blank).sent)]
    return Object.entries(written).every(([author, seq]) => bounds.some((bound) => seq <= (bound[author] ?? 0)))
  }

  /** The keys of the receipts whose groups have moved, or were left. */
  get outdated(): string[] {
    const rooms = new Set(this.context.catalog.value.groups.map(({ room }) => room))
    return [...this.#stored.keys()].filter((key) => !rooms.has(roomIn(key)))
  }

  /** Reads the receipts of all journals. */
  read(): Promise<void> {
    return this.#queue.run(async () => {
      const texts = await this.context.device.readReceipts()
      this.#stored = new Map([...texts].map(([key, text]) => [key, parse(text)]))
      this.isRead = true
    })
  }

  /** Stores receipts by their rooms, and removes the outdated ones. */
  write(receipts: ReadonlyMap<string, Receipt>): Promise<void> {
    return this.#queue.run(async () => {
      const changes: Changes = new Map()
      for (const [room, receipt] of receipts) changes.set(keyOf(this.journal.slot, room), receipt)
      for (const key of this.outdated) changes.set(key, null)
      if (changes.size === 0 || this.journal.isClosed) return
      await this.#store(changes)
      // The journal's new holder reports a storage that fails.
      if (this.journal.isClosed) await this.#removeLate().catch(ignore)
    })
  }

  /** A tab that was frozen in a write may have stored its receipts after another tab's `erase`. */
  async #removeLate(): Promise<void> {
    await this.context.catalog.refresh()
    const { outdated } = this
    if (outdated.length > 0) await this.#store(new Map(outdated.map((key) => [key, null])))
  }

  async #store(changes: Changes): Promise<void> {
    const texts = new Map([...changes].map(([key, receipt]) => [key, receipt && JSON.stringify(receipt)]))
    await this.context.device.writeReceipts(texts)
    for (const [key, receipt] of changes) {
      if (receipt === null) this.#stored.delete(key)
      else this.#stored.set(key, receipt)
    }
  }
}

export async function eraseReceipts(device: Device): Promise<void> {
  const keys = [...(await device.readReceipts()).keys()]
  if (keys.length > 0) await device.writeReceipts(new Map(keys.map((key) => [key, null])))
}

function keyOf(slot: number, room: string): string {
  return `${slot} ${room}`
}

function roomIn(key: string): string {
  return key.slice(key.indexOf(' ') + 1)
}

function parse(text: string): Receipt {
  try {
    const { sent, isComplete } = parseJson(text) as Receipt
    return isObject(sent) && Object.values(sent).every(isCount) ? { sent, isComplete: isComplete === true } : blank
  } catch {
    return blank
  }
}
