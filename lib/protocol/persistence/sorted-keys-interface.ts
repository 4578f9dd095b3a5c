/**
 * Defines what an image needs of the index of records, to store its sorted keys and to give them back
 * (addons/journal/image/startup-shortcuts.ts). `RowIndex` in addons/records implements it.
 */
import type { RegisterWrite } from '../kinds/register.js'
import type { Identity } from '../signed/identity.js'

export type ScannedRegister = {
  name: string
  /** The register's value if it is live, has one writer, and was never deleted. Otherwise null. */
  sole: RegisterWrite | null
  /** The number of the cell that holds `sole`: its row in the table of cells. */
  cell?: number | undefined
}

export interface Sorter {
  readonly naming: {
    /** The characters of a name before its prefix. */
    readonly offset: number
    /** Whether a row needs another key, because the clock has moved. That can only be so for the last keys. */
    isOutdated(key: string): boolean
  }
  /** The rows of hidden identities are in no list. */
  readonly port: { readonly hidden: { has(identity: Identity): boolean } }
  readonly keys: {
    /** Gives a list without keys its keys, as sorted chunks, and the number of each key's cell. No chunk is empty. */
    load(list: string, chunks: string[][], cells: number[][]): void
  }
  /** The sort key of a register, if the index needs no more than that key. Otherwise null, or undefined if it is no part of a row. */
  bareKeyOf(register: ScannedRegister): string | null | undefined
  /** The list of a row. */
  prefixOf(name: string): string
}
