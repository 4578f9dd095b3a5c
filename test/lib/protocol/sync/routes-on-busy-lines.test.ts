/**
 * Tests that a mesh's own copies do not overload its lines, and that failed relays are still passed.
 */
import test from 'tape'
import { Mesh, type Scene } from '../../../../bench/routes/mesh.js'
import { hostsOf } from '../../../../bench/routes/store-host.js'
import { createStore } from '../../../../index.js'
import { doubleline } from '../../../../lib/protocol/wire/codec.js'
import {
  auditAnswerMs,
  besideLateSource,
  besideSlowOwnLink,
  claimMsUnderStream,
  copiesBehindSilence,
  delayAlongSilentChain,
  holdsLargeValue,
  passWhileHolding,
  sendsAskedBeforeClaim,
  sendsLastCellDespiteReleases,
  sentAfterSecondRequest,
  takeoverMs,
  trafficOfBuses
} from '../../../sim/busy-line-stories.js'
import { slow } from '../../../support/slow.js'

const busy: Scene = { hosts: 8, topology: 'random:4', valueBytes: 4_000, bytesPerMs: 125, hasFrozenRelay: false }
const scenes: Record<string, Scene> = {
  'all downlinks are 80 % full': busy,
  'half-full downlinks were overloaded for ten seconds': { ...busy, bytesPerMs: 200, isAfterOverload: true },
  'a host has joined on a half-full downlink': { ...busy, bytesPerMs: 200, isAfterJoin: true },
  'each write is confirmed on half-full downlinks': { ...busy, bytesPerMs: 200, isConfirmed: true }
}

for (const [name, scene] of Object.entries(scenes)) {
  test(`delivers one copy within two seconds when ${name}`, slow, async (t) => {
    for (const seed of [1, 2, 3, 4, 5]) {
      const { copies, delaysMs } = await new Mesh(scene, seed).play(hostsOf(createStore, doubleline))
      const [each, maxMs] = [copies / delaysMs.length, Math.max(...delaysMs)]
      t.ok(each <= 1.1 && maxMs <= 2_000, `seed ${seed}: ${each.toFixed(2)} copies, at most ${maxMs.toFixed()} ms`)
    }
  })
}

const takeovers: [keyof typeof takeoverMs, string, number, number][] = [
  ['healthy', 'within half a second when the line was empty', 350, 500],
  ['talking', 'within half a second when the peer acknowledges only other authors', 350, 500],
  ['queued', 'later when changes were queued', 700, 1_500],
  ['queuedLong', 'within one and a half seconds when the queue was long', 700, 1_500],
  ['queuedLightly', 'within half a second when little waits behind a queue', 350, 500],
  ['copied', 'within half a second when its last copies passed quickly', 350, 500],
  ['paused', 'within half a second when the peer was only paused', 350, 500],
  ['overloaded', 'not for seconds when its last copies were stuck', 3_000, Infinity],
  ['recovered', 'within half a second when an overload is over', 350, 500]
]

for (const [history, name, leastMs, mostMs] of takeovers) {
  test(`takes over a route ${name}`, (t) => {
    const ms = takeoverMs[history]()
    t.ok(ms >= leastMs && ms <= mostMs, `${ms} ms`)
    t.end()
  })
}

test('holds a value back for longer when it is large', (t) => {
  t.ok(holdsLargeValue())
  t.end()
})

test('stops sending overdue changes when the peer asks for a wait again', (t) => {
  t.deepEqual(sentAfterSecondRequest(), [])
  t.end()
})

test('makes full claims under a heavy stream, and sooner when the peer has a gap', slow, (t) => {
  const [gapMs, wholeMs] = [claimMsUnderStream(true), claimMsUnderStream(false, 45_000)]
  t.ok(gapMs <= 5_100, `${gapMs} ms with a gap`)
  t.ok(wholeMs > 6_000 && wholeMs < Infinity, `${wholeMs} ms without`)
  t.end()
})

test('answers an audit at once when changes are held back', (t) => {
  t.ok(auditAnswerMs(10, false) <= 50, 'behind a small value')
  t.ok(auditAnswerMs(16_000, true) <= 50, 'for a caller')
  t.ok(auditAnswerMs(16_000, false) <= 50, 'behind a large value')
  t.end()
})

test('leaves a source that stays late, and returns to it when it is fast again', (t) => {
  const { copies, healedMs } = besideLateSource()
  t.deepEqual([copies, Math.round(healedMs)], [1, 2])
  t.end()
})

test('neither sends nor claims held-back changes in a full pass', (t) => {
  t.deepEqual([...new Set(passWhileHolding())], [9], 'it claims the other author')
  t.ok(sendsAskedBeforeClaim(), 'if the peer asks for them, they precede their claim')
  t.end()
})

test('finishes a full pass when held-back changes are overdue again and again', (t) => {
  t.ok(sendsLastCellDespiteReleases())
  t.end()
})

test('waits once, and not at each hop, when the route through a ring with leaves falls silent', slow, (t) => {
  t.ok(delayAlongSilentChain() <= 400)
  t.end()
})

test('lets only one peer take over when a source falls silent', (t) => {
  t.equal(copiesBehindSilence(), 1)
  t.end()
})

test('brings one copy when a relay is faster than the link of the writer', (t) => {
  const { copies, cutMs } = besideSlowOwnLink()
  t.equal(copies, 1)
  t.ok(cutMs <= 50, `${cutMs.toFixed()} ms once the relay is gone`)
  t.end()
})

test('brings each event once when buses with default options form a cycle', (t) => {
  t.ok(trafficOfBuses(3).copies <= 1.1)
  t.ok(trafficOfBuses(2).acks <= 1.2, 'without a cycle, a bus acknowledges once a second')
  t.end()
})

test('keeps the interval of acknowledgements in a cycle when the user has set it', (t) => {
  for (const options of [{ acknowledgeInterval: 1_000 }, { limits: { haveMs: 1_000 } }]) {
    const { acks } = trafficOfBuses(3, options)
    t.ok(acks <= 1.5, `${acks.toFixed(1)} a second, with the claims behind copies`)
  }
  t.end()
})
