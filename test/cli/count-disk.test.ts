/**
 * Tests that `count` waits while the host's disk is full, and counts each line once although it is interrupted.
 */
import { appendFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import test from 'tape'
import { CountingRun, type Host } from '../../cli/count/counting.js'
import { scratchFolder } from '../support/scratch.js'
import { inputOf, type LogPath } from '../../cli/count/input.js'
import { InputNotes } from '../../cli/count/input-notes.js'
import { Failure } from '../../cli/common/exit-codes.js'
import { markedFilesMax } from '../../cli/common/limits.js'
import { untilLaterThan } from '../support/file-times.js'
import { slow } from '../support/slow.js'

type Batch = { counts: [string, number][]; position: { after: unknown } | null }

/** A host whose disk is full. It answers the first batch with "written", and refuses two more. */
class FullHost implements Host {
  lines = 0
  private position = 'null'

  constructor(
    private readonly answers = [
      new Failure('the write was made', 1, 'written'),
      new Failure('the disk is full', 1, 'ERR_DISK'),
      new Failure('the disk is full', 1, 'ERR_DISK')
    ]
  ) {}

  refuse(code: string): void {
    this.answers.push(new Failure(`refused with ${code}.`, 1, code))
  }

  async get(path: string): Promise<unknown> {
    if (path === '/health') return { coherent: true, host: 'h' }
    return path.startsWith('/names?') ? { coherent: true, next: null, rows: [] } : { value: JSON.parse(this.position) as unknown }
  }

  async post(_: string, body: unknown): Promise<unknown> {
    const { counts, position } = body as Batch
    const answer = this.answers.shift()
    const after = JSON.stringify(position?.after ?? null)
    // Like the real route, ignores a batch whose position it already has.
    if (!answer?.code.startsWith('ERR_') && (position === null || after !== this.position)) {
      for (const [, by] of counts) this.lines += by
      this.position = after
    }
    if (answer !== undefined) throw answer
    return {}
  }
}

/** Polls a followed log twice, and calls `between` between the polls. */
function countingInto(host: Host, follow: boolean, notes: string[], between = (): void => {}): CountingRun {
  const ending = new AbortController()
  const note = (text: string): void => {
    notes.push(text)
  }
  const plan = { prefix: 'n', by: null, format: 'text' as const, notes: new InputNotes(note) }
  let polls = 0
  const pause = async (): Promise<void> => {
    polls += 1
    if (polls === 1) between()
    else ending.abort()
  }
  return new CountingRun(host, { progress: () => {}, note }, { plan, follow, evenSo: false, patienceMs: 0, pause }, ending.signal)
}

test('waits, warns once and counts each line of a pipe once when the disk is full', async (t) => {
  const [host, notes] = [new FullHost(), [] as string[]]
  await countingInto(host, false, notes).stream(Readable.from([Buffer.from('a\nb\n'), Buffer.from('c\n')]))
  t.equal(host.lines, 3)
  t.deepEqual(notes, ['the host cannot write its journal; waiting until it can.'])
})

test('waits with --follow, and fails without it, when the disk is full', async (t) => {
  const log = join(scratchFolder(), 'app.log')
  writeFileSync(log, 'a\nb\nc\n')
  const input = await inputOf(log, { name: 'n', by: null }) as LogPath
  const [host, notes] = [new FullHost(), [] as string[]]
  await countingInto(host, true, notes, () => appendFileSync(log, 'd\n')).log(input)
  t.equal(host.lines, 4)
  t.equal(notes.length, 1)
  host.refuse('ERR_DISK')
  appendFileSync(log, 'e\n')
  const code = await countingInto(host, false, notes).log(input).then(() => '', (error: Failure) => error.code)
  t.deepEqual([code, host.lines], ['ERR_DISK', 4])
})

test('waits with a pipe when a counter has just expired', async (t) => {
  const [host, notes] = [new FullHost(), [] as string[]]
  await countingInto(host, false, notes).stream(Readable.from([Buffer.from('a\n')]))
  host.refuse('ERR_EXPIRED')
  await countingInto(host, false, notes).stream(Readable.from([Buffer.from('b\n')]))
  t.equal(host.lines, 2)
  t.equal(notes.at(-1), 'refused with ERR_EXPIRED. Waiting until then.')
})

/** A host that applies each batch, but answers the first one only after `stallMs`. */
function stalledHost(stallMs: number): Host & { lines: number } {
  return {
    lines: 0,
    get: async () => ({}),
    async post(_, body, waitMs = 0) {
      const isFirst = this.lines === 0
      for (const [, by] of (body as Batch).counts) this.lines += by
      if (isFirst && stallMs > 30_000 + waitMs) throw new Failure('the host did not answer', 1, 'unanswered')
      return {}
    }
  }
}

test('counts each line of a pipe once when the disk stalls for five minutes', async (t) => {
  const [host, notes] = [stalledHost(300_000), [] as string[]]
  await countingInto(host, false, notes).stream(Readable.from([Buffer.from('a\nb\n')]))
  t.deepEqual([host.lines, notes], [2, []])
})

test('says that lines of a pipe may count twice when it repeats a batch that got no answer', async (t) => {
  const [host, notes] = [stalledHost(Infinity), [] as string[]]
  await countingInto(host, false, notes).stream(Readable.from([Buffer.from('a\nb\n')]))
  t.equal(host.lines, 4)
  t.match(notes.join(), /may count twice/)
})

test('counts each line once when it is killed again and again while it catches up on many rotated files', slow, async (t) => {
  const log = join(scratchFolder(), 'app.log')
  writeFileSync(log, 'first\n')
  const input = await inputOf(log, { name: 'n', by: null }) as LogPath
  const [host, rotations] = [new FullHost([]), 2 * markedFilesMax + 20]
  await countingInto(host, false, []).log(input)
  for (let n = rotations; n > 0; n -= 1) {
    renameSync(log, `${log}.${n}`)
    await untilLaterThan(`${log}.${n}`)
    writeFileSync(log, `line ${n}\n`)
  }
  for (let runs = 0; runs < 12; runs += 1) {
    let batches = 0
    const post: Host['post'] = async (path, body) => {
      batches += 1
      if (batches > 10) throw new Error('killed')
      return host.post(path, body)
    }
    await countingInto({ get: (path) => host.get(path), post }, false, []).log(input).catch(() => {})
  }
  t.equal(host.lines, rotations + 1)
})
