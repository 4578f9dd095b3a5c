/**
 * A → B at full speed: 300,000 counter changes on distinct names, until B holds and has claimed all; rivals carry messages of 112 bytes.
 */
import type { Bench } from '../bench.js'
import { ratio, type Outcome } from '../figures.js'
import type { SystemName } from '../systems.js'
import { pair, weighed } from './pair.js'

const ceiling = 'raw JSON in 16 KiB batches'

/** No rival: what it costs to hold names in Maps, beside delivering them. */
const least = 'the least a store does'

const conflicts: SystemName[] = [
  ceiling,
  least,
  'raw JSON with Nagle',
  'raw JSON',
  'msgpackr',
  'cbor-x',
  'doubleline',
  'axon',
  'masterless',
  'ws',
  'zeromq',
  'NATS',
  'Redis',
  'gossipsub',
  'gossipsub unsigned',
  'scuttlebutt',
  'yjs',
  'Loro',
  'TinyBase'
]

/** What only delivers, and forgets: shown beside, but no limit. */
const ceilings: SystemName[] = [ceiling, 'msgpackr', 'cbor-x']

/** Rivals that keep state are to be left further behind. */
const targets: Partial<Record<SystemName, number>> = { yjs: 3, Loro: 3, TinyBase: 3 }

/** The stores. One run is often a fifth off, so each has at least `storeRunsMin`. */
const stores: SystemName[] = ['ours', least, 'scuttlebutt', 'yjs', 'Loro', 'TinyBase']
const storeRunsMin = 9

const busier = 'CPU a change of the busier end, µs'

/** Those that are too slow, or grow too fast, for the whole number. */
const small: Partial<Record<SystemName, number>> = {
  'scuttlebutt': 100_000,
  'yjs': 100_000,
  'Loro': 50_000,
  'TinyBase': 50_000,
  'Redis': 100_000,
  'gossipsub': 5_000,
  'gossipsub unsigned': 30_000
}

export async function store(bench: Bench): Promise<Outcome> {
  const count = bench.size(300_000, 100_000)
  const subjects = bench.present(['ours', ...conflicts])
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
  const main = await bench.interleaved(subjects.filter((name) => stores.includes(name)), 'changes/s', measure, storeRunsMin)
  const rest = await bench.interleaved(subjects.filter((name) => !stores.includes(name)), 'changes/s', measure)
  const [figures, notes] = [new Map([...main.figures, ...rest.figures]), [...main.notes, ...rest.notes]]
  const ours = figures.get('ours')
  return {
    row: 'store',
    title: `A → B, ${count.toLocaleString('en')} changes on distinct names`,
    figures: [...figures.values()],
    notes,
    verdicts: [
      ...ratio(`ours / ${least}`, ours, figures.get(least), { sense: '>=', at: 0.9 }),
      ...ratio(`${busier}: ours / ${least}`, figures.get(`ours: ${busier}`), figures.get(`${least}: ${busier}`), {
        sense: '<=',
        at: 1.1
      }),
      ...ceilings.flatMap((name) => ratio(`ours / ${name}`, ours, figures.get(name))),
      ...subjects.filter((name) => name !== 'ours' && name !== least && !ceilings.includes(name) && !name.startsWith('raw'))
        .flatMap((name) => ratio(`ours / ${name}`, ours, figures.get(name), { sense: '>=', at: targets[name] ?? 1 }))
    ]
  }
}
