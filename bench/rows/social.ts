/**
 * Measures a Scuttlebutt-like app of 300 people: in Node beside ssb-db2, and in Chromium. At the
 * smaller size, version 0.7.0 runs too.
 */
import { cpSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { openRelease } from '../../test/support/released.js'
import type { Bench } from '../bench.js'
import { inChromium } from '../browser.js'
import { root } from '../built.js'
import { atMost, ratio, type Figure, type Outcome, type Verdict } from '../figures.js'
import { inFolder } from '../folder.js'
import type { Deeds } from '../processes/social.js'
import type { Thread } from '../social/network.js'
import { measurePage } from '../social/page.js'

type Measured = { figures: Map<string, Figure>; notes: string[] }

const today = fileURLToPath(root)
const release = '0.7.0'
const deadlineMs = 900_000
const besideDb2 = [
  'a start, ms',
  'the first thread, ms',
  'a further thread, ms',
  'the first hashtag, ms',
  'a further hashtag, ms',
  'heap, MB'
]

const at = (system: string, count: number): string => `${system} at ${count.toLocaleString('en')}`

export async function social(bench: Bench): Promise<Outcome> {
  const small = bench.size(30_000, 3_000)
  const hasDb2 = bench.canRun('ssb-db2', 'ssb-db2')
  const hasChromium = inChromium(bench, ['pages']).length > 0
  const { project, why } = openRelease(release)
  if (why !== null) bench.remarks.push(`${release} is left out: ${why}`)
  const measured: Measured[] = []
  for (const count of [small, 10 * small]) {
    await inFolder(async (folder) => {
      const size = new Size(bench, count, folder, count === small ? project?.path('') : undefined)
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

/** The stored network at one size. `released` is the folder of the released package, if that is measured. */
class Size {
  private readonly threads = new Map<string, Thread[]>()

  constructor(
    private readonly bench: Bench,
    private readonly count: number,
    private readonly folder: string,
    private readonly released: string | undefined
  ) {}

  async fill(system: string): Promise<void> {
    mkdirSync(join(this.folder, system))
    const host = await this.fork(system)
    this.threads.set(system, await host.do('fill', this.count))
    await host.end()
  }

  /** Each start has a new process. The release has no views, so it only starts. */
  measureNode(): Promise<Measured> {
    const systems = [...this.threads.keys()]
    if (this.released !== undefined) {
      cpSync(join(this.folder, 'ours'), join(this.folder, release), { recursive: true })
      systems.push(release)
    }
    return this.interleaved(systems, this.released === undefined ? 1 : 3, async (system) => {
      const host = await this.fork(system)
      return host.do('measure', this.threads.get(system) ?? [])
    })
  }

  measurePages(): Promise<Measured> {
    const { released } = this
    const pages = released === undefined ? ['a page'] : ['a page', `a page of ${release}`]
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
    return ratio(what, get('ours', count, part), get('ssb-db2', count, part))
  }))
  const gain = (what: string, now: string, before: string, part: string, aim: number): Verdict[] =>
    ratio(`${what}: today / ${release}`, get(now, small, part), get(before, small, part), atMost(aim))
  return [
    ...rival,
    ...gain('a start in Node', 'ours', release, 'a start, ms', 0.7),
    ...gain('a first sync in Chromium', 'a page', `a page of ${release}`, 'a first sync, ms', 0.33),
    ...gain('a reload in Chromium', 'a page', `a page of ${release}`, 'a reload, ms', 0.5)
  ]
}
