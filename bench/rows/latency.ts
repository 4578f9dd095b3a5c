/**
 * Measures one change in a quiet network: from the write at one host to the listener at another.
 * The same hosts first play a program that rarely writes, and then one whose code V8 has optimized.
 *
 * All systems run at once, and take turns of about half a second. So a slow second of the machine does
 * not hit one of them alone.
 */
import type { Bench } from '../bench.js'
import { quantile, ratio, type Outcome } from '../figures.js'
import type { SystemName } from '../systems.js'
import { pair, type Pair } from './pair.js'

const rivals: SystemName[] = ['EBT', 'NATS', 'Redis', 'socket.io']

/** `rate` is in changes a second, and `turnSize` in changes. Both hosts are asleep between two changes. */
type Phase = { name: string; warmUpCount: number; rate: number; turns: number; turnSize: number }

const [p50, p99, rareP50] = ['p50, µs', 'p99, µs', 'p50 of rare changes, µs']

export async function latency(bench: Bench): Promise<Outcome> {
  // A gap of 60 ms is longer than `haveMs`, so each change gets its own acknowledgement.
  const rare: Phase = { name: 'rare', warmUpCount: 300, rate: 1_000 / 60, turns: bench.size(6, 1), turnSize: 8 }
  const busy: Phase = { name: '', warmUpCount: bench.size(6_000, 2_000), rate: 200, turns: bench.size(10, 3), turnSize: 100 }
  let queue: Promise<unknown> = Promise.resolve()
  const inTurn = <Result>(work: () => Promise<Result>): Promise<Result> => {
    const done = queue.then(work)
    queue = done.catch(() => {})
    return done
  }
  const play = async (hosts: Pair, { name, warmUpCount, rate, turns, turnSize }: Phase): Promise<number[]> => {
    // Warming up must not disturb the turns that other systems still have to take.
    await queue
    // Single changes take another way through the code than batches, so they do the warming.
    await delaysOf(hosts, `warm${name}`, warmUpCount, 500)
    const delays: number[] = []
    for (let turn = 0; turn <= turns; turn += 1) {
      const measured = await inTurn(() => delaysOf(hosts, `${name}${turn}.`, turnSize, rate))
      // During the first turn, other systems may still be warming.
      if (turn > 0) delays.push(...measured)
    }
    return delays
  }
  const { figures, notes } = await bench.together(bench.present(['ours', ...rivals]), 'µs', async (system) => {
    const hosts = await inTurn(async () => {
      const joined = await pair(bench, system, { count: 0, names: 0 })
      await joined.b.do('listenToNews')
      return joined
    })
    const rareDelays = await play(hosts, rare)
    const delays = await play(hosts, busy)
    return { [p50]: quantile(delays, 0.5), [p99]: quantile(delays, 0.99), [rareP50]: quantile(rareDelays, 0.5) }
  })
  const beside = (part: string) => {
    const [name] = part.split(',')
    const of = (system: string) => figures.get(`${system}: ${part}`)
    return rivals.flatMap((other) => ratio(`${name}: ours / ${other}`, of('ours'), of(other)))
  }
  return {
    row: 'latency',
    title: 'one change in a quiet network, from the write to the listener',
    figures: [...figures.values()],
    notes,
    verdicts: [p50, p99, rareP50].flatMap(beside)
  }
}

/** Writes changes one by one, and returns the delay of each in µs. */
async function delaysOf(hosts: Pair, prefix: string, count: number, perSecond: number): Promise<number[]> {
  hosts.sum += count
  const reached = hosts.b.do('reach', hosts.sum, hosts.sum)
  await hosts.a.do('offer', { count, prefix, rate: perSecond, timed: true })
  await reached
  return (await hosts.b.do('arrivals')).map(([name, ns]) => ns / 1e3 - Number(name.split(':')[1]))
}
