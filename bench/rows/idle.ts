/**
 * Measures hosts that hold many names and have no work, for two minutes after the last write.
 *
 * In the first minute, we hash the new cells for our audits, and V8 shrinks the heap of every system.
 * That work is done once, so it is given as a sum. The rates are those of the second minute. The rate
 * of CPU is the median of its spans, so that a late garbage collection is not taken for a rate.
 */
import { setTimeout } from 'node:timers/promises'
import type { Bench } from '../bench.js'
import { atMost, median, plain, type Outcome } from '../figures.js'
import type { Host } from '../host.js'
import { pair } from './pair.js'

/** A span has two of our ping rounds. */
const spanSeconds = 10
const cpuRate = 'CPU after a minute, ms/s'

export async function idle(bench: Bench): Promise<Outcome> {
  const count = bench.size(100_000, 10_000)
  const names = `${count.toLocaleString('en')} names`
  bench.remarks.push(`each system holds ${names}, and the rate of CPU is the median of spans of ${spanSeconds} s`)
  const subjects = bench.present(['ours', 'scuttlebutt', 'EBT'])
  const { figures, notes } = await bench.together(subjects, 'bytes/s', async (subject) => {
    const { a, b } = await pair(bench, subject, { count: 0, names: 0 })
    // Only a system that cannot tell when its peer holds all is asked for its sum.
    await a.do('offer', { count })
    if (await a.do('settled') === null) await b.do('reach', count, count)
    return watch(a, bench.size(6, 1))
  })
  const aimed = (part: string, at: number) => plain(`ours, ${part}`, figures.get(`ours: ${part}`), atMost(at))
  return {
    row: 'idle',
    title: `an idle link with ${names}`,
    figures: [...figures.values()],
    notes,
    verdicts: [...aimed('out, bytes/s', 100), ...aimed('in, bytes/s', 100), ...aimed(cpuRate, 2)]
  }
}

/** `spans` make up a minute, which a quick run shortens. */
async function watch(host: Host, spans: number): Promise<Record<string, number>> {
  const first = await cpuOfSpans(host, spans)
  const before = await host.do('traffic')
  const second = await cpuOfSpans(host, spans)
  const after = await host.do('traffic')
  return {
    'out, bytes/s': (after.written - before.written) / spans / spanSeconds,
    'in, bytes/s': (after.read - before.read) / spans / spanSeconds,
    'all CPU of the first minute, ms': first.reduce((sum, ms) => sum + ms),
    'all CPU of the second minute, ms': second.reduce((sum, ms) => sum + ms),
    [cpuRate]: median(second) / spanSeconds
  }
}

async function cpuOfSpans(host: Host, spans: number): Promise<number[]> {
  const spentMs: number[] = []
  for (let beforeMs = await host.do('cpuMs'); spentMs.length < spans;) {
    await setTimeout(spanSeconds * 1_000)
    const afterMs = await host.do('cpuMs')
    spentMs.push(afterMs - beforeMs)
    beforeMs = afterMs
  }
  return spentMs
}
