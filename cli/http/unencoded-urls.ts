/**
 * Serves requests whose URL has unencoded UTF-8, which Node's parser rejects. curl sends queries that way: `/names?search=é`.
 *
 * A parser cannot continue after an error. So the request is encoded, and goes to the server again as a new connection.
 */
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'

/** The error of Node's `clientError` event, with the chunk that failed and the offset of the failure. */
export type ParseError = NodeJS.ErrnoException & { rawPacket?: Buffer; bytesParsed?: number }

/** Percent-encodes the non-ASCII bytes of a text that has one character for each byte. */
function encodeBytes(text: string): string {
  return text.replace(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`)
}

/** Returns the failed chunk with its URL encoded. Returns null unless the chunk starts with a request line that needs this. */
export function encodedRequest({ code, rawPacket, bytesParsed = Infinity }: ParseError): Buffer | null {
  if (code !== 'HPE_INVALID_URL' || rawPacket === undefined) return null
  const [line = ''] = /^[A-Z]+ [\x21-\x7e\x80-\xff]+ HTTP\/1\.[01]\r\n/.exec(rawPacket.toString('latin1')) ?? []
  const encoded = encodeBytes(line)
  if (encoded === line || bytesParsed >= line.length) return null
  return Buffer.concat([Buffer.from(encoded), rawPacket.subarray(line.length)])
}

/** A connection that reads `first` and then the rest of a socket. Closing either one closes the other. */
export class ReplayedSocket extends Duplex {
  constructor(private readonly socket: Duplex, first: Buffer) {
    super()
    this.push(first)
    socket.on('data', (chunk: Buffer) => {
      if (!this.push(chunk)) socket.pause()
    })
    socket.on('end', () => this.push(null)).on('close', () => this.destroy())
  }

  get remoteAddress(): string | undefined {
    return (this.socket as Socket).remoteAddress
  }

  override _read(): void {
    this.socket.resume()
  }

  override _write(chunk: Buffer, _: BufferEncoding, done: (error?: Error | null) => void): void {
    this.socket.write(chunk, done)
  }

  override _final(done: () => void): void {
    this.socket.end(() => {
      done()
      this.destroy()
    })
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.socket.destroy()
    done(error)
  }
}
