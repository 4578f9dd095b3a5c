/**
 * Public API of `pull-gossip/club`: a club's accounts, joining and photos, for web pages.
 */
import { Login, loginText, post } from '../shared/login.js'
import { hashOf, hexOf, isPhotoId, photoBytesMax, PhotoRows } from '../shared/photo-rows.js'
import { statuses } from '../shared/refusal.js'
import { switchAccount } from './account-file.js'
import { openAccount } from './account.js'
import { event } from './browser.js'
import { canExport, deleteKeys, formerKeys, identityOfKeys, keptKeys, useKeys } from './keys.js'
import { startClub } from './open-club.js'
import { clubSummaryOf, nodeSummaryOf } from './status.js'

export { isPhoto } from '../shared/photo-rows.js'
export type { Photo } from '../shared/photo-rows.js'
export { Refusal } from '../shared/refusal.js'
export type { PhotoElement } from './browser.js'
export type { Club, ClubState } from './club.js'
export { openClub } from './open-club.js'
export type { ClubOptions } from './open-club.js'
export type { ClubPhotos } from './photos.js'
export type { ClubStatus } from './status.js'

/** @internal What the files of example/friends/club need for their exports of 0.9.0. Users copy those files, so this must last. */
export const formerExports = {
  login: { Login, loginText, post, statuses },
  photoRows: { hashOf, hexOf, isPhotoId, photoBytesMax, PhotoRows },
  keys: { canExport, deleteKeys, event, formerKeys, identityOfKeys, keptKeys, useKeys },
  status: { clubSummaryOf, nodeSummaryOf },
  club: { openAccount, startClub, switchAccount }
}
