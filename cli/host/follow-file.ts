/**
 * Reads whom a signed host follows: an identity a line, `*` for all, and `-IDENTITY` to block.
 *
 * A host stops serving every identity that the file omits. So one wrong line refuses the whole
 * file, and so does a file without entries.
 */
import { Follows } from '../../lib/protocol/signed/follows.js'
import { isIdentity, type Identity } from '../../lib/protocol/signed/identity.js'
import { exits, Failure } from '../common/exit-codes.js'
import { invisibleIn, linesOf } from './key-file.js'

/** Several times the size of `followsMax` lines with comments. */
const fileBytesMax = 32 << 20

/** The characters of a comment that count as a name. */
const nameCharsMax = 40

/** The lines that a warning names. */
const namedLinesMax = 10

/** `names` has the comments after the entries. `doubt` is a warning for the log, or null. */
export type FollowFile = { follows: Follows; blocked: Set<Identity>; names: Map<Identity, string>; doubt: string | null }

/** @throws Failure that names the wrong line. It quotes nothing, because the file may be a secret. */
export function readFollows(path: string): FollowFile {
  const wrong = (why: string): Failure =>
    new Failure(
      `the follow file ${path} ${why}; nothing was changed. Each line is an identity such as @…=.ed25519, ` +
        `* for all, or - and an identity to block. # begins a comment.`,
      exits.usage,
      'ERR_OPTION'
    )
  const [followed, blocked] = [new Set<Identity>(), new Set<Identity>()]
  const names = new Map<Identity, string>()
  let isAll = false
  const all = linesOf(path, 'follow', fileBytesMax, wrong)
  const lines = all.filter(({ line }) => !line.startsWith('#'))
  if (lines.length === 0) throw wrong("has no entries (to follow nobody else, list the host's own identity)")
  for (const { line, number } of lines) {
    const entry = line.replace(/#.*/s, '').trim().replace(/^"(.*)"$/, '$1')
    const identity = entry.replace(/^-/, '')
    if (entry === '*') isAll = true
    else if (isIdentity(identity)) (identity === entry ? followed : blocked).add(identity)
    // This may be a bullet of a list, and a block would drop data.
    else if (/^-\s/.test(entry)) throw wrong(`has a space after the - in line ${number}`)
    else throw wrong(invisibleIn(entry, number) ?? `has no single identity in line ${number}`)
    const name = nameIn(line)
    if (name !== '' && isIdentity(identity) && !names.has(identity)) names.set(identity, name)
  }
  const follows = new Follows(isAll)
  for (const identity of followed) follows.set(identity, true)
  for (const identity of blocked) follows.set(identity, false)
  const hiding = all.filter(({ line }) => hidesEntry(line, followed, blocked) || (!isAll && hidesStar(line))).map(({ number }) =>
    number
  )
  return { follows, blocked, names, doubt: hiding.length === 0 ? null : doubtOf(path, hiding) }
}

/** Returns the start of a line's comment. */
export function nameIn(line: string): string {
  const [, comment = ''] = /#+(.*)/s.exec(line) ?? []
  const chars = [...comment.slice(0, 1_000).replace(/\s+/g, ' ').trim()]
  return chars.length <= nameCharsMax ? chars.join('') : `${chars.slice(0, nameCharsMax).join('').trim()}…`
}

/**
 * Whether a comment has an entry after other text, which no line of its own repeats. `>>` puts it
 * there if the last line has no line end. An entry right after the # was switched off on purpose.
 */
function hidesEntry(line: string, followed: ReadonlySet<string>, blocked: ReadonlySet<string>): boolean {
  const [, comment = ''] = /#(.*)/s.exec(line) ?? []
  const isWholeLine = line.startsWith('#')
  return [...comment.matchAll(/(-?)(@[\w+/]{43}=\.ed25519)/g)].some(({ 1: minus, 2: identity = '', index }) => (
    !blocked.has(identity) && (minus === '-' || !followed.has(identity)) &&
    !(isWholeLine && /^[#\s"]*$/.test(comment.slice(0, index)))
  ))
}

/** Whether a comment ends with its only `*`, other than as an entry that was switched off. */
function hidesStar(line: string): boolean {
  return /^[^#]*#[^*]*\*$/.test(line) && !/^[#\s]*\*$/.test(line)
}

/** Names the first of some lines. */
export function namedLines(numbers: readonly number[]): string {
  return `line ${numbers.slice(0, namedLinesMax).join(', ')}${numbers.length > namedLinesMax ? ' and more' : ''}`
}

function doubtOf(path: string, numbers: readonly number[]): string {
  return `the follow file ${path} has an identity or a * inside the comment of ${namedLines(numbers)}, where it has no effect. ` +
    `If it is meant as an entry, put it on a line of its own`
}
