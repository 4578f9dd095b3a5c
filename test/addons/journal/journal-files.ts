/**
 * Provides temporary folders and sample files for the tests of file journals.
 */
import { mkdtempSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import type { Entry, Journal } from '../../../lib/protocol/persistence/journal.js'
import { all, type Place, rejected, write } from './places.js'
import { scratchFolder } from '../../support/scratch.js'

export const firstBoot = 'first boot'

export const root = scratchFolder()

export function folder(): string {
  return mkdtempSync(join(root, 'folder-'))
}

/** Lists a journal's folder, without the space for its next lock. The note of the synced length has no fixed name, so its numbers are left out. */
export function namesIn(path: string): string[] {
  return readdirSync(path).filter((name) => name !== 'lock.reserve').map((name) => name.replace(/-[\da-f]+-\d+$/, '')).sort()
}

export const batches = fc.array(
  fc.array(fc.tuple(fc.constantFrom('a', 'b', 'c', 'd', 'e'), fc.option(fc.string({ maxLength: 60 }))), {
    minLength: 1,
    maxLength: 6
  }),
  { minLength: 1, maxLength: 30 }
)

type Ops = readonly (readonly (readonly [string, string | null])[])[]

/** Returns the live entries after applying `entries`, as text. */
function model(entries: readonly (readonly [string, string | null])[]): string {
  const map = new Map<string, string>()
  for (const [key, value] of entries)
    if (value === null) map.delete(key)
    else map.set(key, value)
  return JSON.stringify([...map].sort())
}

/**
 * Writes batches to a faulty disk, and stops within batch `end`. Returns the acknowledged entries
 * in order, and the entries tried after them.
 */
export async function history(
  place: Place,
  ops: Ops,
  end: number,
  odds: { write?: number; sync?: number; source?: boolean } = {}
): Promise<Outcome> {
  place.disk.faults.writeOdds = odds.write ?? 0
  place.disk.faults.syncOdds = odds.sync ?? 0
  const journal = place.open()
  all(journal)
  const now = new Map<string, string>()
  if (odds.source !== false)
    journal.source = {
      get size() {
        return now.size
      },
      entries: () => [...now].values()
    }
  const sure: Entry[] = []
  let tried: Entry[] = []
  for (const [i, batch] of ops.entries()) {
    for (const [key, value] of batch)
      if (value === null) now.delete(key)
      else now.set(key, value)
    tried.push(...batch)
    const written = rejected(write(journal, tried))
    if (i === end) {
      for (let turns = 0; turns < i % 7; turns += 1) await Promise.resolve()
      break
    }
    if ((await written) !== null) continue
    sure.push(...tried)
    tried = []
    place.later()
  }
  return { sure, tried, gaps: odds.source !== false }
}

type Outcome = { sure: Entry[]; tried: Entry[]; gaps: boolean }

/**
 * Whether the journal has all acknowledged entries, and a prefix of the tried ones. A source can
 * supply later values early; then each key may have any of its tried values.
 */
export function fits(journal: Journal, { sure, tried, gaps }: Outcome): boolean {
  const held = all(journal)
  if (gaps) {
    const keys = new Set([...sure, ...tried].map(([key]) => key).concat([...held.keys()]))
    return [...keys].every((key) => {
      const before = sure.findLast((entry) => entry[0] === key)?.[1] ?? null
      return [before, ...tried.flatMap((entry) => (entry[0] === key ? [entry[1]] : []))].includes(held.get(key) ?? null)
    })
  }
  const now = JSON.stringify([...held].sort())
  return Array.from({ length: tried.length + 1 }, (_, i) => model([...sure, ...tried.slice(0, i)])).includes(now)
}
