/**
 * Measures meshes on delayed lines in virtual time: healthy, busy, behind, and with a frozen relay.
 * Run n has seed n, so a build always gives the same figures, on any machine.
 */
import type { Bench } from '../bench.js'
import { atMost, plain, quantile, type Outcome } from '../figures.js'
import type { Deeds } from '../processes/routes.js'
import type { Scene } from '../routes/mesh.js'
import type { systems } from '../routes/systems.js'

type Subject = keyof typeof systems

const seedsMin = 5

const healthy: Scene = { hosts: 8, topology: 'random:4', valueBytes: 100, bytesPerMs: 2_500, hasFrozenRelay: false }

const scenes: Record<string, Scene> = {
  healthy,
  // One copy of each value fills 80 % of a reader's downlink.
  'busy': { ...healthy, valueBytes: 4_000, bytesPerMs: 125 },
  '40 s after a join': { ...healthy, valueBytes: 4_000, bytesPerMs: 200, isAfterJoin: true },
  'frozen relay': { ...healthy, hasFrozenRelay: true },
  'frozen relay in a ring of 20': { ...healthy, hosts: 20, topology: 'ring', hasFrozenRelay: true }
}

async function measure(bench: Bench, system: Subject, seed: number): Promise<Record<string, number>> {
  const host = await bench.fork<Deeds>('routes', system)
  const figures: Record<string, number> = {}
  for (const [name, scene] of Object.entries(scenes)) {
    const { delaysMs, copies, bytes } = await host.do('play', system, scene, seed)
    figures[`${name}, p50, ms`] = quantile(delaysMs, 0.5)
    // A failover delays so few writes that a percentile would hide it.
    if (scene.hasFrozenRelay) figures[`${name}, longest delay, ms`] = quantile(delaysMs, 1)
    else figures[`${name}, p99, ms`] = quantile(delaysMs, 0.99)
    figures[`${name}, copies a delivery`] = copies / delaysMs.length
    figures[`${name}, bytes a delivery`] = bytes / delaysMs.length
  }
  return figures
}

export async function routes(bench: Bench): Promise<Outcome> {
  const subjects: Subject[] = ['ours']
  if (bench.canRun('EBT', 'epidemic-broadcast-trees')) subjects.push('EBT')
  const seeds = new Map<Subject, number>()
  const { figures, notes } = await bench.interleaved(subjects, '', (system) => {
    const seed = (seeds.get(system) ?? 0) + 1
    seeds.set(system, seed)
    return measure(bench, system, seed)
  }, seedsMin)
  const aims = Object.entries(scenes).flatMap(([name, scene]) => (scene.hasFrozenRelay ? [] : `ours: ${name}, copies a delivery`))
  const verdicts = aims.flatMap((aim) => plain(aim, figures.get(aim), atMost(1.1)))
  return {
    row: 'routes',
    title: 'simulated meshes on lines of 20 to 150 ms, without loss',
    figures: [...figures.values()],
    verdicts,
    notes
  }
}
