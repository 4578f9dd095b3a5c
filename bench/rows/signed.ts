/**
 * Measures signed changes per CPU second of all hosts together, beside other systems that sign.
 *
 * All write to disk. The rivals also encrypt their connections, and ours does not.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Bench } from '../bench.js'
import { atLeast, ratio, type Outcome } from '../figures.js'
import type { Deeds, Signer } from '../processes/signed.js'

const burstSize = 1_000
const parts = ['in bulk', 'for a newcomer', 'one at a time'] as const

/** `aim` and `singleAim` say how many times a rival's rate ours aims at: in bulk, and one at a time. */
type Rival = { name: Signer; needs: string; aim?: number; singleAim?: number }

const rivals: Rival[] = [
  { name: 'ssb-db2 with ssb-ebt', needs: 'ssb-db2', aim: 10, singleAim: 2 },
  { name: 'hypercore', needs: 'hypercore', aim: 5 },
  { name: 'hypercore in batches', needs: 'hypercore' }
]

export async function signed(bench: Bench): Promise<Outcome> {
  const present = rivals.filter(({ name, needs }) => bench.canRun(name, needs))
  const subjects: Signer[] = ['ours', ...present.map(({ name }) => name)]
  const folder = mkdtempSync(join(tmpdir(), 'pull-gossip-bench-'))
  const { figures, notes } = await bench.interleaved(subjects, 'changes per CPU-s', async (system) => {
    const host = await bench.fork<Deeds>('signed', system, system, mkdtempSync(join(folder, 'run-')))
    // Each system works for a similar time, or compiling would be most of the faster one's cost.
    const bursts = bench.size(8, 1) * (system === 'ours' ? 20 : 1)
    await host.do('write', Math.ceil(bursts / 4), burstSize)
    const bulk = await host.do('write', bursts, burstSize)
    await host.do('write', bench.size(1_000, 100), 1)
    const single = await host.do('write', bench.size(1_000, 100), 1)
    return { [parts[0]]: bulk, [parts[1]]: await host.do('join'), [parts[2]]: single }
  })
  rmSync(folder, { recursive: true, force: true })
  const verdicts = parts.flatMap((part) => {
    const [ours, isBulk] = [figures.get(`ours: ${part}`), part !== 'one at a time']
    return present.flatMap(({ name, aim, singleAim }) => {
      const times = isBulk ? aim : singleAim
      return ratio(`${part}: ours / ${name}`, ours, figures.get(`${name}: ${part}`), times === undefined ? null : atLeast(times))
    })
  })
  return { row: 'signed', title: 'signed changes from an author to a reader', figures: [...figures.values()], notes, verdicts }
}
