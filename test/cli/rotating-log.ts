/**
 * Writes and rotates a log, runs `count` on it, and checks that each line counts once.
 *
 * Files and the batch route are real. The host is a store in this process, so a history is fast.
 */
import {
  appendFileSync,
  chmodSync,
  existsSync,
  mkdtempSync,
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
import { CountingRun, type Host } from '../../cli/count/counting.js'
import { inputOf, type LogPath } from '../../cli/count/input.js'
import { InputNotes } from '../../cli/count/input-notes.js'
import { Failure } from '../../cli/common/exit-codes.js'
import { batchRoute } from '../../cli/http/routes/batch.js'
import { Refusal } from '../../cli/http/answer.js'
import { Chance } from '../../addons/sim/chance.js'
import { createStore, type Store } from '../../lib/host/store/store.js'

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

export class History {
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
  readonly header: string
  private rest = ''
  readonly lost = new Set<number>()
  mustWarn = false
  private wasEmptied = false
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

  /**
   * The reasons for a refusal, if no line was destroyed. One is right: when an empty log is copied
   * to app.1.log for the first time, nothing may tell that file from the log of another program.
   */
  get wrongDoubts(): string[] {
    const isRight = (text: string): boolean => this.way === 'copy' && /^app\.\d+\.log .* another program/.test(text)
    return this.wasEmptied ? [] : this.warnings.filter((text) => !text.startsWith('no line has the field') && !isRight(text))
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
    this.wasEmptied = true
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
    const notes = new InputNotes(note, true)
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
    const counting = new CountingRun(this.host(canCrash), screen, {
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
        if (path.startsWith('/names?')) return { coherent: true, next: null, rows: [] }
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
            isOperator: true,
            body: async () => JSON.parse(JSON.stringify(body)) as unknown,
            raw: {} as IncomingMessage,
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
