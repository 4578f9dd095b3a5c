/**
 * Runs a fleet's example with the installed package: servers as processes, behind real HAProxy on the
 * shipped configuration. Only the ports and the list of servers are changed.
 */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { cpSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { get, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Test } from 'tape'
import { until } from '../../support/deadline.js'
import { lack } from '../../support/lack.js'
import { freePort } from '../../support/loopback.js'
import { scratchFolder } from '../../support/scratch.js'

// Imported by URL, because compiled tests run from another folder.
const { install, pack } = await import(
  new URL('../../support/package.mjs', import.meta.url).href
) as typeof import('../../support/package.mjs')

export const root = fileURLToPath(new URL('../../..', import.meta.url))

export const skip = lack(spawnSync('haproxy', ['-v']).status === 0 ? null : 'there is no haproxy')

export const servers = ['a', 'b', 'c'] as const
export type Server = (typeof servers)[number]

export const key = 'the-key-of-this-test'

type Answer = { status: number | undefined; text: string }

let project: string | undefined

/** Installs the package once. Folders inside the result can import it. */
function projectFolder(): string {
  if (project !== undefined) return project
  const folder = project = scratchFolder()
  install(process.env['TARBALL'] ?? pack(folder), folder)
  symlinkSync(join(root, 'node_modules/pg'), join(folder, 'node_modules/pg'), 'junction')
  return folder
}

export class Fleet {
  /** What the servers have written to stderr. */
  complaints = ''
  readonly folder = mkdtempSync(join(projectFolder(), 'fleet-'))
  readonly #processes = new Map<string, ChildProcess>()

  private constructor(
    private readonly example: string,
    private readonly env: NodeJS.ProcessEnv,
    readonly ports: Record<Server | 'proxy', number>
  ) {
    cpSync(example, this.folder, { recursive: true, filter: (path) => !['node_modules', 'data'].includes(basename(path)) })
  }

  /** Starts the proxy, with these servers in its list. No server runs yet. */
  static async create(t: Test, example: string, env: NodeJS.ProcessEnv, listed: readonly Server[] = servers): Promise<Fleet> {
    const ports = { proxy: await freePort(), a: await freePort(), b: await freePort(), c: await freePort() }
    const fleet = new Fleet(example, env, ports)
    t.teardown(async () => {
      for (const name of fleet.#processes.keys()) await fleet.stop(name, name === 'proxy' ? 'SIGTERM' : 'SIGKILL')
    })
    fleet.#configure(listed)
    await fleet.restartProxy()
    return fleet
  }

  /** The proxy's address for users. */
  get front(): string {
    return `ws://127.0.0.1:${this.ports.proxy}`
  }

  /** A new proxy takes all its servers for healthy, without waiting for a check. */
  async restartProxy(): Promise<void> {
    if (this.#processes.has('proxy')) await this.stop('proxy', 'SIGTERM')
    this.#processes.set('proxy', spawn('haproxy', ['-W', '-f', 'haproxy.cfg'], { cwd: this.folder, stdio: 'ignore' }))
    await until('the proxy listens', () => this.get('proxy', '/'))
  }

  async start(name: Server): Promise<void> {
    const child = this.#node('server.js', String(this.ports[name]))
    this.#processes.set(name, child)
    child.stderr.on('data', (text: Buffer) => void (this.complaints += `${name}: ${String(text)}`))
    await Promise.race([once(child.stdout, 'data'), once(child, 'close')])
    if (child.exitCode !== null) throw new Error(this.complaints)
  }

  async stop(name: string, signal: NodeJS.Signals): Promise<number | null> {
    const child = this.#processes.get(name) as ChildProcess
    if (child.kill(signal)) await once(child, 'exit')
    return child.exitCode
  }

  /** Runs a script of the example, and resolves with its output. */
  async run(...args: string[]): Promise<string> {
    const child = this.#node(...args)
    return (await Promise.all([child.stdout.toArray(), child.stderr.toArray()])).flat().join('').trim()
  }

  signal(name: Server | 'proxy', signal: NodeJS.Signals): void {
    this.#processes.get(name)?.kill(signal)
  }

  /** Changes the code of the servers that start from now on. */
  edit(from: string, to: string): void {
    const script = join(this.folder, 'server.js')
    const code = readFileSync(script, 'utf8')
    if (!code.includes(from)) throw new Error(`server.js has no ${from}`)
    writeFileSync(script, code.replace(from, to))
  }

  /** Resolves with null if nothing listens. */
  async get(at: Server | 'proxy', path: string, headers: OutgoingHttpHeaders = {}): Promise<Answer | null> {
    const request = get(`http://127.0.0.1:${this.ports[at]}${path}`, { headers }).on('error', () => {})
    const [response] = await once(request, 'response').catch(() => []) as [IncomingMessage?]
    return response === undefined ? null : { status: response.statusCode, text: (await response.toArray()).join('') }
  }

  #node(...args: string[]) {
    return spawn(process.execPath, args, { cwd: this.folder, env: { ...process.env, FLEET_KEY: key, ...this.env } })
  }

  #configure(listed: readonly Server[]): void {
    const text = readFileSync(join(this.example, 'haproxy.cfg'), 'utf8')
      .replace(/(?:# )?(server .*):808([123])/g, (_, line: string, digit: string) => {
        const name = servers[Number(digit) - 1] as Server
        return `${listed.includes(name) ? '' : '# '}${line}:${this.ports[name]}`
      })
      .replace(':8080', `:${this.ports.proxy}`)
    writeFileSync(join(this.folder, 'haproxy.cfg'), text)
  }
}

/** The query with which a team's users dial. */
export function queryOf(team: string): string {
  return `team=${team}&token=${createHmac('sha256', key).update(`team ${team}`).digest('hex')}`
}
