/**
 * Holds a sort of store to the promises of docs/reference/promises.md, through public calls.
 *
 * A case never asks which sort it runs on. It is left out only if it needs a feature that the table
 * "What works where" denies that sort. Limits are the defaults, unless a case fills a store.
 * `CASE=settled` runs only the tests with that text in their names.
 */
import test from 'tape'
import { clocks } from './cases/clocks.js'
import { close } from './cases/close.js'
import { coherent } from './cases/coherent.js'
import { deletion } from './cases/deletion.js'
import { expiry } from './cases/expiry.js'
import { full } from './cases/full.js'
import { present } from './cases/presence.js'
import { ready } from './cases/ready.js'
import { lists } from './cases/records.js'
import { rights } from './cases/rights.js'
import { settled } from './cases/settled.js'
import { subscriptions } from './cases/subscriptions.js'
import { hasFeature } from './what-works-where.js'
import type { Sort } from './world/sort.js'
import { World } from './world/world.js'

export type { Sort }

export const cases = [rights, coherent, ready, settled, close, full, expiry, deletion, clocks, subscriptions, lists, present]
  .flat()

/** Adds a test for each promise. `options` are those of tape, such as `slow`. */
export function testPromises(sort: Sort, options: test.TestOptions = {}, played = cases): void {
  for (const one of played) {
    const name = `${one.name}, in ${sort.name}`
    if (!name.includes(process.env['CASE'] ?? '') || (one.needs !== undefined && !hasFeature(sort, one.needs))) continue
    test(name, options, async (t) => {
      const world = new World(sort)
      try {
        await one.play(t, world)
      } finally {
        await world.close()
      }
      t.deepEqual(world.errors, [], 'no host emits an error')
    })
  }
}
