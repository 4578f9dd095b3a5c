/**
 * Implements the result of `signed({ follow: graph })`.
 */
import { misuse } from '../base/errors.js'
import type { Core } from '../host/core/core.js'
import { hiddenIdentitiesOf } from '../host/core/hidden-identities.js'
import type { CoreOptions } from '../host/core/options.js'
import type { SignedPart } from '../host/core/signed-part.js'
import { set } from '../host/store/handles/set.js'
import type { Cautions } from '../protocol/replica/replica-options.js'
import type { Replica } from '../protocol/replica/replica.js'
import type { Cryptography } from '../protocol/signed/cryptography.js'
import { Follows } from '../protocol/signed/follows.js'
import type { Identity } from '../protocol/signed/identity.js'
import type { SignedNames } from '../protocol/signed/signed-names.js'
import type { Signing, SigningOptions } from '../protocol/signed/signing.js'
import { ByIdentity, type AnyHandle, type OwnValue } from './by-identity.js'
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

  protected override byOf<Value>(handle: AnyHandle<Value>, names: SignedNames): ByIdentity<Value> {
    return new ByReach(handle, names)
  }
}

/** Leaves strays out, so that all devices count the same likes. */
class ByReach<Value> extends ByIdentity<Value> {
  override get size(): number {
    return this.value.size
  }

  protected override stable(all: Map<Identity, OwnValue<Value>>): Map<Identity, OwnValue<Value>> {
    const hidden = hiddenIdentitiesOf(this.store.core)
    return super.stable(new Map([...all].filter(([identity]) => !hidden.has(identity))))
  }
}
