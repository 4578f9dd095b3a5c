/**
 * Reads the JSON body of a request. Checks size, depth and charset, and refuses rounded numbers.
 */
import type { IncomingMessage } from 'node:http'
import { getBOMEncoding, TextDecoder } from '@exodus/bytes/encoding-lite.js'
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

/** A byte-order mark overrides the charset. */
function textOf(bytes: Buffer, type: string): string {
  const [, said = 'utf-8'] = /;\s*charset\s*=\s*"?([^\s;"]+)/i.exec(type) ?? []
  const charset = getBOMEncoding(bytes) ?? said
  try {
    return new TextDecoder(charset, { fatal: true }).decode(bytes)
  } catch (error) {
    // Invalid bytes give a TypeError, and an unknown charset another error.
    const status = error instanceof TypeError ? 400 : 415
    throw new Refusal(status, `the body cannot be read as ${JSON.stringify(charset)}; nothing was changed. Send it as UTF-8.`)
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
