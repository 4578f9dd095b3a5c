/**
 * Sums up the node, the login and the photos of a club in one code, which an app puts into words.
 */
import type { NodeStatus } from '../../entries/browser.js'
import { statuses, type Refusal } from '../shared/refusal.js'

/** What to tell the user. docs/addons/clubs.md has the meaning of each code. */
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
