/**
 * Implements `signed()`, whose result makes a store, a bus or a node sign and verify all changes.
 */
import { GossipError, misuse, shown, wrongOption } from '../../lib/base/errors.js'
import { inspect } from '../../lib/base/inspectable.js'
import { isObject } from '../../lib/base/json.js'
import { limits as defaults, nonceDigits, type Limits } from '../../lib/base/limits.js'
import { check, checkOptions, type Rule } from '../../lib/base/option-rules.js'
import type { Core } from '../../lib/host/core/core.js'
import type { CoreOptions } from '../../lib/host/core/options.js'
import { hideOnly } from '../../lib/host/core/hidden-identities.js'
import { hexOf, unforeseen } from '../../lib/host/core/random-ids.js'
import type { SignedPart } from '../../lib/host/core/signed-part.js'
import { isHost } from '../../lib/protocol/log/author.js'
import type { Cautions } from '../../lib/protocol/replica/replica-options.js'
import type { Replica } from '../../lib/protocol/replica/replica.js'
import type { Cryptography } from '../../lib/protocol/signed/cryptography.js'
import { FollowCalls, type Standing } from '../../lib/protocol/signed/follow-calls.js'
import { Follows } from '../../lib/protocol/signed/follows.js'
import { identityIn, isIdentity, ownerOf, type Identity } from '../../lib/protocol/signed/identity.js'
import type { ShareUse } from '../../lib/protocol/signed/identity-shares.js'
import { sealsMax } from '../../lib/protocol/signed/signed-session.js'
import { Signing, type SigningOptions } from '../../lib/protocol/signed/signing.js'
import { ByIdentity, type AnyHandle } from './by-identity.js'
import type { FollowGraph } from './follow-graph.js'
import { ListSigning } from './stray-signing.js'
import { readKeys, throwMismatch, type Keys } from './keys.js'
import { nodeCryptography } from './node-crypto.js'
import { webCryptography } from './web-crypto.js'

/** The options of `signed`. */
export type SignedOptions = {
  /** The key pair of this host's identity. All devices of the identity use the same one. */
  keys: Keys
  /**
   * The identities whose changes this host keeps, besides its own. The journal adds earlier calls of
   * `follow` and `block`. Whoever is missing from a list is hidden and not synced. Only `block` and `prune` delete.
   *
   * The journal forgets a call of `follow` once the host starts with that identity in its list, so
   * that a later list can drop the identity. A follow graph ignores the earlier calls, and
   * `graph.follow` ends a block that was made with one.
   */
  follow: Iterable<Identity> | 'all' | FollowGraph
  /** Tells the hosts of one identity apart: 1–10 bytes. Default: the journal's, or a random one. */
  device?: string | undefined
}

const deviceBytesMax = 10

/** The default of `authorBytesMax` in a signed store. */
const shareBytes = 64 << 20

/** The kinds in which one identity cannot harm another, apart from counters. */
const signedKinds: ReadonlySet<string> = new Set(['register', 'set', 'window', 'event'])

const identityRule: Rule = ['an identity such as "@…=.ed25519"', isIdentity]
const followRule: Rule = [
  "'all', a list of identities or a follow graph, as in followGraph({ hops: 2 })",
  (value) => value === 'all' || (isObject(value) && (Symbol.iterator in value || 'signedFor' in value))
]

/**
 * Prepares an identity for one store, bus or node: `createStore({ signed: await signed(…), net })`.
 *
 * Rejects with `ERR_OPTION` if an option is not valid, or the keys are damaged.
 *
 * @example
 * ```ts
 * import { createStore } from 'pull-gossip'
 * import { createKeys, signed } from 'pull-gossip/signed'
 *
 * const keys = await createKeys()
 * const store = createStore({ net: 'my app', signed: await signed({ keys, follow: [] }) })
 * const name = store.register(`${keys.id}/name`) // No other identity can write this.
 * name.write('Ann')
 * console.log(name.value) // prints: Ann
 * await store.close()
 * ```
 */
export async function signed(options: SignedOptions): Promise<Signed> {
  checkOptions(options, { keys: null, follow: null, device: null }, 'signed')
  const { keys, follow, device } = options
  check('follow', followRule, follow)
  const graph = follow !== 'all' && 'signedFor' in follow ? follow : null
  const followed = follow === 'all' || graph !== null ? [] : [...follow as Iterable<Identity>]
  for (const one of followed) check('each of follow', identityRule, one)
  const { identity, secret } = await readKeys(keys)
  if (device !== undefined && (typeof device !== 'string' || device === '' || !isHost(`${identity}/${device}`))) {
    throw wrongOption('device', `1–${deviceBytesMax} bytes of UTF-8 without "~" and control characters`, device)
  }
  const follows = new Follows(follow === 'all')
  for (const one of [identity, ...followed]) follows.set(one, true)
  let made: Signed | null = null
  const cryptography = (secret instanceof Uint8Array ? nodeCryptography(secret) : null) ??
    await webCryptography({ identity, secret }, (error) => made?.fail(error))
  if (!await isKeyOf(identity, cryptography)) throwMismatch()
  return made = graph?.signedFor(identity, cryptography, device) ?? new Signed(identity, cryptography, follows, device)
}

function isKeyOf(identity: Identity, cryptography: Cryptography): Promise<boolean> {
  const text = 'pull-gossip key test 1'
  return new Promise((resolve) => cryptography.sign(text, (signature) => cryptography.verify(identity, text, signature, resolve)))
}

/** An identity with its follows. Create it with `signed`, and pass it as the option `signed`. */
export class Signed implements SignedPart {
  /** @internal */
  readonly host: string
  private readonly calls: FollowCalls
  private core: Core | null = null
  /** See `forwardTo`. */
  private serving: Signed | null = null

  /** @internal */
  constructor(
    /** This host's public key. */
    readonly identity: Identity,
    private readonly cryptography: Cryptography,
    private readonly follows: Follows,
    private readonly device: string | undefined
  ) {
    this.calls = new FollowCalls(follows)
    this.host = `${identity}/${device ?? Array.from({ length: deviceBytesMax }, randomDigit).join('')}`
  }

  /** @internal */
  [inspect](): unknown {
    return { identity: this.identity, host: this.host }
  }

  /**
   * Keeps an identity's changes from now on, also after a restart. Connected peers send them at once.
   *
   * @throws GossipError `ERR_OPTION`; `ERR_FULL` beyond `followsMax`.
   */
  follow(identity: Identity): void {
    this.call(identity, true)
  }

  /**
   * Stops following an identity, also after a restart, and drops its cells from memory and from the
   * journal. The listeners of their names are called.
   *
   * @throws GossipError `ERR_OPTION`, also for this host's identity; `ERR_FULL` beyond `followsMax`.
   */
  block(identity: Identity): void
  block(identity: Identity, options?: unknown): void {
    // Ignoring the option would drop what the caller means to keep.
    if ((options as { keep?: unknown } | undefined)?.keep)
      throw misuse('only a follow graph can block with keep: pass followGraph() as the option follow')
    if (identity === this.identity) throw misuse('a host always follows its own identity')
    this.call(identity, false)
  }

  /**
   * Deletes the data of all identities that this host stores but does not follow, and returns those
   * identities. No other copy may exist, so call it only if the list in `follow` is up to date.
   * In PostgreSQL, it blocks those identities, because other servers may still list them.
   *
   * @throws GossipError `ERR_CLOSED` while no store is open.
   */
  prune(): Identity[] {
    const { core, serving } = this
    if (serving !== null) return serving.prune()
    if (core === null || core.isClosed)
      throw new GossipError('ERR_CLOSED', 'signed has no open store; nothing was changed. Call prune once its store has loaded.')
    const { signing, writer } = core.replica
    if (!(signing instanceof ListSigning)) return []
    const pruned: Identity[] = []
    const unloaded = writer?.journal.unfollowedAuthors?.()
    for (const identity of new Set([...signing.strays(), ...Array.from(unloaded ?? [], identityIn)])) {
      // A listener of an earlier drop may have followed somebody, or closed the store.
      if (core.isClosed || signing.wants(identity) || this.calls.isBlocked(identity)) continue
      if (unloaded === undefined) signing.prune(identity)
      else this.block(identity)
      pruned.push(identity)
    }
    return pruned
  }

  /** @internal Changes the option `follow`, for a caller that stores the list itself. */
  setOption(identity: Identity, standing: Standing): void {
    this.set(identity, standing === 'followed', (calls) => calls.noteOption(identity, standing))
  }

  /**
   * Returns a read-only handle on a Map with each identity's own value of a name, if it has one.
   *
   * @throws GossipError `ERR_OPTION` unless `handle` is a handle of this identity's store.
   */
  by<Value>(handle: AnyHandle<Value>): ByIdentity<Value> {
    if (this.serving !== null) return this.serving.by(handle)
    const signing = this.core?.replica.signing ?? null
    const { store, reader } = Object(handle) as { store?: { core?: unknown }; reader?: unknown }
    if (signing === null || store?.core !== this.core || reader !== undefined || !('kind' in handle)) {
      throw wrongOption('the argument of by', 'a counter, register, set or window of the store that was created with it', handle)
    }
    return new ByIdentity(handle, signing.names)
  }

  /** The bytes that each identity's cells count toward `authorBytesMax`. */
  usage(): Map<Identity, number> {
    return new Map([...this.shares()].filter(([, { bytes }]) => bytes > 0).map(([identity, { bytes }]) => [identity, bytes]))
  }

  /** All that each identity takes of this host's limits. Use it to find out who fills the host. */
  shares(): Map<Identity, ShareUse> {
    return this.serving?.shares() ?? new Map(this.core?.replica.signing?.shares.uses())
  }

  /** @internal */
  adapt(options: CoreOptions, isMember: boolean): CoreOptions & Cautions {
    const { host = this.host, net, audit, expect, kinds } = options
    const unfit = kinds?.find((kind) => isObject(kind) && !signedKinds.has(kind.kind))
    this.checkUnused()
    if (host !== this.host) throw misuse('a signed host is named by its identity and device: leave out the option host')
    if (net === undefined) throw misuse('signed needs the option net (for a bus, channel): a name that no other store uses')
    if (options.generation !== undefined) throw misuse('a signed store cannot be renewed: leave out the option generation')
    if (audit === true) throw misuse('a signed store compares contents by itself: leave out the option audit')
    if (unfit !== undefined)
      throw misuse(
        `a signed store cannot have the kind ${
          shown(unfit.kind)
        }, because any identity could falsify its values: leave it out of kinds`
      )
    if ((isMember || expect === 'all') && !this.follows.isAll) throw misuse("mesh and expect: 'all' need follow: 'all'")
    this.checkSpace(this.follows.exceptions.size, options.limits?.followsMax)
    return { ...options, host, audit: false, resendsUnconfirmed: false }
  }

  /** @internal On a shared name, one identity's highest stamp would win for good. */
  canHaveAnyStamp(name: string): boolean {
    return ownerOf(name) !== null
  }

  /** @internal */
  limitsOf(limits: Limits, options: CoreOptions): Limits {
    return {
      ...limits,
      authorBytesMax: options.limits?.authorBytesMax ?? shareBytes,
      // A full frame may get two more changes.
      batchMessages: Math.min(limits.batchMessages, sealsMax - 2)
    }
  }

  /** @internal */
  open(replica: Replica, { random }: CoreOptions): Signing {
    const { identity, cryptography, follows, calls, device } = this
    const nonce = (): string => hexOf(nonceDigits, random)
    const applyCall: SigningOptions['applyCall'] = (other, isFollowed, isStored) =>
      this.set(other, isFollowed, () => (isStored ? calls.noteStored(other, isFollowed) : calls.note(other, isFollowed)))
    return this.signingOf(replica, {
      identity,
      cryptography,
      follows,
      calls,
      applyCall,
      takesDevice: device === undefined,
      nonce
    })
  }

  /** @internal */
  attach(core: Core): void {
    // Another room may have taken it while this one loaded.
    this.checkUnused()
    this.core = core
    this.serving = null
    this.calls.store(core.replica.writer)
    this.hideStrays(core)
  }

  /** @internal */
  forwardTo(serving: SignedPart | undefined): void {
    if (this.core === null && serving?.identity === this.identity) this.serving = serving as Signed
  }

  /** @internal Handles a failure of WebCrypto. Frames that wait for it would never be sent. */
  fail(error: unknown): void {
    this.core?.replica.sessions.close('error')
    this.core?.replica.listener.fault(error)
  }

  /** @internal */
  protected signingOf(replica: Replica, options: SigningOptions): Signing {
    return options.follows.isAll ? new Signing(replica, options) : new ListSigning(replica, options)
  }

  private hideStrays(core: Core): void {
    const { signing } = core.replica
    if (signing instanceof ListSigning) hideOnly(core, signing.strays())
  }

  private call(identity: Identity, isFollowed: boolean): void {
    this.set(identity, isFollowed, (calls) => calls.note(identity, isFollowed))
  }

  /** Follows an identity, or stops. `note` records why. */
  private set(identity: Identity, isFollowed: boolean, note: (calls: FollowCalls) => void): void {
    const { core, follows, calls } = this
    check('the identity', identityRule, identity)
    this.serving?.set(identity, isFollowed, note)
    const isChange = follows.has(identity) !== isFollowed
    if (isChange && isFollowed !== follows.isAll && core !== null)
      this.checkSpace(follows.exceptions.size + 1, core.limits.followsMax)
    follows.set(identity, isFollowed)
    note(calls)
    if (core === null || core.isClosed) return
    calls.store(core.replica.writer)
    const wasHidden = core.hiddenIdentities?.has(identity) === true
    if (isChange || (wasHidden && calls.isBlocked(identity))) core.replica.signing?.refollow(identity)
    if (wasHidden ? isFollowed : isChange && !isFollowed) this.hideStrays(core)
  }

  private checkUnused(): void {
    if (this.core?.isClosed === false) throw misuse('signed already serves an open store: call signed() for each store')
  }

  private checkSpace(size: number, followsMax = defaults.followsMax): void {
    if (size <= followsMax) return
    const problem = `${size} identities would be ${this.follows.isAll ? 'blocked' : 'followed'}, over followsMax ${followsMax}`
    throw new GossipError('ERR_FULL', `${problem}; nothing was changed. List fewer, or raise that limit at every host.`)
  }
}

function randomDigit(): string {
  return Math.floor(unforeseen() * 36).toString(36)
}
