/**
 * Runs one host of the scenario as a process in its own network namespace.
 *
 * The host makes its planned writes at a steady rate, and replicates meanwhile. network.ts starts
 * it as `host.ts <Start as JSON>`. orders.ts defines its commands.
 */
import { createHash } from 'node:crypto'
import { setTimeout as wait } from 'node:timers/promises'
import { createStore } from '../../../index.js'
import { createServer } from '../../../addons/entries/tcp.js'
import { join, keep } from './link.js'
import { type Order, type Report, type Start, type State, type Told } from './orders.js'
import { changesMax, holdingOf, make, planOf } from './work.js'

const port = 7_000
const turnMs = 20
const changesPerMs = 0.45

const { host, address, expect, dials, plan } = JSON.parse(process.argv[2] ?? '') as Start
// Short timeouts detect a silently lost connection in seconds instead of a minute.
const store = createStore({ host, expect, limits: { pingMs: 500, timeoutMs: 3_000, helloMs: 3_000 } })
const server = createServer((connection) => join(connection, store))
const changes = planOf(host, plan)
let done = 0
let connections = 0
const pausing = new AbortController()
let writing: Promise<void> = Promise.resolve()

/** Paces the writes by the clock, so that a busy machine does not delay them. */
async function write(from: number): Promise<void> {
  const beganAt = Date.now()
  done = from
  while (done < changesMax && !pausing.signal.aborted) {
    const due = Math.min(changesMax, from + Math.ceil((Date.now() - beganAt) * changesPerMs))
    for (const change of changes.slice(done, due)) make(change, store)
    done = due
    await wait(turnMs)
  }
}

/** Stops writing, and replies when a peer has acknowledged all writes. */
async function pause(): Promise<void> {
  pausing.abort()
  await writing
  const claimedBy = await store.settled({ peers: 1 })
  tell({ type: 'paused', done, claimedBy })
}

function state(): State {
  const peers = store.peers().filter(({ synced }) => synced)
  return {
    done,
    coherent: store.coherent,
    peers: [...new Set(peers.map((peer) => peer.host))].sort(),
    lag: Math.max(0, ...peers.map(({ lag }) => lag))
  }
}

function report(): Report {
  const { sentBytes, recvChanges, duplicates, refused } = store.statistics()
  const { user, system } = process.cpuUsage()
  return {
    host,
    holding: holdingOf(store),
    traffic: {
      bytesOut: sentBytes ?? 0,
      changesIn: recvChanges,
      duplicates,
      refused,
      connections,
      cpuMs: Math.round((user + system) / 1_000)
    },
    rttMs: Object.fromEntries(store.peers().map((peer) => [peer.host, Math.round(peer.rttMs ?? 0)]))
  }
}

function tell(told: Told): void {
  process.send?.(told)
}

function obey(order: Order): void {
  switch (order.type) {
    case 'write': {
      writing = write(order.from)
      return
    }
    case 'pause': {
      void pause()
      return
    }
    case 'state':
      return tell({ type: 'state', state: state() })
    case 'digest':
      return tell({ type: 'digest', digest: createHash('sha256').update(JSON.stringify(holdingOf(store))).digest('hex') })
    case 'report':
      return tell({ type: 'report', report: report() })
  }
}

store.on('connect', () => {
  connections += 1
})
// Exit when the parent process is gone.
process.on('disconnect', () => process.exit(0))
process.on('message', obey)
server.listen(port, address, (error) => {
  if (error !== null) throw error
  for (const neighbour of dials) keep(store, neighbour, port)
  tell({ type: 'listening' })
})
