/**
 * Warns about input that may not be read as the user expects: once for each topic, with an example.
 */
import { plain } from '../common/text.js'

type Topic =
  | 'access'
  | 'columns'
  | 'cut'
  | 'disk'
  | 'elsewhere'
  | 'encoding'
  | 'expired'
  | 'json'
  | 'missing'
  | 'nested'
  | 'older'
  | 'parallel'
  | 'quotes'
  | 'returns'
  | 'title'
  | 'unanswered'
  | 'unfinished'
  | 'width'

const exampleLengthMax = 80

export class InputNotes {
  private readonly printed = new Set<Topic>()
  private lines = 0
  private linesWithoutField = 0

  constructor(private readonly print: (text: string) => void) {}

  /** Prints the text, unless this topic already had a note. */
  once(topic: Topic, text: string, example = ''): void {
    if (this.printed.has(topic)) return
    this.printed.add(topic)
    const short = example.length > exampleLengthMax ? `${example.slice(0, exampleLengthMax)}…` : example
    this.print(example === '' ? text : `${text} The first is: ${plain(short)}`)
  }

  countLine(isFieldMissing: boolean): void {
    this.lines += 1
    if (isFieldMissing) this.linesWithoutField += 1
  }

  /** Warns if no line so far had the field, because `--by` may be misspelt. */
  checkField(by: string | null): void {
    if (by === null || this.lines === 0 || this.linesWithoutField < this.lines || this.printed.has('nested')) return
    this.once('missing', `no line has the field ${plain(by)} so far; such lines count as "(none)".`)
  }
}
