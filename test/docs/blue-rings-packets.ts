/**
 * Builds and parses the frames of blue-rings, for tests of the migration script.
 */
import type { Merged, Named } from '../../example/blue-rings/merged.js'
import { Frames, readMessage, type Counting, type Message } from '../../example/blue-rings/wire.js'

export const ping = Buffer.from([0x11, 0, 0, 0, 2, 0x73, 0x3a])
export const keepalive = Buffer.from([0x10])

/** One frame of AMP with these arguments. */
export function amp(...parts: (string | Uint8Array)[]): Buffer {
  const chunks = [Buffer.from([(1 << 4) | parts.length])]
  for (const part of parts) {
    const bytes = Buffer.from(part)
    const length = Buffer.alloc(4)
    length.writeUInt32BE(bytes.length)
    chunks.push(length, bytes)
  }
  return Buffer.concat(chunks)
}

/** A frame as JSON is put into it. */
export function said(json: unknown): Buffer {
  return amp(`j:${JSON.stringify(json)}`)
}

/** What a connection comes to that brings these chunks. */
export function heard(chunks: Iterable<Uint8Array>, counting: Counting = 'integer'): Message {
  const frames = new Frames()
  const all: Message = { packets: [], unread: [] }
  for (const chunk of chunks) {
    for (const bytes of frames.put(chunk)) {
      const { packets, unread } = readMessage(bytes, counting)
      all.packets.push(...packets)
      all.unread.push(...unread)
    }
  }
  return all
}

export function named(all: Merged, name: string): Named {
  const found = all.names.get(name)
  if (found === undefined) throw new Error(`there is no ${name}`)
  return found
}

export function counts(all: Merged, name: string): NonNullable<Named['counter']> {
  const { counter } = named(all, name)
  if (counter === null) throw new Error(`${name} is no counter`)
  return counter
}
