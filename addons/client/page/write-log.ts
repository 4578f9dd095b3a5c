/**
 * Defines the stored form of a page's writes: a *record*, which is a log of changes.
 *
 * In format 2, each save appends one *part* under the key `[2,"name",number]`. The part has the
 * writes that are new or have changed, by their ids, and null for those that are gone. The record
 * is named by what those keys have in common. 0.19.0 takes such a key for a confirmation that is
 * meant for another page, so it neither reads nor deletes the part.
 *
 * In format 1, a record is one array of all writes, whose key is the record's name. It is only read.
 */
import { parseJson } from '../../../lib/base/parse-json.js'
import type { Pending, Write } from './pending-writes.js'
import { isRemoval, type SharedWait } from './removal-gate.js'

/** What some parts hold. `numbers` has the number of each write, and as keys of their own the numbers that have a write. */
export type State = { keys: string[]; numbers: Map<Write | Pending['sent'], Pending['sent']> }

/**
 * What one save adds. `text` is null if there is nothing to add. Call `commit` when the part is on the
 * disk; it returns the state of the whole record.
 */
export type Part = { key: string; text: string | null; state: State; commit: () => State }

/** The last part's `wait` is that of all removals, so that a change of it does not rewrite them. */
type StoredPart = { wait: SharedWait; writes: Record<number, Pending | null> }

/** Pages up to 0.17.0 stored some writes as `edit`, with a placeholder in `write`. */
type OldWrite = Pending & { edit?: Write | null }

/** Returns the name of a record of format 2. */
export function logName(name: string): string {
  return `[2,"${name}",`
}

export function isLog(name: string): boolean {
  return name.startsWith('[2,')
}

/** Groups keys by the names of their records. Any other key that begins with `[` belongs to none. */
export function recordsOf(keys: readonly string[]): Map<string, string[]> {
  const records = new Map<string, string[]>()
  for (const key of keys.filter((key) => isLog(key) || !key.startsWith('['))) {
    const name = key.replace(/\d+]$/, '')
    if (!records.has(name)) records.set(name, [])
    records.get(name)?.push(key)
  }
  return records
}

export class WriteLog {
  /** Whether the disk has all parts so far, and they are of format 2. Only then may another one follow. */
  canAppend: boolean
  /** What the disk has, as of the last `commit`. */
  readonly state: State
  readonly #entries = new Map<Pending, { id: number; text: string }>()
  /** The writes for the next part, and whether each is still to be kept. */
  #changes = new Map<Pending, boolean>()
  #nextId = 0
  /** All numbers have ten digits, so the keys sort in their order. */
  #lastNumber = 1e9
  /** The characters of all parts, and those of the latest text of each write. */
  #length = 0
  #liveLength = 0
  #waitText = ''

  /** `keys` and `texts` are what the disk has under this name. */
  constructor(readonly name: string, keys: string[] = [], texts: readonly string[] = []) {
    this.state = { keys, numbers: new Map() }
    for (const [id, one] of Object.entries(isLog(name) ? parseParts(texts) : parseArray(texts[0]))) {
      this.#nextId = Number(id) + 1
      if (one !== null) this.#enter(one, Number(id), this.state)
    }
    for (const text of texts) this.#length += text.length
    this.canAppend = isLog(name) && texts.length > 0
    if (this.canAppend) this.#lastNumber = parseInt((keys.at(-1) as string).slice(name.length))
  }

  get writes(): Pending[] {
    return [...this.#entries.keys()]
  }

  /** Whether more than half of the record is outdated. Rewriting it then costs less than its parts did. */
  get isWasteful(): boolean {
    return this.#length > 2 * this.#liveLength
  }

  /** Notes that a write may have changed, or is gone. */
  note(one: Pending, isKept = true): void {
    this.#changes.set(one, isKept)
  }

  /** Returns the part with the changes since the last one. */
  takePart(wait: SharedWait): Part {
    this.#lastNumber += 1
    const [changes, key] = [this.#changes, `${this.name}${this.#lastNumber}]`]
    const state: State = { keys: [key], numbers: new Map() }
    const fields: string[] = []
    this.#changes = new Map()
    for (const [one, isKept] of changes) {
      const old = this.#entries.get(one)
      this.#entries.delete(one)
      this.#liveLength -= old?.text.length ?? 0
      const id = old?.id ?? this.#nextId++
      const text = isKept ? this.#enter(one, id, state) : undefined
      if (text !== old?.text) fields.push(`"${id}":${text ?? 'null'}`)
    }
    const waitText = JSON.stringify(wait)
    const hasNews = fields.length > 0 || (this.#length > 0 && waitText !== this.#waitText)
    const text = hasNews ? `{"wait":${waitText},"writes":{${fields.join()}}}` : null
    this.#waitText = waitText
    this.#length += text?.length ?? 0
    this.canAppend = false
    return { key, text, state, commit: () => this.#commit(changes.keys(), state) }
  }

  /** Returns the text of the write. */
  #enter(one: Pending, id: number, { numbers }: State): string {
    const text = JSON.stringify(one)
    this.#entries.set(one, { id, text })
    this.#liveLength += text.length
    if (one.write) numbers.set(one.write, one.sent).set(one.sent, undefined)
    return text
  }

  #commit(changed: Iterable<Pending>, part: State): State {
    const { keys, numbers } = this.state
    for (const { write, sent } of changed) for (const held of [write ?? sent, sent]) numbers.delete(held)
    for (const [held, sent] of part.numbers) numbers.set(held, sent)
    keys.push(...part.keys)
    this.canAppend = this.#length > 0
    return this.state
  }
}

function parseParts(texts: readonly string[]): StoredPart['writes'] {
  const parts = texts.map((text) => parseJson(text) as StoredPart)
  const writes: StoredPart['writes'] = {}
  for (const part of parts) Object.assign(writes, part.writes)
  for (const one of Object.values(writes)) if (one && !one.isAside && isRemoval(one.write)) Object.assign(one, parts.at(-1)?.wait)
  return writes
}

function parseArray(text = '[]'): StoredPart['writes'] {
  return (parseJson(text) as OldWrite[]).map(({ edit, ...one }) => ({ ...one, write: edit ?? one.write }))
}
