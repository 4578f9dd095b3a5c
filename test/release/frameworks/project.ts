/**
 * A user's project with the packed package and the frameworks, whose files come from the manual.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import { dirname, join } from 'node:path'
import type { Test } from 'tape'
import { pageOf } from '../../docs/pages.js'
import { host, root } from '../../support/chromium.js'
import { until } from '../../support/deadline.js'
import { linkFolder } from '../../support/link-folder.mjs'
import { install, pack } from '../../support/package.mjs'
import { scratchFolder } from '../../support/scratch.js'

const manual = pageOf('docs/addons/frameworks.md')
const modules = join(root, 'test/release/frameworks/node_modules')
const quiet = {
  NEXT_TELEMETRY_DISABLED: '1',
  NUXT_TELEMETRY_DISABLED: '1',
  NG_CLI_ANALYTICS: 'false',
  DO_NOT_TRACK: '1',
  NO_COLOR: '1',
  CI: '1'
}
let installed: string | undefined

/** The manual's first block of code that contains `text`. */
export function blockWith(text: string): string {
  const block = manual.blocks.find((one) => one.text.includes(text))
  if (block === undefined) throw new Error(`${manual.path} has no code with "${text}"`)
  return block.text
}

export async function freePort(): Promise<number> {
  const server = createServer().listen(0, host)
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}

export class Project {
  readonly folder = realpathSync(scratchFolder())

  /** @param gossipPort replaces the manual's port 8080, which may be in use */
  constructor(private readonly t: Test, readonly gossipPort: number) {
    installed ??= install(process.env['TARBALL'] ?? pack(scratchFolder()), scratchFolder())
    // Turbopack follows no symbolic link out of its project.
    linkFolder(realpathSync(modules), join(this.folder, 'node_modules'))
    linkFolder(installed, join(this.folder, 'node_modules/pull-gossip'))
    this.write({ 'package.json': '{ "private": true, "type": "module" }' })
  }

  write(files: Record<string, string>): void {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.folder, name)), { recursive: true })
      writeFileSync(join(this.folder, name), text.replaceAll(':8080', `:${this.gossipPort}`))
    }
  }

  /** Starts a program of the project. It ends with the test, and so do its children. */
  start(line: string, env: Record<string, string> = {}): Started {
    const [command = '', ...args] = line.split(' ')
    const PATH = [dirname(process.execPath), join(this.folder, 'node_modules/.bin'), process.env['PATH']].join(':')
    const child = spawn(command, args, { cwd: this.folder, detached: true, env: { ...process.env, ...quiet, PATH, ...env } })
    let output = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => output += String(text))
    const ended = once(child, 'close').then(([code]) => code as number | null)
    const isRunning = (): boolean => child.exitCode === null && child.signalCode === null
    const stop = (signal: NodeJS.Signals): Promise<number | null> => {
      if (isRunning()) process.kill(-(child.pid as number), signal)
      return ended
    }
    this.t.teardown(async () => void await stop('SIGKILL'))
    this.t.on('result', ({ ok }: { ok?: boolean }) => {
      if (ok === false && isRunning()) console.log(`${line} wrote:\n${output}`)
    })
    return { output: () => output, isRunning, ended, stop }
  }

  /** Runs a program to its end, and returns its output. Rejects if it fails. */
  async run(line: string): Promise<string> {
    const { ended, output } = this.start(line)
    if (await ended !== 0) throw new Error(`${line} failed:\n${output()}`)
    return output()
  }

  /** Starts a server, and resolves once it answers at `port`. */
  async serve(line: string, port: number, env?: Record<string, string>): Promise<Started> {
    const server = this.start(line, env)
    await until(`${line} answered`, () => {
      if (!server.isRunning()) throw new Error(`${line} ended:\n${server.output()}`)
      return fetch(`http://${host}:${port}/`).then(() => true, () => false)
    })
    return server
  }

  /** Starts a proxy that forwards `/gossip` to the node and all else to `port`. Returns its origin. */
  async proxy(port: number): Promise<string> {
    const server = createServer((asked, response) => {
      const forwarded = request({ host, port, path: asked.url, method: asked.method, headers: asked.headers }, (answer) => {
        answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers))
      })
      asked.pipe(forwarded.on('error', () => response.destroy()))
    })
    server.on('upgrade', ({ url, headers }, socket) => {
      const far = connect(url === '/gossip' ? this.gossipPort : port, host)
      const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`)
      far.write(`GET ${url} HTTP/1.1\r\n${lines.join('')}\r\n`)
      socket.on('error', () => far.destroy()).pipe(far).on('error', () => socket.destroy()).pipe(socket)
    })
    this.t.teardown(() => server.close().closeAllConnections())
    await once(server.listen(0, host), 'listening')
    return `http://${host}:${(server.address() as AddressInfo).port}`
  }
}

type Started = {
  output: () => string
  isRunning: () => boolean
  /** Resolves with the exit code. */
  ended: Promise<number | null>
  stop: (signal: NodeJS.Signals) => Promise<number | null>
}
