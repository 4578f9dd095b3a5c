/**
 * Socket.IO: the server emits each message to its client, over a WebSocket from the start.
 */
import { createServer } from 'node:http'
import { Server } from 'socket.io'
import { io } from 'socket.io-client'
import { portOf } from '../loopback.js'
import { Messages, type Message } from '../message.js'
import { drained } from '../sockets.js'
import type { Make, System } from '../system.js'
import { Tally } from '../tally.js'

class SocketIo extends Tally implements System {
  private readonly messages: Messages
  private server: Server | null = null

  constructor(host: string) {
    super()
    this.messages = new Messages(host)
  }

  listen(): Promise<number> {
    const http = createServer()
    this.server = new Server(http)
    this.server.on('connection', () => this.welcome())
    return portOf(http)
  }

  connect(port: number): Promise<void> {
    const socket = io(`ws://127.0.0.1:${port}`, { transports: ['websocket'] })
    socket.on('change', ({ name, plus }: Message) => this.take(name, plus))
    return new Promise((resolve) => {
      socket.once('connect', resolve)
    })
  }

  add(name: string, n: number): void {
    this.server?.emit('change', this.messages.next(name, n))
  }

  drained(): Promise<unknown> | null {
    return drained()
  }
}

export const make: Make = (host) => Promise.resolve(new SocketIo(host))
