/**
 * Public API of `pull-gossip/club`: a club's accounts, joining and photos, for web pages.
 */
import { openAccount } from '../club/page/account.js'
import { nodeSummaryOf } from '../club/page/status.js'

export { isPhoto } from '../club/shared/photo-rows.js'
export type { Photo } from '../club/shared/photo-rows.js'
export { Refusal } from '../club/shared/refusal.js'
export type { PhotoElement } from '../club/page/browser-types.js'
export type { Club, ClubState } from '../club/page/club.js'
export { openClub } from '../club/page/open-club.js'
export type { ClubOptions } from '../club/page/open-club.js'
export type { ClubPhotos } from '../club/page/photos.js'
export type { ClubStatus } from '../club/page/status.js'

/** @internal What example/friends/demo-page.js needs. Clubs have copied that file, so this must last. */
export const formerExports = { status: { nodeSummaryOf }, club: { openAccount } }
