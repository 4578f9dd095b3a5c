/**
 * Serves what the page of a pub shows about people: `/follows` lists identities with their use of
 * the share, and `/follows/names` has their names from the follow file.
 *
 * The names are comments, which may be private notes. So only the operator reads and searches them.
 */
import { byText } from '../../../lib/base/query.js'
import { identityIn, type Identity } from '../../../lib/protocol/signed/identity.js'
import type { ShareUse } from '../../../addons/entries/signed.js'
import { rowsMax } from '../../common/limits.js'
import type { SignedPub } from '../../host/signed-pub.js'
import { checkReading, type Route } from '../answer.js'
import { internalParameters } from '../api/table.js'
import { Query } from '../query.js'
import type { HostStateWatch } from '../state/host-state.js'

export type Followed = ShareUse & { identity: Identity; isConnected: boolean }

export type FollowsAnswer = {
  /** Whether the follow file has `*`. The list then has the identities that have written. */
  isAll: boolean
  /** Whether the follow file has names that this reader does not get. */
  hidesNames: boolean
  shareBytes: number
  total: number
  blocked: number
  /** The identities that match the search. `rows` has those that use the most. */
  found: number
  rows: Followed[]
  /** The first connected identities that the pub does not follow. Blocked ones come last. */
  unfollowed: { identity: Identity; isBlocked: boolean }[]
  unfollowedCount: number
}

export type NamesOfFollows = { names: Record<string, string> }

/** Anybody may connect, with any number of identities. */
const unfollowedMax = 50

/** So many lives are usual, and do not move an identity up the list. */
const livesFew = 100

const unused: ShareUse = { bytes: 0, sealBytes: 0, lives: 0 }

export function followsRoute(watch: HostStateWatch): Route {
  return ({ path: [first, ...rest], method, query, isOperator }) => {
    const { pub } = watch
    const page = rest.join('/')
    if (pub === null || first !== 'follows' || (page !== '' && page !== 'names')) return null
    checkReading(method)
    const names = isOperator ? pub.file.names : new Map<Identity, string>()
    if (page === 'names') return { json: { names: Object.fromEntries(names) } satisfies NamesOfFollows }
    return { json: followsOf(watch, pub, names, new Query(query, internalParameters.get('follows') ?? [])) }
  }
}

function followsOf({ node }: HostStateWatch, pub: SignedPub, names: ReadonlyMap<Identity, string>, query: Query): FollowsAnswer {
  const { follows, blocked } = pub.file
  const search = (query.text('search') ?? '').trim().toLowerCase()
  const shares = pub.signed.shares()
  const { bytesMax, authorsMax } = node.core.limits
  const partOfHost = ({ bytes, sealBytes, lives }: ShareUse): number =>
    Math.max((bytes + sealBytes) / bytesMax, (lives - livesFew) / authorsMax)
  const connected = new Set(node.store.peers().filter((peer) => peer.connected).map(({ host }) => identityIn(host)))
  const listed = new Set([pub.signed.identity, ...follows.isAll ? [...names.keys(), ...connected] : follows.exceptions])
  const followed = [...new Set([...listed, ...shares.keys()])].filter((identity) => pub.follows(identity))
  // The sort is stable, so identities that use equally much stay in the order of the file.
  const rows = followed
    .filter((identity) => search === '' || `${names.get(identity) ?? ''} ${identity}`.toLowerCase().includes(search))
    .map((identity) => ({ identity, ...shares.get(identity) ?? unused, isConnected: connected.has(identity) }))
    .sort((a, b) => partOfHost(b) - partOfHost(a))
  const unfollowed = [...connected].filter((identity) => !pub.follows(identity))
    .map((identity) => ({ identity, isBlocked: blocked.has(identity) }))
    .filter(({ identity }) => `${names.get(identity) ?? ''} ${identity}`.toLowerCase().includes(search))
    .sort((a, b) => Number(a.isBlocked) - Number(b.isBlocked) || byText(a.identity, b.identity))
  return {
    isAll: follows.isAll,
    hidesNames: names.size < pub.file.names.size,
    shareBytes: node.core.limits.authorBytesMax,
    total: followed.length,
    blocked: blocked.size,
    found: rows.length,
    rows: rows.slice(0, query.whole('limit', 100, rowsMax)),
    unfollowed: unfollowed.slice(0, unfollowedMax),
    unfollowedCount: unfollowed.length
  }
}
