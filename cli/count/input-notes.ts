/**
 * Tells what is odd about an input, once for each topic. Stops the run if the count may become wrong.
 */
import { exits, Failure } from '../common/exit-codes.js'
import { plain } from '../common/text.js'

const exampleLengthMax = 80

export class InputNotes {
  /** Whether lines may be missing, count twice, or count under a wrong value. The run must then fail. */
  isInexact = false
  private readonly printed = new Set<string>()
  /** Whether some line has had the field of `--by`; null until a line is read. */
  private hasField: boolean | null = null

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

  /** Call it for each line, and also if an earlier run has counted some. */
  noteField(isFound: boolean): void {
    this.hasField ||= isFound
  }

  /** Whether nothing may be stored yet: no line has had the field, so `--by` or `--format` may be wrong. */
  get lacksField(): boolean {
    return this.hasField === false && !this.goesOn
  }

  /** Tells that no line has had the field. @throws Failure if the input `isOver`, without `--inexact`. */
  checkField(by: string | null, isOver: boolean): void {
    if (this.hasField !== false) return
    const text = `no line has the field ${plain(by ?? '')}. Check --by; a table needs --format csv or --format tsv.`
    if (!isOver) this.once('missing', `no line has the field ${plain(by ?? '')} so far.`)
    else if (this.goesOn) this.admit(text)
    else throw new Failure(`${text} Nothing was counted.`, exits.usage)
  }
}

function withExample(text: string, example: string): string {
  const short = example.length > exampleLengthMax ? `${example.slice(0, exampleLengthMax)}…` : example
  return example === '' ? text : `${text} The first is: ${plain(short)}`
}
