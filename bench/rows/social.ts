/**
 * Measures a Scuttlebutt-like app of 300 people: in Node beside ssb-db2, and in Chromium.
 */
import { cpSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Bench } from '../bench.js'
import { inChromium } from '../browser.js'
import { atMost, ratio, type Figure, type Outcome, type Verdict } from '../figures.js'
import { inFolder } from '../folder.js'
import type { Host } from '../host.js'
import type { Deeds } from '../processes/social.js'
import type { Thread } from '../social/network.js'
import { measurePage } from '../social/page.js'

type Measured = { figures: Map<string, Figure>; notes: string[] }

/** Our start when the host was killed, and has received so many posts since its image. */
const [killed, tailPosts] = ['ours after a kill', 700]
/** This reads the journal of `ours`. */
const withSchema = 'ours with a schema'
const deadlineMs = 900_000
const besideDb2 = [
  'a start, ms',
  'the first thread, ms',
  'a further thread, ms',
  'the first hashtag, ms',
  'a further hashtag, ms',
  'a hashtag as the very first view, ms',
  'the first new hashtag, ms',
  'a further new hashtag, ms',
  'heap, MB'
]
const aimsBesideDb2: Record<string, number> = { 'a start, ms': 1, 'the first thread, ms': 1.5 }

const at = (system: string, count: number): string => `${system} at ${count.toLocaleString('en')}`

export async function social(bench: Bench): Promise<Outcome> {
  const small = bench.size(30_000, 3_000)
  const hasDb2 = bench.canRun('ssb-db2', 'ssb-db2')
  const hasChromium = inChromium(bench, ['pages']).length > 0
  const measured: Measured[] = []
  await inFolder(async (folder) => {
    const sizes = [small, 10 * small].map((count) => new Size(bench, count, join(folder, String(count)), count === small))
    // Filling is not measured, so all stores are filled at the same time, and once for all runs.
    const systems = hasDb2 ? ['ours', 'ssb-db2'] : ['ours']
    await Promise.all(sizes.flatMap((size) => systems.map((system) => size.fill(system))))
    for (const size of sizes) {
      measured.push(await size.measureNode())
      if (hasChromium) measured.push(await size.measurePage())
    }
  })
  const figures = new Map(measured.flatMap((one) => [...one.figures]))
  return {
    row: 'social',
    title: 'CPU and memory of an app with 300 people; the first hashtag follows a thread',
    figures: [...figures.values()],
    notes: measured.flatMap(({ notes }) => notes),
    verdicts: verdictsOf(figures, small)
  }
}

/** The stored network at one size. */
class Size {
  private readonly threads = new Map<string, Thread[]>()

  constructor(
    private readonly bench: Bench,
    private readonly count: number,
    private readonly folder: string,
    private readonly isSmall: boolean
  ) {}

  async fill(system: string): Promise<void> {
    mkdirSync(join(this.folder, system), { recursive: true })
    this.threads.set(system, await this.run(system, (host) => host.do('fill', this.count)))
  }

  /** Each start has a new process. After a kill, only the start is measured. */
  async measureNode(): Promise<Measured> {
    if (this.isSmall) await this.addVariants()
    await this.run('ours', (host) => host.do('image'))
    const runs = new Map<string, number>()
    return this.interleaved([...this.threads.keys()], this.isSmall ? 5 : 1, async (system) => {
      const [threads, hasSchema] = [this.threads.get(system) ?? [], system === withSchema]
      const figures = await this.run(system, (host) => host.do('measure', threads, hasSchema))
      if (system === killed || hasSchema) return figures
      const run = runs.get(system) ?? 0
      runs.set(system, run + 1)
      return {
        ...figures,
        ...await this.run(system, (host) => host.do('measureHashtagFirst')),
        ...await this.run(system, (host) => host.do('measureNewHashtags', run))
      }
    })
  }

  /** Adds our start after a kill, and our start with a schema. */
  private async addVariants(): Promise<void> {
    cpSync(join(this.folder, 'ours'), join(this.folder, killed), { recursive: true })
    await this.run(killed, (host) => host.do('image'))
    await this.run(killed, (host) => host.do('addTail', tailPosts))
    this.threads.set(killed, [])
    this.threads.set(withSchema, this.threads.get('ours') ?? [])
  }

  /** Lets a new process do something, and then kills it. */
  private async run<Result>(system: string, act: (host: Host<Deeds>) => Promise<Result>): Promise<Result> {
    const host = await this.fork(system)
    const result = await act(host)
    await host.end()
    return result
  }

  measurePage(): Promise<Measured> {
    return this.interleaved(['a page'], this.isSmall ? 3 : 1, async () => {
      const pub = await (await this.fork('ours')).do('listen')
      return measurePage(this.bench, pub, this.threads.get('ours')?.[0] as Thread)
    })
  }

  private interleaved(systems: string[], runsMin: number, measure: (system: string) => Promise<Record<string, number>>) {
    const bySubject = new Map(systems.map((system) => [at(system, this.count), system]))
    return this.bench.interleaved([...bySubject.keys()], '', (subject) => measure(bySubject.get(subject) ?? ''), runsMin)
  }

  private async fork(system: string) {
    const script = system === 'ssb-db2' ? 'social-db2' : 'social'
    const folder = join(this.folder, system === withSchema ? 'ours' : system)
    const host = await this.bench.fork<Deeds>(script, system, folder)
    host.deadlineMs = deadlineMs
    return host
  }
}

function verdictsOf(figures: Map<string, Figure>, small: number): Verdict[] {
  const sizes = [small, 10 * small]
  const get = (system: string, count: number, part: string) => figures.get(`${at(system, count)}: ${part}`)
  const inNode = (system: string, other: string, count: number, part: string, aim?: number): Verdict[] => {
    const what = `${at(part.replace(/, \w+$/, ''), count)}: ${system} / ${other}`
    return ratio(what, get(system, count, part), get(other, count, part), aim === undefined ? null : atMost(aim))
  }
  return sizes.flatMap((count) =>
    besideDb2.flatMap((part) => inNode('ours', 'ssb-db2', count, part, count === small ? aimsBesideDb2[part] : undefined))
  )
}
