/**
 * Measures signed changes per CPU second of all hosts together, beside other systems that sign.
 *
 * All but gossipsub write to disk. The rivals also encrypt their connections, and ours does not.
 */
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Bench } from '../bench.js'
import { atLeast, atMost, ratio, type Outcome } from '../figures.js'
import type { Deeds, Signer } from '../processes/signed.js'

const burstSize = 1_000
const parts = ['in bulk', 'for a newcomer', 'one at a time'] as const

/** The package of each rival, and how many times its rate ours aims at, except one at a time. */
const rivals: [Signer, needs: string, aim: number | null][] = [
  ['ssb-db2 with ssb-ebt', 'ssb-db2', 10],
  ['gossipsub', '@libp2p/gossipsub', 10],
  ['hypercore', 'hypercore', 5],
  ['hypercore in batches', 'hypercore', null]
]

export async function signed(bench: Bench): Promise<Outcome> {
  const installed = rivals.filter(([, needs]) => existsSync(new URL(`../node_modules/${needs}`, import.meta.url)))
  const present = installed.filter(([, needs]) => needs !== 'hypercore' || parseInt(process.versions.node) >= 22)
  const subjects: Signer[] = ['ours', 'ours, unsigned', ...present.map(([name]) => name)]
  const folder = mkdtempSync(join(tmpdir(), 'pull-gossip-bench-'))
  const { figures, notes } = await bench.interleaved(subjects, 'changes per CPU-s', async (system) => {
    const host = await bench.fork<Deeds>('signed', system, system, mkdtempSync(join(folder, 'run-')))
    // Each system works for a similar time, or compiling would be most of the faster one's cost.
    const bursts = bench.size(8, 1) * (system.startsWith('ours') ? 20 : 1)
    await host.do('write', Math.ceil(bursts / 4), burstSize)
    const bulk = await host.do('write', bursts, burstSize)
    await host.do('write', bench.size(1_000, 100), 1)
    const single = await host.do('write', bench.size(1_000, 100), 1)
    return { [parts[0]]: bulk, ...system === 'gossipsub' ? {} : { [parts[1]]: await host.do('join') }, [parts[2]]: single }
  })
  rmSync(folder, { recursive: true, force: true })
  if (present.length < installed.length) notes.push('hypercore: it needs Node 22')
  const verdicts = parts.flatMap((part) => {
    const [ours, isAimed] = [figures.get(`ours: ${part}`), part !== 'one at a time']
    return [
      ...present.flatMap(([name, , aim]) => (
        ratio(`${part}: ours / ${name}`, ours, figures.get(`${name}: ${part}`), isAimed && aim !== null ? atLeast(aim) : null)
      )),
      ...ratio(`${part}: unsigned / signed`, figures.get(`ours, unsigned: ${part}`), ours, isAimed ? atMost(3) : null)
    ]
  })
  return { row: 'signed', title: 'signed changes from an author to a reader', figures: [...figures.values()], notes, verdicts }
}
