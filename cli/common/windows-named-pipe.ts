/**
 * Replaces a host's Unix socket on Windows, where Node has only named pipes.
 *
 * All users share the names of pipes. Each user can open a pipe for reading, and can take its name
 * once it is free. So the pipe has a random name, and a file at the socket's path holds that name
 * and two passwords. A command sends the first, and the host answers with the second. Only then
 * does HTTP begin. The passwords end with the host, so an impostor learns nothing of use.
 */
import { readFileSync, statSync } from 'node:fs'
import type { RequestOptions } from 'node:http'
import net from 'node:net'
import { crypto } from '../../addons/transports/lazy-builtins.js'
import { isListening } from '../../addons/transports/unix.js'

/** How long each end waits for the other's password. */
const passwordMs = 30_000

/** A larger file does not describe a pipe. */
const fileBytesMax = 256

export type Pipe = { id: string; ofCommand: string; ofHost: string }

/** Whether a socket's path is that of a file which describes a pipe. The path of a pipe is used as it is. */
export function isPipeFile(path: string): boolean {
  return process.platform === 'win32' && !/^[\\/]{2}[.?][\\/]pipe[\\/]/i.test(path)
}

export function createPipe(): Pipe {
  const random = (): string => crypto().randomBytes(16).toString('hex')
  return { id: random(), ofCommand: random(), ofHost: random() }
}

export function addressOf({ id }: Pipe): string {
  return `\\\\.\\pipe\\pull-gossip-${id}`
}

export function textOf({ id, ofCommand, ofHost }: Pipe): string {
  return `pull-gossip pipe ${id} ${ofCommand} ${ofHost}\n`
}

/** Returns the pipe that a file describes; null for a missing file, or any other file. */
export function readPipe(path: string): Pipe | null {
  try {
    const text = statSync(path).size > fileBytesMax ? '' : readFileSync(path, 'latin1')
    const [, id, ofCommand = '', ofHost = ''] = /^pull-gossip pipe (\w{32}) (\w{32}) (\w{32})\n$/.exec(text) ?? []
    return id === undefined ? null : { id, ofCommand, ofHost }
  } catch {
    return null
  }
}

/** Resolves when the other end has sent the password. Otherwise closes the socket, and rejects. */
export function expectPassword(socket: net.Socket, password: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => socket.destroy(failure('ETIMEDOUT', 'the pipe is silent')), passwordMs).unref()
    let received = Buffer.alloc(0)
    const onData = (chunk: Buffer): void => {
      received = Buffer.concat([received, chunk])
      if (received.length < password.length) return
      if (received.length > password.length || !crypto().timingSafeEqual(received, Buffer.from(password))) return refuse()
      clearTimeout(timer)
      socket.off('data', onData).off('close', refuse)
      resolve()
    }
    const refuse = (): void => {
      clearTimeout(timer)
      socket.destroy()
      reject(failure('ECONNREFUSED', 'the pipe is not that of the host'))
    }
    socket.on('data', onData).on('error', reject).on('close', refuse)
  })
}

/** Whether a host listens at a socket's path, on any system. */
export async function hasHost(path: string): Promise<boolean> {
  if (!isPipeFile(path)) return isListening(path)
  try {
    const socket = await dial(path)
    socket.destroy()
    return true
  } catch (error) {
    // A suspended host still has its pipe.
    return (error as NodeJS.ErrnoException).code === 'ETIMEDOUT'
  }
}

/** Returns the options that send an HTTP request to a host's socket, on any system. */
export function throughSocket(socketPath: string): RequestOptions {
  if (!isPipeFile(socketPath)) return { socketPath }
  return {
    createConnection(_, done) {
      dial(socketPath).then((socket) => done(null, socket), done as (error: Error) => void)
      return undefined
    }
  }
}

async function dial(path: string): Promise<net.Socket> {
  const pipe = readPipe(path)
  if (pipe === null) throw failure('ENOENT', `${path} names no pipe`)
  const socket = net.connect({ path: addressOf(pipe) })
  socket.write(pipe.ofCommand)
  await expectPassword(socket, pipe.ofHost)
  return socket
}

/** Creates an error with the code that a Unix socket would give. */
function failure(code: string, what: string): Error {
  return Object.assign(new Error(`${code}: ${what}`), { code })
}
