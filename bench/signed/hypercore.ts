/**
 * hypercore over TCP. It signs each append, so a batch needs only one signature.
 */
import { createRequire } from 'node:module'
import { connect, createServer, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { portOf } from '../loopback.js'
import { changesOf, Received, type Network } from './member.js'

type Core = {
  key: Buffer
  ready(): Promise<void>
  append(blocks: Buffer | Buffer[]): Promise<unknown>
  download(range: { start: number; end: number }): unknown
  replicate(isInitiator: boolean): Duplex
  on(event: 'download', listener: () => void): unknown
}

const Hypercore = createRequire(import.meta.url)('hypercore') as new(folder: string, key?: Buffer) => Core

export const networkOf = (isBatched: boolean): Network => () => {
  let key: Buffer | undefined
  return async (folder) => {
    const core = new Hypercore(folder, key)
    await core.ready()
    if (key !== undefined) core.download({ start: 0, end: -1 })
    key = core.key
    const received = new Received()
    core.on('download', received.add)
    const join = (socket: Socket, isInitiator: boolean): unknown =>
      socket.setNoDelay().pipe(core.replicate(isInitiator)).pipe(socket)
    return {
      received,
      async write(from, count) {
        const blocks = changesOf(from, count).map((change) => Buffer.from(JSON.stringify(change)))
        for (const next of isBatched ? [blocks] : blocks) await core.append(next)
      },
      listen: async () => String(await portOf(createServer((socket) => join(socket, false)))),
      connect: (port) => Promise.resolve(join(connect(Number(port), '127.0.0.1'), true))
    }
  }
}
