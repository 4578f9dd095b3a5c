/**
 * Translates the entries of a room's journal (`persistence/entries.ts`) into rows of a log.
 *
 * It decodes no value, so it needs neither the room's options nor its keys.
 */
import { limits } from '../../base/limits.js'
import { eventKind } from '../../protocol/kinds/event.js'
import type { TimelineJson } from '../../protocol/lives/timeline.js'
import { latest, type Expire } from '../../protocol/log/expire-time.js'
import type { Seq } from '../../protocol/log/seq-set.js'
import { lifeKey, nameKey, type Life } from '../../protocol/persistence/entries.js'
import { entriesToRedo } from '../../protocol/persistence/transactions.js'
import { ownerOf as identityOf } from '../../protocol/signed/identity.js'
import { expiresByName } from '../../protocol/signed/rules.js'
import type { SealField } from '../../protocol/wire/message.js'
import { hostIn } from '../rows/owner.js'
import { lineText, RowBuilder, type Claim, type RunHead } from '../rows/row.js'

type Entries = ReadonlyMap<string, string>

/** `more` has an event's arrival, and then the `"number.place"` of a seal. */
type Cell = { kind: string; text: string; part: string; author: string; seq: Seq; expire: Expire; body: unknown; more: unknown[] }

/** Returns the JSON of the rows; none for an empty room. */
export function rowsOf(entries: Entries, at: number): string[] {
  const [owner, life, , , , ownTimeline] = valueOf<Life>(entries, lifeKey) ?? []
  const cells = cellsOf(entries)
  if (owner === undefined || cells.length === 0) return []
  const ends = endsOf(entries, identityOf(owner) === null ? cells : cells.filter(({ kind }) => expiresByName(kind)))
  const hasExpiries = ends.size > 0 || cells.some(({ expire }) => expire !== null)
  const expiry = hasExpiries ? { graceMs: limits.graceMs, skewMsMax: limits.skewMsMax } : undefined
  const rows = new RowBuilder(() => ({ at, owner, expiry }))
  for (const { kind, text, part, author, seq, expire, body, more } of cells) {
    const sealed = more.at(-1)
    const [seal, place] = typeof sealed === 'string' ? sealed.split('.').map(Number) : []
    const headOf = (): RunHead => {
      const timeline = author === `${hostIn(owner)}~${life}` ? ownTimeline : valueOf(entries, `b${author}`)
      return {
        author,
        kind,
        timeline: timeline as TimelineJson | null ?? undefined,
        seal: valueOf<SealField>(entries, `z${seal}`)
      }
    }
    const known = ends.get(nameKey({ kind, text })) ?? null
    rows.add(seal ?? `${author} ${kind}`, headOf, lineText(seq, text, part, JSON.stringify(body), expire, known, place))
  }
  return rows.end(ofLetter(entries, 'h').map(claimOf), [])
}

/** Returns the cells by seq, including those of the redo records that a crash has left. */
function cellsOf(entries: Entries): Cell[] {
  const cells = new Map<string, Cell>()
  for (const [key, value] of [...entries, ...entriesToRedo(ofLetter(entries, 'x'))]) {
    if (key[0] !== 'c' || value === null) continue
    const [kind, text, part, author] = JSON.parse(key.slice(1)) as [string, string, string, string]
    const [seq, expire, body, ...more] = JSON.parse(value) as [Seq, Expire, unknown, ...unknown[]]
    if (seq > (cells.get(key)?.seq ?? 0)) cells.set(key, { kind, text, part, author, seq, expire, body, more })
  }
  const arrivalOf = ({ kind, more }: Cell): number => (kind === eventKind ? more[0] as number : 0)
  return [...cells.values()].sort((a, b) => arrivalOf(a) - arrivalOf(b) || a.seq - b.seq)
}

/** Returns the expiries of these cells' names, by `nameKey`. */
function endsOf(entries: Entries, cells: readonly Cell[]): Map<string, Expire> {
  const ends = new Map<string, Expire>()
  for (const cell of cells) {
    const key = nameKey(cell)
    const [stored = null] = [valueOf<Expire | [Expire]>(entries, key)].flat()
    const end = latest(ends.get(key) ?? stored, cell.expire)
    if (end !== null) ends.set(key, end)
  }
  return ends
}

function claimOf([key, value]: [string, string]): Claim {
  const [have, ranges] = JSON.parse(value) as [Claim[1], Claim[2]]
  return [key.slice(1), have, ranges]
}

function ofLetter(entries: Entries, letter: string): [key: string, value: string][] {
  return [...entries].filter(([key]) => key[0] === letter)
}

function valueOf<Value>(entries: Entries, key: string): Value | undefined {
  return JSON.parse(entries.get(key) ?? 'null') as Value | null ?? undefined
}
