/**
 * Tests that `count` warns of lines that two hosts counted, and only of those, however their runs overlap.
 */
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { CountingRun, type Host } from '../../cli/count/counting.js'
import { inputOf, type LogPath } from '../../cli/count/input.js'
import { InputNotes } from '../../cli/count/input-notes.js'
import { scratchFolder } from '../support/scratch.js'

type Batch = { counts: [string, number][]; position: { name: string; after: unknown } }

/** What happens during a run: around its first batch, and when it has read the log to its end. */
type Overlap = Partial<Record<'beforeBatch' | 'afterBatch' | 'atEnd', () => Promise<void>>>

/** A log file, and hosts in memory that replicate at once. */
class SharedLog {
  readonly warnedHosts: string[] = []
  counted = 0
  written = 0
  private readonly path = join(scratchFolder(), 'app.log')
  private readonly positions = new Map<string, unknown>()

  append(lines: number): void {
    appendFileSync(this.path, Array.from({ length: lines }, (_, i) => `13:55 line ${this.written + i}\n`).join(''))
    this.written += lines
  }

  async count(host: string, overlap: Overlap = {}): Promise<void> {
    let batches = 0
    const client: Host = {
      get: async (path) => {
        if (batches > 0 && path.startsWith('/names?')) await overlap.atEnd?.()
        return this.answer(host, path)
      },
      post: async (_, batch) => {
        batches += 1
        if (batches === 1) await overlap.beforeBatch?.()
        this.store(batch as Batch)
        if (batches === 1) await overlap.afterBatch?.()
      }
    }
    const note = (text: string): void => {
      if (text.includes('count twice')) this.warnedHosts.push(host)
    }
    const plan = { prefix: 'n', by: null, format: 'text' as const, notes: new InputNotes(note) }
    const options = { plan, follow: false, evenSo: false, patienceMs: 0, pause: async () => {} }
    const input = await inputOf(this.path, { name: 'n', by: null }) as LogPath
    await new CountingRun(client, { progress: () => {}, note }, options, new AbortController().signal).log(input)
  }

  private answer(host: string, path: string): unknown {
    if (path === '/health') return { coherent: true, host }
    if (path.startsWith('/names?'))
      return { coherent: true, next: null, rows: [...this.positions.keys()].map((name) => ({ name })) }
    return { value: this.positions.get(decodeURIComponent(path.replace('/registers/', ''))) ?? null }
  }

  private store({ counts, position }: Batch): void {
    for (const [, by] of counts) this.counted += by
    this.positions.set(position.name, position.after)
  }
}

const linesOfSeveralBatches = 100_000

const cases = [
  { when: 'starts before the first batch', moment: 'beforeBatch', more: 0, isTwice: true },
  { when: 'continues after a batch, and both count the rest', moment: 'afterBatch', more: 0, isTwice: true },
  { when: 'continues at the end, and finds no more lines', moment: 'atEnd', more: 0, isTwice: false },
  { when: 'continues at the end, and counts new lines', moment: 'atEnd', more: 5, isTwice: false }
]

for (const { when, moment, more, isTwice } of cases) {
  test(`${isTwice ? 'warns' : 'does not warn'} of lines that count twice when another host ${when}`, async (t) => {
    const log = new SharedLog()
    log.append(linesOfSeveralBatches)
    await log.count('left', {
      [moment]: async () => {
        log.append(more)
        await log.count('right')
      }
    })
    t.ok(isTwice ? log.counted > log.written : log.counted === log.written, `${log.counted} of ${log.written} lines`)
    t.deepEqual(log.warnedHosts, isTwice ? ['left'] : [])
  })
}
