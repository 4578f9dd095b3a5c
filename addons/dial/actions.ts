/**
 * Defines the inputs of `Dial.handle` and the actions that it returns. Both are plain data.
 *
 * To "keep" a host means to stay connected to it: the node dials it whenever it has no link.
 *
 * `Connection` is the caller's type for a connection. `Dial` only passes it from input to action.
 */
import type { InboundLimit } from './inbound-limits.js'
import type { CloseReason, Link, LinkEnd, LinkMessage, PeerIdentity } from './link.js'
import type { DialAttempt } from './target.js'

/** A request of the user, or an event of the network or the clock. */
export type DialInput<Connection = unknown> =
  /** Keep the host that answers at one of these addresses. They all belong to one host. */
  | { type: 'connect'; uris: readonly string[] }
  /** Start or stop keeping a host by name. An open link stays while either end keeps it. */
  | { type: 'keep'; host: string; isKept: boolean }
  /** Stop keeping a host, or all hosts that `connect` found at an address. Close their links. */
  | { type: 'disconnect'; hostOrUri: string }
  /**
   * Stop keeping all hosts, stop dialling and refuse new connections. Open links stay open. The hosts
   * and addresses in `owed` are kept until the next `close`, and dialled once more at each address.
   */
  | { type: 'close'; owed?: readonly string[] }
  /** This node now listens at these addresses. */
  | { type: 'listening'; uris: readonly string[] }
  /** Another host dialled this node. The result is `open` or `refuse`. */
  | { type: 'accepted'; connection: Connection; address: string | null }
  /**
   * A dial succeeded. `resolved` is the address that answered, if the transport resolves names.
   * The result is `open` or `destroy`.
   */
  | { type: 'dialled'; attempt: DialAttempt; connection: Connection; resolved: string | null }
  | { type: 'dialFailed'; attempt: DialAttempt; error: Error | null }
  /** A dial was not made, because its address leads only to other hosts (`Dial.resolvedToTry`). */
  | { type: 'dialSkipped'; attempt: DialAttempt }
  /** The mesh has dialled a member. The result is `open`. Another host's hello closes the link. */
  | { type: 'memberDialled'; host: string; uri: string; connection: Connection }
  /** Keep a member as if a crowded name had led to it (`crowded-dns-names.ts`). It tells `uris`. */
  | { type: 'memberNeeded'; host: string; uris: readonly string[] }
  /** A member is there, at `uris`. It is new, is back, has moved, or was just kept by the user. */
  | { type: 'memberThere'; host: string; uris: readonly string[] }
  /** The member list says that a host without a link has left. It listened at `uris`. */
  | { type: 'memberLeft'; host: string; uris: readonly string[] }
  /** The peer's hello arrived. */
  | { type: 'hello'; link: Link; peer: PeerIdentity }
  | { type: 'message'; link: Link; message: LinkMessage }
  | { type: 'probeAnswered'; link: Link }
  /** A link fell silent, or works again. */
  | { type: 'silence'; link: Link; isSilent: boolean }
  | { type: 'ended'; link: Link; end: LinkEnd }
  /** The network may be back: reset all backoffs, and dial soon. */
  | { type: 'wake' }
  /** `Dial.deadlineAt` has been reached. */
  | { type: 'tick' }

/** A step that the caller of `Dial.handle` must perform. */
export type DialAction<Connection = unknown> =
  /** Dial `attempt.uri`, then report `dialled`, `dialFailed` or `dialSkipped`. */
  | { type: 'dial'; attempt: DialAttempt }
  | { type: 'abortDial'; attempt: DialAttempt }
  /** Start a session on the connection, and report `ended` when it is over. */
  | { type: 'open'; link: Link; connection: Connection }
  /** Turn an inbound connection away, because a limit is reached. */
  | { type: 'refuse'; connection: Connection; address: string | null; limit: InboundLimit | 'peersMax' }
  /** Destroy the connection of a dial that was aborted. */
  | { type: 'destroy'; connection: Connection }
  | { type: 'send'; link: Link; message: LinkMessage }
  /** Ping the peer, and report `probeAnswered` when the echo arrives. */
  | { type: 'probe'; link: Link }
  | { type: 'close'; link: Link; reason: CloseReason }
  /** Make `coherent` depend on a host. Its address is used until its name is known. */
  | { type: 'expect'; hostOrUri: string }
  /** Undo `expect`. */
  | { type: 'forget'; hostOrUri: string }
  /**
   * A host now has a link. `new`: it had none. `again`: it is kept, and had lost its link. `moved`:
   * this link replaces another one.
   */
  | { type: 'connected'; host: string; link: Link; how: 'new' | 'again' | 'moved' }
  /** A host has no link, and is not kept. */
  | { type: 'disconnected'; host: string; error: Error | null }
  /** A dial failed or a link broke, `failures` times in a row. The next dial is in `waitMs`. */
  | { type: 'backoff'; hostOrUri: string; waitMs: number; failures: number; error: Error | null }
