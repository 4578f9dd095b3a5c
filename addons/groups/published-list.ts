/**
 * Shows the groups and the connection to the application, as handles for `useValue`.
 */
import type { Subscribe } from '../../lib/base/abort.js'
import { GossipError, type SessionError } from '../../lib/base/errors.js'
import { frozen } from '../../lib/base/json.js'
import { Published } from '../common/published.js'
import { isMoving, type Gone, type GroupRow } from './group-row.js'
import { linkOf } from './invitation.js'

/**
 * | state | meaning |
 * |---|---|
 * | `waiting` | the pub does not answer, has not admitted the group, or waits for its owner after a restore |
 * | `syncing` | changes are on their way, or the group is moving |
 * | `saved` | the pub has the writes of all this device's tabs, and this tab has all from the pub |
 * | `full` | the pub has no space for further writes |
 * | `gone` | the pub no longer serves this device's room, and `error.cause` says why. It is read-only |
 */
export type GroupState = 'waiting' | 'syncing' | 'saved' | 'full' | 'gone'

/** A group of this device. */
export type ListedGroup = {
  /** Names the group in all calls. A move keeps it, and it tells nothing about the secret. */
  readonly id: string
  /** The invitation. Its holder can read and change the whole group. */
  readonly link: string
  /** What an operator needs to admit the group by hand. It decrypts nothing. */
  readonly ticket: string
  readonly state: GroupState
  /** Why the group is not saved, if that is known. */
  readonly error: SessionError | null
  /** Whether the pub lets this user move, renew and end the group. */
  readonly isOwner: boolean
  /** Whether this device has writes that the pub has not confirmed. It is known offline too, a moment after the start. */
  readonly hasUnsent: boolean
  /** Whether this device's `move` or `renew` is unfinished, also after a restart. Send the `link` once this is false. */
  readonly isMoving: boolean
}

export type Condition = Pick<ListedGroup, 'state' | 'error'>

/** A value that changes, for `useValue` of `pull-gossip/react`. */
export type GroupsHandle<Value> = {
  /** The same object until it changes. */
  readonly value: Value
  readonly initial: Value
  /** Adds a listener, and returns a function that removes it. */
  readonly subscribe: Subscribe
}

/** A published value that is compared by its content. */
export class PublishedByContent<Value> extends Published<Value> {
  #value: Value

  constructor(initial: Value, onError: (error: unknown) => void) {
    super(initial, { read: () => this.#value, onError })
    this.#value = initial
  }

  /** Calls the listeners if the value differs by content. */
  set(value: Value): void {
    if (isEqual(value, this.#value)) return
    this.#value = frozen(value)
    this.tell()
  }
}

export function listed(
  group: GroupRow,
  linkBase: string | undefined,
  { state, error }: Condition,
  hasUnsent: boolean
): ListedGroup {
  const { id, ticket, isOwner } = group
  // The upload of a new room that is full or gone never ends.
  const isStopped = state === 'full' || state === 'gone'
  return { id, link: linkOf(linkBase, group), ticket, state, error, isOwner, hasUnsent, isMoving: isMoving(group) && !isStopped }
}

const whyGone: Readonly<Record<Gone, [problem: string, remedy: string]>> = {
  moved: ['the group has moved', 'Ask a member for the new link. If no device has that link, copy the group into a new one.'],
  renewed: ['the group was renewed', 'Join the new group by its link. If no device has that link, copy this group.'],
  ended: ['the group was ended', 'Leave it, or copy it into a new group.'],
  unlisted: ["the pub's operator has removed the group", 'Ask the operator, or copy the group into a new one.'],
  foreign: ['the pub has this room under another id', 'Ask a member for the whole link, or copy the group into a new one.']
}

export function goneError(cause: Gone): GossipError {
  const [problem, remedy] = whyGone[cause]
  return new GossipError('ERR_RIGHT', `${problem}; this copy is read-only. ${remedy}`, { cause })
}

function isEqual(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return a === b
  if (a instanceof Error) return b instanceof Error && a.message === b.message
  const entries = Object.entries(a)
  return entries.length === Object.keys(b).length && entries.every(([key, value]) => isEqual(value, Reflect.get(b, key)))
}
