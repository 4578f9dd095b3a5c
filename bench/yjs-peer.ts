/**
 * A Yjs document that syncs over TCP. It passes each update on to its other peers, behind its length.
 */
import type net from 'node:net'
import * as Y from 'yjs'
import { dial, eachFrames, listen, sendFrame } from './loopback.js'

/** What is sent: where one is, or what the other lacks. */
const [vector, update] = [0, 1]

export class YjsPeer {
  readonly doc = new Y.Doc()
  private readonly sockets = new Set<net.Socket>()

  constructor(private readonly onJoin = (): void => {}) {
    this.doc.on('update', (bytes: Uint8Array, from: unknown) => {
      for (const socket of this.sockets) if (socket !== from) sendFrame(socket, update, bytes)
    })
  }

  listen(): Promise<number> {
    return listen((socket) => {
      void this.join(socket)
    })
  }

  async connect(port: number): Promise<void> {
    await this.join(await dial(port))
  }

  /** Both say where they are and answer with what the other lacks; resolves once that came. */
  private join(socket: net.Socket): Promise<void> {
    this.sockets.add(socket)
    this.onJoin()
    socket.on('error', () => {})
    socket.on('close', () => this.sockets.delete(socket))
    sendFrame(socket, vector, Y.encodeStateVector(this.doc))
    return new Promise((resolve) => {
      eachFrames(socket, (frames) => {
        for (const { type, body } of frames) {
          if (type === vector) sendFrame(socket, update, Y.encodeStateAsUpdate(this.doc, body))
          else {
            Y.applyUpdate(this.doc, body, socket)
            resolve()
          }
        }
      })
    })
  }
}
