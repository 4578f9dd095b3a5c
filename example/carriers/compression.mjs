/**
 * Two stores that sync over a compressed TCP socket. The compressor flushes after each frame.
 */
import { connect, createServer } from 'node:net'
import { compose } from 'node:stream'
import { constants, createDeflateRaw, createInflateRaw } from 'node:zlib'
import { createStore } from 'pull-gossip'
import { replicate } from 'pull-gossip/stream'

const zipped = (socket) => compose(createDeflateRaw({ flush: constants.Z_SYNC_FLUSH }), socket, createInflateRaw())

const [alpha, beta] = [createStore({ host: 'alpha' }), createStore({ host: 'beta' })]
const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => replicate(alpha, zipped(socket)))
await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
const socket = connect({ port: server.address().port, host: '127.0.0.1', allowHalfOpen: true, noDelay: true })
replicate(beta, zipped(socket), 'alpha')

for (let i = 0; i < 10_000; i += 1) beta.counter(`calls/user-${i}`).increment()
await beta.settled({ peers: 1 })
console.log(socket.bytesWritten < beta.statistics().sentBytes / 7) // prints: true
server.close()
await Promise.all([alpha.close(), beta.close()])
