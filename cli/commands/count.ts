/**
 * Defines `pull-gossip count [FILE]`, which counts lines into replicated counters.
 */
import { InvalidArgumentError, type Command } from 'commander'
import type { CountFlags } from '../count/run.js'
import { flag } from '../common/flags.js'
import { asks } from './shared.js'

export function countCommand(program: Command): void {
  asks(program.command('count [file]')).summary('count the lines of a log or CSV file into counters')
    .description(
      'Counts the lines of a file or stdin into a running host: in one counter, or one for each value of a field. ' +
        'Counts from many machines add up to one total.'
    )
    .addOption(flag(
      '--by <field>',
      'one counter for each value of a field: a JSON key (a.b if nested), a logfmt key, ' +
        'a column number,\na column name (CSV, TSV, IIS), or for an access log: remote, user, method, path, status, bytes'
    ))
    .addOption(flag('--name <name>', 'the name of the counter; with --by, the prefix of the names').default('lines'))
    .addOption(
      flag('--format <format>', 'split columns at commas, tabs, or any white space; not needed for .csv and .tsv files')
        .choices(['csv', 'tsv', 'text'])
    )
    .addOption(
      flag('--header <answer>', 'whether the first row of a table is a header; needed if --by is a number').choices(['yes', 'no'])
    )
    .addOption(
      flag('--delimiter <character>', "what separates the cells, if a table's first row leaves that open").argParser(delimiterIn)
    )
    .addOption(
      flag('--encoding <name>', 'the encoding of text without a byte-order mark, such as windows-1252; by default UTF-8')
        .argParser(encodingIn)
    )
    .addOption(flag('--follow', 'wait for the file and for more lines, also after rotation, like tail -F'))
    .addOption(flag('--even-so', 'do not wait until the host has heard from all expected peers'))
    .addOption(flag('--inexact', 'go on when lines may be missing, count twice or be misread; the exit code is then 1'))
    .addHelpText(
      'after',
      `
Examples:
  $ tail -F access.log | pull-gossip count --by status
  $ pull-gossip count /var/log/nginx/access.log --follow --by status --name nginx
  $ pull-gossip count events.ndjson --by user.country

With --by, empty lines do not count, and a line without the field counts as "(none)". Only the first 1 MiB of a line is read.
The input may be compressed with gzip or zstd.

Guarantees:
  The host stores a position for each log in a register. It says how far each file of the log was counted.
  The host writes a batch of counts together with its position, and accepts it only once. So each line counts exactly once:
  - when this program is killed at any moment and started again,
  - when the log is rotated, even several times between two runs: by rename, by copytruncate, or by a link to a new file.
    Older files may be compressed with gzip or zstd, and must be in the log's folder, or all in one of its subfolders.
  - when the file is replaced by one with the same lines and more, or its volume gets another device number,
  - when two processes count one file into one host with the same --name and --by.
  If the count may become wrong, it stops and says why. docs/operations/count.md lists what it cannot notice.
  A pipe has no position. If this program is killed, lines that it has read but not sent are lost.`
    )
    .action(async (file: string | undefined, flags: CountFlags) => (await import('../count/run.js')).count(file, flags))
}

function delimiterIn(text: string): string {
  if (text.length === 1 && text !== '"') return text
  throw new InvalidArgumentError("Give one character, such as ';'. For tabs, use --format tsv.")
}

/** Lines are split before they are decoded, which works for all encodings but UTF-16. */
function encodingIn(text: string): string {
  try {
    const { encoding } = new TextDecoder(text)
    if (!encoding.startsWith('utf-16')) return encoding
  } catch {
    // The name is unknown.
  }
  throw new InvalidArgumentError('Give a name such as windows-1252 or shift_jis. UTF-16 needs a byte-order mark, and no flag.')
}
