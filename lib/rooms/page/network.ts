/**
 * Dials for rooms in a page, with the browser's WebSocket.
 */
import { misuse } from '../../base/errors.js'
import { realTime } from '../../base/time.js'
import { watchWakes } from '../../base/wake-from-sleep.js'
import { dialSocket, pageAddress } from '../../transport/browser-websocket.js'
import type { Network } from '../network-interface.js'

export const pageNetwork: Network = {
  diallerOf(transports) {
    if (transports !== undefined) throw misuse('a page has no transports: for other connections, use replicate or createStream')
    return { read: pageAddress, dial: dialSocket }
  },
  onWake: (wake) => watchWakes(globalThis, realTime, wake)
}
