/**
 * Runs the demo's network: five host processes that form a mesh from one address.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { exceeds } from '../../lib/base/utf8.js'
import { messageOf } from '../common/exit-codes.js'
import { pathBytesMax } from '../host/unix-socket.js'
import { ChildHost, type ChildCallbacks } from './child.js'

export const names = ['α', 'β', 'γ', 'δ', 'ε'] as const
export type Name = (typeof names)[number]

/** The other hosts start with only this host's address. */
export const seed: Name = 'γ'

/** The links that the mesh makes: one for each pair of hosts. */
export const links: readonly (readonly [Name, Name])[] = [
  ['α', 'β'],
  ['β', 'γ'],
  ['γ', 'δ'],
  ['δ', 'ε'],
  ['ε', 'α'],
  ['β', 'ε'],
  ['α', 'γ'],
  ['α', 'δ'],
  ['β', 'δ'],
  ['γ', 'ε']
]

type NetworkOptions = ChildCallbacks & {
  /** Words per second that each host counts. */
  pace: number
}

export class DemoNetwork {
  private readonly children = new Map<Name, ChildHost>()
  private readonly ports = new Map<Name, number>()
  private readonly cutLinks = new Set<string>()
  private readonly folder = makeSocketFolder()
  private isEnded = false

  constructor(private readonly options: NetworkOptions) {}

  /** Undefined while the host is down. */
  child(name: Name): ChildHost | undefined {
    return this.children.get(name)
  }

  get running(): ChildHost[] {
    return names.flatMap((name) => this.children.get(name) ?? [])
  }

  /** The path of a host's Unix socket. */
  socket(name: Name): string {
    return join(this.folder, `${names.indexOf(name)}.sock`)
  }

  /** Starts all hosts, and connects them. */
  async open(): Promise<void> {
    await Promise.all(names.map((name) => this.start(name)))
    for (const name of names) this.connect(name)
  }

  /** Starts a host with an empty store. A restarted host listens on its previous port. */
  async start(name: Name): Promise<ChildHost> {
    if (this.isEnded) throw new Error('the demo has ended; no host can be started.')
    const { pace, onNote, onLoss } = this.options
    const expect = names.filter((other) => other !== name)
    const options = { name, hosts: names, expect, pace, port: this.ports.get(name) ?? 0, socket: this.socket(name) }
    const lost = (error: Error): void => {
      this.children.delete(name)
      onLoss(error)
    }
    const child = new ChildHost(options, { onNote, onLoss: lost })
    // Registers the process before waiting for it, so that `end` can always kill it.
    this.children.set(name, child)
    const { port } = await child.next('listening')
    this.ports.set(name, port)
    onNote(`${name} is process ${child.pid} and listens on port ${port}`)
    return child
  }

  /** Tells a new process which links are cut, and the address of `seed`. */
  connect(name: Name): void {
    for (const [a, b] of links) if (this.isCut(a, b)) this.cut(a, b)
    if (name !== seed) this.send('dial', name, seed)
  }

  isCut(a: Name, b: Name): boolean {
    return this.cutLinks.has(a + b)
  }

  cut(a: Name, b: Name): void {
    this.cutLinks.add(a + b)
    this.send('cut', a, b)
    this.send('cut', b, a)
  }

  heal(a: Name, b: Name): void {
    this.cutLinks.delete(a + b)
    this.send('heal', a, b)
    this.send('heal', b, a)
  }

  async kill(name: Name): Promise<void> {
    const child = this.children.get(name)
    this.children.delete(name)
    await child?.kill()
  }

  /**
   * Resolves when all hosts have the same changes. No host may write meanwhile.
   *
   * Each round moves all changes one link further.
   */
  async settle(): Promise<void> {
    for (let round = 1; round < names.length; round += 1) {
      await Promise.all(this.running.map((child) => child.ask({ type: 'settle' }, 'settled')))
    }
  }

  /** Shuts all hosts down gracefully. */
  async close(): Promise<void> {
    const { running } = this
    this.children.clear()
    await Promise.all(running.map((child) => child.close()))
  }

  /** Kills the remaining hosts, and deletes the folder of their sockets. */
  async end(): Promise<void> {
    this.isEnded = true
    await Promise.all(this.running.map((child) => child.kill()))
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 })
  }

  private send(type: 'dial' | 'cut' | 'heal', from: Name, to: Name): void {
    this.children.get(from)?.send({ type, port: this.ports.get(to) ?? 0 })
  }
}

/** Creates a folder for the sockets in the first parent that is writable and has a short path. */
export function makeSocketFolder(parents: readonly string[] = [tmpdir(), '/tmp']): string {
  const problems = new Set<string>()
  for (const parent of parents) {
    const path = join(parent, 'pull-gossip-demo-')
    if (exceeds(`${path}XXXXXX/0.sock`, pathBytesMax)) problems.add(`${parent}: its path is too long`)
    else {
      try {
        return mkdtempSync(path)
      } catch (error) {
        problems.add(messageOf(error))
      }
    }
  }
  throw new Error(
    `the hosts have no folder for their sockets (${[...problems].join('; ')}); ` +
      'set TMPDIR to a folder that is writable and has a short path.'
  )
}
