/**
 * Tests `count` with random histories of a log: full and partial writes, every kind of rotation,
 * single runs, `--follow`, and crashes. Each line must count once, or its loss must be reported.
 *
 * Files and the batch route are real. The host is a store in this process, so a history is fast.
 */
import {
  appendFileSync,
  chmodSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync
} from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import test from 'tape'
import { Counting, type Host } from '../../program/count/counting.js'
import { FileReader } from '../../program/count/file-reader.js'
import { inputOf, type LogPath } from '../../program/count/input.js'
import { Notes } from '../../program/count/notes.js'
import type { FilePosition } from '../../program/count/position.js'
import { TextFile } from '../../program/count/text-file.js'
import { Failure } from '../../program/common/failure.js'
import { batchRoute } from '../../program/http/routes/batch.js'
import { Refusal } from '../../program/http/answer.js'
import { Chance } from '../../lib/sim/chance.js'
import { createStore, type Store } from '../../lib/host/store/store.js'
import { seedsOf, toldOf } from '../sim/seeds.js'

const steps = 24

/** Pads a line number, so that no number is a prefix of another. */
const numbered = (n: number): string => String(n).padStart(5, '0')

/** Copies like `cp`. `copyFileSync` also sets the mode, which can make a copy look renamed. */
const copy = (from: string, to: string): void => writeFileSync(to, readFileSync(from))

class Killed extends Error {}

/** Naming schemes: by age, where each rotation renames all files, or by date. */
const schemes: { isAge: boolean; name: (n: number) => string }[] = [
  { isAge: true, name: (n) => `app.log.${n}` },
  { isAge: true, name: (n) => `app.${n}.log` },
  { isAge: false, name: (n) => `app.log-${20300100 + n}` },
  { isAge: false, name: (n) => `app-2030-01-${n}.log` }
]

class History {
  readonly folder = mkdtempSync(join(tmpdir(), 'pg-rotation-'))
  readonly warnings: string[] = []
  readonly actions: string[] = []
  private readonly store: Store = createStore({ host: 'h' })
  private readonly log = join(this.folder, 'app.log')
  private readonly draw: (below: number) => number
  private readonly scheme: (typeof schemes)[number]
  /** Files that rotation made, the newest first. */
  private older: string[] = []
  /** Whether rotation renames the log, copies and truncates it, or points a link to a new file. */
  private readonly way: 'rename' | 'copy' | 'link'
  /** The file that is written to. */
  private file = this.log
  /** The number of lines written. */
  private written = 0
  /** How each file begins. */
  private readonly header: string
  private rest = ''
  readonly lost = new Set<number>()
  mustWarn = false
  private isFollowed = false

  constructor(seed: number, way?: 'rename' | 'copy' | 'link') {
    const chance = new Chance(seed)
    this.draw = (below) => chance.whole(0, below - 1)
    this.scheme = chance.pick(schemes)
    this.way = way ?? chance.pick(['rename', 'copy', 'link'])
    // The header is longer than the head of a fingerprint.
    this.header = chance.odds(0.5) ? '' : `# Fields: ${'time number text '.repeat(20)}\n`
    // A file that was rotated before the first run must not be counted.
    if (chance.odds(0.5)) writeFileSync(join(this.folder, this.scheme.name(50)), `at 12:00 ${numbered(0)} was written\n`)
    this.tick()
    if (this.way === 'link') {
      this.file = join(this.folder, 'day-01.log')
      symlinkSync(this.file, this.log)
    }
    writeFileSync(this.file, this.header)
  }

  async play(): Promise<void> {
    await this.run(false)
    this.tick()
    while (this.actions.length < steps) {
      const counts = this.draw(10)
      if (counts > 2) this.act()
      else await (counts === 0 ? this.follow() : this.count())
    }
    this.finish()
    await this.run(false)
    await this.run(false)
  }

  /** Writes, rotates and writes between two polls. */
  turn(): void {
    this.do('write', 'rotate', 'write', 'finish')
  }

  /** Performs the actions in order. */
  do(...actions: ('write' | 'finish' | 'rotate' | 'pack' | 'late' | 'back' | 'replace')[]): void {
    for (const action of actions) {
      this[action]()
      this.tick()
    }
  }

  /** Renames the log to a name that rotation does not use, and starts a new file. */
  move(name: string): void {
    renameSync(this.log, join(this.folder, name))
    writeFileSync(this.log, this.header)
    this.tick()
  }

  /** Deletes the newest older file. */
  drop(): void {
    rmSync(this.older.shift() ?? '')
    this.tick()
  }

  /** Copies the log to a name that rotation does not use. */
  backUp(name: string): void {
    copy(this.log, join(this.folder, name))
    this.tick()
  }

  /** Appends to an older file during compression, so the gzip copy lacks the last lines. */
  overtake(keepsTime = true): void {
    this.write()
    this.rotate()
    const [path = ''] = this.older
    const { mtime } = statSync(path)
    writeFileSync(`${path}.gz`, gzipSync(readFileSync(path)))
    if (keepsTime) utimesSync(`${path}.gz`, mtime, mtime)
    this.late()
    rmSync(path)
    this.older[0] = `${path}.gz`
    this.tick()
  }

  /** Copies the log, then appends to it before it is truncated. */
  copyEarly(): void {
    this.write()
    copy(this.log, this.shift())
    this.tick()
    this.write()
    this.finish()
    this.tick()
  }

  empty(): void {
    truncateSync(this.log)
    appendFileSync(this.log, this.header)
    this.tick()
  }

  /** Performs a random action. */
  private act(): void {
    const actions = [
      this.write,
      this.write,
      this.write,
      this.rotate,
      this.rotate,
      this.pack,
      this.replace,
      this.rewrite,
      this.late,
      this.begin,
      this.back
    ]
    const action = actions[this.draw(actions.length)] as () => void
    this.actions.push(action.name)
    action.call(this)
    // File times have a resolution of a few milliseconds.
    this.tick()
  }

  /** The lines that were not counted once. */
  wrong(): string[] {
    const wrong: string[] = this.store.counter(`n/${numbered(0)}`).value === 0 ? [] : ['an old file']
    for (let i = 1; i <= this.written; i += 1) {
      const { value } = this.store.counter(`n/${numbered(i)}`)
      if (value !== 1 && !(value === 0 && this.lost.has(i))) wrong.push(`line ${i}: ${value}`)
    }
    return wrong
  }

  async close(): Promise<void> {
    await this.store.close()
    rmSync(this.folder, { recursive: true, force: true })
  }

  private lines(): string {
    return Array.from(
      { length: 1 + this.draw(this.draw(4) === 0 ? 200 : 4) },
      () => `at 12:00 ${numbered(this.written += 1)} was written\n`
    ).join('')
  }

  private finish(): void {
    appendFileSync(this.log, this.rest)
    this.rest = ''
  }

  private write(): void {
    const text = this.rest + this.lines()
    const end = this.draw(3) === 0 ? text.length - 1 - this.draw(20) : text.length
    appendFileSync(this.log, text.slice(0, end))
    this.rest = text.slice(end)
  }

  private async count(): Promise<void> {
    this.actions.push('count')
    await this.run(true)
  }

  /** Follows the log while random actions happen. */
  private async follow(): Promise<void> {
    this.actions.push('follow')
    this.isFollowed = true
    await this.run(
      true,
      Array.from({ length: 1 + this.draw(6) }, () => () => {
        for (let actions = this.draw(4); actions > 0; actions -= 1) this.act()
      })
    )
    this.isFollowed = false
    this.actions.push('stop')
  }

  /** Renames the older files, and returns the path for the next one. */
  private shift(): string {
    this.finish()
    const { isAge, name } = this.scheme
    const path = join(this.folder, name(isAge ? 1 : this.older.length + 1))
    for (let n = isAge ? this.older.length : 0; n > 0; n -= 1) {
      const before = this.older[n - 1] as string
      const after = join(this.folder, name(n + 1)) + (before.endsWith('.gz') ? '.gz' : '')
      renameSync(before, after)
      this.older[n - 1] = after
    }
    this.older.unshift(path)
    return path
  }

  private rotate(): void {
    if (this.way === 'copy') return this.copy()
    if (this.way === 'link') return this.lead()
    renameSync(this.log, this.shift())
    writeFileSync(this.log, this.header)
  }

  private copy(): void {
    copy(this.log, this.shift())
    truncateSync(this.log)
    appendFileSync(this.log, this.header)
  }

  private lead(): void {
    this.finish()
    this.older.unshift(this.file)
    this.file = join(this.folder, `day-${String(this.older.length + 1).padStart(2, '0')}.log`)
    writeFileSync(this.file, this.header)
    symlinkSync(this.file, `${this.log}.new`)
    renameSync(`${this.log}.new`, this.log)
  }

  private pack(): void {
    const at = this.draw(Math.max(1, this.older.length))
    const path = this.older[at]
    if (path === undefined || path.endsWith('.gz')) return
    const { mtime } = statSync(path)
    writeFileSync(`${path}.gz`, gzipSync(readFileSync(path)))
    utimesSync(`${path}.gz`, mtime, mtime)
    rmSync(path)
    this.older[at] = `${path}.gz`
  }

  /** Replaces the file, like rsync and many editors. */
  private replace(): void {
    this.finish()
    writeFileSync(`${this.file}.new`, readFileSync(this.file, 'utf8') + this.lines())
    renameSync(`${this.file}.new`, this.file)
  }

  private rewrite(): void {
    this.finish()
    writeFileSync(this.log, readFileSync(this.log, 'utf8') + this.lines())
  }

  /** Appends to an older file, like a program that has not noticed the rotation. */
  private late(): void {
    const [newest] = this.older
    if (newest !== undefined && this.way !== 'copy' && !newest.endsWith('.gz') && statSync(newest).size > 0)
      appendFileSync(newest, this.lines())
  }

  /** Makes a backup with a name that looks rotated. */
  private back(): void {
    copy(this.log, join(this.folder, this.scheme.name(99)))
  }

  /** Makes or overwrites a backup, and then sets its mode. */
  keep(): void {
    this.do('back')
    chmodSync(join(this.folder, this.scheme.name(99)), 0o640)
    this.tick()
  }

  /** Truncates the log without keeping a copy. */
  private begin(): void {
    if (this.draw(4) > 0) return
    this.finish()
    rmSync(join(this.folder, this.scheme.name(99)), { force: true })
    // A file that is created and truncated between two polls leaves no trace.
    const { lost, lines } = this.lose(this.log)
    if (lost > 0 && lost < lines && !this.isFollowed) this.mustWarn = true
    writeFileSync(this.log, this.header)
  }

  /** Marks the uncounted lines of a file as lost. */
  private lose(path: string): { lost: number; lines: number } {
    const text = !existsSync(path)
      ? ''
      : path.endsWith('.gz')
      ? String(gunzipSync(readFileSync(path)))
      : readFileSync(path, 'utf8')
    const lines = [...text.matchAll(/^at 12:00 (\d+) /gm)].map(([, i]) => Number(i))
    const lost = lines.filter((i) => this.store.counter(`n/${numbered(i)}`).value === 0)
    for (const i of lost) this.lost.add(i)
    return { lost: lost.length, lines: lines.length }
  }

  /** Counts once, or follows the log and runs one of `between` after each poll. */
  async run(canCrash: boolean, between: readonly (() => void)[] = []): Promise<void> {
    const note = (text: string): void => {
      this.warnings.push(text)
      const [, name] = /^(\S+) (?:is named like an older file|starts like a counted file)/.exec(text) ?? []
      if (name !== undefined) this.lose(join(this.folder, name))
    }
    const notes = new Notes(note)
    const plan = { prefix: 'n', by: '3', format: 'text' as const, notes }
    const input = await inputOf(this.log, { name: 'n', by: '3' }) as LogPath
    const screen = { progress: () => {}, note }
    const ending = new AbortController()
    const left = [...between]
    const pause = async (): Promise<void> => {
      const happens = left.shift()
      if (happens === undefined) ending.abort()
      else happens()
    }
    const counting = new Counting(this.host(canCrash), screen, {
      plan,
      follow: between.length > 0,
      evenSo: false,
      patienceMs: 0,
      pause
    }, ending.signal)
    await counting.log(input).catch((error: unknown) => {
      if (!(error instanceof Killed)) throw error
    })
  }

  /** A host with the real batch route. The program may crash before or after each request. */
  private host(canCrash: boolean): Host {
    const route = batchRoute(this.store)
    const dies = (): void => {
      if (canCrash && this.draw(6) === 0) throw new Killed()
    }
    return {
      get: async (path) => {
        if (path === '/health') return { coherent: true, host: 'h' }
        if (path.startsWith('/names?')) return { coherent: true, rows: [] }
        return { value: this.store.register(decodeURIComponent(path.slice('/registers/'.length))).value ?? null }
      },
      post: async (_, body) => {
        dies()
        try {
          await route({
            method: 'POST',
            path: ['batch'],
            query: new URLSearchParams(),
            writer: true,
            isServer: true,
            body: async () => JSON.parse(JSON.stringify(body)) as unknown,
            raw: {} as IncomingMessage,
            warn: () => {},
            signal: new AbortController().signal
          })
        } catch (error) {
          throw error instanceof Refusal ? new Failure(error.message, 1, error.code) : error
        }
        dies()
        return {}
      }
    }
  }

  private tick(): void {
    const clock = join(this.folder, 'clock')
    writeFileSync(clock, '')
    for (const { mtimeMs } = statSync(clock); statSync(clock).mtimeMs === mtimeMs;) writeFileSync(clock, '.')
  }
}

test('loses no line when an empty log is written, rotated and written between two polls', async (t) => {
  for (const way of ['rename', 'copy', 'link'] as const) {
    for (let seed = 1; seed <= 6; seed += 1) {
      const [followed, restarted] = [new History(seed, way), new History(seed, way)]
      await followed.run(false, [() => followed.turn(), () => {}])
      t.deepEqual(followed.wrong(), [], `${way}, while it is followed`)
      await restarted.run(false, [() => {}])
      restarted.turn()
      await restarted.run(false)
      t.deepEqual(restarted.wrong(), [], `${way}, between two programs`)
      await followed.close()
      await restarted.close()
    }
  }
})

test('counts a file once when its gzip copy lacks the last lines', async (t) => {
  for (let seed = 1; seed <= 12; seed += 1) {
    const history = new History(seed, 'rename')
    await history.run(false, [() => history.turn(), () => history.overtake(), () => history.turn(), () => {}])
    await history.run(false)
    t.deepEqual(history.wrong(), [])
    await history.close()
  }
})

test('counts a followed file once in later runs when its gzip copy is newer and lacks the last lines', async (t) => {
  const warnings: string[] = []
  for (let seed = 1; seed <= 24; seed += 1) {
    const history = new History(seed, 'rename')
    await history.run(false, [() => history.turn(), () => history.overtake(false), ...(seed % 2 === 0 ? [() => {}] : [])])
    for (let runs = 0; runs < 2; runs += 1) await history.run(false)
    t.deepEqual(history.wrong(), [], `seed ${seed}`)
    warnings.push(...history.warnings)
    await history.close()
  }
  t.ok(warnings.some((text) => text.includes('.gz starts like a counted file')), 'and warns of it')
})

test('counts each line once when the log grows and is counted between copy and truncation', async (t) => {
  for (let seed = 1; seed <= 24; seed += 1) {
    const history = new History(seed, 'copy')
    await history.run(false, [() => history.turn(), () => history.copyEarly(), ...(seed % 2 === 0 ? [() => {}] : [])])
    await history.run(false)
    history.empty()
    for (let runs = 0; runs < 2; runs += 1) await history.run(false)
    t.deepEqual(history.wrong(), [], `seed ${seed}`)
    await history.close()
  }
})

test('recognises a missed file by the names of other older files when the last counted file is gone', async (t) => {
  for (let seed = 1; seed <= 6; seed += 1) {
    const history = new History(seed, 'rename')
    await history.run(false)
    history.do('write', 'rotate')
    await history.run(false)
    history.do('replace', 'rotate', 'write', 'finish')
    await history.run(false)
    t.deepEqual([history.wrong(), [...history.lost]], [[], []], `seed ${seed}`)
    await history.close()
  }
})

test('counts a missed file when an uncounted backup has the same text', async (t) => {
  const backups: Record<string, (history: History) => Promise<void> | void> = {
    'named like the log of another program': (history) => {
      history.do('rotate', 'write', 'finish')
      history.backUp('app_2030.log')
    },
    'with the inode of the log': (history) => {
      history.move('moved')
      history.do('write', 'finish')
      history.backUp('moved')
    },
    'over an earlier backup': async (history) => {
      history.do('back')
      await history.run(false, [() => history.do('write', 'finish'), () => history.do('write', 'finish'), () => {}])
      history.do('rotate', 'write', 'finish', 'back')
    }
  }
  for (const [name, backUp] of Object.entries(backups)) {
    for (let seed = 1; seed <= 6; seed += 1) {
      const history = new History(seed, 'rename')
      history.do('write', 'finish')
      await history.run(false)
      history.do('rotate', 'write', 'finish')
      await history.run(false)
      await backUp(history)
      history.do('rotate', 'write', 'finish')
      await history.run(false)
      t.deepEqual(history.wrong(), [], `${name}, seed ${seed}`)
      // With only a long header, a new file looks like a copy.
      t.ok(
        history.lost.size === 0 || history.warnings.some((text) => text.includes('is taken for a copy')),
        'and nothing was lost'
      )
      await history.close()
    }
  }
})

test('counts late lines once when a file is rotated with only a header and then compressed', async (t) => {
  for (let seed = 1; seed <= 6; seed += 1) {
    const history = new History(seed, 'rename')
    await history.run(false, [() => history.do('rotate'), () => history.do('late', 'pack'), () => {}])
    t.deepEqual(history.wrong(), [], `seed ${seed}`)
    await history.close()
  }
})

test('counts late lines when a missed file had only a header', async (t) => {
  for (let seed = 1; seed <= 12; seed += 1) {
    const history = new History(seed, 'rename')
    await history.run(false)
    history.do('write', 'rotate')
    await history.run(false)
    history.do('rotate', 'pack', 'rotate', 'write')
    await history.run(false)
    history.do('late')
    await history.run(false)
    t.deepEqual(history.wrong(), [], `seed ${seed}`)
    await history.close()
  }
})

test("warns of a file that may be another program's log, even when it has only a header", async (t) => {
  const warnings: string[] = []
  for (let seed = 1; seed <= 12; seed += 1) {
    const history = new History(seed, 'rename')
    await history.run(false)
    history.do('rotate', 'pack', 'rotate', 'write')
    await history.run(false)
    warnings.push(...history.warnings)
    await history.close()
  }
  t.ok(warnings.some((text) => text.startsWith('app.1.log is named like an older file')), warnings.join(' | '))
})

test('counts a file once when the program dies before reading it and an equal backup is overwritten', async (t) => {
  for (let seed = 1; seed <= 24; seed += 1) {
    const history = new History(seed, 'rename')
    await history.run(false)
    history.do('write', 'rotate', 'write', 'finish', 'back', 'rotate')
    await history.run(true)
    history.do('write', 'finish', 'back')
    await history.run(false)
    t.deepEqual(history.wrong(), [], `seed ${seed}`)
    await history.close()
  }
})

test('counts or reports a copy of the log when it starts like a counted file that is gone', async (t) => {
  for (let seed = 1; seed <= 24; seed += 1) {
    const history = new History(seed, 'copy')
    await history.run(false)
    history.do('write', 'rotate')
    await history.run(false)
    history.drop()
    history.do('write', 'rotate')
    await history.run(false)
    t.deepEqual(history.wrong(), [], `seed ${seed}`)
    await history.close()
  }
})

test('counts each line once when a script copies the empty log, sets the mode, and later overwrites the copy', async (t) => {
  for (let seed = 1; seed <= 8; seed += 1) {
    const history = new History(seed, 'copy')
    await history.run(false)
    history.keep()
    await history.run(false, seed % 2 === 0 ? [() => {}] : [])
    history.do('write', 'finish')
    await history.run(false)
    history.keep()
    await history.run(false)
    t.deepEqual(history.wrong(), [], `seed ${seed}`)
    await history.close()
  }
})

test('counts a line that an older file gets during a scan', async (t) => {
  const history = new History(1)
  const path = join(history.folder, 'app.log.1')
  writeFileSync(path, 'a header\n')
  const source = await TextFile.open(path)
  appendFileSync(path, 'a late line\n')
  const reader = await FileReader.atEnd(source, { prefix: 'n', by: null, format: 'text', notes: new Notes(() => {}) })
  t.equal([...await reader.next() ?? []].length, 1)
  await reader.close()
  await history.close()
})

test('keeps following a log when an older file is compressed in an unsupported format', async (t) => {
  const history = new History(1, 'rename')
  const older = (): string =>
    join(history.folder, readdirSync(history.folder).find((name) => /^app.*\d/.test(name) && !name.endsWith('.xz')) ?? '')
  const begin = (): void => {
    writeFileSync(`${older()}.xz`, '')
    history.do('write')
    // As logrotate does before it compresses.
    chmodSync(`${older()}.xz`, 0o640)
  }
  const end = (): void => {
    writeFileSync(`${older()}.xz`, Buffer.from('fd377a585a00', 'hex'))
    rmSync(older())
  }
  await history.run(false, [
    () => history.do('write', 'rotate'),
    begin,
    () => history.do('write'),
    end,
    () => history.do('write', 'finish'),
    () => {}
  ])
  t.deepEqual(history.wrong(), [])
  await history.close()
})

test('continues with the new column when the log changed its #Fields line', async (t) => {
  const history = new History(1)
  const path = join(history.folder, 'u_ex.log')
  const plan = { prefix: 'n', by: 'sc-status', format: 'auto' as const, notes: new Notes(() => {}) }
  writeFileSync(path, '#Fields: time sc-status\n17:42:15 200\n#Fields: sc-status time\n')
  let position: FilePosition | null = null
  for (
    const [text, names] of [
      ['', ['n/200']],
      ['404 17:42:16\n', ['n/404']],
      ['500 17:42:17', ['n/500']],
      ['\n200 17:42:18\n', ['n/500', 'n/200']]
    ] as const
  ) {
    appendFileSync(path, text)
    const reader = await FileReader.from(await TextFile.open(path), plan, position)
    t.deepEqual([...await reader.next() ?? [], ...reader.last(true)].map(({ name }) => name), names)
    position = JSON.parse(JSON.stringify(reader.position)) as FilePosition
    await reader.close()
  }
  await history.close()
})

test('takes back the count of a partial last line when it turns out to be a header', async (t) => {
  const history = new History(1)
  const path = join(history.folder, 'a.csv')
  const plan = { prefix: 'n', by: 'city', format: 'csv' as const, notes: new Notes(() => {}) }
  writeFileSync(path, 'id,city\n1,Bern\nid,ci')
  const tally = new Map<string, number>()
  let position: FilePosition | null = null
  for (const text of ['', 'ty\n2,Rome\n']) {
    appendFileSync(path, text)
    const reader = await FileReader.from(await TextFile.open(path), plan, position)
    for (const { name, instead } of [...await reader.next() ?? [], ...reader.last(true)]) {
      if (name !== null) tally.set(name, (tally.get(name) ?? 0) + 1)
      if (instead != null) tally.set(instead, (tally.get(instead) ?? 0) - 1)
    }
    position = reader.position
    await reader.close()
  }
  t.deepEqual(Object.fromEntries(tally), { 'n/Bern': 1, 'n/ci': 0, 'n/Rome': 1 })
  await history.close()
})

test('counts each line once, or reports its loss, through random rotations and crashes', async (t) => {
  let lost = 0
  const seeds = seedsOf(200)
  for (const seed of seeds) {
    const history = new History(seed)
    await history.play()
    const wrong = history.wrong()
    lost += history.lost.size
    if (wrong.length > 0)
      t.fail(
        `SEED=${seed}: ${wrong.slice(0, 5).join(', ')} (${wrong.length}); ${history.actions.join(' ')}; warnings: ${
          history.warnings.join(' | ')
        }`
      )
    if (history.mustWarn && history.warnings.length === 0)
      t.fail(`SEED=${seed}: ${history.lost.size} lines were lost without a warning`)
    await history.close()
  }
  t.pass(`${toldOf(seeds)}; ${lost} lines were lost with files that were emptied, and reported`)
})
