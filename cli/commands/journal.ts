/**
 * Defines the commands `pull-gossip journal check|backup|export|import|copy|renew|upgrade FOLDER`, and their help.
 */
import { hostname } from 'node:os'
import type { Command, Option } from 'commander'
import { schemaFlag } from '../common/database-url.js'
import { durableFlag, flag, generationFlag, limitFlag, numberFlag, textFlag } from '../common/flags.js'
import type { CopyFlags } from './journal-copy.js'
import type { RenewFlags } from './journal-renew.js'
import type { ExportFlags } from './journal-export.js'
import type { ImportFlags } from './journal-import.js'
import type { UpgradeFlags } from './journal-upgrade.js'

const identityFlag = (): Option => textFlag('--identity-file <path>', 'for a signed journal: the secret of its host')
const netFlag = (): Option => textFlag('--net <name>', 'for a signed journal: the name of its network')

export function journalCommand(program: Command): void {
  const journal = program.command('journal').summary("check, back up, export, import, copy or renew a host's data on disk")
    .description('Works on the folder in which `pull-gossip host --journal FOLDER` saves a host.')
  checkCommand(journal)
  backupCommand(journal)
  exportCommand(journal)
  importCommand(journal)
  renewCommand(journal)
  copyCommand(journal)
  upgradeCommand(journal)
}

function checkCommand(journal: Command): void {
  journal.command('check <folder>').summary('show its state, its host and a summary of its content')
    .description(
      'Reads the journal in a folder and shows its state, even while a host uses it. Changes nothing. ' +
        'Exit code 1 if the journal is damaged or missing.'
    )
    .addOption(flag('--json', 'print JSON'))
    .addHelpText(
      'after',
      `
A torn journal ends in the middle of its last record, which is normal after a crash. That record was
never acknowledged, and the next start removes it.
If an interrupted copy tore it, it is a backup: start its host once with --restored.
A damaged journal keeps all data before the damage. Unless a power loss explains the damage, its host
starts only with --restored. Its peers then send the rest, as far as they have it.

Example:
  $ pull-gossip journal check /var/lib/pull-gossip/beta`
    )
    .action(async (folder: string, flags: { json?: boolean }) => (await import('./journal-check.js')).checkJournal(folder, flags))
}

function backupCommand(journal: Command): void {
  journal.command('backup <folder>').summary('copy it, even while its host runs')
    .description('Copies the folder of a store or of rooms. The copy has all that was written before this command began.')
    .addOption(
      textFlag('--to <folder>', 'the new folder for a backup; it appears only when it is complete').makeOptionMandatory()
    )
    .addHelpText(
      'after',
      `
To restore, stop the host, put the copy in the place of its folder, and start it once with --restored.

Example:
  $ pull-gossip journal backup data --to backups/monday`
    )
    .action(async (folder: string, flags: { to: string }) => (await import('./journal-backup.js')).backUpJournal(folder, flags))
}

function exportCommand(journal: Command): void {
  journal.command('export <folder>').summary('write its changes as lines of JSON')
    .description(
      'Writes the changes in a journal as NDJSON, one per line, to stdout or a file. ' +
        'The journal is not changed. ' +
        'Exit code 1 if the journal is damaged; the data before the damage is still written.'
    )
    .addOption(textFlag('--output <file>', 'write to this file, which appears only when it is complete'))
    .addOption(identityFlag())
    .addOption(netFlag())
    .addOption(limitFlag())
    .addHelpText(
      'after',
      `
Events and expired names are not exported.

Examples:
  $ pull-gossip journal export data | gzip > alpha.ndjson.gz
  $ pull-gossip journal export data --output alpha.ndjson`
    )
    .action(async (folder: string, flags: ExportFlags) => (await import('./journal-export.js')).exportJournal(folder, flags))
}

function importCommand(journal: Command): void {
  journal.command('import <folder> [file]').summary('read an export into a journal')
    .description(
      'Reads an export from a file or stdin into the journal in a folder. Creates the journal if needed. ' +
        'Known changes are skipped, so an interrupted import can be run again. Exit code 1 if a line was refused.'
    )
    .addOption(flag('--host <name>', 'the host name, if the journal has none yet'))
    .addOption(generationFlag())
    .addOption(identityFlag())
    .addOption(netFlag())
    .addOption(durableFlag())
    .addOption(numberFlag('--after <lines>', 'skip this many lines, to continue an interrupted import', 0))
    .addOption(limitFlag())
    .addOption(flag('--json', 'print the result as JSON'))
    .addHelpText(
      'after',
      `
Examples:
  $ pull-gossip journal import data alpha.ndjson --host alpha
  $ zcat alpha.ndjson.gz | pull-gossip journal import data`
    )
    .action(async (folder: string, file: string | undefined, flags: ImportFlags) => {
      await (await import('./journal-import.js')).importJournal(folder, file, flags)
    })
}

function renewCommand(journal: Command): void {
  journal.command('renew <folders...>').summary('write the values of stopped hosts to a new journal, without their history')
    .description(
      'Merges the journals of a stopped network into a new one with the same values, and prints its generation. ' +
        'The given journals are not changed. A write that none of them holds is lost.'
    )
    .addOption(textFlag('--to <folder>', 'the folder for the new journal; it must be empty or missing').makeOptionMandatory())
    .addOption(textFlag('--host <name>', 'the host that starts on the new journal; by default that of the first folder'))
    .addOption(limitFlag())
    .addOption(flag('--json', 'print the result as JSON'))
    .addHelpText(
      'after',
      `
Afterwards, start every host with --generation: one on the new journal, and the others on empty folders.
Hosts, journals and exports from before are then refused. docs/operations/years.md has all steps.

Example:
  $ pull-gossip journal renew alpha beta gamma --to alpha-2`
    )
    .action(async (folders: string[], flags: RenewFlags) => (await import('./journal-renew.js')).renewJournals(folders, flags))
}

function copyCommand(journal: Command): void {
  journal.command('copy <from> <to>').summary('copy rooms from a folder into PostgreSQL, or back')
    .description(
      "Copies all rooms, and a pub's tokens and admissions. Stop the hosts of the source first. " +
        'The source is not changed, and an interrupted copy can be run again.'
    )
    .addOption(textFlag('--host <name>', 'the host that will use the new folder').default(hostname()))
    .addOption(schemaFlag())
    .addOption(flag('--json', 'print the result as JSON'))
    .addHelpText(
      'after',
      `
Examples:
  $ pull-gossip journal copy rooms postgres://gossip@127.0.0.1/gossip
  $ pull-gossip journal copy postgres://gossip@127.0.0.1/gossip rooms-2 --host pub`
    )
    .action(async (from: string, to: string, flags: CopyFlags) =>
      (await import('./journal-copy.js')).copyJournal(from, to, flags)
    )
}

function upgradeCommand(journal: Command): void {
  journal.command('upgrade <url>').summary('upgrade the schema in PostgreSQL, while its servers run')
    .description(
      "A server does this at its start, if its user has the right. Otherwise run this command as the schema's owner. " +
        'Older servers keep working.'
    )
    .addOption(schemaFlag())
    .addOption(flag('--json', 'print the result as JSON'))
    .addHelpText('after', '\nExample:\n  $ pull-gossip journal upgrade postgres://owner@127.0.0.1/gossip')
    .action(async (url: string, flags: UpgradeFlags) => (await import('./journal-upgrade.js')).upgradeSchema(url, flags))
}
