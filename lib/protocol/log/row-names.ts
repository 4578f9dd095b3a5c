/**
 * Recognises the registers in which a list keeps its rows (addons/records/format.ts).
 *
 * Lists of every version take any marker on a row's own register for the deletion of that row.
 */

/** The name of the row whose insert or edit a register holds; undefined for any other register. */
export function rowOf(name: string): string | undefined {
  return /^.*?\/[\da-f]{29}[1-9a-f](?=\.|$)/s.exec(name)?.[0]
}

/** A key that the edits of one `update` share, because they have one stamp; undefined unless the register is an edit. */
export function updateOf(name: string, stamp: number): string | undefined {
  const row = rowOf(name)
  return row === undefined || row === name ? undefined : `${stamp} ${row}`
}
