/**
 * Dials for rooms in Node.js, with a node's transports.
 */
import { connectionOf, Transports } from '../node/links/transports.js'
import { nodeNetwork } from '../node/default-transports.js'
import type { Network } from './network-interface.js'

export const processNetwork: Network = {
  diallerOf(given = {}, host, time) {
    const transports = new Transports(nodeNetwork, given, host, time)
    return {
      read: (address) => transports.read(address, 'dial'),
      dial: async (uri, signal) => connectionOf(await transports.of(uri).connect(uri, signal))
    }
  }
}
