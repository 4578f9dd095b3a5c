/**
 * Lets a node serve clients: connects a `ClientServer` with the node's links and events.
 */
import { ClientServer } from '../client/server/server.js'
import { forwardingChannel } from '../protocol/wire/client-messages.js'
import { isGossipError } from '../base/errors.js'
import type { Store } from '../host/store/store.js'
import { mismatchOf } from './links/link-refusals.js'
import type { Messenger } from './packets/messenger.js'
import type { Platform } from './platform.js'

export function clientServerOf(node: Messenger, store: Store, platform: Platform, random?: () => number): ClientServer {
  const { links } = node
  // A client repeats its writes until it has an answer, so a lost packet needs no warning.
  const channel = node.channel(forwardingChannel).on('lost', () => {})
  const server = new ClientServer(store, {
    session: (host) => {
      const link = links.dial.link(host)
      return link === null ? undefined : links.open.get(link)?.session
    },
    send: (host, packet) => {
      try {
        channel.send(host, packet)
      } catch (error) {
        // The packet exceeds a limit that the user has lowered. A client must not end the process.
        if (!isGossipError(error)) throw error
        node.warn(error)
      }
    },
    full: (limit, address) => node.emit('refused', limit, address),
    mismatch: (error, address) => links.reportRefusal(mismatchOf(error)?.why ?? 'right', address, error),
    warn: (message) => platform.warn(message)
  }, random)
  channel.on('message', (host, packet) => {
    if (node.closing === null) server.forwarder.receive(host, packet)
  })
  return server
}
