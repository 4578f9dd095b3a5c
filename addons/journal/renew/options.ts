/**
 * Defines the options and the result of `renew`.
 */
import { wrongOption } from '../../../lib/base/errors.js'
import type { GivenLimits } from '../../../lib/base/limits.js'
import { call, check, checkOptions, type Rule, type Rules } from '../../../lib/base/option-rules.js'
import { coreRules, hostName } from '../../../lib/host/core/options.js'
import type { Numbers } from '../../../lib/protocol/kinds/numbers.js'

/** The options of `renew`. */
export type RenewOptions = {
  /** The folders of the stopped hosts' journals. A write that none of them holds is lost. */
  from: string | readonly string[]
  /** The folder for the new journal. It must be empty or missing. */
  to: string
  /** The host that starts on the new journal. Default: the host of the first journal. */
  host?: string | undefined
  /** The hosts' option `numbers`. Counters of other numbers are copied with their history. */
  numbers?: readonly Numbers<unknown>[] | undefined
  /** The hosts' option `limits`. Needed only if they raise `graceMs` or `skewMsMax`, or lower a limit. */
  limits?: GivenLimits | undefined
  /** Called about every five thousand cells. */
  onProgress?: ((progress: RenewProgress) => void) | undefined
  /** The system's clock, in milliseconds since 1970. It decides which names have expired. */
  now?: (() => number) | undefined
}

/** How far a step of a renewal is. Each old journal is read and merged, then the new one is built and written. */
export type RenewProgress = { step: 'read' | 'merge' | 'build' | 'write'; folder: string; done: number; total: number }

/** The result of `renew`. */
export type Renewed = {
  /** The option `generation` for every host from now on. */
  generation: string
  /** The host of the new journal. */
  host: string
  /** The cells of the new journal, and of the old ones after their merge. */
  cells: number
  cellsBefore: number
  /** The cells among `cells` that were copied with their history, because their kind is unknown. */
  copied: number
  /** The hosts that have written, and whose journals were not given. Writes that only they hold are lost. */
  otherHosts: string[]
}

const folder: Rule = ['the path of a folder', (value) => typeof value === 'string' && value !== '']

const rules: Rules<RenewOptions> = {
  from: null,
  to: null,
  host: hostName,
  numbers: coreRules.numbers,
  limits: coreRules.limits,
  onProgress: call,
  now: coreRules.now
}

/** @throws GossipError `ERR_OPTION` */
export function checkRenewOptions(options: RenewOptions): void {
  checkOptions(options, rules, 'renew')
  const from = [options.from].flat()
  if (from.length === 0) throw wrongOption('from', 'the folder of at least one journal', options.from)
  for (const one of from) check('each of from', folder, one)
  check('to', folder, options.to)
}

/** Counts the work of one step, and reports it now and then. */
export class Progress {
  #done = 0
  #reportAt = 0

  constructor(
    private readonly onProgress: RenewOptions['onProgress'],
    private readonly about: Omit<RenewProgress, 'done'>
  ) {}

  add(count = 1): void {
    const { about, about: { total } } = this
    this.#done += count
    if (this.#done < this.#reportAt) return
    this.#reportAt = this.#done + 5_000
    this.onProgress?.({ ...about, done: Math.min(this.#done, total) })
  }
}
