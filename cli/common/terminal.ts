/**
 * Prints the output of a command: answers on stdout, as text or JSON, and notes on stderr.
 *
 * Colours and progress lines appear only on a terminal.
 */
import { coloured, colourful, plain, shownJson, type Colour } from './text.js'

/** An output stream. `write` returns false when the caller should wait. */
export type Out = { write(text: string): boolean; readonly isTTY: boolean; readonly columns: number }

/** Clears the current line of a terminal. */
export const eraseLine = '\r\u001b[2K'

export class Terminal {
  private rewritten = false

  constructor(
    /** Whether answers are JSON, one line each. */
    readonly json: boolean,
    private readonly out: Out | NodeJS.WriteStream = process.stdout,
    private readonly err: Out = process.stderr,
    private readonly env: NodeJS.ProcessEnv = process.env
  ) {}

  /** Prints one answer, as JSON or as text. Prints nothing for an empty text. */
  answer(value: unknown, text: () => string): void {
    const line = this.line(value, text)
    if (line !== '') this.out.write(`${line}\n`)
  }

  /** Prints one item of a list. Resolves when the output can take more. */
  async item(value: unknown, text: () => string): Promise<void> {
    const line = this.line(value, text)
    if (line === '' || this.out.write(`${line}\n`) || !('once' in this.out)) return
    const { out } = this
    await new Promise<void>((resolve) => out.once('drain', resolve))
  }

  /** In JSON, U+FFFD replaces a lone surrogate (a cut emoji), which would make `jq` fail. */
  private line(value: unknown, text: () => string): string {
    return this.json
      ? shownJson(value).replace(/\\\\|\\ud[0-9a-f]{3}/g, (escape) => (escape === '\\\\' ? escape : '\\ufffd'))
      : text()
  }

  /** Returns a user's text for an answer: escaped on a terminal, unchanged in a file or a pipe. */
  data(text: string): string {
    return this.out.isTTY === true ? plain(text) : text
  }

  /** Prints a line for people on stderr. */
  note(text: string): void {
    this.clear()
    this.err.write(`${plain(text)}\n`)
  }

  /** Overwrites the progress line. Does nothing unless stderr is a terminal. */
  progress(text: string): void {
    if (this.err.isTTY !== true) return
    this.err.write(`${eraseLine}${plain(text).slice(0, Math.max(20, this.err.columns - 1))}`)
    this.rewritten = true
  }

  /** Erases the progress line. */
  clear(): void {
    if (this.rewritten) this.err.write(eraseLine)
    this.rewritten = false
  }

  /** Colours a part of an answer, if colours are enabled. */
  paint(colour: Colour, text: string): string {
    return !this.json && colourful(this.out, this.env) ? coloured(colour, text) : text
  }
}
