/**
 * Decides which peers are admitted, what they may read and write, and which other hosts' changes
 * they may pass on (relay).
 *
 * If the peer may not read everything, the session makes no claims (vectors/ack-sender.ts).
 * It only reports that it has sent everything the peer may read.
 *
 * A change that its sender may not write is refused. The session requests it again once the sender
 * has the right.
 *
 * The rights are asked about the deleted kind for a marker, so they need not know of deletions.
 *
 * A visitor chooses whether it comes as a client or with a store, so the same rights judge the content
 * of its writes either way. Only another server is exempt: it forwards the sums of writes that it has checked.
 *
 * Names that begin with `_server/` are for servers only, whatever `read` and `write` allow.
 */
import type { Json } from '../../../base/json.js'
import { isBelowValue } from '../../kinds/register.js'
import { planned, type Change } from '../../log/change.js'
import { readAuthor, type Author } from '../../log/author.js'
import { isMarkerKind, unmarked } from '../../log/marker-names.js'
import { isServerName } from '../../log/server-names.js'
import type { Incoming } from '../../replica/incoming.js'
import type { Replica } from '../../replica/replica.js'
import { needsDeleteRight } from './delete-right.js'
import type { Handshake } from './handshake.js'
import { allowsByField, UpdateJudge } from './row-rights.js'
import type { Peer } from '../peer.js'
import type { Refusals } from '../refusals.js'
import { contentsOf, endsLasting, expiryOf, isEmpty, isIdle } from '../change-content.js'
import { removalsOf } from '../set-content.js'

/** In a hello, this feature ends with the digest of the user as whom its receiver has logged in. */
export const userFeature = 'user:'

/** What is known of a peer's stream, apart from what the peer says. */
export type Access = {
  /** The stream's label. */
  id: string | null
  /** The host that the stream was made for. */
  host: string | null
  /** Whether the peer may be a web page. It then gets the right `server` only from an object of rights. */
  isPublic?: boolean | undefined
  /** Whether the peer says that it is a web page, and so is not a server that lacks that right by mistake. */
  isPage?: boolean | undefined
}

/**
 * Returns a peer's rights; null for all rights.
 *
 * @throws GossipError if the peer has no rights at all.
 */
type PermitOf = (stream: Access, peer: Pick<Peer, 'host' | 'life'> & Partial<Pick<Peer, 'greeting'>>) => Permit | null

/** Authenticates and authorizes a host's peers. By default, it admits every peer with all rights. */
export class AccessControl {
  constructor(
    /** Begins the handshake of a new session; null if the network has no key. */
    public handshake: (() => Handshake) | null = null,
    public authorize: PermitOf = () => null
  ) {}

  /** Open sessions keep their keys; `rekey` also replaces those. */
  setHandshake(handshake: (() => Handshake) | null): void {
    this.handshake = handshake
  }

  /** Open sessions keep their permits until they are authorized again. */
  setAuthorize(authorize: PermitOf): void {
    this.authorize = authorize
  }
}

/** The argument of your `read` permission function: the data type (`kind`) and name of a value. */
export type Place = { kind: string; name: string }

/**
 * What your `write` permission function learns about a write. These fields are missing for another
 * server, which is a peer that has the right `server` and may relay everything.
 */
export type Content = {
  /** What is added to a counter; negative for a decrement. A peer with a store may send several increments as their sum. */
  amount?: number | undefined
  /** What is written to a register. For `clear()`, the field is present but undefined. */
  value?: Json | undefined
  /** `'add'` or `'remove'` for a set; `'delete'` if the name is deleted. */
  action?: 'add' | 'remove' | 'delete' | undefined
  /** The element that is added to a set, or removed. It is missing for a clear; if you refuse that, you are asked about each element. */
  element?: string | undefined
  /** The expiry that the write asks for: milliseconds since 1970, or `'never'`. */
  expire?: number | 'never' | undefined
}

/**
 * The argument of your `write` permission function: which name a peer wants to write, and how. The
 * functions `sets`, `expire` and `delete` get it too.
 */
export type Write = Place & Content & {
  /**
   * The name of the host that originally made the change, even if another peer forwards it. For a
   * client's write, it is `'client'`, or the name of the server that forwards the write.
   */
  author: string
}

/**
 * What a peer may do, as your `authorize` function returns it. Name at least one permission. **One
 * that you leave out keeps its default**, which is true for `read`, `write`, `relay` and `packets`.
 * The peer is a visitor, however it connects, unless you say `server: true`.
 * One that is `undefined` is denied. A function must not be async, and grants only by `true`.
 */
export type Rights = {
  /**
   * Whether the peer receives data. A function decides for each name, and without `write` also
   * limits the peer's writes to those names. A boolean needs `write` beside it. Default true.
   */
  read?: boolean | ((place: Place) => boolean) | undefined
  /**
   * Whether the peer may write. A function decides for each write. A forbidden write is refused,
   * and the peer stays connected. If the peer only forwards that write, the function may be asked
   * about it again every few seconds. Default: the names that the peer may read.
   */
  write?: boolean | ((write: Write) => boolean) | undefined
  /**
   * Whether the peer may forward other hosts' changes. An array or a function selects those hosts.
   * Unless the store is signed, a peer can forge what it may forward. Default true.
   */
  relay?: boolean | readonly string[] | ((host: string) => boolean) | undefined
  /**
   * Whether the peer may send direct messages to this node, as with `node.send` and `node.ask`. A
   * function gets the message's channel, which is null for those two calls. A forbidden message
   * ends the connection with `ERR_RIGHT`. The peer may always answer this node's `ask`. Default
   * true.
   */
  packets?: boolean | ((channel: string | null) => boolean) | undefined
  /**
   * Whether the peer is one of your servers, and not a visitor. Only a server may use the names and
   * channels that begin with `_server/`, and join a mesh. The other rights still apply. Default false.
   */
  server?: boolean | undefined
  /**
   * Whether the peer may add and remove set elements. Default false. Like `expire` and `delete`, it does
   * not bind a peer that has the right `server` and may relay everything.
   */
  sets?: boolean | ((write: Write) => boolean) | undefined
  /** Whether the peer may set or extend an expiry. Presence and events need this right. Default false. */
  expire?: boolean | ((write: Write) => boolean) | undefined
  /**
   * Whether the peer may delete a name, or give an expiry to an existing name that has none. Default
   * false. A peer with a store deletes a register that is no row without this right, as it can clear
   * that register.
   */
  delete?: boolean | ((write: Write) => boolean) | undefined
}

/** The rights that some writes need in addition to `write`. */
export type FurtherRight = 'sets' | 'expire' | 'delete'

const deletion: Content = { action: 'delete' }

/** Checks the rights of one peer. None of these methods may throw. */
export class Permit {
  /** Whether the right `read` is restricted. */
  readonly partial: boolean
  /** Whether the peer may use the names and channels that begin with `_server/`. */
  readonly isServer: boolean
  private readonly write: NonNullable<Rights['write']>
  /** Whether any right depends on what the peer's changes contain. */
  private readonly judgesContent: boolean

  constructor(
    /** The peer's host name. */
    readonly host: string,
    /** The writes of a client are checked in `addons/client/server/client-writes.ts`. */
    readonly rights: Rights,
    /** Is told when something is kept from a peer that may be a server, because nobody has said that it is one. */
    private readonly onDoubt?: () => void,
    /** The user's own `read`. Unlike the one in `rights`, it may throw, and reports no error. */
    private readonly unguardedRead = rights.read,
    /** Denies a store the further rights that `rights` leaves out, and is told when a write needs one. */
    private readonly onLeftOut?: (right: FurtherRight) => void
  ) {
    this.partial = (rights.read ?? true) !== true
    this.isServer = rights.server === true
    this.write = rights.write ?? rights.read ?? true
    const { write, relay = true, sets, expire, delete: deletes } = rights
    const isRestricted = typeof write === 'function' || [sets, expire, deletes].some((one) => (one ?? !onLeftOut) !== true)
    this.judgesContent = isRestricted && this.write !== false && !(relay === true && this.isServer)
  }

  /** Whether the peer may read, write and relay without restriction. */
  get hasAll(): boolean {
    return !this.partial && this.write === true && (this.rights.relay ?? true) === true
  }

  /** Whether the peer lacks the right `server` only by default, and is not known to be a web page. */
  get mayBeServer(): boolean {
    return !this.isServer && this.onDoubt !== undefined
  }

  /** Returns `isServer`, for a caller that otherwise keeps something from the peer. The user is warned if that may be a mistake. */
  checkServer(): boolean {
    if (!this.isServer) this.onDoubt?.()
    return this.isServer
  }

  /** Whether the peer may read a change. */
  canRead({ name: { kind, text } }: Change): boolean {
    return this.allows('read', unmarked(kind), text)
  }

  /** Like `canRead`, after the session. True if the filter throws, as it may once its peer has gone. */
  mightRead({ name: { kind, text } }: Change): boolean {
    const { unguardedRead: read = true } = this
    if (!this.isServer && isServerName(text)) return false
    try {
      return typeof read === 'function' ? read({ kind: unmarked(kind), name: text }) : read
    } catch {
      return true
    }
  }

  /** Whether the peer may send this change. */
  canSendChange(replica: Replica, change: Incoming): boolean {
    const { author, kind: { kind }, text } = change
    return this.judgesContent ? this.allowsContent(replica, change) : this.canWrite(author, kind, text, {})
  }

  /** Returns the judge for one message of registers; null if this peer's changes are judged by their names alone. */
  judgeOf(replica: Replica, refusals: Refusals, changes: () => Incoming[]): UpdateJudge | null {
    return this.judgesContent ? new UpdateJudge(replica, this, refusals, changes()) : null
  }

  /** Returns what becomes of a change that the peer may not send; null if it may. */
  rejectChange(replica: Replica, change: Incoming): 'right' | 'duplicate' | null {
    if (change.isAllowed ?? this.canSendChange(replica, change)) return null
    if (!this.allows('read', unmarked(change.kind.kind), change.text) || !isNeedless(replica, change)) return 'right'
    // Only its own host may say that an author has used a seq.
    if (change.author.host === this.host && change.author.movedAt > 0) replica.note(change.author, change.seq)
    return 'duplicate'
  }

  /** Whether the peer may forward a write to that name by an author of another host. */
  canRelay(author: string, kind: string, name: string): boolean {
    // A signed store refuses the server names of other identities, whatever the permit says.
    const host = isServerName(name) ? undefined : readAuthor(author)?.host
    return host !== undefined && host !== this.host && this.canWrite({ host }, kind, name)
  }

  /** Whether the peer may write a change of that author to that name. By default, any marker counts as a deletion. */
  canWrite({ host }: Pick<Author, 'host'>, kind: string, name: string, content = isMarkerKind(kind) ? deletion : {}): boolean {
    const write = { kind: unmarked(kind), name, author: host, ...content }
    if (!this.speaksFor(host) || !this.allows('write', write.kind, name, write)) return false
    return write.action === 'delete' ? this.canDelete(write) : kind !== 'set' || this.has('sets', write)
  }

  /** Whether the peer may read or write a name. The author of a write defaults to the peer. */
  allows(access: 'read' | 'write', kind: string, name: string, write?: Partial<Write>): boolean {
    if (isServerName(name) && !this.checkServer()) return false
    const [{ read = true }, canWrite] = [this.rights, this.write]
    if (access === 'read') return typeof read === 'function' ? read({ kind, name }) : read
    return typeof canWrite === 'function' ? canWrite({ kind, name, author: this.host, ...write }) : canWrite
  }

  /** Like `allows`, for a write with its content. `isExtending` says that it may move the expiry of its name. */
  allowsWrite(replica: Replica, write: Write, isExtending: boolean): boolean {
    return allowsByField(replica, write, isExtending, (one) => this.allows('write', one.kind, one.name, one))
  }

  /** Whether the peer may send a packet or a question on a channel. */
  canSend(channel: string | null): boolean {
    if (isServerName(channel ?? '') && !this.checkServer()) return false
    const { packets = true } = this.rights
    return typeof packets === 'function' ? packets(channel) : packets
  }

  private allowsContent(replica: Replica, change: Incoming): boolean {
    const { author, kind: { kind }, text } = change
    if (!this.speaksFor(author.host)) return false
    if (isIdle(replica, change) && this.allows('read', unmarked(kind), text)) return true
    const { isNew, ...expiry } = expiryOf(replica, change)
    const contents = needsDeleteRight(replica, change, this) ? [deletion] : contentsOf(replica, change)
    if (contents.length === 0 && !isNew) return true
    const allows = (bare: Content): boolean => {
      const content = bare === deletion ? bare : { ...bare, ...expiry }
      // A store deletes a name by several changes, of which some look like an empty write.
      const isAllowed = this.canWriteContent(replica, change, content, isNew) ||
        (bare !== deletion && isEmpty(bare) && this.rights.delete !== undefined && this.canWrite(author, kind, text, deletion))
      return isAllowed &&
        (!isNew || this.canExpire(replica, { kind: unmarked(kind), name: text, author: author.host, ...bare, ...expiry }))
    }
    if ((contents.length === 0 ? [{}] : contents).every(allows)) return true
    // A visitor that may not clear a set may still remove those elements one by one.
    if (kind !== 'set' || isNew || !this.rights.sets) return false
    return removalsOf(replica, change, this.allows('read', kind, text))?.every(allows) === true
  }

  private canWriteContent(
    replica: Replica,
    { author, kind: { kind }, text }: Incoming,
    content: Content,
    isNew: boolean
  ): boolean {
    if (content.value === undefined) return this.canWrite(author, kind, text, content)
    return this.allowsWrite(replica, { kind, name: text, author: author.host, ...content }, isNew)
  }

  private canExpire(replica: Replica, write: Write): boolean {
    const { kind, name, expire } = write
    return this.has('expire', write) && (expire === 'never' || !endsLasting(replica, kind, name) || this.canDelete(write))
  }

  private canDelete(write: Write): boolean {
    return this.has('delete', write)
  }

  /** Whether a peer with a store has a further right for a write. */
  private has(right: FurtherRight, write: Write): boolean {
    const given = this.judgesContent ? this.rights[right] : true
    if (given === undefined) this.onLeftOut?.(right)
    return typeof given === 'function' ? given(write) : given ?? this.onLeftOut === undefined
  }

  /** Whether the peer may send the changes of that host. */
  private speaksFor(host: string): boolean {
    const { relay = true } = this.rights
    if (host === this.host) return true
    if (typeof relay === 'boolean') return relay
    return typeof relay === 'function' ? relay(host) : relay.includes(host)
  }
}

/**
 * Whether a change adds nothing to the stored cells. It is then ignored instead of refused: a vector
 * ends at an author's last live change, so a peer that returns sends the dropped ones above that again. It
 * also sends all cells of a value that this host may have dropped (backlog/resends.ts).
 */
function isNeedless({ log: { names }, nameRules }: Replica, { kind, author, seq, text, part, expire, body }: Incoming): boolean {
  if (author.held.covers(seq)) return true
  // A set would have to be searched for each forbidden clear.
  const kept = nameRules.mergesAuthors && kind.kind !== 'set' ? kind.decode(body, part) : undefined
  if (kept === undefined) return false
  if (kind.kind === '-register' && isBelowValue(names.find('register', text), kept)) return true
  const name = names.find(kind.kind, text)
  const change = name && { ...planned(author, name, part, expire, kept), seq }
  return change !== undefined && kind.superseded?.(change).includes(change) === true
}
