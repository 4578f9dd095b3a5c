/**
 * Serves the clients of one node or room (`pull-gossip/client`): admits them, makes their writes, and ends
 * their connections.
 *
 * A client is not a peer and not an author. It has the rights that `authorize` gives to a page. The
 * state of one connected client is a `ClientSession`.
 */
import { hasFeature, kinds, type Do, type Kind } from '../messages.js'
import { InboundLimits, type InboundLimit } from '../../dial/inbound-limits.js'
import { Link } from '../../dial/link.js'
import { isGossipError, misuse, reportable, type GossipError } from '../../../lib/base/errors.js'
import { keylessClient, silentClient } from '../../../lib/base/connection-failures.js'
import { countConnection, fewFeature, hasFewConnections } from '../../../lib/base/few-connections.js'
import { digestOfUser } from '../user-digest.js'
import { reportAuthorizeFailure } from '../../../lib/host/core/authorize.js'
import { watchNames } from '../../../lib/host/core/watch-names.js'
import type { Store } from '../../../lib/host/store/store.js'
import { alarmOf, type Alarm } from '../../../lib/base/time.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { isLoopback } from '../../../lib/transport/ip.js'
import { turnAway } from '../../transports/refuse-connection.js'
import { ClientSession, type ClientSessionContext } from './client-session.js'
import type { FirstSync } from '../../common/first-sync.js'
import { KindView } from './kind-view.js'
import { WriteForwarder, type ServerLinks } from './write-forwarder.js'
import { SendRounds } from './send-rounds.js'
import { SetWatchers } from './set-watchers.js'
import { VisitDeduplication } from './visit-deduplication.js'
import { ClientWrites } from './client-writes.js'

/** What the server needs of its node. */
export interface ServerContext extends ServerLinks {
  readonly firstSync: FirstSync
  /** Clients may come in from now on. */
  serving?(): void
  /** A client has come before the first sync was done. */
  unsynced?(): void
  /** A client was refused because of a limit. */
  full(limit: InboundLimit | 'clientsMax', address: string | null): void
  /** A client was refused, or its connection was ended, because of this error. */
  mismatch(error: GossipError, address: string | null): void
  warn(message: string): void
  /** A client's connection has ended, and its presence is cleared. */
  left?(): void
}

/** The host name that `authorize` gets for every client. */
export const clientHost = 'client'

export class ClientServer implements ClientSessionContext {
  readonly forwarder: WriteForwarder
  readonly sets: SetWatchers
  readonly firstSync: FirstSync
  /** The connected clients, with their addresses. */
  readonly #clients = new Map<ClientSession, string | null>()
  readonly #views: ReadonlyMap<string, KindView>
  readonly #visits: VisitDeduplication
  readonly #rounds: SendRounds
  readonly #limits: InboundLimits
  readonly #beatAlarm: Alarm
  /** For each connection that has got the bye `close`: resolves when it has ended. */
  readonly #goodbyes = new Set<Promise<void>>()
  #isWatching = false
  #isWriting = false
  #isClosed = false
  #hasClientsCome = false
  /** The warnings that were given. Each is given once. */
  readonly #warned = new Set<'journal' | 'fault'>()

  constructor(readonly store: Store, private readonly node: ServerContext, random: (() => number) | undefined) {
    const { core, replica } = store
    if (core.encryption !== undefined)
      throw misuse('a store with the option group serves no clients, because they would get its data unencrypted')
    this.firstSync = node.firstSync
    this.firstSync.onProgress = () => this.#onSyncProgress()
    this.#views = new Map(kinds.map((kind) => [kind, new KindView(store, kind, () => this.#rounds.request())]))
    this.#visits = new VisitDeduplication(replica, random)
    this.sets = new SetWatchers(store)
    this.#rounds = new SendRounds(
      core,
      [...this.#views.values(), this.sets],
      (client, reason) => this.#end(client, reason),
      (client, cause) => this.#abandon(client, cause)
    )
    this.#limits = new InboundLimits({ ...core.limits, inboundMax: core.limits.clientsMax })
    // The event loop first reads the sockets, whose messages may have arrived while the process was busy.
    this.#beatAlarm = alarmOf(core.time, () => core.time.soon(() => this.#beat()))
    this.forwarder = new WriteForwarder(store, this.#visits, node)
  }

  /** The number of connected clients. */
  get size(): number {
    return this.#clients.size
  }

  get isPartial(): boolean {
    return this.firstSync.phase !== 'done'
  }

  /** Whether a peer's data is on its way, or clients have come and are turned away. */
  isUnready(): boolean {
    this.firstSync.review()
    return this.#hasClientsCome ? !this.firstSync.isServing : this.firstSync.phase === 'fetching'
  }

  /** Takes the connection of a client. */
  accept(connection: Connection, address: string | null): void {
    const { core: { time, limits }, replica } = this.store
    // A proxy on this machine that does not name its clients would make them share one address.
    const link = new Link(0, null, address === null || isLoopback(address) ? null : address)
    const limit = this.#limits.exceededBy(link.address, time.now())
    if (limit !== null) this.node.full(limit === 'inboundMax' ? 'clientsMax' : limit, address)
    if (limit !== null || this.#isClosed) return turnAway(connection, 'full')
    if (!replica.isWritable) return turnAway(connection, 'disk')
    this.#hasClientsCome = true
    this.firstSync.review()
    if (this.isPartial) this.node.unsynced?.()
    if (!this.firstSync.isServing) return turnAway(connection, 'sync')
    let writes: ClientWrites
    try {
      writes = this.#authorize(connection, address)
    } catch (error) {
      if (!isGossipError(error)) throw error
      this.node.mismatch(error, address)
      return turnAway(connection, error.code === 'ERR_KEY' ? 'key' : 'right')
    }
    this.#watchStore()
    const client = new ClientSession(this, connection, link, this.#beginVisit(connection, writes), writes)
    this.#clients.set(client, address)
    countConnection(time, 1)
    this.#limits.add(link)
    this.#beatAlarm(time.now() + limits.pingMs)
    this.#rounds.add(client, true)
    client.socket.start()
  }

  /** Answers the writes that were made, and then ends all connections. */
  close(): void {
    this.#isClosed = true
    this.forwarder.close()
    for (const client of this.#clients.keys()) {
      client.socket.beginGoodbye()
      client.presence.leaveAll()
    }
    if (!this.#isWriting) this.#sendLastRound()
  }

  /** Resolves when the clients have read their byes, or after `closeMs`. Call it after `close`, once the journal is flushed. */
  drained(): Promise<unknown> {
    return Promise.all(this.#goodbyes)
  }

  /** Ends all connections now. The clients dial again, and resend their unanswered writes. */
  endAll(reason: string): void {
    for (const client of this.#clients.keys()) this.#end(client, reason)
  }

  view(kind: Kind): KindView {
    return this.#views.get(kind) as KindView
  }

  write(client: ClientSession, writes: Do): void {
    const { host, replica } = this.store
    if (writes[4].some((write) => client.writes.isUndecided(write))) return this.#refuseUndecided(client)
    const [target = ''] = writes[1].split('~')
    if (target !== host) return this.forwarder.forward(target, writes, client)
    if (replica.writer === null && writes[4].length > 0) {
      this.#warnOnce(
        'journal',
        `${host} confirms the writes of clients without a journal, so a crash can lose them. Give it one.`
      )
    }
    // A listener of a write may close the server. The last round must wait for the answer.
    this.#isWriting = true
    try {
      client.answer(this.#visits.take(writes, client.writes))
    } finally {
      this.#isWriting = false
      if (this.#isClosed) this.#sendLastRound()
    }
    // If only the store has closed, no bye follows, so the client must be sent elsewhere.
    if (!this.#isClosed) this.store.checkOpen()
  }

  greeted({ link }: ClientSession): void {
    this.#limits.countHello(link)
    link.identify({ host: clientHost, life: '', isNode: false })
  }

  schedule(client: ClientSession, isAwaited: boolean): void {
    if (this.#clients.has(client)) this.#rounds.add(client, isAwaited)
  }

  fail(client: ClientSession, error: unknown): void {
    const address = this.#clients.get(client)
    if (address === undefined) return
    const code = isGossipError(error) ? error.code : null
    this.#end(client, code === null ? null : code.slice(4).toLowerCase())
    if (code !== 'ERR_FRAME' && code !== 'ERR_SIZE' && code !== 'ERR_HELLO') return
    this.#limits.countFault(client.link.address, this.store.core.time.now())
    this.node.mismatch(error as GossipError, address)
  }

  #sendLastRound(): void {
    this.#rounds.close(() => this.endAll('close'))
  }

  #beginVisit(connection: Connection, { permit }: ClientWrites): ClientSession['hello'] {
    const { time } = this.store.core
    const f = hasFewConnections(time) ? [fewFeature] : []
    const { sets = false, delete: deletes = false } = permit?.rights ?? {}
    if (sets !== false || deletes !== false) f.push(hasFeature)
    // The name may come from a cookie that the page's scripts must not read.
    const user = connection.user ? digestOfUser(connection.user) : ''
    return { ...this.#visits.begin(), f, user }
  }

  /** @throws GossipError `ERR_KEY`, `ERR_RIGHT` */
  #authorize({ user, client }: Connection, address: string | null): ClientWrites {
    const { store, store: { replica: { accessControl } } } = this
    if (accessControl.handshake !== null && client !== 'keyless') throw keylessClient()
    const access = { id: user ?? address, host: null, isPublic: true, isPage: true }
    return new ClientWrites(store, accessControl.authorize(access, { host: clientHost, life: '' }))
  }

  /** Ends the connection instead of refusing the write, so that the client keeps that write. */
  #refuseUndecided(client: ClientSession): void {
    this.#end(client, 'right')
    const problem = 'the result of authorize has read without write, and a client writes to a name that it may not read'
    reportAuthorizeFailure(this.store.core, misuse(`${problem}: add write: true, or give write the same function as read`))
  }

  /** Ends the connection of a client whose message could not be built. The error has no code, because the fault is ours. */
  #abandon(client: ClientSession, cause: unknown): void {
    this.#end(client, 'error')
    const message = `a fault in pull-gossip has disconnected a client: ${String(reportable(cause))}`
    if (!this.store.core.emitError(new Error(message, { cause }))) this.#warnOnce('fault', message)
  }

  #warnOnce(topic: 'journal' | 'fault', message: string): void {
    if (!this.#warned.has(topic)) this.node.warn(message)
    this.#warned.add(topic)
  }

  /** Follows the store from the first client on. A host without clients pays nothing for them. */
  #watchStore(): void {
    if (this.#isWatching) return
    this.#isWatching = true
    watchNames(this.store.core, (kind, text) => {
      if (this.#views.get(kind)?.note(text) === true) this.#rounds.request()
    })
    const noteSet = (name: { kind: string; text: string }, part?: string): void => {
      if (name.kind === 'set' && this.sets.note(name.text, part)) this.#rounds.request()
    }
    this.store.core.attach({
      change: ({ name, part }) => noteSet(name, part),
      expire: (name) => noteSet(name),
      reauthorize: () => this.#reauthorize(),
      notify: (event: string, ..._: unknown[]) => {
        // In a new life, the table of visits has another id.
        if (event === 'life') this.store.core.time.soon(() => this.endAll('life'))
        if (event === 'unwritable') this.endAll('disk')
      }
    })
  }

  #onSyncProgress(): void {
    // The rights of the clients so far may rest on data that was missing. This also tells them the news.
    this.#reauthorize()
    this.node.serving?.()
  }

  #reauthorize(): void {
    for (const [client, address] of this.#clients) {
      try {
        client.reauthorize(this.#authorize(client.connection, address))
      } catch (error) {
        this.fail(client, error)
      }
    }
  }

  /** Sends heartbeats, renews presence, and ends silent connections. */
  #beat(): void {
    const { time, limits: { helloMs, pingMs, timeoutMs } } = this.store.core
    const now = time.now()
    for (const client of this.#clients.keys()) {
      const silentMs = now - client.heardAt
      if (!client.hasSpoken && silentMs >= helloMs) {
        this.fail(client, silentClient({ ms: helloMs }))
      } else if (silentMs >= timeoutMs) this.#end(client, 'timeout')
      else if (client.presence.isLost) this.#end(client, null)
      else {
        client.beat(silentMs >= timeoutMs / 3)
        client.presence.renew(now)
      }
    }
    if (this.size > 0) this.#beatAlarm(now + pingMs)
  }

  #sayGoodbye({ socket, last }: ClientSession): void {
    const goodbye: Promise<void> = socket.sayGoodbye(last).then(() => void this.#goodbyes.delete(goodbye))
    this.#goodbyes.add(goodbye)
  }

  #end(client: ClientSession, reason: string | null): void {
    if (!this.#clients.delete(client)) return
    countConnection(this.store.core.time, -1)
    this.#limits.delete(client.link)
    this.#visits.end(client.hello.visit)
    this.#rounds.remove(client)
    if (this.size === 0) this.#beatAlarm(Infinity)
    if (reason === 'close') this.#sayGoodbye(client)
    else client.socket.close(reason)
    client.leave()
    this.node.left?.()
  }
}
