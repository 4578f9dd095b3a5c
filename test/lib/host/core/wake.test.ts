/**
 * Tests how a write wakes the streams of a store.
 */
import test from 'tape'
import { createStore, type Store } from '../../../../index.js'
import type { Source } from '../../../../lib/base/pull.js'

/** A hub with three peers, whose tasks the test runs one by one. `tap` sees each frame of the hub. */
function star(tap: (peer: string) => void): { hub: Store; peers: Store[]; tasks: (() => void)[] } {
  const tasks: (() => void)[] = []
  const time = { now: () => 0, soon: (run: () => void) => void tasks.push(run), after: () => () => {} }
  const hub = createStore({ host: 'hub', time })
  const peers = ['a', 'b', 'c'].map((host) => createStore({ host, time }))
  for (const peer of peers) {
    const [ours, theirs] = [hub.createStream(), peer.createStream()]
    const tapped: Source<unknown> = (abort, cb) =>
      ours.source(abort, (end, frame) => {
        tap(peer.host)
        cb(end, frame)
      })
    theirs.sink(tapped)
    ours.sink(theirs.source)
  }
  while (tasks.length > 0) tasks.shift()?.()
  return { hub, peers, tasks }
}

const valuesOf = (peers: Store[]): number[] => peers.map((peer) => peer.counter('calls').value)

test('sends a change to all peers in one task', (t) => {
  const { hub, peers, tasks } = star(() => {})
  hub.counter('calls').increment()
  t.equal(tasks.length, 1)
  tasks.shift()?.()
  t.deepEqual(valuesOf(peers), [1, 1, 1])
  t.end()
})

test('sends a change to the other peers when the reader of one stream throws', (t) => {
  let broken = ''
  const { hub, peers, tasks } = star((peer) => {
    if (peer === broken) throw new Error('a broken reader')
  })
  broken = 'a'
  hub.counter('calls').increment()
  t.throws(() => tasks.shift()?.(), /a broken reader/)
  while (tasks.length > 0) tasks.shift()?.()
  t.deepEqual(valuesOf(peers), [0, 1, 1])
  t.end()
})
