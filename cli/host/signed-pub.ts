/**
 * Makes a host a signed one, from `--identity-file`, and keeps its follows equal to `--follow-file`.
 */
import type { Follows } from '../../lib/protocol/signed/follows.js'
import { signed, type Identity, type Signed } from '../../addons/entries/signed.js'
import { exits, Failure, messageOf } from '../common/exit-codes.js'
import { limitsOf } from '../common/flags.js'
import { limits } from '../../lib/base/limits.js'
import { FileChanges } from './file-changes.js'
import { readFollows, type FollowFile } from './follow-file.js'
import { readIdentity } from './identity-file.js'

/** The flags of `host` that concern a signed host. */
export type PubFlags = {
  identityFile?: string
  followFile?: string
  device?: string
  net?: string
  keyFile?: string
  expectAll?: boolean
  advertise?: string[]
  limit?: string[]
}

/** How many identities a new follow file has added, and how many it has dropped. */
export type Refollowed = { followed: number; dropped: number }

export class SignedPub {
  /** When the follow file was last applied. */
  readAt = Date.now()
  /** Why the file on the disk is not the one in use, or null. */
  fault: string | null = null
  readonly #changes = new FileChanges()

  private constructor(
    readonly signed: Signed,
    private readonly path: string,
    /** The follow file as it was last applied. */
    public file: FollowFile,
    private readonly followsMax: number
  ) {}

  /**
   * Returns null for a host without an identity.
   *
   * @throws Failure if a flag is missing, or a file is not valid.
   */
  static async open(
    { identityFile, followFile, device, net, limit, expectAll, advertise, keyFile }: PubFlags
  ): Promise<SignedPub | null> {
    const usage = (text: string): Failure => new Failure(text, exits.usage)
    if (identityFile === undefined) {
      if (followFile === undefined && device === undefined) return null
      throw usage(`${device === undefined ? '--follow-file' : '--device'} means nothing without --identity-file.`)
    }
    if (net === undefined) throw usage('--identity-file needs --net: the name that the application gives its store.')
    if (followFile === undefined) throw usage('--identity-file needs --follow-file: the identities whose changes the host keeps.')
    const { keys, identity } = await readIdentity(identityFile)
    const file = readFollows(followFile)
    const { follows: list } = file
    if ((expectAll === true || advertise !== undefined) && !(list.isAll && keyFile !== undefined)) {
      throw usage(
        'with --identity-file, --expect-all and --advertise need --key-file, and * in the follow file: members are trusted.'
      )
    }
    const me = await signed({ keys, device, follow: list.isAll ? 'all' : list.exceptions })
    for (const other of file.blocked) if (other !== identity) me.setOption(other, 'blocked')
    return new SignedPub(me, followFile, file, limitsOf(limit).followsMax ?? limits.followsMax)
  }

  private get list(): Follows {
    return this.file.follows
  }

  /** The warning about the follow file, or null. */
  get doubt(): string | null {
    return this.file.doubt
  }

  get isFollowingAll(): boolean {
    return this.list.isAll
  }

  /** Says whom the host follows, for its log. */
  get summary(): string {
    const { size } = this.list.exceptions
    const some = `${size} ${size === 1 ? 'identity' : 'identities'}`
    return !this.list.isAll ? some : size === 0 ? 'everybody' : `everybody but ${some}`
  }

  follows(identity: Identity): boolean {
    return identity === this.signed.identity || this.list.has(identity)
  }

  /**
   * Applies the follow file if it has changed, and has then stayed the same for two calls. A file
   * that is half written would hide data. Returns null if the follows are as before.
   *
   * @throws Failure if the file is not valid. The old follows then stay.
   */
  renew(): Refollowed | null {
    try {
      // A pipe can be read only once, and a file may have been removed after the start.
      return this.#changes.take(this.path) === 'changed' ? this.apply(readFollows(this.path)) : null
    } catch (error) {
      this.fault = messageOf(error)
      throw error
    }
  }

  private apply(file: FollowFile): Refollowed | null {
    const { follows: list } = file
    const { list: before, signed: me, path, followsMax } = this
    if (list.isAll !== before.isAll) throw new Failure(`adding or removing * in ${path} needs a restart.`)
    if (list.exceptions.size > followsMax) throw new Failure(`${path} lists more identities than followsMax ${followsMax}.`)
    const missingIn = (one: Follows, other: Follows): Identity[] =>
      [...other.exceptions].filter((id) => id !== me.identity && !one.exceptions.has(id))
    // Removed entries come first, so that the list never exceeds its limit.
    const changed = [...missingIn(list, before), ...missingIn(before, list)]
    for (const identity of new Set([...changed, ...file.blocked, ...this.file.blocked])) {
      if (identity !== me.identity)
        me.setOption(identity, file.blocked.has(identity) ? 'blocked' : list.has(identity) ? 'followed' : 'missing')
    }
    this.file = file
    this.fault = null
    this.readAt = Date.now()
    const followed = changed.filter((identity) => list.has(identity)).length
    return changed.length === 0 ? null : { followed, dropped: changed.length - followed }
  }
}
