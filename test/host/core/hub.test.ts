/**
 * Tests that a hub's work grows no faster than the number of its peers. Time would depend on the
 * machine, so the work is counted: how often any session's state is read.
 */
import test, { type Test } from 'tape'
import type { Store } from '../../../index.js'
import { createNode } from '../../../lib/entries/node.js'
import { Heartbeat } from '../../../lib/protocol/sync/heartbeat.js'
import { Session } from '../../../lib/protocol/sync/session.js'
import { Clock, runPromises } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { join, storeAt } from '../../support/stores.js'

type Star = { clock: Clock; hub: Store; peers: Store[]; connect: (peer: Store) => void; connectAll: () => void }

function countReads(t: Test): { reads: number } {
  const counted = { reads: 0 }
  for (const { prototype } of [Session, Heartbeat]) {
    for (const [name, real] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
      if (real.get === undefined) continue
      Object.defineProperty(prototype, name, {
        get(this: object): unknown {
          counted.reads += 1
          return real.get?.call(this)
        }
      })
      t.teardown(() => void Object.defineProperty(prototype, name, real))
    }
  }
  return counted
}

function starOf(count: number, hasMembers: boolean): Star {
  const clock = new Clock()
  const hub = hasMembers ? createNode({ host: 'hub', time: clock, now: clock.date, expect: 'all' }).store : storeAt(clock, 'hub')
  const peers = Array.from({ length: count }, (_, i) => storeAt(clock, `peer ${i}`))
  const connect = (peer: Store): void =>
    join(hub.createStream(peer.host, { expected: !hasMembers, onEnd() {} }), peer.createStream())
  return { clock, hub, peers, connect, connectAll: () => peers.forEach(connect) }
}

const scenes: Record<string, (star: Star) => Promise<unknown> | null> = {
  'all connect and leave': ({ clock, peers, connectAll }) => {
    connectAll()
    clock.run(100)
    for (const peer of peers) void peer.close()
    return null
  },
  'ready is pending while all connect': ({ hub, connectAll }) => {
    connectAll()
    return hub.ready()
  },
  'it closes directly after a write': ({ clock, hub, connectAll }) => {
    connectAll()
    clock.run(100)
    hub.counter('calls').increment()
    void hub.close()
    return null
  },
  'they connect one after the other': ({ clock, peers, connect }) => {
    for (const peer of peers) {
      connect(peer)
      clock.run(1)
    }
    return null
  },
  'ten calls of settled are pending': ({ clock, hub, connectAll }) => {
    connectAll()
    clock.run(100)
    return Promise.all(Array.from({ length: 10 }, () => (hub.counter('calls').increment(), hub.settled())))
  }
}

for (const [when, play] of Object.entries(scenes)) {
  test(`does four times the work for four times the peers when ${when}`, slow, async (t) => {
    const counted = countReads(t)
    for (const hasMembers of [false, true]) {
      const workOf = async (count: number): Promise<number> => {
        const star = starOf(count, hasMembers)
        counted.reads = 0
        const done = play(star)
        await runPromises()
        star.clock.run(2_000)
        await done
        return counted.reads
      }
      const ratio = await workOf(200) / await workOf(50)
      t.ok(ratio > 3 && ratio < 4.5, `${ratio.toFixed(1)} times, ${hasMembers ? 'with' : 'without'} a member list`)
    }
  })
}
