/**
 * Creates flags with their environment variables: `--http-write` is `PULL_GOSSIP_HTTP_WRITE`.
 *
 * A flag overrides its variable.
 */
import { InvalidArgumentError, Option } from 'commander'
import { withLimits, type Limits } from '../../lib/base/limits.js'
import { nearest } from '../../lib/base/typos.js'
import { isGeneration } from '../../lib/protocol/wire/generation.js'
import { exits, Failure } from './exit-codes.js'
import { bytesIn } from './parse-size.js'
import { ending } from './parse-time.js'

/** The prefix of all variables that correspond to flags. */
export const variablePrefix = 'PULL_GOSSIP_'

/** A flag with its variable. */
export function flag(flags: string, description: string): Option {
  const option = new Option(flags, description)
  return option.env(`${variablePrefix}${option.name().replaceAll('-', '_').toUpperCase()}`)
}

/**
 * A text flag that refuses an empty value. An unset shell variable must not start a host without
 * its key or journal.
 */
export function textFlag(flags: string, description: string): Option {
  return flag(flags, description).argParser((text) => {
    if (text === '') throw new InvalidArgumentError('Give it a value, or leave it out.')
    return text
  })
}

/**
 * A flag that decides who gets in, and so may be given only once. Otherwise the last value would
 * count alone, and a second `--follow-file` would drop the data of everybody in the first.
 */
export function single(option: Option): Option {
  const { parseArg = (text: string): unknown => text } = option
  return option.argParser<unknown>((text, before) => {
    // Commander's own error would show the value, which may be a token.
    if (before !== undefined && before !== text) throw new Failure(`${option.long} takes one value, but got two.`, exits.usage)
    return parseArg(text, before)
  })
}

/** A list flag. It may be repeated, or have comma-separated values. */
export function listFlag(flags: string, description: string): Option {
  return flag(flags, `${description} (may be repeated; commas in the environment)`).argParser<string[]>((text, before = []) => {
    return [...before, ...text.split(',').map((one) => one.trim()).filter((one) => one !== '')]
  })
}

/** `--durable`: when a journal write counts as done. */
export function durableFlag(): Option {
  return flag(
    '--durable <when>',
    'when a write counts as done: once the operating system has it (batch, the default), or once it is on disk (sync)'
  ).choices(['batch', 'sync'])
}

/** `--generation`. It is copied by hand, so spaces and capitals make no difference. */
export function generationFlag(): Option {
  return flag('--generation <name>', 'after a renewal: the generation that `journal renew` has printed').argParser((text) => {
    const generation = text.trim().toLowerCase()
    if (isGeneration(generation)) return generation
    if (generation === '') throw new InvalidArgumentError('Give it a value, or leave it out.')
    throw new InvalidArgumentError('It is mistyped: `pull-gossip journal check` shows the generation of a renewed journal.')
  })
}

/** `--expire`: the expiry of a name. */
export function endingFlag(): Option {
  return flag('--expire <when>', 'when the name expires: a duration like 2h, a date and time, or never').argParser(ending)
}

/** `--limit`: overrides of limits. */
export function limitFlag(): Option {
  return listFlag('--limit <name=number>', 'override a limit, like cellsMax=1000000')
}

/**
 * Parses the values of `--limit`. `further` names limits that a store does not have.
 *
 * @throws Failure for an unknown limit or a missing number; GossipError `ERR_OPTION` for a number
 * out of range.
 */
export function limitsOf(said: readonly string[] = [], further: readonly string[] = []): Partial<Limits> {
  const limits = Object.fromEntries(said.map((one) => {
    const [, name = '', value = ''] = /^([^=]+)=\s*(.+)$/.exec(one) ?? []
    const size = /bytes|queuedMax/i.test(name) ? bytesIn(value) : NaN
    const number = Number.isNaN(size) ? limitIn(value.trim(), one) : size
    if (name !== '' && !Number.isNaN(number)) return [name.trim(), number]
    const hint = /^\d+$/.test(one) ? ': numbers are written without commas' : ''
    throw new Failure(`--limit takes a name and a number, like cellsMax=1000000, not "${one}"${hint}.`, exits.usage)
  }))
  const known = [...Object.keys(withLimits()), ...further]
  for (const name of Object.keys(limits)) {
    if (!known.includes(name)) {
      throw new Failure(`there is no limit "${name}"${suggestion(name, known)} docs/reference/limits.md lists them.`, exits.usage)
    }
  }
  withLimits(Object.fromEntries(Object.entries(limits).filter(([name]) => !further.includes(name))))
  return limits
}

/** Limits are whole numbers, so a point before three digits separates thousands. */
function limitIn(text: string, said: string): number {
  if (!/^[1-9]\d{0,2}([\s_.'’])\d{3}(\1\d{3})*$/.test(text)) return Number(text)
  const digits = text.replace(/\D/g, '')
  if (!Number.isNaN(Number(text))) {
    process.emitWarning(`--limit ${said} is read as ${digits}; write the number without a point`, 'PullGossipWarning')
  }
  return Number(digits)
}

/** A flag for a whole number of at least `min`. */
export function numberFlag(flags: string, description: string, min = 1): Option {
  return flag(flags, description).argParser((text) => {
    const n = Number(text)
    if (!/^\d+$/.test(text) || !Number.isSafeInteger(n) || n < min) {
      throw new InvalidArgumentError(`It takes a whole number of at least ${min}.`)
    }
    return n
  })
}

/** A flag for a number of bytes, with or without a unit. */
export function sizeFlag(flags: string, description: string): Option {
  return flag(flags, description).argParser((text) => {
    const typed = text.trim()
    const bytes = /^\d+$/.test(typed) ? Number(typed) : bytesIn(typed)
    if (Number.isSafeInteger(bytes) && bytes > 0) return bytes
    throw new InvalidArgumentError('It takes a size above zero, like 32MB, 1.5GiB or 500000.')
  })
}

/** Returns the end of a sentence: "; did you mean …?" if a known word is similar, otherwise ".". */
export function suggestion(word: string, known: readonly string[]): string {
  const meant = nearest(word, known)
  return meant === undefined ? '.' : `; did you mean ${meant}?`
}
