/**
 * Finds flag values that are valid but probably mistakes, for warnings in the host's log.
 *
 * An unset shell variable leaves a list empty: `--connect "$PEER"`.
 */
import type { Command, Option } from 'commander'
import { maskedAddress } from '../../lib/base/redact-address.js'
import { isLoopback } from '../../lib/transport/ip.js'
import { exits, Failure } from '../common/exit-codes.js'
import { variablePrefix } from '../common/flags.js'
import { flagByMeaning, wordOf } from '../common/flag-suggestions.js'
import { isPath } from '../common/paths.js'
import { spaceNotesOn } from '../common/stray-spaces.js'
import { httpAddress } from './http-address.js'
import type { HostFlags } from './run.js'

/**
 * Watches the flags of a command. Call the result after parsing to get one sentence per mistake.
 */
export function notesOn(command: Command): () => string[] {
  const empty = new Set<Option>()
  for (const option of command.options) {
    command.on(`option:${option.name()}`, (text: string | null) => {
      if (text?.trim() === '') empty.add(option)
    })
  }
  return () => [
    ...command.options.flatMap((option) => valueNotes(command, option, empty.has(option))),
    ...spaceNotesOn(command),
    ...Object.keys(process.env).flatMap((name) => variableNotes(command, name)),
    ...nameNotes(command.opts<HostFlags>())
  ]
}

function valueNotes(command: Command, option: Option, hasEmpty: boolean): string[] {
  const value: unknown = command.getOptionValue(option.attributeName())
  const source = command.getOptionValueSource(option.attributeName())
  const variable = source === 'env' ? option.envVar : undefined
  if (isPath(option) && typeof value === 'string' && /^(\$\{?\w|%\w+%|~\w)/.test(value)) {
    return [`${option.long} is taken as ${value}, because no shell has expanded it: give the full path`]
  }
  if (!Array.isArray(value)) return []
  if (value.length === 0) return [`${variable ?? option.long} is empty: the host runs without it`]
  return hasEmpty ? [`one ${option.long} is empty, and is ignored`] : []
}

/**
 * Finds a variable of another command, or in another case, that stands for a flag which is unset.
 *
 * @throws Failure if that leaves the host open to other machines.
 */
function variableNotes(command: Command, name: string): string[] {
  const word = wordOf(name)
  if (word === null || process.env[name] === '') return []
  const same = name.startsWith(variablePrefix) ? undefined : command.options.find((option) => option.name() === word)
  // Kubernetes sets PULL_GOSSIP_PORT for a service.
  const meant = word === 'port' ? undefined : same ?? flagByMeaning(word, command)
  if (meant === undefined || ['cli', 'env'].includes(command.getOptionValueSource(meant.attributeName()) ?? '')) return []
  const { http } = command.opts<HostFlags>()
  const isToken = meant.name() === 'http-token'
  if (isToken && http === undefined) return []
  const note = `a host ignores ${name}${isToken ? ', so HTTP is open without a token' : ''}: did you mean ${meant.envVar}?`
  const isExposed = isToken ? !isLoopback(httpAddress(http ?? '').address) : meant.name() === 'key-file'
  if (isExposed) throw new Failure(note, exits.usage)
  return [note]
}

/** Finds valid names that probably match nothing. */
function nameNotes({ expect = [], http, httpName = [] }: HostFlags): string[] {
  const expected = expect.flatMap((name) => {
    const waits = `--expect waits for one host that is called "${maskedAddress(name)}"`
    if (/^(all|\*)$/i.test(name)) return [`${waits}: to wait for all members, use --expect-all`]
    return /:\/\/|:\d+$|[\s;]/.test(name) ? [`${waits}: it takes what peers have as --host, separated by commas`] : []
  })
  return [
    ...expected,
    ...(http === undefined && httpName.length > 0 ? ['--http-name means nothing without --http'] : []),
    ...httpName.filter((name) => /^\.|[*\s;]/.test(name)).map((name) => (
      `--http-name ${name} matches no request: it takes whole names, separated by commas`
    ))
  ]
}
