/**
 * Splits lines of CSV or TSV into cells.
 *
 * A quoted CSV cell may contain delimiters, doubled quotes and line ends (RFC 4180). A quote inside
 * an unquoted cell is text. A TSV row is always one line. Spreadsheets that export with tabs write
 * CSV with a tab as the delimiter.
 */
export class CsvRows {
  private cells: string[] = []
  private cell = ''
  private isOpen = false

  constructor(private readonly delimiter: string, private readonly isTsv = false) {}

  /** Returns the row that ends with this line, or null if a quoted cell continues. */
  take(line: string): string[] | null {
    if (this.isTsv) return line.split(this.delimiter).map(unquoted)
    let at = 0
    if (this.isOpen) this.cell += '\n'
    else at = this.startCell(line, 0)
    for (;;) {
      if (this.isOpen) {
        const quote = line.indexOf('"', at)
        this.cell += line.slice(at, quote < 0 ? undefined : quote)
        if (quote < 0) return null
        const isDoubled = line[quote + 1] === '"'
        if (isDoubled) this.cell += '"'
        this.isOpen = isDoubled
        at = quote + (isDoubled ? 2 : 1)
        continue
      }
      const end = line.indexOf(this.delimiter, at)
      this.cells.push(this.cell + line.slice(at, end < 0 ? undefined : end))
      this.cell = ''
      if (end < 0) return this.row()
      at = this.startCell(line, end + 1)
    }
  }

  /** Starts a cell, and returns the index of its text. Spaces may precede an opening quote. */
  private startCell(line: string, at: number): number {
    let quote = at
    while (line[quote] === ' ') quote += 1
    this.isOpen = line[quote] === '"'
    return this.isOpen ? quote + 1 : at
  }

  private row(): string[] {
    const { cells } = this
    this.cells = []
    return cells
  }
}

/** The usual delimiters that a line has outside of quotes. */
export function delimitersIn(line: string): string[] {
  const bare = line.replace(/"[^"]*"/g, '')
  return [',', ';', '\t', '|'].filter((delimiter) => bare.includes(delimiter))
}

export function unquoted(cell: string): string {
  return cell.length > 1 && cell.startsWith('"') && cell.endsWith('"') ? cell.slice(1, -1).replaceAll('""', '"') : cell
}
