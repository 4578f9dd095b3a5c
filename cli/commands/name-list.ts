/**
 * Prints a list of names with their values: for people, as JSON, or as CSV.
 */
import type { Command } from 'commander'
import { flag } from '../common/flags.js'
import type { HostClient } from '../common/host-client.js'
import type { Row } from '../http/routes/status.js'
import type { Terminal } from '../common/terminal.js'
import { begin, reads, printDoubts, type AskFlags, type Coherent } from './shared.js'
import { partsOf, topOf } from './name-pages.js'

export type ListFlags = AskFlags & { kind?: string; csv?: boolean; prefix?: string; top?: number }

/** How a command shows a name. */
type Shown<Item> = {
  command: string
  columns: readonly (keyof Item & string)[]
  itemOf: (row: Row) => Item
  text: (item: Item, terminal: Terminal) => string
}

/** Adds the flags of a command that lists names. */
export function lists(command: Command): Command {
  return reads(command)
    .addOption(flag('--prefix <text>', 'only names that begin with it, like customers/17/'))
    .addOption(flag('--csv', 'print CSV with a header line, for a spreadsheet'))
}

/**
 * Prints the names that contain `text`, sorted by name, or with `top` by value. Then prints the
 * hosts whose changes may be missing.
 */
export async function list<Item extends object>(
  text: string | undefined,
  { csv = false, prefix = '', top, ...flags }: ListFlags,
  shown: Shown<Item>
): Promise<void> {
  // `--csv` overrides PULL_GOSSIP_JSON.
  const { client, terminal } = await begin(csv ? { ...flags, json: false } : flags)
  const query = new URLSearchParams({
    ...(text === undefined ? {} : { search: text }),
    ...(prefix === '' ? {} : { prefix }),
    ...(flags.kind === undefined ? {} : { kind: flags.kind })
  })
  // The list is incoherent if any of its parts is. Coherence can change between two requests.
  let whole: Coherent = { coherent: true }
  let isEmpty = true
  if (csv) terminal.answer(null, () => shown.columns.join())
  const onWait = (isWaiting: boolean): void => (
    isWaiting ? terminal.progress('the host does not answer; the list goes on once it runs again') : terminal.clear()
  )
  for await (const answer of top === undefined ? partsOf(client, query, onWait) : topOf(client, query, top)) {
    if (!answer.coherent) whole = answer
    for (const row of answer.rows) {
      isEmpty = false
      const item = shown.itemOf(csv || terminal.json ? { ...row, value: await wholeValueOf(client, row) } : row)
      const fields = (): string[] => shown.columns.map((column) => terminal.data(String(item[column])))
      await terminal.item(item, () => (csv ? csvOf(fields()) : shown.text(item, terminal)))
    }
  }
  if (isEmpty && !terminal.json) noteOnPattern(terminal, shown.command, text)
  printDoubts(terminal, flags, whole)
}

/** A list shortens long values, and leaves out those of large sets. This asks for such a value by its name. */
async function wholeValueOf(client: HostClient, { kind, name, value, elements = 0 }: Row): Promise<string> {
  if (!value.endsWith('…') && (value !== '' || elements === 0)) return value
  const isBigint = kind === 'counter:bigint'
  const path = `/${isBigint ? 'counter' : kind}s/${encodeURIComponent(name)}${isBigint ? '?numbers=bigint' : ''}`
  const { value: whole } = await client.get(path) as { value: unknown }
  return isBigint ? String(whole) : kind === 'set' ? (whole as string[]).toSorted().join(', ') : JSON.stringify(whole)
}

/** Warns if a search without results looks like a pattern, as `watch` would take it. */
function noteOnPattern(terminal: Terminal, command: string, text = ''): void {
  const [, start = ''] = /^(.+?)[*?]/.exec(text) ?? []
  if (start !== '') {
    terminal.note(
      `no name has "${text}" in it: ${command} takes a text, not a pattern. --prefix ${start} lists the names with that prefix`
    )
  }
}

/**
 * Formats a line of CSV (RFC 4180). A field that a spreadsheet would run as a formula gets a
 * leading apostrophe.
 */
function csvOf(fields: readonly string[]): string {
  return fields.map((field) => {
    const text = /^[\0- ]*[=+@-]/.test(field) && !/^-\d+$/.test(field) ? `'${field}` : field
    return /[",;\s]/.test(field) ? `"${text.replaceAll('"', '""')}"` : text
  }).join()
}
