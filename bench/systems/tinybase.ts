/**
 * TinyBase: a MergeableStore with one value for each name's total, and 200 adds in a transaction.
 *
 * TinyBase's own synchronizer runs over JSON lines (`createCustomSynchronizer`). That spares it the
 * server which its WebSocket synchronizer needs between two stores.
 */
import type net from 'node:net'
import { createMergeableStore } from 'tinybase'
import { createCustomSynchronizer, type Receive } from 'tinybase/synchronizers'
import { dial, eachLine, listen } from '../loopback.js'
import { drained } from '../sockets.js'
import type { Make, System } from '../system.js'
import { Tally, Values } from '../tally.js'

const transactionSize = 200
const requestTimeoutSeconds = 10

class TinyBase extends Tally implements System {
  private readonly store = createMergeableStore()
  private readonly own = new Values()
  private readonly theirs = new Values()
  private held: [name: string, n: number][] = []

  listen(): Promise<number> {
    return listen((socket) => {
      void this.join(socket)
    })
  }

  /** Only the reader listens, so that the writer need not call listeners. */
  async connect(port: number): Promise<void> {
    this.store.addValueListener(null, (_, name, total) => this.take(name, this.theirs.rise(name, total)))
    await this.join(await dial(port))
  }

  add(name: string, n: number): void {
    this.held.push([name, n])
    if (this.held.length === transactionSize) this.flush()
  }

  flush(): void {
    this.store.transaction(() => {
      for (const [name, n] of this.held) this.store.setValue(name, this.own.add(name, n))
    })
    this.held = []
  }

  drained(): Promise<unknown> | null {
    return drained()
  }

  private async join(socket: net.Socket): Promise<void> {
    socket.on('error', () => {})
    const listenTo = (receive: Receive): void => eachLine(socket, (line) => {
      receive('other', ...JSON.parse(line) as [requestId: string | null, message: number, body: unknown])
    })
    const send = (_: string | null, ...message: unknown[]): void => {
      socket.write(`${JSON.stringify(message)}\n`)
    }
    await createCustomSynchronizer(this.store, send, listenTo, () => socket.destroy(), requestTimeoutSeconds).startSync()
    this.welcome()
  }
}

export const make: Make = () => Promise.resolve(new TinyBase())
