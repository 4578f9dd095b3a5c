/**
 * Implements the calls of a pub's operator. They need only the admissions, so commands use them
 * beside a running pub.
 */
import { misuse, shown } from '../../lib/base/errors.js'
import { check, checkOptions, whole } from '../../lib/base/option-rules.js'
import { forEachInSteps, type Work } from '../../lib/base/slices.js'
import { sortInSteps } from '../../lib/base/sort-in-steps.js'
import { realTime } from '../../lib/base/time.js'
import { inSlices } from '../../lib/base/turns.js'
import { isGroupRoom } from '../../lib/host/core/group-part.js'
import type { Admissions } from './admissions.js'
import type { OwnerEntry, Quota } from './ledger.js'
import type { AdmissionRules } from './rules.js'
import { createToken, hashOf } from './token.js'

/** A missing or undefined bound stays as it is. */
export type GivenQuota = Partial<Record<keyof Quota, number | undefined>>

/** A person who may create groups at a pub, or has done so. */
export type Owner = {
  name: string
  hasToken: boolean
  quota: Quota
  /** The current room of each group. */
  rooms: string[]
  /** The old rooms of moves and renewals that are not finished. */
  replacedRooms: string[]
  /** Those of `rooms` that a restored pub will serve only once this owner has connected. */
  heldRooms: string[]
  /** The rooms that were admitted in the last 24 hours. */
  admissions: number
}

/** The calls of a pub's operator. Each rejects with `ERR_OPTION`, or with the error of the storage. */
export class Operator {
  /** @internal */
  readonly admissions: Admissions

  /** @internal */
  constructor(admissions: Admissions) {
    this.admissions = admissions
  }

  /** Resolves with a new token, which replaces the owner's former one. The pub keeps only its hash. */
  async issueToken(owner: string, quota: GivenQuota = {}): Promise<string> {
    const bounds = this.servableBoundsIn(quota)
    const token = createToken()
    await this.changeOwner(owner, (entry) => ({ ...entry, tokenHash: hashOf(token), quota: { ...entry.quota, ...bounds } }))
    return token
  }

  /** Makes an owner's token invalid. The owner's groups go on. */
  withdrawToken(owner: string): Promise<void> {
    return this.changeOwner(owner, (entry, { ledger }) => {
      if (!ledger.ownerNames.has(owner)) throw misuse(`the pub has no owner ${shown(owner)}`)
      return { ...entry, tokenHash: null }
    })
  }

  /** Changes an owner's quota. A lower one deletes nothing. */
  async setQuota(owner: string, quota: GivenQuota): Promise<void> {
    const bounds = this.servableBoundsIn(quota)
    await this.changeOwner(owner, (entry) => ({ ...entry, quota: { ...entry.quota, ...bounds } }))
  }

  /** Gives the group with this current room to another owner. */
  async reassign(room: string, owner: string): Promise<void> {
    checkRoom(room)
    checkOwner(owner)
    await this.admissions.change((rules) => {
      if (rules.isServed(room) || rules.ledger.room(room)?.state === 'current') return rules.reassign(room, owner)
      throw misuse(`${room} is not the current room of an admitted group, nor that of a listed ticket`)
    })
  }

  /** Deletes a room for good. If it is a group's current room, the group ends. */
  async deleteRoom(room: string): Promise<void> {
    checkRoom(room)
    await this.admissions.change((rules) => {
      const entry = rules.ledger.room(room)
      if (entry === undefined) throw misuse(`no owner has the room ${room}: if its ticket is listed, reassign it first`)
      // A backup may have brought its data back.
      if (entry.data === 'deleted') return { rooms: [{ ...entry, data: 'released' }] }
      const change = entry.state === 'current' ? rules.end(entry.owner, room) : rules.release(entry.owner, room)
      // No member has chosen this, so a logout must not take its copy for a spare one.
      return change && { rooms: (change.rooms ?? []).map((one) => ({ ...one, isUnfetched: true })) }
    })
  }

  /**
   * Makes a restored pub serve the group with this room, or `'all'` groups, without waiting for the owner.
   * Members who were removed after the backup then get in. Resolves with the rooms that were waiting.
   */
  async release(room: string): Promise<string[]> {
    if (room !== 'all') checkRoom(room)
    let released: string[] = []
    await this.admissions.change((rules) => {
      const entries = rules.ledger.current().filter((entry) => room === 'all' || entry.room === room)
      if (room !== 'all' && entries.length === 0) throw misuse(`${room} is not the current room of a group that has an owner`)
      const change = rules.endHolds(entries)
      released = change?.rooms?.map((entry) => entry.room) ?? []
      return change
    })
    return released
  }

  /** Resolves with all owners, by name. */
  async owners(): Promise<Owner[]> {
    await this.admissions.refresh()
    return inSlices(realTime, ownersIn(this.admissions.rules))
  }

  private servableBoundsIn(quota: GivenQuota): Partial<Quota> {
    const bounds = boundsIn(quota)
    const { highestBytesMax } = this.admissions.rules
    if ((bounds.bytesMax ?? 0) <= highestBytesMax) return bounds
    throw misuse(
      `a room in a database can have ${highestBytesMax >> 20}MiB at most: give that, or let the owner renew a full group`
    )
  }

  private async changeOwner(name: string, next: (entry: OwnerEntry, rules: AdmissionRules) => OwnerEntry): Promise<void> {
    checkOwner(name)
    await this.admissions.change((rules) => ({ owners: [next(rules.ledger.owner(name), rules)] }))
  }
}

/** @internal */
export function* ownersIn(rules: AdmissionRules): Work<Owner[]> {
  const names = yield* sortInSteps([...rules.ledger.ownerNames], (a, b) => (a < b ? -1 : 1))
  const owners: Owner[] = []
  yield* forEachInSteps(names, 4, (name) => {
    const kept = rules.ledger.keptBy(name)
    owners.push({
      name,
      hasToken: rules.ledger.owner(name).tokenHash !== null,
      quota: rules.quotaOf(name),
      rooms: kept.filter(({ state }) => state === 'current').map(({ room }) => room),
      replacedRooms: kept.filter(({ state }) => state !== 'current').map(({ room }) => room),
      heldRooms: kept.map(({ room }) => room).filter((room) => rules.isHeld(room)),
      admissions: rules.admissionsOf(name)
    })
  })
  return owners
}

/** Returns the bounds that are set. @throws GossipError `ERR_OPTION` */
export function boundsIn(quota: GivenQuota): Partial<Quota> {
  checkOptions(quota, { roomsMax: whole, bytesMax: whole, dailyMax: whole }, 'a quota')
  return Object.fromEntries(Object.entries(quota).filter(([, bound]) => bound !== undefined))
}

/** @throws GossipError `ERR_OPTION` */
export function checkOwner(name: unknown): void {
  // Names are stored and logged. This comes first, because the other error shows the name.
  if (typeof name === 'string' && /(token|secret|ticket)1-[\w-]{20}/i.test(name))
    throw misuse("a token, secret or ticket cannot name an owner: pass the person's name")
  const isName = (value: unknown): boolean => typeof value === 'string' && /^\P{Cc}{1,256}$/u.test(value)
  check("an owner's name", ['a string of 1–256 characters, without control characters', isName], name)
}

function checkRoom(room: unknown): void {
  if (typeof room !== 'string' || !isGroupRoom(room)) throw misuse(`the name of a group's room is "group1-" and 22 characters`)
}
