/**
 * Dials for rooms in a page, with the browser's WebSocket.
 */
import { misuse } from '../../../lib/base/errors.js'
import { realTime } from '../../../lib/base/time.js'
import { watchWakes } from '../../../lib/base/wake-from-sleep.js'
import { dialSocket, pageAddress } from '../../transports/browser-websocket.js'
import type { Network } from '../network-interface.js'

export const pageNetwork: Network = {
  diallerOf(transports) {
    if (transports !== undefined) throw misuse('a page has no transports: for other connections, use replicate or createStream')
    return { read: pageAddress, dial: dialSocket }
  },
  onWake: (wake) => watchWakes(globalThis, realTime, wake)
}
