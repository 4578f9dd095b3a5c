/**
 * yjs: one Y.Map of the totals of each host and name; its own updates, 200 adds to a transaction.
 */
import { drained } from '../sockets.js'
import type { Make, System } from '../system.js'
import { Tally, Values } from '../tally.js'
import { YjsPeer } from '../yjs-peer.js'

const transaction = 200

class Yjs extends Tally implements System {
  private readonly peer = new YjsPeer(() => this.welcome())
  private readonly totals = this.peer.doc.getMap<number>('totals')
  private readonly own = new Values()
  private readonly theirs = new Values()
  private held: [name: string, n: number][] = []

  constructor() {
    super()
    this.totals.observe((event, { local }) => {
      if (local) return
      for (const name of event.keysChanged) if (name !== null) this.take(name, this.theirs.rise(name, this.totals.get(name) ?? 0))
    })
  }

  listen(): Promise<number> {
    return this.peer.listen()
  }

  connect(port: number): Promise<void> {
    return this.peer.connect(port)
  }

  add(name: string, n: number): void {
    this.held.push([name, n])
    if (this.held.length >= transaction) this.flush()
  }

  flush(): void {
    this.peer.doc.transact(() => {
      for (const [name, n] of this.held) this.totals.set(name, this.own.add(name, n))
    })
    this.held = []
  }

  drained(): Promise<unknown> | null {
    return drained()
  }
}

export const make: Make = () => Promise.resolve(new Yjs())
