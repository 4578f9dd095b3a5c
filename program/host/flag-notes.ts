/**
 * Finds flag values that are valid but probably mistakes, for warnings in the host's log.
 *
 * An unset shell variable leaves a list empty: `--connect "$PEER"`. `docker run --env-file` keeps
 * quotes and comments in values, so `PULL_GOSSIP_JOURNAL="/data/journal"` is not on the volume.
 */
import type { Command, Option } from 'commander'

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
  return () => command.options.flatMap((option) => {
    const value: unknown = command.getOptionValue(option.attributeName())
    const source = command.getOptionValueSource(option.attributeName())
    const variable = source === 'env' ? option.envVar : undefined
    const more = variable === undefined ? null : addedTo(process.env[variable] ?? '')
    if (more !== null) {
      return [
        `${variable} is taken with the ${more}, as \`docker run --env-file\` passes it: remove that from the file, ` +
        `unless it is intended`
      ]
    }
    if (!Array.isArray(value)) return []
    if (value.length === 0) return [`${variable ?? option.long} is empty: the host runs without it`]
    return empty.has(option) ? [`one ${option.long} is empty, and is ignored`] : []
  })
}

/** Names the shell syntax that an env file left in a value. Returns null if there is none. */
function addedTo(value: string): string | null {
  return /^(["']).*\1$/s.test(value) ? 'quotation marks around it' : /\s#/.test(value) ? 'comment behind it' : null
}
