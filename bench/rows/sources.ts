/**
 * Measures the first sync of an empty host from three peers, in virtual time. Run n has seed n.
 */
import type { Bench } from '../bench.js'
import { atMost, plain, type Outcome } from '../figures.js'
import type { Deeds } from '../processes/routes.js'
import type { systems } from '../routes/systems.js'

type Subject = keyof typeof systems

const seedsMin = 5

const writersOf = { '20 writers': 20, 'one writer': 1 }

export async function sources(bench: Bench): Promise<Outcome> {
  const subjects: Subject[] = ['ours']
  if (bench.canRun('EBT', 'epidemic-broadcast-trees')) subjects.push('EBT')
  if (bench.canRun('yjs', 'yjs')) subjects.push('yjs')
  const seeds = new Map<Subject, number>()
  const { figures, notes } = await bench.interleaved(subjects, '', async (system) => {
    const seed = (seeds.get(system) ?? 0) + 1
    seeds.set(system, seed)
    const host = await bench.fork<Deeds>('routes', system)
    const measured: Record<string, number> = {}
    for (const [name, writers] of Object.entries(writersOf)) {
      const scene = { peers: 3, writers, posts: bench.size(5_000, 500), postBytes: 1_000, bytesPerMs: 1_250 }
      const { ms, copies } = await host.do('join', system, scene, seed)
      measured[`${name}, s`] = ms / 1_000
      measured[`${name}, copies`] = copies
    }
    return measured
  }, seedsMin)
  const aim = 'ours: 20 writers, copies'
  return {
    row: 'sources',
    title: 'a simulated first sync from three peers',
    figures: [...figures.values()],
    verdicts: plain(aim, figures.get(aim), atMost(1.35)),
    notes
  }
}
