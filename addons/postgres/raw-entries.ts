/**
 * Reads and builds a journal's entries (`entries.ts`) without a replica, for copies between storages.
 *
 * It decodes no value, so it needs neither the store's options nor its keys.
 */
import { parseJson } from '../../lib/base/parse-json.js'
import { eventKind } from '../../lib/protocol/kinds/event.js'
import type { TimelineJson } from '../../lib/protocol/lives/timeline.js'
import type { Expire } from '../../lib/protocol/log/expire-time.js'
import type { Seq } from '../../lib/protocol/log/seq-set.js'
import type { SealField } from '../../lib/protocol/wire/message.js'
import {
  cellKey,
  heldKey,
  lifeKey,
  nameKey,
  readLife,
  sealKey,
  timelineKey,
  type StoredLife
} from '../../lib/protocol/persistence/entries.js'
import { entriesToRedo } from '../../lib/protocol/persistence/transactions.js'

export type RawCell = {
  kind: string
  text: string
  part: string
  author: string
  seq: Seq
  expire: Expire
  body: unknown
  /** The expiry that is stored for the cell's name. */
  end: Expire
  /** The cells of one seal share this object. */
  seal: SealField | undefined
  /** The cell's position in its seal. */
  place: number | undefined
}

export type RawJournal = {
  /** The host, with its mode and generation. */
  owner: string
  life: string
  /** Events and the cells of sets stand in the order of their arrival. */
  cells: RawCell[]
  timelines: Map<string, TimelineJson>
  vector: [author: string, have: Seq, ranges: [Seq, Seq][]][]
}

type Entries = ReadonlyMap<string, string>

/** Returns the host in a journal's owner. */
export function hostIn(owner: string): string {
  return owner.replace(/~.*/s, '')
}

/** Returns null for a journal without an owner. */
export function readRaw(entries: Entries): RawJournal | null {
  const { owner, life = '', timeline: ownTimeline } = readLife(entries.get(lifeKey))
  if (owner === undefined) return null
  const timelines = new Map(valuesOf<TimelineJson>(entries, 'b'))
  const own = `${hostIn(owner)}~${life}`
  if (ownTimeline == null) timelines.delete(own)
  else timelines.set(own, ownTimeline as TimelineJson)
  const held = valuesOf<[Seq, [Seq, Seq][]]>(entries, 'h')
  return { owner, life, cells: cellsOf(entries), timelines, vector: held.map(([id, [have, ranges]]) => [id, have, ranges]) }
}

/** Returns the entries of a journal whose `life` has not written yet. */
export function buildRaw({ owner, life, cells, timelines, vector }: RawJournal): Map<string, string> {
  const entries = new Map<string, unknown>([
    [lifeKey, [owner, life, null, null, 0, null] satisfies StoredLife],
    [heldKey(`${hostIn(owner)}~${life}`), [0, [], 0]]
  ])
  const seals = new Map<SealField, number>()
  for (const { kind, text, part, author, seq, expire, body, end, seal, place } of cells) {
    const value = [seq, expire, body]
    if (kind === eventKind || kind === 'set') value.push(entries.size)
    if (seal !== undefined) {
      const number = seals.get(seal) ?? seals.size + 1
      seals.set(seal, number)
      entries.set(sealKey(number), seal)
      value.push(`${number}.${place}`)
    }
    entries.set(cellKey({ author: { id: author }, part, name: { kind, text } }), value)
    if (end !== null) entries.set(nameKey({ kind, text }), end)
  }
  for (const [id, timeline] of timelines) entries.set(timelineKey({ id }), timeline)
  for (const [id, have, ranges] of vector) entries.set(heldKey(id), [have, ranges])
  return new Map([...entries].map(([key, value]) => [key, JSON.stringify(value)]))
}

/** Returns the cells by their stored arrival or else by seq, including those of the redo records that a crash has left. */
function cellsOf(entries: Entries): RawCell[] {
  const seals = new Map(valuesOf<SealField>(entries, 'z'))
  const cells = new Map<string, RawCell & { arrival: number }>()
  for (const [key, value] of [...entries, ...entriesToRedo(ofLetter(entries, 'x'))]) {
    if (key[0] !== 'c' || value === null) continue
    const [kind, text, part, author] = parseJson(key.slice(1)) as [string, string, string, string]
    const [seq, expire, body, ...more] = parseJson(value) as [Seq, Expire, unknown, ...unknown[]]
    if (seq <= (cells.get(key)?.seq ?? 0)) continue
    const arrival = typeof more[0] === 'number' ? more[0] : 0
    const sealed = more.at(-1)
    const [number, place] = typeof sealed === 'string' ? sealed.split('.').map(Number) : []
    const [end = null] = [parseJson(entries.get(nameKey({ kind, text })) ?? 'null') as Expire | [Expire]].flat()
    cells.set(key, { kind, text, part, author, seq, expire, body, end, seal: seals.get(String(number)), place, arrival })
  }
  return [...cells.values()].sort((a, b) => a.arrival - b.arrival || a.seq - b.seq)
}

function ofLetter(entries: Entries, letter: string): [key: string, value: string][] {
  return [...entries].filter(([key]) => key[0] === letter)
}

/** Returns the parsed entries of one type, with the rest of their keys. */
function valuesOf<Value>(entries: Entries, letter: string): [string, Value][] {
  return ofLetter(entries, letter).map(([key, value]) => [key.slice(1), parseJson(value) as Value])
}
