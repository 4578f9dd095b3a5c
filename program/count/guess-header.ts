/**
 * Guesses whether the first row of a table is a header, for a `--by` that is a column number.
 */
type Row = readonly string[]

/** A number, an amount, a date, a time or an IPv4 address. */
const figure = /^\s*[-+(]?\p{Sc}?\s*\.?\d/u

/** What tables have in place of a missing figure. */
const gap = /^\s*(-*|\?|n\/?a|nan|nil|none|null|unknown|\\N)\s*$/i

/** Whether a row could be a header: its cells are different words. */
export function mayBeHeader(row: Row): boolean {
  const names = row.map((cell) => cell.trim()).filter((cell) => cell !== '')
  return !names.some((name) => figure.test(name)) && new Set(names).size === names.length
}

/**
 * Whether the rows below show that a row is a header: one of its words stands above figures only,
 * and none comes again in its column. A repeat of the whole row says nothing.
 */
export function isHeaderOf(row: Row, rows: readonly Row[]): boolean {
  const below = rows.filter((other) => row.some((name, i) => other[i] !== name))
  const columns = row.flatMap((name, i) => (
    name.trim() === '' ? [] : [{ name, cells: below.map((other) => other[i] ?? '').filter((cell) => cell.trim() !== '') }]
  ))
  return columns.some(({ name, cells }) => !gap.test(name) && cells.length > 0 && cells.every((cell) => figure.test(cell))) &&
    !columns.some(({ name, cells }) => cells.includes(name))
}

/** Whether a row is a title or a remark: the first full row below it is a header. */
export function isTitleOf(row: Row, rows: readonly Row[]): boolean {
  const sizeOf = (cells: Row): number => cells.filter((cell) => cell.trim() !== '').length
  const most = Math.max(...rows.map(sizeOf))
  const at = rows.findIndex((other) => sizeOf(other) === most)
  const header = rows[at]
  return header !== undefined && sizeOf(row) <= most / 2 && mayBeHeader(header) && isHeaderOf(header, rows.slice(at + 1))
}
