/**
 * Shares the sockets of hyperswarm's kind with a real corestore, on loopback. Prints what it saw as
 * JSON.
 */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import SecretStream from '@hyperswarm/secret-stream'
import Corestore from 'corestore'
import Protomux from 'protomux'
import { createStore } from '../../../index.ts'
import { replicate } from '../../../addons/entries/stream.ts'

const folder = mkdtempSync(join(tmpdir(), 'pull-gossip-corestore-'))
const corestores = ['a', 'b'].map((name) => new Corestore(join(folder, name)))
const log = corestores[0].get({ name: 'log' })
await log.ready()
const copy = corestores[1].get({ key: log.key })

async function until(isMet) {
  while (!isMet()) await delay(5)
}

/** Two stores. `ends` has the codes with which their sessions ended. */
function hosts(options = () => ({})) {
  const stores = ['alpha', 'beta'].map((host, side) => createStore({ host, ...options(side) }))
  const ends = [[], []]
  const attach = (side, carrier, more) =>
    replicate(stores[side], carrier, { ...more, onEnd: (error) => ends[side].push(error?.code ?? null) })
  async function exchange() {
    for (const store of stores) store.counter('calls').increment()
    await Promise.all(stores.map((store) => store.settled({ peers: 1 })))
    return stores.map((store) => store.counter('calls').value)
  }
  return { stores, ends, attach, exchange, close: () => Promise.all(stores.map((store) => store.close())) }
}

const share = (sockets) => sockets.forEach((socket, side) => corestores[side].replicate(socket))

const scenarios = {
  async 'corestore first'(sockets) {
    const { attach, exchange, close } = hosts()
    share(sockets)
    sockets.forEach((socket, side) => attach(side, socket))
    return exchange().finally(close)
  },

  async 'the store first'(sockets) {
    const { attach, exchange, close } = hosts()
    sockets.forEach((socket, side) => attach(side, socket))
    share(sockets)
    return exchange().finally(close)
  },

  async 'corestore much later'(sockets) {
    const { attach, exchange, close } = hosts()
    sockets.forEach((socket, side) => attach(side, Protomux.from(socket)))
    await exchange()
    share(sockets)
    return exchange().finally(close)
  },

  async 'corestore after an await, at one host and then at the other'(sockets) {
    const { stores, attach, ends, exchange, close } = hosts()
    sockets.forEach((socket, side) => attach(side, socket))
    await exchange()
    for (let i = 0; i < 100; i += 1) stores[i % 2].register(`r${i}`).write('x'.repeat(10_000))
    for (const side of [1, 0]) await delay(20).then(() => corestores[side].replicate(sockets[side]))
    return exchange().then((counts) => [counts, ends.flat()]).finally(close)
  },

  async 'corestore at once at one host, and after an await at the other'(sockets) {
    const { attach, ends, exchange, close } = hosts()
    corestores[0].replicate(sockets[0])
    sockets.forEach((socket, side) => attach(side, socket))
    await delay(50)
    corestores[1].replicate(sockets[1])
    return exchange().then((counts) => [counts, ends.flat()]).finally(close)
  },

  async 'a peer that has no store at first'(sockets) {
    const { attach, ends, exchange, close } = hosts()
    share(sockets)
    attach(0, sockets[0])
    await until(() => ends[0].length > 0)
    attach(1, sockets[1])
    return [await exchange(), ...await close().then(() => ends)]
  },

  async 'three stores'(sockets) {
    share(sockets)
    const all = ['a', 'b', 'c'].map((net) => hosts(() => ({ net })))
    for (const { attach } of all) sockets.forEach((socket, side) => attach(side, socket))
    await all[0].exchange()
    await all[1].close()
    return Promise.all([all[0], all[2]].map(({ exchange, close }) => exchange().finally(close)))
  },

  async 'a session that times out'(sockets) {
    const { attach, ends, exchange, close } = hosts(() => ({ limits: { timeoutMs: 500, backoffMsMax: 50 } }))
    share(sockets)
    sockets.forEach((socket, side) => attach(side, socket))
    await exchange()
    sockets[1].pause()
    await until(() => ends.every(({ length }) => length > 0))
    sockets[1].resume()
    return exchange().finally(close)
  },

  async 'stops and starts in quick succession'(sockets) {
    const { attach, exchange, close } = hosts()
    share(sockets)
    const stops = sockets.map((socket, side) => attach(side, socket))
    for (let i = 0; i < 200; i += 1) {
      const side = (i >> 1) % 3 % 2
      stops[side]()
      if (i % 5 === 0) await delay(i % 3)
      stops[side] = attach(side, sockets[side])
      if (i % 7 < 3) await delay(i % 2)
    }
    return exchange().finally(close)
  },

  async 'a slow reader of 4 MB'(sockets) {
    const { stores, attach, exchange, close } = hosts(() => ({ limits: { changesPerSecondMax: 500, changesBurstMax: 10 } }))
    share(sockets)
    for (let i = 0; i < 400; i += 1) stores[0].register(`r${i}`).write('x'.repeat(10_000))
    sockets.forEach((socket, side) => attach(side, socket))
    let aheadMax = 0
    await until(() => {
      const [sent, received] = stores.map((store) => store.statistics())
      aheadMax = Math.max(aheadMax, sent.sentBytes - received.recvBytes)
      return stores[1].register('r399').value !== undefined
    })
    return [aheadMax < 1_300_000, await exchange().finally(close)]
  }
}

const seen = {}
try {
  for (const [name, play] of Object.entries(scenarios)) {
    const server = createServer()
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const near = connect(server.address().port, '127.0.0.1')
    const [far] = await once(server, 'connection')
    server.close()
    const sockets = [near, far].map((socket, side) => new SecretStream(side === 0, socket.setNoDelay()))
    const result = await play(sockets)
    // The stores are closed now, and corestore must still have its socket.
    const { length } = await log.append(name)
    seen[name] = { result, block: String(await copy.get(length - 1, { timeout: 10_000 })) }
    for (const socket of sockets) socket.destroy()
  }
  console.log(JSON.stringify(seen))
} finally {
  await Promise.all(corestores.map((corestore) => corestore.close()))
  rmSync(folder, { recursive: true })
}
