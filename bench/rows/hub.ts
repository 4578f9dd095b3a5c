/**
 * Measures the CPU of a hub with 1,000 peers: for a write that all confirm, for one that they only
 * listen to, for connecting and leaving, and for an idle second.
 */
import { setTimeout } from 'node:timers/promises'
import type { Bench } from '../bench.js'
import { atMost, median, ratio, type Outcome } from '../figures.js'
import type { Deeds as HubDeeds } from '../processes/hub.js'
import type { Deeds as SpokeDeeds } from '../processes/spokes.js'

const [cold, warm] = ['a write that all confirm, cold', 'a write that all confirm, warm']
const listened = 'a write that all listen to, ten a second'
const [turnover, idle] = ['all connect and leave', 'an idle second']

/** How many writes are timed for each figure, and the pause before each. */
const [timedCount, quietMs] = [9, 500]

/** The cold writes are the hub's first. The warm writes follow this many. */
const warmUpCount = 40

export async function hub(bench: Bench): Promise<Outcome> {
  const count = bench.size(1_000, 120)
  const { figures, notes } = await bench.interleaved(
    bench.present(['ours', 'socket.io']),
    'CPU-ms',
    (system) => measure(bench, system, count)
  )
  const toRival = (what: string) => {
    const aim = what === warm ? atMost(1.8) : null
    return ratio(`${what}: ours / socket.io`, figures.get(`ours: ${what}`), figures.get(`socket.io: ${what}`), aim)
  }
  return {
    row: 'hub',
    title: `a hub with ${count.toLocaleString('en')} peers`,
    figures: [...figures.values()],
    notes,
    verdicts: [cold, warm, listened, turnover, idle].flatMap(toRival)
  }
}

async function measure(bench: Bench, system: string, count: number): Promise<Record<string, number>> {
  const server = await bench.fork<HubDeeds>('hub', 'hub', system, String(count))
  const peers = await bench.fork<SpokeDeeds>('spokes', 'peers', system, String(await server.do('port')))
  const cpuOf = async (run: () => Promise<unknown>): Promise<number> => {
    const beforeMs = await server.do('cpuMs')
    await run()
    return await server.do('cpuMs') - beforeMs
  }

  const connectMs = await cpuOf(() => peers.do('connect', count))
  // Two rounds of our pings pass first. The measured time is one round of Socket.IO's, and five of ours.
  await setTimeout(bench.size(10_000, 1_000))
  const idleSeconds = bench.size(25, 5)
  const idleMs = await cpuOf(() => setTimeout(idleSeconds * 1_000))

  const writesMs: number[] = []
  while (writesMs.length < warmUpCount + timedCount) {
    const isTimed = writesMs.length < timedCount || writesMs.length >= warmUpCount
    if (isTimed) await setTimeout(quietMs)
    let confirmed = 0
    writesMs.push(await cpuOf(async () => confirmed = await server.do('write')))
    const holding = await peers.do('holding', writesMs.length)
    if (confirmed !== count || holding !== count)
      throw new Error(`of ${count} peers, ${confirmed} have confirmed a write, and ${holding} hold it`)
  }

  const sentCount = bench.size(100, 20)
  const sentMs = await cpuOf(async () => {
    await server.do('send', sentCount, 100)
    // Our peers acknowledge the last writes in this time.
    await setTimeout(quietMs)
  })
  const listening = await peers.do('holding', writesMs.length + sentCount)
  if (listening !== count) throw new Error(`of ${count} peers, ${listening} hold the last write`)

  const leaveMs = await cpuOf(() => Promise.all([peers.do('leave'), server.do('empty')]))
  return {
    [cold]: median(writesMs.slice(0, timedCount)),
    [warm]: median(writesMs.slice(warmUpCount)),
    [listened]: sentMs / sentCount,
    [turnover]: connectMs + leaveMs,
    [idle]: idleMs / idleSeconds
  }
}
