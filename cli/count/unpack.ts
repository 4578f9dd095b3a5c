/**
 * Unpacks a file or pipe as its first bytes say: gzip, zstd, and UTF-16 with a byte order mark.
 */
import { pipeline } from 'node:stream'
import { createGunzip, createZstdDecompress } from 'node:zlib'
import { markedEncoding } from '../../lib/base/decode-text.js'
import { exits, Failure, messageOf } from '../common/exit-codes.js'

/** A compression, or the encoding that a byte order mark names. */
export type Form = 'gzip' | 'zstd' | 'utf-8' | 'utf-16le' | 'utf-16be'

/** The first bytes of a file show its form. A tar archive needs the most. */
export const formBytes = 263

/** Forms that are not read: their first bytes, and what to do. */
const unsupported: readonly [magic: RegExp, advice: string][] = [
  [/^fd377a58/, 'compressed with xz; use `xzcat FILE | pull-gossip …`'],
  [/^425a683/, 'compressed with bzip2; use `bzcat FILE | pull-gossip …`'],
  [/^04224d18/, 'compressed with lz4; use `lz4cat FILE | pull-gossip …`'],
  [/^377abcaf/, 'compressed with 7-Zip; use `7z x -so FILE | pull-gossip …`'],
  [/^504b0304/, 'compressed with zip; use `unzip -p FILE | pull-gossip …`. Save a spreadsheet (.xlsx, .ods) as CSV'],
  [/^d0cf11e0/, 'a file of Microsoft Office; save it as CSV'],
  [/^.{512}007573746172(00|20)/, 'a tar archive; use `tar -xOf FILE | pull-gossip …`']
]

/** Returns null for bytes without a mark. @throws Failure for an unsupported form. */
export function formOf(first: Buffer): Form | null {
  const hex = first.toString('hex', 0, formBytes)
  const [, advice] = unsupported.find(([magic]) => magic.test(hex)) ?? []
  if (advice !== undefined) throw new Failure(`this is ${advice}.`, exits.usage)
  return hex.startsWith('1f8b') ? 'gzip' : /^(28b52ffd|5.2a4d18)/.test(hex) ? 'zstd' : markedEncoding(first)
}

/**
 * Yields the unpacked bytes of a stream, with UTF-16 turned into UTF-8. Calls `onForm` for each form.
 *
 * @throws Failure if the data is damaged, is cut, or goes on in another form.
 */
export async function* textOf(input: AsyncIterable<Buffer>, onForm?: (form: Form) => void): AsyncGenerator<Buffer> {
  const source = input[Symbol.asyncIterator]()
  try {
    const first = await firstOf(source)
    const chunks = (async function*() {
      if (first.length > 0) yield first
      yield* { [Symbol.asyncIterator]: () => source }
    })()
    const form = formOf(first)
    if (form !== null) onForm?.(form)
    if (form === 'gzip' || form === 'zstd') yield* textOf(decompress(chunks, form), onForm)
    else yield* form === null || form === 'utf-8' ? chunks : transcode(chunks, form)
  } finally {
    // A pipe may never answer the read that a decompressor has begun.
    source.return?.().catch(() => {})
  }
}

/** Reads four bytes or more. Stops earlier at a line end, so that a slow pipe is not delayed. */
async function firstOf(source: AsyncIterator<Buffer>): Promise<Buffer> {
  let first = Buffer.alloc(0)
  while (first.length < 4 && first.at(-1) !== 0x0a) {
    const next = await source.next()
    if (next.done === true) break
    first = Buffer.concat([first, next.value])
  }
  return first
}

async function* decompress(chunks: AsyncIterable<Buffer>, form: 'gzip' | 'zstd'): AsyncGenerator<Buffer> {
  const stream = form === 'gzip' ? createGunzip() : createZstdDecompress({ rejectGarbageAfterEnd: true })
  let bytes = 0
  async function* measured(): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      bytes += chunk.length
      yield chunk
    }
  }
  try {
    yield* pipeline(measured(), stream, () => {}) as AsyncIterable<Buffer>
    // Gunzip ends without an error at a zero byte.
    if (stream.bytesWritten < bytes) throw new Error('other data follows')
  } catch (error) {
    const advice = 'If plain and compressed files were joined, join them with `zcat -f`.'
    throw new Failure(`this cannot be unpacked to its end: ${messageOf(error)}. ${advice}`, exits.usage)
  }
}

async function* transcode(chunks: AsyncIterable<Buffer>, encoding: string): AsyncGenerator<Buffer> {
  const decoder = new TextDecoder(encoding, { fatal: true })
  const decode = (chunk?: Buffer): Buffer => {
    try {
      return Buffer.from(decoder.decode(chunk, { stream: chunk !== undefined }))
    } catch {
      throw new Failure('this has the byte order mark of UTF-16, but is not valid UTF-16.', exits.usage)
    }
  }
  for await (const chunk of chunks) yield decode(chunk)
  yield decode()
}
