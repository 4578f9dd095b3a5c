/**
 * Runs `pull-gossip count`. It is loaded on demand, so that other commands start sooner.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { basename } from 'node:path'
import { patienceMs } from '../common/limits.js'
import { begin, type AskFlags } from '../commands/shared.js'
import { interrupted } from '../commands/watch.js'
import { exits, Failure } from '../common/exit-codes.js'
import { figure, plain } from '../common/text.js'
import { CountingRun } from './counting.js'
import type { Format, Plan } from './entry-parsers.js'
import { inputOf } from './input.js'
import { InputNotes } from './input-notes.js'

/** The interval at which a log is polled. */
const pollMs = 250

/** The parsed flags of `count`, which `commands/count.ts` defines. */
export type CountFlags = AskFlags & Pick<Plan, 'encoding' | 'header' | 'delimiter'> & {
  by?: string
  name: string
  format?: Format
  follow?: boolean
  evenSo?: boolean
  inexact?: boolean
}

export async function count(file: string | undefined, flags: CountFlags): Promise<void> {
  const { name, by = null, follow = false, evenSo = false } = flags
  checkFile(file, follow)
  const reading = readingOf(file, flags)
  const { client, terminal } = await begin(flags)
  const signal = interrupted()
  const notes = new InputNotes((text) => terminal.note(`count: ${text}`), flags.inexact)
  const plan = { prefix: name, by, ...reading, notes }
  const pause = (): Promise<void> => wait(pollMs, undefined, { signal }).catch(() => {})
  const counting = new CountingRun(client, terminal, { plan, follow, evenSo, patienceMs, pause }, signal)
  const shown = plain(file ?? '')
  try {
    let input = await inputOf(file, { name, by })
    if (input === null && !follow) throw new Failure(`there is no file ${shown}; --follow waits for one.`, exits.usage)
    if (input === null) terminal.note(`count: there is no file ${shown} yet; waiting for it.`)
    while (input === null && !signal.aborted) {
      await pause()
      input = await inputOf(file, { name, by })
    }
    if (input !== null && 'stream' in input) {
      if (follow) throw new Failure(`--follow needs a file, and ${shown} is not a regular file.`, exits.usage)
      await counting.stream(input.stream)
    } else if (input !== null) await counting.log(input)
  } catch (error) {
    // Whoever repeats a pipe must know this.
    if (error instanceof Failure && counting.lines > 0) error.message += ` (${figure(counting.lines)} lines were counted before.)`
    throw error
  } finally {
    terminal.clear()
  }
  terminal.answer({ lines: counting.lines }, () => `${figure(counting.lines)} lines`)
  if (notes.isInexact) process.exitCode ||= exits.failed
}

/** @throws Failure if a flag would have no effect. */
function readingOf(file: string | undefined, { by, format = formatOf(file), encoding, header, delimiter }: CountFlags) {
  if ((header ?? delimiter) !== undefined && (by === undefined || format === 'auto' || format === 'text'))
    throw new Failure('--header and --delimiter need --by, and a table: a .csv or .tsv file, or --format csv.', exits.usage)
  return { format, encoding, header, delimiter }
}

/** @throws Failure if the argument can never name a file. */
function checkFile(file: string | undefined, follow: boolean): void {
  if (file === '') throw new Failure('the name of the file is empty; nothing was counted. Is a variable not set?', exits.usage)
  if (follow && (file === undefined || file === '-')) {
    throw new Failure('--follow needs a file; to follow through a pipe, use `tail -F FILE | pull-gossip count`.', exits.usage)
  }
}

/** Detects a table by its file name, also after rotation: orders.csv.gz, orders.tsv.1. */
function formatOf(file = ''): Format {
  const [, extension] = /\.(csv|tsv)(?:[.-]|$)/i.exec(basename(file)) ?? []
  return (extension?.toLowerCase() as Format | undefined) ?? 'auto'
}
