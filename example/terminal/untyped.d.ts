// Types for the two packages that have none.
declare module 'secret-handshake' {
  import type { Duplex } from 'pull-gossip'
  export type Keys = { publicKey: Buffer; secretKey: Buffer }
  export type Boxed = Duplex<Uint8Array, Uint8Array>
  type Done = (error: Error | null, boxed: Boxed) => void
  type Authorize = (key: Buffer, done: (error: null, isAdmitted: boolean) => void) => void
  const shs: {
    toKeys(seed: Buffer): Keys
    createServer(keys: Keys, authorize: Authorize, appKey: Buffer, timeoutMs: number): (done: Done) => Boxed
    createClient(keys: Keys, appKey: Buffer, timeoutMs: number): (key: Buffer, done: Done) => Boxed
  }
  export default shs
}

declare module 'pull-length-prefixed' {
  import type { Through } from 'pull-stream'
  const lp: { encode(): Through<Buffer, Uint8Array>; decode(): Through<Uint8Array, Buffer> }
  export default lp
}
