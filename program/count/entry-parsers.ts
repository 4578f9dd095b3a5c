/**
 * Parses text into entries, each with its counter and size. An entry is a line, or a table row.
 */
import { lineBytesMax, titleRowsMax } from '../common/limits.js'
import { exits, Failure } from '../common/exit-codes.js'
import { cut, plain } from '../common/text.js'
import { SplitLineJoiner } from './container-logs.js'
import { decode, wholeCharacters } from './decode.js'
import { columnAt, fieldOf, isColumnNumber, isTruncated } from './extract-field.js'
import { isHeaderOf, isTitleOf, mayBeHeader } from './guess-header.js'
import { LineSplitter, type Line } from './line-splitter.js'
import { CounterNames } from './counter-names.js'
import { InputNotes } from './input-notes.js'
import { delimitersOf, CsvRows, type Delimiter } from './csv-rows.js'
import { directiveFields, valuesOf } from './w3c.js'

export type LogEntry = {
  bytes: number
  /** The counter. Null for headers, titles, empty lines and early parts of a split line. */
  name: string | null
  /** Whether this is the last entry, and it is visibly incomplete. */
  isTruncated?: boolean
}

/** `auto` detects the format of each line. `text` splits columns at white space. */
export type Format = 'auto' | 'text' | 'csv' | 'tsv'

/** The prefix of the counter names, the field to count by, and the format of the input. */
export type Plan = { prefix: string; by: string | null; format: Format; notes: InputNotes }

export interface EntryParser {
  /** Yields the entries that end in this chunk. */
  take(chunk: Buffer): Generator<LogEntry>
  /** Yields the last entry if it has no line end. */
  end(): Generator<LogEntry>
  /** The column from the last `#Fields:` line, from 1. 0 if the field is missing. Else null. */
  readonly column: number | null
  /** How many of the last bytes a later parser needs as `reread`. */
  readonly rereadBytes: number
}

/** The state that a parser needs to start in the middle of a file. */
type Resume = {
  /** The beginning of the file, which has the header of a table. */
  head: Buffer
  column: number | null
  /** The text just before the start, if it has parts of an unfinished line. */
  reread: Buffer
}

export function parserOf(plan: Plan, resume: Resume | null = null): EntryParser {
  const { by, format } = plan
  return by !== null && (format === 'csv' || format === 'tsv') ? new TableParser(plan, by, resume) : new LineParser(plan, resume)
}

const carriageReturns = 'has carriage returns, which do not end a line here; convert them with `tr "\\r" "\\n"`.'

const shifted = 'so another column may be counted for them.'

class LineParser implements EntryParser {
  private readonly lines = new LineSplitter(lineBytesMax)
  private readonly names: CounterNames
  private readonly joiner = new SplitLineJoiner()
  column: number | null
  /** How many fields the last `#Fields:` line has. Unknown in the middle of a file. */
  private width = Infinity

  constructor(private readonly plan: Plan, resume: Resume | null) {
    this.names = new CounterNames(plan.prefix)
    this.column = resume?.column ?? null
    if (resume !== null) {
      for (const line of new LineSplitter(lineBytesMax).take(resume.reread)) this.joiner.take(line)
    }
  }

  get rereadBytes(): number {
    return this.joiner.rereadBytes
  }

  *take(chunk: Buffer): Generator<LogEntry> {
    for (const line of this.lines.take(chunk)) yield this.entry(line)
  }

  *end(): Generator<LogEntry> {
    const { by, notes } = this.plan
    for (const line of this.lines.end()) {
      if (line.text.includes('\r')) notes.once('returns', `the last line ${carriageReturns}`, textOf(line, notes))
      // A truncated line is expected to be malformed, so its notes are dropped.
      if (by !== null && isTruncated(textOf(line, notes)))
        yield { ...this.entry(line, new InputNotes(() => {})), isTruncated: true }
      else yield this.entry(line)
    }
    if (this.joiner.hasUnfinished) {
      notes.once('unfinished', 'a container wrote a line whose last part is missing; the line counts when that part is read.')
    }
  }

  private entry(record: Line, notes = this.plan.notes): LogEntry {
    const { by, format } = this.plan
    const line = this.joiner.take(record)
    if (line === null) return { bytes: record.bytes, name: null }
    if (by === null) return { bytes: line.bytes, name: this.names.all }
    const text = textOf(line, notes)
    if (text.trim() === '') return { bytes: line.bytes, name: null }
    const fields = directiveFields(text)
    const isByWord = format === 'text' && isColumnNumber(by)
    if (fields !== null) {
      if (fields.length > 0 && !isByWord) this.findColumn(by, fields)
      return { bytes: line.bytes, name: null }
    }
    const value = this.column !== null
      ? this.declaredValue(text, this.column, notes)
      : isByWord
      ? columnAt(text, Number(by), null)
      : fieldOf(text, by, notes)
    notes.countLine(value === null)
    return { bytes: line.bytes, name: this.names.of(value) }
  }

  private declaredValue(text: string, column: number, notes: InputNotes): string | null {
    const values = valuesOf(text)
    if (values.length > this.width) {
      notes.once('width', `some lines have more values than #Fields names, ${shifted} A value with spaces needs quotes.`, text)
    }
    return values[column - 1] || null
  }

  private findColumn(by: string, fields: readonly string[]): void {
    this.width = fields.length
    this.column = isColumnNumber(by) ? Number(by) : indexOfColumn(fields, by) + 1
    if (this.column > 0) return
    const names = plain(fields.join(' '))
    this.plan.notes.once('missing', `there is no field ${plain(by)}; such lines count as "(none)". The log has: ${names}`)
  }
}

class TableParser implements EntryParser {
  readonly column = null
  readonly rereadBytes = 0
  private readonly lines = new LineSplitter(lineBytesMax)
  private rows: CsvRows | null = null
  /** Set for TSV, or by the `sep=` line that Excel writes. */
  private delimiter: Delimiter | null
  /** The index of the column. Null until the header is read. */
  private at: number | null = null
  /** The cells of the header. Empty if the table has none. */
  private header: string[] = []
  /** How many cells the header or the first row has. */
  private width = 0
  /** Rows above the header, such as a title. */
  private readonly titles: string[][] = []
  /** Bytes of the unfinished row. */
  private bytes = 0
  private readonly names: CounterNames

  constructor(private readonly plan: Plan, private readonly by: string, private readonly resume: Resume | null) {
    this.names = new CounterNames(plan.prefix)
    this.delimiter = plan.format === 'tsv' ? '\t' : null
    if (resume === null) return
    for (const _ of this.entries(new LineSplitter(lineBytesMax).take(resume.head))) if (this.at !== null) break
    this.bytes = 0
  }

  *take(chunk: Buffer): Generator<LogEntry> {
    yield* this.entries(this.lines.take(chunk))
  }

  *end(): Generator<LogEntry> {
    yield* this.entries(this.lines.end())
    if (this.bytes > 0) throw this.unclosedQuote()
    if (this.at === null && this.titles.length > 0) throw this.missingColumn()
  }

  private *entries(given: Iterable<Line>): Generator<LogEntry> {
    const lines = [...given]
    for (const [i, line] of lines.entries()) {
      const entry = this.row(line, this.at === null ? lines.slice(i + 1, i + 1 + titleRowsMax) : [])
      if (entry !== null) yield entry
    }
  }

  /** `below` are the next lines, as far as they have arrived. */
  private row(line: Line, below: readonly Line[]): LogEntry | null {
    const text = textOf(line, this.plan.notes)
    const declared = this.bytes === 0 ? /^sep=([,;\t|])$/.exec(text)?.[1] : undefined
    if (declared !== undefined) {
      this.delimiter ??= declared as Delimiter
      return { bytes: line.bytes, name: null }
    }
    // A title may use another delimiter than the table below it.
    const isAbove = this.at === null && this.bytes === 0
    const rows = this.rows === null || isAbove ? this.rowsFor(text) : this.rows
    this.rows = rows
    this.bytes += line.bytes
    const cells = rows.take(text)
    if (cells === null) {
      if (this.bytes > lineBytesMax) throw this.unclosedQuote()
      return null
    }
    const bytes = this.bytes
    this.bytes = 0
    // Spreadsheets write empty rows at the end of a table.
    if (cells.every((cell) => cell.trim() === '')) return { bytes, name: null }
    if ((this.at === null && this.findHeader(cells, text, below)) || this.isHeader(cells)) return { bytes, name: null }
    return { bytes, name: this.counterOf(cells, text) }
  }

  /** Returns the counter of a row, and warns if its cells may be split wrongly. */
  private counterOf(cells: readonly string[], text: string): string {
    const { format, notes } = this.plan
    if (format === 'tsv' && cells.some((cell) => cell.startsWith('"'))) {
      notes.once('quotes', 'some cells have an unclosed quote. A TSV row is one line; use --format csv for quoted cells.', text)
    }
    if (cells.length > this.width && cells.slice(this.width).some((cell) => cell.trim() !== '')) {
      const advice = 'A cell with the delimiter in it needs quotes.'
      notes.once('width', `some rows have more cells than the first row, ${shifted} ${advice}`, text)
    }
    const value = cells[this.at ?? 0]?.trim() ?? null
    notes.countLine(value === null)
    return this.names.of(value)
  }

  /** Splits at the delimiter that yields the column's name, or else at the most frequent one. */
  private rowsFor(text: string): CsvRows {
    const delimiters = this.delimiter === null ? delimitersOf(text) : [this.delimiter]
    const hasName = (one: Delimiter): boolean => indexOfColumn(new CsvRows(one).take(text) ?? [], this.by) >= 0
    const named = isColumnNumber(this.by) ? undefined : delimiters.find((one) => text.includes(one) && hasName(one))
    return new CsvRows(named ?? delimiters[0] ?? ',', this.plan.format === 'tsv')
  }

  /** Looks for the header. Returns true for a header or title, and false for a row that counts. */
  private findHeader(cells: string[], text: string, below: readonly Line[]): boolean {
    if (text.includes('\r')) throw new Failure(`the first row ${carriageReturns} Nothing was counted.`, exits.usage)
    this.width = cells.length
    const at = indexOfColumn(cells, this.by)
    // A number beyond the last column may be a name, such as a year.
    if (isColumnNumber(this.by) && (at < 0 || Number(this.by) <= cells.length)) return this.guessHeader(cells, text, below)
    if (at < 0) {
      this.titles.push(cells)
      if (this.titles.length > titleRowsMax) throw this.missingColumn()
    } else {
      this.at = at
      this.header = cells
      const [title] = this.titles
      if (title !== undefined) {
        this.plan.notes.once('title', `rows above the row with the column ${plain(this.by)} are not counted.`, title.join(' '))
      }
    }
    return true
  }

  /** Returns whether a row is a header or title, if `--by` is a number. Notes the guess. */
  private guessHeader(cells: string[], text: string, below: readonly Line[]): boolean {
    const texts = below.map((line) => decode(line.text).text)
    // A title may use another delimiter than the table below it.
    if (isTitleOf(cells, texts.map((one) => this.rowsFor(one).take(one) ?? []))) {
      if (this.resume === null) this.plan.notes.once('title', 'the header and the rows above it are not counted.', text)
      return true
    }
    this.at = Number(this.by) - 1
    if (!mayBeHeader(cells)) return false
    const rows = this.rowsFor(text)
    const isHeader = isHeaderOf(cells, texts.map((one) => rows.take(one)).filter((row) => row !== null))
    if (isHeader) this.header = cells
    const guess = isHeader
      ? 'is taken for a header, and is not counted.'
      : "is counted. If it is a header, give --by the column's name."
    if (this.resume === null) this.plan.notes.once('title', `the first row (${plain(cut(text, 80))}) ${guess}`)
    return isHeader
  }

  /** Whether the row repeats the header, as in concatenated tables. */
  private isHeader(cells: readonly string[]): boolean {
    const { header } = this
    const at = this.at ?? 0
    return cells[at] === header[at] && cells.length === header.length && cells.every((cell, i) => cell === header[i])
  }

  private missingColumn(): Failure {
    const names = (this.titles[0] ?? []).map((name) => plain(name.trim())).join(', ')
    return new Failure(`there is no column "${this.by}"; the first row has ${names}. Nothing was counted.`, exits.usage)
  }

  private unclosedQuote(): Failure {
    return new Failure(
      'a quoted cell has no closing quote, so its row and all later rows are not counted. ' +
        'Fix the quote, or use --format text.'
    )
  }
}

/** The index of a column, or -1. An exact match wins over one that ignores case. */
function indexOfColumn(names: readonly string[], by: string): number {
  const exact = names.findIndex((name) => name.trim() === by)
  return exact >= 0 ? exact : names.findIndex((name) => name.trim().toLowerCase() === by.toLowerCase())
}

function textOf({ text: bytes, isCut }: Line, notes: InputNotes): string {
  const { text, isForeign } = decode(isCut ? wholeCharacters(bytes) : bytes)
  if (isForeign) notes.once('encoding', 'some lines are not in UTF-8; they are read as Windows-1252.', text)
  if (isCut) notes.once('cut', `some lines are longer than ${lineBytesMax} bytes; only their beginning is read.`, text)
  return text.startsWith('\ufeff') ? text.slice(1) : text
}
