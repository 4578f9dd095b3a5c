// Connects the members: TCP, then secret-handshake, which proves who is at each end and encrypts, and then CBOR.
import { createHash } from 'node:crypto'
import { decode, encode } from 'cbor-x'
import type { Duplex, Frame, Store } from 'pull-gossip'
import { identityOf, publicKeyOf, type Identity } from 'pull-gossip/signed'
import { stayConnected } from 'pull-gossip/stream'
import { connect, createServer } from 'pull-gossip/tcp'
import lp from 'pull-length-prefixed'
import pull from 'pull-stream'
import shs, { type Boxed, type Keys } from 'secret-handshake'

type Address = { host: string; port: number }

const appKey = createHash('sha256').update('tracker').digest()
const handshakeMs = 10_000

function pipe(bytes: Duplex<Uint8Array, Uint8Array>, stream: Duplex<Frame, unknown>): void {
  pull(bytes.source, lp.decode(), pull.map((frame: Buffer): unknown => decode(frame)), stream.sink)
  pull(stream.source, pull.map((frame: Frame) => Buffer.from(encode(frame))), lp.encode(), bytes.sink)
}

/** Accepts connections of these identities, and of nobody else. */
export function listen(store: Store, keys: Keys, { host, port }: Address, admitted: Identity[]) {
  const accept = shs.createServer(keys, (key, done) => done(null, admitted.includes(identityOf(key))), appKey, handshakeMs)
  return createServer((tcp) => {
    const handshake = accept((error, boxed) => {
      try {
        if (error) throw error
        // The last frames need a moment to leave.
        pipe(boxed, store.createStream({ onEnd: () => setTimeout(() => tcp.destroy(), 3000).unref() }))
      } catch {
        tcp.destroy()
      }
    })
    pull(tcp, handshake, tcp)
  }).listen(port, host)
}

/** Keeps dialling a member. Members are often away, so nothing waits for this one, and a failed dial is no news. */
export function dial(store: Store, keys: Keys, { host, port }: Address, identity: Identity): void {
  const greet = shs.createClient(keys, appKey, handshakeMs)
  const open = (signal: AbortSignal) =>
    new Promise<Boxed>((resolve, reject) => {
      const tcp = connect(port, host)
      signal.addEventListener('abort', () => tcp.destroy())
      pull(tcp, greet(Buffer.from(publicKeyOf(identity)), (error, boxed) => (error ? reject(error) : resolve(boxed))), tcp)
    })
  stayConnected(store, open, { id: `${host}:${port}`, expected: false, pipe, onBackoff() {} })
}
