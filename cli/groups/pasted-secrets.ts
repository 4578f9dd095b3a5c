/**
 * Keeps groups' secrets and tickets out of a pub's flags and variables, which errors and logs repeat.
 */
import { exits, Failure } from '../common/exit-codes.js'
import { variablePrefix } from '../common/flags.js'

/** Also one that is cut off, or is encoded within a link. */
const pasted = /(secret|ticket|token)\d(-|%2d)[\w%-]{20}/i

/**
 * Call it before anything parses `words`, the command line. It checks only a pub of groups.
 *
 * @throws Failure that does not repeat the value.
 */
export function refusePastedSecrets(env: NodeJS.ProcessEnv, words: readonly string[]): void {
  const isPub = `${variablePrefix}TICKETS` in env || words.some((word) => /^--tickets?(=|$)/.test(word))
  if (words[0] !== 'host' || !isPub) return
  const variable = Object.keys(env).find((name) => name.startsWith(variablePrefix) && pasted.test(env[name] ?? ''))
  const index = words.findIndex((word) => pasted.test(word))
  if (variable === undefined && index < 0) return
  throw new Failure(
    `${variable ?? `argument ${index + 1}`} has a group's secret, link or ticket, or a member's token; nothing was started. ` +
      '--tickets takes the path of a file with tickets, and a pub must never get a secret.',
    exits.usage
  )
}
