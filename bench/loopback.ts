/**
 * TCP on the loopback, for systems that leave the connection to their user.
 */
import { once } from 'node:events'
import net from 'node:net'

/** Listens on a free port and hands over every connection. */
export async function listen(join: (socket: net.Socket) => void, noDelay = true): Promise<number> {
  return portOf(net.createServer({ noDelay }, join))
}

/** A port on which nobody listens now. */
export async function freePort(): Promise<number> {
  return (await freePorts(1))[0] as number
}

/** Below the ports that systems give to outgoing connections. Those could take a port before its server listens. */
let nextPort = 10_000 + process.pid % 10_000

/** Returns `count` ports that are free now, and that this process has not returned before. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = []
  while (ports.length < count) {
    const port = nextPort
    nextPort += 1
    if (await isFree(port)) ports.push(port)
  }
  return ports
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = net.createServer().on('error', () => resolve(false))
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)))
  })
}

/** Lets a server listen on a free port. */
export async function portOf(server: net.Server): Promise<number> {
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return (server.address() as net.AddressInfo).port
}

/** Gives a connection once it is made. */
export async function dial(port: number, noDelay = true): Promise<net.Socket> {
  const socket = net.connect({ port, host: '127.0.0.1', noDelay })
  await once(socket, 'connect')
  return socket
}

/** Calls `take` for each line of text that comes. */
export function eachLine(socket: net.Socket, take: (line: string) => void): void {
  let rest = ''
  socket.setEncoding('utf8')
  socket.on('data', (chunk: string) => {
    const lines = (rest + chunk).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) take(line)
  })
}

/** A binary message with a type from 0 to 255. */
export type Frame = { type: number; body: Uint8Array }

/** The type, and then the length of the body. */
const headBytes = 5

export function sendFrame(socket: net.Socket, type: number, body: Uint8Array): void {
  const head = Buffer.alloc(headBytes)
  head.writeUInt8(type)
  head.writeUInt32BE(body.length, 1)
  socket.cork()
  socket.write(head)
  socket.write(body)
  socket.uncork()
}

/** Calls `take` after each read, with the frames that it completed. */
export function eachFrames(socket: net.Socket, take: (frames: Frame[]) => void): void {
  let rest: Buffer = Buffer.alloc(0)
  socket.on('data', (chunk: Buffer) => {
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk])
    const frames: Frame[] = []
    while (rest.length >= headBytes && rest.length >= headBytes + rest.readUInt32BE(1)) {
      const end = headBytes + rest.readUInt32BE(1)
      frames.push({ type: rest.readUInt8(), body: rest.subarray(headBytes, end) })
      rest = rest.subarray(end)
    }
    take(frames)
  })
}
