/**
 * Plays the history of a seed. Shrinks a failing history by removing steps while it still fails in
 * the same way.
 */
import { historyOf, type History } from './history.js'
import { type Api } from './host.js'
import { World } from './world.js'

export type Found = { seed: number; history: History; faults: string[] }

/** What went wrong, in words. */
export async function play(api: Api, history: History): Promise<string[]> {
  const world = new World(api, history)
  try {
    return await world.play()
  } catch (error) {
    return [`threw ${error instanceof Error ? error.stack : String(error)}`]
  }
}

/** The sort of a fault: its words without names and numbers. */
export function sortOf(fault: string): string {
  return fault.replace(/^\d+ ms: /, '').replaceAll(/\b(alpha|beta|gamma)\b|-?\d+|\b[abcdxyz]\b|brief|hourly/g, '·').slice(0, 60)
}

async function shorten(api: Api, { seed, history, faults }: Found): Promise<Found> {
  const sort = sortOf(faults[0] ?? '')
  let best: Found = { seed, history, faults }
  for (let size = Math.ceil(history.steps.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let at = 0; at < best.history.steps.length;) {
      const steps = best.history.steps.filter((_, i) => i < at || i >= at + size)
      const tried = { ...best.history, steps }
      const found = await play(api, tried)
      if (found.some((fault) => sortOf(fault) === sort)) best = { seed, history: tried, faults: found }
      else at += size
    }
  }
  return best
}

/** Null if the history of a seed goes well. */
export async function explore(api: Api, seed: number, isShort: boolean): Promise<Found | null> {
  const history = historyOf(seed)
  const faults = await play(api, history)
  if (faults.length === 0) return null
  return isShort ? shorten(api, { seed, history, faults }) : { seed, history, faults }
}

/** A history as text. */
export function lines({ seed, history, faults }: Found): string[] {
  const { hosts, steps, bufferMax, latencyMs } = history
  const about = hosts.map(({ journal, shared }, i) =>
    `${['alpha', 'beta', 'gamma'][i]}${shared ? ', shared' : ''}${journal === 'none' ? '' : `, journal ${journal}`}`
  ).join('; ')
  return [
    `seed ${seed}: ${about}; bufferMax ${bufferMax}, latencyMs ${latencyMs}`,
    ...steps.map((step) => `  ${JSON.stringify(step)}`),
    ...faults.map((fault) => `  FAULT ${fault}`)
  ]
}
