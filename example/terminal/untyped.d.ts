// Types for the two packages that have none.
declare module 'secret-handshake' {
  import type { Duplex } from 'pull-gossip'
  type Done = (error: Error | null, boxed: shs.Boxed) => void
  type Authorize = (key: Buffer, done: (error: null, isAdmitted: boolean) => void) => void
  namespace shs {
    type Keys = { publicKey: Buffer; secretKey: Buffer }
    type Boxed = Duplex<Uint8Array, Uint8Array>
    function toKeys(seed: Buffer): Keys
    function createServer(keys: Keys, authorize: Authorize, appKey: Buffer, timeoutMs: number): (done: Done) => Boxed
    function createClient(keys: Keys, appKey: Buffer, timeoutMs: number): (key: Buffer, done: Done) => Boxed
  }
  export = shs
}

declare module 'pull-length-prefixed' {
  import type { Through } from 'pull-stream'
  const lp: { encode(): Through<Buffer, Uint8Array>; decode(): Through<Uint8Array, Buffer> }
  export = lp
}
