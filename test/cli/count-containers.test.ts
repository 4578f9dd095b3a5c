/**
 * Tests `count` with the logs of Docker and Kubernetes, which store a long line as several records.
 */
import { appendFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { CountingRun, type Host } from '../../cli/count/counting.js'
import { scratchFolder } from '../support/scratch.js'
import { inputOf, type LogPath } from '../../cli/count/input.js'
import { InputNotes } from '../../cli/count/input-notes.js'

type Batch = { counts: [string, number][]; position: { after: unknown } }

const time = '2030-01-01T00:00:00.123456789Z'

/** Splits a line after every 16 KiB, as Docker and containerd do. The last part may be empty. */
function partsOf(line: string): Buffer[] {
  const bytes = Buffer.from(line)
  return Array.from({ length: Math.floor(bytes.length / 16_384) + 1 }, (_, i) => bytes.subarray(i * 16_384, (i + 1) * 16_384))
}

function docker(line: string, stream = 'stdout'): Buffer[] {
  return partsOf(line).map((part, i, all) => {
    return Buffer.from(`${JSON.stringify({ log: String(part) + (i === all.length - 1 ? '\n' : ''), stream, time })}\n`)
  })
}

function cri(line: string, stream = 'stdout'): Buffer[] {
  return partsOf(line).map((part, i, all) => {
    return Buffer.concat([Buffer.from(`${time} ${stream} ${i === all.length - 1 ? 'F' : 'P'} `), part, Buffer.from('\n')])
  })
}

const json = (status: number, bytes: number): string => JSON.stringify({ text: 'x'.repeat(bytes), status })

/** A log file, and a host in memory that keeps counters and the position between runs. */
class CountedLog implements Host {
  readonly path: string
  readonly notes: string[] = []
  private readonly counters = new Map<string, number>()
  private position = 'null'

  constructor(private readonly by: string | null) {
    this.path = join(scratchFolder(), '0.log')
    writeFileSync(this.path, '')
  }

  async get(path: string): Promise<unknown> {
    if (path === '/health') return { coherent: true, host: 'h' }
    return path.startsWith('/names?') ? { coherent: true, next: null, rows: [] } : { value: JSON.parse(this.position) as unknown }
  }

  async post(_: string, body: unknown): Promise<unknown> {
    const { counts, position } = body as Batch
    for (const [name, by] of counts) this.counters.set(name, (this.counters.get(name) ?? 0) + by)
    this.position = JSON.stringify(position.after)
    return {}
  }

  /** Appends the records, runs `count` once, and returns all counters that are not zero. */
  async count(records: readonly Buffer[]): Promise<Record<string, number>> {
    appendFileSync(this.path, Buffer.concat(records))
    const note = (text: string): void => {
      this.notes.push(text)
    }
    const plan = { prefix: 'n', by: this.by, format: 'auto' as const, notes: new InputNotes(note) }
    const options = { plan, follow: false, evenSo: false, patienceMs: 0, pause: async () => {} }
    const place = await inputOf(this.path, { name: 'n', by: this.by }) as LogPath
    await new CountingRun(this, { progress: () => {}, note }, options, new AbortController().signal).log(place)
    return Object.fromEntries([...this.counters].filter(([, value]) => value !== 0))
  }
}

for (const [format, recordsOf] of [['Docker', docker], ['CRI', cri]] as const) {
  const exact = json(500, 16_384 - json(500, 0).length)
  const records = [json(200, 5), json(404, 40_000), exact, json(200, 5)].flatMap((line) => recordsOf(line))

  test(`${format}: counts a line once when it is split into several records`, async (t) => {
    t.deepEqual(await new CountedLog(null).count(records), { n: 4 })
    const log = new CountedLog('status')
    t.deepEqual(await log.count(records), { 'n/200': 2, 'n/404': 1, 'n/500': 1 })
    t.deepEqual(log.notes, [])
  })

  test(`${format}: joins the parts of each stream when stdout and stderr alternate, wherever a run ends`, async (t) => {
    const [out, err] = [
      recordsOf(json(404, 40_000)),
      [json(503, 5), json(500, 20_000)].flatMap((line) => recordsOf(line, 'stderr'))
    ]
    const mixed = [...recordsOf(json(200, 5)), ...out.flatMap((record, i) => [record, ...err.slice(i, i + 1)])]
    const expected = { 'n/200': 1, 'n/404': 1, 'n/500': 1, 'n/503': 1 }
    t.deepEqual(await new CountedLog('status').count(mixed), expected, 'in one run')
    for (const [by, sums] of [['status', expected], [null, { n: 4 }]] as const) {
      const log = new CountedLog(by)
      for (const record of mixed)
        for (const piece of [record.subarray(0, 20), record.subarray(20, -1), record.subarray(-1)]) await log.count([piece])
      t.deepEqual(await log.count([]), sums, 'with runs inside and after each record')
    }
  })

  test(`${format}: counts a line once when the log is rotated between its parts`, async (t) => {
    const log = new CountedLog(null)
    const parts = recordsOf(json(404, 40_000))
    t.deepEqual(await log.count([...recordsOf(json(200, 5)), ...parts.slice(0, 2)]), { n: 1 })
    t.match(log.notes.join(), /last part is missing/)
    renameSync(log.path, `${log.path}.1`)
    t.deepEqual(await log.count(parts.slice(2)), { n: 2 })
  })

  test(`${format}: reads only the beginning when a joined line is longer than 1 MiB`, async (t) => {
    const log = new CountedLog('status')
    t.deepEqual(await log.count(recordsOf(`status=200 ${'x'.repeat(1 << 20)}`)), { 'n/200': 1 })
    t.deepEqual(await log.count(recordsOf(`a=${'x'.repeat(1 << 20)} status=200`)), { 'n/200': 1, 'n/(none)': 1 })
    t.match(log.notes.join(), /longer than 1048576 bytes/)
  })

  test(`${format}: counts a line by its later parts when a run ends more than 4 MiB after its first part`, async (t) => {
    const log = new CountedLog('status')
    const parts = recordsOf(`status=200 ${'x'.repeat(5 << 20)}`)
    await log.count([...parts.slice(0, -1), ...recordsOf('status=500', 'stderr')])
    t.deepEqual(await log.count(parts.slice(-1)), { 'n/500': 1, 'n/(none)': 1 })
  })
}

test('Docker: counts the last output of a container when it has no line end', async (t) => {
  const record = Buffer.from(`${JSON.stringify({ log: 'status=500', stream: 'stderr', time })}\n`)
  t.deepEqual(await new CountedLog('status').count([record, ...docker('status=200', 'stderr')]), { 'n/200': 1, 'n/500': 1 })
})

test('CRI: restores a character when the split falls between its bytes', async (t) => {
  t.deepEqual(await new CountedLog('city').count(cri(`${'x'.repeat(16_376)} city=Zürich`)), { 'n/Zürich': 1 })
})
