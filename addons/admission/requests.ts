/**
 * Sends a member's requests to a pub, over one stream of rooms.
 *
 * Each request can be repeated. It rejects with an error that `refusalOf` explains, with `ERR_RESET`
 * if the stream ends first, or with `ERR_DISK` if the pub's storage fails.
 */
import { GossipError, misuse } from '../../lib/base/errors.js'
import { ignore } from '../../lib/base/pull.js'
import { isGroupRoom } from '../../lib/host/core/group-part.js'
import { ticketIn } from '../private/pasted-secrets.js'
import type { RoomsStream } from '../rooms/wire/rooms-stream.js'
import { isRefusal, messageIn, refused, roomStates, type Replacement, type Request, type Standing } from './messages.js'
import { tokenIn } from './token.js'

type Waiter<Result> = { resolve(result: Result): void; reject(error: Error): void }

/** Further requests wait, so that the pub's limit on unread answers never ends the stream. */
const openMax = 100

export class PubRequests {
  /** Whether the peer takes requests. Rejects with `ERR_RESET` if the stream ends before that is known. */
  readonly admits: Promise<boolean>
  /** Called when the pub's answer about a room has changed. */
  onRecheck: (room: string) => void = ignore
  /** Whether the last `check` has found the token wrong, replaced or withdrawn. */
  isTokenInvalid = false
  readonly #token: string | null
  /** The unanswered requests, by number. */
  readonly #open = new Map<unknown, Waiter<readonly unknown[]>>()
  readonly #unsent: (() => void)[] = []
  #greeting: Waiter<boolean> | null = null
  /** Those who wait for any frame of a peer that takes no requests. */
  readonly #pinged: Waiter<readonly unknown[]>[] = []
  #lastNumber = 0
  #isEnded = false

  /**
   * Create it before the stream is piped.
   *
   * @throws GossipError `ERR_OPTION` for a text that has no token.
   */
  constructor(private readonly stream: RoomsStream, token?: string) {
    this.#token = token === undefined ? null : tokenIn(token)
    this.admits = new Promise((resolve, reject) => {
      this.#greeting = { resolve, reject }
    })
    this.admits.catch(ignore)
    stream.extend({ receive: (frame) => void this.#receive(frame), end: () => this.#end() })
  }

  /** Resolves with what a room is to the group with this id. It needs no token. */
  async check(id: string, room: string): Promise<Standing> {
    const [word, isOwner, ...notes] = await this.#ask(['check', checked(id), checked(room)])
    const state = roomStates.find((one) => one === word)
    if (state === undefined) throw errorOf(word)
    this.isTokenInvalid = notes.includes('token')
    const standing: Standing = { state, isOwner: isOwner === true }
    if (notes.includes('listed')) standing.isListed = true
    if (notes.includes('unfetched')) standing.isUnfetched = true
    if (notes.includes('other')) standing.hasOtherOwner = true
    return notes.includes('held') ? { ...standing, state: 'current', isHeld: true } : standing
  }

  /** Begins a group, whose id is the ticket's room. If the room exists, it keeps its owner, whose call ends its hold. */
  async admit(ticket: string): Promise<void> {
    await this.#change(['admit', ticketIn(ticket)])
  }

  /**
   * Retires a room, and admits the ticket's room in its place. Only this stream may then use the old room.
   * A repeated request may find that room released, so that nothing can be fetched.
   */
  async replace(room: string, ticket: string, how: Replacement): Promise<{ isReleased: boolean }> {
    const [word] = await this.#ask([how, checked(room), ticketIn(ticket)])
    if (word !== 'done' && word !== 'released') throw errorOf(word)
    return { isReleased: word === 'released' }
  }

  /** Repeats a group's admission and moves in one step, at a pub that has lost them. The oldest ticket comes first. */
  async replay(tickets: string[]): Promise<void> {
    await this.#change(['replay', tickets.map((ticket) => ticketIn(ticket))])
  }

  /** Lets the pub delete a room that was replaced. */
  async release(room: string): Promise<void> {
    await this.#change(['release', checked(room)])
  }

  /** Ends a group for all members. The pub deletes its rooms. */
  async end(room: string): Promise<void> {
    await this.#change(['end', checked(room)])
  }

  async #change(request: Request): Promise<void> {
    const [word] = await this.#ask(request)
    if (word !== 'done') throw errorOf(word)
  }

  async #ask(request: Request): Promise<readonly unknown[]> {
    const admits = await this.admits
    if (this.#isEnded) throw unanswered()
    if (!admits) return this.#ping()
    this.#lastNumber += 1
    const number = this.#lastNumber
    return new Promise((resolve, reject) => {
      const send = (): void => this.stream.say('ask', number, this.#token, ...request)
      this.#open.set(number, { resolve, reject })
      if (this.#open.size > openMax) this.#unsent.push(send)
      else send()
    })
  }

  /** Even `unsupported` must show that the peer lives, because `leave` and `erase` rely on that. */
  #ping(): Promise<readonly unknown[]> {
    return new Promise((resolve, reject) => {
      if (this.#pinged.push({ resolve, reject }) === 1) this.stream.ping()
    })
  }

  #receive(frame: unknown): void {
    // A peer that takes no requests shows that by its second frame, so it must send one.
    if (!this.stream.isGreeted) return this.stream.ping()
    const [type, subject, ...words] = messageIn(frame)
    if (type === 'bye') return
    this.#greeting?.resolve(type === 'admits')
    this.#greeting = null
    while (this.#pinged.length > 0) this.#pinged.pop()?.resolve(['unsupported'])
    if (type === 'recheck' && typeof subject === 'string') this.onRecheck(subject)
    const waiter = type === 'answer' ? this.#open.get(subject) : undefined
    if (waiter === undefined) return
    this.#open.delete(subject)
    waiter.resolve(words)
    const sendNext = this.#unsent.shift()
    sendNext?.()
  }

  #end(): void {
    this.#isEnded = true
    for (const waiter of [this.#greeting, ...this.#pinged.splice(0), ...this.#open.values()]) waiter?.reject(unanswered())
    this.#open.clear()
  }
}

/** The error does not show the name, which may be a secret. */
function checked(room: string): string {
  if (isGroupRoom(room)) return room
  throw misuse("a pub is asked only about the names of groups' rooms")
}

function errorOf(word: unknown): GossipError {
  if (isRefusal(word)) return refused(word)
  return new GossipError('ERR_DISK', 'the pub cannot use its storage; the request may have been applied. Repeat it later.')
}

function unanswered(): GossipError {
  return new GossipError('ERR_RESET', 'the stream ended before the pub answered; the request may have been applied. Repeat it.')
}
