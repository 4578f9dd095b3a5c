/**
 * Tests that two hosts lose no count over any transport. Their connection is cut, reset, stalled,
 * half closed, cut when idle, or flooded.
 */
import net, { type Socket } from 'node:net'
import { once } from 'node:events'
import { setTimeout as wait } from 'node:timers/promises'
import test, { type Test } from 'tape'
import { carriers } from '../../support/carriers.js'
import { type GossipNode, type NodeOptions, type Transport } from '../../../addons/entries/node.js'
import { bounds } from '../../../lib/host/core/parts.js'
import { limits, silentPings } from '../../../lib/base/limits.js'
import type { Dial } from '../../../addons/node/links/redial.js'
import { SmallNode } from '../../../addons/node/browser/small-node.js'
import { createSmallStore } from '../../../addons/node/browser/create-small.js'
import { closeAtEnd, next, nodeOf, until } from '../../support/nodes.js'
import { slow } from '../../support/slow.js'

/** A TCP proxy that can break its connections in several ways. */
class Cable {
  uri = ''
  /** The number of connections that were cut for being idle. */
  idled = 0
  isOpen = true
  private readonly links = new Set<readonly [near: Socket, far: Socket]>()
  private readonly sockets: Socket[] = []

  /** Forwards to an address. Cuts a connection that is idle for `idleMs`. */
  constructor(private readonly t: Test, private readonly to: string, private readonly idleMs = 0) {}

  async open(): Promise<this> {
    const path = /^unix:\/\/(.*)/.exec(this.to)?.[1]
    const port = /:(\d+)/.exec(this.to)?.[1]
    const server = net.createServer({ allowHalfOpen: true }, (near) => {
      if (this.isOpen)
        this.join(
          near,
          net.connect({ allowHalfOpen: true, ...(path === undefined ? { host: '127.0.0.1', port: Number(port) } : { path }) })
        )
      else near.destroy()
    })
    this.t.teardown(() => {
      server.close()
      for (const socket of this.sockets) socket.destroy()
    })
    server.listen(path === undefined ? { host: '127.0.0.1', port: 0 } : { path: `${path}~` })
    await once(server, 'listening')
    const at = server.address()
    this.uri = typeof at === 'string' ? `unix://${at}` : this.to.replace(/:\d+/, `:${at?.port}`)
    return this
  }

  private join(near: Socket, far: Socket): void {
    const link = [near, far] as const
    this.links.add(link)
    this.sockets.push(...link)
    for (const [socket, other] of [[near, far], [far, near]] as const) {
      socket.on('error', () => {}).on('close', () => {
        if (this.links.delete(link)) other.destroy()
      })
      socket.pipe(other)
    }
    near.setTimeout(this.idleMs, () => {
      this.idled += 1
      near.destroy()
    })
  }

  cut(): void {
    for (const [near] of this.links) near.destroy()
  }

  reset(): void {
    // A Unix socket cannot be reset.
    for (const link of this.links)
      for (const socket of link)
        if (socket.remoteFamily === undefined) socket.destroy()
        else socket.resetAndDestroy()
  }

  /** Stops forwarding, without closing either end. */
  stall(): void {
    for (const link of this.links) for (const socket of link) socket.unpipe().pause()
    this.links.clear()
  }

  /**
   * Stalls, and refuses new connections until `isOpen` is set. The returned function resumes only
   * the direction from the listener to the dialler.
   */
  block(): () => void {
    const links = [...this.links]
    this.stall()
    this.isOpen = false
    return () => {
      for (const [near, far] of links) far.pipe(near)
    }
  }

  /** Closes only the dialler's end. */
  halve(): void {
    const links = [...this.links]
    this.stall()
    for (const [near] of links) near.destroy()
  }
}

/** Creates two hosts with a cable between them. */
async function cabled(
  t: Test,
  scheme: string,
  options: Partial<NodeOptions>,
  idleMs?: number
): Promise<{ cable: Cable; nodes: [GossipNode, GossipNode] }> {
  const { listen, of } = carriers[scheme] as (typeof carriers)[string]
  // The hosts must not bypass the cable.
  const cableOnly = (transport: Transport): Transport => ({
    ...transport,
    reach: () => {
      throw new Error('not this way')
    }
  })
  const left = nodeOf(t, `left-${scheme}`, { ...options, listen: listen(), transports: { [scheme]: of(`left-${scheme}`) } })
  const [uri] = await next(left, 'listening')
  const cable = await new Cable(t, uri, idleMs).open()
  const right = nodeOf(t, `right-${scheme}`, {
    ...options,
    connect: cable.uri,
    transports: { [scheme]: cableOnly(of(`right-${scheme}`)) }
  })
  await right.ready()
  return { cable, nodes: [left, right] }
}

/** Increments at both hosts, and waits until both have the sum. */
async function count(t: Test, nodes: readonly GossipNode[], value: number, what: string): Promise<void> {
  for (const { store } of nodes) store.counter('calls').increment()
  await until(`both had ${value}, ${what}`, () => nodes.every(({ store }) => store.counter('calls').value === value))
  t.pass(what)
}

const quick = { limits: { pingMs: 50, timeoutMs: 1_000, probeMs: 50, backoffMsMin: 1, backoffMsMax: 20 } }

for (const [scheme, { skip = false, listen, of }] of Object.entries(carriers)) {
  test(`loses no count over ${scheme}:// when the connection breaks in any way`, { ...slow, skip }, async (t) => {
    const { cable, nodes } = await cabled(t, scheme, quick)
    let value = 0
    for (const fault of ['cut', 'reset', 'stall', 'halve'] as const) {
      cable[fault]()
      await count(t, nodes, value += 2, fault)
    }
  })

  test(`cuts off a flood of invalid frames over ${scheme}://, and keeps other links`, { skip }, async (t) => {
    const node = nodeOf(t, 'node', { listen: listen(), transports: { [scheme]: of('node') } })
    const [uri] = await next(node, 'listening')
    const flooder = await of('flooder').connect(uri, AbortSignal.timeout(5_000))
    let bytes = 0
    const chunk = new Uint8Array(65_536).fill(120)
    const cut = new Promise<void>((resolve) => {
      flooder.sink((abort, cb) => {
        if (abort) return resolve()
        bytes += chunk.length
        setImmediate(() => cb(null, chunk))
      })
    })
    const [why] = await next(node, 'refused')
    t.equal(why, 'size')
    await cut
    t.ok(bytes < 64 << 20, `after ${bytes} bytes`)
    const friend = nodeOf(t, 'friend', { connect: uri, transports: { [scheme]: of('friend') } })
    await friend.ready()
    await count(t, [node, friend], 2, 'others go on')
  })
}

test('keeps links open through a proxy whose idle timeout is longer than pingMs', slow, async (t) => {
  t.ok(silentPings * limits.pingMs < 30_000, 'with the defaults, one that does so after 30 seconds')
  await Promise.all(
    Object.entries(carriers).filter(([, { skip = false }]) => skip === false).map(async ([scheme]) => {
      const { cable, nodes } = await cabled(t, scheme, quick, 1_000)
      await wait(1_500)
      t.equal(cable.idled, 0, scheme)
      await count(t, nodes, 2, 'and all is replicated')
    })
  )
})

test('reconnects and loses nothing when a proxy cuts links before the next ping', slow, async (t) => {
  await Promise.all(
    Object.entries(carriers).filter(([, { skip = false }]) => skip === false).map(async ([scheme]) => {
      const { cable, nodes } = await cabled(t, scheme, { limits: { backoffMsMin: 1, backoffMsMax: 20 } }, 100)
      await until(`${scheme} was cut often`, () => cable.idled > 5)
      for (let i = 1; i <= 5; i += 1) await count(t, nodes, 2 * i, `${scheme}: ${2 * i}`)
    })
  )
})

test('keeps dialling when a link works again in only one direction', slow, async (t) => {
  // TCP retransmits in each direction separately. After a cut of some seconds, that can take twice
  // as long.
  const patient = { ...quick.limits, timeoutMs: 60_000 }
  const { of } = carriers['tcp'] as (typeof carriers)[string]
  const { cable, nodes: [server, whole] } = await cabled(t, 'tcp', { limits: patient })
  // A small node drops its link as soon as a dial succeeds.
  const dial: Dial = (
    uri,
    signal
  ) => (cable.isOpen ? of('small').connect(uri, signal) : Promise.reject(new Error('nobody answers')))
  const small = new SmallNode(createSmallStore({ host: 'small', limits: patient }, { bounds }), String, dial, () => () => {})
  t.teardown(() => closeAtEnd(small))
  small.connect(cable.uri)
  await small.ready()
  const stores = [whole.store, small.store]
  const allSilent = (isSo: boolean): boolean =>
    stores.every((store) => store.peers().some(({ connected, silent }) => connected && silent === isSo))
  const passOn = cable.block()
  await until('both fell silent', () => allSilent(true))
  passOn()
  await until('both hear the server', () => allSilent(false))
  cable.isOpen = true
  for (const store of stores) store.counter('calls').increment()
  await until('the server heard both', () => server.store.counter('calls').value === 2)
  t.pass('over new links')
})
