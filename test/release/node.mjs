// Every option, method and event of the node, and the transports and codecs beside it.
import pull from 'pull-stream'
import { createStore } from 'pull-gossip'
import { doubleline } from 'pull-gossip/codec'
import { createNode, memory, tcp } from 'pull-gossip/node'
import { connect, createServer, duplexOf } from 'pull-gossip/tcp'

const events = []
const hear = (node) => {
  for (const event of ['listening', 'connect', 'reconnect', 'disconnect', 'backoff', 'message', 'lost', 'refused', 'error']) {
    node.on(event, (...args) => events.push([node.host, event, args.length]))
  }
  return node
}
const left = hear(createNode({ host: 'left', listen: ['tcp://127.0.0.1:0'], net: 'n', limits: { backoffMsMin: 10 } }))
await left.ready()
const uri = left.info()
const right = hear(
  createNode({ host: 'right', connect: [[uri]], net: 'n', transports: { tcp: tcp() }, limits: { backoffMsMin: 10 } })
)
await right.ready()
left.store.counter('calls').increment(2)
await left.store.settled()
say('counted', right.store.counter('calls').read())
say('peers', right.peers().map(({ host, kept, keptThere, uri: at, packets }) => [host, kept, keptThere, at === uri, packets]))
say('send', [right.send('left', { n: 1 }), right.send(['left', 'nobody'], [2]), right.send('nobody', 3)])
right.bus.on('event', (...args) => events.push(['right', 'heard', args]))
void left.bus
await left.store.settled()
left.bus.emit('event', 1)
await until(() => events.some(([, what]) => what === 'heard'))
left.keep('right')
left.keep('right', false)
right.disconnect('left')
await until(() => left.peers().length === 0)
say('disconnected', [left.peers().length, right.peers().length])
right.connect(uri)
await right.ready()
say('connected', right.peers().map(({ host }) => host))
await new Promise((resolve) => left.close({ leave: true }, resolve))
await right.close()
say('events', [...new Set(events.map((event) => JSON.stringify(event)))].sort())

const network = memory()
const here = createNode({ host: 'here', listen: 'memory://here', transports: { memory: network } })
await here.ready()
const there = createNode({ host: 'there', connect: here.info(), transports: { memory: network } })
await there.ready()
say('memory', there.store.coherent)
await Promise.all([here.close(), there.close()])

const server = createStore({ host: 'server' })
const client = createStore({ host: 'client' })
const listener = createServer((stream) =>
  pull(stream, doubleline.parse({ frameBytesMax: 100_000 }), server.createStream(), doubleline.stringify(), stream)
)
await new Promise((resolve) => listener.listen(0, '127.0.0.1', resolve))
const stream = await new Promise((resolve) => {
  const dialled = connect(listener.address().port, '127.0.0.1', () => resolve(dialled))
})
pull(stream, doubleline.parse(), client.createStream(), doubleline.stringify(), stream)
client.counter('c').increment(4)
await client.settled({ peers: 1 })
say('streams', [server.counter('c').value, typeof duplexOf])
await Promise.all([client.close(), server.close()])
await new Promise((resolve) => listener.close(resolve))
const frames = await new Promise((resolve) =>
  pull(pull.values([{ a: 1 }, { b: [] }]), doubleline.stringify(), pull.collect((_, all) => resolve(all)))
)
say('codec', frames.map((frame) => Buffer.from(frame).toString()))
