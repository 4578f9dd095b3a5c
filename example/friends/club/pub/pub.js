/**
 * Keeps this path working for apps of version 0.9.0. New apps import `pull-gossip/club-server`.
 */
import { formerExports } from 'pull-gossip/club-server'

export const { startPub } = formerExports
