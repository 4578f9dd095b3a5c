/**
 * Describes a link (one connection) for `Dial`: which end dialled, who the peer is, and the peer's
 * last link message.
 */

/**
 * The message that two nodes exchange about their link (spec/meshes.md, "Nodes").
 *
 * `choice` is above 0 if the sender has chosen this link (see `duplicate-links.ts`). `keeps` is whether the
 * sender "keeps" the receiver, that is, wants to stay connected. `uris` are where the sender
 * listens.
 */
export type LinkMessage = { choice: number; keeps: boolean; uris: readonly string[] }

/** The peer, according to its hello. A peer that is not a node sends no link messages. */
export type PeerIdentity = { host: string; life: string; isNode: boolean; isAmongFew?: boolean }

export type CloseReason = 'close' | 'duplicate' | 'unkept' | 'timeout' | 'name'

/** How a link ended. `left`: the peer closed with `leave`. `mirrored`: this node dialled itself. */
export type LinkEnd = { error: Error | null; left: boolean; mirrored: boolean }

export class Link {
  /** Null until the peer's hello arrives. */
  peer: PeerIdentity | null = null
  /** The peer's last link message. */
  message: LinkMessage | null = null
  /** Whether the transport has authenticated the peer. */
  proven = false
  /** Whether the link stays open although neither end keeps the other, as in a mesh. */
  isLasting = false
  /** When `Pair` chose this link as the one to use for its host. */
  chosenAt = -Infinity

  constructor(
    /** A serial number, unique within this node. */
    readonly number: number,
    /** The address that this node dialled; null for an inbound link. */
    readonly uri: string | null,
    /** The remote address of an inbound link, for the limits per address. */
    readonly address: string | null,
    /** The address that `uri` resolved to; null if the transport does not resolve names. */
    readonly resolved: string | null = null,
    /** The member for which the mesh dialled this link; null for all other links. */
    readonly member: string | null = null
  ) {}

  /**
   * Whether the peer keeps this host; null before its first link message. A peer that is not a node
   * always counts as keeping it.
   */
  get isKeptByPeer(): boolean | null {
    if (this.peer?.isNode === false) return true
    return this.message?.keeps ?? null
  }

  /** Whether the peer has dialled this link, and has told no address at which it listens. */
  get isFromVisitor(): boolean {
    return this.uri === null && (this.message?.uris.length ?? 0) === 0
  }

  identify(peer: PeerIdentity): void {
    this.peer = peer
  }

  receive(message: LinkMessage): void {
    this.message = message
  }

  markProven(): void {
    this.proven = true
  }

  markLasting(): void {
    this.isLasting = true
  }

  markChosen(now: number): void {
    this.chosenAt = now
  }
}
