/**
 * Adds its seal to each line of an export, as the field `z`, and verifies the lines of an import.
 *
 * The calls of `follow` and `block` stand in the header, as the field `calls`: `[[[identity, isFollowed]…], signature]`.
 * An import applies only the calls that its own identity has signed.
 */
import type { Change } from '../log/change.js'
import type { Replica } from '../replica/replica.js'
import { isSignature } from './cryptography.js'
import { identityIn, type Identity } from './identity.js'
import { sentBodyOf, type Seals } from './seals.js'
import type { SigningOptions } from './signing.js'
import type { Row, Verdict, Verifier } from './verification.js'

/** Further calls get further headers, so that no line is too long for an import. */
const headerCallsMax = 1_000

type Call = [identity: Identity, isFollowed: boolean]

/** The identities that had data before an import, and the calls that it has applied. An appended export may replace those calls. */
export type ImportedCalls = { stored: ReadonlySet<Identity>; applied: Map<Identity, boolean> }

export class SignedExport {
  constructor(
    private readonly replica: Replica,
    private readonly options: SigningOptions,
    private readonly seals: Seals,
    private readonly verifier: Verifier
  ) {}

  /** Resolves with the field `calls` for each header. Without calls, an export has one header without that field. */
  signCalls(): Promise<unknown[]> {
    const { calls, cryptography, hasGraph } = this.options
    const all = hasGraph === true ? [] : [...calls.all]
    return Promise.all(Array.from({ length: Math.ceil(all.length / headerCallsMax) }, (_, i) => {
      const some = all.slice(i * headerCallsMax, (i + 1) * headerCallsMax)
      return new Promise((resolve) => cryptography.sign(this.textOf(some), (signature) => resolve([some, signature])))
    }))
  }

  /** Call it before an import's first line. */
  beginImport(): ImportedCalls {
    return { stored: this.storedIdentities(), applied: new Map() }
  }

  /**
   * Applies the field `calls` of a header to the identities that are new to this host: it has made no
   * decision about them, and had none of their data before the import. An export may be older than either.
   */
  async applyCalls(field: unknown, { stored, applied }: ImportedCalls): Promise<void> {
    const { identity, calls, cryptography, hasGraph } = this.options
    const [some, signature] = Array.isArray(field) ? field as unknown[] : []
    if (hasGraph === true || !isSignature(signature)) return
    if (!await new Promise((resolve) => cryptography.verify(identity, this.textOf(some), signature, resolve))) return
    for (const [other, isFollowed] of some as Call[]) {
      const isImported = applied.has(other) && applied.get(other) === calls.all.get(other)
      if (stored.has(other) || (calls.hasDecided(other) && !isImported)) continue
      this.options.applyCall(other, isFollowed, false)
      applied.set(other, isFollowed)
    }
  }

  /** Returns the identities that have data here, including the data that a server has left in its database. */
  private storedIdentities(): Set<Identity> {
    const { log, writer } = this.replica
    const loaded = [...log.everyAuthor()].filter(({ series }) => series.size > 0).map(({ id }) => id)
    return new Set([...loaded, ...writer?.journal.unfollowedAuthors?.() ?? []].map(identityIn))
  }

  private textOf(calls: unknown): string {
    return JSON.stringify(['pull-gossip calls 1', this.replica.net, calls])
  }

  /** Calls back with the lines of these changes, once their seals are signed. */
  write(changes: readonly Change[], done: (text: string) => void): void {
    const { replica, options: { cryptography }, seals } = this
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
