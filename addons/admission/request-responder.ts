/**
 * Answers the requests of one member's stream, and knows which rooms that stream may use.
 *
 * The stream reads on only after a request is decided. So each stream causes one at a time.
 */
import { LazyMap } from '../../lib/base/lazy.js'
import { isCount } from '../../lib/base/limits.js'
import { trace } from '../common/trace.js'
import { isGroupRoom } from '../../lib/host/core/group-part.js'
import { roomOf } from '../private/secret.js'
import { isToken, must } from '../../lib/protocol/wire/checks.js'
import type { RoomsOptions } from '../rooms/options.js'
import type { Rooms } from '../rooms/rooms.js'
import type { Extension, RoomsStream } from '../rooms/wire/rooms-stream.js'
import type { Admissions } from './admissions.js'
import { messageIn, refusalOf, replayedMax, type Note, type Refusal, type Replacement, type Request } from './messages.js'
import type { Candidate } from './rules.js'
import { hashOf } from './token.js'

export type ResponderContext = {
  rooms: Rooms
  admissions: Admissions
  traced: Pick<RoomsOptions, 'host' | 'debug'>
  /** The owner that the application's login has named. */
  owner: string | undefined
  onRefusal(refusal: Refusal, owner: string | null): void
  onError(error: unknown): void
}

/** Returns the owner behind a request as of now, because a token can be withdrawn. */
type Asker = () => string | null

type Answer = (word: string, isOwner?: boolean, ...notes: Note[]) => void

const isRoom = (value: unknown): boolean => typeof value === 'string' && isGroupRoom(value)
const isTicket = (value: unknown): boolean => typeof value === 'string' && /^ticket1-[\w-]{42}[AEIMQUYcgkosw048]$/.test(value)

function isWay(value: unknown): boolean {
  if (!Array.isArray(value) || value.length < 2 || value.length > replayedMax) return false
  return value.every(isTicket) && new Set(value).size === value.length
}

const fieldsByVerb: ReadonlyMap<unknown, readonly ((value: unknown) => boolean)[]> = new Map([
  ['check', [isRoom, isRoom]],
  ['admit', [isTicket]],
  ['replay', [isWay]],
  ['move', [isRoom, isTicket]],
  ['renew', [isRoom, isTicket]],
  ['release', [isRoom]],
  ['end', [isRoom]]
])

export class RequestResponder implements Extension {
  /** The rooms that this stream has replaced, and may still fetch. */
  readonly #replaced = new LazyMap<string, Asker>()
  /** The rooms that the member takes for its own, and the asker of its last `check`. */
  readonly #owned = new Set<string>()
  #checker: Asker | null = null
  #isEnded = false

  constructor(private readonly stream: RoomsStream, private readonly context: ResponderContext) {
    stream.extend(this)
    stream.say('admits')
  }

  allows(room: string): boolean {
    const { rules } = this.context.admissions
    const entry = rules.ledger.room(room)
    if (rules.isHeld(room)) return false
    return rules.isServed(room) || (entry?.data === 'kept' && entry.owner === this.#replaced.get(room)?.())
  }

  /** Tells the member if it has gained or lost a room, by a reassignment or a change of its token. */
  reviewOwner(room: string): void {
    if (this.#checker === null) return
    const isOwner = this.context.admissions.rules.ledger.room(room)?.owner === this.#checker()
    if (isOwner === this.#owned.has(room)) return
    this.#noteOwner(room, isOwner)
    this.stream.say('recheck', room)
  }

  /** @throws GossipError `ERR_FRAME` */
  receive(frame: unknown): Promise<void> | undefined {
    const message = messageIn(frame)
    if (!this.stream.isGreeted) return undefined
    if (message[0] !== 'ask') return this.context.admissions.isStale ? this.#renewLease() : undefined
    const [, number, token, ...request] = message
    must(isCount(number) && (token === null || isToken(token)), 'request to a pub')
    const [verb] = request
    const fields = fieldsByVerb.get(verb)
    const answer: Answer = (...words) => {
      // The other fields are tickets.
      if (fields !== undefined) trace(this.context.traced, 'answers', [verb, ...request.filter(isRoom)], words)
      this.stream.say('answer', number, ...words)
    }
    if (fields === undefined) {
      answer('unsupported')
      return undefined
    }
    must(fields.every((fits, i) => fits(request[i + 1])), 'request to a pub')
    const asker = this.#askerOf(token)
    return this.#decide(request as Request, token !== null, asker, answer).catch((error: unknown) => {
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

  async #decide(request: Request, hasToken: boolean, asker: Asker, answer: Answer): Promise<void> {
    const { admissions } = this.context
    switch (request[0]) {
      case 'check':
        return this.#check(request, hasToken, asker, answer)
      case 'move':
      case 'renew':
        return this.#replace(request, asker, answer)
      case 'admit': {
        const fresh = await this.#candidateOf(request[1])
        await admissions.change((rules) => rules.admit(asker(), fresh))
        return answer('done')
      }
      case 'replay': {
        const way = await Promise.all(request[1].map((ticket) => this.#candidateOf(ticket)))
        await admissions.change((rules) => rules.replay(asker(), way[0] as Candidate, way.slice(1, -1), way.at(-1) as Candidate))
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

  async #check([, id, room]: ['check', string, string], hasToken: boolean, asker: Asker, answer: Answer): Promise<void> {
    const { admissions, rooms } = this.context
    const isUnknown = admissions.rules.stateOf(id, room, false) === 'unknown'
    // In this order, a room that another server has just admitted never seems unlisted.
    const isStored = isUnknown && await rooms.exists(room)
    if (isUnknown || admissions.isStale) await admissions.refresh()
    const { rules } = admissions
    const state = rules.stateOf(id, room, isStored)
    const entry = rules.ledger.room(room)
    const isOwner = entry?.owner === asker()
    const notes: Note[] = []
    if (hasToken && asker() === null) notes.push('token')
    if (state === 'foreign' && rules.isListedAlone(room)) notes.push('listed')
    if (entry?.isUnfetched) notes.push('unfetched')
    if (state === 'current' && entry !== undefined && asker() !== null && !isOwner) notes.push('other')
    // A member that does not know the note then waits for the owner, as if the pub had lost the room.
    const isHeld = state === 'current' && rules.isHeld(room)
    if (isHeld) notes.push('held')
    this.#checker = asker
    this.#noteOwner(room, isOwner)
    answer(isHeld ? 'unknown' : state, isOwner, ...notes)
  }

  #noteOwner(room: string, isOwner: boolean): void {
    if (isOwner) this.#owned.add(room)
    else this.#owned.delete(room)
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
