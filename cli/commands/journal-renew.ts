/**
 * Implements `journal renew`, which writes the values of stopped hosts to a new journal.
 */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { renew, type Renewed, type RenewProgress } from '../../addons/entries/journal.js'
import { limitsOf } from '../common/flags.js'
import { Terminal } from '../common/terminal.js'
import { figure, plain } from '../common/text.js'

export type RenewFlags = { to: string; host?: string; limit?: string[]; json?: boolean }

/** Without a terminal, the progress is a line this often. */
const noteMs = 5_000

/** A fleet without disks leaves thousands of hosts. A note names this many. */
const hostsMax = 10

const verbs = { read: 'reading', merge: 'merging', build: 'building', write: 'writing' }

/** Prints the generation on stdout, and all else on stderr, so that a script can keep it. */
export async function renewJournals(from: string[], { to, host, limit, json = false }: RenewFlags): Promise<void> {
  const terminal = new Terminal(json)
  let notedAt = performance.now()
  const onProgress = ({ step, folder, done, total }: RenewProgress): void => {
    const text = `${verbs[step]} ${folder}: ${figure(done)} of ${figure(total)}`
    if (process.stderr.isTTY) return terminal.progress(text)
    if (performance.now() < notedAt + noteMs) return
    notedAt = performance.now()
    terminal.note(text)
  }
  const renewed = await renew({ from, to, host, limits: limitsOf(limit), onProgress }).finally(() => terminal.clear())
  if (!json) { for (const line of notesOn(renewed, to)) terminal.note(line) }
  noteOwner(terminal, to)
  terminal.answer(renewed, () => renewed.generation)
}

/** Root gives the new journal away, but cannot know which user runs the host. */
function noteOwner(terminal: Terminal, to: string): void {
  if (process.geteuid?.() !== 0) return
  const { uid } = statSync(join(to, 'journal'))
  if (uid === 0) return
  terminal.note(`the new journal belongs to the user with id ${uid}; if the host runs as another user, run chown -R USER ${to}`)
}

function listOf(hosts: string[]): string {
  const rest = hosts.length > hostsMax ? ` and ${figure(hosts.length - hostsMax)} more` : ''
  return `${hosts.slice(0, hostsMax).map((host) => plain(host)).join(', ')}${rest}`
}

function notesOn({ generation, host, cells, cellsBefore, copied, otherHosts }: Renewed, to: string): string[] {
  return [
    `renewed: ${figure(cellsBefore)} cells are now ${figure(cells)}`,
    ...(copied === 0
      ? []
      : [`${figure(copied)} of them keep their history, because this program does not know their kind or numbers`]),
    ...(otherHosts.length === 0
      ? []
      : [`no journal was given for ${listOf(otherHosts)}: writes that only these hosts hold are lost`]),
    `start ${plain(host)} on the journal ${to}, the other hosts on empty folders, and all with --generation ${generation}`
  ]
}
