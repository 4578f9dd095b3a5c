/**
 * Defines what a core needs from the option `signed`. Only `pull-gossip/signed` has the code.
 */
import type { Limits } from '../../base/limits.js'
import type { Replica } from '../../protocol/replica/replica.js'
import type { Signing } from '../../protocol/signed/signing.js'
import type { Core } from './core.js'
import type { CoreOptions } from './options.js'

/** The value for the option `signed`. Get it from `await signed(…)` of `pull-gossip/signed`. */
export interface SignedPart {
  /** The public key that identifies this user to others. */
  readonly identity: `@${string}.ed25519`
  /** @internal The host's name, unless a journal has another device. */
  readonly host: string
  /** @internal Whether a follow graph decides whom the store follows. */
  readonly hasGraph?: true
  /** @internal Checks and completes the options. */
  adapt(options: CoreOptions, isMember: boolean): CoreOptions
  /** @internal */
  limitsOf(limits: Limits, options: CoreOptions): Limits
  /** @internal */
  open(replica: Replica, options: CoreOptions): Signing
  /** @internal Whether `stamps: 'any'` applies to a name. */
  canHaveAnyStamp(name: string): boolean
  /** @internal Called once the core is complete. */
  attach(core: Core): void
  /** @internal Until this one has a store, its calls also act on the store of `serving`. */
  forwardTo(serving: SignedPart | undefined): void
}

/** The options of a signed store, which needs `signed` and `net`, and takes no `host`. */
export type WithSigned<Options> = Omit<Options, 'host' | 'signed' | 'net'> & { signed: SignedPart; net: string; host?: undefined }
