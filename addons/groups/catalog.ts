/**
 * Keeps the *catalog*: a device's groups with their secrets, its journals, and all unfinished work.
 *
 * The catalog is no room, so no stream can send it. All tabs share it. Each change is a
 * compare-and-swap, so a frozen tab blocks no other, and overwrites nothing when it wakes.
 */
import { GossipError, misuse, shown } from '../../lib/base/errors.js'
import { isObject } from '../../lib/base/json.js'
import { AsyncQueue } from '../common/async-queue.js'
import { parseJson } from '../../lib/base/parse-json.js'
import { isGroupRoom } from '../../lib/host/core/group-part.js'
import type { Device } from './device.js'
import type { GroupRow } from './group-row.js'

/** Each change rewrites the whole catalog. */
export const groupsMax = 1_000

const format = 1

export type JournalRow = {
  host: string | null
  /** A random name for the last tab's use of the journal. Null once another journal has all its changes. */
  holder: string | null
  /** The rooms that the journal must drop before any other use. */
  drops: string[]
}

export type Contents = {
  format: number
  /** A random name that lasts until the next `erase`. */
  epoch: string | null
  isErasing: boolean
  /** Set while a tab has stopped all others, for `leave` or `erase`. */
  lock: string | null
  journals: JournalRow[]
  groups: GroupRow[]
}

export function emptyContents(): Contents {
  return { format, epoch: null, isErasing: false, lock: null, journals: [], groups: [] }
}

export class GroupCatalog {
  /** The contents at the last read or write. */
  value = emptyContents()
  #version = 0
  readonly #queue = new AsyncQueue()

  constructor(private readonly device: Device, private readonly onChange: (isOwn: boolean) => void) {}

  find(id: string): GroupRow | undefined {
    return this.value.groups.find((group) => group.id === id)
  }

  /** Rejects with `ERR_DISK`, or with `ERR_JOURNAL` for a damaged or newer catalog. */
  refresh(): Promise<void> {
    return this.#queue.run(() => this.#read())
  }

  /** Resolves when the reads and changes so far have ended. */
  idle(): Promise<void> {
    return this.#queue.run(() => Promise.resolve())
  }

  /** Lets `change` edit a copy of the latest contents, and stores that. `change` may run again, and may throw to refuse. */
  update<Result>(change: (draft: Contents) => Result): Promise<Result> {
    return this.#queue.run(async () => {
      for (;;) {
        await this.#read()
        const before = JSON.stringify(this.value)
        const draft = parseJson(before) as Contents
        const result = change(draft)
        const text = JSON.stringify(draft)
        if (text === before) return result
        if (!await this.device.write(this.#version + 1, text)) continue
        this.#take(this.#version + 1, draft, true)
        return result
      }
    })
  }

  async #read(): Promise<void> {
    const { version, text } = await this.device.read()
    if (version !== this.#version) this.#take(version, text === null ? emptyContents() : parse(text), false)
  }

  #take(version: number, contents: Contents, isOwn: boolean): void {
    this.#version = version
    this.value = contents
    this.onChange(isOwn)
  }
}

/** @throws GossipError `ERR_OPTION`. The error shows only an id, because another text may be a link. */
export function groupIn({ groups }: Contents, id: string): GroupRow {
  const group = groups.find((one) => one.id === id)
  if (group !== undefined) return group
  const what = typeof id === 'string' && isGroupRoom(id) ? `this device has no group ${shown(id)}` : "that is not a group's id"
  throw misuse(`${what}: pass an id from groups.list, or the awaited result of create or join`)
}

/** @throws GossipError `ERR_FULL` */
export function checkSpace({ groups }: Contents): void {
  if (groups.length < groupsMax) return
  throw new GossipError('ERR_FULL', `a device keeps ${groupsMax} groups at most; nothing was changed. Leave one first.`)
}

export function damagedError(): GossipError {
  return new GossipError('ERR_JOURNAL', 'the list of groups is damaged; nothing was changed. Restore it from a backup.')
}

function parse(text: string): Contents {
  let contents: unknown
  try {
    contents = parseJson(text)
  } catch {
    // The parser's error would quote secrets.
    throw damagedError()
  }
  if (!isObject(contents)) throw damagedError()
  if (contents['format'] === format) return contents as Contents
  const problem = `the list of groups is of format ${shown(contents['format'])}, and this version knows ${format}`
  throw new GossipError('ERR_JOURNAL', `${problem}; nothing was changed. Reload the page, or update pull-gossip.`)
}
