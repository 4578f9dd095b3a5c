/**
 * Adds its seal to each line of an export, as the field `z`, and verifies the lines of an import.
 */
import type { Change } from '../log/change.js'
import type { Replica } from '../replica/replica.js'
import type { Cryptography } from './cryptography.js'
import { sentBodyOf, type Seals } from './seals.js'
import type { Row, Verdict, Verifier } from './verification.js'

export class SignedExport {
  constructor(
    private readonly replica: Replica,
    private readonly cryptography: Cryptography,
    private readonly seals: Seals,
    private readonly verifier: Verifier
  ) {}

  /** Calls back with the lines of these changes, once their seals are signed. */
  write(changes: readonly Change[], done: (text: string) => void): void {
    const { replica, cryptography, seals } = this
    // A seal is signed once, after all its changes have joined it.
    for (const change of changes) seals.of(change)
    const lines = changes.map((change) => {
      const { author, seq, name: { kind, text }, part, expire } = change
      const body = sentBodyOf(replica.kind(kind), change.body, part)
      const z = seals.fieldOf(seals.of(change))
      return {
        author: author.id,
        seq,
        kind,
        name: text,
        part: part === '' ? undefined : part,
        expire: expire ?? undefined,
        body,
        z
      }
    })
    // Signing takes two steps: the hashes, and then the signature.
    cryptography.hash([], () => cryptography.hash([], () => done(lines.map((line) => `${JSON.stringify(line)}\n`).join(''))))
  }

  /** Resolves with the verdict on a line. The line of an identity that is not imported fails. */
  verify(author: string, kind: string, seal: unknown, row: Row): Promise<Verdict> {
    const given = this.replica.signing?.imports(author) === true ? seal : null
    return new Promise((resolve) =>
      this.verifier.verify(author, kind, given, [row], ([verdict = 'signature']) => resolve(verdict))
    )
  }
}
