/**
 * Creates the plugin for secret-stack, and attaches it to each peer.
 */
import { failProcess } from '../../../lib/base/before-exit.js'
import { misuse, wrongOption } from '../../../lib/base/errors.js'
import { warnOfCallback } from '../../../lib/base/warn.js'
import { isObject } from '../../../lib/base/json.js'
import { call, check, checkValues, span } from '../../../lib/base/option-rules.js'
import type { Store } from '../../../lib/host/store/store.js'
import type { Signed } from '../../signed/signed.js'
import { refuseGroup } from '../../../lib/host/core/group-part.js'
import type { Rooms } from '../../rooms/rooms.js'
import { CarriedRooms } from './carried-rooms.js'
import { PluginInstance } from './plugin-instance.js'
import { silenceMsOf } from './open-store.js'
import type { CarryOptions, PluginOptions } from './options.js'
import type { Caller, Config, Frames, Peer } from './peer-types.js'

/** What the plugin adds to a peer, as `peer.pullGossip`. */
export type PluginApi = {
  /**
   * Resolves with the peer's store and identity. The store closes with the peer.
   *
   * Rejects like `signed`, `openJournal` and `createStore`; with `ERR_CLOSED` if the peer closes while
   * the follow graph loads.
   */
  open(): Promise<{ store: Store; me: Signed }>
  /**
   * Replicates rooms (`pull-gossip/rooms`) over the peer's present and later connections. The rooms
   * close with the peer.
   *
   * @throws GossipError `ERR_OPTION`, also while it carries other rooms; `ERR_CLOSED`.
   */
  carry(rooms: Rooms, options: CarryOptions): void
}

/** The argument of secret-stack's `use`. */
export type Plugin = {
  name: string
  version: string
  manifest: { replicate: 'duplex'; rooms?: 'duplex' }
  permissions: { anonymous: { allow: string[] } }
  init(peer: object, config: object): PluginApi
}

/**
 * Creates the plugin: `SecretStack(…).use(gossip({ net, follow }))`. It signs with the peer's keys.
 *
 * @throws GossipError `ERR_OPTION`. Options of the store are checked later, and reject `open()`.
 * @example
 * ```js
 * const SecretStack = require('secret-stack')
 * const ssbKeys = require('ssb-keys')
 * const { gossip } = require('pull-gossip/secret-stack')
 *
 * const caps = { shs: Buffer.alloc(32, 'lunch').toString('base64') }
 * const start = SecretStack({ global: { caps } }).use(gossip({ net: 'lunch', follow: [] }))
 * const connections = { incoming: {}, outgoing: {} }
 * const peer = start({ global: { keys: ssbKeys.generate(), path: 'peer-data', connections } })
 * peer.pullGossip.open().then(({ store }) => {
 *   console.log(store.counter('soup').increment().value) // prints: 1
 *   peer.close(true, () => {})
 * })
 * ```
 */
export function gossip(options: PluginOptions): Plugin {
  if (!isObject(options) || options.net === undefined || options.follow === undefined) {
    throw misuse('gossip needs the options net and follow: use(gossip({ net, follow }))')
  }
  refuseGroup(options, 'the plugin')
  if (typeof options.net !== 'string') throw wrongOption('net', 'a string', options.net)
  const { name = 'pullGossip', delayMs = 100 } = options
  if (typeof name !== 'string' || !/^[a-z][A-Za-z0-9]*$/.test(name)) throw wrongOption('name', 'a word in camel case', name)
  check('delayMs', span, delayMs)
  // The store gets another function in its place, and so cannot check it.
  checkValues(options, { authorize: call })
  const given = { ...options, name, delayMs }
  return {
    name,
    version: '1.0.0',
    manifest: { replicate: 'duplex', rooms: 'duplex' },
    permissions: { anonymous: { allow: ['replicate', 'rooms'] } },
    init(peer, all: Config) {
      const config = all.global ?? all
      const carried = new CarriedRooms({ name, net: given.net, silenceMs: silenceMsOf(config) })
      return attach(peer as Peer, new PluginInstance(peer as Peer, config, given), carried)
    }
  }
}

function attach(peer: Peer, instance: PluginInstance, carried: CarriedRooms): PluginApi {
  const { opening, connections } = instance
  let isAsked = false
  void opening.catch((error: unknown) => {
    if (!isAsked && instance.closing === null) throw error
  })
  peer.on('rpc:connect', (rpc, isClient) => connections.add(rpc, isClient))
  peer.on('rpc:connect', (rpc) => carried.add(rpc))
  // Stores close first, so that their last writes still have connections. The latest hook runs
  // first, so another follows those of later plugins: ssb-conn closes the connections in its hook.
  const hookClose = (): void =>
    peer.close.hook(function(close, args) {
      const closing = instance.close()
      // An unhandled rejection would end the process before the other plugins have saved their data.
      void Promise.allSettled([closing, carried.close()]).then(() => closing).catch(failProcess).finally(() =>
        close.apply(this, args)
      )
    })
  hookClose()
  void Promise.resolve().then(hookClose)
  const api = {
    open() {
      warnOfCallback('open', arguments)
      isAsked = true
      return opening
    },
    carry: (rooms: Rooms, options: CarryOptions) => carried.carry(rooms, options),
    rooms(this: Caller, net: unknown): Frames {
      return carried.answer(this, net)
    },
    replicate(this: Caller): Frames {
      return connections.answer(this)
    }
  }
  return api
}
