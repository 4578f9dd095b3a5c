/**
 * A → B at full speed: 300,000 counter changes on distinct names, until B holds and has claimed all; rivals carry messages of 112 bytes.
 */
import type { Bench } from '../bench.js'
import { atLeast, ratio, type Outcome } from '../figures.js'
import type { SystemName } from '../systems.js'
import { pair, weighed } from './pair.js'

const rivals: SystemName[] = ['axon', 'masterless', 'NATS', 'Redis', 'scuttlebutt', 'yjs', 'Loro', 'TinyBase']

/** Rivals that keep state are to be left further behind. */
const targets: Partial<Record<SystemName, number>> = { yjs: 3, Loro: 3, TinyBase: 3 }

/** One run takes a second or two, and is often a fifth off. */
const runsMin = 5

const busier = 'CPU a change of the busier end, µs'

/** Those that are too slow, or grow too fast, for the whole number. */
const small: Partial<Record<SystemName, number>> = {
  'scuttlebutt': 100_000,
  'yjs': 100_000,
  'Loro': 50_000,
  'TinyBase': 50_000,
  'Redis': 100_000
}

export async function store(bench: Bench): Promise<Outcome> {
  const count = bench.size(300_000, 100_000)
  const subjects = bench.present(['ours', ...rivals])
  const measure = async (system: SystemName) => {
    const some = Math.min(count, small[system] ?? count)
    // New names take another way through a store than known ones: a third as many go before, so that both ends are warm.
    const warm = Math.floor(some / 3)
    const { perSecond, busierUs } = await weighed(await pair(bench, system, { count: warm, names: warm }), {
      count: some,
      names: some
    })
    return { '': perSecond, [busier]: busierUs }
  }
  const { figures, notes } = await bench.interleaved(subjects, 'changes/s', measure, runsMin)
  const ours = figures.get('ours')
  return {
    row: 'store',
    title: `A → B, ${count.toLocaleString('en')} changes on distinct names`,
    figures: [...figures.values()],
    notes,
    verdicts: rivals.flatMap((name) => ratio(`ours / ${name}`, ours, figures.get(name), atLeast(targets[name] ?? 1)))
  }
}
