/**
 * Implements the result of `signed({ follow: graph })`.
 */
import { misuse } from '../../lib/base/errors.js'
import type { Core } from '../../lib/host/core/core.js'
import type { CoreOptions } from '../../lib/host/core/options.js'
import type { SignedPart } from '../../lib/host/core/signed-part.js'
import { set } from '../../lib/host/store/handles/set.js'
import type { Cautions } from '../../lib/protocol/replica/replica-options.js'
import type { Replica } from '../../lib/protocol/replica/replica.js'
import type { Cryptography } from '../../lib/protocol/signed/cryptography.js'
import { Follows } from '../../lib/protocol/signed/follows.js'
import type { Identity } from '../../lib/protocol/signed/identity.js'
import type { Signing, SigningOptions } from '../../lib/protocol/signed/signing.js'
import { GraphSigning } from './graph-signing.js'
import type { Bounds } from './follow-reach.js'
import { Signed } from './signed.js'

/** What this file needs of a follow graph. */
export type Graph = {
  readonly bounds: Bounds
  checkUnused(): void
  attach(core: Core, signing: GraphSigning): void
  forwardTo(serving: Graph): void
}

export class GraphSigned extends Signed {
  readonly hasGraph = true

  constructor(identity: Identity, cryptography: Cryptography, device: string | undefined, private readonly graph: Graph) {
    super(identity, cryptography, new Follows(false), device)
  }

  override follow(): void {
    throw misuse('a follow graph decides whom this store follows: call graph.follow')
  }

  override block(): void {
    throw misuse('a follow graph decides whom this store follows: call graph.unfollow or graph.block')
  }

  override prune(): Identity[] {
    throw misuse('a follow graph decides whom this store follows: call graph.prune')
  }

  /** A page need not list the kind in which the graph is stored. */
  override adapt(given: CoreOptions, isMember: boolean): CoreOptions & Cautions {
    const options = super.adapt(given, isMember)
    const { kinds = [] } = options
    this.graph.checkUnused()
    return kinds.some((one) => one?.kind === set.kind) ? options : { ...options, kinds: [...kinds, set] }
  }

  override attach(core: Core): void {
    this.graph.checkUnused()
    super.attach(core)
    this.graph.attach(core, core.replica.signing as GraphSigning)
  }

  override forwardTo(serving: SignedPart | undefined): void {
    super.forwardTo(serving)
    if (serving?.hasGraph === true && serving.identity === this.identity) this.graph.forwardTo((serving as GraphSigned).graph)
  }

  /** Each store begins with the own identity, and finds the others in its journal. */
  protected override signingOf(replica: Replica, options: SigningOptions): Signing {
    const follows = new Follows(false)
    follows.set(this.identity, true)
    return new GraphSigning(replica, { ...options, follows, hasGraph: true }, this.graph.bounds)
  }
}
