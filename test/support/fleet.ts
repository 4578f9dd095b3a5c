/**
 * Replicas of one service for tests: hosts of the built program that can be stopped, killed and started again.
 */
import { readFileSync } from 'node:fs'
import type { Test } from 'tape'
import { HostClient } from '../../cli/common/host-client.js'
import { freePort } from './loopback.js'
import { lacks, Process, until } from './processes.js'

/** A user without an entry in the system's list. */
export const uid = 54_321

/**
 * What makes a command the first process of a PID namespace, as that user, on a read-only disk. The next word is the one folder that can be written to.
 * `first` is run in it by a shell before.
 */
export function containerOf(first = 'true'): readonly string[] {
  // A change of user would cancel `--kill-child`, and the command would outlive its test.
  const asUser = `setpriv --reuid ${uid} --regid ${uid} --clear-groups --pdeathsig keep`
  const script = `${first} && mount --bind "$0" "$0" && mount -o remount,bind,ro / && exec ${asUser} "$@"`
  return ['unshare', '-mpf', '--mount-proc', '--kill-child', 'sh', '-c', script]
}

const container = containerOf()

/** Why no container can be made here; null if one can. */
export const noContainer = lacks([...container, '/proc', 'true'])

/** One replica, in one process after the other. */
export class Replica {
  private process: Process | null = null
  private client: HostClient | null = null

  constructor(
    private readonly t: Test,
    readonly name: string,
    private readonly command: readonly string[],
    private readonly env: NodeJS.ProcessEnv
  ) {}

  /** Resolves once it takes reads and writes. */
  async start(): Promise<void> {
    const started = new Process(this.t, this.command, this.env)
    this.process = started
    const { PULL_GOSSIP_SOCKET: socket, PULL_GOSSIP_HTTP: port = '' } = this.env
    this.client = await HostClient.find(socket === undefined ? { url: `http://127.0.0.1:${port}` } : { socket })
    await until(`${this.name} is ready`, async () => {
      if (started.result !== null) throw new Error(`${this.name} ended: ${started.text}`)
      return this.client?.get('/stats').catch(() => null) ?? null
    })
  }

  /** Its process, not the one that made its container. */
  get pid(): number {
    const { pid = 0 } = this.process ?? {}
    return this.command.includes('unshare') ? Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')) : pid
  }

  /** Ends it, and gives its exit code. */
  async end(signal: 'SIGTERM' | 'SIGKILL'): Promise<number | null> {
    const { process: running } = this
    if (running === null) return null
    process.kill(this.pid, signal)
    const { code } = await running.end()
    this.process = null
    return code
  }

  /** Resolves once the host has said that it counted. */
  async add(count: number): Promise<void> {
    await this.client?.post('/counters/calls', { increment: count })
  }

  /** Resolves once it has heard from everyone it expects. */
  async coherent(): Promise<void> {
    await until(`${this.name} is coherent`, async () => this.client?.get('/health').catch(() => null) ?? null)
  }

  async count(): Promise<number> {
    return ((await this.client?.get('/counters/calls')) as { value: number }).value
  }
}

/** Ports that were free a moment ago. */
export function freePorts(count: number): Promise<number[]> {
  return Promise.all(Array.from({ length: count }, freePort))
}
