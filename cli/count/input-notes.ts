/**
 * Tells what is odd about an input, once for each topic. Stops the run if the count may become wrong.
 */
import { Failure } from '../common/exit-codes.js'
import { plain } from '../common/text.js'

const exampleLengthMax = 80

export class InputNotes {
  /** Whether lines may be missing, count twice, or count under a wrong value. The run must then fail. */
  isInexact = false
  private readonly printed = new Set<string>()
  private lines = 0
  private linesWithoutField = 0

  /** `goesOn` is the flag `--inexact`. */
  constructor(private readonly print: (text: string) => void, private readonly goesOn = false) {}

  /** Prints the text, unless this topic already had a note. */
  once(topic: string, text: string, example = ''): void {
    if (this.printed.has(topic)) return
    this.printed.add(topic)
    this.print(withExample(text, example))
  }

  /** Tells that the count may be wrong already. */
  admit(text: string, example = ''): void {
    this.isInexact = true
    this.once(text, text, example)
  }

  /** Call it before anything doubtful is counted. @throws Failure without `--inexact`. */
  refuse(text: string, example = ''): void {
    if (!this.goesOn) throw new Failure(withExample(`${text} --inexact goes on anyway.`, example))
    this.admit(text, example)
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

function withExample(text: string, example: string): string {
  const short = example.length > exampleLengthMax ? `${example.slice(0, exampleLengthMax)}…` : example
  return example === '' ? text : `${text} The first is: ${plain(short)}`
}
