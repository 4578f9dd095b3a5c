/**
 * Moves journals between simulated disks and real folders, and reads all values of a store.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { bigint, createStore, type Store, type StoreOptions } from '../../../../index.js'
import { promiseOf } from '../../../../lib/host/core/journal-closer.js'
import { budget, distinct, expiringCounter, expiringRegister, slidingWindow } from '../../../../addons/entries/kinds.js'
import { ReadOnlySnapshot } from '../../../../addons/journal/file/read-only-snapshot.js'
import { openJournal, type Journal } from '../../../../addons/entries/journal.js'
import { scratchFolder } from '../../../support/scratch.js'

export const kinds = [budget, distinct, expiringCounter, expiringRegister, slidingWindow]

export type Entries = ReadonlyMap<string, string>

/** Returns a function that gives paths in a temporary folder of one test. */
export function placeOf(): (name: string) => string {
  const root = scratchFolder()
  return (name) => join(root, name)
}

/** Writes entries to a new journal, and leaves it open, as a running host does. */
export async function hold(folder: string, entries: Entries): Promise<Journal> {
  const journal = await openJournal(folder)
  await promiseOf((done) => journal.write([...entries], done))
  return journal
}

export function close(journal: Journal): Promise<void> {
  return promiseOf((done) => journal.close(done))
}

export function entriesIn(folder: string): Entries {
  const [entries, snapshot] = [new Map<string, string>(), new ReadOnlySnapshot(folder)]
  snapshot.load((key, value) => (value === null ? entries.delete(key) : entries.set(key, value)))
  snapshot.close()
  return entries
}

/** The names and bytes of a folder's files. */
export function filesOf(folder: string): string[][] {
  return readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'hex')])
}

/** Runs a host on a folder while `use` runs, and returns its result. */
export async function withHost<Result>(
  folder: string,
  options: Partial<StoreOptions>,
  use: (store: Store) => Result | Promise<Result>
): Promise<Result> {
  const journal = await openJournal(folder)
  try {
    const store = createStore({ host: 'alpha', kinds, journal, ...options })
    try {
      return await use(store)
    } finally {
      await store.close()
    }
  } finally {
    await close(journal)
  }
}

export async function exportOf(store: Pick<Store, 'exportTo'>): Promise<string> {
  let text = ''
  await store.exportTo({ write: (more, done) => (text += more, done()), end: (done) => done() })
  return text
}

export const spanMs = 600_000

const readers: Record<string, (store: Store, name: string) => { value: unknown; expire?: unknown }> = {
  counter: (store, name) => store.counter(name),
  'counter:bigint': (store, name) => store.counter(name, bigint),
  register: (store, name) => store.register(name),
  set: (store, name) => ({ value: [...store.set(name).values()].sort(), expire: store.set(name).expire }),
  budget(store, name) {
    const { granted, left, expire } = store.use(budget, name)
    return { value: [granted, left], expire }
  },
  window: (store, name) => ({ value: [60_000, spanMs].map((ms) => store.use(slidingWindow, name, { spanMs: ms }).value) }),
  distinct: (store, name) => store.use(distinct, name),
  'expiring-counter': (store, name) => store.use(expiringCounter, name),
  'expiring-register': (store, name) => store.use(expiringRegister, name)
}

/** One line for each name, with its value and expiry. An expiring name without a value has none. */
export function valuesOf(store: Store): string[] {
  return store.names().flatMap(({ kind, name }) => {
    const { value, expire = null } = readers[kind]?.(store, name) ?? { value: 'unknown' }
    const text = typeof value === 'bigint' ? `${value}n` : JSON.stringify(value)
    return kind.startsWith('expiring') && expire === null ? [] : `${kind} ${name} = ${text} until ${String(expire)}`
  }).sort()
}
