/**
 * Forwards a client's writes to the server that first got them, and brings back its answer.
 *
 * Only that server knows whether it has made the writes. Nothing here is retried: the client sends
 * its writes again until it has an answer.
 *
 * A signed host neither forwards writes nor takes them. Packets have no signature, and a relay that
 * reaches two devices of one identity can forward their proofs. It could then have anything signed.
 */
import type { Did, Do, WireWrite } from '../messages.js'
import type { Session } from '../../../lib/protocol/sync/session.js'
import { isGossipError } from '../../../lib/base/errors.js'
import { isObject, type Json } from '../../../lib/base/json.js'
import { isCount } from '../../../lib/base/limits.js'
import type { Store } from '../../../lib/host/store/store.js'
import { isDid, isDo } from './parse-requests.js'
import type { VisitDeduplication } from './visit-deduplication.js'
import { onceOnlyNameOf, ClientWrites } from './client-writes.js'

/** The links to other servers. */
export interface ServerLinks {
  /** Returns the session of the link to a host, if there is one. */
  session(host: string): Session | undefined
  /** Sends a packet on `forwardingChannel`, or drops it. */
  send(host: string, packet: Json): void
}

/** The receiver of an answer. */
type Asker = { readonly writes: ClientWrites; answer(did: Did): void }

type Question = { host: string; visit: string; asker: Asker; length: number; cancel: () => void }

/** The number of open questions to one host, and the characters of their JSON. */
type Load = { count: number; length: number }

/**
 * The limits of a `Load`. Questions share a host's queue with `node.send`, so clients must not be
 * able to fill it. Each host has its own load, so that a silent host delays no other.
 */
const questionsMax = 200
const lengthMax = 100_000

export class WriteForwarder {
  readonly #questions = new Map<number, Question>()
  readonly #loads = new Map<string, Load>()
  #count = 0

  constructor(private readonly store: Store, private readonly visits: VisitDeduplication, private readonly links: ServerLinks) {}

  /** Forwards writes to `host`, if it is linked and may read their names. */
  forward(host: string, [visit, server, known, first, writes]: Do, asker: Asker): void {
    const { time, limits } = this.store.core
    const session = this.store.replica.signing === null ? this.links.session(host) : undefined
    // A client moves its register writes to the current visit, so those are not forwarded.
    const canForward = (write: WireWrite): boolean => {
      const name = onceOnlyNameOf(write)
      return name === null ? !Array.isArray(write) : session?.permit?.allows('read', name.kind, name.text) !== false
    }
    const load = this.#loads.get(host) ?? { count: 0, length: 0 }
    if (session === undefined || !writes.every(canForward) || load.count >= questionsMax) return
    const id = this.#count += 1
    const checked = writes.map((write) => asker.writes.refusalOf(write) ?? write) as Json
    const packet = { id, do: [visit, server, known, first, checked] }
    const { length } = JSON.stringify(packet)
    if (load.length + length > lengthMax) return
    this.#loads.set(host, { count: load.count + 1, length: load.length + length })
    this.#questions.set(id, { host, visit, asker, length, cancel: time.after(limits.helloMs, () => this.#remove(id), true) })
    this.links.send(host, packet)
  }

  /** Handles a packet of another server. Ignores a packet that it does not understand. */
  receive(host: string, packet: unknown): void {
    if (!isObject(packet) || !isCount(packet['id'])) return
    const { id, do: writes, did, author, seq } = packet
    if (isDo(writes, true)) return this.#take(host, id, writes)
    const question = this.#questions.get(id)
    if (question?.host !== host || !isDid(did) || did[0] !== question.visit) return
    if (typeof author !== 'string' || !isCount(seq)) return
    this.#deliver(id, question, did, () => (this.store.replica.log.author(author)?.held.have ?? 0) >= seq)
  }

  close(): void {
    for (const id of this.#questions.keys()) this.#remove(id)
  }

  #take(host: string, id: number, writes: Do): void {
    const { store, store: { replica } } = this
    const session = this.links.session(host)
    if (session === undefined || !replica.isWritable || replica.signing !== null) return
    let did: Json
    try {
      did = this.visits.take(writes, new ClientWrites(store, session.permit, true)) as Json
    } catch (error) {
      // The store has closed, or its journal has failed, perhaps amid these writes. The client asks again.
      if (isGossipError(error)) return
      throw error
    }
    const answer = { id, did, author: replica.own.id, seq: replica.own.held.have }
    if (replica.writer === null) return this.links.send(host, answer)
    replica.writer.flush((error) => {
      if (error === null) this.links.send(host, answer)
    })
  }

  /**
   * Answers the client once this host holds the changes of the other server. Otherwise the client's
   * values would jump back. Restricted rights can hide those changes, so the wait is limited.
   */
  #deliver(id: number, question: Question, did: Did, isHeld: () => boolean, waitedMs = 0): void {
    const { time, limits: { haveMs, roundMs } } = this.store.core
    question.cancel()
    if (did[1] !== null && waitedMs < 2 * roundMs && !isHeld()) {
      question.cancel = time.after(haveMs, () => this.#deliver(id, question, did, isHeld, waitedMs + haveMs), true)
      return
    }
    this.#remove(id)
    question.asker.answer(did)
  }

  #remove(id: number): void {
    const question = this.#questions.get(id)
    if (question === undefined) return
    question.cancel()
    this.#questions.delete(id)
    const { count, length } = this.#loads.get(question.host) as Load
    if (count === 1) this.#loads.delete(question.host)
    else this.#loads.set(question.host, { count: count - 1, length: length - question.length })
  }
}
