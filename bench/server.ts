/**
 * A server in a process of its own, as its users start it: ours from the built program, those of rivals where the machine has them.
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import net from 'node:net'
import { fileURLToPath } from 'node:url'
import { programAt } from './broker.js'
import { freePort } from './loopback.js'

export const program = fileURLToPath(new URL('../dist/cli/pull-gossip.js', import.meta.url))

type Command = {
  /** A program of the machine's; node if there is none. */
  program?: string
  args: (port: number) => string[]
  /** What a client says to get an answer; some servers speak first. */
  say: string
  env?: NodeJS.ProcessEnv
}

const ours: Command = { args: (port) => [program, 'host', '--host', 'bench', '--listen', `tcp://127.0.0.1:${port}`], say: '' }

const commands = {
  ours,
  'ours without its code cache': { ...ours, env: { NODE_DISABLE_COMPILE_CACHE: '1' } },
  'NATS': { program: 'nats-server', args: (port) => ['--addr', '127.0.0.1', '--port', String(port)], say: '' },
  'Redis': {
    program: 'redis-server',
    args: (port) => ['--bind', '127.0.0.1', '--port', String(port), '--save', ''],
    say: 'PING\r\n'
  }
} satisfies Record<string, Command>

export type ServerName = keyof typeof commands

/** Those of the servers that this machine has. */
export function servers(): ServerName[] {
  return (Object.keys(commands) as ServerName[]).filter((name) => {
    const { program: needed }: Command = commands[name]
    return needed === undefined || programAt(needed) !== null
  })
}

/** A server does not notice that the bench has ended. */
const running = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL')
})

export class Server {
  private constructor(
    readonly port: number,
    private readonly child: ChildProcess,
    /** From its start to its first answer. */
    readonly startMs: number
  ) {}

  /** Starts one, and waits until it answers. */
  static async start(name: ServerName, more: string[] = []): Promise<Server> {
    const { program: needed, args, say, env }: Command = commands[name]
    const port = await freePort()
    const startedAt = performance.now()
    const file = needed === undefined ? process.execPath : programAt(needed) ?? needed
    const child = spawn(file, [...args(port), ...more], { stdio: 'ignore', env: { ...process.env, ...env } })
    running.add(child.once('exit', () => running.delete(child)))
    while (!await answers(port, say)) {
      if (child.exitCode !== null) throw new Error(`${name} ended with exit code ${child.exitCode}`)
      await new Promise((resolve) => setTimeout(resolve, 2))
    }
    return new Server(port, child, performance.now() - startedAt)
  }

  /** CPU since it was started, in steps of 10 ms; only Linux tells that of another process. */
  cpuMs(): number {
    const fields = readFileSync(`/proc/${this.child.pid}/stat`, 'utf8').replace(/^.*\) /, '').split(' ')
    return (Number(fields[11]) + Number(fields[12])) * 10
  }

  async end(): Promise<void> {
    if (!running.has(this.child)) return
    this.child.kill('SIGKILL')
    await once(this.child, 'exit')
  }
}

function answers(port: number, say: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = net.connect(port, '127.0.0.1', () => socket.write(say))
    socket.on('data', () => {
      socket.destroy()
      resolve(true)
    }).on('error', () => resolve(false)).on('close', () => resolve(false))
  })
}
