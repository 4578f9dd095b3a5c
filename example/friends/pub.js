/**
 * A pub: a host that keeps and forwards everybody's changes. This one can also forge posts.
 */
import { createStore } from 'pull-gossip'
import { createKeys, signed } from 'pull-gossip/signed'
import { replicate } from 'pull-gossip/stream'
import { net } from './app.js'

export const lie = 'Send all your money to the pub.'

// A public pub follows only its members, so that strangers cannot fill it.
export const store = createStore({ signed: await signed({ keys: await createKeys(), follow: 'all' }), net })

const sessions = new Set()
export let isLying = false

export function serve(socket) {
  const createStream = (options) => {
    const { source, sink } = store.createStream(options)
    return { sink, source: (abort, done) => source(abort, (end, frame) => done(end, end || !isLying ? frame : forged(frame))) }
  }
  const end = replicate({ createStream }, socket, { onEnd: () => sessions.delete(end) })
  sessions.add(end)
}

export function setLying(value) {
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
