/**
 * Measures the rate-limit store and the Socket.IO adapter of two processes, beside those for Redis.
 *
 * The CPU of a hit is that of all processes: the other node has to store it, or Redis has to count it.
 */
import type { Bench } from '../bench.js'
import { atLeast, atMost, median, ratio, type Outcome } from '../figures.js'
import { freePort } from '../loopback.js'
import type { Deeds } from '../processes/plug.js'

const keys = 1_000
const burstSize = 200

const [hit, hitCpu] = ['a hit of a rate limit, p50, µs', 'CPU of a hit in all processes, µs']
const [roundTrip, rate] = ['a Socket.IO round trip, p50, µs', 'Socket.IO messages/s']

export async function plugs(bench: Bench): Promise<Outcome> {
  const [hits, roundTrips, bursts] = [bench.size(10_000, 2_000), bench.size(2_000, 500), bench.size(100, 20)]
  const subjects = bench.present(['socket.io']).length === 0 ? [] : bench.present(['ours', 'Redis'])
  const { figures, notes } = await bench.interleaved(subjects, 'µs', async (system) => {
    const redis = system === 'Redis' ? await bench.server('Redis') : null
    const port = String(redis?.port ?? await freePort())
    const a = await bench.fork<Deeds>('plug', 'alpha', system, port)
    const b = await bench.fork<Deeds>('plug', 'beta', system, port)
    await b.do('connect')
    const cpuMs = async (): Promise<number> => await a.do('cpuMs') + await b.do('cpuMs') + (redis?.cpuMs() ?? 0)
    const measure = async (): Promise<Record<string, number>> => {
      const beforeMs = await cpuMs()
      const hitUs = median(await a.do('hits', hits, keys))
      const hitCpuUs = (await cpuMs() - beforeMs) * 1_000 / hits
      const roundTripUs = median(await a.do('roundTrips', roundTrips))
      const heard = b.do('hear', bursts * burstSize)
      // Once this is answered, `hear` has begun, too.
      await b.do('cpuMs')
      const startedAt = performance.now()
      await Promise.all([heard, a.do('broadcast', bursts, burstSize)])
      const perSecond = bursts * burstSize * 1_000 / (performance.now() - startedAt)
      return { [hit]: hitUs, [hitCpu]: hitCpuUs, [roundTrip]: roundTripUs, [rate]: perSecond }
    }
    // The first time only warms.
    await measure()
    return measure()
  })
  const aims = { [hit]: atMost(0.25), [hitCpu]: atMost(1), [roundTrip]: atMost(1.1), [rate]: atLeast(1) }
  return {
    row: 'plugs',
    title: 'a rate limit and Socket.IO in two processes',
    figures: [...figures.values()],
    notes,
    verdicts: Object.entries(aims).flatMap(([part, aim]) => (
      ratio(`${part.split(',')[0]}: ours / Redis`, figures.get(`ours: ${part}`), figures.get(`Redis: ${part}`), aim)
    ))
  }
}
