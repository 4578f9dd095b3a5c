/**
 * Reads the JSON body of a request. Checks size, depth and charset, and refuses rounded numbers.
 */
import type { IncomingMessage } from 'node:http'
import { parseJson } from '../../lib/base/parse-json.js'
import { isDeeper } from '../../lib/protocol/wire/json-depth.js'
import { requestBytesMax, requestDepthMax } from '../common/limits.js'
import { roundedIn } from '../common/parse-number.js'
import { Refusal } from './refusal.js'

/**
 * Returns the parsed body.
 *
 * @throws Refusal
 */
export async function readBody(request: IncomingMessage): Promise<unknown> {
  const type = request.headers['content-type'] ?? ''
  if (!/^\s*application\/json\b/i.test(type)) {
    throw new Refusal(415, 'the body must be JSON, with the header content-type: application/json.')
  }
  const { 'content-encoding': encoding = 'identity' } = request.headers
  if (!/^\s*identity\s*$/i.test(encoding)) throw new Refusal(415, `the body is compressed (${encoding}); send it uncompressed.`)
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of request as AsyncIterable<Buffer>) {
    size += chunk.length
    if (size > requestBytesMax) throw new Refusal(413, `a body has at most ${requestBytesMax} bytes.`)
    chunks.push(chunk)
  }
  const text = textOf(Buffer.concat(chunks), type)
  if (isDeeper(Buffer.from(text), requestDepthMax)) throw new Refusal(413, `a body has at most ${requestDepthMax} levels.`)
  return parsed(text)
}

/** A UTF-16 byte-order mark overrides the charset. The default is UTF-8. */
function textOf(bytes: Buffer, type: string): string {
  const [, said] = /;\s*charset\s*=\s*"?([^\s;"]+)/i.exec(type) ?? []
  const mark = bytes.subarray(0, 2).toString('hex')
  const charset = mark === 'fffe' ? 'utf-16le' : mark === 'feff' ? 'utf-16be' : said ?? 'utf-8'
  let decoder
  try {
    decoder = new TextDecoder(charset, { fatal: true })
  } catch {
    throw new Refusal(415, `the charset ${JSON.stringify(charset)} is not known; send the body as UTF-8.`)
  }
  try {
    return decoder.decode(bytes)
  } catch {
    throw new Refusal(
      400,
      `the body is not ${charset.toUpperCase()}; nothing was changed. Name its charset in content-type, or send it as UTF-8.`
    )
  }
}

function parsed(text: string): unknown {
  let value: unknown
  try {
    value = parseJson(text)
  } catch {
    throw new Refusal(400, 'the body is not JSON; nothing was changed.')
  }
  const rounded = roundedIn(text)
  if (rounded === null) return value
  throw new Refusal(400, `${rounded} cannot be held exactly as a number; nothing was changed. Write it as text, "${rounded}".`)
}
