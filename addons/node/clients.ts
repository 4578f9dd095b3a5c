/**
 * Lets a node serve clients: connects a `ClientServer` with the node's links and events.
 */
import { FirstSync, skipMs, type PeerSurvey } from '../common/first-sync.js'
import { ClientServer } from '../client/server/server.js'
import { forwardingChannel } from '../client/messages.js'
import type { Awaiting } from '../../lib/protocol/wire/message.js'
import { isGossipError, shown } from '../../lib/base/errors.js'
import type { Core } from '../../lib/host/core/core.js'
import type { Store } from '../../lib/host/store/store.js'
import { mismatchOf } from './links/link-refusals.js'
import type { Links } from './links/links.js'
import type { Messenger } from './packets/messenger.js'
import type { Platform } from './platform.js'

export function clientServerOf(node: Messenger, store: Store, platform: Platform, random?: () => number): ClientServer {
  const { links } = node
  // A client repeats its writes until it has an answer, so a lost packet needs no warning.
  const channel = node.channel(forwardingChannel).on('lost', () => {})
  let quietUntil = store.core.time.now() + skipMs
  const server = new ClientServer(store, {
    session: (host) => {
      const link = links.dial.link(host)
      return link === null ? undefined : links.open.get(link)?.session
    },
    send: (host, packet) => {
      try {
        channel.send(host, packet)
      } catch (error) {
        // The packet exceeds a limit that the user has lowered. A client must not end the process.
        if (!isGossipError(error)) throw error
        node.warn(error)
      }
    },
    firstSync: new FirstSync(store.core, store.replica.log.size > 0, surveyorOf(store.core, links)),
    unsynced: () => {
      if (store.core.time.now() < quietUntil) return
      quietUntil = Infinity
      platform.warn(unsyncedText(store))
    },
    full: (limit, address) => links.reportLimit(limit, address),
    mismatch: (error, address) => links.reportRefusal(mismatchOf(error)?.why ?? 'right', address, error),
    warn: (message) => platform.warn(message)
  }, random)
  channel.on('message', (host, packet) => {
    if (node.closing === null) server.forwarder.receive(host, packet)
  })
  return server
}

function unsyncedText({ core }: Store): string {
  const awaiting = [...core.coherence.expected].filter((host) =>
    core.replica.sessions.with(host).some(({ peer }) => peer?.awaiting !== undefined)
  )
  const peers = [...core.doubts().map(({ host }) => shown(host)), ...awaiting.map((host) => `the peers of ${shown(host)}`)].join(
    ', '
  )
  return `${shown(core.host)} has not caught up with ${peers} since it started, so its clients must wait, or are not coherent. ` +
    'If such a host is gone permanently, take it out of connect and expect.'
}

/** Returns a function that surveys the hosts that a node dials or expects. */
function surveyorOf({ coherence, replica: { sessions } }: Core, links: Links): () => PeerSurvey {
  const received = new Set<string>()
  return () => {
    const awaiting = new Map<string, Awaiting>()
    for (const host of coherence.expected) {
      // What a peer still lacks of this host's data is no matter for clients.
      const session = sessions.with(host).find(({ peer, receives }) => !receives || peer?.claimed === true)
      if (session === undefined || received.has(host)) continue
      if (session.receives && session.peer?.awaiting !== undefined) awaiting.set(host, session.peer.awaiting)
      else received.add(host)
    }
    const missing = coherence.behind().filter((host) => !received.has(host) && !awaiting.has(host))
    const answering = missing.flatMap((host) => sessions.with(host)).filter(({ heartbeat }) => !heartbeat.silent)
    // An address stands for its host until that host has answered.
    const isFirstDial = missing.some((whom) => whom.includes('://') && links.failureOf(whom) === undefined)
    return {
      received: received.size,
      awaiting: [...awaiting.values()],
      isFetching: answering.length > 0 || isFirstDial,
      changes: answering.reduce((sum, { counts }) => sum + counts.changesIn - counts.duplicates, 0),
      lostAt: missing.length > 0 ? Infinity : null
    }
  }
}
