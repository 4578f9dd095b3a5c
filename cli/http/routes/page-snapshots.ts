/**
 * Serves `/view`: snapshots of a host for the page, as server-sent events. Slow readers skip some.
 */
import { parseJson } from '../../../lib/base/parse-json.js'
import { fillingOf } from '../../../lib/host/core/inspect.js'
import type { Doubt } from '../../../lib/host/core/coherence.js'
import { unfollowedPeers } from '../../../lib/host/core/inspect.js'
import type { Member } from '../../../addons/node/mesh/members.js'
import type { NodePeer } from '../../../addons/node/node.js'
import type { Statistics } from '../../../lib/host/core/peer-view.js'
import type { Store } from '../../../lib/host/store/store.js'
import { isMarkerKind, unmarked } from '../../../lib/protocol/log/marker-names.js'
import type { Identity } from '../../../lib/protocol/signed/identity.js'
import { hostsMax, idleViewMs, viewMs } from '../../common/limits.js'
import { atPath, type Route } from '../answer.js'
import { EventStream } from '../event-stream.js'
import { shownName } from './added-kinds.js'
import { isKept, isOfReset } from './kept-after-removal.js'
import { cut, rowOf } from './status.js'
import type { HeardItem } from '../state/bus-buffer.js'
import { peersOf } from '../state/traffic.js'
import type { Noted, HostStateWatch } from '../state/host-state.js'
import { membersOf } from '../state/members.js'

/**
 * A shortened change, or a bus event (kind `event`). Changes and events are numbered separately.
 */
export type TailLine = { number: number; at: number; host: string; from: string | null; kind: string; name: string; text: string }

/** A snapshot of a host for its page. */
export type View = {
  host: string
  at: number
  coherent: boolean
  since: number
  doubts: Doubt[]
  /** At most `hostsMax` peers. Those in doubt are never left out in favour of others. */
  peers: NodePeer[]
  peersCount: number
  /** All members of the network, sorted by name. */
  members: Member[]
  /** Hosts that wrote stored changes, but have no link to this host. A pub lists none. */
  others: string[]
  /** Links between other members, as far as this host's peers have told them. */
  farLinks: [string, string][]
  statistics: Statistics
  /** The message of the alarm that history fills the store; else null. */
  filling: string | null
  names: number
  /** Rises whenever a name is added or removed. */
  namesVersion: number
  /** Rises with every change. */
  changes: number
  tail: TailLine[]
  writable: boolean
  /** Null unless the host is signed. `readAt` changes when it has read its follow file. `unfollowed` names some of `peers`. */
  pub: { identity: Identity; readAt: number; unfollowed: string[] } | null
}

/** A page's position: the numbers of changes and events that it has seen or skipped. */
type Above = { changes: number; events: number }

/** Returns a snapshot, with the changes and events after the position `above`. */
function viewOf(watch: HostStateWatch, above: Above, writable: boolean): View {
  const { node, directory, pub } = watch
  const { store } = node
  const doubts = store.doubts()
  const doubted = new Set(doubts.map(({ host }) => host))
  const all = peersOf(node)
  const there = new Set(all.map(({ host }) => host))
  const peers = all.length <= hostsMax
    ? all
    : [...all].sort((a, b) => Number(doubted.has(b.host)) - Number(doubted.has(a.host))).slice(0, hostsMax)
  const shown = new Set(peers.map(({ host }) => host))
  return {
    host: node.host,
    at: Date.now(),
    coherent: store.coherent,
    since: watch.since,
    doubts: doubts.slice(0, hostsMax),
    peers,
    peersCount: all.length,
    members: membersOf(node),
    // The writers of a pub are its members' devices, of which most are offline.
    others: pub !== null ? [] : [...watch.hosts].filter((host) => host !== node.host && !there.has(host)),
    farLinks: watch.farLinks.pairs(),
    statistics: store.statistics(),
    filling: fillingOf(node.core)?.message ?? null,
    names: directory.size,
    namesVersion: directory.version,
    changes: watch.count,
    writable,
    pub: pub === null
      ? null
      : {
        identity: pub.signed.identity,
        readAt: pub.readAt,
        unfollowed: unfollowedPeers(node.core).filter((host) => shown.has(host))
      },
    tail: [
      ...watch.tail(above.changes).map((noted) => changeLine(store, noted)),
      ...watch.busBuffer.tail(above.events).map(eventLine)
    ].sort((a, b) => a.at - b.at)
  }
}

/** Formats a change with the current value of its name. */
function changeLine(store: Store, { number, at, change, from }: Noted): TailLine {
  const { host, kind, name: given, part } = change
  if (isMarkerKind(kind))
    return {
      number,
      at,
      host,
      from,
      kind: unmarked(kind),
      name: given,
      text: isOfReset(change) ? '(reset)' : isKept(store, unmarked(kind), given) ? '(deleted its part)' : '(deleted)'
    }
  const name = shownName(kind, given)
  const { value, elements } = rowOf(store, kind, name, () => [Number(part)])
  return { number, at, host, from, kind, name, text: elements === undefined ? value : `${elements}: ${value}` }
}

function eventLine({ number, at, host, name, json }: HeardItem): TailLine {
  const { args } = parseJson(json) as { args: unknown }
  return { number, at, host, from: null, kind: 'event', name: cut(name), text: cut(JSON.stringify(args)) }
}

/** Returns the position in a last event id. An id of another run starts at the current position. */
function aboveIn(id: string, run: string, here: Above): Above {
  const [given, changes = NaN, events = NaN] = id.split('-').map((part, i) => (i === 0 ? part : Number(part)))
  if (given !== run || !(Number(changes) <= here.changes) || !(Number(events) <= here.events)) return here
  return { changes: Math.max(0, Number(changes)), events: Math.max(0, Number(events)) }
}

export function viewRoute(watch: HostStateWatch, enter: () => () => void): Route {
  return atPath('view', ({ writer, raw }) => {
    const leave = enter()
    const [last = ''] = [raw.headers['last-event-id']].flat()
    return {
      stream: (response) => {
        const here = (): Above => ({ changes: watch.count, events: watch.busBuffer.count })
        let above = aboveIn(last, watch.busBuffer.run, here())
        let sent = { content: '', at: 0 }
        const sendView = (): void => {
          if (!stream.hasSpace) return
          const view = viewOf(watch, above, writer)
          const content = JSON.stringify({ ...view, at: 0 })
          // The page draws each snapshot. It needs a few equal ones, to know that the host is there.
          if (content === sent.content && Math.abs(view.at - sent.at) < idleViewMs) return
          sent = { content, at: view.at }
          above = here()
          stream.tell('view', view)
        }
        const ticking = setInterval(sendView, viewMs)
        const stream = new EventStream(response, () => {}, () => {
          clearInterval(ticking)
          leave()
        }, () => `${watch.busBuffer.run}-${above.changes}-${above.events}`)
        sendView()
      }
    }
  })
}
