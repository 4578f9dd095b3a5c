/**
 * Keeps a sorted, searchable index of a store's live names. Expired names are excluded, even if the
 * log still has them.
 *
 * Each list is built once, in slices that yield to the event loop, and is then updated. The store
 * itself would sort all names for every query.
 */
import { isLive, namesOf } from '../../../lib/host/core/inspect.js'
import { setImmediate as turn } from 'node:timers/promises'
import { unforeseenKey } from '../../../lib/host/core/random-ids.js'
import { eventKind } from '../../../lib/protocol/kinds/event.js'
import { BoundedMap } from '../../../lib/base/bounded-map.js'
import { Names, type Name } from '../../../lib/protocol/log/names.js'
import { isServerName } from '../../../lib/protocol/log/server-names.js'
import type { GossipNode } from '../../../lib/node/node.js'
import { searchesMax, sliceMs } from '../../common/limits.js'
import { shownName } from '../routes/added-kinds.js'
import { SortedNames } from './sorted-names.js'

/** A filter: a substring, and a kind or null for all kinds. */
export type Search = {
  text: string
  kind: string | null
  /** Whether to find names that begin with `_server/`, too. Default false. */
  isServer?: boolean
}

/** The result of a search. It is complete once `whole` resolves. */
type Result = { fits: (name: Name) => boolean; names: SortedNames; whole: Promise<void> }

export class Directory {
  /** Resolves once all names are indexed. */
  readonly whole: Promise<void>
  /** Rises whenever a name is added or removed. */
  version = 0
  /** The names that users see. */
  private readonly known: Names
  private readonly names: SortedNames
  /** For each window, its live names in the log. */
  private readonly parts = new Map<string, Set<string>>()
  private readonly results = new BoundedMap<string, Result>(searchesMax)

  constructor(private readonly node: GossipNode) {
    this.known = new Names(unforeseenKey())
    this.names = new SortedNames(this.known)
    node.store.on('expire', ({ kind, name }) => this.remove(kind, name))
    this.whole = this.readAll()
  }

  get size(): number {
    return this.names.size
  }

  /** How many names of each kind there are. */
  sizes(): [kind: string, size: number][] {
    return [...this.known.groups.values()].map(({ kind, size }) => [kind, size])
  }

  /** The spans in which a window has counted, shortest first. */
  spansOf(window: string): number[] {
    const cells = [...this.parts.get(window) ?? []].flatMap((text) => this.held('window', text)?.cells() ?? [])
    return [...new Set(cells.map(({ part }) => Number(part)))].sort((a, b) => a - b)
  }

  /** Adds the name of an accepted change, unless the name has expired. */
  add(kind: string, name: string): void {
    if (this.known.find(kind, name) === undefined) this.put(this.held(kind, name))
  }

  private put(name: Name | undefined): void {
    if (name === undefined || !isLive(this.node.core, name)) return
    const { kind } = name
    const text = shownName(kind, name.text)
    if (text !== name.text) {
      const parts = this.parts.get(text) ?? new Set()
      this.parts.set(text, parts.add(name.text))
    }
    if (this.known.find(kind, text) !== undefined) return
    const title = this.known.add(kind, text)
    this.names.add(title)
    for (const { fits, names } of this.results.values()) if (fits(title)) names.add(title)
    this.version += 1
  }

  /** Returns the matching names, sorted. The list stays live: it changes with the store. */
  async find({ text, kind, isServer = false }: Search): Promise<SortedNames> {
    await this.whole
    if (text === '' && kind === null && (isServer || !this.known.hasServerName)) return this.names
    const key = JSON.stringify([text, kind, isServer])
    const result = this.results.get(key) ?? this.search(text.toLowerCase(), kind, isServer)
    // Setting a known search again makes it the last to be evicted.
    this.results.set(key, result)
    await result.whole
    return result.names
  }

  private search(folded: string, kind: string | null, isServer: boolean): Result {
    const fits = (name: Name): boolean =>
      (kind === null || name.kind === kind) && (isServer || !isServerName(name.text)) && name.text.toLowerCase().includes(folded)
    const names = new SortedNames(this.known)
    const whole = inSteps(this.known, (name) => {
      if (fits(name)) names.add(name)
    })
    return { fits, names, whole }
  }

  private readAll(): Promise<void> {
    return inSteps(namesOf(this.node.core), (name) => {
      if (name.kind !== eventKind) this.put(name)
    })
  }

  /**
   * Handles an expired name. A window is removed only when all its names in the log have expired.
   */
  private remove(kind: string, name: string): void {
    const held = this.held(kind, name)
    // The name may have been written again before its `expire` event was emitted.
    if (held !== undefined && isLive(this.node.core, held)) return
    const text = shownName(kind, name)
    if (text !== name) {
      const parts = this.parts.get(text)
      if (parts === undefined || !parts.delete(name) || parts.size > 0) return
      this.parts.delete(text)
    }
    const title = this.known.find(kind, text)
    if (title === undefined) return
    for (const names of [this.names, ...[...this.results.values()].map((result) => result.names)]) names.delete(title)
    this.known.remove(title)
    this.known.release()
    this.version += 1
  }

  private held(kind: string, text: string): Name | undefined {
    return namesOf(this.node.core).find(kind, text)
  }
}

/** Visits all names, and yields to the event loop every `sliceMs`. */
async function inSteps(names: Names, each: (name: Name) => void): Promise<void> {
  let until = performance.now() + sliceMs
  for (const name of names) {
    each(name)
    if (performance.now() < until) continue
    await turn()
    until = performance.now() + sliceMs
  }
}
