/**
 * Defines what `rooms.connect` needs of its platform: Node.js (`create.ts`) or a page (`page/`).
 */
import type { Time } from '../../lib/base/time.js'
import type { Dial } from '../node/links/redial.js'
import type { OwnTransport } from '../../lib/transport/transport.js'

export type Dialler = {
  /** Returns the full form of an address. Throws `ERR_OPTION` if it is invalid. */
  read(given: unknown): string
  dial: Dial
}

export type Network = {
  /** @throws GossipError `ERR_OPTION` for transports that cannot be used. */
  diallerOf(transports: Readonly<Record<string, OwnTransport>> | undefined, host: string, time: Time): Dialler
  /** Calls `wake` whenever the network may be back. Returns a function that cancels this. */
  onWake?(wake: () => void): () => void
}
