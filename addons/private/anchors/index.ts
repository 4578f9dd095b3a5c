/**
 * Lets the members of a group find what a pub has withheld, and keeps them from believing it.
 */
import { misuse } from '../../../lib/base/errors.js'
import type { CoreOptions } from '../../../lib/host/core/options.js'
import type { Author } from '../../../lib/protocol/log/author.js'
import type { CatchUpOrder, Cautions } from '../../../lib/protocol/replica/replica-options.js'
import { UntrustedPubRules } from './untrusted-pub-rules.js'

export { Anchors } from './anchors.js'

/** The options of a member's core. */
export const memberRules: Cautions = {
  resendsUnconfirmed: false,
  movesCopiedWrites: false,
  catchUpOrder: /* @__PURE__ */ ownWritesLast(),
  sketchesOwn: false,
  nameRules: (replica) => new UntrustedPubRules(replica)
}

/**
 * Ends a catch-up with this host's own writes, oldest first. A pub with too little space then refuses
 * those, and not what other hosts have left to this one. `isOwnHost` names further hosts whose writes
 * count as own ones, like those of a second window.
 */
export function ownWritesLast(isOwnHost: (host: string) => boolean = () => false): CatchUpOrder {
  return (all, own) => {
    const isOwn = ({ host }: Author): boolean => host === own.host || isOwnHost(host)
    const authors = [...all]
    const lives = authors.filter(isOwn).sort((a, b) => (a.life < b.life ? -1 : 1))
    return [...authors.filter((author) => !isOwn(author)), ...lives]
  }
}

/** @throws GossipError `ERR_OPTION` for an option that rests on who a peer says it is. */
export function checkMember({ kinds, expect }: CoreOptions): void {
  if (Array.isArray(kinds) && kinds.some((kind?: { kind?: unknown }) => kind?.kind === 'budget')) {
    throw misuse('a group cannot have budgets, whose rights a pub could take under any name: leave budget out of kinds')
  }
  if (expect === 'all') throw misuse("a group keeps no list of members, so it cannot expect 'all': name the pub in expect")
}
