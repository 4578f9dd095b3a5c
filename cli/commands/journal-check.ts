/**
 * Implements `journal check`.
 */
import { check, type Checked } from '../../addons/entries/journal.js'
import { exits } from '../common/exit-codes.js'
import { Terminal } from '../common/terminal.js'
import { bytes, figure, plain, table } from '../common/text.js'
import { noJournalError } from './journal-store.js'

/** Prints the state of a journal. Sets exit code 1 if it is damaged. */
export async function checkJournal(folder: string, { json = false }: { json?: boolean }): Promise<void> {
  const found = await check(folder)
  if (found.state === 'none') throw noJournalError(folder)
  new Terminal(json).answer({ ...found, kinds: Object.fromEntries(found.kinds) }, () => table(rows(found)))
  if (found.state === 'damaged') process.exitCode = exits.failed
}

function rows(found: Checked): string[][] {
  const { state, bytes: all, wholeBytes, records, entries, host, life, generation, kinds, durable, closed, pid, aside } = found
  const states = {
    none: '',
    whole: 'whole',
    torn: `torn in its last record, which is normal after a crash: the next write removes ${bytes(all - wholeBytes)}`,
    damaged: `damaged at byte ${
      figure(wholeBytes)
    }: the data before it is kept. If the host refuses to start, use --restored once`
  }
  const cells = [...kinds].sort(([a], [b]) => a < b ? -1 : 1).map(([kind, count]) => `${figure(count)} ${plain(kind)}`).join(', ')
  const closing = closed ? ', and closed' : ', and not closed'
  return [
    ['state', states[state]],
    ['host', host === null ? 'unknown' : plain(host.replace('~', ', '))],
    ['life', life === null ? 'unknown' : plain(life)],
    ...(generation === null ? [] : [['generation', generation]]),
    ['size', `${bytes(all)}, ${figure(entries)} entries in ${figure(records)} records`],
    ['cells', cells === '' ? 'none' : cells],
    ['written', `${durable === 'sync' ? 'to the disk (sync)' : 'in batches'}${pid === null ? closing : ''}`],
    ...(pid === null ? [] : [['open in', `process ${pid}`]]),
    ...(aside ? [['beside it', 'journal.damaged, an earlier journal that was damaged']] : [])
  ]
}
