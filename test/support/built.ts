/**
 * Builds the program once for all test files, and runs its hosts and commands.
 */
import { spawn } from 'node:child_process'
import { cpSync, existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { isDeepStrictEqual } from 'node:util'
import type { Test } from 'tape'
import { HostClient } from '../../cli/common/host-client.js'
import { deadlineMs } from './deadline.js'
import { Program } from './program.js'
import { scratchFolder } from './scratch.js'

const cache = fileURLToPath(new URL('../../node_modules/.cache', import.meta.url))

/** How a command ended, and what it wrote. */
export type Ran = { code: number | null; signal: NodeJS.Signals | null; out: string; err: string }

/** A private folder for sockets. Its path is short, as socket paths must be. */
const runtime = scratchFolder()

// test/run.mjs has the program write its code caches once, for all test files.
const { CODE_CACHES: codeCaches = '' } = process.env
if (existsSync(codeCaches)) {
  mkdirSync(join(runtime, 'pull-gossip-code'), { mode: 0o700 })
  cpSync(codeCaches, join(runtime, 'pull-gossip-code'), { recursive: true })
}

/** The program's file. */
export const program = process.env.PROGRAM ?? await built()

async function built(): Promise<string> {
  // Imported by URL, because compiled tests run from another folder.
  const { buildProgram } = await import(
    new URL('../../scripts/program.mjs', import.meta.url).href
  ) as typeof import('../../scripts/program.mjs')
  mkdirSync(cache, { recursive: true })
  return buildProgram(scratchFolder(cache))
}

/** The environment of the programs, without the user's own PULL_GOSSIP_ variables. */
export const env: NodeJS.ProcessEnv = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('PULL_GOSSIP_'))),
  XDG_RUNTIME_DIR: runtime
}

/** Runs a command to its end. */
export function run(
  args: readonly string[],
  { input = '', more = {} }: { input?: string | Buffer; more?: NodeJS.ProcessEnv } = {}
): Promise<Ran> {
  const child = spawn(process.execPath, [program, ...args], { env: { ...env, ...more }, stdio: 'pipe' })
  const ran: Ran = { code: null, signal: null, out: '', err: '' }
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    ran.out += text
  })
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    ran.err += text
  })
  child.stdin.on('error', () => {})
  child.stdin.end(input)
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      child.kill('SIGKILL')
      reject(new Error(`the deadline passed before ${args.join(' ')} ended; it wrote:\n${ran.out}${ran.err}`))
    }, deadlineMs)
    child.on('close', (code, signal) => {
      clearTimeout(timer)
      resolve({ ...ran, code, signal })
    })
  })
}

Program.env = env

/** Runs a host until the test ends. Resolves once its socket exists. */
export async function hosted(t: Test, name: string, ...flags: string[]): Promise<Program> {
  const host = new Program(t, program, 'host', '--host', name, ...flags)
  await host.says(/its socket is /)
  return host
}

/** Runs a host that listens, and returns its address. */
export async function listening(t: Test, name: string, ...flags: string[]): Promise<{ host: Program; uri: string }> {
  const host = await hosted(t, name, '--listen', 'tcp://127.0.0.1:0', ...flags)
  const [, uri = ''] = await host.says(/ listens at (tcp:\S+)/)
  return { host, uri }
}

/** Returns the output of a command, and asserts exit code 0. */
export async function says(t: Test, args: string[], input = ''): Promise<string> {
  const { code, out, err } = await run(args, { input })
  t.equal(code, 0, `${args.join(' ')}: ${err}`)
  return out.trimEnd()
}

/** Waits until a host has a value. Polls its socket, which is faster than running commands. */
export async function holds(t: Test, host: string, path: string, value: unknown): Promise<void> {
  const client = await HostClient.find({ socket: join(runtime, 'pull-gossip', `${host}.sock`) })
  let last: unknown
  for (const endAt = Date.now() + deadlineMs; Date.now() < endAt;) {
    // A restarting host does not answer yet.
    last = (await client.get(path).catch(() => ({ value: null })) as { value: unknown }).value
    if (typeof value === 'function' ? (value as (last: unknown) => boolean)(last) : isDeepStrictEqual(last, value))
      return t.pass(`${host} comes to hold ${path}`)
    await wait(50)
  }
  t.fail(`${host} never held ${path}, but ${JSON.stringify(last)}`)
}
