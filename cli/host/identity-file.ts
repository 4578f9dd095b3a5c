/**
 * Reads and creates the secret of an identity, in the format of ssb-keys: JSON between comments.
 * No message shows a part of the file.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { isGossipError } from '../../lib/base/errors.js'
import { parseJson } from '../../lib/base/parse-json.js'
import { isIdentity } from '../../lib/protocol/signed/identity.js'
import { createKeys, signed, type Identity, type Keys } from '../../addons/entries/signed.js'
import { isMismatch } from '../../addons/signed/keys.js'
import { exits, Failure, isKeyLike, messageOf, noPath } from '../common/exit-codes.js'
import { linesOf } from './key-file.js'

/** A larger file is no secret. */
const fileBytesMax = 64 << 10

/** @throws Failure if the file has no valid secret. */
export async function readIdentity(path: string): Promise<{ keys: Keys; identity: Identity }> {
  const wrong = (why: string): Failure =>
    new Failure(
      `the identity file ${path} ${why}; nothing was changed (ERR_KEY). Restore it from a backup, or make a new identity ` +
        `with \`pull-gossip identity NEW-FILE\`.`,
      exits.usage,
      'ERR_KEY'
    )
  const lines = linesOf(path, 'identity', fileBytesMax, wrong)
    .map(({ line, number }) => ({ line: withoutComment(line), number }))
    .filter(({ line }) => line !== '')
  const text = lines.map(({ line }) => line).join('')
  if (text === '') throw wrong('has no secret')
  if (isIdentity(text)) throw wrong('has only a public identity, and no secret')
  if (lines.length > 1 && !text.startsWith('{')) throw wrong(`has neither JSON nor a # comment in line ${lines[0]?.number}`)
  // Old versions of ssb-keys wrote the secret alone.
  const keys = (text.startsWith('{') ? parsed(text) : { private: text }) as Keys | null
  if (keys === null)
    throw wrong(text.includes('}') ? 'is not JSON: check its commas and quotes, and what follows the }' : 'is cut off')
  try {
    return { keys, identity: (await signed({ keys, follow: [] })).identity }
  } catch (error) {
    if (!isGossipError(error)) throw error
    throw wrong(
      isMismatch(error) ? 'has a secret that does not fit its public key' : 'has no Ed25519 secret of ssb-keys'
    )
  }
}

/**
 * Creates a secret that only its user can read. Returns false if the file exists; it is never replaced.
 *
 * @throws Failure if the path is an identity or a key.
 */
export async function createIdentity(path: string): Promise<boolean> {
  if (isKeyLike(path)) throw new Failure(`no secret was created: ${noPath}`, exits.usage, 'ERR_OPTION')
  const keys = await createKeys()
  const text = `# This is a secret. Any reader of this file can sign as the identity below.\n` +
    `# Keep a backup: a lost secret cannot be replaced.\n${JSON.stringify(keys, null, 2)}\n# Share only this: ${keys.id}\n`
  try {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text, { mode: 0o400, flag: 'wx', flush: true })
    return true
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException
    if (code === 'EEXIST' && syscall === 'open') return false
    // An empty or partial file would never be replaced.
    if (syscall === 'write' || syscall === 'fsync') rmSync(path, { force: true })
    throw new Failure(`cannot create the identity file ${path}: ${messageOf(error)}.`)
  }
}

/** As for ssb-keys, a comment may follow the text of any line. A `#` within a string is text. */
function withoutComment(line: string): string {
  return line.replace(/("(?:[^"\\]|\\.)*"?)|#.*/gs, '$1').trimEnd()
}

/** The error of `JSON.parse` would quote the secret. */
function parsed(text: string): unknown {
  try {
    return parseJson(text)
  } catch {
    return null
  }
}
