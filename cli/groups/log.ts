/**
 * Writes the log of a pub of groups: its tickets and admissions, its rooms' problems, and its connections.
 */
import type { Change, AdmissionLedger, OwnerEntry, RoomEntry } from '../../addons/admission/ledger.js'
import { problemOf, type Refusal } from '../../addons/admission/messages.js'
import { sentenceOnStrays } from '../../addons/admission/room-upkeep.js'
import { BoundedMap } from '../../lib/base/bounded-map.js'
import { isGossipError } from '../../lib/base/errors.js'
import { isGroupRoom } from '../../lib/host/core/group-part.js'
import { remedyOf } from '../../addons/journal/error-remedies.js'
import { messageOf } from '../common/exit-codes.js'
import { reasonsMax } from '../common/limits.js'
import type { Terminal } from '../common/terminal.js'
import { bytes, figure } from '../common/text.js'
import { BaseLog } from '../host/base-log.js'
import type { TicketChange, Tickets } from './tickets.js'

/** The rooms that one line names. */
const namedMax = 5

/** The rooms without a ticket that are logged for one address within an hour. A stranger can invent any number. */
const unknownMax = 20
const hourMs = 3_600_000

/** A lasting state of the server is logged again after this time. */
const repeatMs = 60_000

/** The errors that concern a room itself, and not one of its sessions. */
const storageCodes: ReadonlySet<string> = new Set(['ERR_DISK', 'ERR_JOURNAL', 'ERR_OPTION', 'ERR_FULL'])

const addressLimits: ReadonlySet<string> = new Set(['inboundAddressMax', 'pendingAddressMax', 'faultsMax'])

export class PubLog extends BaseLog {
  readonly #unknown = new BoundedMap<string | null, { since: number; count: number }>(reasonsMax)
  readonly #saidAt = new Map<string, number>()
  readonly #tokenHashes = new Map<string, string | null>()
  #hasNotedProxy = false

  /** @param quiet suppresses lines about connections */
  constructor(terminal: Terminal, private readonly tickets: Tickets, private readonly quiet: boolean) {
    super(terminal, 'a pub of private groups')
  }

  /** Logs how many rooms the pub serves. `change` is null at the start. */
  noteTickets(change: TicketChange | null, served: number): void {
    const { size } = this.tickets
    const { added = [], removed = [] } = change ?? {}
    const listed = (rooms: string[], what: string): string => {
      const named = rooms.slice(0, namedMax).map((room) => this.#named(room)).join(', ')
      return rooms.length === 0
        ? ''
        : `; ${what} ${named}${rooms.length > namedMax ? ` and ${figure(rooms.length - namedMax)} others` : ''}`
    }
    this.reasons.delete('tickets')
    this.say(
      'tickets',
      { tickets: size, served, added: added.length, removed: removed.length, why: null },
      `it ${change === null ? '' : 'now '}serves ${figure(served)} ${served === 1 ? 'room' : 'rooms'}${listed(added, 'added')}${
        listed(removed, 'closed')
      }`
    )
  }

  noteStrays(strays: readonly string[]): void {
    if (strays.length === 0) return
    const why = sentenceOnStrays(strays)
    this.say('warning', { why }, why)
  }

  noteHolds(held: number): void {
    if (held === 0) return
    const why =
      `the pub was restored, so ${figure(held)} of its rooms ${held === 1 ? 'waits' : 'wait'} for the owner to connect. ` +
      '`pull-gossip token list --json` names them, and `pull-gossip group release` serves them without the owner'
    this.say('warning', { why }, why)
  }

  noteLosses(records: number): void {
    const text = `the storage lacks the last ${figure(records)} of its admissions, as after a restore: the pub stores them again`
    this.#sayRarely('restored', 'restored', { records }, text)
  }

  noteWrongTickets(why: string): void {
    this.once('tickets', why, 'tickets', { why }, `the old tickets stay: ${why}`)
  }

  /** Lets later lines tell a new token from a new quota. After a restore, the operator repeats those commands. */
  learnTokens(ledger: AdmissionLedger): void {
    for (const name of ledger.ownerNames) this.#tokenHashes.set(name, ledger.owner(name).tokenHash)
  }

  /** Logs a change of the admissions, without its tickets and hashes. */
  noteChange({ owners = [], rooms = [] }: Change): void {
    for (const entry of owners) this.#noteOwner(entry)
    for (const entry of rooms) {
      const { room, owner, state, next, data } = entry
      this.say(
        'admission',
        { ...this.#fieldsOf(room), owner, state, next, data },
        `the room ${this.#named(room)} ${newsOf(entry)}`
      )
    }
  }

  noteRefusedRequest(address: string | null, owner: string | null, reason: Refusal): void {
    const asker = owner ?? address ?? 'a connection'
    const text = `refused a request of ${asker}: ${problemOf(reason)}`
    this.once(`request ${reason} ${asker}`, '', 'request', { address, owner, reason }, text)
  }

  noteFull(room: string, bytesMax: number): void {
    this.say(
      'full',
      { ...this.#fieldsOf(room), bytesMax },
      `the room ${this.#named(room)} is full, and refuses writes: raise --limit bytesMax=${bytesMax} (${bytes(bytesMax)}), ` +
        "its owner's quota or the heap, or let the owner renew the group"
    )
  }

  /** Logs a refusal that the room's bound has not caused. */
  noteRefusal(room: string, code: string): void {
    const text = `the room ${this.#named(room)} refuses changes (${code}): docs/reference/errors.md explains that code`
    this.once(`${room} ${code}`, '', 'refusal', { ...this.#fieldsOf(room), code, by: 'us' }, text)
  }

  noteRefusedBoxes(room: string, code: string): void {
    const text = `a member refuses changes from the room ${
      this.#named(room)
    } (${code}): docs/reference/errors.md explains that code`
    this.once(`${room} peer`, '', 'refusal', { ...this.#fieldsOf(room), code, by: 'peer' }, text)
  }

  /** Logs an error of one room, or of all. */
  noteError(error: unknown, room: string | null): void {
    if (room === null) return this.fault('the rooms have a problem', error)
    const why = messageOf(error)
    if (isGossipError(error) && !storageCodes.has(error.code)) {
      // A peer can vary the text, and would fill the log.
      const text = `a session of the room ${this.#named(room)} has failed: ${why}`
      return this.once(`${room} ${error.code}`, '', 'session', { ...this.#fieldsOf(room), why }, text)
    }
    const remedy = why.includes(remedyOf(why)) ? '' : remedyOf(why)
    this.once(
      room,
      why,
      'error',
      { ...this.#fieldsOf(room), why },
      `the room ${this.#named(room)} has a problem: ${why}${remedy}`
    )
  }

  noteWritable(room: string): void {
    this.reasons.delete(room)
    this.say('writable', this.#fieldsOf(room), `the room ${this.#named(room)} can be written again`)
  }

  noteConnect(address: string | null): void {
    if (!this.quiet) this.say('connect', { address }, `${address ?? 'a member'} has connected`)
  }

  noteDisconnect(address: string | null, error: Error | null): void {
    if (this.quiet || this.ending) return
    const why = error?.message ?? null
    this.say('disconnect', { address, why }, `lost ${address ?? 'a member'}${why === null ? '' : `: ${why}`}`)
  }

  noteRefused(bound: string, address: string | null, error?: Error): void {
    if (this.quiet) return
    const why = error?.message ?? null
    this.once(
      `from ${address}`,
      bound,
      'refused',
      { bound, address, why },
      `refused ${address ?? 'a connection'}: ${why ?? bound}`
    )
  }

  /** Logs that a limit refuses connections, also with `--quiet`. */
  noteLimit(limit: string, value: number, address: string | null): void {
    const text = addressLimits.has(limit)
      ? `${address} is at the limit ${limit}=${value} of one address, and is refused: ${proxyAdviceOn(address)}`
      : `the server is at its limit ${limit}=${value}, and refuses connections: raise it with --limit, or add a server`
    this.#sayRarely(limit, 'limit', { limit, value, address }, text)
  }

  /** Logs once for each address, also with `--quiet`. */
  noteCrowding(limit: string, value: number, address: string): void {
    const problem = `many members share the address ${address}, which has reached half of ${limit}=${value}`
    const why = `${problem}: ${proxyAdviceOn(address)}`
    this.once(`crowd ${address}`, '', 'warning', { why, limit, value, address }, why)
  }

  noteUnforwarded(proxy: string): void {
    if (this.#hasNotedProxy) return
    this.#hasNotedProxy = true
    const why =
      `a connection from the proxy ${proxy} has no member's address in X-Forwarded-For: only the server's limits bound such connections`
    this.say('warning', { why }, why)
  }

  /** Logs once for each address and room. A name of another form is left out, because a mistaken program may send a secret there. */
  noteUnknownRoom(address: string | null, name: string): void {
    if (this.quiet) return
    const room = isGroupRoom(name) ? name : null
    const target = `${room} asked by ${address}`
    if (this.reasons.get(target) !== undefined || !this.#countUnknown(address)) return
    const text = `${address ?? 'a connection'} asks for ${
      room === null ? 'a room' : `the room ${room}`
    }, which has no ticket here`
    this.once(target, '', 'forbidden', { address, room }, text)
  }

  /** Logs the last line. */
  end(host: string): void {
    this.ending = true
    if (!this.quiet) this.say('end', {}, `${host} ends`)
  }

  #sayRarely(topic: string, event: string, fields: object, text: string): void {
    const now = performance.now()
    if (now < (this.#saidAt.get(topic) ?? -Infinity) + repeatMs) return
    this.#saidAt.set(topic, now)
    this.say(event, fields, text)
  }

  /** Returns whether the address may cause another line. */
  #countUnknown(address: string | null): boolean {
    const known = this.#unknown.get(address)
    const { since, count } = known !== undefined && Date.now() - known.since < hourMs ? known : { since: Date.now(), count: 0 }
    this.#unknown.set(address, { since, count: count + 1 })
    if (count === unknownMax) {
      const text = `${address ?? 'a connection'} asks for more rooms without a ticket, which are not logged for up to an hour`
      this.say('forbidden', { address, room: null }, text)
    }
    return count < unknownMax
  }

  #noteOwner({ name: owner, tokenHash, quota }: OwnerEntry): void {
    const hasToken = tokenHash !== null
    const hasNewToken = hasToken && tokenHash !== this.#tokenHashes.get(owner)
    this.#tokenHashes.set(owner, tokenHash)
    const token = hasNewToken ? 'a new token' : hasToken ? 'the same token' : 'no token'
    const bounds = Object.entries(quota).map(([name, bound]) => `${name}=${bound}`)
    this.say('owner', { owner, hasToken, hasNewToken, quota }, [`${owner} has ${token}`, ...bounds].join(', '))
  }

  #fieldsOf(room: string): { room: string; label: string } {
    return { room, label: this.tickets.labelOf(room) }
  }

  #named(room: string): string {
    const label = this.tickets.labelOf(room)
    return label === '' ? room : `${room} (${label})`
  }
}

function proxyAdviceOn(address: string | null): string {
  return `if it is your proxy or your app's public address, add --trust-proxy ${address}, and name each proxy between it and the pub`
}

function newsOf({ owner, state, next, data, isHeld }: RoomEntry): string {
  if (state === 'ended' && data === 'released') return `of ${owner} will be deleted, because its group has ended`
  if (data !== 'kept') return `of ${owner} ${data === 'deleted' ? 'is deleted' : 'will be deleted'}`
  if (state === 'current' && isHeld) return `waits for its owner ${owner}, because the pub was restored`
  return state === 'current' ? `belongs to ${owner}` : `of ${owner} was ${state}, and ${next} replaces it`
}
