/**
 * Answers the requests of one member's stream, and knows which rooms that stream may use.
 *
 * The stream reads on only after a request is decided. So each stream causes one at a time.
 */
import { LazyMap } from '../base/lazy.js'
import { isCount } from '../base/limits.js'
import { isGroupRoom } from '../host/core/layer.js'
import { roomOf } from '../private/secret.js'
import { isToken, must } from '../protocol/wire/checks.js'
import type { Rooms } from '../rooms/rooms.js'
import type { Extension, RoomsStream } from '../rooms/wire/rooms-stream.js'
import type { Admissions } from './admissions.js'
import { messageIn, refusalOf, type Refusal, type Replacement, type Request } from './messages.js'
import type { Candidate } from './rules.js'
import { hashOf } from './token.js'

export type ResponderContext = {
  rooms: Rooms
  admissions: Admissions
  /** The owner that the application's login has named. */
  owner: string | undefined
  onRefusal(refusal: Refusal, owner: string | null): void
  onError(error: unknown): void
}

/** Returns the owner behind a request as of now, because a token can be withdrawn. */
type Asker = () => string | null

type Answer = (word: string, isOwner?: boolean) => void

const isRoom = (value: unknown): boolean => typeof value === 'string' && isGroupRoom(value)
const isTicket = (value: unknown): boolean => typeof value === 'string' && /^ticket1-[\w-]{42}[AEIMQUYcgkosw048]$/.test(value)

const fieldsByVerb: ReadonlyMap<unknown, readonly ((value: unknown) => boolean)[]> = new Map([
  ['check', [isRoom, isRoom]],
  ['admit', [isTicket]],
  ['move', [isRoom, isTicket]],
  ['renew', [isRoom, isTicket]],
  ['release', [isRoom]],
  ['end', [isRoom]]
])

export class Responder implements Extension {
  /** The rooms that this stream has replaced, and may still fetch. */
  readonly #replaced = new LazyMap<string, Asker>()
  #isEnded = false

  constructor(private readonly stream: RoomsStream, private readonly context: ResponderContext) {
    stream.extend(this)
    stream.say('admits')
  }

  allows(room: string): boolean {
    const { rules } = this.context.admissions
    const entry = rules.ledger.room(room)
    return rules.isServed(room) || (entry?.data === 'kept' && entry.owner === this.#replaced.get(room)?.())
  }

  /** @throws GossipError `ERR_FRAME` */
  receive(frame: unknown): Promise<void> | undefined {
    const message = messageIn(frame)
    if (!this.stream.isGreeted) return undefined
    if (message[0] !== 'ask') return this.context.admissions.isStale ? this.#renewLease() : undefined
    const [, number, token, ...request] = message
    must(isCount(number) && (token === null || isToken(token)), 'request to a pub')
    const answer: Answer = (...words) => this.stream.say('answer', number, ...words)
    const fields = fieldsByVerb.get(request[0])
    if (fields === undefined) return void answer('unsupported')
    must(fields.every((fits, i) => fits(request[i + 1])), 'request to a pub')
    const asker = this.#askerOf(token)
    return this.#decide(request as Request, asker, answer).catch((error: unknown) => {
      const refusal = refusalOf(error)
      if (refusal === null) this.context.onError(error)
      else this.context.onRefusal(refusal, asker())
      answer(refusal ?? 'failed')
    })
  }

  end(): void {
    this.#isEnded = true
  }

  /** Another server may have retired a room. If this one cannot find out, the member must dial again. */
  async #renewLease(): Promise<void> {
    const { admissions } = this.context
    try {
      while (admissions.isStale && !this.#isEnded) await admissions.refresh()
    } catch (error) {
      this.context.onError(error)
      this.stream.close()
    }
  }

  #askerOf(token: string | null): Asker {
    const { owner, admissions } = this.context
    if (owner !== undefined || token === null) return () => owner ?? null
    const hash = hashOf(token)
    return () => admissions.rules.ledger.holderOf(hash)
  }

  async #decide(request: Request, asker: Asker, answer: Answer): Promise<void> {
    const { admissions } = this.context
    switch (request[0]) {
      case 'check':
        return this.#check(request[1], request[2], asker, answer)
      case 'move':
      case 'renew':
        return this.#replace(request, asker, answer)
      case 'admit': {
        const fresh = await this.#candidateOf(request[1])
        await admissions.change((rules) => rules.admit(asker(), fresh))
        return answer('done')
      }
      case 'release':
      case 'end': {
        const [verb, room] = request
        await admissions.change((rules) => rules[verb](asker(), room))
        return answer('done')
      }
    }
  }

  async #check(id: string, room: string, asker: Asker, answer: Answer): Promise<void> {
    const { admissions, rooms } = this.context
    const isUnknown = admissions.rules.stateOf(id, room, false) === 'unknown'
    // In this order, a room that another server has just admitted never seems unlisted.
    const isStored = isUnknown && await rooms.exists(room)
    if (isUnknown || admissions.isStale) await admissions.refresh()
    const { rules } = admissions
    answer(rules.stateOf(id, room, isStored), rules.ledger.room(room)?.owner === asker())
  }

  /** Answers when no server takes writes for the old room any more. The owner then finds all of them. */
  async #replace([how, room, ticket]: [Replacement, string, string], asker: Asker, answer: Answer): Promise<void> {
    const { admissions, rooms } = this.context
    const fresh = await this.#candidateOf(ticket)
    await admissions.change((rules) => rules.replace(asker(), room, fresh, how))
    const finish = (): void => {
      if (this.#isEnded) return
      this.#replaced.set(room, asker)
      this.stream.link.review(room)
      answer((admissions.rules.ledger.room(room)?.data ?? 'kept') === 'kept' ? 'done' : 'released')
    }
    if (admissions.isShared) rooms.time.after(admissions.spreadMs, finish, true)
    else finish()
  }

  async #candidateOf(ticket: string): Promise<Candidate> {
    const room = await roomOf(ticket)
    return { room, ticket, isStored: await this.context.rooms.exists(room) }
  }
}
