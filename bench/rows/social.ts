/**
 * Measures a Scuttlebutt-like app of 300 people: in Node beside ssb-db2, and in Chromium. Version
 * 0.8.0, which has no image, runs in Node too, and the pages of 0.7.0 run at the smaller size.
 */
import { cpSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { openRelease, type Version } from '../../test/support/released.js'
import type { Bench } from '../bench.js'
import { inChromium } from '../browser.js'
import { root } from '../built.js'
import { atMost, ratio, type Figure, type Outcome, type Verdict } from '../figures.js'
import { inFolder } from '../folder.js'
import type { Host } from '../host.js'
import type { Deeds } from '../processes/social.js'
import type { Thread } from '../social/network.js'
import { measurePage } from '../social/page.js'

type Measured = { figures: Map<string, Figure>; notes: string[] }

const today = fileURLToPath(root)
const [release, pagesRelease] = ['0.8.0', '0.7.0'] as const
/** Our start when the host was killed, and has received so many posts since its image. */
const [killed, tailPosts] = ['ours after a kill', 700]
const deadlineMs = 900_000
const besideDb2 = [
  'a start, ms',
  'the first thread, ms',
  'a further thread, ms',
  'the first hashtag, ms',
  'a further hashtag, ms',
  'a start and both first views, ms',
  'heap, MB'
]

const at = (system: string, count: number): string => `${system} at ${count.toLocaleString('en')}`

export async function social(bench: Bench): Promise<Outcome> {
  const small = bench.size(30_000, 3_000)
  const hasDb2 = bench.canRun('ssb-db2', 'ssb-db2')
  const hasChromium = inChromium(bench, ['pages']).length > 0
  const [released, releasedPages] = [folderOf(bench, release), hasChromium ? folderOf(bench, pagesRelease) : undefined]
  const measured: Measured[] = []
  for (const count of [small, 10 * small]) {
    await inFolder(async (folder) => {
      const size = new Size(bench, count, folder, released, count === small)
      await Promise.all([size.fill('ours'), hasDb2 && size.fill('ssb-db2')])
      measured.push(await size.measureNode())
      if (hasChromium) measured.push(await size.measurePages(count === small ? releasedPages : undefined))
    })
  }
  const figures = new Map(measured.flatMap((one) => [...one.figures]))
  return {
    row: 'social',
    title: 'CPU and memory of an app with 300 people',
    figures: [...figures.values()],
    notes: measured.flatMap(({ notes }) => notes),
    verdicts: verdictsOf(figures, small)
  }
}

/** The folder of a released package; undefined if it cannot be built here. */
function folderOf(bench: Bench, version: Version): string | undefined {
  const { project, why } = openRelease(version)
  if (why !== null) bench.remarks.push(`${version} is left out: ${why}`)
  return project?.path('')
}

/** The stored network at one size. `released` is the folder of the released package, if that is measured. */
class Size {
  private readonly threads = new Map<string, Thread[]>()

  constructor(
    private readonly bench: Bench,
    private readonly count: number,
    private readonly folder: string,
    private readonly released: string | undefined,
    private readonly isSmall: boolean
  ) {}

  async fill(system: string): Promise<void> {
    mkdirSync(join(this.folder, system))
    const host = await this.fork(system)
    this.threads.set(system, await host.do('fill', this.count))
    await host.end()
  }

  /** Each start has a new process. After a kill, only the start is measured. */
  async measureNode(): Promise<Measured> {
    if (this.released !== undefined) this.copyOurs(release, this.threads.get('ours') ?? [])
    if (this.isSmall) this.copyOurs(killed, [])
    await this.run('ours', (host) => host.do('image'))
    if (this.isSmall) {
      await this.run(killed, (host) => host.do('image'))
      await this.run(killed, (host) => host.do('addTail', tailPosts))
    }
    return this.interleaved([...this.threads.keys()], this.isSmall ? 3 : 1, (system) => {
      return this.run(system, (host) => host.do('measure', this.threads.get(system) ?? []))
    })
  }

  private copyOurs(system: string, threads: Thread[]): void {
    cpSync(join(this.folder, 'ours'), join(this.folder, system), { recursive: true })
    this.threads.set(system, threads)
  }

  /** Lets a new process do something, and then kills it. */
  private async run<Result>(system: string, act: (host: Host<Deeds>) => Promise<Result>): Promise<Result> {
    const host = await this.fork(system)
    const result = await act(host)
    await host.end()
    return result
  }

  measurePages(released: string | undefined): Promise<Measured> {
    const pages = released === undefined ? ['a page'] : ['a page', `a page of ${pagesRelease}`]
    return this.interleaved(pages, released === undefined ? 1 : 3, async (page) => {
      const pub = await (await this.fork('ours')).do('listen')
      if (page === 'a page') return measurePage(today, pub, this.threads.get('ours')?.[0])
      return measurePage(released ?? '', pub, undefined)
    })
  }

  private interleaved(systems: string[], runsMin: number, measure: (system: string) => Promise<Record<string, number>>) {
    const bySubject = new Map(systems.map((system) => [at(system, this.count), system]))
    return this.bench.interleaved([...bySubject.keys()], '', (subject) => measure(bySubject.get(subject) ?? ''), runsMin)
  }

  private async fork(system: string) {
    const script = system === 'ssb-db2' ? 'social-db2' : 'social'
    const packageFolder = system === release ? this.released ?? '' : today
    const host = await this.bench.fork<Deeds>(script, system, join(this.folder, system), packageFolder)
    host.deadlineMs = deadlineMs
    return host
  }
}

function verdictsOf(figures: Map<string, Figure>, small: number): Verdict[] {
  const get = (system: string, count: number, part: string) => figures.get(`${at(system, count)}: ${part}`)
  const rival = [small, 10 * small].flatMap((count) => besideDb2.flatMap((part) => {
    const what = `${at(part.replace(/, \w+$/, ''), count)}: ours / ssb-db2`
    const aim = count === small && part === 'a start, ms' ? atMost(1) : undefined
    return ratio(what, get('ours', count, part), get('ssb-db2', count, part), aim)
  }))
  const inNode = (system: string, count: number, part: string, aim: number): Verdict[] => {
    const what = `${at(part.replace(/, \w+$/, ''), count)}: ${system} / ${release}`
    return ratio(what, get(system, count, part), get(release, count, part), atMost(aim))
  }
  const inPage = (what: string, part: string, aim: number): Verdict[] =>
    ratio(
      `${what}: today / ${pagesRelease}`,
      get('a page', small, part),
      get(`a page of ${pagesRelease}`, small, part),
      atMost(aim)
    )
  return [
    ...rival,
    ...[small, 10 * small].flatMap((count) => inNode('ours', count, 'a start, ms', 0.15)),
    ...inNode(killed, small, 'a start, ms', 0.25),
    ...[small, 10 * small].flatMap((count) => inNode('ours', count, 'a start and the first thread, ms', 0.5)),
    ...inPage('a first sync in Chromium', 'a first sync, ms', 0.33),
    ...inPage('a reload in Chromium', 'a reload, ms', 0.5)
  ]
}
