/**
 * Reads the network's key from a file: one key per line, two during a key rotation.
 *
 * Line ends and a byte-order mark do not change the key. A line that starts with # is a comment.
 * Anything else that could be an unintended key is refused, because each key grants access.
 */
import { readFileSync, statSync } from 'node:fs'
import { decodeText } from '../../lib/base/decode-text.js'
import { keyBytesMin } from '../../lib/base/limits.js'
import type { Store } from '../../lib/host/store/store.js'
import { exits, Failure, unreadable } from '../common/exit-codes.js'

/** A larger file is not a key file. */
const fileBytesMax = 64 << 10

/**
 * A comment in the style of another language, one with a quote or an invisible character before its
 * #, or a separator such as a row of dashes. Keys from tools have no spaces.
 */
const foreignComment = /^[^\p{L}\p{N}]{0,8}(#|\/[/*]|;|--).*\s|^[-=*_~/\s]+$/u

/** One or two keys. `doubt` is a warning for the log, or null. */
export type KeyFile = { key: string | readonly [string, string]; doubt: string | null }

/**
 * Reads the keys of a file.
 *
 * @throws Failure that names the cause, but no part of a key.
 */
export function readKey(path: string): KeyFile {
  const wrong = (why: string): Failure =>
    new Failure(
      `the key file ${path} ${why}; it must have one line or two, each a key of ${keyBytesMin} bytes or more, ` +
        `such as the output of \`openssl rand -hex 32\`.`,
      exits.usage
    )
  let bytes: Buffer
  try {
    bytes = readFileSync(path)
  } catch (error) {
    const advice = '--key-file takes the path of a file that holds the key. To make one: openssl rand -hex 32 > gossip.key'
    throw new Failure(`cannot read the key: ${unreadable(path, error)} ${advice}`, exits.usage)
  }
  if (bytes.length > fileBytesMax) throw wrong(`has ${bytes.length} bytes`)
  const lines = linesIn(decodeText(bytes))
  const keys = lines.filter(({ line }) => !line.startsWith('#'))
  const [first, second, third] = keys
  if (first === undefined) throw wrong(lines.length > 0 ? 'has comments only, which begin with #' : 'is empty')
  for (const { line, number } of keys) {
    // Zero bytes or terminal colour codes would turn a comment into a key. U+FFFD stands for any invalid byte.
    if (/[^\P{Cc}\t]|\ufffd/u.test(line)) throw wrong(`is not plain text in UTF-8 in line ${number}`)
    if (foreignComment.test(line)) throw wrong(`seems to have a comment in line ${number}, but that line does not begin with #`)
    if (Buffer.byteLength(line) < keyBytesMin) throw wrong(`has ${Buffer.byteLength(line)} bytes in line ${number}`)
  }
  if (third !== undefined) throw wrong(`has ${keys.length} keys`)
  return { key: second === undefined ? first.line : [first.line, second.line], doubt: doubtIn(path, lines) }
}

/**
 * Warns of a line that has both a key and a comment. `>>` makes one if the last line has no line
 * end. The line is read as always, because other hosts may use the resulting key.
 */
function doubtIn(path: string, lines: readonly { line: string; number: number }[]): string | null {
  for (const { line, number } of lines) {
    const start = `line ${number} of the key file ${path}`
    if (/^#+\s*\S+\s.*[\da-f]{32}$|^#.*[g-z][\da-f]{32,}$/i.test(line)) {
      return `${start} is a comment, and ends with what looks like a key. If it is meant as one, put it on a line of its own`
    }
    if (/^[\w+/=-]{32,}\s*#/.test(line)) return `${start} counts as one key, including its #. A comment needs a line of its own`
  }
  return null
}

/** Reloads the key file of a running host, so that a key rotation needs no restart. */
export class KeyFileReloader {
  /** The warning about the file as it was last read, or null. */
  doubt: string | null
  private known: string

  constructor(private readonly path: string, { key, doubt }: KeyFile) {
    this.doubt = doubt
    this.known = JSON.stringify(key)
  }

  /**
   * Passes the file's current keys to a store. Returns whether they changed.
   *
   * @throws Failure if the file has no valid keys. The old keys then stay in use.
   */
  renew(store: Pick<Store, 'rekey'>): boolean {
    // A pipe can be read only once, and a file may have been removed after the start.
    if (statSync(this.path, { throwIfNoEntry: false })?.isFile() !== true) return false
    const { key, doubt } = readKey(this.path)
    this.doubt = doubt
    if (JSON.stringify(key) === this.known) return false
    store.rekey(key)
    this.known = JSON.stringify(key)
    return true
  }
}

/**
 * Reads the lines of a text file, without blank lines. The file is in UTF-8, or in UTF-16 with a byte-order mark.
 *
 * @throws Failure, which `wrong` makes if the file is too large or is not text.
 */
export function linesOf(
  path: string,
  what: string,
  bytesMax: number,
  wrong: (why: string) => Failure
): { line: string; number: number }[] {
  let bytes: Buffer
  try {
    bytes = readFileSync(path)
  } catch (error) {
    throw new Failure(`cannot read the ${what} file: ${unreadable(path, error)}`, exits.usage)
  }
  if (bytes.length > bytesMax) throw wrong(`has ${bytes.length} bytes`)
  const text = decodeText(bytes)
  if (text.includes('\0')) throw wrong('is not text in UTF-8, or mixes encodings')
  if (text.includes('\x1b')) throw wrong('has the colour codes of a terminal')
  return linesIn(text)
}

function linesIn(text: string): { line: string; number: number }[] {
  return text.split(/\r\n|\r|\n/)
    .map((line, i) => ({ line: line.trim(), number: i + 1 }))
    .filter(({ line }) => line !== '')
}

/**
 * Says that a line has a character which an editor does not show; null if it has none. Chats and web
 * pages add such characters to copied text.
 */
export function invisibleIn(entry: string, lineNumber: number): string | null {
  const [character] = /(?![ \t])[\p{Default_Ignorable_Code_Point}\p{Cc}\p{Cf}\p{Z}]/u.exec(entry) ?? []
  const code = character?.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0')
  return code === undefined ? null : `has the invisible character U+${code} in line ${lineNumber}, which must be removed`
}
