/**
 * Keeps this path working for apps of version 0.9.0. New apps import `pull-gossip/club`.
 */
import { formerExports } from 'pull-gossip/club'

export { isPhoto } from 'pull-gossip/club'
export const { hashOf, hexOf, isPhotoId, photoBytesMax, PhotoRows } = formerExports.photoRows
