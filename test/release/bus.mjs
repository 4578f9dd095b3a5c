// Every option, method and event of buses and floods, and a core that they share with a store.
import pull from 'pull-stream'
import { createBus, createFlood, createGossip, createStore, link } from 'pull-gossip'
import { createBus as createNodeBus } from 'pull-gossip/node'

const options = {
  channel: 'calls',
  timeout: 60_000,
  bufferMax: 3,
  bufferTimeout: 900_000,
  bufferBytesMax: 100_000,
  acknowledgeInterval: 20,
  maxPeers: 10
}
const alpha = createBus({ host: 'alpha', ...options, echo: true })
const beta = createBus({ host: 'beta', ...options, replay: true })
const [here, there, happened] = [[], [], []]
beta.onAny((...args) => there.push(['any', ...args]))
beta.on('call', (...args) => there.push(['on', ...args]))
beta.once('call', (...args) => there.push(['once', ...args]))
const never = () => there.push('never')
beta.on('call', never)
beta.off('call', never)
beta.onAny(never)
beta.offAny(never)
for (const name of ['call', '__proto__', 'error']) alpha.on(name, (...args) => here.push([name, ...args]))
for (const event of [
  'connect',
  'peerid',
  'initialized',
  'acknowledge',
  'disconnect',
  'hear',
  'gap',
  'drop',
  'overflow',
  'error',
  'end'
]) {
  for (const bus of [alpha, beta]) bus.stream.on(event, () => happened.push(event))
}
say('emit to nobody', alpha.emit('call', 0))
const cut = link(alpha, beta)
await until(() => alpha.coherent && beta.coherent)
say('emit', alpha.emit('call', 'ann', { seconds: 30 }))
say('settled', [
  await alpha.settled({ peers: 1, timeoutMs: 10_000 }),
  alpha.coherent,
  beta.doubts(),
  alpha.peers().map(({ host }) => host)
])
await alpha.drained()
beta.emit('__proto__', null)
beta.emit('error', 'text')
await beta.settled()
await until(() => here.length === 4 && there.length === 5)
say('heard', [here, there])
cut()
await until(() => !alpha.coherent && !beta.coherent)
for (let n = 1; n <= 6; n += 1) alpha.emit('call', n)
const gaps = []
beta.stream.on('gap', ({ host, from, to, author }) => gaps.push([host, from, to, typeof author]))
there.length = 0
link(alpha, beta)
// Unlike the release, today's package reports the dropped events, to one call only.
await alpha.settled().catch((error) => {
  if (error.code !== 'ERR_UNSENT') throw error
  return alpha.settled()
})
await until(() => there.length === 6)
say('after a cut', [gaps, there.filter(([how]) => how === 'on')])
for (const args of [[new Date()], [{ at: () => {} }]]) {
  try {
    alpha.emit('call', ...args)
  } catch (error) {
    say('no JSON', error.code)
  }
}
const streamed = []
pull(beta.stream.source, pull.drain((event) => streamed.push(event)))
pull(pull.values([['streamed', 1], ['streamed', 2]]), alpha.stream.sink)
await until(() => streamed.length === 2)
say('stream', streamed)
await alpha.end({ leave: true })
await beta.end()
say('happened', [...new Set(happened)].sort())

const [server, client] = ['server', 'client'].map((host) => createNodeBus({ host, transport: 'tcp', acknowledgeInterval: 20 }))
const uri = await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
const peer = client.connect(Number(uri.split(':').at(-1)), '127.0.0.1')
await new Promise((resolve) => client.stream.once('initialized', resolve))
const said = new Promise((resolve) => client.on('hello', (...args) => resolve(args)))
server.emit('hello', 1, 2)
say('over TCP', [await said, peer.host, typeof peer.uri, server.uri === uri])
peer.end()
await Promise.all([server.end(), client.end()])

const messages = []
const flood = { capacity: 2, timeout: 900_000, replay: true, id: (message) => String(message.id) }
const one = createFlood({
  host: 'one',
  ...flood,
  onMessage: (message) => messages.push(['one', message.id]),
  onDrop: (message) => messages.push(['dropped', message.id])
})
const two = createFlood({
  host: 'two',
  ...flood,
  echo: false,
  onMessage: (message) => messages.push(['two', message.id]),
  onConnect: (id) => messages.push(['connect', id]),
  onDisconnect: (id) => messages.push(['disconnect', id]),
  onGap: () => messages.push(['gap'])
})
const unplug = link(one, two)
for (const id of [1, 2, 2, 3]) one.append({ id })
say('flood', [await one.settled({ peers: 1 }), Object.values(two.data), two.peers().length])
await one.drained()
unplug()
await until(() => messages.some(([what]) => what === 'disconnect'))
say(
  'messages',
  ['one', 'two', 'connect', 'disconnect', 'dropped', 'gap'].map((what) => messages.filter(([other]) => other === what))
)
await Promise.all([one.close(), two.close()])

const cores = ['left', 'right'].map((host) => createGossip({ host, net: 'n', pingMs: 1_000, limits: { cellsMax: 100 } }))
const [left, right] = cores
const [store, mirror] = cores.map((gossip) => createStore({ gossip, expireDefault: 100_000 }))
const [bus, ear] = cores.map((gossip) => createBus({ gossip, bufferMax: 10, echo: false }))
const [wave, shore] = cores.map((gossip) => createFlood({ gossip, capacity: 5 }))
const ears = []
ear.on('x', (n) => ears.push(n))
const events = []
left.on('connect', () => events.push('connect'))
link(left, right)
await left.settled()
store.counter('c').increment(3)
bus.emit('x', 1)
wave.append('w')
await left.settled({ peers: 1 })
await until(() => ears.length > 0)
say('one core', [
  mirror.counter('c').value,
  ears,
  Object.values(shore.data),
  events,
  left.coherent,
  left.doubts(),
  left.peers().length,
  typeof left.statistics().recv,
  left.host
])
left.forget('right')
left.expect('right')
await Promise.all(cores.map((core) => core.close()))
