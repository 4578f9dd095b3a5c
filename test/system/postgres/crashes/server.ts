/**
 * Starts, kills and freezes the process of a server.
 */
import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildSync } from 'esbuild'
import { scratchFolder } from '../../../support/scratch.js'
import type { ServerSettings } from './server-main.js'

/** Returns a file with the server and all packages but the `missing` ones. A bundle starts fastest. */
export function buildServer(...missing: string[]): string {
  const outfile = join(scratchFolder(), 'server.cjs')
  const entryPoints = [fileURLToPath(new URL('server-main.ts', import.meta.url))]
  buildSync({ entryPoints, outfile, bundle: true, platform: 'node', target: 'node26.10', external: missing, logLevel: 'error' })
  return outfile
}

export class ServerProcess {
  readonly address: string
  /** Whether a process has ended by itself. */
  hasCrashed = false
  #child: ChildProcess | null = null

  constructor(private readonly file: string, private readonly settings: ServerSettings) {
    this.address = `ws://127.0.0.1:${settings.port}`
  }

  /** Kills a running process first. Resolves with the error of the start, or null. */
  async start(): Promise<string | null> {
    await this.kill()
    const child = this.#child = fork(this.file, [JSON.stringify(this.settings)], { execArgv: [] })
    child.on('exit', (code) => void (this.hasCrashed ||= code !== null))
    return (await once(child, 'message'))[0] as string | null
  }

  async kill(): Promise<void> {
    if (this.#child?.kill('SIGKILL') === true) await once(this.#child, 'exit')
  }

  async freezeDuring(work: () => Promise<unknown>): Promise<void> {
    this.#child?.kill('SIGSTOP')
    await work().finally(() => this.#child?.kill('SIGCONT'))
  }
}
