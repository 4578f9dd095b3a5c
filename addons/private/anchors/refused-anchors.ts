/**
 * Keeps a member in sync if its pub refuses nothing but its anchors. That happens to a reader
 * without the right to write, and at a full pub. The user has written nothing that could be lost.
 */
import type { Session } from '../../../lib/protocol/sync/session.js'
import { anchorsIn } from './anchor.js'

/** Returns the refusals that the session gets. Anchors that it leaves out count as acknowledged. */
export function withoutAnchors(session: Session, refused: ReadonlyMap<string, number>): ReadonlyMap<string, number> {
  const { peer, replica: { log, own } } = session
  if (peer === null || refused.size === 0) return refused
  const anchors = [...anchorsIn(log).values()].filter(({ author }) => author.host === own.host)
  const lag = anchors.reduce((sum, { author, seq, last }) => {
    const held = peer.held(author)
    return sum + author.held.missing(held, seq) - author.held.missing(held, last)
  }, 0)
  if (peer.lag > lag) return refused
  for (const { author, seq } of anchors) peer.recordEntry({ key: author.id, have: seq, dots: [] })
  return new Map()
}
