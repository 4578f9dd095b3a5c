/**
 * Doubles a size four times, and measures the CPU. A cost that doubles too has the factor 2 a step;
 * one that squares, 4. The verdict is on the last two steps, where fixed costs matter least.
 */
import type { Bench } from '../bench.js'
import { atMost, verdict, type Figure, type Outcome } from '../figures.js'
import type { Deeds, Work } from '../processes/growth.js'
import { pair } from './pair.js'

type Growth = { what: string; first: number; unit: string; cost: (bench: Bench, size: number) => Promise<number> }

/** A work of processes/growth.ts. It is done at its first size before, so that no compiler is measured. */
const inOneProcess = (what: Work, first: number): Growth => ({
  what,
  first,
  unit: 'CPU-ms',
  cost: async (bench, size) => {
    const host = await bench.fork<Deeds>('growth', what)
    await host.do('work', what, first)
    return host.do('work', what, size)
  }
})

const growths: Growth[] = [
  inOneProcess('names', 50_000),
  inOneProcess('authors', 5_000),
  inOneProcess('peers that are away', 125),
  inOneProcess('events kept', 5_000),
  inOneProcess('hosts in a mesh', 8),
  {
    what: 'peers',
    first: 4,
    unit: 'µs a change',
    cost: async (bench, peers) => (await bench.start('ours', 'hub')).do('fan', peers, 4_000)
  },
  {
    what: 'changes/s',
    first: 250,
    unit: 'CPU-ms of 2 hosts',
    cost: async (bench, rate) => {
      const { a, b, sum, names } = await pair(bench, 'ours')
      const cpu = async (): Promise<number> => (await a.do('usage')).cpuMs + (await b.do('usage')).cpuMs
      const before = await cpu()
      const reached = b.do('reach', sum + rate * 2, names + rate * 2)
      await a.do('offer', { count: rate * 2, rate })
      await reached
      return (await cpu()) - before
    }
  }
]

export async function growth(bench: Bench): Promise<Outcome> {
  const figures: Figure[] = []
  const notes: string[] = []
  const verdicts: Outcome['verdicts'] = []
  for (const { what, first, unit, cost } of growths) {
    const subjects = [1, 2, 4, 8, 16].slice(0, bench.size(5, 3)).map((times) => `${first * times} ${what}`)
    const measured = await bench.interleaved(subjects, unit, (subject) => cost(bench, Number(subject.split(' ')[0])))
    figures.push(...measured.figures.values())
    notes.push(...measured.notes)
    const [earlier, last] = [-3, -1].map((step) => measured.figures.get(subjects.at(step) ?? ''))
    if (earlier === undefined || last === undefined) continue
    const factors = last.runs.map((value, run) => Math.sqrt(value / (earlier.runs[run] ?? NaN)))
    verdicts.push(verdict(what, factors, atMost(2.5)))
  }
  return { row: 'growth', title: 'factor of the cost when these double', figures, verdicts, notes }
}
