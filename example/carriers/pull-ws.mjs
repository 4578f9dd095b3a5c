/**
 * Two stores that sync over a WebSocket of pull-ws.
 */
import { createServer } from 'node:http'
import ws from 'pull-ws'
import { createStore } from 'pull-gossip'
import { replicate } from 'pull-gossip/stream'

const [alpha, beta] = [createStore({ host: 'alpha' }), createStore({ host: 'beta' })]
const server = createServer()
ws.createServer({ server }, (socket) => replicate(alpha, socket))
await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
replicate(beta, ws.connect(`ws://127.0.0.1:${server.address().port}`, { binary: true }), 'alpha')

for (let i = 0; i < 30_000; i += 1) beta.counter(`calls/user-${i}`).increment()
await beta.settled({ peers: 1 })
console.log(alpha.names().length) // prints: 30000
server.close()
await Promise.all([alpha.close(), beta.close()])
