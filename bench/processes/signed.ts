/**
 * Runs an author, a reader and a newcomer of one signing system, and measures the CPU of them all.
 */
import { join } from 'node:path'
import { cpuMs, serve } from '../deeds.js'
import type { Network } from '../signed/member.js'

const networks = {
  'ours': async () => (await import('../signed/ours.js')).network,
  'ssb-db2 with ssb-ebt': async () => (await import('../signed/ssb.js')).network,
  'hypercore': async () => (await import('../signed/hypercore.js')).networkOf(false),
  'hypercore in batches': async () => (await import('../signed/hypercore.js')).networkOf(true)
} satisfies Record<string, () => Promise<Network>>

export type Signer = keyof typeof networks

const [system = '', folder = ''] = process.argv.slice(2)
const start = (await networks[system as Signer]())()
const author = await start(join(folder, 'author'))
const reader = await start(join(folder, 'reader'))
await reader.connect(await author.listen())
let written = 0

async function perCpuSecond(count: number, run: () => Promise<unknown>): Promise<number> {
  const beforeMs = cpuMs()
  await run()
  return count * 1_000 / (cpuMs() - beforeMs)
}

const deeds = {
  /** Writes in bursts, and waits after each until the reader has it. */
  write: (bursts: number, size: number) => perCpuSecond(bursts * size, async () => {
    for (let burst = 0; burst < bursts; burst += 1) {
      await author.write(written, size)
      await reader.received.reach(written += size)
    }
  }),
  /** A new host gets all changes from the reader. */
  async join() {
    const newcomer = await start(join(folder, 'newcomer'))
    const address = await reader.listen()
    return perCpuSecond(written, () => Promise.all([newcomer.connect(address), newcomer.received.reach(written)]))
  }
}

export type Deeds = typeof deeds

serve(deeds)
