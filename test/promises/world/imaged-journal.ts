/**
 * Prepares a file journal from which a store starts by its image.
 */
import { createStore, type StoreOptions } from '../../../index.js'
import type { Journal } from '../../../addons/entries/journal.js'
import { ImageKeeper } from '../../../addons/journal/image/keeper.js'
import { Chance } from '../../../addons/sim/chance.js'
import { FaultyDisk } from '../../sim/disk.js'
import { AskedSchedule, journalOn } from '../../addons/journal/image/machine.js'
import type { WorldTime } from './time.js'

/** Runs a store with these options, lets it close with an image of these counters, and starts it again. */
export async function startFromImage(options: StoreOptions, counters: readonly string[], { clock }: WorldTime) {
  const [disk, schedule] = [new FaultyDisk(new Chance(1)), new AskedSchedule()]
  const open = (): Journal => journalOn(disk, clock, new ImageKeeper(disk, { isOn: true, build: 'this build', schedule }))
  const earlier = createStore({ ...options, expect: undefined, journal: open() })
  for (const name of counters) earlier.counter(name).increment()
  // An empty store has no file until its first batch.
  earlier.core.replica.writer?.keepOwner()
  await earlier.settled({ disk: true })
  schedule.ask()
  await earlier.close()
  const steps: unknown[] = []
  const store = createStore({ ...options, journal: open(), debug: (...args: unknown[]) => void steps.push(args[2]) })
  if (!steps.includes('starts from an image')) throw new Error(`the store has not started from an image: ${steps.join()}`)
  return store
}
