/**
 * Tests that a hub's work grows no faster than the number of its peers. Time would depend on the
 * machine, so the work is counted: how often any session's state is read.
 */
import test, { type Test } from 'tape'
import type { Store } from '../../../../index.js'
import { createNode } from '../../../../addons/entries/node.js'
import { MemberLink } from '../../../../lib/host/members/member-link.js'
import { OpenLinks } from '../../../../addons/node/links/open-links.js'
import { Pair } from '../../../../addons/dial/duplicate-links.js'
import { Heartbeat } from '../../../../lib/protocol/sync/heartbeat.js'
import { Session } from '../../../../lib/protocol/sync/session.js'
import { Clock, runPromises } from '../../../support/clock.js'
import { Contact } from '../../../../addons/rooms/wire/contact.js'
import { Fleet, uriOf } from '../../../addons/node/mesh/fleet.js'
import { World, type Host } from '../../../addons/rooms/world.js'
import { slow } from '../../../support/slow.js'
import { join, storeAt } from '../../../support/stores.js'

type Star = { clock: Clock; hub: Store; peers: Store[]; connect: (peer: Store) => void; connectAll: () => void }

function countReads(t: Test, classes: { prototype: object }[] = [Session, Heartbeat]): { reads: number } {
  const counted = { reads: 0 }
  for (const { prototype } of classes) {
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

function starOf(count: number, hasMembers: boolean, expected: boolean): Star {
  const clock = new Clock()
  const hub = hasMembers ? createNode({ host: 'hub', time: clock, now: clock.date, expect: 'all' }).store : storeAt(clock, 'hub')
  const peers = Array.from({ length: count }, (_, i) => storeAt(clock, `peer ${i}`))
  const connect = (peer: Store): void => join(hub.createStream(peer.host, { expected, onEnd() {} }), peer.createStream())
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
    for (const [hasMembers, expected] of [[false, true], [true, false], [true, true]] as const) {
      const workOf = async (count: number): Promise<number> => {
        const star = starOf(count, hasMembers, expected)
        counted.reads = 0
        const done = play(star)
        await runPromises()
        star.clock.run(2_000)
        await done
        return counted.reads
      }
      const ratio = await workOf(200) / await workOf(50)
      t.ok(
        ratio > 3 && ratio < 4.5,
        `${ratio.toFixed(1)} times, ${hasMembers ? 'with' : 'without'} a member list, expected: ${expected}`
      )
    }
  })
}

/** Checks that four times the peers take four times the work. */
async function isLinear(t: Test, count: number, workOf: (count: number) => Promise<number>): Promise<void> {
  const ratio = await workOf(4 * count) / await workOf(count)
  t.ok(ratio > 3 && ratio < 4.8, `${ratio.toFixed(1)} times`)
}

test('does four times the work for four times the members when each sends its counts', slow, async (t) => {
  const counted = countReads(t, [MemberLink])
  await isLinear(t, 20, async (count) => {
    const clock = new Clock()
    const memberOf = (host: string): Store => createNode({ host, time: clock, now: clock.date, expect: 'all' }).store
    const hub = memberOf('hub')
    for (let i = 0; i < count; i += 1) {
      join(hub.createStream(), memberOf(`peer ${i}`).createStream())
      clock.run(5_000 / count)
    }
    clock.run(5_000)
    counted.reads = 0
    clock.run(10_000)
    const { reads } = counted
    t.ok(hub.coherent)
    return reads
  })
})

for (const [whom, allow] of [['come and go', true], ['refuse the room, and go', false]] as const) {
  test(`does four times the work in an open room when four times the wanted peers ${whom}`, slow, async (t) => {
    const counted = countReads(t, [Contact])
    await isLinear(t, 12, async (count) => {
      const world = new World()
      const hub = await world.start('hub')
      await world.wait(hub.rooms.open('lunch'))
      const peers: Host[] = []
      while (peers.length < count) peers.push(await world.start(`peer ${peers.length}`))
      counted.reads = 0
      for (const peer of peers) world.connect(hub, peer, { server: { allow: () => allow } })
      await world.run(1_000)
      world.cut()
      await world.run(1_000)
      return counted.reads
    })
  })
}

test('does four times the work in a node when four times the nodes dial it and close', slow, async (t) => {
  const counted = countReads(t, [Pair])
  const hasHost = Object.getOwnPropertyDescriptor(OpenLinks.prototype, 'hasHost') as TypedPropertyDescriptor<OpenLinks['hasHost']>
  t.teardown(() => void Object.defineProperty(OpenLinks.prototype, 'hasHost', hasHost))
  OpenLinks.prototype.hasHost = function(host) {
    counted.reads += this.byHost().size
    return hasHost.value?.call(this, host) === true
  }
  await isLinear(t, 15, async (count) => {
    const fleet = new Fleet(1, {})
    fleet.start('hub')
    counted.reads = 0
    const peers = Array.from({ length: count }, (_, i) => fleet.start(`peer ${i}`, { connect: uriOf(1) }))
    await fleet.run(1_000)
    for (const peer of peers) void peer.close()
    await fleet.run(1_000)
    return counted.reads
  })
})
