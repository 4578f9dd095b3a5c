/**
 * Loro: one map of totals by name, with 200 adds in a commit.
 *
 * Hosts sync as Loro's docs show it. They exchange version vectors once, and then send what
 * `subscribeLocalUpdates` gives. All updates of one read are imported together (`importBatch`).
 */
import type net from 'node:net'
import { LoroDoc, VersionVector } from 'loro-crdt'
import { dial, eachFrames, listen, sendFrame } from '../loopback.js'
import { drained } from '../sockets.js'
import type { Make, System } from '../system.js'
import { Tally, Values } from '../tally.js'

const commitSize = 200

/** The types of frames: the sender's version, or changes. */
const [vector, update] = [0, 1]

class Loro extends Tally implements System {
  private readonly doc = new LoroDoc()
  private readonly totals = this.doc.getMap('totals')
  private readonly own = new Values()
  private readonly theirs = new Values()
  private readonly sockets = new Set<net.Socket>()
  private uncommitted = 0
  /** Loro cancels a subscription when its function is garbage-collected. */
  readonly unsubscribe = this.doc.subscribeLocalUpdates((bytes) => {
    for (const socket of this.sockets) sendFrame(socket, update, bytes)
  })

  listen(): Promise<number> {
    return listen((socket) => {
      void this.join(socket)
    })
  }

  /** Only the reader subscribes, so that the writer need not build events. */
  async connect(port: number): Promise<void> {
    if (this.sockets.size === 0) {
      this.totals.subscribe(({ events }) => {
        for (const { diff } of events) {
          for (const [name, total] of Object.entries(diff.updated)) this.take(name, this.theirs.rise(name, total))
        }
      })
    }
    await this.join(await dial(port))
  }

  add(name: string, n: number): void {
    this.totals.set(name, this.own.add(name, n))
    this.uncommitted += 1
    if (this.uncommitted === commitSize) this.flush()
  }

  flush(): void {
    this.uncommitted = 0
    this.doc.commit()
  }

  drained(): Promise<unknown> | null {
    return drained()
  }

  /** Resolves once the other host has sent what this one lacked. */
  private join(socket: net.Socket): Promise<void> {
    this.sockets.add(socket)
    this.welcome()
    socket.on('error', () => {})
    socket.on('close', () => this.sockets.delete(socket))
    sendFrame(socket, vector, this.doc.oplogVersion().encode())
    return new Promise((resolve) => {
      eachFrames(socket, (frames) => {
        for (const { body } of frames.filter(({ type }) => type === vector)) {
          sendFrame(socket, update, this.doc.export({ mode: 'update', from: VersionVector.decode(body) }))
        }
        const updates = frames.filter(({ type }) => type === update).map(({ body }) => body)
        if (updates.length === 0) return
        this.doc.importBatch(updates)
        resolve()
      })
    })
  }
}

export const make: Make = () => Promise.resolve(new Loro())
