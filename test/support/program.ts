/**
 * Runs a program as a child process. Tests wait for its output or its exit, up to a deadline.
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { isAbsolute, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Test } from 'tape'
import { deadlineMs } from './deadline.js'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** How a program ended. */
export type End = { code: number | null; signal: NodeJS.Signals | null }

/** Returns Node's arguments to run a TypeScript file: compiled by `npm test` (test/runner/compiled.mjs), or through tsx. */
export function argsOf(file: string): string[] {
  const { COMPILED: folder } = process.env
  if (folder === undefined) return ['--import', import.meta.resolve('tsx'), join(root, file)]
  return [join(folder, file.replace(/\.ts$/, '.js'))]
}

/** A flag of Node for processes that compute for a second or two. Optimizing their code costs more than it saves. */
export const unoptimized = '--no-opt'

export class Program {
  /** The environment of child processes. */
  static env: NodeJS.ProcessEnv = process.env
  /** The output so far. */
  out = ''
  err = ''
  private readonly child: ChildProcess
  private readonly listeners = new Set<() => void>()
  private over: End | null = null

  constructor(t: Test, file: string, ...args: string[]) {
    const isExample = file.endsWith('.ts')
    // Only the sources of this repository need a compiler.
    const runs = isExample && !isAbsolute(file) ? argsOf(file) : [file]
    // Examples get a stdin to write to. Commands get an empty one.
    this.child = spawn(process.execPath, [...runs, ...args], {
      cwd: root,
      env: Program.env,
      stdio: [isExample ? 'pipe' : 'ignore', 'pipe', 'pipe']
    })
    this.child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      this.out += text
      this.notify()
    })
    this.child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.err += text
    })
    this.child.on('close', (code, signal) => {
      this.over = { code, signal }
      this.notify()
    })
    t.teardown(async () => {
      if (this.over !== null) return
      this.child.kill('SIGKILL')
      // The next test may run a host of the same name: a killed process still takes connections until it is gone.
      await this.end
    })
  }

  /** Resolves when the process exits. The deadline starts at this call. */
  get end(): Promise<End> {
    return this.until('its end', () => this.over ?? undefined)
  }

  /** Resolves with the match once stdout matches the pattern. */
  says(pattern: RegExp): Promise<RegExpExecArray> {
    return this.until(String(pattern), () => pattern.exec(this.out) ?? undefined)
  }

  get pid(): number {
    return this.child.pid ?? 0
  }

  /** Writes to its standard input; null ends that. */
  write(text: string | null): void {
    if (text === null) this.child.stdin?.end()
    else this.child.stdin?.write(text)
  }

  signal(signal: NodeJS.Signals): void {
    this.child.kill(signal)
  }

  private until<T>(what: string, look: () => T | undefined): Promise<T> {
    return new Promise((resolve, reject) => {
      const stop = (why: string): void => {
        this.listeners.delete(listener)
        clearTimeout(timer)
        reject(new Error(`${why} before ${what}; it wrote:\n${this.out}${this.err}`))
      }
      const timer = setTimeout(() => stop('the deadline passed'), deadlineMs)
      const listener = (): void => {
        const found = look()
        if (found === undefined) return this.over === null ? undefined : stop('the program ended')
        this.listeners.delete(listener)
        clearTimeout(timer)
        resolve(found)
      }
      this.listeners.add(listener)
      listener()
    })
  }

  private notify(): void {
    for (const listener of this.listeners) listener()
  }
}

/** Whether a process exists. */
export function lives(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}
