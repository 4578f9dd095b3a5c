/**
 * Lets the members of a group find what a pub has withheld, and keeps them from believing it.
 */
import { misuse } from '../../../lib/base/errors.js'
import type { CoreOptions } from '../../../lib/host/core/options.js'
import type { Cautions } from '../../../lib/protocol/replica/replica-options.js'
import { UntrustedPubRules } from './untrusted-pub-rules.js'

export { Anchors } from './anchors.js'

/** The options of a member's core. */
export const memberRules: Cautions = {
  resendsUnconfirmed: false,
  movesCopiedWrites: false,
  sendsOwnLast: true,
  sketchesOwn: false,
  nameRules: (replica) => new UntrustedPubRules(replica)
}

/** @throws GossipError `ERR_OPTION` for an option that rests on who a peer says it is. */
export function checkMember({ kinds, expect }: CoreOptions): void {
  if (Array.isArray(kinds) && kinds.some((kind?: { kind?: unknown }) => kind?.kind === 'budget')) {
    throw misuse('a group cannot have budgets, whose rights a pub could take under any name: leave budget out of kinds')
  }
  if (expect === 'all') throw misuse("a group keeps no list of members, so it cannot expect 'all': name the pub in expect")
}
