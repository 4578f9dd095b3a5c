/**
 * Checks the environment variables that correspond to flags, before a command reads them.
 *
 * A misspelt variable is refused, because it would be ignored silently. Kubernetes and Docker
 * derive variables from a service or container called `pull-gossip…`. These are skipped.
 */
import type { Command, Option } from 'commander'
import { exits, Failure } from './exit-codes.js'
import { variablePrefix as prefix } from './flags.js'
import { flagMeantBy, wordOf } from './flag-suggestions.js'

/** Variables with the prefix that only the tests read. */
const foreign = new Set(['PULL_GOSSIP_CHROMIUM'])

/** Kubernetes derives these from a service: `…_SERVICE_PORT_HTTP`, `…_PORT_4000_TCP_ADDR`. */
const serviceName = /_(SERVICE_HOST|SERVICE_PORT(_\w+)?|PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)$/

/** Kubernetes also sets `…_PORT=tcp://10.96.0.7:4000`. A number there is a user's mistake. */
const serviceAddress = /^(tcp|udp|sctp):\/\//

/**
 * For a link to a container called pull-gossip, Docker sets `PULL_GOSSIP_NAME=/web/pull-gossip`. It
 * also sets `PULL_GOSSIP_ENV_…` for each variable of that container.
 */
const linkName = /^\/[^/]+\/pull[-_.]gossip$/i

const yes: readonly string[] = ['1', 'true', 'yes', 'on']
const no: readonly string[] = ['', '0', 'false', 'no', 'off']

/**
 * Checks the variables, and deletes those that turn a switch off. `words` is the command line.
 *
 * @throws Failure for an unknown variable, or for a switch that is neither on nor off.
 */
export function checkEnvironment(program: Command, env: NodeJS.ProcessEnv, words: readonly string[] = []): void {
  const command = commandOf(program, words)
  // The command's own flag comes first: `--once` is a switch of `demo`, but takes a name elsewhere.
  const flags = [...command.options, ...flagsOf(program)]
  for (const [name, given = ''] of Object.entries(env)) {
    if (!name.startsWith(prefix) || foreign.has(name) || isOfService(name, given)) continue
    if (isOfLink(name, given)) {
      // Otherwise the flag --name would read it.
      delete env[name]
      continue
    }
    const option = flags.find(({ envVar }) => envVar === name)
    if (option === undefined) throw unknownVariable(name, command)
    // An env file saved on Windows leaves a carriage return in each value.
    const value = given.replace(/[\r\n]+$/, '')
    env[name] = value
    // A text that turns the switch off is no name. But 0 may be the number of a job.
    if (name === `${prefix}ONCE` && value !== '0' && switchOf(value) === false) delete env[name]
    if (option.required || option.optional) continue
    if (switchOf(value) === null) throw new Failure(`${name} takes 1 or 0, not ${JSON.stringify(value)}.`, exits.usage)
    // Commander treats any value as "on".
    if (switchOf(value) === false) delete env[name]
  }
}

/** Suggests only a variable that the command reads. */
function unknownVariable(name: string, command: Command): Failure {
  const meant = flagMeantBy(wordOf(name) ?? '', command)
  const takes = meant?.name() === 'key-file' ? ' It takes the path of a file with the key.' : ''
  const advice = meant?.envVar === undefined ? '.' : `; did you mean ${meant.envVar}?${takes}`
  return new Failure(`there is no variable ${name}${advice}`, exits.usage)
}

function commandOf(command: Command, [word, ...rest]: readonly string[]): Command {
  const below = command.commands.find((one) => one.name() === word)
  return below === undefined ? command : commandOf(below, rest)
}

/** Parses an on/off value. Returns null for any other text. */
export function switchOf(value: string): boolean | null {
  const word = value.trim().toLowerCase()
  return yes.includes(word) ? true : no.includes(word) ? false : null
}

function isOfService(name: string, value: string): boolean {
  return serviceName.test(name) || (name.endsWith('_PORT') && serviceAddress.test(value))
}

function isOfLink(name: string, value: string): boolean {
  return name.startsWith(`${prefix}ENV_`) || (name === `${prefix}NAME` && linkName.test(value))
}

function flagsOf(command: Command): Option[] {
  return [...command.options, ...command.commands.flatMap(flagsOf)].filter(({ envVar }) => envVar !== undefined)
}
