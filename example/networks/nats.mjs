/**
 * NATS as a transport: hosts of several sites reach each other by name through a server that all can dial.
 *
 *     node nats.mjs nats://127.0.0.1:4222
 */
import { connect, createInbox } from 'nats'
import { createNode } from 'pull-gossip/node'

/** One end of a connection: it hears what is published to `inbox`, and publishes to the inbox of the other end. An empty message is the end. */
function connectionOf(client, inbox, to = '') {
  const heard = client.subscribe(inbox)
  const messages = heard[Symbol.asyncIterator]()
  const end = () => {
    if (client.isClosed()) return
    client.publish(connection.to)
    heard.unsubscribe()
  }
  const connection = {
    to,
    source(abort, cb) {
      if (abort) end()
      messages.next().then(({ value }) => (value?.data.length > 0 ? cb(null, value.data) : cb(true)))
    },
    // The server has a frame before the next is read, so that a slow network holds back the writer.
    sink: (read) => read(null, (stop, data) => {
      if (stop) return end()
      client.publish(connection.to, data)
      client.flush().then(() => connection.sink(read), (error) => read(error, () => {}))
    }),
    destroy: end
  }
  return connection
}

/** Hosts listen under a subject, and whoever dials tells its inbox there. */
const nats = (client) => ({
  async listen(uri, accept) {
    const subscription = client.subscribe(new URL(uri).host, {
      callback: (_, message) => {
        const inbox = createInbox()
        accept(connectionOf(client, inbox, message.string()), null)
        message.respond(inbox)
      }
    })
    return { uri, close: () => subscription.unsubscribe() }
  },
  async connect(uri) {
    const inbox = createInbox()
    const connection = connectionOf(client, inbox)
    connection.to = (await client.request(new URL(uri).host, inbox)).string()
    return connection
  }
})

const clients = await Promise.all([0, 1].map(() => connect({ servers: process.argv[2] })))
const alpha = createNode({ host: 'alpha', listen: 'nats://alpha', mesh: true, transports: { nats: nats(clients[0]) } })
const beta = createNode({
  host: 'beta',
  listen: 'nats://beta',
  connect: 'nats://alpha',
  mesh: true,
  transports: { nats: nats(clients[1]) }
})
alpha.store.counter('calls').increment(2)
beta.store.counter('calls').increment(3)
await beta.ready()
await Promise.all([alpha, beta].map(({ store }) => store.settled()))
console.log(`alpha ${alpha.store.counter('calls').value}, beta ${beta.store.counter('calls').value}`)
await Promise.all([alpha.close(), beta.close()])
await Promise.all(clients.map((client) => client.close()))
