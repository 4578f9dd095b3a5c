/**
 * Copies all that an image needs of a host in one turn, so that the image can be encoded in many.
 *
 * It copies columns, and shares what never changes: bodies, texts, authors' ids and signatures.
 */
import type { Change } from '../../../lib/protocol/log/change.js'
import { CellBlock } from '../../../lib/protocol/log/cells.js'
import type { Expire } from '../../../lib/protocol/log/expire-time.js'
import { NameTexts } from '../../../lib/protocol/log/name-texts.js'
import { NameBlock, Names } from '../../../lib/protocol/log/names.js'
import { blockRows } from '../../../lib/protocol/log/row-allocator.js'
import { entriesOf, heldEntry } from '../../../lib/protocol/persistence/entries.js'
import type { JournalWriter } from '../../../lib/protocol/persistence/writer.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import type { Signing } from '../../../lib/protocol/signed/signing.js'
import type { SealField } from '../../../lib/protocol/wire/message.js'
import { FrozenBlock } from './bodies.js'
import type { Scope } from './encode-keys.js'
import type { KeyValue } from './pieces.js'

/** The seals that the journal stores. The columns are by row, and the number 0 means none. */
export type CopiedSeals = { numbers: Float64Array; places: Uint8Array; fields: Map<number, SealField | null> }

/** What the journal stores of the expiries in one block of names, as columns. */
export type CopiedExpiries = { rows: number[]; expires: Expire[]; areEnded: boolean[]; sinces: (number | null)[] }

export type StateCopy = {
  /** Read only the changes in `rows`, and the kinds, texts and twins of names. The copy has nothing else. */
  readonly names: Names
  /** The rows of the live cells, in order of arrival. The encoder overwrites them. */
  readonly rows: Int32Array
  /** The log's latest arrival. */
  readonly end: number
  readonly expiries: readonly CopiedExpiries[]
  /** Null unless the store is signed. */
  readonly seals: CopiedSeals | null
  /** The earlier contents of unconfirmed cells. */
  readonly earlier: readonly Change[]
  /** All entries that the other fields do not cover. */
  readonly entries: readonly KeyValue[]
  /** The prefixes that the app has scanned for records. */
  readonly scopes: readonly Scope[]
}

/** The fields of a block of cells that no image needs. */
const unreadFields: ReadonlySet<string> = new Set<keyof CellBlock>(['free', 'origins', 'nexts'])

/** Call it only when the journal is about to hold exactly the host's present state. */
export function copyState(replica: Replica, writer: JournalWriter, scopes: readonly Scope[]): StateCopy {
  const { log, own, signing } = replica
  const rows = rowsByArrival(replica)
  return {
    names: copyOfNames(log.names),
    rows,
    end: log.end,
    expiries: log.names.blocks.map(expiriesOf),
    seals: signing && sealsOf(signing, rows, log.names.cells.blocks.length * blockRows),
    earlier: replica.unconfirmed?.records.flatMap((writes) => [...writes.everyEarlier()]) ?? [],
    entries: [
      ...entriesOf(replica, false),
      ...writer.aside.entries,
      ...writer.scrubber.entries,
      ...writer.visits,
      heldEntry(own, Infinity, own.series.size)
    ],
    scopes: [...scopes]
  }
}

/** The further items of a cell's entry, as `SealJournal.itemsOf` returned them at the time of the state copy. */
export function sealItemsOf({ numbers, places }: CopiedSeals, { row }: Change): string[] {
  return numbers[row] === 0 ? [] : [`${numbers[row]}.${places[row]}`]
}

function rowsByArrival({ log }: Replica): Int32Array {
  const { cells } = log.names
  const rows = new Int32Array(log.size)
  let count = 0
  for (const block of log.arrivals.ranks()) {
    for (let i = 0; i < block.length; i += 1) {
      const row = block.rowAt(i)
      if (cells.rankIn(row, null) !== block.rankAt(i)) continue
      rows[count] = row
      count += 1
    }
  }
  return rows
}

function copyOfNames(names: Names): Names {
  const copy = new Names(names.key)
  for (const block of names.cells.blocks) copy.cells.blocks.push(copyOfCells(block))
  for (const { first, texts, group, groups, twins } of names.blocks) {
    copy.blocks.push(Object.assign(new NameBlock(first, 0), {
      texts: Object.assign(new NameTexts(), texts, { strings: texts.strings?.slice() ?? null }),
      group,
      groups: groups?.slice() ?? null,
      twins: twins?.slice() ?? null
    }))
  }
  return copy
}

/** Finds the columns automatically, so that a new one cannot be forgotten. */
function copyOfCells(block: CellBlock): CellBlock {
  const copy = new CellBlock(block.first, 0)
  for (const [field, value] of Object.entries(block) as [string, unknown][]) {
    // `instanceof` would miss a typed array of another realm, as under Jest.
    const isColumn = Array.isArray(value) || ArrayBuffer.isView(value)
    if (!unreadFields.has(field)) Reflect.set(copy, field, isColumn ? (value as unknown[]).slice() : value)
  }
  return Object.assign(copy, { frozen: block.frozen instanceof FrozenBlock ? block.frozen.shareWith(copy) : null })
}

function expiriesOf({ first, expiries }: NameBlock): CopiedExpiries {
  const columns: CopiedExpiries = { rows: [], expires: [], areEnded: [], sinces: [] }
  expiries?.forEach((expiry, i) => {
    if (expiry === null) return
    columns.rows.push(first + i)
    columns.expires.push(expiry.expire)
    columns.areEnded.push(expiry.ended !== false)
    columns.sinces.push(expiry.storedSince)
  })
  return columns
}

function sealsOf({ seals, identity }: Signing, rows: Int32Array, rowsMax: number): CopiedSeals {
  const copy: CopiedSeals = { numbers: new Float64Array(rowsMax), places: new Uint8Array(rowsMax), fields: new Map() }
  for (const row of rows) {
    const seal = seals.at({ row })
    if (seal === undefined) continue
    if (!copy.fields.has(seal.number)) {
      // The journal keeps no seals of the host's own identity.
      if (seal.author.id.startsWith(identity)) continue
      copy.fields.set(seal.number, seal.field)
    }
    copy.numbers[row] = seal.number
    copy.places[row] = seals.placeOf({ row })
  }
  return copy
}
