/**
 * Lets a server of today greet a page like one of 0.17.0.
 */
import type { Server } from './world.js'

/** Returns a route to the server, whose hello then lacks the user and the feature `resend`. */
export function dialAsOld(server: Server | undefined): Pick<Server, 'dial'> {
  return {
    dial(...args) {
      const end = server?.dial(...args) ?? null
      if (end === null) return null
      const send = end.other.send.bind(end.other)
      end.other.send = (data) => send(Buffer.from(data).toString().replace(/,"resend"|,"user":"\w*"/g, ''))
      return end
    }
  }
}
