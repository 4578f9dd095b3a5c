/**
 * Defines and validates the options of `createGroups` and of its calls.
 */
import { tokenIn } from '../admission/token.js'
import { misuse } from '../../lib/base/errors.js'
import { isObject } from '../../lib/base/json.js'
import { call, checkOptions, text, type Rule, type Rules } from '../../lib/base/option-rules.js'
import type { ConnectOptions, RoomsAddress } from '../rooms/connect.js'
import { withRoomLimits } from '../rooms/limits.js'
import { checkRoomsOptions, type AnyRoomsOptions, type RoomOptions } from '../rooms/options.js'

/** The options of one group's store. */
export type GroupOptions = Omit<RoomOptions, 'group' | 'net' | 'key' | 'signed' | 'generation' | 'audit' | 'roomDigest'>

/** The options of `createGroups`. Those that rooms have too mean the same. */
export type GroupsOptions = Pick<AnyRoomsOptions, 'limits' | 'parts' | 'debug' | 'restored' | 'time' | 'now' | 'random'> & {
  /** In a page: the name under which IndexedDB keeps the groups. Use one for each user. */
  journal?: string | undefined
  /** In Node: the folder that keeps the groups. Without it, Node has no groups, as a server that renders pages needs. */
  folder?: string | undefined
  /** The pub's address. Without it, use `createStream`. */
  connect?: RoomsAddress | undefined
  /** Only in Node: transports by scheme. `tls://` needs one. */
  transports?: ConnectOptions['transports']
  /** The user's token from the pub's operator. Joining needs none. */
  token?: string | null | undefined
  /** Asks the user whether a link may move this group. The link's maker then reads the whole group. */
  confirmMove?: ((id: string) => boolean | PromiseLike<boolean>) | undefined
  /** The address that links begin with. Default: that of the page, without its query; none in Node. */
  linkBase?: string | undefined
  /** Returns the options of a group's store, such as `kinds` and `limits`. */
  options?: ((id: string) => GroupOptions | undefined | PromiseLike<GroupOptions | undefined>) | undefined
  /** Only for a journal that `createRooms` has written: the `host` that it got. */
  host?: string | undefined
}

/** The options of calls that need the pub. */
export type PubCallOptions = {
  /** How long the call waits for the pub. Default: 30,000. */
  timeoutMs?: number | undefined
}

/** The options of `leave`, `erase`, `move`, `renew` and `copy`. */
export type RemovalOptions = PubCallOptions & {
  /** Whether the last copy of some data may be destroyed, or values that cannot be taken along may stay behind. Default: false. */
  discard?: boolean | undefined
}

export const timeoutMsDefault = 30_000

/** @throws GossipError `ERR_OPTION` */
export function checkGroupsOptions(given: GroupsOptions): void {
  const name: Rule = ['a string that is not empty', (value) => typeof value === 'string' && value !== '']
  const rules: Rules<GroupsOptions> = {
    journal: name,
    folder: name,
    connect: ['an address, or a function that returns one', (value) => ['string', 'function'].includes(typeof value)],
    transports: ['an object', isObject],
    token: null,
    confirmMove: call,
    linkBase: text,
    options: call,
    debug: call,
    host: null,
    limits: null,
    parts: null,
    restored: null,
    time: null,
    now: null,
    random: null
  }
  checkOptions(given, rules, 'createGroups')
  const { host = 'host', limits, parts, restored, time, now, random } = given
  for (const sent of [host, given.connect]) withoutSecret(sent)
  checkRoomsOptions({ host, journal: 'journal', limits, parts, restored, time, now, random })
  withRoomLimits(limits)
  tokenOf(given)
  if ((given.journal ?? given.folder) === undefined) throw misuse('createGroups needs journal in a page, or folder in Node')
}

/** An empty field of a form, or a missing item of `localStorage`, means no token. */
export function tokenOf({ token }: GroupsOptions): string | undefined {
  return token === undefined || token === null || token === '' ? undefined : tokenIn(token)
}

/** @throws GossipError `ERR_OPTION` if a value that the pub would see has a secret. */
export function withoutSecret<Value>(value: Value): Value {
  if (typeof value !== 'string' || !/secret1-[\w-]{20}/i.test(value)) return value
  throw misuse("connect or host has a group's secret, which the pub must never see: pass links only to join")
}
