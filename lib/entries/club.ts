/**
 * Public API of `pull-gossip/club`: a club's accounts, joining and photos, for web pages.
 */
import { Login, loginText, post } from '../club/shared/login.js'
import { hashOf, hexOf, isPhotoId, photoBytesMax, PhotoRows } from '../club/shared/photo-rows.js'
import { statuses } from '../club/shared/refusal.js'
import { switchAccount } from '../club/page/account-file.js'
import { openAccount } from '../club/page/account.js'
import { event } from '../club/page/browser-types.js'
import { canExport, deleteKeys, formerKeys, identityOfKeys, keptKeys, useKeys } from '../club/page/keys.js'
import { startClub } from '../club/page/open-club.js'
import { clubSummaryOf, nodeSummaryOf } from '../club/page/status.js'

export { isPhoto } from '../club/shared/photo-rows.js'
export type { Photo } from '../club/shared/photo-rows.js'
export { Refusal } from '../club/shared/refusal.js'
export type { PhotoElement } from '../club/page/browser-types.js'
export type { Club, ClubState } from '../club/page/club.js'
export { openClub } from '../club/page/open-club.js'
export type { ClubOptions } from '../club/page/open-club.js'
export type { ClubPhotos } from '../club/page/photos.js'
export type { ClubStatus } from '../club/page/status.js'

/** @internal What the files of example/friends/club need for their exports of 0.9.0. Users copy those files, so this must last. */
export const formerExports = {
  login: { Login, loginText, post, statuses },
  photoRows: { hashOf, hexOf, isPhotoId, photoBytesMax, PhotoRows },
  keys: { canExport, deleteKeys, event, formerKeys, identityOfKeys, keptKeys, useKeys },
  status: { clubSummaryOf, nodeSummaryOf },
  club: { openAccount, startClub, switchAccount }
}
