/**
 * Defines the commands `completion` and `man`. Both are generated from the command definitions.
 */
import { Argument, type Command } from 'commander'

/** A command, with the words that lead to it. */
type Subcommand = { path: string[]; command: Command }

export function shellCommands(program: Command): void {
  program.command('completion').summary('print a tab completion script for bash, zsh or fish')
    .description('Prints a script that completes commands and flags.')
    .addArgument(new Argument('<shell>', 'which shell').choices(['bash', 'zsh', 'fish']))
    .addHelpText(
      'after',
      `
Examples:
  $ pull-gossip completion bash > ~/.local/share/bash-completion/completions/pull-gossip
  $ pull-gossip completion zsh > ~/.pull-gossip.zsh && echo 'source ~/.pull-gossip.zsh' >> ~/.zshrc
  $ pull-gossip completion fish > ~/.config/fish/completions/pull-gossip.fish`
    )
    .action((shell: string) => {
      process.stdout.write(completionOf(program, shell))
    })
  program.command('man').summary('print all help as a man page').description('Prints all help as a man page.')
    .addHelpText('after', '\nExample:\n  $ pull-gossip man > ~/.local/share/man/man1/pull-gossip.1')
    .action(() => {
      process.stdout.write(manOf(program))
    })
}

/** Returns a shell script that completes commands and flags. */
function completionOf(program: Command, shell: string): string {
  const all = subcommandsOf(program)
  return shell === 'fish'
    ? fish(all)
    : `${shell === 'zsh' ? 'autoload -U +X compinit bashcompinit && compinit && bashcompinit\n' : ''}${bash(all)}`
}

function subcommandsOf(command: Command, path: string[] = []): Subcommand[] {
  return [{ path, command }, ...below(command).flatMap((one) => subcommandsOf(one, [...path, one.name()]))]
}

/** Returns the subcommands that the help shows. */
function below(command: Command): readonly Command[] {
  const visible = command.createHelp().visibleCommands(command)
  return command.commands.filter((one) => visible.includes(one))
}

function flagsOf({ options }: Command): string[] {
  return options.flatMap(({ long, hidden }) => (long === undefined || long === null || hidden ? [] : [long]))
}

/**
 * Returns the words that can follow a command: subcommands, or the choices of its first argument.
 */
function wordsOf(command: Command): [word: string, summary: string][] {
  const names = below(command).map((
    one
  ): [string, string] => [one.name(), one.summary() || one.description().split('. ')[0] || ''])
  const { argChoices = [], description = '' } = command.registeredArguments[0] ?? {}
  return [...names, ...argChoices.map((choice): [string, string] => [choice, description])]
}

function bash(all: readonly Subcommand[]): string {
  const paths = all.filter(({ path }) => path.length > 0).map(({ path }) => `'${path.join(' ')}'`)
  const cases = all.flatMap(({ path, command }) => {
    const label = `'${path.join(' ')}':`
    const words = [...wordsOf(command).map(([word]) => word), ...flagsOf(command), '--help']
    // After a flag that takes a value, only its choices fit. Without choices the shell completes
    // file names.
    const values = command.options.filter(({ required }) => required).map(({ long, argChoices = [] }) => {
      return `    ${label}${long}) words='${argChoices.join(' ')}' ;;`
    })
    return [...values, `    ${label}*) words='${words.join(' ')}' ;;`]
  })
  return `_pull_gossip() {
  local i typed='' next words='' word="\${COMP_WORDS[COMP_CWORD]}" before="\${COMP_WORDS[COMP_CWORD-1]}"
  if [[ "$word" == '=' ]]; then word=''; elif [[ "$before" == '=' ]]; then before="\${COMP_WORDS[COMP_CWORD-2]}"; fi
  for ((i = 1; i < COMP_CWORD; i++)); do
    next="\${typed:+$typed }\${COMP_WORDS[i]}"
    case "$next" in
    ${paths.join('|')}) typed="$next" ;; esac
  done
  case "$typed:$before" in
${cases.join('\n')}
  esac
  COMPREPLY=($(compgen -W "$words" -- "$word"))
}
complete -o default -F _pull_gossip pull-gossip
`
}

/** As in bash, a word is a command only in a command's position: a counter may be called "set". */
function fish(all: readonly Subcommand[]): string {
  const quoted = (text: string): string => `'${text.replace(/[\\']/g, '\\$&')}'`
  const paths = all.filter(({ path }) => path.length > 0).map(({ path }) => quoted(path.join(' ')))
  const lines = all.flatMap(({ path, command }) => {
    const start = `complete -c pull-gossip -n ${quoted(['__pull_gossip_at', ...path].join(' '))}`
    return [
      ...wordsOf(command).map(([word, summary]) => `${start} -f -a ${word} -d ${quoted(summary)}`),
      ...command.options.flatMap(({ long, description, hidden, required, argChoices }) => {
        const value = argChoices !== undefined ? ` -x -a ${quoted(argChoices.join(' '))}` : required ? ' -r' : ''
        return long == null || hidden ? [] : [`${start} -l ${long.slice(2)}${value} -d ${quoted(description)}`]
      })
    ]
  })
  return `function __pull_gossip_at
  set -l typed
  for word in (commandline -opc)
    set -l next $typed $word
    contains -- "$next" ${paths.join(' ')}; and set typed $next
  end
  test "$typed" = "$argv"
end
complete -c pull-gossip -l help -d 'display help for command'
${lines.join('\n')}
`
}

/** Returns all help texts as a man page. */
function manOf(program: Command): string {
  const sections = subcommandsOf(program).filter(({ path }) => path.length > 0).map(({ path, command }) => (
    `.SS pull\\-gossip ${escaped(path.join(' '))}\n${verbatim(helpOf(command))}`
  ))
  return [
    `.TH PULL\\-GOSSIP 1 "" "pull-gossip ${program.version() ?? ''}"`,
    '.SH NAME',
    `pull\\-gossip \\- ${escaped(program.description())}`,
    '.SH SYNOPSIS',
    '.B pull\\-gossip',
    'COMMAND [ARGUMENT...] [FLAG...]',
    '.SH DESCRIPTION',
    verbatim(helpOf(program)),
    '.SH COMMANDS',
    ...sections,
    ''
  ].join('\n')
}

/** Returns the output of `--help`, with its examples. */
function helpOf(command: Command): string {
  let text = ''
  const before = command.configureOutput()
  command.configureOutput({
    writeOut: (more) => {
      text += more
    },
    getOutHelpWidth: () => 78,
    getOutHasColors: () => false
  })
  command.outputHelp()
  command.configureOutput(before)
  return text.trim()
}

function verbatim(text: string): string {
  return `.nf\n${text.split('\n').map(escaped).join('\n')}\n.fi`
}

/** Escapes text for roff. */
function escaped(text: string): string {
  return text.replaceAll('\\', '\\e').replaceAll('-', '\\-').replace(/^(?=[.'])/, '\\&')
}
