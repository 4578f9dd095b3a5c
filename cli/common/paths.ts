/**
 * Expands `~/` in all flags and arguments that name a file or a folder.
 */
import type { Command, Option } from 'commander'
import { withHome } from '../../addons/journal/expand-home.js'

export function isPath({ flags }: Option): boolean {
  return /<(path|file|folder)>/.test(flags)
}

/** Call it after parsing, before the action of the command. */
export function expandPaths(command: Command): void {
  for (const name of command.options.filter(isPath).map((option) => option.attributeName())) {
    const value: unknown = command.getOptionValue(name)
    if (typeof value === 'string') command.setOptionValueWithSource(name, withHome(value), command.getOptionValueSource(name))
  }
  for (const [i, argument] of command.registeredArguments.entries()) {
    const value: unknown = command.processedArgs[i]
    if (typeof value === 'string' && ['file', 'folder'].includes(argument.name())) command.processedArgs[i] = withHome(value)
  }
}
