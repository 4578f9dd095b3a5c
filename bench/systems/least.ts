/**
 * The least that a store does over JSON which keeps its names in Maps: so do both ends, frames carry columns, and the receiver says how many it holds.
 *
 * It judges, orders, ends, keeps and forwards nothing, and loses what a cut connection had under way. It shows what holding names costs beside delivering
 * them, and is no limit: a table that is made for it takes less than a Map.
 */
import type net from 'node:net'
import { dial, eachLine, listen } from '../loopback.js'
import { drained } from '../sockets.js'
import { nowNs, type Make, type System } from '../system.js'

type Frame = { n: string[]; c: number[] } | { held: number }

/** Names in one frame: some 64 KiB of them. */
const batch = 2_600

class Least implements System {
  onNews: ((name: string) => void) | null = null
  private readonly values = new Map<string, number>()
  private changed: string[] = []
  private socket: net.Socket | null = null
  private count = 0
  private sum = 0
  private heldThere = 0
  private waiting: { isSo: () => boolean; tell: (ns: number) => void }[] = []
  private meet: () => void = () => {}
  private readonly met = new Promise<void>((resolve) => {
    this.meet = resolve
  })

  listen(): Promise<number> {
    return listen((socket) => this.join(socket))
  }

  async connect(port: number): Promise<void> {
    this.join(await dial(port))
  }

  joined(): Promise<void> {
    return this.met
  }

  add(name: string, n: number): void {
    this.values.set(name, (this.values.get(name) ?? 0) + n)
    this.changed.push(name)
    if (this.changed.length >= batch) this.flush()
  }

  flush(): void {
    if (this.changed.length > 0) this.say({ n: this.changed, c: this.changed.map((name) => this.values.get(name) ?? 0) })
    this.changed = []
  }

  drained(): Promise<unknown> | null {
    return drained()
  }

  reach(sum: number): Promise<number> {
    return this.when(() => this.sum === sum)
  }

  settled(): Promise<unknown> {
    return this.when(() => this.heldThere === this.values.size)
  }

  received(): number {
    return this.count
  }

  private when(isSo: () => boolean): Promise<number> {
    if (isSo()) return Promise.resolve(nowNs())
    return new Promise((tell) => this.waiting.push({ isSo, tell }))
  }

  private take(frame: Frame): void {
    if ('held' in frame) this.heldThere = frame.held
    else {
      for (const [i, name] of frame.n.entries()) {
        const value = frame.c[i] ?? 0
        this.sum += value - (this.values.get(name) ?? 0)
        this.values.set(name, value)
      }
      this.count += frame.n.length
      this.say({ held: this.values.size })
    }
    this.waiting = this.waiting.filter(({ isSo, tell }) => !isSo() || void tell(nowNs()))
  }

  private say(frame: Frame): void {
    this.socket?.write(`${JSON.stringify(frame)}\n`)
  }

  private join(socket: net.Socket): void {
    this.socket = socket
    this.meet()
    eachLine(socket, (line) => this.take(JSON.parse(line) as Frame))
    socket.on('error', () => {})
  }
}

export const make: Make = () => Promise.resolve(new Least())
