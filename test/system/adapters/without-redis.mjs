/**
 * One process of an app that is made of the code in docs/addons/without-redis.md. It prints its port.
 * `GET /do/NAME?args=JSON` calls one of `actions`, and answers with the result.
 */
import { subscribe as observe } from 'node:diagnostics_channel'
import { setTimeout as wait } from 'node:timers/promises'
import session from 'express-session'
import { buildSchema, parse, subscribe } from 'graphql'

// A cut destroys the connections that this process dials, and those at the port of its node.
const links = new Set()
let isCut = false
const track = ({ socket }) => {
  links.add(socket)
  if (isCut) process.nextTick(() => socket.destroy())
}
observe('net.client.socket', track)
observe('net.server.socket', (message) => process.env.LISTEN.endsWith(`:${message.socket.localPort}`) && track(message))

// The clock runs at a twentieth of its speed, so that nothing expires early on a busy machine.
const [{ now }, startedAt] = [Date, Number(process.env.STARTED_AT)]
let aheadMs = 0
Date.now = () => startedAt + Math.floor((now() - startedAt) / 20) + aheadMs

const { node } = await import('./gossip.js')
const { app } = await import('./rate-limits.js')
const { io } = await import('./socket-io.js')
const { SessionStore } = await import('./sessions.js')
const { pubsub } = await import('./graphql-subscriptions.js')
const { enter, usersIn } = await import('./presence.js')
const { cached, forget } = await import('./a-cache.js')

const news = []
const results = await subscribe({
  schema: buildSchema('type Query { none: Int } type Subscription { news: String }'),
  document: parse('subscription { news }'),
  rootValue: { news: () => pubsub.asyncIterableIterator('news') }
})
void (async () => {
  for await (const { data } of results) news.push(data.news)
})()

const leaves = []
const actions = {
  cached: (key, ttlMs, value) => cached(key, ttlMs, () => wait(0, value)),
  cut(yes) {
    isCut = yes
    for (const socket of links) if (isCut) socket.destroy()
  },
  enter: (room, user) => leaves.push(enter(room, user)),
  forget: (key) => void forget(key),
  leave: () => leaves.pop()(),
  news: () => news,
  peers: () => node.store.peers().filter(({ connected }) => connected).length,
  publish: (text) => pubsub.publish('news', { news: text }),
  settled: () => node.store.settled({ peers: 'connected' }),
  skip: (ms) => {
    aheadMs += ms
  },
  usersIn
}
app.get('/do/:name', async ({ params, query }, response) => {
  response.json(await actions[params.name](...JSON.parse(query.args)) ?? null)
})

app.get('/api', (_, response) => response.end())
const cookie = { maxAge: 25_000 }
app.use(session({ store: new SessionStore(), secret: 'of the test', resave: false, saveUninitialized: false, cookie }))
app.get('/login/:user', (request, response) => response.json(request.session.user = request.params.user))
app.get('/me', (request, response) => response.json(request.session.user ?? null))
app.get('/logout', (request, response) => request.session.destroy((error) => response.json(error ?? null)))
app.get('/large', (request, response) => Object.assign(request.session, { text: 'x'.repeat(20_000) }).save((error) => {
  request.session = null
  response.json(error.code)
}))

const server = app.listen(0, '127.0.0.1', () => console.log(`port ${server.address().port}`))
io.attach(server)
