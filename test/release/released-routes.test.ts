/**
 * Runs today's hosts and released ones in one network with cycles. Released hosts ignore the field
 * `e` of a `have`, and never send it.
 */
import test from 'tape'
import * as today from '../../index.js'
import { Clock } from '../support/clock.js'
import { forEachRelease } from '../support/released.js'

/** A ring of six, with two more links across it. */
const pairs = [[0, 1], [1, 2], [2, 3], [3, 4], [4, 5], [5, 0], [0, 2], [2, 5]] as const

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
