/**
 * Measures hosts that hold many names and have no work: bytes and CPU a second, in the first minute
 * after the last write.
 *
 * A host with a peer hashes new cells for its audits after the next ping. That work is done once,
 * in the first seconds. So their CPU is given as a sum, and only the remaining time as a rate.
 */
import { setTimeout } from 'node:timers/promises'
import type { Bench } from '../bench.js'
import { atMost, plain, type Outcome } from '../figures.js'
import type { Host } from '../host.js'
import { pair } from './pair.js'

const firstSeconds = 20
const [firstCpu, laterCpu] = [`CPU of the first ${firstSeconds} s, ms`, `CPU after ${firstSeconds} s, ms/s`]

export async function idle(bench: Bench): Promise<Outcome> {
  const names = bench.size(1_000_000, 100_000)
  const seconds = bench.size(60, 30)
  const subjects = bench.present(['ours', 'scuttlebutt', 'EBT'])
  const { figures, notes } = await bench.together(subjects, 'bytes/s', async (subject) => {
    const count = subject === 'ours' ? names : 10_000
    const { a, b } = await pair(bench, subject, { count: 0, names: 0 })
    // Only a system that cannot tell when its peer holds all is asked for its sum.
    await a.do('offer', { count })
    if (await a.do('settled') === null) await b.do('reach', count, count)
    return watch(a, seconds)
  })
  const aimed = (subject: string, part: string, at: number) =>
    plain(`${subject}, ${part}`, figures.get(`${subject}: ${part}`), atMost(at))
  return {
    row: 'idle',
    title: `an idle link with ${names.toLocaleString('en')} names (rivals: 10,000)`,
    figures: [...figures.values()],
    notes,
    verdicts: [
      ...aimed('ours', 'out, bytes/s', 100),
      ...aimed('ours', 'in, bytes/s', 100),
      ...aimed('ours', laterCpu, 2)
    ]
  }
}

async function watch(host: Host, seconds: number): Promise<Record<string, number>> {
  const [before, beforeMs] = [await host.do('traffic'), await host.do('cpuMs')]
  await setTimeout(firstSeconds * 1_000)
  const betweenMs = await host.do('cpuMs')
  await setTimeout((seconds - firstSeconds) * 1_000)
  const [after, afterMs] = [await host.do('traffic'), await host.do('cpuMs')]
  return {
    'out, bytes/s': (after.written - before.written) / seconds,
    'in, bytes/s': (after.read - before.read) / seconds,
    [firstCpu]: betweenMs - beforeMs,
    [laterCpu]: (afterMs - betweenMs) / (seconds - firstSeconds)
  }
}
