/**
 * Tests networks with cycles in which some hosts run a released version, in virtual time.
 */
import test from 'tape'
import type * as Today from '../../addons/entries/node.js'
import { forEachRelease } from '../support/released.js'
import { Fleet, uriOf } from '../addons/node/mesh/fleet.js'

forEachRelease('routes beside hosts', (project, version) => {
  test(`delays no change when one host of a ring runs ${version}`, async (t) => {
    const released = await project.load<typeof Today>('./node')
    for (const old of [2, 3]) {
      const fleet = new Fleet(1, {})
      for (let i = 1; i <= 6; i += 1)
        fleet.start(`h${i}`, { connect: uriOf(i % 6 + 1), ...i === old ? { create: released.createNode } : {} })
      await fleet.run(6_000)
      const delays: number[] = []
      for (let turn = 0; turn < 24; turn += 1) {
        fleet.node(`h${turn % 6 + 1}`).store.counter('calls').increment()
        delays.push(
          await fleet.until(() => fleet.running.every(({ node }) => node.store.counter('calls').value > turn), 2_000, 10)
        )
        await fleet.run(100)
      }
      // A change takes at most four links of 10 ms, and is looked for every 10 ms.
      t.ok(Math.max(...delays) <= 50, `h${old}: at most ${Math.max(...delays)} ms`)
    }
  })
})
