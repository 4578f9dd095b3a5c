/**
 * Plays random histories of tabs that write, move, leave and log out, of groups that lose their pub,
 * and of a device with a wrong clock and a damaged journal.
 */
import test from 'tape'
import { seedsOf, toldOf } from '../../sim/seeds.js'
import { slow } from '../../support/slow.js'
import { confirmations } from './world/confirmations.js'
import { history } from './world/history.js'
import { mishaps } from './world/mishaps.js'
import { play } from './world/world.js'

test('loses and doubles no write when tabs freeze, close and crash', slow, async (t) => {
  const seeds = seedsOf(100)
  const faults: string[] = []
  for (const seed of seeds) await play(history, seed).catch((error: unknown) => faults.push(`seed ${seed}: ${String(error)}`))
  t.deepEqual(faults.slice(0, 10), [], toldOf(seeds))
})

test('lets a group go on when pubs are lost, clocks are wrong and a removed member forges links', slow, async (t) => {
  const seeds = seedsOf(100)
  const faults: string[] = []
  for (const seed of seeds) await play(mishaps, seed).catch((error: unknown) => faults.push(`seed ${seed}: ${String(error)}`))
  t.deepEqual(faults.slice(0, 10), [], toldOf(seeds))
})

test('confirms only what the pub holds when a clock steps both ways, and the journal is damaged', slow, async (t) => {
  const seeds = seedsOf(100)
  const faults: string[] = []
  for (const seed of seeds)
    await play(confirmations, seed).catch((error: unknown) => faults.push(`seed ${seed}: ${String(error)}`))
  t.deepEqual(faults.slice(0, 10), [], toldOf(seeds))
})
