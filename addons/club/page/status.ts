/**
 * Sums up the node, the login and the photos of a club in one code, which an app puts into words.
 */
import type { NodeStatus } from '../../entries/browser.js'
import { statuses, type Refusal } from '../shared/refusal.js'

/**
 * What to tell the user. Each status is listed with its tone.
 *
 * - `loading`, `converting` (waiting): the stored posts are being loaded, or converted from an
 *   older format.
 * - `other-tab` (waiting): another tab is using the account, until the user clicks into this tab.
 * - `new` (waiting): the user must join, or open their account.
 * - `offline` (waiting): the server cannot be reached.
 * - `offline-unsent` (waiting): the server cannot be reached, and changes are waiting to be sent.
 * - `not-admitted` (waiting): the server has refused the connection, and has not said why yet.
 * - `sending`, `fetching` (waiting): changes or photos are on their way.
 * - `synced` (good): the server has all changes and photos of this device, and this device has the
 *   server's rows.
 * - `deleting` (waiting): the account is being deleted.
 * - `deleted` (waiting): the account is gone. After a reload, the status is `new`.
 * - `uninvited` (bad): the server does not know this account, and this browser lacks the current
 *   invitation.
 * - `removed` (bad): the operator has removed this account.
 * - `refused` (bad): the server refuses the login, for the reason in `value.error`.
 * - `photo-unsent` (bad): a photo's upload has failed.
 * - `photos-unchecked` (bad): the page could not check which photos the server has.
 * - `full` (bad): some changes do not sync, because a store or the server's disk is full.
 * - `stuck` (bad): some changes do not sync, for the reason in `value.error`.
 * - `device-full` (bad): the browser cannot store changes. If `value.error` has `isStorageLost`, a
 *   reload helps.
 * - `lost` (bad): the browser has lost the last changes.
 * - `failed` (bad): the store could not be opened.
 */
export type ClubStatus =
  | 'loading'
  | 'converting'
  | 'other-tab'
  | 'failed'
  | 'device-full'
  | 'lost'
  | 'new'
  | 'uninvited'
  | 'removed'
  | 'refused'
  | 'not-admitted'
  | 'offline'
  | 'offline-unsent'
  | 'full'
  | 'stuck'
  | 'photo-unsent'
  | 'photos-unchecked'
  | 'sending'
  | 'fetching'
  | 'synced'
  | 'deleting'
  | 'deleted'

export type Summary = { status: ClubStatus; tone: 'good' | 'waiting' | 'bad'; error: Error | null }

export const waiting = (status: ClubStatus): Summary => ({ status, tone: 'waiting', error: null })
const bad = (status: ClubStatus, error: Error): Summary => ({ status, tone: 'bad', error })

/** Whether the error of a node's status says that the pub cannot write to its disk. Its `cause` lists the codes of refusals. */
export const isRefusedForDisk = (error: Error | null | undefined): boolean =>
  Array.isArray(error?.cause) && error.cause.includes('disk')

/** Sums up the status of `keepNode`. */
export function nodeSummaryOf({ connected, synced, saved, error, converting }: NodeStatus, isLoaded: boolean): Summary {
  if (converting !== undefined) return waiting('converting')
  if (error?.code === 'ERR_LOCKED') return waiting('other-tab')
  if (error?.code === 'ERR_DISK') return bad('device-full', error)
  if (error?.code === 'ERR_LOST') return bad('lost', error)
  if (!isLoaded) return error === null ? waiting('loading') : bad('failed', error)
  if (!connected) return waiting(error?.code === 'ERR_RIGHT' ? 'not-admitted' : saved ? 'offline' : 'offline-unsent')
  if (error !== null) return bad(error.code === 'ERR_FULL' || isRefusedForDisk(error) ? 'full' : 'stuck', error)
  if (!saved) return waiting('sending')
  return synced ? { status: 'synced', tone: 'good', error: null } : waiting('fetching')
}

/** Like `nodeSummaryOf`. A member is up to date only if the pub also has all their photos. */
export function clubSummaryOf(
  node: NodeStatus,
  isLoaded: boolean,
  { refusal, hasJoined }: { refusal: Refusal | null; hasJoined: boolean },
  uploads: { waiting: number; isBusy: boolean; error: Error | null }
): Summary {
  if (!isLoaded) return nodeSummaryOf(node, false)
  if (refusal?.status === statuses.gone) return bad('removed', refusal)
  if (refusal !== null) return bad(refusal.status === statuses.notMember ? 'uninvited' : 'refused', refusal)
  const [saved, synced] = [node.saved && uploads.waiting === 0, node.synced && hasJoined && !uploads.isBusy]
  const summary = nodeSummaryOf({ ...node, saved, synced }, true)
  if (summary.tone === 'bad' || !node.connected || uploads.error === null) return summary
  return bad(uploads.waiting === 0 ? 'photos-unchecked' : 'photo-unsent', uploads.error)
}
