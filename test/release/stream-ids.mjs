// Ids of streams, options after an id, and lost writes, as a program of the last release uses them.
import pull from 'pull-stream'
import { createStore } from 'pull-gossip'

const codeOf = (call) => Promise.resolve().then(call).then(() => 'no error', ({ code }) => code)
const dial = (from, to, ...args) => {
  const stream = from.createStream(...args)
  pull(stream, to.createStream(), stream)
}

const [client, first, second, reader] = ['client', 'first', 'second', 'reader'].map((host) => createStore({ host }))
dial(client, first, 'server')
client.counter('calls').increment()
say('the first server confirms', await client.settled())
await first.close()
await until(() => !client.coherent)
say('it is expected back', client.doubts().map(({ host, why }) => [host, why]))

dial(client, second, 'server')
await client.ready()
client.counter('calls').increment()
say('another host takes its id', await client.settled())

dial(reader, second, 'server', { send: false })
await reader.ready()
say('options follow an id', [reader.counter('calls').value, reader.peers()[0].obstacle])
await Promise.all([reader.close(), second.close()])

client.on('undelivered', (event) => say('the absent server lacks a write', event))
client.counter('calls').increment()
const pending = codeOf(() => client.settled())
await client.close()
say('close() ends a pending wait', await pending)
