/**
 * Makes each kind of call between two Socket.IO servers, and prints the results.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createNode } from 'pull-gossip/node'
import { createAdapter } from 'pull-gossip/socket.io'
import { Server } from 'socket.io'
import { io as dial } from 'socket.io-client'

const node = createNode({ host: 'a' })
const adapter = createAdapter(node)
const http = createServer().listen(0, '127.0.0.1')
const [near, far] = [new Server({ adapter }), new Server(http, { adapter })]
far.on('who', (ack) => ack('server'))
await once(http, 'listening')
const client = dial(`http://127.0.0.1:${http.address().port}`, { transports: ['websocket'] }).on('who', (ack) => ack('client'))
await once(client, 'connect')

const answersOf = (call) => new Promise((resolve) => call((error, answers) => resolve(error ?? answers.join())))
near.socketsJoin('red')
console.log((await near.in('red').fetchSockets()).length)
console.log(await answersOf((done) => near.timeout(30_000).emit('who', done)))
console.log(await answersOf((done) => near.serverSideEmit('who', done)))
near.disconnectSockets(true)
await once(client, 'disconnect')
far.close()
await node.close()
