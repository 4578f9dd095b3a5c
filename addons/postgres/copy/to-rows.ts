/**
 * Translates the entries of a room's journal into rows of a log.
 */
import { limits } from '../../../lib/base/limits.js'
import { latest, type Expire } from '../../../lib/protocol/log/expire-time.js'
import { readRaw, type RawCell } from '../raw-entries.js'
import { ownerOf as identityOf, type Identity } from '../../../lib/protocol/signed/identity.js'
import { expiresByName } from '../../../lib/protocol/signed/content-rules.js'
import { callsMark } from '../../../lib/protocol/signed/seal-journal.js'
import { keyOf, lineText, RowBuilder, type Call, type RunHead } from '../rows/row.js'

/** Returns the JSON of the rows; none for an empty room. */
export function rowsOf(entries: ReadonlyMap<string, string>, at: number): string[] {
  const journal = readRaw(entries)
  const identities = new Set([...entries.keys()].filter((key) => /^[ef]/.test(key)).map((key) => key.slice(1) as Identity))
  const calls = [...identities].map((one): Call => [one, entries.has(`f${one}`) ? entries.get(`f${one}`) === 'true' : null])
  if (journal === null || journal.cells.length + calls.length === 0) return []
  const { owner, cells, timelines, vector } = journal
  const ends = endsOf(identityOf(owner) === null ? cells : cells.filter(({ kind }) => expiresByName(kind)))
  const hasExpiries = ends.size > 0 || cells.some(({ expire }) => expire !== null)
  const expiry = hasExpiries ? { graceMs: limits.graceMs, skewMsMax: limits.skewMsMax } : undefined
  const rows = new RowBuilder(() => ({ at, owner: owner.replace(callsMark, ''), expiry }))
  for (const { kind, text, part, author, seq, expire, body, seal, place } of cells) {
    const headOf = (): RunHead => ({ author, kind, timeline: timelines.get(author), seal })
    const known = ends.get(keyOf(kind, text)) ?? null
    rows.add(seal ?? `${author} ${kind}`, headOf, lineText(seq, text, part, JSON.stringify(body), expire, known, place))
  }
  return rows.end(vector, [], calls)
}

/** Returns the expiries of these cells' names, by `keyOf`. */
function endsOf(cells: readonly RawCell[]): Map<string, Expire> {
  const ends = new Map<string, Expire>()
  for (const cell of cells) {
    const key = keyOf(cell.kind, cell.text)
    const end = latest(ends.get(key) ?? cell.end, cell.expire)
    if (end !== null) ends.set(key, end)
  }
  return ends
}
