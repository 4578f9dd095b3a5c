/**
 * Builds the result of `node.peers()`.
 *
 * A host is "kept" if the node stays connected to it, after `connect` or `keep`.
 */
import { withoutToken } from '../../../lib/base/redact-address.js'
import type { Core } from '../../../lib/host/core/core.js'
import { absentViews, type PeerView } from '../../../lib/host/core/peer-view.js'
import type { Link } from '../../dial/link.js'
import type { Links } from './links.js'

/** A snapshot of a host that is connected or kept. */
export type NodePeer = PeerView & {
  /** The address that this node dialled, without its user and query, or else the one that the host advertises. */
  uri: string | null
  /** Whether this node keeps the host. */
  kept: boolean
  /** Whether the host keeps this node; null if that is not known. */
  keptThere: boolean | null
  /** The number of packets for the host that are unsent or unconfirmed. */
  packets: number
}

/**
 * Lists the connected or kept hosts. A host is listed as soon as its hello arrives, even if `Dial`
 * has not chosen its link yet.
 */
export function peersOf(core: Core, links: Links): NodePeer[] {
  const { dial } = links
  const absent = absentViews(core.replica)
  const openByHost = links.open.byHost()
  const peers = [...new Set([...dial.hosts(), ...openByHost.keys()])].map((host): NodePeer => {
    const link = dial.link(host)
    const open = link === null ? openByHost.get(host) : links.open.get(link)
    return {
      ...(open === undefined ? absent(host) : core.peer(open.session)),
      uri: uriOf(open?.link) ?? withoutToken(dial.addresses(host)[0] ?? null),
      kept: dial.keeps(host),
      keptThere: link?.isKeptByPeer ?? null,
      packets: links.node.packets.outbox(host)?.size ?? 0
    }
  })
  return peers.filter(({ connected, kept }) => connected || kept)
}

/** Returns the address at which a link was dialled, or else the one that its peer advertises. */
export function uriOf(link: Link | null | undefined): string | null {
  return withoutToken(link?.uri ?? link?.message?.uris[0] ?? null)
}
