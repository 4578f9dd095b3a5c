/**
 * The demo's pub: it stores nothing on disk, plays three people, and can forge posts.
 */
import { createHash, createPrivateKey, createPublicKey } from 'node:crypto'
import { createStore, link } from 'pull-gossip'
import { formerExports } from 'pull-gossip/club-server'
import { createKeys, followGraph, signed } from 'pull-gossip/signed'
import { replicate } from 'pull-gossip/stream'
import { WebSocketServer } from 'ws'
import { App, net } from './app.js'
import { pageRoutes } from './club/pub/page-routes.js'

const lie = 'Send all your money to the pub.'
const store = createStore({ signed: await signed({ keys: await createKeys(), follow: 'all' }), net })
const sessions = new Set()
let isLying = false

/** Resolves with `{ url, close() }` once the demo is listening. */
export async function startDemo(port, address) {
  const dave = await play('Dave')
  const carol = await play('Carol', dave)
  const bob = await play('Bob', carol)
  const greeting = say(bob, 0, 'Who comes to lunch today?')
  say(carol, 1, 'The new soup place is good.')
  say(dave, 2, 'I only know Carol here.')
  for (const person of [carol, dave]) person.like(greeting, true)

  function switchLying({ query }) {
    setLying(query.has('true'))
    if (isLying) bob.publish(`Lunch is at ${new Date().toLocaleTimeString('en-GB')}.`)
  }
  const page = await pageRoutes({ FIRST_FRIEND: JSON.stringify(bob.me.identity) })
  const { server, url, serve, stop } = await formerExports.listen(port, address)
  serve({ ...page, 'GET /lying': () => isLying, 'PUT /lying': switchLying })
  new WebSocketServer({ server, path: '/gossip', maxPayload: 1 << 22 }).on('connection', relay)

  async function close() {
    stop()
    await store.close()
  }
  return { url, close }
}

function relay(socket) {
  const createStream = (options) => {
    const { source, sink } = store.createStream(options)
    return { sink, source: (abort, done) => source(abort, (end, frame) => done(end, end || !isLying ? frame : forged(frame))) }
  }
  const end = replicate({ host: store.host, createStream }, socket, { onEnd: () => sessions.delete(end) })
  sessions.add(end)
}

function setLying(value) {
  isLying = value
  // A page asks again for what it has refused when it connects anew.
  if (!isLying) { for (const end of sessions) end() }
}

/** Replaces the text of each post in a frame. `n` has the names, and `c` each register's time and value. */
function forged(frame) {
  if (!Array.isArray(frame)) return frame
  return frame.map((message) => {
    if (message.k !== 'register') return message
    return {
      ...message,
      c: message.c.map((body, i) => (/^@.*\/posts\//.test(message.n[i]) ? body.with(-1, { text: lie }) : body))
    }
  })
}

/** Starts the host of a made-up person. A real person's key comes from `createKeys`, not from a name. */
async function play(name, friend) {
  const seed = createHash('sha256').update(name).digest()
  const pkcs8 = Buffer.concat([Buffer.from('302e020100300506032b657004220420', 'hex'), seed])
  const secret = createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' })
  const publicKey = createPublicKey(secret).export({ format: 'der', type: 'spki' }).subarray(-32)
  const graph = followGraph()
  const me = await signed({ keys: { secretKey: Buffer.concat([seed, publicKey]) }, follow: graph })
  const app = new App(createStore({ signed: me, net }), me)
  app.nameOf(me.identity).write(name)
  if (friend !== undefined) graph.follow(friend.me.identity)
  link(app.store, store)
  return app
}

/** Writes a post, and returns it. The key makes it the same post at each start, so that pages do not get it twice. */
function say({ posts }, minute, text) {
  const id = posts.insert({ text }, { key: text, time: Date.UTC(2025, 0, 1, 12, minute) })
  return posts.get(id)
}
