/**
 * Measures a Scuttlebutt-like app of 300 people: in Node beside ssb-db2, and in Chromium. Releases run
 * too: 0.8.0 has no image, the views of 0.9.0 wait for their index, and the pages of 0.7.0 have no `keepNode`.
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
import type { Deeds, SchemaChoice } from '../processes/social.js'
import type { Thread } from '../social/network.js'
import { measurePage } from '../social/page.js'

type Measured = { figures: Map<string, Figure>; notes: string[] }

const today = fileURLToPath(root)
const [release, viewsRelease, pagesRelease] = ['0.8.0', '0.9.0', '0.7.0'] as const
const [declared, undeclared] = ['ours with asStored', 'ours with a schema']
/** These read the journal of `ours`. */
const schemas = new Map<string, SchemaChoice>([[declared, 'asStored'], [undeclared, 'zod']])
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
const aimsBesideDb2: Record<string, number> = { 'a start, ms': 1, 'the first thread, ms': 1.5 }

const at = (system: string, count: number): string => `${system} at ${count.toLocaleString('en')}`
const pageOf = (version: string): string => `a page of ${version}`

export async function social(bench: Bench): Promise<Outcome> {
  const small = bench.size(30_000, 3_000)
  const hasDb2 = bench.canRun('ssb-db2', 'ssb-db2')
  const hasChromium = inChromium(bench, ['pages']).length > 0
  const releases = foldersOf(bench, hasChromium ? [release, viewsRelease, pagesRelease] : [release, viewsRelease])
  const measured: Measured[] = []
  for (const count of [small, 10 * small]) {
    await inFolder(async (folder) => {
      const size = new Size(bench, count, folder, releases, count === small)
      await Promise.all([size.fill('ours'), hasDb2 && size.fill('ssb-db2')])
      measured.push(await size.measureNode())
      if (hasChromium) measured.push(await size.measurePages())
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

/** The folders of released packages by version, without those that cannot be built here. */
function foldersOf(bench: Bench, versions: Version[]): Map<string, string> {
  const folders = new Map<string, string>()
  for (const { version, project, why } of versions.map(openRelease)) {
    if (project === null) bench.remarks.push(`${version} is left out: ${why}`)
    else folders.set(version, project.path(''))
  }
  return folders
}

/** The stored network at one size. */
class Size {
  private readonly threads = new Map<string, Thread[]>()

  constructor(
    private readonly bench: Bench,
    private readonly count: number,
    private readonly folder: string,
    private readonly releases: ReadonlyMap<string, string>,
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
    const threads = this.threads.get('ours') ?? []
    for (const version of [release, viewsRelease]) if (this.releases.has(version)) this.copyOurs(version, threads)
    if (this.isSmall) this.copyOurs(killed, [])
    await this.run('ours', (host) => host.do('image'))
    if (this.releases.has(viewsRelease)) await this.run(viewsRelease, (host) => host.do('image'))
    if (this.isSmall) {
      for (const system of schemas.keys()) this.threads.set(system, threads)
      await this.run(killed, (host) => host.do('image'))
      await this.run(killed, (host) => host.do('addTail', tailPosts))
    }
    return this.interleaved([...this.threads.keys()], this.isSmall ? 5 : 1, (system) => {
      return this.run(system, (host) => host.do('measure', this.threads.get(system) ?? [], schemas.get(system) ?? 'none'))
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

  measurePages(): Promise<Measured> {
    const pages = new Map([['a page', today]])
    for (const [version, folder] of this.releases) if (this.isSmall && version !== release) pages.set(pageOf(version), folder)
    return this.interleaved([...pages.keys()], pages.size === 1 ? 1 : 3, async (page) => {
      const pub = await (await this.fork('ours')).do('listen')
      return measurePage(pages.get(page) ?? '', pub, page === pageOf(pagesRelease) ? undefined : this.threads.get('ours')?.[0])
    })
  }

  private interleaved(systems: string[], runsMin: number, measure: (system: string) => Promise<Record<string, number>>) {
    const bySubject = new Map(systems.map((system) => [at(system, this.count), system]))
    return this.bench.interleaved([...bySubject.keys()], '', (subject) => measure(bySubject.get(subject) ?? ''), runsMin)
  }

  private async fork(system: string) {
    const script = system === 'ssb-db2' ? 'social-db2' : 'social'
    const folder = join(this.folder, schemas.has(system) ? 'ours' : system)
    const host = await this.bench.fork<Deeds>(script, system, folder, this.releases.get(system) ?? today)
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
  const inPage = (version: string, part: string, aim: number): Verdict[] => {
    const what = `${part.replace(/, ms$/, '')} in Chromium: today / ${version}`
    return ratio(what, get('a page', small, part), get(pageOf(version), small, part), atMost(aim))
  }
  const rival = sizes.flatMap((count) =>
    besideDb2.flatMap((part) => inNode('ours', 'ssb-db2', count, part, count === small ? aimsBesideDb2[part] : undefined))
  )
  return [
    ...rival,
    ...inNode(declared, 'ssb-db2', small, 'the first thread, ms', 1.5),
    ...inNode(undeclared, 'ssb-db2', small, 'the first thread, ms'),
    ...sizes.flatMap((count) => inNode('ours', release, count, 'a start, ms', 0.15)),
    ...inNode(killed, release, small, 'a start, ms', 0.25),
    ...sizes.flatMap((count) => inNode('ours', release, count, 'a start and the first thread, ms', 0.5)),
    ...inNode('ours', viewsRelease, small, 'the first hashtag, ms', 0.1),
    ...sizes.flatMap((count) => inNode('ours', viewsRelease, count, 'a start and both first views, ms', 0.3)),
    ...['a further thread, ms', 'a further hashtag, ms'].flatMap((part) => inNode('ours', viewsRelease, small, part)),
    ...inPage(pagesRelease, 'a first sync, ms', 0.33),
    ...inPage(pagesRelease, 'a reload, ms', 0.5),
    ...inPage(viewsRelease, 'the first thread, ms', 0.1)
  ]
}
