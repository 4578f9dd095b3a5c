/**
 * Serves the state of a host: `/mode`, `/health`, `/stats`, `/peers` and `/explain/NAME`.
 */
import { generationOf, journalOf } from '../../../lib/host/core/inspect.js'
import type { Doubt } from '../../../lib/host/core/coherence.js'
import { isGossipError } from '../../../lib/base/errors.js'
import { bigint } from '../../../lib/protocol/kinds/bigint.js'
import { ownerOf } from '../../../lib/protocol/signed/identity.js'
import { budget, distinct, expiringCounter, expiringRegister, slidingWindow } from '../../../addons/entries/kinds.js'
import type { Until } from '../../../lib/host/store/handles/handle.js'
import type { Store } from '../../../lib/host/store/store.js'
import { reasonOf } from '../../common/link-failure.js'
import { shownMax } from '../../common/limits.js'
import type { KindName } from '../../common/kinds.js'
import { refusalsOf } from '../../common/refusal-advice.js'
import { version } from '../../common/version.js'
import { atPath, checkReading, nameIn, type Answer, type Request, type Route } from '../answer.js'
import { defaultSpanMs } from './added-kinds.js'
import { expiryOf, reading } from './value-answer.js'
import { peersOf } from '../state/traffic.js'
import { isClosed, journalFault } from './probes.js'
import type { HostStateWatch } from '../state/host-state.js'

/**
 * One name in a list. A set also has its size, and a budget its total grants. A window with another
 * span than the default has the value of each span.
 */
export type Row = {
  kind: string
  name: string
  value: string
  elements?: number
  granted?: number
  /** When the name or its value ends, in milliseconds since 1970. */
  expire?: number
  spans?: { spanMs: number; value: number }[]
}

/**
 * A host in doubt, with the cause if known: a failed dial, refused changes, or a failing journal.
 */
export type Doubted = Doubt & { cause?: string }

export function factRoutes(watch: HostStateWatch): Route[] {
  const { node } = watch
  const { store } = node
  return [
    atPath('health', (request) => health(watch, request)),
    atPath('mode', () => ({ json: { demo: false, hosts: [node.host] } })),
    atPath('stats', () => ({
      json: {
        host: node.host,
        version,
        generation: generationOf(node.core) ?? undefined,
        journal: journalOf(node.core) !== null,
        ...store.statistics()
      }
    })),
    atPath('peers', () => ({ json: { ...reading(store, node.host, peersOf(node)), listening: node.info() } })),
    (request) => {
      const name = nameIn(request, 'explain')
      if (name === null) return null
      checkReading(request.method)
      const owner = ownerOf(name)
      const isUnfollowed = owner !== null && watch.pub?.follows(owner) === false
      return { json: { ...reading(store, name, store.explain(name)), ...(isUnfollowed ? { unfollowed: owner } : {}) } }
    }
  ]
}

/**
 * Reports whether the host is coherent, since when, and why not. A closed store is never coherent.
 * `unwritable` and `oldFollows` do not affect the status. `oldKey` does.
 */
function health({ node, since, journalless, keyFault, pub }: HostStateWatch, { isOperator }: Request): Answer {
  const followFault = pub?.fault ?? null
  const told = (why: string): string => (isOperator ? why : 'see the log of the host.')
  const closed = isClosed(node)
  const coherent = node.store.coherent && !closed
  const unwritable = journalFault(node)
  const doubts = node.store.doubts().map((doubt): Doubted => {
    const { host, why } = doubt
    const causes: Partial<Record<Doubt['why'], () => string | undefined>> = {
      disconnected: () => {
        const failure = node.links.failureOf(host)
        return failure === undefined ? undefined : reasonOf(host, failure)?.why
      },
      unclaimed: () => (journalless.has(host) ? 'its journal cannot be written; see its own log' : undefined),
      refused: () => (
        node.store.peers().flatMap((peer) => (peer.host === host ? refusalsOf(node.host, peer) : [])).join('; ') || undefined
      )
    }
    const cause = causes[why]?.()
    return cause === undefined ? doubt : { ...doubt, cause }
  })
  const json = {
    host: node.host,
    coherent,
    since,
    doubts,
    ...(closed ? { closed } : {}),
    ...(unwritable === null ? {} : { unwritable }),
    ...(keyFault === null ? {} : { oldKey: told(keyFault) }),
    ...(followFault === null ? {} : { oldFollows: told(followFault) })
  }
  return { status: coherent && keyFault === null ? 200 : 503, json }
}

/** How lists show a value of each kind. */
const summaries: Record<KindName, (store: Store, name: string, spansOf: () => number[]) => Omit<Row, 'kind' | 'name'>> = {
  counter: (store, name) => summaryOf(store.counter(name), String),
  'counter:bigint': (store, name) => summaryOf(store.counter(name, bigint), String),
  register: (store, name) => summaryOf(store.register(name), JSON.stringify),
  set(store, name) {
    const set = store.set(name)
    // Sorted, because each host holds the elements in its own order of arrival.
    return { value: set.size > 100 ? '' : cut([...set.values()].sort().join(', ')), elements: set.size, ...expiryOf(set) }
  },
  budget(store, name) {
    const held = store.use(budget, name)
    return { value: String(held.left), granted: held.granted, ...expiryOf(held) }
  },
  window(store, name, spansOf) {
    const spans = spansOf().map((spanMs) => ({ spanMs, value: store.use(slidingWindow, name, { spanMs }).value }))
    const shown = spans.find(({ spanMs }) => spanMs === defaultSpanMs) ?? spans[0]
    return { value: String(shown?.value ?? 0), ...(spans.some(({ spanMs }) => spanMs !== defaultSpanMs) ? { spans } : {}) }
  },
  distinct: (store, name) => summaryOf(store.use(distinct, name), String),
  'expiring-counter': (store, name) => summaryOf(store.use(expiringCounter, name), String),
  'expiring-register': (store, name) => summaryOf(store.use(expiringRegister, name), JSON.stringify)
}

function summaryOf(
  held: { value: unknown; expire: Until | null },
  format: (value: unknown) => string | undefined
): Pick<Row, 'value' | 'expire'> {
  return { value: cut(format(held.value) ?? ''), ...expiryOf(held) }
}

/**
 * Returns a name with its shortened value. The value is empty if this host cannot read the kind or
 * the name. `spansOf` says which spans of a window to read.
 */
export function rowOf(store: Store, kind: string, name: string, spansOf = () => [defaultSpanMs]): Row {
  try {
    return { kind, name, ...(Object.hasOwn(summaries, kind) ? summaries[kind as KindName](store, name, spansOf) : { value: '' }) }
  } catch (error) {
    // A peer can write a name that no handle accepts. Streams call this from timers, where an error
    // would end the host.
    if (!isGossipError(error)) throw error
    return { kind, name, value: '' }
  }
}

/** Truncates a text to `shownMax` characters, and marks the cut with "…". */
export function cut(text: string): string {
  return text.length <= shownMax ? text : `${text.slice(0, shownMax).replace(/[\ud800-\udbff]$/, '')}…`
}
