/**
 * Passes what a replica and its sessions report on to the core's readers, events and pending waits.
 */
import type { GossipListener } from '../../protocol/sync/listener.js'
import type { Core } from './core.js'

export function observerOf(core: Core): GossipListener {
  return {
    change: (change) => {
      for (const reader of core.readers) reader.change?.(change)
    },
    expire: (name) => {
      for (const reader of core.readers) reader.expire?.(name)
    },
    life: (lives) => core.notify('life', lives),
    connect: (session) => {
      const { host } = session.peer as { host: string }
      if (session.options.expected) core.expectByLabel(host)
      else if (core.coherence.named.has(host)) core.expectPeer(host)
      if (!session.isHidden) core.notify('connect', core.peer(session))
      core.gracefulClose?.review()
    },
    sync: (session) => {
      core.ackWaiter?.review()
      if (!session.isHidden) core.notify('sync', core.peer(session))
    },
    disconnect: (session, error) => {
      const host = session.peer?.host
      if (host !== undefined && session.left) core.coherence.leave(host, core.replica.sessions)
      core.reviewPeers(session)
      core.gracefulClose?.review()
      if (host !== undefined && !session.isHidden) core.notify('disconnect', core.peer(session), error)
      if (host === undefined && error !== null) core.notify('error', error)
      core.streams.ended(session, error)
      core.readiness?.ended(session, error)
    },
    refused: (session, code, count, by) => core.notify('refused', { peer: core.peer(session), code, count, by }),
    obstacle: (session) => core.notify('obstacle', core.peer(session)),
    differ: (session, count) => core.notify('differs', { peer: core.peer(session), count }),
    impostor: (session, author, seq) => core.notify('impostor', { author, seq, peer: core.peer(session) }),
    acknowledge: (session) => {
      core.ackWaiter?.review()
      for (const reader of core.readers) reader.acknowledge?.(session)
      core.gracefulClose?.review()
    },
    review: () => core.reviewPeers(),
    fault: (error) => core.reportError(error)
  }
}
