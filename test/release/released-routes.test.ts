/**
 * Runs today's hosts and released ones in one network with cycles.
 */
import test from 'tape'
import * as today from '../../index.js'
import { Clock } from '../support/clock.js'
import { forEachRelease } from '../support/released.js'

/** A ring of six, with two more links across it. */
const pairs = [[0, 1], [1, 2], [2, 3], [3, 4], [4, 5], [5, 0], [0, 2], [2, 5]] as const

forEachRelease('a silence of hosts', (project, version) => {
  test(`is coherent again after a host of ${version} was silent`, async (t) => {
    const old = await project.load<typeof today>('.')
    const clock = new Clock()
    const options = { time: clock, now: clock.date }
    const [near, far] = [
      today.createStore({ host: 'near', expect: ['far'], ...options }),
      old.createStore({ host: 'far', ...options })
    ]
    const [here, there] = [near.createStream(), far.createStream()]
    let held: (() => void)[] | null = null
    there.sink(here.source)
    here.sink((abort, cb) =>
      there.source(abort, (end, frame) => held === null ? cb(end, frame) : held.push(() => cb(end, frame)))
    )
    clock.run(1_000)
    const waiting: (() => void)[] = held = []
    clock.run(15_000)
    far.counter('calls').increment()
    const told: number[] = []
    near.on('coherent', () => told.push(near.counter('calls').value))
    held = null
    for (const pass of waiting) pass()
    clock.run(1_000)
    t.deepEqual([told, near.coherent], [[1], true])
  })
})

forEachRelease('routes beside hosts', (project, version) => {
  test(`delivers all changes and events at once when hosts of ${version} are part of a ring`, async (t) => {
    const old = await project.load<typeof today>('.')
    const clock = new Clock()
    const hosts = [today, today, today, old, today, old].map(({ createGossip, createStore, createBus }, i) => {
      const gossip = createGossip({ host: `h${i}`, time: clock, now: clock.date })
      const [store, bus] = [createStore({ gossip }), createBus({ gossip })]
      const heard: number[][] = [[], [], [], [], [], []]
      bus.on('turn', (writer, turn) => heard[writer as number]?.push(turn as number))
      return { store, bus, heard }
    })
    const [unlink] = pairs.map(([a, b]) => today.link(hosts[a]?.store as today.Store, hosts[b]?.store as today.Store))
    clock.run(1_000)
    const turns = Array.from({ length: 100 }, (_, turn) => turn)
    const late = turns.filter((turn) => {
      if (turn === 50) unlink?.()
      for (const [i, { store, bus }] of hosts.entries()) {
        store.counter('calls').increment()
        store.counter('calls').increment()
        bus.emit('turn', i, turn)
      }
      clock.run(20)
      return hosts.some(({ store }) => store.counter('calls').value !== 12 * (turn + 1))
    })
    t.deepEqual(late, [], 'every host has the sum after each turn, also when a link ends')
    for (const [i, { heard }] of hosts.entries()) {
      t.deepEqual(heard.toSpliced(i, 1), new Array<number[]>(5).fill(turns), `h${i} hears each event once and in order`)
    }
    clock.run(1_000)
    t.deepEqual(hosts.map(({ store }) => store.peers().filter(({ connected, lag }) => connected && lag === 0).length), [
      2,
      1,
      4,
      2,
      2,
      3
    ])
  })
})
