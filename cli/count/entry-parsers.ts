/**
 * Parses text into entries, each with its counter and size. An entry is a line, or a table row.
 */
import { lineBytesMax, titleRowsMax } from '../common/limits.js'
import { exits, Failure } from '../common/exit-codes.js'
import { plain } from '../common/text.js'
import { SplitLineJoiner } from './container-logs.js'
import { columnAt, fieldOf, isColumnNumber, isTruncated } from './extract-field.js'
import { decodeLine, decoderOf, LineSplitter, type Decoder, type Line } from './line-splitter.js'
import { CounterNames } from './counter-names.js'
import type { InputNotes } from './input-notes.js'
import { CsvRows, delimitersIn } from './csv-rows.js'
import { directiveFields, valuesOf } from './w3c.js'

export type LogEntry = {
  bytes: number
  /** The counter. Null for headers, titles, empty lines and early parts of a split line. */
  name: string | null
}

/** `auto` detects the format of each line. `text` splits columns at white space. */
export type Format = 'auto' | 'text' | 'csv' | 'tsv'

/** How to read an input: the prefix of the counter names, and the flags with these names. */
export type Plan = {
  prefix: string
  by: string | null
  format: Format
  encoding?: string | undefined
  header?: 'yes' | 'no' | undefined
  delimiter?: string | undefined
  notes: InputNotes
}

export interface EntryParser {
  /** Yields the entries that end in this chunk. */
  take(chunk: Buffer): Generator<LogEntry>
  /** Yields the last entry if it has no line end. One that is visibly incomplete waits, unless the input `isFinal`. */
  end(isFinal: boolean): Generator<LogEntry>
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

const shifted = 'so another column may be counted for them.'

/** The first line of a JSON array, or of an indented object. */
const jsonDocument = /^\s*(?:\{\s*$|\[\s*(?:\]?\s*$|\{\s*(?:"|$)))/

class LineParser implements EntryParser {
  private readonly lines = new LineSplitter(lineBytesMax)
  private readonly names: CounterNames
  private readonly decoder: Decoder
  private readonly joiner = new SplitLineJoiner()
  column: number | null
  /** How many fields the last `#Fields:` line has. Unknown in the middle of a file. */
  private width = Infinity
  private isAtStart: boolean
  private hasNewline: boolean

  constructor(private readonly plan: Plan, resume: Resume | null) {
    this.names = new CounterNames(plan.prefix)
    this.decoder = decoderOf(plan.encoding)
    this.isAtStart = resume === null
    this.hasNewline = resume?.head.includes('\n') === true
    this.column = resume?.column ?? null
    if (resume !== null) {
      for (const line of new LineSplitter(lineBytesMax).take(resume.reread)) this.joiner.take(line)
    }
  }

  get rereadBytes(): number {
    return this.joiner.rereadBytes
  }

  *take(chunk: Buffer): Generator<LogEntry> {
    this.hasNewline ||= chunk.includes('\n')
    for (const line of this.lines.take(chunk)) yield this.entry(line)
  }

  *end(isFinal: boolean): Generator<LogEntry> {
    const { notes } = this.plan
    for (const line of this.lines.end()) if (isFinal || !waits(line, this.decoder, this.plan)) yield this.entry(line, isFinal)
    if (this.joiner.hasUnfinished) {
      notes.once('unfinished', 'a container wrote a line whose last part is missing; the line counts when that part is read.')
    }
  }

  private entry(record: Line, isFinal = false): LogEntry {
    const { by, format, notes } = this.plan
    const line = this.joiner.take(record)
    const text = line === null ? null : textOf(line, this.decoder, this.plan)
    if (line === null || text === null) return { bytes: record.bytes, name: null }
    this.checkForm(text)
    if (by === null) return { bytes: line.bytes, name: this.names.all }
    if (text.trim() === '') return { bytes: line.bytes, name: null }
    const fields = directiveFields(text)
    const isByWord = format === 'text' && isColumnNumber(by)
    if (fields !== null) {
      if (fields.length > 0 && !isByWord) this.findColumn(by, fields)
      return { bytes: line.bytes, name: null }
    }
    const value = this.column !== null
      ? this.declaredValue(text, this.column)
      : isByWord
      ? columnAt(text, Number(by), null)
      : fieldOf(text, by, notes)
    // The writer may be in the middle of the first line.
    if (this.hasNewline || isFinal) notes.noteField(value !== null)
    return { bytes: line.bytes, name: this.names.of(value) }
  }

  /** @throws Failure if a line shows that the input does not have one entry on each line. */
  private checkForm(text: string): void {
    if (!this.hasNewline && text.includes('\r')) throw onlyCarriageReturns()
    if (this.isAtStart && this.plan.format === 'auto' && jsonDocument.test(text)) {
      const filter = text.includes('[') ? "'.[]'" : '.'
      const advice = `use \`jq -c ${filter} FILE | pull-gossip count\`, or --format text to count its lines`
      throw new Failure(`this is a JSON array or indented JSON, and count needs one object a line; ${advice}.`, exits.usage)
    }
    this.isAtStart &&= text.trim() === ''
  }

  private declaredValue(text: string, column: number): string | null {
    const values = valuesOf(text)
    if (values.length > this.width) {
      this.plan.notes.refuse(`some lines have more values than #Fields names, ${shifted} A value with spaces needs quotes.`, text)
    }
    return values[column - 1] || null
  }

  private findColumn(by: string, fields: readonly string[]): void {
    this.width = fields.length
    this.column = isColumnNumber(by) ? Number(by) : indexOfColumn(fields, by) + 1
    if (this.column === 0)
      this.plan.notes.once('fields', `there is no field ${plain(by)}. The log has: ${plain(fields.join(' '))}`)
  }
}

class TableParser implements EntryParser {
  readonly column = null
  readonly rereadBytes = 0
  private readonly lines = new LineSplitter(lineBytesMax)
  private readonly names: CounterNames
  private readonly decoder: Decoder
  private rows: CsvRows | null = null
  /** From the flags, or from the `sep=` line that Excel writes. */
  private delimiter: string | undefined
  /** The index of the column. Null until the first row is read. */
  private at: number | null = null
  /** The header, or else the first row. */
  private first: string[] = []
  /** Rows above the header, such as a title. */
  private readonly titles: string[][] = []
  /** How many more rows could still be the real header, because the chosen one may be a report's filter. */
  private doubtfulRows = titleRowsMax
  /** The lines of an unfinished row that may be the header. */
  private heading = ''
  /** Bytes of the unfinished row. */
  private bytes = 0

  constructor(private readonly plan: Plan, private readonly by: string, resume: Resume | null) {
    this.names = new CounterNames(plan.prefix)
    this.decoder = decoderOf(plan.encoding)
    this.delimiter = plan.delimiter ?? (plan.format === 'tsv' ? '\t' : undefined)
    if (resume === null) return
    for (const _ of this.entries(new LineSplitter(lineBytesMax).take(resume.head))) if (this.at !== null) break
    this.bytes = this.doubtfulRows = 0
  }

  *take(chunk: Buffer): Generator<LogEntry> {
    yield* this.entries(this.lines.take(chunk))
  }

  *end(isFinal: boolean): Generator<LogEntry> {
    yield* this.entries([...this.lines.end()].filter((line) => isFinal || !waits(line, this.decoder, this.plan)))
    if (this.bytes > 0) throw unclosedQuote()
    if (this.at === null && this.titles.length > 0) throw this.missingColumn()
  }

  private *entries(lines: Iterable<Line>): Generator<LogEntry> {
    for (const line of lines) {
      const text = textOf(line, this.decoder, this.plan)
      const cells = this.cellsOf(text ?? line.text.toString())
      const bytes = this.bytes + line.bytes
      this.bytes = cells === null ? bytes : 0
      if (cells !== null) yield { bytes, name: text === null ? null : this.counterOf(cells, text) }
      else if (bytes > lineBytesMax) throw unclosedQuote()
    }
  }

  /** Returns null if a quoted cell goes on in the next line. */
  private cellsOf(text: string): string[] | null {
    const declared = this.bytes === 0 ? /^sep=(.)$/.exec(text)?.[1] : undefined
    this.delimiter ??= declared
    if (declared !== undefined) return []
    if (this.rows !== null && this.at !== null) return this.rows.take(text)
    if (text.includes('\r')) throw onlyCarriageReturns()
    this.heading = this.bytes === 0 ? text : `${this.heading}\n${text}`
    if (this.bytes > 0 && this.rows?.take(text) === null) return null
    // A title may use another delimiter than the table below it, and only a whole row shows its delimiter.
    this.rows = new CsvRows(this.delimiter ?? this.delimiterOf(this.heading), this.plan.format === 'tsv')
    return this.rows.take(this.heading)
  }

  /** The delimiter that yields the column's name, or else the only one that the first row has. */
  private delimiterOf(text: string): string {
    const found = delimitersIn(text)
    const named = found.filter((one) => indexOfColumn(new CsvRows(one).take(text) ?? [], this.by) >= 0)
    const [first = found[0] ?? ',', second] = isColumnNumber(this.by) ? found : named
    if (second === undefined) return first
    const both = [first, second].map((one) => JSON.stringify(one)).join(' or ')
    throw new Failure(`the first row may be split at ${both}; say which with --delimiter.`, exits.usage)
  }

  /** Returns null for a title, a header and an empty row, which spreadsheets write below a table. */
  private counterOf(cells: string[], text: string): string | null {
    const { format, header, notes } = this.plan
    if (cells.every((cell) => cell.trim() === '')) return null
    const at = this.at ??= this.findColumn(cells)
    // A header comes again in concatenated tables.
    const isHeader = header !== 'no' && cells.length === this.first.length && cells.every((cell, i) => cell === this.first[i])
    if (at === null || isHeader) return null
    if (header === undefined && this.doubtfulRows-- > 0 && indexOfColumn(text.split(/"?[,;\t|]"?|"/), this.by) >= 0) {
      const advice = 'Remove the rows above the header, or pass --header yes if the first of them is the header'
      throw new Failure(`two rows have the name ${plain(this.by)}, so either may be the header. ${advice}.`, exits.usage)
    }
    if (format === 'tsv' && cells.some((cell) => /^"[^"]*$/.test(cell)))
      notes.refuse('some cells have an unclosed quote. A TSV row is one line; use --format csv for quoted cells.', text)
    if (cells.slice(this.first.length).some((cell) => cell.trim() !== ''))
      notes.refuse(`some rows have more cells than the first row, ${shifted} A cell with the delimiter in it needs quotes.`, text)
    const value = cells[at]?.trim() ?? null
    notes.noteField(value !== null)
    return this.names.of(value)
  }

  /** Returns null for a row above the header. */
  private findColumn(cells: string[]): number | null {
    const { by, plan: { header, notes }, titles } = this
    this.first = cells
    const at = header === 'no' ? -1 : indexOfColumn(cells, by)
    // A number beyond the last column may be a name, such as a year.
    if (isColumnNumber(by) && (at < 0 || Number(by) <= cells.length)) {
      const isOneColumn = cells.length === 1 && by === '1'
      if (header === 'yes' && !isOneColumn && cells.slice(1).join('').trim() === '')
        throw new Failure("the first row has only one heading. Remove a title, or give the column's name.", exits.usage)
      if (header !== undefined) return Number(by) - 1
      throw new Failure('with a column number, say whether the first row is a header: --header yes or --header no.', exits.usage)
    }
    if (at < 0 && titles.push(cells) > titleRowsMax) throw this.missingColumn()
    if (at < 0) return null
    if (titles.length > 0)
      notes.once('title', `rows above the row with the column ${plain(by)} are not counted.`, titles[0]?.join(' '))
    return at
  }

  private missingColumn(): Failure {
    const names = (this.titles[0] ?? []).map((name) => plain(name.trim())).join(', ')
    return new Failure(`there is no column "${this.by}"; the first row has ${names}. Nothing was counted.`, exits.usage)
  }
}

function onlyCarriageReturns(): Failure {
  return new Failure("the lines end with CR, and count needs LF; convert them with `tr '\\r' '\\n'`.", exits.usage)
}

function unclosedQuote(): Failure {
  return new Failure('a quoted cell has no closing quote. Fix the quote, or use --format text.')
}

/** The index of a column, or -1. An exact match wins over one that ignores case. */
function indexOfColumn(names: readonly string[], by: string): number {
  const exact = names.findIndex((name) => name.trim() === by)
  return exact >= 0 ? exact : names.findIndex((name) => name.trim().toLowerCase() === by.toLowerCase())
}

/** Returns null for a line that is not text, which `--inexact` leaves out. */
function textOf(line: Line, decoder: Decoder, { by, notes }: Plan): string | null {
  const text = decodeLine(line, decoder)
  if (text === null) {
    const advice =
      'If the whole log has another encoding, name it, as in --encoding windows-1252. UTF-16 needs a byte order mark.'
    notes.refuse(`some lines are not text in ${decoder.encoding.toUpperCase()}. ${advice}`, line.text.toString())
  } else if (line.isCut && by !== null) {
    notes.once('cut', `some lines are longer than ${lineBytesMax} bytes; only their beginning is read.`, text)
  }
  return text
}

/** Whether the last line of a file is left for a later run, because its writer is in the middle of it. */
function waits(line: Line, decoder: Decoder, { by, notes }: Plan): boolean {
  const begun = decodeLine({ text: line.text, isCut: true }, decoder)
  if (begun === null || (decodeLine(line, decoder) !== null && (by === null || !isTruncated(begun)))) return false
  notes.once('unfinished', 'the last line is incomplete; it counts once it ends.')
  return true
}
