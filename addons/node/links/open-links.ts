/**
 * Holds the open links of a node. Each joins a connection, the codec and a session.
 */
import type { Core } from '../../../lib/host/core/core.js'
import type { CloseReason, Link } from '../../dial/link.js'
import type { Session } from '../../../lib/protocol/sync/session.js'
import { digestOfUser } from '../../client/user-digest.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { pipeFrames } from '../../common/pipe.js'
import type { Links } from './links.js'
import { LinkSessionExtension } from './session-extension.js'
import { beginLink } from '../../../lib/host/core/streams.js'

/** A draining link still sends the packets that are queued for its host, and then closes. */
export type OpenLink = {
  link: Link
  connection: Connection
  extension: LinkSessionExtension
  session: Session
  isDraining: boolean
}

export class OpenLinks {
  readonly #all = new Map<Link, OpenLink>()

  constructor(
    private readonly core: Core,
    private readonly links: Links
  ) {}

  get(link: Link): OpenLink | undefined {
    return this.#all.get(link)
  }

  /** Returns the links whose peer has sent its hello, by host. */
  byHost(): Map<string, OpenLink> {
    const byHost = new Map<string, OpenLink>()
    for (const open of this.#all.values()) {
      const { peer, state } = open.session
      if (peer !== null && state === 'open') byHost.set(peer.host, open)
    }
    return byHost
  }

  /** Whether a link to a host is open or still closing. */
  hasHost(host: string): boolean {
    return [...this.#all.values()].some(({ session }) => session.peer?.host === host)
  }

  /**
   * Starts a session on a connection.
   *
   * @throws GossipError as `createStream` does. The connection is then untouched.
   */
  start(link: Link, connection: Connection): void {
    if (connection.host !== undefined) link.markProven()
    const extension = new LinkSessionExtension(link, this.links)
    const options = {
      id: connection.user ?? link.uri ?? link.address,
      host: connection.host ?? null,
      user: connection.user === undefined ? undefined : digestOfUser(connection.user),
      isPublic: connection.isPublic,
      isPage: connection.origin !== undefined,
      expected: false,
      send: true,
      receive: true,
      delayMs: 0,
      extension
    }
    const { session, stream } = beginLink(this.core, options, {
      onEnd: (error) => this.links.ended(link, { error, left: session.left, mirrored: session.mirrored }),
      onDone: () => this.#remove(link),
      farEnd: link.uri === null ? 'visitor' : 'server'
    })
    extension.attach(session)
    this.#all.set(link, { link, connection, extension, session, isDraining: false })
    pipeFrames(stream, connection, this.core.limits)
  }

  /** Closes a link. If no other link takes over, it first sends the queued packets. */
  close(link: Link, reason: CloseReason): void {
    const open = this.#all.get(link)
    if (open === undefined) return
    open.isDraining = reason === 'close' || reason === 'unkept'
    open.session.close(reason)
  }

  /** Marks all links as draining. Those that this node has just dialled are hidden like its last dials. */
  drain(): void {
    for (const open of this.#all.values()) {
      open.isDraining = true
      if (open.link.uri !== null && open.session.peer === null) open.session.setHidden(true)
    }
  }

  /** Destroys all connections immediately. */
  destroy(): void {
    for (const { connection } of this.#all.values()) connection.destroy()
  }

  #remove(link: Link): void {
    const open = this.#all.get(link)
    if (open === undefined) return
    this.#all.delete(link)
    if (link.peer === null) return
    const [{ host }, { node }] = [link.peer, this.links]
    this.links.reportLost(host, open.extension.takeUnconfirmed())
    // After a broken link, an answer may still come on the next one.
    if (open.session.byeCode !== 'close' || node.closing !== null) return
    // `hasHost` visits all links, which a hub cannot afford for each peer that leaves.
    if (node.questions.isAsking(host) && !this.hasHost(host)) node.questions.handleBye(host)
  }
}
