/**
 * Reads whom a signed host follows: an identity a line, `*` for all, and `-IDENTITY` to block.
 *
 * A host drops the data of every identity that the file omits. So one wrong line refuses the whole
 * file, and so does a file without entries.
 */
import { Follows } from '../../lib/protocol/signed/follows.js'
import { isIdentity, type Identity } from '../../lib/protocol/signed/identity.js'
import { exits, Failure } from '../common/failure.js'
import { linesOf } from './key-file.js'

/** Several times the size of `followsMax` lines with comments. */
const fileBytesMax = 32 << 20

/** @throws Failure that names the wrong line. It quotes nothing, because the file may be a secret. */
export function readFollows(path: string): Follows {
  const wrong = (why: string): Failure =>
    new Failure(
      `the follow file ${path} ${why}; nothing was changed. Each line is an identity such as @…=.ed25519, ` +
        `* for all, or - and an identity to block. # begins a comment.`,
      exits.usage,
      'ERR_OPTION'
    )
  const [followed, blocked] = [new Set<Identity>(), new Set<Identity>()]
  let isAll = false
  const lines = linesOf(path, 'follow', fileBytesMax, wrong)
  if (lines.length === 0) throw wrong("has no entries (to follow nobody else, list the host's own identity)")
  for (const { line, number } of lines) {
    const entry = line.replace(/\s*#.*/, '').replace(/^"(.*)"$/, '$1')
    const identity = entry.replace(/^-/, '')
    if (entry === '*') isAll = true
    else if (isIdentity(identity)) (identity === entry ? followed : blocked).add(identity)
    // This may be a bullet of a list, and a block would drop data.
    else if (/^-\s/.test(entry)) throw wrong(`has a space after the - in line ${number}`)
    else throw wrong(`has no single identity in line ${number}`)
  }
  const follows = new Follows(isAll)
  for (const identity of followed) follows.set(identity, true)
  for (const identity of blocked) follows.set(identity, false)
  return follows
}
